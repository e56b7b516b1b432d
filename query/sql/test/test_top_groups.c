/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

#define GROUPS                                                                                     \
    "(SELECT i, host, count(x) n, avg(i) mean, min(s) s, max(x)::int x, max(x) y FROM m "          \
    "GROUP BY 1, 2 HAVING min(s) <> 's3') g"

TEST(top_groups, the_first_groups_are_those_of_a_full_sort)
{
    static const char *const orders[] = {"n DESC, i DESC, host",    "y DESC, i, host",
                                         "y, s DESC, i DESC, host", "n, x DESC, i DESC, host",
                                         "mean DESC, host",         "n DESC, x, i DESC, host"};
    struct sql_fixture f;
    open_with_series(&f, 2000);
    for (size_t i = 0; i < SQL_COUNT(orders); i++) {
        char query[400];
        char reference[400];
        (void)snprintf(query, sizeof query,
                       "SELECT i, host, mean, s FROM " GROUPS " ORDER BY %s LIMIT 70 OFFSET 2",
                       orders[i]);
        (void)snprintf(reference, sizeof reference,
                       "SELECT i, host, mean, s FROM (SELECT *, row_number() OVER (ORDER BY %s) r "
                       "FROM " GROUPS ") q WHERE r + 0 BETWEEN 3 AND 72",
                       orders[i]);
        expect_same_rows(&f, query, reference);
    }
    sql_fixture_close(&f);
}

TEST(top_groups, groups_are_dropped_early_unless_one_may_fail)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_CONTAINS(
        plan_of(&f, "SELECT avg(n) FROM generate_series(1, 5000) n GROUP BY n ORDER BY n LIMIT 1"),
        "rows=1024");
    (void)sql_fixture_run(&f,
                          bytes_str("SELECT 1 / (max(n) - 4000) FROM generate_series(1, 5000) n "
                                    "GROUP BY n ORDER BY n LIMIT 1"));
    EXPECT_STR(f.error.message, "division by zero");
    sql_fixture_close(&f);
}
