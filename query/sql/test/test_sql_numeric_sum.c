/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql_numeric_sum, has_the_largest_scale_of_its_numbers)
{
    EXPECT_SQL("SELECT sum(x), avg(x) FROM (VALUES (1), (0.50), (-1.5), (NULL), (2.0)) v (x)",
               "2.00|0.50000000000000000000");
    EXPECT_SQL("SELECT sum(x) FROM (VALUES (0.000), (0)) v (x)", "0.000");
}

TEST(sql_numeric_sum, stays_exact_beyond_a_machine_word)
{
    EXPECT_SQL("SELECT sum(999999999999999.99) FROM generate_series(1, 3000)",
               "2999999999999999970.00");
    EXPECT_SQL("SELECT n % 2, sum((n % 2 * 2 - 1) * 999999999999999.99) "
               "FROM generate_series(1, 3000) n GROUP BY 1 ORDER BY 1",
               "0|-1499999999999999985.00\n1|1499999999999999985.00");
    EXPECT_SQL("SELECT sum(x) FROM (VALUES (1.5), (1e30), (1e-40), (2), (-1e30)) v (x)",
               "3.5000000000000000000000000000000000000001");
}

TEST(sql_numeric_sum, takes_special_values)
{
    EXPECT_SQL("SELECT sum(x) OVER (ORDER BY n) FROM (VALUES (1, 1.5), (2, 'inf'), (3, 2), "
               "(4, '-inf'), (5, 1)) v (n, x)",
               "1.5\nInfinity\nInfinity\nNaN\nNaN");
}
