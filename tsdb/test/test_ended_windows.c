/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/scan.h"
#include "tsdb/test/fixture_ended.h"

TEST(ended_windows, a_total_covers_more_ended_series_than_the_budget_holds)
{
    struct fixture f = open_ended(60, 0);
    const struct query_aggregate count = {.function = AGGREGATE_COUNT};
    const struct tsdb_query query = {.database = bytes_str("d"),
                                     .table = bytes_str("m"),
                                     .aggregates = &count,
                                     .aggregate_count = 1,
                                     .partial = true};
    EXPECT_OK(put_hosts(&f, 58, 63, 20));
    tsdb_series_set_budget(f.db, 100);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    struct tsdb_scan *s = NULL;
    uint64_t total = 0;
    REQUIRE_OK(tsdb_scan_open_query(v, &query, &s, &f.err));
    for (const struct scan_batch *b = NULL; b == NULL || !b->done;) {
        REQUIRE_OK(tsdb_scan_next_batch(s, LIMIT_MIB, &b, &f.err));
        total += b->row_count > 0 ? b->states[0].count : 0;
    }
    EXPECT_UINT(total, 65);
    tsdb_scan_close(s);
    tsdb_view_unpin(v);
    fixture_close(&f);
}

TEST(ended_windows, rows_beyond_the_budget_come_once_and_up_to_their_limit)
{
    struct fixture f = open_ended(60, 0);
    EXPECT_OK(put_hosts(&f, 58, 63, 20));
    tsdb_series_set_budget(f.db, 100);
    for (size_t limit = 1; limit < 70; limit++) {
        struct buf request = {0};
        scan_of(&request, "m");
        wire_put_uint(&request, PB_SCAN_REQUEST_LIMIT, limit);
        EXPECT_UINT(count_lines(scan_text(&f, buf_bytes(&request))), limit < 65 ? limit : 65);
        buf_deinit(&request);
    }
    (void)flip_ended(&f, 2);
    EXPECT(strstr(scan_all(&f), "reading ended series") != NULL);
    fixture_close(&f);
}
