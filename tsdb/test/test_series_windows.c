/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/scan.h"
#include "tsdb/query/series_windows.h"
#include "tsdb/test/fixture_ended.h"

/* Counts the series of d.m, or those of one host in rack 1. SIZE_MAX: a window has failed. */
static size_t count_listed(struct fixture *f, const char *host)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    const struct bytes value = bytes_str(host);
    const struct bytes rack = bytes_str("1");
    const struct query_tag_filter key[] = {{bytes_str("host"), &value, 1},
                                           {bytes_str("rack"), &rack, 1}};
    const struct tsdb_query query = {.database = bytes_str("d"),
                                     .table = bytes_str("m"),
                                     .tag_filters = key,
                                     .tag_filter_count = value.size > 0 ? 2 : 0};
    struct series_windows w;
    size_t count = 0;
    EXPECT_OK(series_windows_init(&w, v, &query, &f->err));
    while (w.has_more) {
        count = series_windows_next(&w, &f->err) == ERR_OK ? count + w.list.count : SIZE_MAX;
        EXPECT(w.list.count <= 4);
    }
    series_windows_deinit(&w);
    tsdb_view_unpin(v);
    return count;
}

TEST(series_windows, active_woken_and_ended_series_come_once_or_the_listing_fails)
{
    struct fixture f = open_ended(8, 0);
    EXPECT_OK(set_setting(&f, "ts.series.per_file", "4"));
    EXPECT_OK(put_hosts(&f, 6, 11, 20));
    EXPECT_UINT(count_listed(&f, ""), 11);
    EXPECT_UINT(count_listed(&f, "h1"), 1);
    EXPECT_UINT(count_listed(&f, "h13"), 0);
    (void)flip_ended(&f, 2);
    EXPECT_UINT(count_listed(&f, "h7"), 1);
    EXPECT_UINT(count_listed(&f, "h10"), 1);
    EXPECT_UINT(count_listed(&f, ""), SIZE_MAX);
    fixture_close(&f);
}

TEST(series_windows, series_that_would_take_half_of_the_budget_need_windows)
{
    enum { COUNT = 8, SIZE = COUNT * 180 };
    struct fixture f = open_ended(COUNT, 0);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    tsdb_series_set_budget(f.db, UINT64_C(2) * SIZE);
    EXPECT(!view_can_load(v, table_m(&f), INT64_MIN, INT64_MAX));
    EXPECT(!view_can_load_chosen(v, table_m(&f), series_all()));
    tsdb_series_set_budget(f.db, UINT64_C(8) * SIZE);
    EXPECT(view_can_load(v, table_m(&f), INT64_MIN, INT64_MAX));
    EXPECT(view_can_load_chosen(v, table_m(&f), series_all()));
    tsdb_view_unpin(v);
    fixture_close(&f);
}

TEST(series_windows, a_total_covers_more_ended_series_than_the_budget_holds)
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

TEST(series_windows, rows_beyond_the_budget_come_once_and_up_to_their_limit)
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
