/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_numeric, arithmetic_is_exact_and_has_the_scale_of_postgresql)
{
    EXPECT_SQL("SELECT 0.1 + 0.2, 1.50 * -2.0, 1 - 1000000000.001, 7.5 % 2, 1e3",
               "0.3|-3.000|-999999999.001|1.5|1000");
    EXPECT_SQL("SELECT 1 / 3.0, 10.0 / 4, 2 / 30000000000.0",
               "0.33333333333333333333|2.5000000000000000|0.0000000000666666666666666667");
    EXPECT_SQL("SELECT 123456789012345678901234567890 * 987654321987654321 / 987654321987654321",
               "123456789012345678901234567890");
}

TEST(sql_numeric, special_values_and_limits)
{
    EXPECT_SQL("SELECT 'NaN'::numeric > 'inf', 'inf'::numeric - 'inf', 1 / '-inf'::numeric",
               "t|NaN|0");
    EXPECT_SQL("SELECT 1.0 / 0", "ERROR 22012");
    EXPECT_SQL("SELECT 1e999 * 100", "ERROR 22003");
}
