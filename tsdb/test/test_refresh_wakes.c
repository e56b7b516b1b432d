/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"
#include "tsdb/test/rollup_fixture.h"

enum { HOSTS = 64, BUDGET = 32768 };

/* Refreshes until the round is spent or the view is clean. Returns whether it is spent. */
static bool run_round(struct fixture *f)
{
    struct refresh_wakes wakes = {0};
    enum err_code code = ERR_OK;
    for (unsigned i = 0; code == ERR_OK && state_of(f, FINE)->marks.count > 0; i++) {
        struct buf body = {0};
        struct tsdb_view *v = tsdb_view_pin(f->db);
        code =
            rollup_refresh_make_within(v, NULL, &(struct rollup_pass){0}, &wakes, &body, &f->err);
        tsdb_view_unpin(v);
        EXPECT(code == ERR_FULL || apply_slice(f, &body) == ERR_OK);
        REQUIRE(i < 2);
    }
    return wakes.is_spent;
}

static void search_and_retire(struct fixture *f, struct retire_search *s)
{
    struct buf body = {0};
    search_with(f, s, &body);
    retire_with(f, body);
    if (retire_search_goes_on(s, f->db)) { /* the search notices the retirement */
        struct tsdb_view *v = tsdb_view_pin(f->db);
        retire_search_step(s, f->db, v, 1);
        tsdb_view_unpin(v);
    }
}

TEST(refresh_wakes, a_fill_takes_a_small_share_of_the_budget_and_spares_a_backfill)
{
    struct fixture f = open_ended(HOSTS, 0);
    struct retire_search *s = retire_search_open();
    EXPECT_OK(set_setting(&f, "ts.series.retire_min_count", "60"));
    search_and_retire(&f, s);
    EXPECT_OK(put_hosts(&f, HOSTS, HOSTS + 1, 90));
    EXPECT_OK(put_hosts(&f, 0, 1, 11)); /* the backfill */
    add_view(&f, "fine", FINE, SOURCE_ID, FINE_WIDTH);
    advance(&f, 100);
    tsdb_series_set_budget(f.db, BUDGET);
    unsigned rounds = 0;
    for (; run_round(&f); rounds++) {
        REQUIRE(rounds < HOSTS);
        EXPECT_OK(checkpoint(&f, NULL));
        EXPECT(tsdb_series_memory(f.db) < BUDGET / 6);
        retire_search_ask_extra(s);
        search_and_retire(&f, s);
        EXPECT(!retire_search_has_extra(s));
        EXPECT_UINT(count_active(&f), 2);
    }
    EXPECT(rounds > 3);
    EXPECT_UINT(series_set_total(relation(&f, FINE)->series), HOSTS + 1);
    retire_search_close(s);
    fixture_close(&f);
}

TEST(refresh_wakes, nothing_waits_while_retirement_is_off)
{
    struct fixture f = open_ended(HOSTS, 0);
    EXPECT_OK(set_setting(&f, "ts.series.retire_after", "0ms"));
    add_view(&f, "fine", FINE, SOURCE_ID, FINE_WIDTH);
    advance(&f, 100);
    tsdb_series_set_budget(f.db, BUDGET);
    EXPECT(!run_round(&f));
    fixture_close(&f);
}
