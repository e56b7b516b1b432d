/* SPDX-License-Identifier: Apache-2.0 */
/* When a checkpoint is proposed. */
#include "node/test/solo.h"
#include "testkit/test.h"

TEST(member_checkpoint_schedule, a_shorter_interval_takes_effect_at_once)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    EXPECT_OK(solo_write(&s, 1));
    solo_run(&s, 5000);
    EXPECT_UINT(member_status(s.member).checkpoint_index, 0);
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1s"));
    solo_run(&s, 1100);
    EXPECT(member_status(s.member).checkpoint_index > 0);
    EXPECT_ERR(solo_set(&s, "ts.wal.checkpoint_interval", "0s"), ERR_RANGE);
    solo_close(&s);
}

TEST(member_checkpoint_schedule, a_longer_interval_takes_effect_at_once)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "10s"));
    EXPECT_OK(solo_write(&s, 1));
    solo_run(&s, 5000);
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "30s"));
    solo_run(&s, 20000);
    EXPECT_UINT(member_status(s.member).checkpoint_index, 0);
    solo_run(&s, 10000); /* 30 s after the start, not after the change */
    EXPECT(member_status(s.member).checkpoint_index > 0);
    solo_close(&s);
}

/* It holds for the rows behind the next checkpoint, which therefore is made now. */
TEST(member_checkpoint_schedule, a_change_of_the_dedup_rule_asks_for_one)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_make_table(&s));
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "1h"));
    EXPECT_OK(solo_write(&s, 1));
    solo_run(&s, 1000);
    EXPECT_UINT(member_status(s.member).checkpoint_index, 0);
    EXPECT_OK(solo_set(&s, "ts.dedup.rule", "discard"));
    solo_run(&s, 1000);
    EXPECT(member_status(s.member).checkpoint_index > 0);
    solo_close(&s);
}
