/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_apply.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/test/rollup_fixture.h"
#include "tsdb/transaction/overlay.h"

TEST(rollup_apply, no_change_of_the_table_and_no_refresh_alters_a_frozen_bucket)
{
    struct fixture f = open_frozen();
    EXPECT_OK(retain(&f, 0));
    put_value(&f, "a", 6, 100);
    EXPECT_OK(delete_rows(&f, "host", "b", INT64_MIN, INT64_MAX));
    EXPECT_OK(ask_view(&f, "fine", ROLLUP_AWAIT, INT64_MIN, INT64_MAX));
    (void)refresh(&f);
    EXPECT_STR(content(&f, FINE), FROZEN_FINE);
    EXPECT_STR(content(&f, COARSE), FROZEN_COARSE);
    EXPECT_STR(buckets_of(&f, bucket_query(100, 0), NULL), "a 0 1 100\na 100 1 8\na 200 1 16\n");
    fixture_close(&f);
}

TEST(rollup_apply, recomputing_takes_only_the_frozen_buckets_that_it_names)
{
    struct fixture f = open_frozen();
    EXPECT_OK(retain(&f, 0));
    put_value(&f, "a", 16, 100);
    EXPECT_OK(ask_view(&f, "fine", ROLLUP_RECOMPUTE, 1, 28));
    for (int i = 0; i < 2; i++) {
        EXPECT_STR(content(&f, FINE), "a 0 1 1\na 10 1 100\na 100 1 8\na 200 1 16\nb 20 1 4\n");
        EXPECT_STR(content(&f, COARSE), "a 0 2 101\na 100 1 8\na 200 1 16\nb 0 1 4\n");
        (void)refresh(&f);
    }
    EXPECT_UINT(state_of(&f, FINE)->marks.count + state_of(&f, COARSE)->marks.count, 0);
    fixture_close(&f);
}

TEST(rollup_apply, a_delete_takes_frozen_buckets_and_reaches_the_stacked_view)
{
    struct fixture f = open_frozen();
    struct buf body = {0};
    put_change(&body, "fine",
               (struct rollup_change){.action = ROLLUP_DELETE, .first = 10, .last = INT64_MAX});
    rollup_change_put_key(&body, active_series_at(relation(&f, SOURCE_ID)->series, 0)->key);
    EXPECT_OK(apply_body(&f, COMMAND_ROLLUP, buf_bytes(&body)));
    EXPECT_STR(content(&f, FINE), "a 0 1 1\na 100 1 8\na 200 1 16\nb 20 1 4\n");
    (void)refresh(&f);
    EXPECT_STR(content(&f, COARSE), "a 0 1 1\na 100 1 8\na 200 1 16\nb 0 1 4\n");
    EXPECT_UINT(ask_view(&f, "m", ROLLUP_DELETE, 0, 0), ERR_INVALID);
    buf_deinit(&body);
    fixture_close(&f);
}

TEST(rollup_apply, a_malformed_refresh_changes_nothing)
{
    struct fixture f = open_frozen();
    put_value(&f, "b", 155, 32);
    struct buf body = make_slice(&f, &(struct rollup_pass){0});
    body.size--;
    EXPECT_UINT(apply_slice(&f, &body), ERR_INVALID);
    EXPECT_UINT(state_of(&f, FINE)->marks.count, 1);
    fixture_close(&f);
}

/* The lost entry is a row that the refresh has counted. */
TEST(rollup_apply, r12_a_replay_with_gaps_trusts_no_refresh)
{
    struct fixture f = open_frozen();
    EXPECT_OK(checkpoint(&f, NULL));
    uint64_t index = f.index;
    put_value(&f, "a", 106, 32);
    put_value(&f, "a", 107, 64);
    struct buf body = make_slice(&f, &(struct rollup_pass){0});
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, index));
    tsdb_expect_gaps(f.db, index + 10);
    f.index++;
    put_value(&f, "a", 107, 64);
    (void)apply_slice(&f, &body);
    expire(&f, 1400);
    EXPECT_CONTAINS(content(&f, FINE), "a 100 2 72\n");
    fixture_close(&f);
}

/* As drop_chunks() does. */
static void step_drop(struct buf *steps, int64_t last)
{
    struct buf body = {0};
    struct buf step = {0};
    put_change(&body, "fine",
               (struct rollup_change){.action = ROLLUP_FREEZE, .view_id = FINE, .last = last});
    definition_step_put(
        &step, &(struct definition_step){.command = COMMAND_ROLLUP, .body = buf_bytes(&body)});
    transaction_put_step(steps, &(struct step){STEP_DEFINITION, buf_bytes(&step)});
    step_delete(steps, NULL, INT64_MIN, last);
    buf_deinit(&step);
    buf_deinit(&body);
}

static enum err_code drop_up_to(struct fixture *f, int64_t last)
{
    struct buf steps = {0};
    step_drop(&steps, last);
    return commit_steps(f, &steps);
}

TEST(rollup_apply, r14_only_stored_and_clean_buckets_freeze_and_a_cut_one_freezes_whole)
{
    struct fixture f = open_frozen();
    EXPECT_UINT(drop_up_to(&f, 300), ERR_STATE);
    put_value(&f, "a", 108, 32);
    EXPECT_UINT(drop_up_to(&f, 106), ERR_STATE);
    (void)refresh(&f);
    put_value(&f, "b", 110, 64);
    EXPECT_OK(drop_up_to(&f, 106));
    f.result.losses.of[WRITE_LOSS_ROWS_IN_1970].count = 0; /* as all rows of the fixture are */
    EXPECT(!write_losses_any(&f.result.losses));
    EXPECT_INT(state_of(&f, FINE)->frozen, 110);
    for (int i = 0; i < 2; i++) {
        EXPECT_STR(content(&f, COARSE), "a 0 2 3\na 100 2 40\na 200 1 16\nb 0 1 4\nb 100 1 64\n");
        EXPECT_STR(buckets_of(&f, bucket_query(100, 0), NULL),
                   "a 100 1 32\na 200 1 16\nb 100 1 64\n");
        (void)refresh(&f);
    }
    fixture_close(&f);
}

TEST(rollup_apply, a_transaction_sees_the_buckets_that_it_has_frozen)
{
    struct fixture f = open_frozen();
    struct buf steps = {0};
    struct tsdb_view *snapshot = tsdb_view_pin(f.db);
    struct overlay *o = overlay_open(snapshot, snapshot->version->catalog);
    step_drop(&steps, 199);
    EXPECT_OK(overlay_add(o, buf_bytes(&steps), &f.err));
    const struct tsdb_query query = bucket_query(COARSE_WIDTH, COARSE);
    EXPECT_STR(buckets_in(&f, overlay_view(o), &query, NULL), FROZEN_COARSE);
    EXPECT_INT(state_of(&f, FINE)->frozen, 100);
    overlay_close(o);
    tsdb_view_unpin(snapshot);
    buf_deinit(&steps);
    fixture_close(&f);
}
