/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/unordered/unordered_rows.h"

#include "tsdb/test/events_fixture.h"

TEST(unordered_rows, late_columns_have_the_kept_rows_and_a_fork_has_the_rest)
{
    struct fixture f = fixture_with_events(60000, 1);
    struct tsdb_query q = events_query();
    struct query_unordered u = {.early_count = 1};
    q.unordered = &u;
    q.has_until = true;
    q.until = 30000;
    struct tsdb_view *v = tsdb_view_pin(f.db);
    struct tsdb_scan *scan = NULL;
    const struct scan_batch *b = NULL;
    REQUIRE_OK(tsdb_scan_open_query(v, &q, &scan, &f.err));
    REQUIRE_OK(tsdb_scan_next_batch(scan, 1000, &b, &f.err));
    REQUIRE(b->is_incomplete && b->columns[1].words == NULL);
    uint64_t count = b->row_count;
    const uint16_t kept[] = {3, 700};
    REQUIRE_OK(tsdb_scan_complete(scan, kept, 2, &f.err));
    REQUIRE(b->row_count == 2 && b->columns[1].words != NULL);
    EXPECT_UINT(b->columns[1].words[1], 700);

    u.early_count = 0;
    tsdb_scan_cut(scan, 2, 1);
    EXPECT_UINT(tsdb_scan_progress(scan).end, 3);
    count += finish_events(tsdb_scan_fork(scan, 2, 3)).count;
    tsdb_scan_trim(scan, 2);
    EXPECT_UINT(count + finish_events(scan).count, 30000);
    tsdb_view_unpin(v);
    fixture_close(&f);
}

TEST(unordered_rows, looking_ahead_skips_no_row)
{
    struct fixture f = fixture_with_events(70000, 1);
    struct tsdb_query q = events_query();
    q.sieves =
        &(struct query_sieve){.integers = (const int64_t[]){30000, 69999}, .integer_count = 2};
    q.sieve_count = 1;
    EXPECT_UINT(scan_events(&f, q).sum, 99999);
    fixture_close(&f);
}
