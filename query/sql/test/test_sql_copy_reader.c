/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/statements/sql_copy_reader.h"
#include "testkit/test.h"

static const struct sql_copy_format text = {
    SQL_COPY_TEXT, '\t', '"', '"', {(const uint8_t *)"\\N", 2}, false, false, false};
static const struct sql_copy_format csv = {SQL_COPY_CSV, ',',   '"',  '"', {(const uint8_t *)"", 0},
                                           false,        false, false};
static const struct sql_copy_format binary = {SQL_COPY_BINARY, '\t',  '"',   '"',
                                              {NULL, 0},       false, false, false};

/* Prints "line:[field][field] ", and at the end the error with its line. */
static void print_rows(const struct sql_copy_format *format, struct bytes data, size_t piece_size,
                       struct buf *out)
{
    struct sql_settings settings = {0};
    struct sql_context c;
    struct sql_copy_reader r;
    sql_context_init(&c, &settings, NULL);
    sql_copy_reader_init(&r, &c, format, 2);
    for (size_t at = 0; !r.ended && !sql_failed(&c); at += piece_size) {
        if (at < data.size) {
            size_t left = data.size - at;
            sql_copy_reader_feed(&r,
                                 bytes_of(data.data + at, left < piece_size ? left : piece_size));
        } else {
            sql_copy_reader_end(&r);
        }
        while (sql_copy_reader_next(&r)) {
            buf_printf(out, "%u:", (unsigned)r.line);
            for (size_t i = 0; i < r.field_count && i < 2; i++) {
                struct bytes value = r.fields[i].null ? bytes_str("NULL") : r.fields[i].text;
                buf_printf(out, "[%.*s]", (int)value.size, (const char *)value.data);
            }
            buf_printf(out, "%s ", r.field_count > 2 ? "+" : "");
        }
    }
    if (sql_failed(&c)) {
        buf_printf(out, "%u:%s", (unsigned)r.line, c.error.state);
    }
    buf_put_u8(out, 0);
    sql_copy_reader_deinit(&r);
    EXPECT_UINT(c.memory_used, 0);
}

static void expect_bytes(const struct sql_copy_format *format, struct bytes data, const char *want)
{
    for (size_t piece_size = 1; piece_size <= data.size + 1; piece_size++) {
        struct buf got = {0};
        test_context("pieces of %zu bytes", piece_size);
        print_rows(format, data, piece_size, &got);
        EXPECT_STR((const char *)got.data, want);
        buf_deinit(&got);
    }
}

#define EXPECT_ROWS(format, data, want)                                                            \
    expect_bytes((format), bytes_of(data, sizeof(data) - 1), (want))

TEST(sql_copy_reader, text_is_unescaped_wherever_the_pieces_end)
{
    EXPECT_ROWS(&text, "alpha\tbeta\n\\N\t\\\\N\r\n\nü\t\\x41\\101\\t\\q\na\tb\tc\nlast\t",
                "1:[alpha][beta] 2:[NULL][\\N] 4:[ü][AA\tq] 5:[a][b]+ 6:[last][] ");
    EXPECT_ROWS(&text, "a\\\nb\\\tc\td\nx\ty\n\\.\nignored", "1:[a\nb\tc][d] 3:[x][y] ");
    EXPECT_ROWS(&text, "one\ttwo\rthree\tfour\r", "1:[one][two] 2:[three][four] ");
    EXPECT_ROWS(&text, "", "");
}

TEST(sql_copy_reader, csv_has_quotes_and_tells_null_from_empty)
{
    EXPECT_ROWS(&csv,
                "\xef\xbb\xbf,\"\"\r\n\"a,\"\"b\"\"\r\nc\",x\"y\"z\r\n\\N,\\\n\"\\.\"\n\\.\r\n",
                "1:[NULL][] 2:[a,\"b\"\r\nc][xyz] 4:[\\N][\\] 5:[\\.] ");
    const struct sql_copy_format escaped = {SQL_COPY_CSV,    ';',   '\'',  '\\',
                                            bytes_str("NA"), false, false, false};
    EXPECT_ROWS(&escaped, "'it\\'s \\\\';NA\n'NA';a\\b\n", "1:[it's \\][NULL] 2:[NA][a\\b] ");
}

TEST(sql_copy_reader, malformed_text_names_its_line)
{
    EXPECT_ROWS(&csv, "one,two\n\"open,x\nmore\n", "1:[one][two] 2:22P04");
    EXPECT_ROWS(&csv, "one,two\na\rb,c\n", "1:[one][two] 2:22P04");
    EXPECT_ROWS(&csv, "one,two\ncaf\xe9,x\n", "1:[one][two] 2:22021");
    EXPECT_ROWS(&text, "nul\\0\tx\n", "1:22021");
    EXPECT_ROWS(&text, "nul\0\tx\n", "1:22021");
}

#define HEADER SQL_COPY_SIGNATURE "\0\0\0\0\0\0\0\0\0"

TEST(sql_copy_reader, binary_rows_are_framed)
{
    EXPECT_ROWS(&binary, HEADER "\0\2\0\0\0\1x\xff\xff\xff\xff\xff\xff", "1:[x][NULL] ");
    EXPECT_ROWS(&binary, SQL_COPY_SIGNATURE "\0\0\0\0\0\0\0\0\2xx\0\2\0\0\0\0\0\0\0\1y",
                "1:[][y] ");
    EXPECT_ROWS(&binary, "a,b\n", "1:22P04");
    EXPECT_ROWS(&binary, "", "1:22P04");
    EXPECT_ROWS(&binary, HEADER "\0\3", "1:22P04");
    EXPECT_ROWS(&binary, HEADER "\0\2\0\0\0\5x", "1:22P04");
    EXPECT_ROWS(&binary, HEADER "\0\2\x80\0\0\0", "1:22P04");
    EXPECT_ROWS(&binary, HEADER "\xff\xff\0", "1:22P04");
}

TEST(sql_copy_reader, a_row_without_an_end_is_refused_at_the_limit)
{
    struct buf data = {0};
    struct buf got = {0};
    memset(buf_extend(&data, SQL_COPY_ROW_SIZE_MAX + 2), 'x', SQL_COPY_ROW_SIZE_MAX + 2);
    data.data[0] = '"';
    print_rows(&csv, buf_bytes(&data), 8192, &got);
    EXPECT_STR((const char *)got.data, "1:54000");
    buf_deinit(&data);
    buf_deinit(&got);
}
