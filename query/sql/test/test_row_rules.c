/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/dml/row_rules.h"

#include "sql/test/rivals_fixture.h"
#include "sql/test/tables_fixture.h"

TEST(row_rules, returning_gives_the_stored_values_of_each_kind_of_change)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CREATE TABLE r (ts timestamptz(3), host text, v int, PRIMARY KEY (ts, host))",
               "NOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "INSERT INTO r VALUES ('2024-01-01 00:00:00.0006', 'a', 1.6) RETURNING *",
               "2024-01-01 00:00:00.001+00|a|2");
    EXPECT_STR(c->tag, "INSERT 0 1");
    EXPECT_RUN(c, "UPDATE r AS x SET v = v + 1 RETURNING x.v * 2, host", "6|a");
    EXPECT_RUN(c, "UPDATE r SET v = 0 RETURNING count(*)", "ERROR 42803");
    EXPECT_RUN(c, "DELETE FROM r RETURNING v", "3");
    EXPECT_STR(c->tag, "DELETE 1");
    session_fixture_close(&f);
}

TEST(row_rules, defaults_fill_what_a_statement_leaves_out)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "CREATE TABLE t (id serial, k int GENERATED ALWAYS AS IDENTITY,"
                      " v text NOT NULL DEFAULT 'x' || 'y')");
    EXPECT_RUN(&r.a, "INSERT INTO t DEFAULT VALUES RETURNING *", "1|1|xy");
    EXPECT_RUN(&r.a,
               "INSERT INTO t VALUES (DEFAULT, DEFAULT, 'a'), (9, DEFAULT, DEFAULT) RETURNING *",
               "2|2|a\n9|3|xy");
    EXPECT_RUN(&r.a, "INSERT INTO t (k) VALUES (7)", "ERROR 428C9");
    EXPECT_RUN(&r.a, "UPDATE t SET v = DEFAULT, k = DEFAULT WHERE id = 2 RETURNING *", "2|4|xy");
    size_t proposals = r.node.proposal_count;
    EXPECT_RUN(&r.a, "INSERT INTO t (v) SELECT 'z' FROM generate_series(1, 3000)", "INSERT 0 3000");
    EXPECT(r.node.proposal_count - proposals < 1100);
    EXPECT_RUN(&r.a, "SELECT count(DISTINCT ctid), max(id), max(k) FROM t", "3003|3002|3004");
    EXPECT_RUN(&r.a, "INSERT INTO t (ctid) VALUES (1)", "ERROR 42703");
    rivals_close(&r);
}

TEST(row_rules, a_check_sees_inserted_updated_and_proposed_rows)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (4, -1)", "ERROR 23514");
    EXPECT_RUN(&r.a, "UPDATE p SET n = n - 1", "ERROR 23514");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (1, -1) ON CONFLICT DO NOTHING", "ERROR 23514");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (1) ON CONFLICT (id) DO UPDATE SET n = -1",
               "ERROR 23514");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (4, NULL)", "INSERT 0 1");
    rivals_close(&r);
}

TEST(row_rules, an_upsert_returns_its_rows_in_their_order)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_RUN(&r.a,
               "INSERT INTO p VALUES (9, 1), (2, 2), (8, 3), (1, 4) ON CONFLICT (id)"
               " DO UPDATE SET n = excluded.n * 10 RETURNING *",
               "9|1\n2|20\n8|3\n1|40");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (7), (7), (1) ON CONFLICT DO NOTHING", "INSERT 0 1");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (6), (6) ON CONFLICT (id) DO UPDATE SET n = 1",
               "ERROR 21000");
    EXPECT_RUN(&r.a, "INSERT INTO p VALUES (6) ON CONFLICT (n) DO NOTHING", "ERROR 42P10");
    rivals_close(&r);
}

TEST(row_rules, a_row_that_joins_several_changes_once)
{
    struct rivals r;
    rivals_open(&r, "");
    EXPECT_DONE(&r.a, "INSERT INTO c VALUES (11, 1), (12, 2)");
    EXPECT_RUN(&r.a, "UPDATE p SET n = n + 1 FROM c WHERE c.p = p.id; SELECT n FROM p ORDER BY id",
               "UPDATE 2\n1\n1\n0");
    EXPECT_RUN(&r.a, "DELETE FROM c x USING p, p q WHERE x.p = p.id AND p.id = 1", "DELETE 2");
    rivals_close(&r);
}

TEST(row_rules, returning_keeps_the_type_varchar)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE r (s varchar(3))");
    EXPECT_RUN(c, "INSERT INTO r VALUES ('a') RETURNING pg_typeof(s)", "character varying");
    session_fixture_close(&f);
}
