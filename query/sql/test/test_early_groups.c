/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

/* One key has two partners, and the other has none. */
#define JOINED                                                                                     \
    " FROM (SELECT i, i % 2 = 0 AS even, i < 9 AS early FROM m) f LEFT JOIN"                       \
    " (VALUES (true, 'a', 'b'), (true, 'a', NULL)) d (k, name, brand) ON d.k = f.even"

TEST(early_groups, partial_results_are_joined_as_their_rows_would_be)
{
    static const char query[] =
        "SELECT name, brand, early, count(*), avg(i), max(i) FILTER (WHERE i < 70)" JOINED
        " GROUP BY ROLLUP (name, brand, early)";
    struct sql_fixture f;
    open_with_series(&f, 1000);
    EXPECT_CONTAINS(plan_of(&f, query), "final_avg");
    expect_same_rows(&f, query, query);
    sql_fixture_close(&f);
}

TEST(early_groups, an_argument_that_may_fail_stays_above_the_joins)
{
    struct sql_fixture f;
    open_with_series(&f, 1000);
    const char *plan = plan_of(&f, "SELECT avg(9 / (i + 0.5))" JOINED " GROUP BY name, brand");
    EXPECT_CONTAINS(plan, "Functions: avg(");
    sql_fixture_close(&f);
}

TEST(early_groups, small_groups_pay_before_a_join_with_many_texts)
{
    struct sql_fixture f;
    open_with_series(&f, 24000);
    expect_rewrite(&f,
                   "SELECT count(*), sum(mean) FROM (SELECT avg(f.i) mean FROM m f JOIN m d ON d.i "
                   "= f.i AND d.host = 'h0' GROUP BY d.i::text, d.s) g",
                   "final_avg");
    sql_fixture_close(&f);
}
