/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/rollup/rollup_policy.h"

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

TEST(rollup_policy, cluster_version_3_refuses_the_offset_and_the_step)
{
    struct fixture f = open_frozen();
    EXPECT_UINT(set_offset(&f), ERR_INVALID);
    EXPECT_UINT(keep_up_to(&f, 109), ERR_INVALID);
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
