/* SPDX-License-Identifier: Apache-2.0 */
/* The replica's actions reach the disk before the node relies on them. */
#include "node/test/solo.h"
#include "testkit/test.h"

TEST(member_raft, term_and_vote_of_a_leader_are_durable)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    struct member_status status = member_status(s.member);
    REQUIRE(status.replica.role == REPLICA_LEADER);
    EXPECT_UINT(storage_hard(s.storage)->term, status.replica.term);
    EXPECT_UINT(storage_hard(s.storage)->voted_for, status.directory_id);
    solo_crash(&s, true);
    solo_start(&s);
    solo_run(&s, 1500);
    EXPECT(member_status(s.member).replica.term > status.replica.term);
    solo_close(&s);
}

TEST(member_raft, an_entry_is_not_committed_before_the_log_lane_has_synced_it)
{
    struct solo s;
    struct solo_ask write = {0};
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    EXPECT_OK(solo_make_table(&s));
    uint64_t commit = member_status(s.member).replica.commit_index;
    s.hold[LANE_LOG] = true;
    solo_ask_write(&s, 1, &write);
    solo_run(&s, 500);
    EXPECT_UINT(member_status(s.member).replica.last_index, commit + 1);
    EXPECT_UINT(member_status(s.member).replica.commit_index, commit);
    EXPECT(!write.answered);
    s.hold[LANE_LOG] = false;
    solo_run(&s, 100);
    EXPECT(write.answered);
    EXPECT_OK(write.reply.code);
    solo_close(&s);
}
