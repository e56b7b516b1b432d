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
