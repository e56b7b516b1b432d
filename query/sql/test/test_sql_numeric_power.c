/* SPDX-License-Identifier: Apache-2.0 */
/* Results near the limits of numeric, where PostgreSQL has more room. See scripts/numbers.sql. */
#include "sql/test/sql_fixture.h"

TEST(sql_numeric_power, a_result_with_too_many_digits_is_refused)
{
    EXPECT_SQL("SELECT length(trunc(exp(2000.0))::text)", "869");
    EXPECT_SQL("SELECT exp(2400.0)", "ERROR 22003");
    EXPECT_SQL("SELECT 10.0 ^ 1000", "ERROR 22003");
    EXPECT_SQL("SELECT 1.5 ^ 1e100", "ERROR 22003");
}

TEST(sql_numeric_power, the_largest_and_smallest_numbers_have_roots_and_logarithms)
{
    EXPECT_SQL("SELECT sqrt(1e998) = 1e499, sqrt(1e-998) = 1e-499", "t|t");
    EXPECT_SQL("SELECT round(log(1e999), 9), round(log(1e-999), 9)",
               "999.000000000|-999.000000000");
}
