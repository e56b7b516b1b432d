/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

TEST(batched_subqueries, a_batched_subquery_keeps_the_order_of_both_inputs)
{
    const char *query =
        "SELECT a, b FROM generate_series(4, 1, -1) a LEFT JOIN LATERAL (SELECT b FROM"
        " generate_series(1, 4) b WHERE b > a ORDER BY b DESC LIMIT 2) q ON true";
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), "4|NULL\n3|4\n2|4\n2|3\n1|4\n1|3");
    sql_fixture_close(&f);
}

TEST(batched_subqueries, a_batched_subquery_tells_equal_arguments_apart)
{
    struct sql_fixture f;
    open_with_series(&f, 30);
    expect_rewrite(&f,
                   "SELECT (SELECT max(a::text || i) FROM m WHERE i < a)"
                   " FROM (SELECT round(2.0, i::int % 3) a FROM m) q",
                   "Batched");
    sql_fixture_close(&f);
}

TEST(batched_subqueries, a_scalar_subquery_on_a_range_must_have_at_most_one_row)
{
    EXPECT_SQL(
        "SELECT (SELECT b FROM generate_series(1, 50) b WHERE b > a) FROM generate_series(1, 50) a",
        "ERROR 21000");
}

TEST(batched_subqueries, a_subquery_that_may_fail_runs_for_no_additional_row)
{
#define OUTER " FROM generate_series(0, 99) a"
#define SUM "(SELECT sum(1 / b) FROM generate_series(0, 99) b WHERE b >= a)"
#define LATER " FROM generate_series(0, 99) b WHERE b > a AND b < a + 5) q"
#define TEST_OF_A "EXISTS (SELECT FROM generate_series(1, 99) b WHERE b < 9 / a)"
    EXPECT_SQL("SELECT sum(" SUM ")" OUTER, "ERROR 22012");
    EXPECT_SQL("SELECT sum(" SUM ")" OUTER " WHERE a + 1 > 1", "1");
    EXPECT_SQL("SELECT sum(" SUM ") FILTER (WHERE a > 0)" OUTER, "1");
    EXPECT_SQL("SELECT sum(CASE WHEN a > 0 THEN " SUM " END)" OUTER, "1");
    EXPECT_SQL("SELECT count(a) FROM (SELECT a, " SUM OUTER ") q", "100");
    EXPECT_SQL("SELECT count(a) FROM (SELECT a, " TEST_OF_A OUTER ") q", "100");
    EXPECT_SQL("SELECT count(*)" OUTER " WHERE a + 1 > 1 AND " SUM " = 1", "1");
    EXPECT_SQL("SELECT count(*)" OUTER " WHERE a > 0 AND " TEST_OF_A, "4");
    EXPECT_SQL("SELECT count(*)" OUTER " WHERE a + 1 > 1 AND " TEST_OF_A, "4");
    EXPECT_SQL("SELECT count(*)" OUTER " WHERE a = 0 OR " TEST_OF_A, "5");
    EXPECT_SQL("SELECT count(*)" OUTER ", LATERAL (SELECT b" LATER " WHERE 1 / b = 1", "1");
    EXPECT_SQL("SELECT count(*)" OUTER ", LATERAL (SELECT 1 / b x" LATER " WHERE x = 1", "1");
#undef LATER
#undef OUTER
#undef SUM
#undef TEST_OF_A
}
