/* SPDX-License-Identifier: Apache-2.0 */
#include "node/config/misplaced_setting.h"

#include "testkit/test.h"

TEST(misplaced_setting, a_setting_is_found_in_the_spelling_of_a_flag_or_a_variable)
{
    struct err e;
    EXPECT_ERR(misplaced_setting_refuse(bytes_str("TS_DEDUP_RULE"), &e), ERR_INVALID);
    EXPECT_CONTAINS(e.text, "SET CLUSTER SETTING ts.dedup.rule");
    EXPECT_ERR(misplaced_setting_refuse(bytes_str("max-wal-size"), &e), ERR_INVALID);
    EXPECT_OK(misplaced_setting_refuse(bytes_str("DATA_DIR"), &e));
    EXPECT_OK(misplaced_setting_refuse(bytes_str("ENDPOINTS"), &e));
}
