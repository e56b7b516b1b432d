/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

TEST(top_rows, the_first_rows_of_each_group_are_those_of_a_full_sort)
{
    static const char *const windows[] = {
        "PARTITION BY host ORDER BY x DESC, time",
        "PARTITION BY rack ORDER BY x NULLS FIRST, i DESC, host",
        "PARTITION BY i % 7 ORDER BY -x DESC NULLS LAST, s, host, i",
        "PARTITION BY host ORDER BY time DESC",
        "ORDER BY 'long prefix' || s DESC, i, host",
        "ORDER BY CASE i WHEN 5 THEN 'NaN' WHEN 6 THEN 'inf' ELSE x * 0 END DESC, i, host",
        "ORDER BY CASE i WHEN 5 THEN 'NaN' ELSE x END DESC NULLS LAST, i, host",
        "ORDER BY CASE WHEN i < 3 THEN 9223372036854775807 END, i::numeric DESC, host",
        "ORDER BY CASE WHEN i < 3 THEN 9223372036854775807 END, i DESC, host",
    };
    struct sql_fixture f;
    open_with_series(&f, 400);
    for (size_t i = 0; i < SQL_COUNT(windows); i++) {
        char query[512];
        (void)snprintf(
            query, sizeof query,
            "SELECT * FROM (SELECT host, i, row_number() OVER (%s) n FROM m) q WHERE n <= %d",
            windows[i], i % 2 == 0 ? 9 : 2);
        (void)expect_same_rows(&f, query, query);
        EXPECT_CONTAINS(plan_of(&f, query), "Top of Groups");
    }
    sql_fixture_close(&f);
}

TEST(top_rows, few_rows_reach_the_sort)
{
    static const char *const cases[][2] = {
        {"SELECT * FROM (SELECT i, rank() OVER w n, dense_rank() OVER w FROM m WHERE rack > 2 "
         "WINDOW w AS (PARTITION BY host ORDER BY x)) q WHERE n = 1",
         "Top of Groups  (rows=9 "},
        {"SELECT DISTINCT ON (host) host, i FROM m ORDER BY host, x, time",
         "Top of Groups  (rows=5 "},
        {"SELECT * FROM (SELECT i, row_number() OVER (PARTITION BY host ORDER BY i DESC) n FROM m) "
         "q "
         "WHERE n BETWEEN 2 AND $1",
         "Top of Groups  (rows=14 "},
    };
    struct sql_fixture f;
    open_with_series(&f, 303);
    f.parameters = (const char *const[]){"3"};
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        (void)expect_same_rows(&f, cases[i][0], cases[i][0]);
        EXPECT_CONTAINS(plan_of(&f, cases[i][0]), cases[i][1]);
    }
    sql_fixture_close(&f);
}

TEST(top_rows, a_window_that_reads_other_rows_gets_them_all)
{
    EXPECT_SQL("SELECT i, next FROM (SELECT i, row_number() OVER w n, lead(i) OVER w next FROM m "
               "WINDOW w AS (PARTITION BY host ORDER BY i)) q WHERE n = 1 ORDER BY 1",
               "1|2\n10|30");
    EXPECT_SQL("SELECT i FROM (SELECT i, dense_rank() OVER (ORDER BY rack) n FROM m) q WHERE n = 2 "
               "ORDER BY 1",
               "10\n30");
    EXPECT_SQL("SELECT i FROM (SELECT i, row_number() OVER (ORDER BY i) n FROM m) q WHERE n >= 4 "
               "ORDER BY 1",
               "30\nNULL");
}
