/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_policy.h"

#include "tsdb/test/fixture_steps.h"
#include "tsdb/test/rollup_fixture.h"

/* At the time 1300, the rows before 200 are older than the offset of d.fine. */
static enum err_code set_offset(struct fixture *f)
{
    struct buf steps = {0};
    struct table *view = table_next_version(relation(f, FINE));
    view->declared.rollup.start_offset = (struct rollup_offset){.is_set = true, .micros = 1100000};
    step_exchange(&steps, relation(f, FINE), view);
    atomic_store(&f->db->commit_time_us, 1300000);
    return commit_steps(f, &steps);
}

static enum err_code keep_up_to(struct fixture *f, int64_t last)
{
    return ask_view(f, "fine", ROLLUP_KEEP, 0, last);
}

static enum err_code commit_keep(struct fixture *f, int64_t last)
{
    struct buf change = {0};
    struct buf body = {0};
    struct buf steps = {0};
    const struct table *source =
        catalog_table_of_id(f->db->versions.current->catalog, state_of(f, FINE)->source_id);
    put_change(&change, "fine", (struct rollup_change){.action = ROLLUP_KEEP, .last = last});
    definition_step_put(&body, &(struct definition_step){.database = bytes_str(source->database),
                                                         .table = bytes_str(source->name),
                                                         .command = COMMAND_ROLLUP,
                                                         .body = buf_bytes(&change)});
    end_step(&steps, STEP_DEFINITION, &body);
    buf_deinit(&change);
    return commit_steps(f, &steps);
}

TEST(rollup_policy, cluster_version_3_refuses_the_offset_and_the_step)
{
    struct fixture f = open_frozen();
    EXPECT_UINT(set_offset(&f), ERR_INVALID);
    EXPECT_UINT(keep_up_to(&f, 109), ERR_INVALID);
    fixture_close(&f);
}

static enum err_code set_retention_start(struct fixture *f)
{
    struct buf steps = {0};
    struct table *view = table_next_version(relation(f, FINE));
    view->retention_ms = 70000;
    view->retention_start_ms = 5000;
    step_exchange(&steps, relation(f, FINE), view);
    return commit_steps(f, &steps);
}

TEST(rollup_policy, cluster_version_3_refuses_a_retention_start_and_a_step_that_keeps)
{
    struct fixture f = open_frozen();
    int64_t frozen = state_of(&f, FINE)->frozen;
    EXPECT_UINT(set_retention_start(&f), ERR_INVALID);
    EXPECT_UINT(commit_keep(&f, 199), ERR_INVALID);
    EXPECT_INT(state_of(&f, FINE)->frozen, frozen);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    EXPECT_OK(set_retention_start(&f));
    EXPECT_OK(commit_keep(&f, 199));
    EXPECT_INT(state_of(&f, FINE)->frozen, 200);
    fixture_close(&f);
}

TEST(rollup_policy, a_checkpoint_has_the_offset_and_the_retention_start_of_one_view)
{
    struct fixture f = open_frozen();
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    EXPECT_OK(set_offset(&f));
    EXPECT_OK(set_retention_start(&f));
    EXPECT_OK(checkpoint(&f, NULL));
    restart(&f);
    const struct table *view = relation(&f, FINE);
    EXPECT(view->declared.rollup.start_offset.is_set);
    EXPECT_INT(view->declared.rollup.start_offset.micros, 1100000);
    EXPECT_UINT(view->retention_start_ms, 5000);
    EXPECT_UINT(view->store->retention_start_ms, 5000);
    fixture_close(&f);
}

TEST(rollup_policy, the_offset_survives_a_restart_and_every_writer_is_reported)
{
    struct fixture f = open_frozen();
    const struct write_loss *followed = &f.result.losses.of[WRITE_LOSS_FOLLOWED];
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    EXPECT_OK(set_offset(&f));
    EXPECT_OK(checkpoint(&f, NULL));
    tsdb_close(f.db);
    REQUIRE_OK(
        tsdb_open(&(struct tsdb_options){.io = f.io, .dir = "tsdb", .checkpoint_index = f.index},
                  &f.db, &f.err));
    put_value(&f, "a", 200, 1);
    EXPECT_UINT(followed->count, 0);
    put_value(&f, "a", 199, 1);
    EXPECT_UINT(followed->table_id, FINE);
    EXPECT_OK(delete_rows(&f, "host", "a", 0, 50)); /* frozen */
    EXPECT_UINT(followed->count, 0);
    EXPECT_OK(delete_rows(&f, "host", "a", 0, 150));
    EXPECT_UINT(followed->count, 1);
    fixture_close(&f);
}

TEST(rollup_policy, a_delete_of_buckets_by_name_concerns_no_other_view)
{
    struct fixture f = open_frozen();
    struct buf change = {0};
    struct buf body = {0};
    struct buf steps = {0};
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    EXPECT_OK(set_offset(&f));
    rollup_change_put(&change, &(struct rollup_change){.database = bytes_str("d"),
                                                       .view = bytes_str("coarse"),
                                                       .action = ROLLUP_DELETE,
                                                       .last = INT64_MAX});
    definition_step_put(&body, &(struct definition_step){.database = bytes_str("d"),
                                                         .table = bytes_str("coarse"),
                                                         .command = COMMAND_ROLLUP,
                                                         .body = buf_bytes(&change)});
    end_step(&steps, STEP_DEFINITION, &body);
    EXPECT_OK(commit_steps(&f, &steps));
    EXPECT_UINT(f.result.losses.of[WRITE_LOSS_FOLLOWED].count, 0);
    buf_deinit(&change);
    fixture_close(&f);
}

TEST(rollup_policy, r14_a_dirty_bucket_is_kept_as_stored_at_every_level)
{
    struct fixture f = open_frozen();
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    put_value(&f, "a", 108, 32);
    EXPECT_OK(keep_up_to(&f, 9000));
    EXPECT_INT(state_of(&f, FINE)->frozen, 300);
    (void)refresh(&f);
    EXPECT_STR(content(&f, FINE), FROZEN_FINE);
    EXPECT_STR(content(&f, COARSE), FROZEN_COARSE);
    fixture_close(&f);
}

/* Returns the frozen boundary afterwards. */
static int64_t unfreeze(struct fixture *f, int64_t last, uint64_t index, enum err_code expected)
{
    struct buf body = {0};
    put_change(&body, "fine",
               (struct rollup_change){
                   .action = ROLLUP_UNFREEZE, .first = INT64_MIN, .last = last, .index = index});
    EXPECT_UINT(apply_body(f, COMMAND_ROLLUP, buf_bytes(&body)), expected);
    buf_deinit(&body);
    return state_of(f, FINE)->frozen;
}

TEST(rollup_policy, r19_unfreezing_yields_to_a_later_purge_and_stops_at_the_cutoff)
{
    struct fixture f = open_frozen();
    int64_t cutoff = state_of(&f, FINE)->frozen;
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_4));
    EXPECT_OK(keep_up_to(&f, 199));
    uint64_t compared = tsdb_applied_index(f.db);
    EXPECT_INT(unfreeze(&f, 199, compared, ERR_INVALID), 200);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
    EXPECT_INT(unfreeze(&f, 189, compared, ERR_OK), 200);
    EXPECT_OK(keep_up_to(&f, 149));
    EXPECT_INT(unfreeze(&f, 199, compared, ERR_OK), 200);
    EXPECT_INT(unfreeze(&f, 199, tsdb_applied_index(f.db), ERR_OK), cutoff);
    EXPECT_INT(rollup_first_dirty(state_of(&f, FINE)), cutoff);
    fixture_close(&f);
}
