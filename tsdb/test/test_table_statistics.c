/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/table_statistics.h"
#include "tsdb/test/fixture_ended.h"

/* 100 rows of time 10 are in a part. Memory has 200 of time 20, and replaces 10 of time 10. */
static struct fixture open_with_all_kinds(void)
{
    struct fixture f = open_ended(100, 0);
    EXPECT_OK(put_hosts(&f, 50, 250, 20));
    EXPECT_OK(put_hosts(&f, 0, 10, 10));
    return f;
}

static bool is_always_due(void *context)
{
    (void)context;
    return true;
}

TEST(table_statistics, an_estimate_covers_ended_woken_and_active_series)
{
    struct fixture f = open_with_all_kinds();
    struct tsdb_view *v = tsdb_view_pin(f.db);
    const struct scan_stop never = {0};
    EXPECT_OK(put_hosts(&f, 0, 300, 30));
    EXPECT_UINT(table_estimate_rows(v, table_m(&f), ESTIMATE_PARTS, never).row_count, 100);
    EXPECT_UINT(table_estimate_rows(v, table_m(&f), ESTIMATE_SAMPLED, never).row_count, 310);
    EXPECT_UINT(table_estimate_rows(v, table_m(&f), ESTIMATE_COMMITTED, never).row_count, 310);
    EXPECT(table_estimate_first_time(v, table_m(&f)) == 10);
    tsdb_view_unpin(v);
    fixture_close(&f);
}

TEST(table_statistics, a_count_is_exact_or_fails)
{
    struct fixture f = open_with_all_kinds();
    struct tsdb_view *v = tsdb_view_pin(f.db);
    const struct table *t = table_m(&f);
    uint64_t count = 0;
    EXPECT_OK(table_count_rows(v, t, (struct scan_stop){0}, &count, &f.err));
    EXPECT_UINT(count, 300);
    EXPECT(table_count_rows(v, t, (struct scan_stop){is_always_due, NULL}, &count, &f.err) ==
           ERR_CANCELLED);
    (void)flip_ended(&f, 2);
    EXPECT(table_count_rows(v, t, (struct scan_stop){0}, &count, &f.err) == ERR_CORRUPT);
    tsdb_view_unpin(v);
    fixture_close(&f);
}
