/* SPDX-License-Identifier: Apache-2.0 */
#include "base/mem.h"
#include "base/random.h"
#include "csv/csv_reader.h"
#include "testkit/test.h"

static struct csv_syntax syntax = {.separator = ','};

/* Everything a reader says about 'text', as one line per result, fed in pieces of
 * 'piece' bytes: "1:[a][b]" a record, "2!why" a bad one; quoted fields in "", nulls in ~~. */
static void read_all(struct bytes text, size_t piece, struct buf *said)
{
    struct csv_reader *r = csv_reader_open(syntax);
    size_t fed = 0;
    for (;;) {
        struct csv_record record;
        struct err e = {0};
        enum csv_result result = csv_reader_next(r, &record, &e);
        if (result == CSV_END) {
            break;
        }
        if (result == CSV_MORE) {
            size_t size = text.size - fed < piece ? text.size - fed : piece;
            if (size == 0) {
                csv_reader_end(r);
            } else {
                csv_reader_feed(r, bytes_of(text.data + fed, size));
            }
            fed += size;
            continue;
        }
        buf_printf(said, "%u%s", (unsigned)record.line, result == CSV_BAD ? "!" : ":");
        if (result == CSV_BAD) {
            buf_printf(said, "%s", e.text);
        }
        for (size_t i = 0; result == CSV_RECORD && i < record.count; i++) {
            const char *mark = record.fields[i].quoted ? "\"" : "";
            mark = record.fields[i].null ? "~" : mark;
            buf_printf(said, "[%s%.*s%s]", mark, (int)record.fields[i].text.size,
                       (const char *)record.fields[i].text.data, mark);
        }
        buf_printf(said, "\n");
    }
    csv_reader_close(r);
    buf_put_u8(said, 0);
}

static void expect_read(const char *text, const char *want)
{
    static const size_t pieces[] = {1, 2, 3, 7, 1000};
    for (size_t i = 0; i < sizeof pieces / sizeof pieces[0]; i++) {
        struct buf said = {0};
        read_all(bytes_str(text), pieces[i], &said);
        EXPECT_STR((const char *)said.data, want);
        buf_deinit(&said);
    }
}

TEST(csv_reader, reads_plain_lines)
{
    expect_read("a,b\n1,2\n", "1:[a][b]\n2:[1][2]\n");
    expect_read("a,b\r\n1,2\r\n", "1:[a][b]\n2:[1][2]\n");
    expect_read("a,b\n1,2", "1:[a][b]\n2:[1][2]\n");
    expect_read("a,b\n1,", "1:[a][b]\n2:[1][]\n");
    expect_read(",\n,,\n", "1:[][]\n2:[][][]\n");
    expect_read(" a , b\n", "1:[ a ][ b]\n");
    expect_read("", "");
}

TEST(csv_reader, skips_the_byte_order_mark_and_empty_lines)
{
    expect_read("\xef\xbb\xbf"
                "a\n\n\r\nb\n",
                "1:[a]\n4:[b]\n");
    expect_read("\xef\xbb\xbf", "");
    expect_read("\xef", "1:[\xef]\n");
}

TEST(csv_reader, reads_quoted_fields_whatever_is_in_them)
{
    expect_read("\"a,b\",\"c\"\"d\"\n", "1:[\"a,b\"][\"c\"d\"]\n");
    expect_read("\"two\nlines\",x\ny,z\n", "1:[\"two\nlines\"][x]\n3:[y][z]\n");
    expect_read("\"\",\"\"\"\"\r\n", "1:[\"\"][\"\"\"]\n");
    expect_read("a,\"b\"", "1:[a][\"b\"]\n");
    expect_read("\"cr\r\nlf\"\n", "1:[\"cr\r\nlf\"]\n");
}

TEST(csv_reader, a_malformed_line_costs_that_line_alone)
{
    expect_read("a\n\"b\"c\n7\n", "1:[a]\n2!text after a closing quote\n3:[7]\n");
    expect_read("a\nb\"c\n7\n", "1:[a]\n2!a quote inside a field that is not quoted\n3:[7]\n");
    expect_read("a\rb\nc\n", "1!a carriage return inside a line\n2:[c]\n");
    expect_read("a\n\"open\nb\nc\n", "1:[a]\n2!a quote is not closed\n3:[b]\n4:[c]\n");
    expect_read("\"", "1!a quote is not closed\n");
}

TEST(csv_reader, refuses_zero_bytes_outside_quotes)
{
    struct buf said = {0};
    read_all(bytes_of("a\0b\nc\n", 6), 2, &said);
    EXPECT_STR((const char *)said.data, "1!a zero byte outside quotes\n2:[c]\n");
    buf_deinit(&said);
}

/* Whatever a row can hold, a scan prints, and it is a backup only if this reads it. */
TEST(csv_reader, reads_zero_bytes_in_quotes_and_several_of_the_longest_values)
{
    enum { VALUES = 6 };
    struct buf text = {0};
    for (unsigned i = 0; i < VALUES; i++) {
        buf_put_bytes(&text, bytes_str(i == 0 ? "\"" : ",\""));
        memset(buf_extend(&text, 2 * LIMIT_STRING_SIZE_MAX), 0, 2 * LIMIT_STRING_SIZE_MAX);
        buf_put_u8(&text, '"');
    }
    buf_put_u8(&text, '\n');
    struct csv_reader *r = csv_reader_open(syntax);
    csv_reader_feed(r, buf_bytes(&text));
    struct csv_record record;
    struct err e = {0};
    REQUIRE_INT(csv_reader_next(r, &record, &e), CSV_RECORD);
    REQUIRE_UINT(record.count, VALUES);
    EXPECT_UINT(record.fields[VALUES - 1].text.size, 2 * LIMIT_STRING_SIZE_MAX);
    EXPECT_INT(record.fields[VALUES - 1].text.data[7], 0);
    csv_reader_close(r);
    buf_deinit(&text);
}

TEST(csv_reader, a_line_too_long_is_skipped_in_bounded_memory)
{
    struct csv_reader *r = csv_reader_open(syntax);
    static uint8_t piece[64 * 1024];
    memset(piece, 'x', sizeof piece);
    struct csv_record record;
    struct err e = {0};
    size_t before = mem_in_use();
    unsigned bad = 0;
    for (unsigned i = 0; i < 100; i++) {
        csv_reader_feed(r, bytes_of(piece, sizeof piece));
        while (csv_reader_next(r, &record, &e) == CSV_BAD) {
            bad++;
        }
        EXPECT(mem_in_use() - before < 4 * CSV_RECORD_SIZE_MAX);
    }
    EXPECT_UINT(bad, 1);
    EXPECT_STR(e.text, "longer than 3 MiB");
    csv_reader_feed(r, bytes_str("\nnext,line\n"));
    REQUIRE_INT(csv_reader_next(r, &record, &e), CSV_RECORD);
    EXPECT_UINT(record.line, 2);
    EXPECT_UINT(record.count, 2);
    csv_reader_close(r);
}

TEST(csv_reader, a_quote_never_closed_is_given_up_after_the_limit)
{
    struct csv_reader *r = csv_reader_open(syntax);
    csv_reader_feed(r, bytes_str("\"open\n"));
    struct csv_record record;
    struct err e = {0};
    size_t fed = 0;
    while (csv_reader_next(r, &record, &e) == CSV_MORE) {
        csv_reader_feed(r, bytes_str("line of text\n"));
        fed += 13;
        REQUIRE(fed < (size_t)2 * CSV_RECORD_SIZE_MAX);
    }
    EXPECT_UINT(record.line, 1);
    EXPECT_STR(e.text, "a quote is not closed within 3 MiB");
    REQUIRE_INT(csv_reader_next(r, &record, &e), CSV_RECORD);
    EXPECT_UINT(record.line, 2);
    csv_reader_close(r);
}

TEST(csv_reader, refuses_more_fields_than_a_table_can_have)
{
    struct buf text = {0};
    for (unsigned i = 0; i < CSV_FIELDS_MAX; i++) {
        buf_put_u8(&text, ',');
    }
    buf_put_u8(&text, '\n');
    struct buf said = {0};
    read_all(buf_bytes(&text), 100, &said);
    EXPECT_STR((const char *)said.data, "1!too many fields\n");
    buf_deinit(&said);
    buf_deinit(&text);
}

TEST(csv_reader, another_separator_leaves_commas_alone)
{
    struct csv_reader *r = csv_reader_open((struct csv_syntax){.separator = '\t'});
    csv_reader_feed(r, bytes_str("a,b\tc\n"));
    struct csv_record record;
    struct err e = {0};
    REQUIRE_INT(csv_reader_next(r, &record, &e), CSV_RECORD);
    REQUIRE_UINT(record.count, 2);
    EXPECT_UINT(record.fields[0].text.size, 3);
    csv_reader_close(r);
    csv_reader_close(NULL);
}

/* However the bytes are cut into pieces, the answer is the same. */
TEST(csv_reader, pieces_do_not_change_what_is_read)
{
    static const char alphabet[] = "a,\"\n\r b";
    struct random r = random_seeded(3);
    for (unsigned round = 0; round < 2000; round++) {
        uint8_t text[40];
        size_t size = (size_t)random_below(&r, sizeof text);
        for (size_t i = 0; i < size; i++) {
            text[i] = (uint8_t)alphabet[random_below(&r, sizeof alphabet - 1)];
        }
        struct buf whole = {0};
        struct buf pieces = {0};
        read_all(bytes_of(text, size), 1000, &whole);
        read_all(bytes_of(text, size), 1 + (size_t)random_below(&r, 5), &pieces);
        EXPECT_STR((const char *)pieces.data, (const char *)whole.data);
        buf_deinit(&whole);
        buf_deinit(&pieces);
    }
}

TEST(csv_reader, lines_inside_a_malformed_record_are_no_records)
{
    expect_read("1,\"a\n2,b\nc\"x,3\n4\n",
                "1!text after a closing quote (the record ends on line 3)\n4:[4]\n");
    expect_read("1\"1,\"a\n2,b\nc\"\n4\n",
                "1!a quote inside a field that is not quoted (the record ends on line 3)\n4:[4]\n");
    expect_read("1,\"stray\n2,b\n3,\"c\"\n", "1!a quote is not closed\n2:[2][b]\n3:[3][\"c\"]\n");
}

TEST(csv_reader, the_syntax_trims_blanks_ends_lines_with_cr_and_skips_lines)
{
    syntax = (struct csv_syntax){',', .trims = true, .cr_ends_lines = true, .line_first = 2};
    expect_read("\"title\r a b , \" c \" ,  \r\n\rd\ne", "2:[a b][\" c \"][]\n4:[d]\n5:[e]\n");
    syntax = (struct csv_syntax){.separator = ','};
}

TEST(csv_reader, the_quoting_decides_what_a_quote_inside_a_field_means)
{
    static const char text[] = "x,y\nab\"c\"d,\"ab\"c\n\"a\\\"\"\"b\",NA\n\"NA\",\\x41\\,\n";
    syntax =
        (struct csv_syntax){',', CSV_QUOTING_FIELD_START, .escape = '\\', .null = bytes_str("NA")};
    expect_read(text,
                "1:[x][y]\n2:[ab\"c\"d][\"abc\"]\n3:[\"a\"\"b\"][~NA~]\n4:[\"NA\"][\\x41\\][]\n");
    syntax.quoting = CSV_QUOTING_ANYWHERE;
    expect_read(text,
                "1:[x][y]\n2:[\"abcd\"][\"abc\"]\n3:[\"a\"b\"][~NA~]\n4:[\"NA\"][\\x41\\][]\n");
    syntax.quoting = CSV_QUOTING_BACKSLASH;
    expect_read(text, "1:[x][y]\n2:[ab\"c\"d][\"ab\"c]\n3:[\"a\"\"\"b\"][~NA~]\n4:[\"NA\"][A,]\n");
    syntax = (struct csv_syntax){.separator = ','};
}

TEST(csv_reader, one_line_end_refuses_a_mix_of_lone_returns_and_line_feeds)
{
    syntax =
        (struct csv_syntax){',', CSV_QUOTING_ANYWHERE, .cr_ends_lines = true, .one_line_end = true};
    expect_read("a\nb\r\nc\rd\n", "1:[a]\n2:[b]\n3!a carriage return inside a line\n4:[d]\n");
    expect_read("a\rb\nc\r", "1:[a]\n2!a line feed inside a line\n3:[c]\n");
    syntax = (struct csv_syntax){.separator = ','};
}

TEST(csv_reader, a_long_record_is_resumed_wherever_a_piece_ends)
{
    enum { PADDING_SIZE = 300 };
    static const char alphabet[] = "a,\"\"\n\r\\";
    struct random r = random_seeded(4);
    for (unsigned round = 0; round < 400; round++) {
        uint8_t text[PADDING_SIZE + 12];
        memset(text, 'a', PADDING_SIZE);
        for (size_t i = PADDING_SIZE; i < sizeof text; i++) {
            text[i] = (uint8_t)alphabet[random_below(&r, sizeof alphabet - 1)];
        }
        syntax = (struct csv_syntax){',', (enum csv_quoting)(round % 4), .escape = '\\',
                                     .cr_ends_lines = true};
        struct buf whole = {0};
        struct buf pieces = {0};
        read_all(bytes_of(text, sizeof text), 1000, &whole);
        read_all(bytes_of(text, sizeof text), 1, &pieces);
        EXPECT_STR((const char *)pieces.data, (const char *)whole.data);
        buf_deinit(&whole);
        buf_deinit(&pieces);
    }
    syntax = (struct csv_syntax){.separator = ','};
}

TEST(csv_reader, a_later_line_may_have_doubled_quotes_and_any_letters)
{
    for (int is_strict = 0; is_strict < 2; is_strict++) {
        syntax = (struct csv_syntax){
            .separator = ',', .quoting = is_strict ? CSV_QUOTING_STRICT : CSV_QUOTING_ANYWHERE};
        expect_read("h\n\"a\"\"b\",xéy,\"\"\"\",\"\"\n\"c\"\"\nd\"\ne",
                    "1:[h]\n2:[\"a\"b\"][xéy][\"\"\"][\"\"]\n3:[\"c\"\nd\"]\n5:[e]\n");
    }
}
