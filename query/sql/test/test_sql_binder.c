/* SPDX-License-Identifier: Apache-2.0 */
/* Unusual forms of queries: those that the executor cannot run, and those that it can. */
#include "sql/test/sql_fixture.h"

#define RECURSION "WITH RECURSIVE w (n) AS (SELECT i FROM m UNION SELECT 0 "

TEST(sql_binder, the_tail_of_a_recursive_query_cannot_read_the_query)
{
    EXPECT_SQL(RECURSION "ORDER BY (SELECT max(n) FROM w)) SELECT n FROM w", "ERROR 0A000");
    EXPECT_SQL(RECURSION "LIMIT (SELECT min(n) FROM w)) SELECT n FROM w", "ERROR 0A000");
    EXPECT_SQL(RECURSION "OFFSET (SELECT count(*) FROM w)) SELECT n FROM w", "ERROR 0A000");
    EXPECT_SQL(RECURSION "ORDER BY 1 LIMIT (SELECT 2)) SELECT n FROM w", "0\n1");
}

TEST(sql_binder, an_ordered_set_aggregate_takes_only_its_own_clauses)
{
    EXPECT_SQL("SELECT percentile_disc(DISTINCT 0.5) WITHIN GROUP (ORDER BY x DESC) FROM m",
               "ERROR 42601");
    EXPECT_SQL("SELECT mode(s ORDER BY i DESC) FROM m", "ERROR 42809");
    EXPECT_SQL("SELECT percentile_cont(0.5, x ORDER BY i DESC) FROM m", "ERROR 42809");
    EXPECT_SQL("SELECT mode() WITHIN GROUP (ORDER BY s DESC) OVER () FROM m", "ERROR 0A000");
    EXPECT_SQL("SELECT mode() WITHIN GROUP (ORDER BY s DESC) FROM m", "one");
}

TEST(sql_binder, equal_items_of_the_select_list_are_different_keys_of_grouping_sets)
{
    EXPECT_SQL("SELECT rack AS a, rack AS q, count(*) FROM m GROUP BY a, ROLLUP (q) ORDER BY 1, 2",
               "1|1|3\n1|NULL|3\n2|2|2\n2|NULL|2");
    EXPECT_SQL("SELECT -rack, -rack FROM m WHERE up GROUP BY CUBE (2, 1) ORDER BY 1, 2",
               "-1|-1\n-1|NULL\nNULL|-1\nNULL|NULL");
    EXPECT_SQL("SELECT rack AS a, rack AS q FROM m WHERE up GROUP BY ROLLUP (q) ORDER BY 1",
               "1|1\nNULL|NULL");
    EXPECT_SQL("SELECT rack AS a FROM m WHERE up GROUP BY rack, ROLLUP (a)", "1\n1");
}
