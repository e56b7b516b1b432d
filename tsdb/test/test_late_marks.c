/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/keep_fixture.h"

TEST(late_marks, r20_expiry_waits_for_late_rows_also_after_a_restart)
{
    struct fixture f = open_extended(CLUSTER_VERSION_6);
    uint64_t id = finest_level(&f)->id;
    put_value(&f, "c", 2005, 1);
    put_value(&f, "c", 2005, 32);
    EXPECT_UINT(f.result.losses.of[WRITE_LOSS_FROZEN_ROWS].count, 0);
    EXPECT_OK(checkpoint(&f, NULL));
    uint64_t index = tsdb_applied_index(f.db);
    tsdb_close(f.db);
    REQUIRE_OK(open_at(&f, index));
    for (int round = 0; round < 2; round++) {
        expire(&f, 16000);
        EXPECT(relation(&f, SOURCE_ID)->time_floor == (round == 0 ? 2000 : 5000));
        EXPECT_STR(content(&f, id), KEPT_BUCKETS "c 2000 1 32\n");
        (void)refresh(&f);
    }
    fixture_close(&f);
}

TEST(late_marks, the_upgrade_absorbs_the_rows_that_version_5_hides)
{
    struct fixture f = open_extended(CLUSTER_VERSION_5);
    put_value(&f, "c", 2005, 32);
    put_value(&f, "a", 15, 2);
    EXPECT_STR(content(&f, finest_level(&f)->id), KEPT_BUCKETS);
    EXPECT(ask_view(&f, "m", ROLLUP_ABSORB, 0, INT64_MAX) == ERR_INVALID);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_6));
    (void)refresh(&f);
    EXPECT_STR(content(&f, finest_level(&f)->id), KEPT_BUCKETS "c 2000 1 32\n");
    fixture_close(&f);
}
