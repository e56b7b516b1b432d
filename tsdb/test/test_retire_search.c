/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"
#include "tsdb/test/fixture_tier.h"
#include "tsdb/test/rollup_fixture.h"

/* Returns the active series after one more search and its checkpoint. */
static size_t search_and_retire(struct fixture *f, struct retire_search *s)
{
    struct buf body = {0};
    EXPECT_OK(checkpoint(f, NULL));
    if (retire_search_goes_on(s, f->db)) {
        search_with(f, s, &body);
    }
    search_with(f, s, &body);
    retire_with(f, body);
    return count_active(f);
}

TEST(retire_search, small_tables_recent_rows_and_a_backfill_keep_their_series)
{
    struct fixture f = open_hosts(20, 0);
    struct retire_search *s = retire_search_open();
    EXPECT_OK(set_setting(&f, "ts.series.retire_after", "1s"));
    EXPECT_OK(set_setting(&f, "ts.series.retire_min_count", "21"));
    EXPECT_OK(put_hosts(&f, 0, 1, 5000));
    EXPECT_OK(put_hosts(&f, 1, 2, 4000));
    EXPECT_UINT(search_and_retire(&f, s), 20);
    EXPECT_UINT(search_and_retire(&f, s), 20);
    EXPECT_OK(set_setting(&f, "ts.series.retire_min_count", "2"));
    EXPECT_OK(put_hosts(&f, 2, 16, 11));
    EXPECT_UINT(search_and_retire(&f, s), 20); /* four are less than a quarter */
    EXPECT_OK(put_hosts(&f, 2, 10, 12));
    EXPECT_UINT(search_and_retire(&f, s), 10);
    EXPECT_UINT(search_and_retire(&f, s), 2);
    retire_search_close(s);
    fixture_close(&f);
}

TEST(retire_search, a_list_that_missed_a_checkpoint_loses_its_written_series)
{
    struct fixture f = open_hosts(4, 0);
    struct retire_search *s = retire_search_open();
    struct buf body = {0};
    search_with(&f, s, &body);
    EXPECT_OK(put_hosts(&f, 1, 2, 50));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(retire_search_list(s, f.db).size, 0);
    search_with(&f, s, &body);
    retire_with(&f, body);
    EXPECT_UINT(count_active(&f), 1);
    retire_search_close(s);
    fixture_close(&f);
}

TEST(retire_search, a_series_with_unreadable_rows_stays)
{
    struct fixture f = fixture_open(false);
    allow_retiring(&f);
    EXPECT_OK(put_hosts(&f, 0, 4, 10));
    EXPECT_OK(checkpoint(&f, NULL));
    lose_parts(&f, f.index);
    retire_with(&f, make_retirement(&f));
    EXPECT_UINT(count_active(&f), 4);
    fixture_close(&f);
}

static bool shows_frozen_buckets(unsigned weaken)
{
    struct fixture f = open_views();
    f.db->weaken = weaken;
    put_value(&f, "a", 5, 1);
    put_value(&f, "a", 905, 2);
    advance(&f, 1000);
    (void)refresh(&f);
    EXPECT_OK(retain(&f, 1500));
    expire(&f, 2000);
    allow_retiring(&f);
    retire_all(&f);
    struct tsdb_query query = bucket_query(FINE_WIDTH, FINE);
    query.has_until = true;
    query.until = 10;
    bool is_right = strcmp(buckets_of(&f, query, NULL), "a 0 1 1\n") == 0;
    fixture_close(&f);
    return is_right;
}

TEST(retire_search, y8_the_times_cover_frozen_buckets)
{
    expect_rule(shows_frozen_buckets, ENDED_WEAKEN_BOUNDS);
}

static bool shows_cold_rows(unsigned weaken)
{
    struct tier_bucket *b = tier_bucket_open();
    struct fixture f = open_with_cold_part(b);
    f.db->weaken = weaken;
    EXPECT_OK(put(&f, "a 1 -", "50 1\n"));
    allow_retiring(&f);
    retire_all(&f);
    bool is_right = count_lines(scan_between(&f, NULL, 0, 10)) == 2;
    fixture_close(&f);
    tier_bucket_close(b);
    return is_right;
}

TEST(retire_search, y8_the_times_cover_cold_rows)
{
    expect_rule(shows_cold_rows, ENDED_WEAKEN_BOUNDS);
}

TEST(retire_search,
     a_new_view_gets_the_buckets_of_ended_series_as_the_budget_allows_and_follows_deletes)
{
    struct fixture f = open_ended(2, 0);
    struct buf body = {0};
    EXPECT_OK(put_hosts(&f, 2, 3, 10));
    add_view(&f, "fine", FINE, SOURCE_ID, FINE_WIDTH);
    advance(&f, 100);
    tsdb_series_set_budget(f.db, 1);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT_ERR(rollup_refresh_make(v, NULL, &(struct rollup_pass){0}, &body, &f.err), ERR_FULL);
    tsdb_view_unpin(v);
    tsdb_series_set_budget(f.db, 0);
    EXPECT_UINT(refresh(&f), 1);
    retire_all(&f);
    EXPECT_OK(delete_rows(&f, "host", "h0", 0, 100));
    EXPECT_UINT(refresh(&f), 1);
    struct rollup_use use;
    EXPECT_STR(buckets_of(&f, bucket_query(FINE_WIDTH, FINE), &use), "h1 10 1 1\nh2 10 1 2\n");
    EXPECT_UINT(state_of(&f, FINE)->marks.count, 0);
    fixture_close(&f);
}
