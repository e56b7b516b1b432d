/* SPDX-License-Identifier: Apache-2.0 */
/* The commit time and the hold in the replicated state. */
#include "tsdb/state/clock_state.h"

#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "tsdb/state/last_backup.h"
#include "tsdb/test/clock_fixture.h"
#include "tsdb/test/fixture_steps.h"

TEST(clock_state, a_hold_is_in_the_checkpoint_until_the_clock_is_accepted)
{
    struct fixture f = fixture_open(false);
    struct buf body = {0};
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
    buf_put_varint(&body, 77);
    apply_at(&f, 1000, COMMAND_HOLD_CLOCK, &body);
    uint64_t index = f.index;
    EXPECT_OK(checkpoint(&f, NULL));
    restart(&f);
    EXPECT_UINT(clock_state_of(f.db).index, index);
    EXPECT_UINT(clock_state_of(f.db).ahead_ms, 77);
    accept_at(&f, 1077);
    EXPECT_UINT(clock_state_of(f.db).ahead_ms, 0);
    fixture_close(&f);
}

TEST(clock_state, only_accepting_lowers_the_times_of_the_last_commit_and_backup)
{
    struct fixture f = fixture_open(false);
    struct buf body = {0};
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_5));
    wire_put_str(&body, PB_RECORD_BACKUP_REQUEST_PLACE, "/backup");
    apply_at(&f, 9000, COMMAND_RECORD_BACKUP, &body);
    apply_at(&f, 1000, COMMAND_EXPIRE, &(struct buf){0});
    EXPECT_UINT(tsdb_commit_time_us(f.db), 9000000);
    accept_at(&f, 1000);
    EXPECT_UINT(tsdb_commit_time_us(f.db), 1000000);
    accept_at(&f, 2000);
    EXPECT_UINT(last_backup_of(f.db).time_us, 1000000);
    fixture_close(&f);
}
