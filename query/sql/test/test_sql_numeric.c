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

TEST(sql_numeric, equal_and_mixed_scales_sort_by_value)
{
#define NUMBERS                                                                                    \
    " FROM (SELECT n, n * 0.01 a, round(n * 0.01, 2 + abs(n) % 3 * 9) b FROM (SELECT nullif(i * "  \
    "37 % 3001 - 1500, 5) n FROM generate_series(1, 3001) i) s) t"
    EXPECT_SQL("SELECT array_agg(n ORDER BY a) = array_agg(n ORDER BY n), array_agg(n ORDER BY b "
               "DESC) = array_agg(n ORDER BY n DESC)" NUMBERS,
               "t|t");
    EXPECT_SQL("SELECT n" NUMBERS " ORDER BY a DESC LIMIT 3", "NULL\n1500\n1499");
    EXPECT_SQL("SELECT n" NUMBERS " ORDER BY b LIMIT 4", "-1500\n-1499\n-1498\n-1497");
#undef NUMBERS
}

/* Forty more zeros make a number long. */
TEST(sql_numeric, short_numbers_round_as_long_ones)
{
    EXPECT_SQL("SELECT count(*) FROM unnest(ARRAY[0, 0.5, -0.5, -0.049, 9.995, "
               "-144115188075855872, 1441151880758.55871]) x, generate_series(-1, 20) s WHERE "
               "round(-x, s)::text <> round(0e-40 - x, s)::text",
               "0");
}

/* Numbers around the limits of one word and of two. A scale of 200 forces arithmetic on limbs. */
#define EDGES                                                                                      \
    "WITH n AS (SELECT ((c + d) || 'e-' || s)::numeric x FROM unnest(ARRAY[1, -7, 1e4, "           \
    "18014398509481984, -1e18, 18446744073709551616, 1e27, 1e35, 1e36]) c, generate_series(-1, "   \
    "0) d, unnest(ARRAY[0, 1, 18, 40]) s) "

TEST(sql_numeric, machine_arithmetic_agrees_with_limbs)
{
    EXPECT_SQL(
        EDGES
        "SELECT count(*) FROM n, n m (y) WHERE (x < y) <> (x - y < 0) OR (x = y) <> (x - y = 0)",
        "0");
    EXPECT_SQL(EDGES "SELECT bool_and(x / y = round((x + 0e-200) / y, scale(x / y))), "
                     "bool_and(div(x, y) * y + x % y = x) FROM n, n m (y) WHERE y <> 0",
               "t|t");
    EXPECT_SQL(
        EDGES
        "SELECT bool_and(sqrt(x) = round(sqrt(x + 0e-200), scale(sqrt(x)))) FROM n WHERE x > 0",
        "t");
    EXPECT_SQL(EDGES "SELECT DISTINCT sum(x) = sum(x + 0e-200) FROM n, generate_series(1, 600) i "
                     "GROUP BY i % 2, scale(x)",
               "t");
}
