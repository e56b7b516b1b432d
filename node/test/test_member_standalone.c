/* SPDX-License-Identifier: Apache-2.0 */
/* Commit and replay through the local WAL. */
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "testkit/test.h"

enum { ROWS = 20 };

/* What each level promises, and no more. */
TEST(member_standalone, acknowledged_rows_survive_as_the_level_says)
{
    static const struct {
        unsigned level;
        long after_kill;
        long after_power; /* -1: nothing is promised */
    } cases[] = {{0, 0, 0}, {1, ROWS, ROWS}, {2, ROWS, -1}, {3, ROWS, ROWS}};
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (int power = 0; power < 2; power++) {
            struct solo s;
            solo_open(&s, (struct solo_options){.wal_level = cases[i].level});
            solo_run(&s, 1500);
            solo_fill(&s, ROWS);
            solo_crash(&s, power != 0);
            solo_start(&s);
            solo_run(&s, 3000);
            long expected = power != 0 ? cases[i].after_power : cases[i].after_kill;
            long count = solo_count(&s);
            EXPECT(expected == -1 || count == expected);
            EXPECT(count >= 0); /* the table itself is metadata: always there */
            EXPECT_OK(solo_write(&s, 1000));
            EXPECT_INT(solo_count(&s), count + 1);
            solo_close(&s);
        }
    }
}

/* A read in between would show a state from before what was answered. */
TEST(member_standalone, a_node_alone_serves_when_all_of_its_wal_is_applied)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1});
    solo_fill(&s, ROWS);
    solo_crash(&s, false);
    s.hold[LANE_APPLY] = true;
    solo_start(&s);
    s.hold[LANE_APPLY] = false;
    (void)solo_turn(&s); /* opens the state, nothing of the WAL */
    s.hold[LANE_APPLY] = true;
    solo_run(&s, 100);
    EXPECT(!member_status(s.member).healthy);
    EXPECT_ERR(solo_write(&s, 1000), ERR_UNAVAILABLE);
    EXPECT_CONTAINS(s.text, "replaying the local WAL");
    s.hold[LANE_APPLY] = false;
    solo_run(&s, 100);
    EXPECT(member_status(s.member).healthy);
    EXPECT_INT(solo_count(&s), ROWS);
    solo_close(&s);
}

/* A log may hold more than fits in memory: reading waits for applying. */
TEST(member_standalone, a_replay_does_not_read_on_while_nothing_is_applied)
{
    enum { MANY = 3000, AHEAD_MAX = 2000 };
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    for (int64_t i = 1; i <= MANY; i++) {
        EXPECT_OK(solo_write(&s, i));
    }
    solo_crash(&s, false);
    s.options.hold_apply_when_open = true;
    solo_start(&s);
    solo_run(&s, 3000);
    struct member_status status = member_status(s.member);
    EXPECT(status.recovery.phase == RECOVERY_REDO);
    EXPECT(status.recovery.entries > 0 && status.recovery.entries < AHEAD_MAX);
    EXPECT(status.recovery_view.bytes_left > 0);
    EXPECT(!status.healthy);
    s.hold[LANE_APPLY] = false;
    while (member_status(s.member).recovery.entries < AHEAD_MAX) {
        REQUIRE(solo_turn(&s));
    }
    EXPECT_CONTAINS(member_status(s.member).message, "redo of the local WAL: entry ");
    solo_run(&s, 1500);
    EXPECT(member_status(s.member).recovery.phase == RECOVERY_DONE);
    EXPECT_INT(solo_count(&s), MANY);
    EXPECT(s.member->apply.queue.capacity < MANY); /* it was never empty meanwhile */
    solo_close(&s);
}
