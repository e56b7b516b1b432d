/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/core/value.h"

#include <stdio.h>

#include "base/limits.h"
#include "base/mem.h"
#include "testkit/test.h"

static const char *check_name(const char *name)
{
    static struct err e;
    e.text[0] = '\0';
    return value_check_name("column", bytes_str(name), &e) == ERR_OK ? "ok" : e.text;
}

TEST(value, names_are_short_text_without_control_characters)
{
    EXPECT_STR(check_name("usage_user"), "ok");
    EXPECT_STR(check_name("CPU load (5 min)"), "ok");
    EXPECT_STR(check_name("Stra\xc3\x9f"
                          "e"),
               "ok");
    EXPECT_STR(check_name(""), "the column has no name");
    EXPECT_STR(check_name(" \"a\" "), "ok");
    EXPECT_STR(check_name("a\nb"), "the name of the column holds a control character");
    EXPECT_STR(check_name("a\x7f"), "the name of the column holds a control character");
    EXPECT_STR(check_name("\xff"), "the name of the column is not UTF-8");
    char longest[LIMIT_SCHEMA_NAME_SIZE_MAX + 2];
    memset(longest, 'x', sizeof longest);
    longest[LIMIT_SCHEMA_NAME_SIZE_MAX] = '\0';
    EXPECT_STR(check_name(longest), "ok");
    longest[LIMIT_SCHEMA_NAME_SIZE_MAX] = 'x';
    longest[LIMIT_SCHEMA_NAME_SIZE_MAX + 1] = '\0';
    EXPECT_STR(check_name(longest),
               "the name of the column has 256 bytes, at most 255 are allowed");
}

static const char *round_trip(enum value_type type, const char *text)
{
    static char printed[64];
    struct buf stored = {0};
    struct buf out = {0};
    struct err e;
    enum err_code code = value_parse_tag(type, LIMIT_STRING_SIZE_MAX, bytes_str(text), &stored, &e);
    (void)snprintf(printed, sizeof printed, "%s", err_name(code));
    if (code == ERR_OK) {
        EXPECT(value_print_tag(type, buf_bytes(&stored), &out));
        (void)snprintf(printed, sizeof printed, "%.*s", (int)out.size,
                       out.data == NULL ? "" : (const char *)out.data);
    }
    buf_deinit(&stored);
    buf_deinit(&out);
    return printed;
}

TEST(value, tags_come_back_in_their_one_form)
{
    EXPECT_STR(round_trip(VALUE_STRING, "a b"), "a b");
    EXPECT_STR(round_trip(VALUE_STRING, ""), "");
    EXPECT_STR(round_trip(VALUE_STRING, "\xff"), "INVALID");
    EXPECT_STR(round_trip(VALUE_BOOL, "true"), "true");
    EXPECT_STR(round_trip(VALUE_BOOL, "false"), "false");
    EXPECT_STR(round_trip(VALUE_BOOL, "1"), "INVALID");
    EXPECT_STR(round_trip(VALUE_INT64, "007"), "7");
    EXPECT_STR(round_trip(VALUE_INT64, "-0"), "0");
    EXPECT_STR(round_trip(VALUE_INT64, "9223372036854775807"), "9223372036854775807");
    EXPECT_STR(round_trip(VALUE_INT64, "-9223372036854775808"), "-9223372036854775808");
    EXPECT_STR(round_trip(VALUE_INT64, "9223372036854775808"), "RANGE");
    EXPECT_STR(round_trip(VALUE_INT64, "-9223372036854775809"), "RANGE");
    EXPECT_STR(round_trip(VALUE_INT64, "99999999999999999999999"), "RANGE");
    EXPECT_STR(round_trip(VALUE_INT64, ""), "INVALID");
    EXPECT_STR(round_trip(VALUE_INT64, "-"), "INVALID");
    EXPECT_STR(round_trip(VALUE_INT64, "1.5"), "INVALID");
    EXPECT_STR(round_trip(VALUE_INT64, " 1"), "INVALID");
}

TEST(value, tags_of_narrow_and_floating_types_come_back)
{
    EXPECT_STR(round_trip(VALUE_INT16, "-32768"), "-32768");
    EXPECT_STR(round_trip(VALUE_INT16, "32768"), "RANGE");
    EXPECT_STR(round_trip(VALUE_INT32, "2147483647"), "2147483647");
    EXPECT_STR(round_trip(VALUE_INT32, "-2147483649"), "RANGE");
    EXPECT_STR(round_trip(VALUE_TIMESTAMP, "1700000000000"), "1700000000000");
    EXPECT_STR(round_trip(VALUE_DOUBLE, "0.10"), "0.1");
    EXPECT_STR(round_trip(VALUE_DOUBLE, "-1.5e3"), "-1500");
    EXPECT_STR(round_trip(VALUE_DOUBLE, ".5"), "0.5");
    EXPECT_STR(round_trip(VALUE_DOUBLE, "-0"), "0");
    EXPECT_STR(round_trip(VALUE_DOUBLE, "0.1000000000000000055511151231257827"), "0.1");
    EXPECT_STR(round_trip(VALUE_DOUBLE, "2.2250738585072014e-308"), "2.2250738585072014e-308");
    EXPECT_STR(round_trip(VALUE_DOUBLE, "1e400"), "RANGE");
    EXPECT_STR(round_trip(VALUE_FLOAT, "21.57"), "21.57");
    EXPECT_STR(round_trip(VALUE_FLOAT, "16777217"), "16777216");
    EXPECT_STR(round_trip(VALUE_FLOAT, "1e39"), "RANGE");
    static const char *const wrong[] = {"",    "-",   ".",    "1.", "e5", "1e",  "1e+",
                                        "nan", "inf", "0x10", " 1", "1 ", "1,5", "+1"};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        bool digits_follow = strcmp(wrong[i], "1.") == 0;
        EXPECT_STR(round_trip(VALUE_DOUBLE, wrong[i]), digits_follow ? "1" : "INVALID");
    }
}

TEST(value, tags_of_bytes_are_hexadecimal)
{
    EXPECT_STR(round_trip(VALUE_BYTES, "\\x"), "\\x");
    EXPECT_STR(round_trip(VALUE_BYTES, "\\x00fFa9"), "\\x00ffa9");
    EXPECT_STR(round_trip(VALUE_BYTES, ""), "INVALID");
    EXPECT_STR(round_trip(VALUE_BYTES, "\\x0"), "INVALID");
    EXPECT_STR(round_trip(VALUE_BYTES, "\\x0g"), "INVALID");
    EXPECT_STR(round_trip(VALUE_BYTES, "0x00"), "INVALID");
    struct buf stored = {0};
    struct err e;
    EXPECT_OK(value_parse_tag(VALUE_BYTES, 2, bytes_str("\\x0102"), &stored, &e));
    EXPECT_UINT(stored.size, 2);
    EXPECT_ERR(value_parse_tag(VALUE_BYTES, 2, bytes_str("\\x010203"), &stored, &e), ERR_RANGE);
    EXPECT_STR(e.text, "3 bytes, at most 2 are allowed");
    EXPECT_ERR(value_parse_tag(VALUE_STRING, 2, bytes_str("abc"), &stored, &e), ERR_RANGE);
    buf_deinit(&stored);
}

TEST(value, a_string_tag_over_the_limit_is_refused)
{
    struct err e;
    struct buf stored = {0};
    char *text = mem_zalloc(LIMIT_STRING_SIZE_MAX + 1);
    memset(text, 'x', LIMIT_STRING_SIZE_MAX + 1);
    EXPECT_OK(value_parse_tag(VALUE_STRING, LIMIT_STRING_SIZE_MAX,
                              bytes_of(text, LIMIT_STRING_SIZE_MAX), &stored, &e));
    EXPECT_ERR(value_parse_tag(VALUE_STRING, LIMIT_STRING_SIZE_MAX,
                               bytes_of(text, LIMIT_STRING_SIZE_MAX + 1), &stored, &e),
               ERR_RANGE);
    mem_free(text);
    buf_deinit(&stored);
}

TEST(value, stored_bytes_that_are_no_tag_are_not_printed)
{
    struct buf out = {0};
    EXPECT(!value_print_tag(VALUE_BOOL, bytes_of("\x02", 1), &out));
    EXPECT(!value_print_tag(VALUE_BOOL, bytes_of("", 0), &out));
    EXPECT(!value_print_tag(VALUE_INT64, bytes_of("1234567", 7), &out));
    buf_deinit(&out);
}

TEST(value, unsigned_tags_have_the_whole_range_and_no_more)
{
    EXPECT_STR(round_trip(VALUE_UINT64, "18446744073709551615"), "18446744073709551615");
    EXPECT_STR(round_trip(VALUE_UINT64, "0"), "0");
    struct buf stored = {0};
    EXPECT_ERR(value_parse_tag(VALUE_UINT64, 0, bytes_str("18446744073709551616"), &stored, NULL),
               ERR_RANGE);
    EXPECT_ERR(value_parse_tag(VALUE_UINT64, 0, bytes_str("-1"), &stored, NULL), ERR_RANGE);
    buf_deinit(&stored);
}

TEST(value, a_stored_tag_gives_the_word_of_a_column)
{
    struct buf stored = {0};
    struct err e;
    REQUIRE_OK(value_parse_tag(VALUE_FLOAT, 0, bytes_str("1.5"), &stored, &e));
    EXPECT_UINT(value_word_of_tag(VALUE_FLOAT, buf_bytes(&stored)), 0x3fc00000);
    EXPECT_UINT(value_word_of_tag(VALUE_DOUBLE, buf_bytes(&stored)), 0x3ff8000000000000);
    EXPECT_UINT(value_word_of_tag(VALUE_BOOL, bytes_str("\1")), 1);
    buf_deinit(&stored);
}
