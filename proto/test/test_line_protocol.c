/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/influx/line_protocol.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "base/random.h"
#include "proto/test/usual_fields.h"
#include "testkit/test.h"

static struct bytes view(struct bytes text, enum line_part part, struct buf *scratch)
{
    return line_unescape(part, text, scratch);
}

static void put(struct buf *out, struct bytes text)
{
    buf_printf(out, "[%.*s]", (int)text.size, (const char *)text.data);
}

static void put_series(struct buf *out, struct bytes series, struct buf *scratch)
{
    struct err e;
    put(out, view(line_take_measurement(&series), LINE_MEASUREMENT, scratch));
    while (series.size > 0) {
        struct bytes name;
        struct bytes value;
        if (line_take_tag(&series, &name, &value, &e) != ERR_OK) {
            buf_printf(out, "!%s", e.text);
            return;
        }
        put(out, view(name, LINE_TAG, scratch));
        buf_printf(out, "=");
        put(out, view(value, LINE_TAG, scratch));
    }
}

static void put_field(struct buf *out, const struct line_field *f, struct buf *scratch)
{
    put(out, view(f->name, LINE_FIELD_NAME, scratch));
    double v = 0;
    memcpy(&v, &f->word, sizeof v);
    switch (f->type) {
    case LINE_FLOAT:
        buf_printf(out, "f%g", v);
        break;
    case LINE_INTEGER:
        buf_printf(out, "i%" PRId64, (int64_t)f->word);
        break;
    case LINE_UNSIGNED:
        buf_printf(out, "u%" PRIu64, f->word);
        break;
    case LINE_BOOL:
        buf_printf(out, "b%" PRIu64, f->word);
        break;
    case LINE_STRING:
        buf_printf(out, "s");
        put(out, view(f->text, LINE_TEXT, scratch));
        break;
    }
}

/* All that the reader finds, as text: "NUMBER:[measurement][tag]=[value] [field]TYPE... @time". */
static const char *read_all(const char *text)
{
    static struct buf out;
    struct buf scratch = {0};
    buf_reset(&out);
    struct line_reader r;
    line_reader_init(&r, bytes_str(text));
    while (line_next(&r)) {
        buf_printf(&out, "%s%" PRIu64 ":", out.size > 0 ? "\n" : "", r.number);
        put_series(&out, r.series, &scratch);
        buf_printf(&out, " ");
        struct line_field f;
        enum line_step step = line_step(&r, &f);
        for (; step == LINE_FIELD; step = line_step(&r, &f)) {
            put_field(&out, &f, &scratch);
        }
        if (step == LINE_BAD) {
            buf_printf(&out, "!%s", r.why);
        } else if (r.has_time) {
            buf_printf(&out, " @%" PRId64, r.time);
        }
    }
    buf_put_u8(&out, 0);
    buf_deinit(&scratch);
    return (const char *)out.data;
}

TEST(line_protocol, a_line_is_measurement_tags_fields_and_time)
{
    EXPECT_STR(read_all("cpu,host=a,region=eu usage=58.5,idle=3i,n=4u 1700000000000000000\n"),
               "1:[cpu][host]=[a][region]=[eu] [usage]f58.5[idle]i3[n]u4 @1700000000000000000");
    EXPECT_STR(read_all("m v=1"), "1:[m] [v]f1");
    EXPECT_STR(read_all("m v=1 -5"), "1:[m] [v]f1 @-5");
    EXPECT_STR(read_all("m v=1 -9223372036854775808"), "1:[m] [v]f1 @-9223372036854775808");
}

TEST(line_protocol, a_boolean_has_ten_spellings)
{
    EXPECT_STR(read_all("m a=t,b=T,c=true,d=True,e=TRUE,f=f,g=F,h=false,i=False,j=FALSE"),
               "1:[m] [a]b1[b]b1[c]b1[d]b1[e]b1[f]b0[g]b0[h]b0[i]b0[j]b0");
    EXPECT_CONTAINS(read_all("m a=tRUE"), "!a field's value is neither");
}

TEST(line_protocol, escapes_are_those_of_the_place)
{
    EXPECT_STR(read_all("a\\,b\\ c=d,t\\=1=x\\ y\\,z f\\ g=1"), "1:[a,b c=d][t=1]=[x y,z] [f g]f1");
    EXPECT_STR(read_all("m s=\"a \\\"b\\\" c\\\\ \\n,=\",t=1"),
               "1:[m] [s]s[a \"b\" c\\ \\n,=][t]f1");
    EXPECT_STR(read_all("m\\=1,p=C:\\dir v=1"), "1:[m=1][p]=[C:\\dir] [v]f1");
}

TEST(line_protocol, text_in_quotes_may_hold_newlines)
{
    EXPECT_STR(read_all("m s=\"one\ntwo\nthree\",n=1 5\nm v=2"),
               "1:[m] [s]s[one\ntwo\nthree][n]f1 @5\n4:[m] [v]f2");
}

TEST(line_protocol, what_holds_nothing_is_skipped_and_counted)
{
    EXPECT_STR(read_all("\n# a comment, with=\"a quote\n  \n\r\n  m v=1 7  \r\n\n#"),
               "5:[m] [v]f1 @7");
    EXPECT_STR(read_all(""), "");
    EXPECT_STR(read_all("\n\n"), "");
}

/* Editors put it there; the first line's table would have it in its name. */
TEST(line_protocol, a_byte_order_mark_at_the_start_belongs_to_no_line)
{
    EXPECT_STR(read_all("\xef\xbb\xbfm v=1 7"), "1:[m] [v]f1 @7");
    EXPECT_STR(read_all("\xef\xbb\xbf# v=\"\nm v=1 7"), "2:[m] [v]f1 @7");
    EXPECT_STR(read_all("\xef\xbb\xbf"), "");
    EXPECT_UINT(line_whole(bytes_str("\xef\xbb\xbfm f=1 5\nm g=1 5\n"), 9, true), 0); /* one row */
}

/* It is the start of the text alone that may have a mark. */
TEST(line_protocol, another_reader_can_go_on_at_any_line)
{
    static const char text[] = "m v=1\n\n\xef\xbb\xbfn v=2\nm v=3";
    struct line_reader r;
    line_reader_init(&r, bytes_str(text));
    line_reader_go_to(&r, (const uint8_t *)text + 7, 3);
    REQUIRE(line_next(&r));
    EXPECT_UINT(r.number, 3);
    EXPECT(bytes_equal(r.series, bytes_str("\xef\xbb\xbfn")));
    REQUIRE(line_next(&r));
    EXPECT_UINT(r.number, 4);
    EXPECT(!line_next(&r));
}

TEST(line_protocol, a_bad_line_says_why_and_the_next_is_read)
{
    static const struct {
        const char *text;
        const char *why;
    } cases[] = {
        {"m", "a field is missing"},
        {"m,t=1", "a field is missing"},
        {"m v", "a field is not written as name=value"},
        {"m =1", "a field is not written as name=value"},
        {"m v=1,", "a field is missing"},
        {"m v=", "a field has no value"},
        {"m v=1,w", "a field is not written as name=value"},
        {"m v=NaN", "a field's value is neither number, boolean nor text in quotes"},
        {"m v=1x", "unexpected text follows a field's value"},
        {"m v=99999999999999999999i", "a field's value is not a number, or is out of range"},
        {"m v=\"open", "a field's text has no closing quote"},
        {"m v=1 12x", "the time is not an integer"},
        {"m v=1 -", "the time is not an integer"},
        {"m v=1 9223372036854775808", "the time is out of range"},
        {"m v=1 1 2", "the time is not an integer"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        test_context("\"%s\"", cases[i].text);
        char text[128];
        (void)snprintf(text, sizeof text, "%s\nm v=2", cases[i].text);
        const char *got = read_all(text);
        EXPECT_CONTAINS(got, cases[i].why);
        EXPECT_CONTAINS(got, "\n2:[m] [v]f2");
    }
}

TEST(line_protocol, a_tag_without_name_or_value_is_bad)
{
    static const char *const texts[] = {"m, v=1",   "m,t v=1",    "m,t= v=1",
                                        "m,=a v=1", "m,t=a, v=1", "m,t=a=b v=1"};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        test_context("\"%s\"", texts[i]);
        EXPECT_CONTAINS(read_all(texts[i]), "!a tag is not written as name=value");
    }
}

/* Whoever refuses a line for what it says does not read it to its end. */
TEST(line_protocol, a_line_may_be_left_at_any_point)
{
    for (int steps = 0; steps < 5; steps++) {
        struct line_reader r;
        struct line_field f;
        line_reader_init(&r, bytes_str("m,t=a a=1,b=\"\nx y=1\",c=3 5\nn v=1"));
        EXPECT(line_next(&r));
        for (int i = 0; i < steps; i++) {
            EXPECT_INT(line_step(&r, &f), i < 3 ? LINE_FIELD : LINE_DONE);
        }
        EXPECT(line_next(&r));
        EXPECT_UINT(r.number, 3);
        EXPECT(bytes_equal(r.series, bytes_str("n")));
        EXPECT(!line_next(&r));
    }
}

/* A log message that quotes lines must never become lines, also when the line around it is bad. */
TEST(line_protocol, lines_inside_a_text_are_never_read)
{
    EXPECT_STR(read_all("log bad=x,s=\"\ncpu v=1\n\",t=\"\ncpu v=2\n\"\ncpu v=3"),
               "1:[log] !a field's value is neither number, boolean nor text in quotes\n"
               "6:[cpu] [v]f3");
}

/* A forgotten quote ends at the next one; the last has none, and costs its line alone. */
TEST(line_protocol, lines_are_whole_when_nothing_can_change_them)
{
    EXPECT_UINT(line_whole(bytes_str(""), 9, false), 0);
    EXPECT_UINT(line_whole(bytes_str("m f=1"), 9, false), 0);
    EXPECT_UINT(line_whole(bytes_str("m f=1\nm f=2\nm f="), 9, false), 12);
    EXPECT_UINT(line_whole(bytes_str("m f=1\nm f=2\nm f="), 1, false), 6);
    EXPECT_UINT(line_whole(bytes_str("m f=1\n#=\"\n\nm f=2\n"), 9, false), 17);
    EXPECT_UINT(line_whole(bytes_str("m f=1\nm f=\"a\nb"), 9, false), 6);
    EXPECT_UINT(line_whole(bytes_str("m f=1\nm f=\"a\nb\\\"\" 5\nm f=2"), 9, false), 20);
}

/* They are one row, and in two requests the second would take the place of the first. */
TEST(line_protocol, lines_of_one_row_stay_together)
{
    static const char text[] = "m,h=a f=1 5\nm,h=a g=1 6\nm,h=a f=\" 6\" 6\r\nm,h=b f=1 6\n";
    static const size_t expected[] = {12, 12, 40, 52, 52};
    for (size_t max = 1; max <= 5; max++) {
        EXPECT_UINT(line_whole(bytes_str(text), max, false), expected[max - 1]);
    }
    EXPECT_UINT(line_whole(bytes_str(text), 9, true), 40); /* the last one may go on */
    EXPECT_UINT(line_whole(bytes_str("m f=1 5\n"), 9, true), 0);
    EXPECT_UINT(line_whole(bytes_str("m f=1\nm g=1\n"), 1, false), 6); /* it is all there is */
    EXPECT_UINT(line_whole(bytes_str("m f=1\nm f=2\n"), 9, true), 12); /* each has its own time */
}

/* Wherever many lines are cut: a text behind the cut is another row than the one before it. */
TEST(line_protocol, no_cut_parts_a_row)
{
    enum { LINES = 300, LINE_SIZE = 12 };
    struct random r = random_seeded(7);
    char text[LINES * LINE_SIZE + 1];
    unsigned rows[LINES]; /* the series and time of each line */
    for (size_t i = 0; i < LINES; i++) {
        rows[i] = random_chance(&r, 1, 2) && i > 0 ? rows[i - 1] : (unsigned)random_below(&r, 10);
        (void)snprintf(text + i * LINE_SIZE, LINE_SIZE + 1, "m,t=%u f=1 %u\n", rows[i] % 2,
                       rows[i] % 5);
    }
    for (size_t max = 1; max < LINES; max++) {
        size_t size = line_whole(bytes_str(text), max, false);
        size_t cut = size / LINE_SIZE;
        EXPECT_UINT(size % LINE_SIZE, 0);
        EXPECT(cut > 0 && cut <= max);
        bool same = memcmp(text + size, text + size - LINE_SIZE, LINE_SIZE) == 0;
        EXPECT(!same || memcmp(text, text + size, LINE_SIZE) == 0);
        EXPECT(max - cut < 20);
    }
}

TEST(line_protocol, forgotten_quotes_cost_their_lines_alone)
{
    struct buf text = {0};
    for (int i = 0; i < 200001; i++) {
        buf_printf(&text, "m s=\"x\n");
    }
    buf_printf(&text, "m v=1");
    struct line_reader r;
    line_reader_init(&r, buf_bytes(&text));
    uint64_t bad = 0;
    struct line_field f;
    while (line_next(&r)) {
        bad += line_step(&r, &f) == LINE_BAD ? 1 : 0;
    }
    EXPECT_UINT(bad, 100001);
    buf_deinit(&text);
}

static void put_escaped(struct buf *out, struct bytes text, const char *escaped)
{
    for (size_t i = 0; i < text.size; i++) {
        if (strchr(escaped, text.data[i]) != NULL) {
            buf_put_u8(out, '\\');
        }
        buf_put_u8(out, text.data[i]);
    }
}

/* Without zeros; a name neither begins with # nor holds what no escape can say. */
static struct bytes random_text(struct random *random, uint8_t dst[8], const char *letters)
{
    size_t size = 1 + (size_t)random_below(random, 7);
    for (size_t i = 0; i < size; i++) {
        dst[i] = (uint8_t)letters[random_below(random, strlen(letters))];
    }
    return bytes_of(dst, size);
}

TEST(line_protocol, what_is_written_with_escapes_comes_back)
{
    struct random random = random_seeded(7);
    struct buf text = {0};
    struct buf scratch = {0};
    for (int i = 0; i < 20000; i++) {
        uint8_t data[5][8];
        struct bytes names[5];
        for (size_t j = 0; j < 5; j++) {
            names[j] = random_text(&random, data[j], j == 4 ? "a\" \\,=\n#" : "a ,=\"b");
        }
        buf_reset(&text);
        put_escaped(&text, names[0], ", ");
        buf_put_u8(&text, ',');
        put_escaped(&text, names[1], ", =");
        buf_put_u8(&text, '=');
        put_escaped(&text, names[2], ", =");
        buf_put_u8(&text, ' ');
        put_escaped(&text, names[3], ", =");
        buf_printf(&text, "=\"");
        put_escaped(&text, names[4], "\"\\");
        buf_printf(&text, "\"");
        test_context("%.*s", (int)text.size, (const char *)text.data);

        struct line_reader r;
        struct line_field f = {.type = LINE_FLOAT};
        line_reader_init(&r, buf_bytes(&text));
        REQUIRE(line_next(&r));
        struct bytes left = r.series;
        struct bytes got = line_take_measurement(&left);
        REQUIRE(bytes_equal(view(got, LINE_MEASUREMENT, &scratch), names[0]));
        struct bytes value;
        REQUIRE_OK(line_take_tag(&left, &got, &value, NULL));
        REQUIRE(bytes_equal(view(got, LINE_TAG, &scratch), names[1]));
        REQUIRE(bytes_equal(view(value, LINE_TAG, &scratch), names[2]));
        REQUIRE(line_step(&r, &f) == LINE_FIELD);
        REQUIRE(bytes_equal(view(f.name, LINE_FIELD_NAME, &scratch), names[3]));
        REQUIRE(bytes_equal(view(f.text, LINE_TEXT, &scratch), names[4]));
        REQUIRE(line_step(&r, &f) == LINE_DONE);
        REQUIRE(!line_next(&r));
    }
    buf_deinit(&text);
    buf_deinit(&scratch);
}

/* A guess makes it quicker, never different. */
TEST(line_protocol, an_expected_name_is_only_a_guess)
{
    static const char *const guesses[] = {"", "use", "used", "used=", "other", "used=1 2 and more"};
    for (size_t i = 0; i < sizeof guesses / sizeof guesses[0]; i++) {
        test_context("\"%s\"", guesses[i]);
        struct line_reader r;
        struct line_field f = {.type = LINE_STRING};
        line_reader_init(&r, bytes_str("m used=1 2"));
        EXPECT(line_next(&r));
        r.expected = bytes_str(guesses[i]);
        EXPECT_INT(line_step(&r, &f), LINE_FIELD);
        EXPECT(bytes_equal(f.name, bytes_str("used")));
        EXPECT_INT(f.type, LINE_FLOAT);
        EXPECT_INT(line_step(&r, &f), LINE_DONE);
        EXPECT_INT(r.time, 2);
    }
}

TEST(line_protocol, units_of_time_are_those_of_the_protocol)
{
    static const struct {
        const char *name;
        int64_t unit_ns;
    } units[] = {{"", 1},           {"ns", 1},          {"n", 1},
                 {"us", 1000},      {"u", 1000},        {"ms", 1000000},
                 {"s", 1000000000}, {"m", 60000000000}, {"h", 3600000000000}};
    int64_t got = 0;
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        EXPECT(line_precision(bytes_str(units[i].name), &got));
        EXPECT_INT(got, units[i].unit_ns);
    }
    EXPECT(!line_precision(bytes_str("d"), &got));
}

/* The specification: a trailing u, no sign, from 0 to 2^64-1. */
TEST(line_protocol, unsigned_values_have_the_range_of_the_specification)
{
    static const struct {
        const char *line;
        enum line_step step;
        uint64_t word;
    } cases[] = {
        {"m v=0u", LINE_FIELD, 0},
        {"m v=9223372036854775808u", LINE_FIELD, UINT64_C(1) << 63},
        {"m v=18446744073709551615u", LINE_FIELD, UINT64_MAX},
        {"m v=18446744073709551616u", LINE_BAD, 0},
        {"m v=-1u", LINE_BAD, 0},
        {"m v=1.5u", LINE_BAD, 0},
        {"m v=1U", LINE_BAD, 0},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct line_reader r;
        struct line_field f = {.type = LINE_FLOAT};
        test_context("%s", cases[i].line);
        line_reader_init(&r, bytes_str(cases[i].line));
        REQUIRE(line_next(&r));
        EXPECT_INT(line_step(&r, &f), cases[i].step);
        if (cases[i].step == LINE_FIELD) {
            EXPECT_INT(f.type, LINE_UNSIGNED);
            EXPECT_UINT(f.word, cases[i].word);
        }
    }
}

TEST(line_protocol, a_line_ends_after_its_quoted_text)
{
    struct bytes text = bytes_str("m s=\"a\nb\" 1\nm v=2");
    struct line_reader r;
    line_reader_init(&r, text);
    REQUIRE(line_next(&r));
    EXPECT_UINT((size_t)(line_end(&r) - text.data), strlen("m s=\"a\nb\" 1"));
    REQUIRE(line_next(&r));
    EXPECT_UINT(r.number, 3);
    EXPECT(line_end(&r) == text.data + text.size);
}

/* As in InfluxDB. */
TEST(line_protocol, a_backslash_escapes_a_quote_everywhere_but_in_tags)
{
    struct buf scratch = {0};
    struct bytes written = bytes_str("a\\\"b");
    EXPECT(bytes_equal(view(written, LINE_MEASUREMENT, &scratch), bytes_str("a\"b")));
    EXPECT(bytes_equal(view(written, LINE_FIELD_NAME, &scratch), bytes_str("a\"b")));
    EXPECT(bytes_equal(view(written, LINE_TAG, &scratch), written));
    buf_deinit(&scratch);
}

TEST(line_protocol, a_tag_value_may_begin_with_an_equals_sign)
{
    struct bytes left = bytes_str(",op==x,bad=a=b");
    struct bytes name;
    struct bytes value;
    EXPECT_OK(line_take_tag(&left, &name, &value, NULL));
    EXPECT(bytes_equal(value, bytes_str("=x")));
    EXPECT_ERR(line_take_tag(&left, &name, &value, NULL), ERR_INVALID);
}

static enum line_step read_to_time(const char *line, int64_t *time)
{
    struct line_reader r;
    struct line_field f;
    line_reader_init(&r, bytes_str(line));
    REQUIRE(line_next(&r));
    REQUIRE(line_step(&r, &f) == LINE_FIELD);
    enum line_step step = line_step(&r, &f);
    *time = r.time;
    return step;
}

/* The reader takes eight digits at a time where it can. */
TEST(line_protocol, times_of_every_length_are_read_and_every_digit_is_checked)
{
    static const char others[] = "/:?a\xb5\xff";
    struct random r = random_seeded(1);
    for (int round = 0; round < 2000; round++) {
        int64_t written = (int64_t)(random_below(&r, INT64_MAX) >> (round % 63));
        written = random_chance(&r, 1, 2) ? -written : written;
        char line[64];
        int size = snprintf(line, sizeof line, "m v=1 %" PRId64, written);
        int64_t time = 0;
        EXPECT(read_to_time(line, &time) == LINE_DONE);
        EXPECT_INT(time, written);
        line[6 + random_below(&r, (uint64_t)size - 6)] = others[round % 6];
        EXPECT(read_to_time(line, &time) == LINE_BAD);
    }
}

/* --- the usual fields --- */

static void put_random_number(struct buf *out, enum line_type type, struct random *random)
{
    static const char *const odd[] = {"", "e3", "E-2", "u", "i", ".", "-", "x", "\"", "t"};
    buf_printf(out, "%s", random_chance(random, 1, 4) ? "-" : "");
    for (size_t part = 0; part < (type == LINE_FLOAT ? 2 : 1); part++) {
        uint64_t count = random_below(random, random_chance(random, 1, 4) ? 21 : 4) + 1 - part;
        buf_printf(out, "%s", part == 1 && random_chance(random, 3, 4) ? "." : "");
        for (uint64_t i = 0; i < count; i++) {
            buf_put_u8(out, (uint8_t)('0' + random_below(random, 10)));
        }
    }
    const char *end = type == LINE_FLOAT ? "" : "i";
    buf_printf(out, "%s", random_chance(random, 1, 20) ? odd[random_below(random, 10)] : end);
}

TEST(line_protocol, the_usual_fields_are_read_as_by_single_steps)
{
    static const char *const ends[] = {" 17\n", "\n", "\r\n", " \n", " x\n", ",\n", ",z=1\n"};
    struct random random = random_seeded(1);
    size_t taken = 0;
    for (int round = 0; round < 30000; round++) {
        struct buf text = {0};
        buf_printf(&text, "m,t=a");
        for (size_t i = 0, count = 0; i < USUAL_COUNT; i++) {
            struct line_usual field = usual_field(i);
            if (random_chance(&random, 4, 5)) {
                buf_put_u8(&text, count++ == 0 ? ' ' : ',');
                buf_put_bytes(&text, field.name);
                text.data[text.size - 1 - random_below(&random, field.name.size)] ^=
                    random_chance(&random, 1, 40) ? 1 : 0;
                buf_put_u8(&text, '=');
                put_random_number(&text, field.type, &random);
            }
        }
        buf_printf(&text, "%s", ends[random_below(&random, sizeof ends / sizeof ends[0])]);
        buf_put(&text, "# 1234567", (size_t)random_between(&random, 5, 9));
        uint8_t *exact = mem_dup(text.data, text.size); /* so that a read beyond it is seen */
        struct line_reader r;
        line_reader_init(&r, bytes_of(exact, text.size));
        REQUIRE(line_next(&r));
        taken += check_usual_fields(&r) ? 1 : 0;
        mem_free(exact);
        buf_deinit(&text);
    }
    EXPECT(taken > 3000);
}
