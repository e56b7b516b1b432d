/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/influx/influx_lexer.h"

#include "testkit/test.h"

static bool is(struct bytes text, const char *want)
{
    return bytes_equal(text, bytes_str(want));
}

TEST(influx_lexer, blanks_and_comments_are_skipped)
{
    static const struct {
        const char *text;
        const char *rest;
    } cases[] = {
        {"", ""},
        {" \t\r\n x ", "x "},
        {"-- to the end", ""},
        {"-- a line\n  x", "x"},
        {"- - x", "- - x"},
        {"/**/x", "x"},
        {"/* a\n * b */ /* c */ x", "x"},
        {"/*/ x", "/*/ x"},
        {"/* no end", "/* no end"},
        {"/a*/", "/a*/"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes text = bytes_str(cases[i].text);
        test_context("%s", cases[i].text);
        influx_skip_blanks(&text);
        EXPECT(is(text, cases[i].rest));
    }
}

TEST(influx_lexer, a_word_is_taken_whole_and_in_any_case)
{
    struct bytes text = bytes_str("Select /* c */ from_2.x");
    EXPECT(!influx_take_word(&text, "SEL"));
    EXPECT(influx_take_word(&text, "SELECT"));
    EXPECT(!influx_take_word(&text, "FROM"));
    EXPECT(is(influx_take_plain(&text), "from_2"));
    EXPECT(is(influx_take_plain(&text), ""));
    EXPECT(is(text, ".x"));
}

TEST(influx_lexer, a_symbol_needs_no_blank_after_it)
{
    struct bytes text = bytes_str("<=( 1");
    EXPECT(!influx_take_symbol(&text, "<>"));
    EXPECT(influx_take_symbol(&text, "<="));
    EXPECT(influx_take_symbol(&text, "("));
    EXPECT(!influx_take_symbol(&text, "1)"));
    EXPECT(is(text, "1"));
}

TEST(influx_lexer, each_quote_has_its_escapes)
{
    static const struct {
        const char *text;
        const char *content;
    } cases[] = {
        {"'' x", ""},
        {"'it\\'s \"so\"' x", "it's \"so\""},
        {"'a\\nb\\\\' x", "a\nb\\"},
        {"'-- /* kept */' x", "-- /* kept */"},
        {"\"a\\\"b\" x", "a\"b"},
        {"\"c:\\temp\" x", "c:\\temp"},
        {"/^\\/var\\.\\n$/ x", "^/var\\.\\n$"},
        {"/'\"/x", "'\""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes text = bytes_str(cases[i].text);
        struct buf content = {0};
        test_context("%s", cases[i].text);
        EXPECT(influx_take_quoted(&text, &content));
        EXPECT(is(buf_bytes(&content), cases[i].content));
        EXPECT(is(text, "x"));
        buf_deinit(&content);
    }
}

TEST(influx_lexer, a_quote_without_its_partner_takes_nothing)
{
    const struct bytes cases[] = {bytes_str("'"),     bytes_str("'a\""),  bytes_str("'a\\'"),
                                  bytes_str("\"a\\"), bytes_str("/a\\/"), bytes_of("'a\0b'", 5)};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes text = cases[i];
        struct buf content = {0};
        test_context("case %zu", i);
        EXPECT(!influx_take_quoted(&text, &content));
        EXPECT_UINT(text.size, cases[i].size);
        buf_deinit(&content);
    }
}

TEST(influx_lexer, the_parts_of_a_duration_add_up)
{
    static const struct {
        const char *text;
        int64_t ns;
    } cases[] = {
        {"0s)", 0},
        {"7ns )", 7},
        {"7u)", 7000},
        {"7\xc2\xb5)", 7000},
        {"7ms)", 7000000},
        {"1m1ms)", 60001000000},
        {"1h30m)", 5400000000000},
        {"1w1d)", 691200000000000},
        {"9223372036854775807ns)", INT64_MAX},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes text = bytes_str(cases[i].text);
        int64_t ns = -1;
        test_context("%s", cases[i].text);
        EXPECT(influx_take_duration(&text, &ns));
        EXPECT_INT(ns, cases[i].ns);
        EXPECT(is(text, ")"));
    }
}

TEST(influx_lexer, what_is_no_duration_stays)
{
    static const char *const cases[] = {
        "",
        "h",
        "5",
        "5 m",
        "1.5h",
        "1h30",
        "1y",
        "1min",
        "1H",
        "15251w",
        "9223372036854775807ns1ns",
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes text = bytes_str(cases[i]);
        int64_t ns = -1;
        test_context("%s", cases[i]);
        EXPECT(!influx_take_duration(&text, &ns));
        EXPECT_INT(ns, -1);
        EXPECT(is(text, cases[i]));
    }
}

TEST(influx_lexer, a_name_may_be_plain_and_a_string_may_be_empty)
{
    struct bytes text = bytes_str("abc \"a\\\"b\" '' 'x y'");
    char taken[4];
    EXPECT(influx_take_text(&text, '"', taken, sizeof taken));
    EXPECT_STR(taken, "abc");
    EXPECT(influx_take_text(&text, '"', taken, sizeof taken));
    EXPECT_STR(taken, "a\"b");
    EXPECT(influx_take_text(&text, '\'', taken, sizeof taken));
    EXPECT_STR(taken, "");
    EXPECT(influx_take_text(&text, '\'', taken, sizeof taken));
    EXPECT_STR(taken, "x y");
    EXPECT_UINT(text.size, 0);
}

TEST(influx_lexer, a_text_that_is_too_long_or_of_the_other_kind_stays)
{
    static const struct {
        const char *text;
        uint8_t quote;
    } cases[] = {{"abcd", '"'}, {"\"\"", '"'}, {"'a'", '"'}, {"", '"'}, {"a", '\''}, {"'a", '\''}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes text = bytes_str(cases[i].text);
        char taken[4];
        EXPECT(!influx_take_text(&text, cases[i].quote, taken, sizeof taken));
        EXPECT_UINT(text.size, strlen(cases[i].text));
    }
}
