/* SPDX-License-Identifier: Apache-2.0 */
/* The progress report of startup recovery. */
#include "node/test/solo.h"
#include "testkit/test.h"

TEST(member_recover, a_replay_says_how_far_it_is_and_keeps_its_figures)
{
    enum { MANY = 3000 };
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    for (int64_t i = 1; i <= MANY; i++) {
        EXPECT_OK(solo_write(&s, i));
    }
    solo_crash(&s, false);
    solo_start(&s);
    solo_run(&s, 500);
    struct member_status status = member_status(s.member);
    EXPECT(status.recovery.phase == RECOVERY_DONE);
    EXPECT(status.recovery.entries >= MANY);
    EXPECT_UINT(status.recovery.undone, 0);
    EXPECT(status.recovery_view.bytes_done > (uint64_t)MANY * 100);
    EXPECT_UINT(status.recovery_view.bytes_left, 0);
    EXPECT_STR(status.message, "");
    EXPECT_INT(solo_count(&s), MANY);
    solo_close(&s);
}

TEST(member_recover, the_logs_count_as_read_only_after_the_replay)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_write(&s, 1));
    solo_crash(&s, false);
    s.options.hold_apply_when_open = true;
    solo_start(&s);
    solo_run(&s, 100);
    EXPECT(member_state(s.member) == MEMBER_STANDALONE);
    EXPECT(!member_has_read_logs(s.member));
    s.options.hold_apply_when_open = false;
    s.hold[LANE_APPLY] = false;
    solo_run(&s, 100);
    EXPECT(member_has_read_logs(s.member));
    solo_close(&s);
}
