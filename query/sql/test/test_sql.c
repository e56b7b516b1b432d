/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(sql, one_table_is_filtered_sorted_and_limited)
{
    EXPECT_SQL("SELECT * FROM m WHERE host = 'b' AND i > 10",
               "1970-01-01 00:00:03+00|30|NULL|t|one|b|2|NULL");
    EXPECT_SQL("SELECT i FROM d.m ORDER BY i DESC LIMIT 2 OFFSET 1", "30\n10");
    EXPECT_SQL("SELECT i FROM m ORDER BY time FETCH FIRST 1 ROW WITH TIES", "1\n10");
    EXPECT_SQL("SELECT DISTINCT s FROM m ORDER BY 1 NULLS FIRST", "NULL\none\nten\ntwo");
    EXPECT_SQL("SELECT DISTINCT ON (host) host, i FROM m ORDER BY host, time DESC", "a|NULL\nb|30");
}

TEST(sql, groups_are_aggregated)
{
    EXPECT_SQL("SELECT host, count(*), count(i), sum(i), avg(x), min(s), last(i), last_row(i) FROM "
               "m GROUP BY host ORDER BY 1",
               "a|3|2|3|2.6666666666666665|one|2|NULL\nb|2|2|40|-1|one|30|30");
    EXPECT_SQL("SELECT count(*), sum(x) FROM m WHERE i > 99", "0|NULL");
    EXPECT_SQL(
        "SELECT string_agg(DISTINCT s, ',' ORDER BY s DESC), count(*) FILTER (WHERE b) FROM m",
        "two,ten,one|3");
    EXPECT_SQL("SELECT host, i FROM m GROUP BY host", "ERROR 42803");
}

TEST(sql, the_types_of_parameters_are_inferred)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.parameters = (const char *[]){"1970-01-01 00:00:02Z", "{a,c}", "1", "x"};
    EXPECT_SQL_IN(
        &f, "SELECT i, $4 AS p FROM m WHERE time >= $1 AND host = ANY($2) ORDER BY time LIMIT $3",
        "2|x");
    EXPECT_STR((const char *)f.columns.data, "i bigint, p text");
    sql_fixture_close(&f);
}

TEST(sql, targets_give_their_types_to_the_columns)
{
    static const struct sql_column targets[] = {{"time", SQL_TIMESTAMPTZ, -1}, {"n", SQL_INT2, -1}};
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.options = (struct sql_bind_options){.targets = targets, .target_count = 2};
    EXPECT_SQL_IN(&f, "VALUES ('2024-01-01', 2.5), (NULL, DEFAULT)",
                  "2024-01-01 00:00:00+00|3\nNULL|NULL");
    EXPECT_SQL_IN(&f, "SELECT 1000, '7'", "1000|7");
    EXPECT_STR((const char *)f.columns.data, "?column? bigint, ?column? smallint");
    EXPECT_SQL_IN(&f, "VALUES (true, 1)", "ERROR 42804");
    sql_fixture_close(&f);
}

TEST(sql, a_query_is_stale_once_its_table_is_replaced)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    struct catalog *before = tsdb_catalog(f.store.db);
    struct sql_context c;
    sql_context_init(&c, &f.settings, before);
    struct sql_arena a = {.context = &c};
    struct sql_list statements = {0};
    REQUIRE(sql_parse(&a, bytes_str("; TABLE m; SELECT 1"), &statements));
    EXPECT_UINT(statements.count, 2);
    const struct sql_query *query = sql_bind(&a, statements.items[0], NULL);
    REQUIRE(query != NULL);
    EXPECT(sql_query_is_current(query, before));
    EXPECT_OK(drop_table(&f.store, "m"));
    EXPECT_OK(create_table(&f.store, "m"));
    struct catalog *after = tsdb_catalog(f.store.db);
    EXPECT(!sql_query_is_current(query, after));
    catalog_unref(after);
    catalog_unref(before);
    sql_arena_deinit(&a);
    sql_fixture_close(&f);
}

TEST(sql, joins_unions_and_subqueries)
{
    EXPECT_SQL("SELECT a.i, b.i FROM m a JOIN m b ON a.s = b.s AND a.i < b.i", "1|30");
    EXPECT_SQL("SELECT * FROM (VALUES (1), (2), (NULL)) a(k) FULL JOIN (VALUES (2), (3), (NULL)) "
               "b(k) USING (k) ORDER BY 1",
               "1\n2\n3\nNULL\nNULL");
    EXPECT_SQL("SELECT a.i, n FROM m a LEFT JOIN LATERAL (SELECT i n FROM m WHERE i < a.i ORDER BY "
               "i DESC LIMIT 1) v ON true WHERE a.b ORDER BY 1",
               "1|NULL\n10|2\n30|10");
    EXPECT_SQL("SELECT count(*) FROM m a, m b, m c, m d, m e", "3125");
    EXPECT_SQL("WITH w AS (SELECT rack FROM m) SELECT * FROM w UNION SELECT 7 ORDER BY 1",
               "1\n2\n7");
    EXPECT_SQL("SELECT i FROM m a WHERE i = (SELECT max(i) FROM m WHERE host = a.host) ORDER BY 1",
               "2\n30");
    EXPECT_SQL("SELECT 1 UNION ALL SELECT 1", "1\n1");
    EXPECT_SQL("SELECT k, i FROM m RIGHT JOIN (VALUES (2), (3)) v(k) ON i = k ORDER BY 1",
               "2|2\n3|NULL");
}

TEST(sql, subqueries_in_expressions_follow_the_rules_for_nulls)
{
    EXPECT_SQL("SELECT (SELECT max(i) FROM m), (SELECT i FROM m WHERE false)", "30|NULL");
    EXPECT_SQL("SELECT (SELECT i FROM m)", "ERROR 21000");
    EXPECT_SQL("SELECT i FROM m a WHERE EXISTS (SELECT 1 FROM m WHERE s = a.s AND i > a.i)", "1");
    EXPECT_SQL(
        "SELECT 2 IN (SELECT i FROM m), 3 IN (SELECT i FROM m), 3 NOT IN (SELECT rack FROM m)",
        "t|NULL|t");
    EXPECT_SQL("SELECT 2 >= ALL (SELECT rack FROM m), 1 > ANY (SELECT rack FROM m)", "t|f");
}

TEST(sql, grouping_sets_add_totals)
{
    EXPECT_SQL("SELECT host, sum(i) FROM m GROUP BY ROLLUP (host) ORDER BY 1",
               "a|3\nb|40\nNULL|43");
    EXPECT_SQL("SELECT count(*) FROM m WHERE false GROUP BY ROLLUP (host)", "0");
    EXPECT_SQL("SELECT count(*) FROM (SELECT 1 FROM m GROUP BY CUBE (host, rack)) v", "7");
    EXPECT_SQL("SELECT host, rack FROM m GROUP BY GROUPING SETS ((host), (rack)) HAVING count(*) = "
               "3 ORDER BY 1",
               "a|NULL\nNULL|1");
}

TEST(sql, a_query_of_with_is_read_once)
{
    EXPECT_SQL(
        "WITH v(n) AS (SELECT i FROM m), w AS (SELECT n FROM v WHERE n > 2) SELECT sum(n) FROM w",
        "40");
    EXPECT_SQL("WITH m AS (SELECT 7 AS i) SELECT i FROM m", "7");
}
