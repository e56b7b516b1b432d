/* SPDX-License-Identifier: Apache-2.0 */
/* The invariant check accepts a working member and notices a broken one. */
#include "node/member/member_invariants.h"

#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/test.h"

static void lose_replica(void *member)
{
    ((struct member *)member)->replica = NULL;
    member_check_invariants(member);
}

static void miscount_memory(void *member)
{
    ((struct member *)member)->proposer.load_size++;
    member_check_invariants(member);
}

static void miscount_reads(void *member)
{
    ((struct member *)member)->reads.waiting.count++;
    member_check_invariants(member);
}

static void forget_deadline(void *member)
{
    ((struct member *)member)->requests.deadline_ms = 0;
    member_check_invariants(member);
}

static void pause_no_checkpoint(void *member)
{
    struct member *m = member;
    m->checkpointer.paused = member; /* only compared with NULL */
    member_check_invariants(m);
}

TEST(member_invariants, each_kind_of_broken_state_stops_the_process)
{
    struct solo s;
    struct solo_ask read;
    struct solo_ask write = {0};
    solo_open(&s, (struct solo_options){.wal_level = 3});
    solo_run(&s, 1500);
    solo_fill(&s, 3);
    s.hold[LANE_APPLY] = true;
    solo_ask_write(&s, 4, &write);
    solo_request(&read)->deadline_ms = s.now_ms + 1000;
    member_read(s.member, true, UINT32_MAX, &read.request);
    solo_run(&s, 100);
    member_check_invariants(s.member);
    EXPECT(!read.answered && !write.answered);

    EXPECT_DIES(lose_replica, s.member, "m->replica != NULL");
    EXPECT_DIES(miscount_memory, s.member, "load_size");
    EXPECT_DIES(miscount_reads, s.member, "list->count");
    EXPECT_DIES(forget_deadline, s.member, "deadline_ms");
    EXPECT_DIES(pause_no_checkpoint, s.member, "c->running");
    s.hold[LANE_APPLY] = false;
    solo_close(&s);
}
