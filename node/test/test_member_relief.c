/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of what a halted follower gives up. Its recovery: cluster-tests/operations/full_disk.py. */
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/test.h"

static void open_with_checkpoint(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 3});
    solo_run(s, 1500);
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_set(s, "checkpoint_completion_target", "0"));
    EXPECT_OK(solo_propose(s, COMMAND_CHECKPOINT, (struct bytes){0}));
    solo_run(s, 1000);
    REQUIRE(member_status(s->member).checkpoint_index > 0);
}

/* Rule E3. */
TEST(member_relief, the_log_stays_above_the_checkpoint_of_a_majority)
{
    struct solo s;
    open_with_checkpoint(&s);
    EXPECT_UINT(member_truncate_reach_if_halted(s.member),
                member_status(s.member).checkpoint_index);
    struct configuration *c = &s.member->configuration;
    c->servers[c->count++] = (struct server){.id = 77, .role = SERVER_VOTER};
    EXPECT_UINT(member_truncate_reach_if_halted(s.member), 0);
    c->count--;
    solo_close(&s);
}

TEST(member_relief, the_status_has_the_size_of_a_snapshot_until_the_node_makes_progress)
{
    struct solo s;
    open_with_checkpoint(&s);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    solo_run(&s, 1100);
    member_relief_refused(s.member, 1000, 123456);
    EXPECT_CONTAINS(member_status(s.member).message,
                    "writes are refused; /data needs 123456 bytes");
    EXPECT_CONTAINS(member_status(s.member).message, "without space for a snapshot");
    EXPECT_OK(solo_set(&s, "wal_keep_segments", "0"));
    solo_run(&s, 1100);
    EXPECT_UINT(member_relief_size_needed(s.member), 0);
    solo_close(&s);
}
