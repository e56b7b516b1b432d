/* SPDX-License-Identifier: Apache-2.0 */
/* UPDATE and DELETE with joins, and UPDATE of keys. */
#include "sql/test/kinds_fixture.h"

TEST(edit_query, a_row_that_joins_several_changes_once)
{
    static const char *const cases[][2] = {
        {"UPDATE t SET v = v + 10 FROM generate_series(1, 3) n WHERE v <= n" T_ROWS,
         "UPDATE 3\n1a11 1b12 2a13"},
        {"DELETE FROM t USING generate_series(1, 3) n WHERE k = 'a' AND v < 13 RETURNING v" T_ROWS,
         "11\n1b12 2a13"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(edit_query, returning_has_the_joined_columns)
{
    static const char *const cases[][2] = {
        {"UPDATE t SET v = 5 FROM (VALUES (1, 'x')) r (id, label) WHERE id = v RETURNING *",
         "2020-01-01 00:00:00+00|a|5|1|x"},
        {"UPDATE t SET v = 5 FROM t o WHERE false RETURNING v", "ERROR 42702"},
        {"WITH x AS (UPDATE t SET ts = t.ts + (t.v % 2) * interval '3 days', v = -t.v FROM t old "
         "WHERE old.v = t.v RETURNING t.v AS new, old.v, old.k) SELECT * FROM x ORDER BY 1",
         "-5|5|a\n-3|3|a\n-2|2|b"},
        {"INSERT INTO u VALUES (-2, 'x'); DELETE FROM t USING u JOIN u w USING (n) WHERE v = n "
         "RETURNING n, w.*, to_json(u)",
         "INSERT 0 1\n-2|-2|x|{\"n\":-2,\"s\":\"x\"}"},
        {"INSERT INTO t SELECT to_timestamp(n), n % 7, n FROM generate_series(1, 3000) n; WITH x "
         "AS (DELETE FROM t USING generate_series(3000, 1, -1) n WHERE v = n RETURNING v, n) "
         "SELECT count(*) FROM x WHERE v = n",
         "INSERT 0 3000\n3000"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(edit_query, equal_rows_of_a_hypertable_each_change_once)
{
    static const char *const cases[][2] = {
        {"INSERT INTO t VALUES (" DAY(1) ", 'a', 1), (" DAY(1) ", 'a', 4)", "INSERT 0 2"},
        {"UPDATE t SET v = 7 FROM generate_series(1, 3) WHERE v = 1 RETURNING v" T_ROWS,
         "7\n7\n1a4 1a7 1a7 1b2 2a3"},
        {"DELETE FROM t USING generate_series(1, 3) WHERE v = 7" T_ROWS, "DELETE 2\n1a4 1b2 2a3"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    kinds_create(c, HYPERTABLE);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(edit_query, the_time_and_the_key_can_change)
{
    static const char *const cases[][2] = {
        {"UPDATE t SET ts = " DAY(1) ", k = 'a', v = 4 WHERE v = 1" T_ROWS,
         "UPDATE 1\n1a4 1b2 2a3"},
        {"UPDATE t SET ts = ts + interval '1 day'" T_ROWS, "UPDATE 3\n2a4 2b2 3a3"},
        {"BEGIN; UPDATE t SET k = translate(k, 'ab', 'ba')" T_ROWS "; ROLLBACK",
         "BEGIN\nUPDATE 3\n2a2 2b4 3b3\nROLLBACK"},
        {"UPDATE t SET k = 'c' WHERE v = 3 RETURNING k, v" T_ROWS, "c|3\n2a4 2b2 3c3"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(edit_query, a_moved_row_replaces_another_under_every_rule)
{
    static const char *const rules[] = {"SET CLUSTER SETTING ts.dedup.rule = 'override'",
                                        "SET CLUSTER SETTING ts.dedup.rule = 'merge'",
                                        "SET CLUSTER SETTING ts.dedup.rule = 'discard'"};
    for (size_t i = 0; i < SQL_COUNT(rules); i++) {
        struct session_fixture f;
        struct session_client *c = tables_fixture_open(&f);
        test_context("%s", rules[i]);
        PREPARE(c, rules[i]);
        PREPARE(c, "CHECKPOINT");
        kinds_create(c, REPLACING);
        PREPARE(c,
                "CREATE MATERIALIZED VIEW w AS SELECT time_bucket('1 day', ts), count(*), sum(v) "
                "FROM t GROUP BY 1");
        EXPECT_RUN(c, "UPDATE t SET ts = " DAY(2) ", v = NULL WHERE v = 1" T_ROWS,
                   "UPDATE 1\n1b2 2a");
        EXPECT_RUN(c, "UPDATE t SET ts = " DAY(2) ", k = 'a'" T_ROWS, "UPDATE 2\n2a2");
        EXPECT_RUN(c, "UPDATE t SET ts = NULL", "ERROR 23502");
        PREPARE(c, "CHECKPOINT");
        EXPECT_RUN(c, "SELECT count, sum FROM w" T_ROWS, "1|2\n2a2");
        session_fixture_close(&f);
    }
}

#define TAGGED "; SELECT string_agg(concat(k, site, rack, v), ' ' ORDER BY k, ts) FROM g"

TEST(edit_query, tags_change_with_joins_returning_and_keys)
{
    static const char *const cases[][2] = {
        {"INSERT INTO g VALUES (1, 1, 'a', 'x', 'r'), (2, 2, 'a', 'x', 'r'), (1, 3, 'b', 'y', 's')",
         "INSERT 0 3"},
        {"UPDATE g SET site = 'z' WHERE k = 'a' RETURNING site, rack, v" TAGGED,
         "z|r|1\nz|r|2\nazr1 azr2 bys3"},
        {"UPDATE g SET site = n.s FROM (VALUES ('b', 'w'), ('b', 'w')) n (k, s) WHERE g.k = "
         "n.k" TAGGED,
         "UPDATE 1\nazr1 azr2 bws3"},
        {"UPDATE g SET k = 'c' WHERE v = 2" TAGGED, "UPDATE 1\nazr1 bws3 czr2"},
        {"UPDATE g SET k = 'd', rack = NULL WHERE k = 'c'" TAGGED, "UPDATE 1\nazr1 bws3 dz2"},
        {"UPDATE g SET k = k, ts = 9, rack = 't', v = 4 WHERE k = 'a'" TAGGED,
         "UPDATE 1\nazt4 bws3 dz2"},
        {"UPDATE g SET k = 'b' WHERE k = 'a'", "UPDATE 1"},
        {"SELECT 1" TAGGED, "1\nbws3 bws4 dz2"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, "CREATE TABLE g (ts timestamptz NOT NULL, v int) TAGS (k text NOT NULL, site text, "
               "rack text) PRIMARY TAGS (k)");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(edit_query, xmax_tells_inserted_rows_from_updated_ones)
{
    static const char *const cases[][2] = {
        {"INSERT INTO u VALUES (1, 'x') RETURNING xmax", "0"},
        {"INSERT INTO u VALUES (2, 'x'), (1, 'y') ON CONFLICT (n) DO UPDATE SET s = 'z' RETURNING "
         "*, u.xmax = 0",
         "2|x|t\n1|z|f"},
        {"UPDATE t SET v = 7 FROM u WHERE v = n AND n = 1 RETURNING s, t.xmax", "z|0"},
        {"DELETE FROM t WHERE v = 7 RETURNING xmax = 0", "f"},
        {"DELETE FROM t USING (SELECT 3 AS xmax) o WHERE v = xmax RETURNING xmax", "3"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(edit_query, xmax_is_right_in_a_replacing_table_at_each_cluster_version)
{
    for (uint32_t version = 1; version <= 5; version++) {
        struct session_fixture f;
        struct session_client *c = tables_fixture_open_at(&f, version);
        PREPARE(c, "CREATE TABLE t (ts timestamptz NOT NULL, v int) TAGS (k int NOT NULL) PRIMARY "
                   "TAGS (k)");
        PREPARE(c, "INSERT INTO t VALUES (to_timestamp(2), 0, 1)");
        EXPECT_RUN(
            c,
            "WITH x AS (INSERT INTO t SELECT to_timestamp(n), n, 1 FROM generate_series(1, 3) n ON "
            "CONFLICT (ts, k) DO UPDATE SET v = 2 RETURNING v, xmax) TABLE x ORDER BY v",
            "1|0\n2|1\n3|0");
        session_fixture_close(&f);
    }
}
