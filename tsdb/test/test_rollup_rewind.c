/* SPDX-License-Identifier: Apache-2.0 */
/* The boundaries of materialized views after ACCEPT_CLOCK. Times are in milliseconds. */
#include "tsdb/rollup/rollup_rewind.h"

#include "tsdb/rollup/rollup_stored.h"
#include "tsdb/test/clock_fixture.h"
#include "tsdb/test/rollup_fixture.h"

enum { NOW = 5000, AHEAD = 1000000 };

static struct fixture open_ahead(void)
{
    struct fixture f = open_views();
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
    put_value(&f, "a", 15, 1);
    put_value(&f, "a", AHEAD - 15, 1);
    advance(&f, AHEAD);
    (void)refresh(&f);
    return f;
}

static uint64_t count_stored(struct fixture *f)
{
    struct rollup_tally tally;
    struct tsdb_view *v = tsdb_view_pin(f->db);
    EXPECT_OK(rollup_stored_tally(v, relation(f, FINE), INT64_MAX, UINT64_MAX, &tally, &f->err));
    tsdb_view_unpin(v);
    return tally.count;
}

TEST(rollup_rewind, no_bucket_or_mark_stays_past_the_watermark)
{
    struct fixture f = open_ahead();
    put_value(&f, "a", AHEAD - 14, 1);
    EXPECT_UINT(count_stored(&f), 2);
    accept_at(&f, NOW);
    EXPECT_INT(state_of(&f, FINE)->watermark, NOW - ROLLUP_GRACE_MS);
    EXPECT_UINT(state_of(&f, FINE)->marks.count, 0);
    EXPECT_UINT(count_stored(&f), 1);
    advance(&f, AHEAD);
    (void)refresh(&f);
    EXPECT_UINT(count_stored(&f), 2);
    fixture_close(&f);
}

TEST(rollup_rewind, z5_a_boundary_stays_if_a_bucket_has_frozen_since_the_proposer_looked)
{
    struct fixture f = open_ahead();
    EXPECT_OK(retain(&f, 1000));
    expire(&f, AHEAD);
    struct buf body = prepare_accept(&f, NOW);
    expire(&f, AHEAD + 1000);
    apply_at(&f, NOW, COMMAND_ACCEPT_CLOCK, &body);
    EXPECT_INT(state_of(&f, FINE)->frozen, AHEAD);
    accept_at(&f, NOW);
    EXPECT_INT(state_of(&f, FINE)->frozen, AHEAD - FINE_WIDTH);
    EXPECT_UINT(count_stored(&f), 2);
    fixture_close(&f);
}

TEST(rollup_rewind, accepting_a_clock_that_was_right_changes_nothing)
{
    struct fixture f = open_ahead();
    EXPECT_OK(retain(&f, 1000));
    expire(&f, AHEAD);
    accept_at(&f, AHEAD);
    EXPECT_INT(relation(&f, SOURCE_ID)->time_floor, AHEAD - 1000);
    EXPECT_INT(state_of(&f, FINE)->frozen, AHEAD - 1000);
    EXPECT_INT(state_of(&f, FINE)->watermark, AHEAD);
    fixture_close(&f);
}
