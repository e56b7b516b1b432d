/* SPDX-License-Identifier: Apache-2.0 */
/* Clean shutdown. */
#include "node/member/member_weaken.h"
#include "node/test/solo.h"
#include "node/test/weaken_skip.h"
#include "testkit/test.h"

enum { ROWS = 20 };

/* Entries to be replayed by the start after a clean stop. */
static uint64_t replayed_after_stop(unsigned weaken)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2, .weaken = weaken});
    solo_fill(&s, ROWS);
    member_stop(s.member, s.now_ms + 10000);
    solo_run(&s, 1000);
    EXPECT(s.stopped);
    EXPECT_INT(s.exit_code, 0);
    solo_end(&s);
    solo_start(&s);
    struct member_status status = member_status(s.member);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_close(&s);
    return status.applied_index - status.checkpoint_index;
}

/* safety-rules.md E6 */
TEST(member_stop, a_clean_stop_of_a_node_alone_leaves_nothing_to_replay)
{
    EXPECT_UINT(replayed_after_stop(0), 0);
    if (weaken_skip()) {
        return;
    }
    EXPECT(replayed_after_stop(WEAKEN_CLEAN_STOP) >= ROWS);
}

/* A checkpoint would be one of a state that is older than the log. */
TEST(member_stop, a_stop_in_the_middle_of_a_replay_loses_nothing)
{
    struct solo s;
    enum { MANY = 3000 }; /* not all read at once */
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&s));
    for (int64_t i = 1; i <= MANY; i++) {
        EXPECT_OK(solo_write(&s, i));
    }
    bool replaying = true;
    for (unsigned turns = 1; replaying; turns += 5) {
        test_context("%u turns", turns);
        solo_crash(&s, false);
        s.options.hold_apply_when_open = true;
        solo_start(&s);
        s.hold[LANE_APPLY] = false;
        for (unsigned i = 0; i < turns; i++) {
            (void)solo_turn(&s);
        }
        replaying = !member_status(s.member).healthy;
        member_stop(s.member, s.now_ms + 10000);
        solo_run(&s, 1000);
        EXPECT(s.stopped);
        EXPECT_INT(s.exit_code, 0);
        solo_end(&s);
        solo_start(&s);
        solo_run(&s, 100);
        EXPECT_INT(solo_count(&s), MANY);
    }
    solo_close(&s);
}
