/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/scan_protobuf.h"

#include "tsdb/test/scan_table.h"

TEST(scan_protobuf, a_request_becomes_a_query)
{
    struct buf b = {0};
    struct arena arena = {0};
    struct tsdb_query q;
    struct err e;
    scan_of(&b, "m");
    put_range(&b, -5, 7);
    put_aggregate(&b, AGGREGATE_MAX, "x");
    put_condition(&b, "i", COMPARISON_LESS, "3");
    put_aggregate(&b, AGGREGATE_MIN, "i");
    put_bucket(&b, 60, -1);
    REQUIRE_OK(scan_protobuf_decode(buf_bytes(&b), &arena, &q, &e));
    EXPECT(bytes_equal(q.table, bytes_str("m")));
    EXPECT(q.has_from && q.from == -5 && q.has_until && q.until == 7);
    EXPECT(q.has_bucket && q.bucket.width == 60 && q.bucket.origin == -1);
    REQUIRE_UINT(q.aggregate_count, 2);
    EXPECT_INT(q.aggregates[1].function, AGGREGATE_MIN);
    REQUIRE_UINT(q.column_filter_count, 1);
    EXPECT(bytes_equal(q.column_filters[0].value, bytes_str("3")));
    arena_deinit(&arena);
    buf_deinit(&b);
}

TEST(scan_protobuf, a_malformed_nested_message_is_refused)
{
    static const struct {
        uint32_t field;
        const char *message;
        const char *error;
    } cases[] = {
        {8, "\xff", "a tag filter of the request is malformed"},
        {13, "\xff", "a column filter of the scan request is malformed"},
        {14, "\x08\x01\xff", "an aggregate of the scan request is malformed"},
        {14, "\x08\x81\x80\x80\x80\x10", "an aggregate of the scan request is malformed"},
    };
    struct fixture f = fixture_open(false);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf b = {0};
        struct tsdb_scan *s = NULL;
        scan_of(&b, "m");
        wire_put_str(&b, cases[i].field, cases[i].message);
        EXPECT_ERR(tsdb_scan_open(v, buf_bytes(&b), &s, &f.err), ERR_INVALID);
        EXPECT_STR(f.err.text, cases[i].error);
        buf_deinit(&b);
    }
    tsdb_view_unpin(v);
    fixture_close(&f);
}
