/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

#define SUMS "WITH w AS (SELECT g % 5 k, sum(g) s FROM generate_series(1, 20) g GROUP BY 1) "

TEST(shared_conditions, a_query_computes_only_the_groups_that_some_reader_wants)
{
    static const char query[] = SUMS "SELECT a.s + b.s FROM w a, w b WHERE a.k = 1 AND b.k = 2";
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_CONTAINS(plan_of(&f, query), "Aggregate  (rows=2 ");
    EXPECT_SQL_IN(&f, query, "72");
    f.settings.rewrites_off = true;
    EXPECT_CONTAINS(plan_of(&f, query), "Aggregate  (rows=5 ");
    sql_fixture_close(&f);
}

TEST(shared_conditions, a_reader_in_a_subquery_gets_its_rows)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_SQL_IN(&f, SUMS "SELECT (SELECT sum(s) FROM w) FROM w WHERE k = 1", "210");
    EXPECT_SQL_IN(&f, SUMS "SELECT (SELECT s FROM w WHERE k > a.k + 2) FROM w a WHERE k = 1", "46");
    sql_fixture_close(&f);
}

TEST(shared_conditions, a_column_that_may_fail_sees_no_further_rows)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_SQL_IN(&f,
                  "WITH w AS (SELECT 6 / g q FROM generate_series(0, 3) g, generate_series(1, 3) h"
                  " WHERE g = h) SELECT a.q + b.q FROM w a, w b WHERE a.q = 6 AND b.q = 2",
                  "8");
    sql_fixture_close(&f);
}

TEST(shared_conditions, readers_take_turns_on_rows_that_went_to_disk)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.work_memory = 1;
    EXPECT_SQL_IN(&f,
                  "WITH w AS (SELECT g::text t FROM generate_series(1, 9000) g)"
                  " SELECT sum(CASE WHEN t::int % 3000 = 0"
                  " THEN (SELECT count(*) FROM w WHERE t::int <= a.t::int) END) FROM w a",
                  "18000");
    EXPECT(f.spill.written > 0);
    sql_fixture_close(&f);
}

#define SCALES "(VALUES (3.0), (3.00), (4.0)) v(x)"

TEST(shared_conditions, a_condition_that_tells_equal_keys_apart_splits_no_group)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_SQL_IN(
        &f,
        "WITH w AS (SELECT x, count(*) n FROM " SCALES
        " GROUP BY 1) SELECT a.n FROM w a, w b WHERE a.x::text = '3.0' AND b.x::text = '4.0'",
        "2");
    EXPECT_SQL_IN(&f,
                  "WITH w AS (SELECT x::text t, count(*) n FROM " SCALES
                  " GROUP BY x) SELECT a.n FROM w a, w b WHERE a.t = '3.0' AND b.t = '4.0'",
                  "2");
    EXPECT_SQL_IN(&f,
                  "WITH w AS (SELECT x, count(*) n FROM (VALUES (interval '2d'), ('48h'), ('3d')) "
                  "v(x) GROUP BY 1) SELECT a.n FROM w a, w b WHERE extract(day FROM a.x) = 2 AND "
                  "extract(day FROM b.x) = 3",
                  "2");
    sql_fixture_close(&f);
}

TEST(shared_conditions, both_sides_of_an_intersection_get_a_safe_condition)
{
    static const char query[] =
        "SELECT * FROM (SELECT g FROM generate_series(1, 9) g GROUP BY 1 INTERSECT SELECT g FROM "
        "generate_series(2, 9) g GROUP BY 1) s WHERE g < 3";
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_SQL_IN(&f, query, "2");
    EXPECT_CONTAINS(plan_of(&f, query), "Aggregate  (rows=2 ");
    EXPECT_CONTAINS(plan_of(&f, query), "Aggregate  (rows=1 ");
    EXPECT_SQL_IN(&f, "SELECT * FROM (SELECT 3.0 x INTERSECT SELECT 3.00) s WHERE x::text = '3.0'",
                  "3.0");
    sql_fixture_close(&f);
}
