/* SPDX-License-Identifier: Apache-2.0 */
/* The member's copy of the settings. */
#include "node/test/solo.h"
#include "testkit/test.h"

/* Metadata is synced before the statement returns, at every level. */
TEST(member_settings, settings_survive_a_power_failure_at_every_level)
{
    for (unsigned level = 0; level <= 3; level++) {
        struct solo s;
        solo_open(&s, (struct solo_options){.wal_level = level});
        solo_run(&s, 1500);
        EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "7m"));
        solo_crash(&s, true);
        solo_start(&s);
        solo_run(&s, 3000);
        EXPECT_STR(tsdb_setting(member_tsdb(s.member), "ts.wal.checkpoint_interval"), "7m");
        EXPECT_UINT(member_status(s.member).wal_level, level);
        solo_close(&s);
    }
}
