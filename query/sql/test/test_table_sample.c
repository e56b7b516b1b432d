/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/kinds_fixture.h"

TEST(table_sample, a_sample_has_about_its_share_of_the_rows)
{
    static const char *const cases[][2] = {
        {"INSERT INTO t SELECT to_timestamp(n), n % 7, n FROM generate_series(4, 4000) n",
         "INSERT 0 3997"},
        {"SELECT count(*) BETWEEN 250 AND 550 FROM t TABLESAMPLE SYSTEM (10)", "t"},
        {"SELECT count(o.v) FROM t o TABLESAMPLE BERNOULLI (100) WHERE v > 1000", "3000"},
        {"SELECT p, (SELECT count(*) FROM t TABLESAMPLE BERNOULLI (p)) FROM (VALUES (0), (100)) s "
         "(p) ORDER BY 1",
         "0|0\n100|4000"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(table_sample, the_seed_decides_the_rows)
{
    static const char *const cases[][2] = {
        {"INSERT INTO t SELECT to_timestamp(n), n % 7, n FROM generate_series(4, 4000) n",
         "INSERT 0 3997"},
        {"SELECT count(DISTINCT (SELECT array_agg(v ORDER BY v) FROM t TABLESAMPLE SYSTEM (50) "
         "REPEATABLE (n % 3))) FROM generate_series(1, 6) n",
         "3"},
        {"SELECT EXISTS (SELECT v FROM t TABLESAMPLE SYSTEM (50) EXCEPT SELECT v FROM t "
         "TABLESAMPLE SYSTEM (50))",
         "t"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(table_sample, bad_arguments_and_sources_are_refused)
{
    static const char *const cases[][2] = {
        {"SELECT FROM t TABLESAMPLE SYSTEM (101)", "ERROR 22023"},
        {"SELECT FROM t TABLESAMPLE SYSTEM (NULL)", "ERROR 22023"},
        {"SELECT v FROM t TABLESAMPLE SYSTEM (50) REPEATABLE (NULL)", "ERROR 22023"},
        {"SELECT FROM t TABLESAMPLE SYSTEM (v)", "ERROR 42703"},
        {"SELECT FROM t TABLESAMPLE other (1)", "ERROR 42704"},
        {"WITH t AS (SELECT 1 v) SELECT v FROM t TABLESAMPLE SYSTEM (50)", "ERROR 0A000"},
        {"SELECT FROM (TABLE t) s TABLESAMPLE SYSTEM (1)", "ERROR 42601"},
        {"CREATE MATERIALIZED VIEW w AS SELECT time_bucket('1 day', ts), count(*) FROM t "
         "TABLESAMPLE SYSTEM (1) GROUP BY 1",
         "ERROR 0A000"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(table_sample, sampled_rows_can_be_locked)
{
    static const char *const cases[][2] = {
        {"SELECT v FROM t TABLESAMPLE SYSTEM (100) WHERE v = 1 FOR UPDATE", "1"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    kinds_create(c, ORDINARY);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
