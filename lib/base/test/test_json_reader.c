/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/json_reader.h"
#include "testkit/test.h"

static enum json_fault check(const char *text)
{
    size_t offset = 0;
    return json_reader_check(bytes_str(text), &offset);
}

TEST(json_reader, every_kind_of_value_passes)
{
    static const char *const texts[] = {
        "0",
        " -1.5e+3 ",
        "null",
        "\"a\\u00e9\\n\"",
        "[]",
        "{ }",
        "[[],{},[1,[2]],3]",
        "{ \"a\" : {\"b\":[true, {\"c\":null}]} , \"d\":[] }",
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT_INT(check(texts[i]), JSON_FINE);
    }
}

TEST(json_reader, a_wrong_text_is_refused_with_its_offset)
{
    static const char *const texts[] = {
        "",           "01",  "1.",    "[1,]",    "[1}",    "{\"a\":1]", "{\"a\"}",     "{1:2}",
        "{\"a\":1,}", "[[]", "[] []", "\"\\x\"", "\"\n\"", "[,]",       "{\"a\":1,2}",
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT_INT(check(texts[i]), JSON_SYNTAX);
    }
    size_t offset = 0;
    EXPECT_INT(json_reader_check(bytes_str("[1, x]"), &offset), JSON_SYNTAX);
    EXPECT_UINT(offset, 4);
    static const char *const wrong_at_x[] = {"-x", "1.x", "1e+x", "\"long enough\\x\"",
                                             "\"\\u12x4\""};
    for (size_t i = 0; i < sizeof wrong_at_x / sizeof wrong_at_x[0]; i++) {
        EXPECT_INT(json_reader_check(bytes_str(wrong_at_x[i]), &offset), JSON_SYNTAX);
        EXPECT_UINT(offset, strcspn(wrong_at_x[i], "x"));
    }
}

static enum json_fault check_nested(size_t depth)
{
    char text[(2 * JSON_READER_DEPTH_MAX) + 4] = "";
    memset(text, '[', depth);
    text[depth] = '1';
    memset(text + depth + 1, ']', depth);
    return check(text);
}

TEST(json_reader, nesting_has_a_limit)
{
    EXPECT_INT(check_nested(JSON_READER_DEPTH_MAX), JSON_FINE);
    EXPECT_INT(check_nested(JSON_READER_DEPTH_MAX + 1), JSON_TOO_DEEP);
}

TEST(json_reader, members_come_in_order)
{
    struct json_members m = {.text = bytes_str("{\"a\": [1, {}], \"b\" :\"}\"}")};
    EXPECT(json_reader_next(&m));
    EXPECT(bytes_equal(m.key, bytes_str("\"a\"")));
    EXPECT(bytes_equal(m.value, bytes_str("[1, {}]")));
    EXPECT(json_reader_next(&m));
    EXPECT(bytes_equal(m.value, bytes_str("\"}\"")));
    EXPECT(!json_reader_next(&m));
}

TEST(json_reader, escapes_become_utf8_unless_no_text_can_hold_them)
{
    struct buf out = {0};
    EXPECT_INT(json_reader_unquote(bytes_str("\"\\t\\u00e9\\ud83d\\ude00\""), &out), JSON_FINE);
    EXPECT(bytes_equal(buf_bytes(&out), bytes_str("\t\xc3\xa9\xf0\x9f\x98\x80")));
    EXPECT_INT(json_reader_unquote(bytes_str("\"\\u0000\""), &out), JSON_ZERO);
    EXPECT_INT(json_reader_unquote(bytes_str("\"\\ud83d.\""), &out), JSON_LONE_SURROGATE);
    buf_deinit(&out);
}
