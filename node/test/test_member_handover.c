/* SPDX-License-Identifier: Apache-2.0 */
/* The limits of a handover. The simulator plays whole transfers (sim/test/test_transfers.c). */
#include "node/member/commit/member_handover.h"

#include "node/test/forward_fixture.h"
#include "node/test/weaken_skip.h"

/* The member has handed over to the peer, and holds a command that was forwarded to it. */
static void hold_a_forwarded_command(struct solo *s)
{
    open_with_peer(s);
    member_handover_begin(s->member);
    follow_peer(s);
    member_handover_take_farewell(s->member, PEER);
    forward(s, COMMAND_OPEN_SESSION, (struct bytes){0});
    REQUIRE_UINT(s->member->handover.of_peers.list.count, 1);
}

/* Returns how many commands go to the leader after a pause of the process. */
static size_t count_relayed(uint64_t pause_ms, unsigned weaken)
{
    struct solo s;
    hold_a_forwarded_command(&s);
    s.member->handover.weaken = weaken;
    s.member->handover.leader_leaves = false;
    member_time(s.member, s.member->now_ms + pause_ms);
    member_handover_tick(s.member);
    size_t count = s.member->forwarder.commands.count;
    if (count == 0) {
        EXPECT_UINT(answered_code(&s), ERR_UNAVAILABLE);
    }
    solo_close(&s);
    return count;
}

TEST(member_handover, x1_a_command_is_passed_on_only_while_its_sender_waits)
{
    EXPECT_UINT(count_relayed(2900, 0), 1);
    EXPECT_UINT(count_relayed(3000, 0), 0);
    if (!weaken_skip()) {
        EXPECT_UINT(count_relayed(60000, HANDOVER_WEAKEN_RELAYS), 1);
    }
}

TEST(member_handover, a_leader_that_was_deposed_passes_nothing_on)
{
    struct solo s;
    open_with_peer(&s);
    follow_peer(&s);
    forward(&s, COMMAND_OPEN_SESSION, (struct bytes){0});
    EXPECT_UINT(answered_code(&s), ERR_UNAVAILABLE);
    solo_close(&s);
}

TEST(member_handover, only_a_leader_that_was_just_heard_is_awaited)
{
    for (uint64_t silent_ms = 0; silent_ms <= 300; silent_ms += 300) {
        struct solo s;
        struct solo_ask write = {0};
        open_with_peer(&s);
        follow_peer(&s);
        solo_ask_write(&s, 1, &write);
        solo_run(&s, silent_ms);
        member_leader_changed(s.member, PEER + 1);
        EXPECT(write.answered == (silent_ms > 0));
        member_time(s.member, s.member->now_ms + 3000);
        member_leader_tick(s.member);
        EXPECT(write.answered && write.reply.code == ERR_UNKNOWN_OUTCOME);
        solo_close(&s);
    }
}
