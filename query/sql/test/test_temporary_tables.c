/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/access_fixture.h"
#include "sql/test/kinds_fixture.h"

#define IDS "SELECT string_agg(id::text, ' ' ORDER BY id) FROM s"

/* The statements neither propose a command nor ask for a lock. */
static void expect_local(const char *const (*cases)[2], size_t count)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    size_t proposal_count = f.node.proposal_count;
    for (size_t i = 0; i < count; i++) {
        test_context("%s", cases[i][0]);
        EXPECT_RUN(c, cases[i][0], cases[i][1]);
        EXPECT(f.node.proposal_count == proposal_count);
        EXPECT(f.node.lock_request_count == 0);
    }
    EXPECT(f.node.pinned_count == 0);
    EXPECT_RUN(c, "DISCARD ALL", "DISCARD ALL");
    EXPECT(atomic_load(&f.node.pool.used) < 64 * LIMIT_KIB);
    session_fixture_close(&f);
}

TEST(temporary_tables, change_their_rows_without_the_log)
{
    static const char *const cases[][2] = {
        {"CREATE TEMP TABLE s (id serial PRIMARY KEY, v int DEFAULT 7 CHECK (v > 0), a text "
         "UNIQUE)",
         "CREATE TABLE"},
        {"INSERT INTO s (a) VALUES ('x'), ('y') RETURNING *", "1|7|x\n2|7|y"},
        {"INSERT INTO s (a) VALUES ('x')", "ERROR 23505"},
        {"INSERT INTO s (v) VALUES (0)", "ERROR 23514"},
        {"INSERT INTO s (a) VALUES ('z') RETURNING id; SELECT currval('s_id_seq')", "5\n5"},
        {"INSERT INTO s VALUES (1, 2), (9, 9) ON CONFLICT (id) DO UPDATE SET v = s.v + excluded.v",
         "INSERT 0 2"},
        {"UPDATE s SET id = 3 WHERE a = 'y'; DELETE FROM s WHERE id = 5", "UPDATE 1\nDELETE 1"},
        {"SELECT * FROM pg_temp.s ORDER BY id", "1|9|x\n3|7|y\n9|9|NULL"},
        {"SELECT v FROM s WHERE id = 3 FOR UPDATE", "7"},
        {"SELECT count(*), sum(v), max(id) FROM s", "3|25|9"},
        {"INSERT INTO s SELECT id + 10, v FROM s; " IDS, "INSERT 0 3\n1 3 9 11 13 19"},
        {"WITH gone AS (DELETE FROM s WHERE id > 10 RETURNING id) INSERT INTO s SELECT -max(id) "
         "FROM gone; " IDS,
         "INSERT 0 1\n-19 1 3 9"},
        {"BEGIN; LOCK s; COMMIT; ANALYZE s", "BEGIN\nLOCK TABLE\nCOMMIT\nANALYZE"},
        {"VACUUM s", "VACUUM"},
        {"CREATE TEMP TABLE c (id int REFERENCES s ON DELETE CASCADE); INSERT INTO c VALUES (1), "
         "(3)",
         "CREATE TABLE\nINSERT 0 2"},
        {"INSERT INTO c VALUES (2)", "ERROR 23503"},
        {"DELETE FROM s WHERE id = 1; TABLE c", "DELETE 1\n3"},
        {"DROP TABLE s", "ERROR 2BP01"},
        {"TRUNCATE s, c RESTART IDENTITY; INSERT INTO s DEFAULT VALUES; " IDS,
         "TRUNCATE TABLE\nINSERT 0 1\n1"},
        {"DELETE FROM s; " IDS, "DELETE 1\nNULL"},
        {"DROP TABLE s, c; TABLE s", "DROP TABLE\nERROR 42P01"},
    };
    expect_local(cases, SQL_COUNT(cases));
}

TEST(temporary_tables, change_their_definitions_without_the_log)
{
    static const char *const cases[][2] = {
        {"CREATE LOCAL TEMPORARY TABLE s (id, a) AS VALUES (1, '10'), (2, '10')", "SELECT 2"},
        {"CREATE GLOBAL TEMP TABLE IF NOT EXISTS s (x int)", "NOTICE 42P07\nCREATE TABLE"},
        {"CREATE TABLE pg_temp.s (x int)", "ERROR 42P07"},
        {"CREATE UNIQUE INDEX ON s (a)", "ERROR 23505"},
        {"CREATE UNIQUE INDEX i ON s (id) WHERE a <> ''", "CREATE INDEX"},
        {"INSERT INTO s VALUES (1, 'b')", "ERROR 23505"},
        {"ALTER INDEX i RENAME TO j; DROP INDEX j", "ALTER INDEX\nDROP INDEX"},
        {"ALTER TABLE s ALTER a TYPE int USING a::int + id, ADD n serial, ADD PRIMARY KEY (id)",
         "ALTER TABLE"},
        {"ALTER TABLE s RENAME a TO b; INSERT INTO s VALUES (3, 13); TABLE s ORDER BY 1",
         "ALTER TABLE\nINSERT 0 1\n1|11|1\n2|12|2\n3|13|3"},
        {"ALTER TABLE s ADD CHECK (b > 11)", "ERROR 23514"},
        {"ALTER TABLE s DROP n; ALTER TABLE s RENAME TO r; SELECT * FROM r WHERE id = 2",
         "ALTER TABLE\nALTER TABLE\n2|12"},
        {"COMMENT ON TABLE r IS 'x'; SELECT obj_description('r'::regclass)", "COMMENT\nx"},
        {"SELECT id INTO TEMP s FROM r UNION SELECT 4; " IDS, "SELECT 4\n1 2 3 4"},
        {"CREATE TEMP TABLE k (ts timestamp PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY); "
         "INSERT INTO k VALUES ('2020-01-01') RETURNING *",
         "CREATE TABLE\n2020-01-01 00:00:00|1"},
        {"INSERT INTO k VALUES ('2020-01-01')", "ERROR 23505"},
        {"DISCARD TEMP; SELECT count(*) FROM pg_class WHERE relpersistence = 't'",
         "DISCARD TEMP\n0"},
    };
    expect_local(cases, SQL_COUNT(cases));
}

TEST(temporary_tables, roll_back_with_their_transaction)
{
    static const char *const cases[][2] = {
        {"BEGIN; CREATE TEMP TABLE s (id serial); ROLLBACK; TABLE s",
         "BEGIN\nCREATE TABLE\nROLLBACK\nERROR 42P01"},
        {"CREATE TEMP TABLE s (id serial); INSERT INTO s DEFAULT VALUES",
         "CREATE TABLE\nINSERT 0 1"},
        {"INSERT INTO s DEFAULT VALUES; SELECT 1 / 0", "INSERT 0 1\nERROR 22012"},
        {"BEGIN; INSERT INTO s DEFAULT VALUES; SAVEPOINT a; DELETE FROM s; " IDS,
         "BEGIN\nINSERT 0 1\nSAVEPOINT\nDELETE 2\nNULL"},
        {"ROLLBACK TO a; DROP TABLE s; ROLLBACK TO a; COMMIT; " IDS,
         "ROLLBACK\nDROP TABLE\nROLLBACK\nCOMMIT\n1 3"},
        {"BEGIN; TRUNCATE s RESTART IDENTITY; DISCARD TEMP; ROLLBACK",
         "BEGIN\nTRUNCATE TABLE\nDISCARD TEMP\nROLLBACK"},
        {"INSERT INTO s DEFAULT VALUES; " IDS, "INSERT 0 1\n1 3 4"},
        {"BEGIN; DECLARE c CURSOR FOR TABLE s; FETCH c; UPDATE s SET id = -id; " IDS
         "; FETCH ALL c",
         "BEGIN\nDECLARE CURSOR\n1\nUPDATE 3\n-4 -3 -1\n3\n4"},
        {"DROP TABLE s; COMMIT", "DROP TABLE\nCOMMIT"},
    };
    expect_local(cases, SQL_COUNT(cases));
}

TEST(temporary_tables, lose_their_rows_or_end_on_commit)
{
    static const char *const cases[][2] = {
        {"CREATE TEMP TABLE s (id int PRIMARY KEY) ON COMMIT DELETE ROWS", "CREATE TABLE"},
        {"BEGIN; INSERT INTO s VALUES (1); " IDS "; COMMIT; " IDS,
         "BEGIN\nINSERT 0 1\n1\nCOMMIT\nNULL"},
        {"INSERT INTO s VALUES (1); ALTER TABLE s ALTER id TYPE text", "INSERT 0 1\nALTER TABLE"},
        {"INSERT INTO s VALUES (1)", "INSERT 0 1"},
        {IDS, "NULL"},
        {"CREATE TEMP TABLE c (id text REFERENCES s)", "ERROR 0A000"},
        {"BEGIN; CREATE TEMP TABLE p (id serial PRIMARY KEY) ON COMMIT DROP; "
         "CREATE TEMP TABLE c (LIKE p INCLUDING DEFAULTS, FOREIGN KEY (id) REFERENCES p) "
         "ON COMMIT PRESERVE ROWS; CREATE TEMP TABLE q ON COMMIT DROP AS SELECT 1; COMMIT",
         "BEGIN\nCREATE TABLE\nCREATE TABLE\nSELECT 1\nCOMMIT"},
        {"SELECT relname FROM pg_class WHERE relpersistence = 't' ORDER BY 1", "c\ns\ns_pkey"},
        {"INSERT INTO c VALUES (5)", "INSERT 0 1"},
        {"INSERT INTO c DEFAULT VALUES", "ERROR 23502"},
        {"CREATE TABLE x (id int) ON COMMIT DROP", "ERROR 42P16"},
    };
    expect_local(cases, SQL_COUNT(cases));
}

TEST(temporary_tables, stage_rows_for_every_kind_of_table)
{
    static const char *const cases[][2] = {
        {"CREATE TEMP TABLE s (LIKE t INCLUDING ALL); INSERT INTO s SELECT ts, k, v * 10 FROM t "
         "WHERE k = 'a'",
         "CREATE TABLE\nINSERT 0 2"},
        {"SELECT t.v, s.v FROM t LEFT JOIN s USING (ts, k) ORDER BY 1", "1|10\n2|NULL\n3|30"},
        {"UPDATE t SET v = s.v FROM s WHERE (t.ts, t.k) = (s.ts, s.k)" T_ROWS,
         "UPDATE 2\n1a10 1b2 2a30"},
        {"BEGIN; DELETE FROM t USING s WHERE t.v = s.v; UPDATE s SET k = 'c'; "
         "WITH moved AS (DELETE FROM s RETURNING *) INSERT INTO t TABLE moved" T_ROWS,
         "BEGIN\nDELETE 2\nUPDATE 2\nINSERT 0 2\n1b2 1c10 2c30"},
        {"COMMIT; SELECT count(*) FROM s" T_ROWS, "COMMIT\n0\n1b2 1c10 2c30"},
        {"INSERT INTO s TABLE t; CREATE TABLE kept AS TABLE s; DROP TABLE s, t; "
         "SELECT count(*) FROM kept",
         "INSERT 0 3\nSELECT 3\nDROP TABLE\n3"},
    };
    kinds_expect(cases, SQL_COUNT(cases));
}

TEST(temporary_tables, are_copied_in_and_out)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TEMP TABLE s (id int PRIMARY KEY, a text)");
    size_t proposal_count = f.node.proposal_count;
    c->copy_input = bytes_str("1\tx\n2\t\\N\n");
    EXPECT_RUN(c, "COPY s FROM STDIN; COPY s TO STDOUT", "COPY 2\nCOPY 2");
    EXPECT_STR((const char *)c->copy_output.data, "1\tx\n2\t\\N\n");
    c->copy_input = bytes_str("3\tx\n2\ty\n");
    EXPECT_RUN(c, "COPY s FROM STDIN", "ERROR 23505");
    EXPECT_STR(c->violation.schema, "pg_temp");
    EXPECT_RUN(c, IDS, "1 2");
    EXPECT(f.node.proposal_count == proposal_count);
    session_fixture_close(&f);
}

TEST(temporary_tables, roll_back_if_the_commit_of_other_tables_fails)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE p (id int); CREATE TEMP TABLE s AS SELECT 1 AS id");
    PREPARE(c, "BEGIN; WITH moved AS (DELETE FROM s RETURNING id) INSERT INTO p TABLE moved");
    f.node.failure = ERR_UNAVAILABLE;
    EXPECT(strstr(session_run(c, "COMMIT"), "ERROR") != NULL);
    EXPECT_RUN(c, IDS "; SELECT count(*) FROM p", "1\n0");
    session_fixture_close(&f);
}

TEST(temporary_tables, draw_from_the_sequence_of_the_table_that_they_are_like)
{
    struct session_fixture f;
    struct session_client other;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE p (id serial, a text); CREATE TEMP TABLE s (LIKE p INCLUDING ALL)");
    PREPARE(c, "INSERT INTO p (a) VALUES ('x'); INSERT INTO s (a) VALUES ('y')");
    EXPECT_RUN(c, IDS, "2");
    EXPECT_RUN(c, "DROP TABLE p", "ERROR 2BP01");
    session_connect(&other, &f.node);
    PREPARE(&other, "DROP TABLE p");
    session_disconnect(&other);
    EXPECT_RUN(c, "INSERT INTO s (a) VALUES ('z')", "ERROR 42P01");
    PREPARE(c, "SHOW CREATE TABLE s; TABLE pg_depend; TABLE information_schema.columns; "
               "CREATE TABLE p (id int); ALTER TABLE s ALTER id DROP DEFAULT");
    session_fixture_close(&f);
}

TEST(temporary_tables, need_no_right_but_that_to_read_their_sources)
{
    struct access_fixture f;
    access_fixture_open(&f);
    PREPARE(&f.root, "GRANT SELECT ON t TO ann");
    EXPECT_RUN(&f.ann, "CREATE TEMP TABLE s AS SELECT v FROM t", "SELECT 2");
    EXPECT_RUN(&f.ann,
               "ALTER TABLE s ADD id serial; UPDATE s SET v = 0; DELETE FROM s WHERE id = 1",
               "ALTER TABLE\nUPDATE 2\nDELETE 1");
    EXPECT_RUN(&f.ann, "SELECT has_table_privilege('s', 'INSERT')", "t");
    EXPECT_RUN(&f.ann, "CREATE TEMP TABLE x AS TABLE u", DENIED);
    EXPECT_RUN(&f.ann, "CREATE TEMP TABLE x (LIKE u)", DENIED);
    EXPECT_RUN(&f.ann, "SELECT v INTO x FROM s", DENIED);
    EXPECT_RUN(&f.ann, "INSERT INTO t SELECT now(), v, 'k' FROM s", DENIED);
    EXPECT_RUN(&f.root, "CREATE TEMP TABLE s (id int); GRANT SELECT ON s TO ann",
               "CREATE TABLE\nERROR 0A000");
    PREPARE(&f.root, "CREATE SEQUENCE q");
    EXPECT_RUN(&f.ann, "CREATE TEMP TABLE x (id int DEFAULT nextval('q'))", "ERROR 42P01");
    access_fixture_close(&f);
}

TEST(temporary_tables, leave_a_database_named_pg_temp_its_tables)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE DATABASE pg_temp");
    PREPARE(c, "CREATE TABLE pg_temp.s (id int); INSERT INTO pg_temp.s VALUES (1)");
    EXPECT_RUN(c, "TABLE pg_temp.public.s", "1");
    PREPARE(c, "CREATE TEMP TABLE r (id int PRIMARY KEY, parent int REFERENCES r)");
    EXPECT_RUN(c, "INSERT INTO pg_temp.r VALUES (2, 3)", "ERROR 23503");
    EXPECT_RUN(c, "TABLE pg_temp.s", "1");
    PREPARE(c, "CREATE TEMP TABLE s AS SELECT 2 AS id");
    EXPECT_RUN(c, "TABLE pg_temp.s", "2");
    EXPECT_RUN(c, "DISCARD ALL", "DISCARD ALL");
    EXPECT_RUN(c, "TABLE pg_temp.s", "1");
    session_fixture_close(&f);
}
