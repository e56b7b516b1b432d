/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/pg_message.h"

#include "testkit/test.h"

#define BYTES(literal) bytes_of(literal, sizeof(literal) - 1)

TEST(pg_message, a_bind_has_null_empty_and_binary_values)
{
    struct bytes body = BYTES("p\0s\0"
                              "\0\3\0\0\0\0\0\1"
                              "\0\3\xff\xff\xff\xff\0\0\0\0\0\0\0\2hi"
                              "\0\1\0\1");
    struct pg_bind bind;
    REQUIRE(pg_read_bind(body, &bind));
    EXPECT_STR(bind.portal, "p");
    EXPECT_STR(bind.statement, "s");
    EXPECT_UINT(bind.value_count, 3);
    EXPECT(pg_take_value(&bind.values).data == NULL);
    EXPECT(pg_take_value(&bind.values).data != NULL);
    EXPECT(bytes_equal(pg_take_value(&bind.values), bytes_str("hi")));
    EXPECT(!pg_is_binary(bind.value_formats, 1));
    EXPECT(pg_is_binary(bind.value_formats, 2));
    EXPECT(pg_is_binary(bind.result_formats, 7));
    for (size_t size = 0; size < body.size; size++) {
        EXPECT(!pg_read_bind(bytes_of(body.data, size), &bind));
    }
}

TEST(pg_message, malformed_requests_are_refused)
{
    struct pg_bind bind;
    struct pg_parse parse;
    struct pg_target target;
    EXPECT(!pg_read_bind(BYTES("\0\0\0\0\0\0\0\1\0\2"), &bind));         /* format code 2 */
    EXPECT(!pg_read_bind(BYTES("\0\0\0\2\0\0\0\0\0\0\0\0"), &bind));     /* formats, no values */
    EXPECT(!pg_read_parse(BYTES("\0SELECT 1\0\0\2\0\0\0\x17"), &parse)); /* a type is missing */
    EXPECT(!pg_read_target(BYTES("Xname\0"), &target));
    EXPECT(!pg_read_target(BYTES("Pname"), &target));
}

TEST(pg_message, a_report_is_always_utf8)
{
    struct buf out = {0};
    struct pg_report report = {.severity = "ERROR",
                               .state = "42601",
                               .message = "\xc3\xa4 cut \xc3",
                               .position = 12,
                               .table = "t"};
    pg_put_report(&out, PG_ERROR, &report);
    struct cursor in = cursor_of(buf_bytes(&out));
    EXPECT_UINT(cursor_u8(&in), 'E');
    EXPECT_UINT(pg_take_u32(&in), out.size - 1);
    REQUIRE(pg_read_report(bytes_of(in.data, in.size), &report));
    EXPECT_STR(report.state, "42601");
    EXPECT_STR(report.message, "\xc3\xa4 cut ?");
    EXPECT_STR(report.hint, "");
    EXPECT_STR(report.table, "t");
    EXPECT_STR(report.column, "");
    EXPECT_UINT(report.position, 12);
    buf_deinit(&out);
}
