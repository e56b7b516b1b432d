/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/tier/tier_survey.h"

#include "node/test/tier_case.h"

TEST(tier_survey, parts_with_recent_rows_are_not_due)
{
    struct tiered t;
    struct solo_ask ask;
    case_open(&t, 2);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "36500d"));
    case_add_part(&t);
    EXPECT_OK(case_tier_now(&t, &ask));
    EXPECT_UINT(tiered_status(&t).cold.count, 0);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "1h"));
    RUN_UNTIL(&t, tiered_status(&t).cold.count == 1);
    tiered_close(&t);
}

TEST(tier_survey, the_file_of_a_cold_part_goes_without_another_checkpoint)
{
    struct tiered t;
    case_open(&t, 2);
    case_add_part(&t);
    RUN_UNTIL(&t, case_key(&t).cluster_id != 0 && !case_has_file(&t, case_key(&t)));
    EXPECT_UINT(member_status(t.solo.member).checkpoint_index,
                t.solo.member->tier->surveyor.last.index_cooled);
    tiered_close(&t);
}

TEST(tier_survey, writes_can_use_the_space_of_the_moved_parts_when_tier_now_returns)
{
    struct tiered t;
    struct solo_ask ask;
    case_open(&t, 2);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "0ms"));
    fake_disk_set_capacity(t.solo.disk, 64 * LIMIT_MIB);
    EXPECT_OK(solo_write_series(&t.solo, 1, 40)); /* a part in each VGroup */
    case_checkpoint(&t);
    solo_run(&t.solo, 1500);
    EXPECT_OK(solo_set(&t.solo, "ts.tier.cold_after", "1h"));
    EXPECT_OK(case_tier_now(&t, &ask));
    uint64_t free_size = 0;
    EXPECT_OK(io_space(t.io, "/data", &free_size, NULL));
    EXPECT_UINT(member_disk_space_free(t.solo.member), free_size);
    tiered_close(&t);
}
