/* SPDX-License-Identifier: Apache-2.0 */
#include <inttypes.h>

#include "base/text/json_stream.h"
#include "base/utf8.h"
#include "testkit/test.h"

/* "LINE:TEXT" for a record, and "LINE!REASON" for a bad one, each followed by a bar. */
static void expect_split(struct bytes text, const char *wanted)
{
    struct json_stream s = json_stream_of(text);
    struct json_record r = {0};
    struct buf out = {0};
    struct err e;
    for (enum json_step step = json_stream_next(&s, &r, &e); step != JSON_STEP_END;
         step = json_stream_next(&s, &r, &e)) {
        buf_printf(&out, "%" PRIu64 "%c", r.line, step == JSON_STEP_BAD ? '!' : ':');
        buf_put_bytes(&out, step == JSON_STEP_BAD ? bytes_str(e.text) : r.text);
        buf_put_u8(&out, '|');
    }
    buf_put_u8(&out, 0);
    EXPECT_STR((const char *)out.data, wanted);
    buf_deinit(&out);
    json_record_deinit(&r);
}

TEST(json_stream, objects_arrays_and_lines_are_records)
{
    expect_split(bytes_str(""), "");
    expect_split(bytes_str(" [ ]\n"), "");
    expect_split(bytes_str("\xef\xbb\xbf{\"a\":1}\r\n\r\n{}\r\n"), "1:{\"a\":1}|3:{}|");
    expect_split(bytes_str("[\n {\n  \"a\": [{}]\n },\n {}\n]\n[{}]"),
                 "2:{\n  \"a\": [{}]\n }|5:{}|7:{}|");
}

TEST(json_stream, a_bad_record_takes_no_other_with_it)
{
    expect_split(bytes_str("{\"v\":\"\x95\\\x8e\"}"),
                 /* Shift-JIS */ "1!invalid JSON at line 1, column 8: expected an escape such as "
                                 "\\\\ or \\n; " UTF8_REFUSAL "|");
    expect_split(bytes_str("[{\"v\":NaN,\"o\":{}},7,{}]"),
                 "1!invalid JSON at line 1, column 7: expected a value; NaN is not JSON: send null|"
                 "1!invalid JSON at line 1, column 19: expected an object, such as {\"value\": 1}|"
                 "1:{}|");
    expect_split(bytes_str("{\"a\":\n{\"b\":2}\n{\"c\":\"x\n{}"),
                 "1!invalid JSON: the record ends before its closing }|2:{\"b\":2}|"
                 "3!invalid JSON at line 3, column 8: expected a closing quote|4:{}|");
    expect_split(bytes_str("{\n \"a\": 01,\n \"l\": [\n  {}\n ]\n}\n{}"),
                 "1!invalid JSON at line 2, column 8: expected a comma or }|7:{}|");
    expect_split(bytes_str("[{},"),
                 "1:{}|1!the array has no closing ], so records may be missing|");
}

TEST(json_stream, members_are_listed_outside_arrays)
{
    static const enum json_kind kinds[] = {JSON_KIND_OBJECT,  JSON_KIND_WHOLE, JSON_KIND_ARRAY,
                                           JSON_KIND_ESCAPED, JSON_KIND_NULL,  JSON_KIND_FRACTION};
    struct json_stream s = json_stream_of(
        bytes_str("{\"o\":{\"n\":-1,\"l\":[{\"x\":1}]},\"s\":\"\\u00e9\",\"z\":null,\"f\":1E3}"));
    struct json_record r = {0};
    REQUIRE_INT(json_stream_next(&s, &r, NULL), JSON_STEP_RECORD);
    REQUIRE_UINT(r.member_count, 6);
    for (size_t i = 0; i < r.member_count; i++) {
        EXPECT_INT(r.members[i].kind, kinds[i]);
    }
    EXPECT_UINT(r.members[0].end, 3);
    EXPECT(bytes_equal(r.members[2].key, bytes_str("\"l\"")));
    EXPECT(bytes_equal(r.members[2].value, bytes_str("[{\"x\":1}]")));
    json_record_deinit(&r);
}

static void repeat(struct buf *text, const char *part, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        buf_put_bytes(text, bytes_str(part));
    }
}

TEST(json_stream, a_record_past_a_limit_is_bad)
{
    struct buf text = {0};
    repeat(&text, "{\"a\":", JSON_RECORD_DEPTH_MAX);
    repeat(&text, "{}", 1);
    repeat(&text, "}", JSON_RECORD_DEPTH_MAX);
    repeat(&text, "{", 1);
    repeat(&text, "\"a\":1,", JSON_RECORD_MEMBERS_MAX);
    repeat(&text, "\"a\":1}{", 1);
    repeat(&text, " ", JSON_RECORD_SIZE_MAX);
    repeat(&text, "}{}", 1);
    expect_split(buf_bytes(&text), "1!the record is nested more than 32 levels deep|"
                                   "1!the record has more than 8192 fields|"
                                   "1!the record has 1048578 bytes, at most 1048576 are allowed|"
                                   "1:{}|");
    buf_deinit(&text);
}
