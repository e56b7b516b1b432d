/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/functions/time/sql_time_unit.h"
#include "testkit/test.h"

TEST(sql_time_unit, a_name_must_be_one_whole_word)
{
    EXPECT_INT(sql_time_unit_of(bytes_str("MicroSeconds")), SQL_UNIT_MICROSECOND);
    EXPECT_INT(sql_time_unit_of(bytes_str("m")), SQL_UNIT_MINUTE);
    EXPECT_INT(sql_time_unit_of(bytes_str("day days")), SQL_UNIT_UNKNOWN);
    EXPECT_INT(sql_time_unit_of(bytes_str("hou")), SQL_UNIT_UNKNOWN);
    EXPECT_INT(sql_time_unit_of(bytes_str("")), SQL_UNIT_UNKNOWN);
}
