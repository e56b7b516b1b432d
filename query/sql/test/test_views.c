/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/access_fixture.h"
#include "sql/test/tables_fixture.h"

#define TABLES                                                                                     \
    "CREATE TABLE t (id int PRIMARY KEY, a text); INSERT INTO t VALUES (1, 'x'), (2, 'y'); "       \
    "CREATE TABLE u (id int, b int); INSERT INTO u VALUES (1, 10)"

TEST(views, keep_their_meaning_when_tables_change)
{
    static const char *const changes[] = {
        "ALTER TABLE u ADD a text DEFAULT 'other'",
        "ALTER TABLE t ADD b int DEFAULT -1",
        "ALTER TABLE t RENAME id TO key",
        "ALTER TABLE t RENAME TO old; CREATE TABLE t (id int, a text)",
        "ALTER TABLE u RENAME TO q",
        "ALTER VIEW v RENAME b TO a2; ALTER VIEW v RENAME TO s",
        "ALTER SEQUENCE n RENAME TO n2",
        "ALTER TABLE m RENAME i TO j; ALTER TABLE m ADD a text; ALTER TABLE m RENAME TO k",
        "SET TIME ZONE 'Asia/Tokyo'; CREATE DATABASE other; USE other",
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, TABLES
            "; CREATE SEQUENCE n; INSERT INTO m (time, host, rack, i) VALUES (0, 'h', 1, 5)");
    PREPARE(c, "CREATE VIEW v AS SELECT * FROM t NATURAL JOIN u WHERE b > 0; "
               "CREATE VIEW w AS WITH q AS (SELECT max(b) FROM u) SELECT v.*, max, "
               "(SELECT a FROM m WHERE i = 5 AND time = '1970-01-01') z, nextval('n') > 0 d "
               "FROM v, q, (SELECT 1) s");
    for (size_t i = 0; i < SQL_COUNT(changes); i++) {
        test_context("%s", changes[i]);
        PREPARE(c, changes[i]);
        EXPECT_RUN(c, "SELECT id, a, b, max, z, d FROM d.w", "1|x|10|10|x|t");
    }
    EXPECT_RUN(c, "CREATE VIEW x AS TABLE d.w", "ERROR 0A000");
    EXPECT_RUN(c, "USE d; SELECT a2 FROM s", "SET\n10");
    EXPECT_RUN(c, "ALTER TABLE old DROP a", "ERROR 2BP01");
    EXPECT_RUN(c, "ALTER TABLE k DROP j", "ERROR 2BP01");
    EXPECT_RUN(c, "ALTER TABLE q ALTER b TYPE bigint", "ERROR 0A000");
    EXPECT_RUN(c, "DROP SEQUENCE n2", "ERROR 2BP01");
    EXPECT_RUN(c, "ALTER TABLE old DROP b; ALTER TABLE k DROP x", "ALTER TABLE\nALTER TABLE");
    session_fixture_close(&f);
}

TEST(views, a_prepared_statement_follows_a_replaced_view)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE VIEW v AS SELECT 1 n; CREATE VIEW w AS TABLE v; PREPARE p AS TABLE w");
    EXPECT_RUN(c, "EXECUTE p", "1");
    struct session_client other;
    session_connect(&other, &f.node);
    PREPARE(&other, "CREATE OR REPLACE VIEW v AS SELECT 2 n");
    EXPECT_RUN(c, "EXECUTE p", "2");
    session_disconnect(&other);
    session_fixture_close(&f);
}

static void commit(void *client)
{
    EXPECT_RUN(client, "COMMIT", "COMMIT");
}

TEST(views, a_change_that_has_waited_for_a_new_view_sees_it)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE t RENAME TO x", "ALTER TABLE"},
        {"ALTER TABLE t RENAME a TO x", "ALTER TABLE"},
        {"ALTER TABLE t ALTER a TYPE int USING 1", "ERROR 0A000"},
        {"DROP TABLE t", "ERROR 2BP01"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct session_fixture f;
        struct session_client *c = session_fixture_open(&f);
        struct session_client other;
        session_connect(&other, &f.node);
        PREPARE(c, TABLES);
        PREPARE(&other, "BEGIN; CREATE VIEW v AS SELECT max(a) FROM t");
        f.node.while_waiting = commit;
        f.node.context = &other;
        EXPECT_RUN(c, cases[i][0], cases[i][1]);
        EXPECT_RUN(c, "TABLE v", "y");
        session_disconnect(&other);
        session_fixture_close(&f);
    }
}

TEST(views, conditions_reach_the_scan_as_through_a_subquery)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE VIEW v AS SELECT time, host, i FROM m WHERE rack IN (1, 2)");
    const char *plan = session_run(c, "EXPLAIN SELECT i FROM v WHERE host = 'a' AND time > now()");
    EXPECT(strstr(plan, "host = 'a'") != NULL);
    EXPECT_STR(strstr(plan, "Filter") != NULL ? plan : "", "");
    session_fixture_close(&f);
}

TEST(views, nest_only_to_a_limit)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    char text[100];
    PREPARE(c, "CREATE VIEW v0 AS SELECT 1 n; CREATE VIEW w0 AS TABLE v0");
    for (int i = 1; i <= 32; i++) {
        (void)snprintf(text, sizeof text, "CREATE VIEW v%d AS TABLE v%d", i, i - 1);
        EXPECT_RUN(c, text, i < 32 ? "CREATE VIEW" : "ERROR 54001");
    }
    EXPECT_RUN(c, "TABLE v31", "1");
    const char *output = "";
    for (int i = 1; i < 20 && strstr(output, "ERROR") == NULL; i++) {
        (void)snprintf(text, sizeof text, "CREATE VIEW w%d AS TABLE w%d UNION TABLE w%d", i, i - 1,
                       i - 1);
        output = session_run(c, text);
    }
    EXPECT_STR(output, "ERROR 54001");
    session_fixture_close(&f);
}

TEST(views, a_grant_gives_the_rows_of_the_view_and_nothing_else)
{
    struct access_fixture f;
    access_fixture_open(&f);
    PREPARE(&f.root, "CREATE VIEW inside AS SELECT k, v FROM t WHERE v > 10; "
                     "CREATE VIEW v AS SELECT k FROM inside; GRANT ALL ON v, u TO ann; "
                     "CREATE VIEW both_of AS SELECT t.v FROM t, u WHERE u.k = 'a'; "
                     "CREATE VIEW forbidden AS SELECT pg_reload_conf(); "
                     "GRANT SELECT ON forbidden TO ann");
    static const char *const cases[][2] = {
        {"TABLE v", "b"},
        {"TABLE inside", DENIED},
        {"SELECT (SELECT max(t.v) FROM t) FROM v", DENIED},
        {"WITH inside AS (SELECT 'z' k) TABLE v", "b"},
        {"SELECT * FROM v, t", DENIED},
        {"TABLE forbidden", DENIED},
        {"SELECT viewname FROM pg_views WHERE schemaname = 'public'", "forbidden\nv"},
        {"SELECT table_name FROM information_schema.view_table_usage", ""},
        {"CREATE OR REPLACE VIEW v AS SELECT k FROM t", DENIED},
        {"CREATE OR REPLACE VIEW v AS SELECT k FROM u", DENIED},
        {"CREATE VIEW own AS TABLE u", DENIED},
        {"ALTER VIEW v RENAME TO t2", DENIED},
        {"ALTER TABLE u RENAME k TO k2", "ALTER TABLE"},
        {"TABLE both_of", DENIED},
        {"PREPARE p AS TABLE v", "PREPARE"},
    };
    EXPECT_CASES(&f.ann, cases);
    EXPECT_RUN(&f.root, "SELECT count(*) FROM both_of", "2");
    PREPARE(&f.root, "ALTER VIEW v RENAME TO w; CREATE VIEW v AS SELECT k FROM t");
    EXPECT_RUN(&f.ann, "TABLE w", "b");
    EXPECT_RUN(&f.ann, "EXECUTE p", DENIED);
    PREPARE(&f.root, "DROP VIEW w; CREATE VIEW w AS SELECT k FROM t");
    EXPECT_RUN(&f.ann, "TABLE w", DENIED);
    access_fixture_close(&f);
}
