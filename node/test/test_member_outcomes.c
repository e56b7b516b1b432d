/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/commit/member_outcomes.h"

#include "node/test/forward_fixture.h"
#include "node/test/weaken_skip.h"

/* Proposes a write, and encodes a refusal of it by an entry 'later' terms on. */
static void open_with_proposal(struct solo *s, struct solo_ask *write, uint64_t later,
                               struct buf *outcome)
{
    open_with_peer(s);
    solo_ask_write(s, 1, write);
    member_propose_batch(s->member);
    REQUIRE(!write->answered);
    buf_put_varint(outcome, member_last_proposed(s->member));
    buf_put_varint(outcome, member_status(s->member).replica.term + later);
    buf_put_u8(outcome, ERR_RANGE);
    buf_put_u8(outcome, ERR_CAUSE_QUOTA);
    member_result_put(outcome, &(struct tsdb_result){.kind = COMMAND_WRITE});
    buf_put_blob(outcome, bytes_str("too far"));
    buf_put_blob(outcome, (struct bytes){0});
}

static enum err_code code_after_outcome(uint64_t later, unsigned weaken)
{
    struct solo s;
    struct solo_ask write = {0};
    struct buf outcome = {0};
    open_with_proposal(&s, &write, later, &outcome);
    s.member->handover.weaken = weaken;
    member_outcomes_take(s.member, buf_bytes(&outcome));
    member_outcomes_take(s.member, buf_bytes(&outcome));
    solo_run(&s, 100);
    EXPECT(write.answered);
    buf_deinit(&outcome);
    solo_close(&s);
    return write.reply.code;
}

TEST(member_outcomes, x2_only_the_result_of_the_same_entry_answers_a_proposal)
{
    EXPECT_ERR(code_after_outcome(0, 0), ERR_RANGE);
    EXPECT_OK(code_after_outcome(1, 0));
    if (!weaken_skip()) {
        EXPECT_ERR(code_after_outcome(1, HANDOVER_WEAKEN_OUTCOMES), ERR_RANGE);
    }
}

TEST(member_outcomes, a_refusal_keeps_its_cause)
{
    struct solo s;
    struct solo_ask write = {0};
    struct buf outcome = {0};
    open_with_proposal(&s, &write, 0, &outcome);
    member_outcomes_take(s.member, buf_bytes(&outcome));
    EXPECT(write.answered);
    EXPECT_UINT(write.reply.cause, ERR_CAUSE_QUOTA);
    buf_deinit(&outcome);
    solo_close(&s);
}

TEST(member_outcomes, a_truncated_outcome_is_ignored)
{
    struct solo s;
    struct solo_ask write = {0};
    struct buf outcome = {0};
    open_with_proposal(&s, &write, 0, &outcome);
    for (size_t size = 0; size < outcome.size; size++) {
        member_outcomes_take(s.member, bytes_of(outcome.data, size));
    }
    EXPECT(!write.answered);
    solo_run(&s, 100);
    EXPECT(write.answered && write.reply.code == ERR_OK);
    buf_deinit(&outcome);
    solo_close(&s);
}
