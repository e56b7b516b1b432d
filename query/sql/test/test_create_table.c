/* SPDX-License-Identifier: Apache-2.0 */
/* CREATE TABLE at cluster version 3. */
#include "sql/test/tables_fixture.h"

TEST(create_table, constraints_get_the_names_of_postgresql_and_are_enforced)
{
    static const char *const cases[][2] = {
        {"INSERT INTO p (name) VALUES ('a'), ('b') RETURNING id, size", "1|5\n2|5"},
        {"INSERT INTO p (id, name) VALUES (1, 'c')", "ERROR 23505"},
        {"INSERT INTO p (name) VALUES ('a')", "ERROR 23505"},
        {"INSERT INTO p (name) VALUES (NULL)", "ERROR 23502"},
        {"INSERT INTO p (name, size) VALUES ('d', 0)", "ERROR 23514"},
        {"INSERT INTO t (p, a, b) VALUES (9, 1, 2)", "ERROR 23503"},
        {"INSERT INTO t (p, a, b) VALUES (1, 2, 1)", "ERROR 23514"},
        {"INSERT INTO t (n, p) VALUES (7, 1)", "ERROR 428C9"},
        {"INSERT INTO t (p, a, b) VALUES (1, 1, 2) RETURNING n", "30"},
        {"INSERT INTO t (p, up) VALUES (2, 31)", "ERROR 23503"},
        {"DELETE FROM p WHERE id = 1; SELECT count(*) FROM t", "DELETE 1\n0"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(
        c,
        "CREATE TABLE p (id serial PRIMARY KEY UNIQUE, name text COLLATE \"C\" NOT NULL UNIQUE, "
        "size int DEFAULT 5 CHECK (size > 0) CHECK (size < 100)) WITH (fillfactor = 100);"
        "CREATE TABLE t (n bigint GENERATED ALWAYS AS IDENTITY (START 10 INCREMENT 10), "
        "p int2 REFERENCES p ON DELETE CASCADE, up int REFERENCES t (n), a int, b int, "
        "CHECK (a < b), UNIQUE (a, b), CONSTRAINT k PRIMARY KEY (n))",
        "CREATE TABLE\nCREATE TABLE");
    EXPECT_STR(stored_texts(&f, "p"),
               "id = nextval('p_id_seq'::regclass)\nsize = 5\np_size_check (size > 0)\n"
               "p_size_check1 (size < 100)\np_pkey\np_name_key");
    EXPECT_STR(stored_texts(&f, "t"), "t_check (a < b)\nk\nt_a_b_key\nt_p_fkey\nt_up_fkey");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(create_table, a_time_in_the_key_makes_a_time_series_table_unless_keys_are_ordinary)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "BEGIN; CREATE TABLE a (ts timestamp, k int, PRIMARY KEY (k, ts)) RETENTIONS 9000d",
               "BEGIN\nNOTICE 00000\nCREATE TABLE");
    EXPECT_STR(c->message,
               "\"a\" is a replacing table: rows with the same key replace each other, "
               "timestamp means timestamptz, and rows expire after 9000d. For a primary "
               "key that refuses duplicates, first SET ordinary_keys = on, or ALTER DATABASE d SET "
               "ordinary_keys = on");
    EXPECT_RUN(c, "ROLLBACK; INSERT INTO a VALUES (now(), 1), (now(), 1)",
               "WARNING 01000\nROLLBACK\nINSERT 0 2");
    EXPECT_RUN(c, "TABLE a", "2024-01-02 03:04:05+00|1");
    EXPECT_RUN(c,
               "SET ordinary_keys = on; CREATE TABLE b (ts timestamp, k int, PRIMARY KEY (k, ts))",
               "SET\nNOTICE 00000\nCREATE TABLE");
    EXPECT_RUN(c, "INSERT INTO b VALUES (now(), 1), (now(), 1)", "ERROR 23505");
    EXPECT_RUN(c, "INSERT INTO b VALUES (now(), 1); TABLE b", "INSERT 0 1\n2024-01-02 03:04:05|1");
    EXPECT_RUN(c, "CREATE TABLE n (ts timestamptz PRIMARY KEY) RETENTIONS 1d", "ERROR 42P16");
    session_fixture_close(&f);
}

TEST(create_table, a_time_series_table_takes_defaults_checks_and_foreign_keys)
{
    static const char *const cases[][2] = {
        {"INSERT INTO t (device, v) VALUES (1, 2.5); TABLE t",
         "INSERT 0 1\n1|2024-01-02 03:04:05+00|2.50"},
        {"INSERT INTO t (device, v) VALUES (2, 1)", "ERROR 23503"},
        {"INSERT INTO t (device, v) VALUES (1, -1)", "ERROR 23514"},
        {"DELETE FROM p", "ERROR 23503"},
        {"CREATE TABLE n (ts timestamptz PRIMARY KEY, v int UNIQUE)", "ERROR 0A000"},
        {"CREATE TABLE n (ts timestamptz PRIMARY KEY, a int CHECK (a > 0) TAG)", "ERROR 0A000"},
        {"CREATE TABLE n (ts timestamptz, k int REFERENCES p ON UPDATE CASCADE, PRIMARY KEY (k, "
         "ts))",
         "ERROR 0A000"},
        {"CREATE TABLE n (a int, ts timestamptz, FOREIGN KEY (a, ts) REFERENCES t)", "ERROR 0A000"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1)");
    EXPECT_RUN(c,
               "CREATE TABLE t (device int REFERENCES p, ts timestamptz DEFAULT now(), "
               "v numeric(5, 2) CHECK (v > 0), PRIMARY KEY (ts, device))",
               "NOTICE 00000\nNOTICE 00000\nCREATE TABLE");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(create_table, a_wrong_definition_has_the_state_of_postgresql_and_leaves_nothing)
{
    static const char *const cases[][2] = {
        {"(a int PRIMARY KEY, b int PRIMARY KEY)", "ERROR 42P16"},
        {"(a int, UNIQUE (b))", "ERROR 42703"},
        {"(a int, UNIQUE (a, a))", "ERROR 42701"},
        {"(ctid int)", "ERROR 42701"},
        {"(a serial DEFAULT 1)", "ERROR 42601"},
        {"(a serial NULL)", "ERROR 42601"},
        {"(a text GENERATED ALWAYS AS IDENTITY)", "ERROR 22023"},
        {"(a int DEFAULT true)", "ERROR 42804"},
        {"(a int DEFAULT 'x')", "ERROR 22P02"},
        {"(a int CHECK (a))", "ERROR 42804"},
        {"(a serial CONSTRAINT k CHECK (a > 0) CONSTRAINT k CHECK (a > 1))", "ERROR 42710"},
        {"(a int CONSTRAINT p UNIQUE)", "ERROR 42P07"},
        {"(a int REFERENCES nope)", "ERROR 42P01"},
        {"(a int REFERENCES t)", "ERROR 42704"},
        {"(a int REFERENCES p (plain))", "ERROR 42830"},
        {"(a int, b int, FOREIGN KEY (a, b) REFERENCES p)", "ERROR 42830"},
        {"(a int REFERENCES p (nope))", "ERROR 42703"},
        {"(a text REFERENCES p)", "ERROR 42804"},
        {"(a int REFERENCES p_id_seq)", "ERROR 42809"},
        {"(a int REFERENCES p (price))", "ERROR 0A000"},
        {"(a numeric(9, 1) REFERENCES p (price))", "ERROR 0A000"},
        {"(a int REFERENCES p MATCH PARTIAL)", "ERROR 0A000"},
        {"(a numeric PRIMARY KEY)", "ERROR 0A000"},
        {"(a int UNIQUE DEFERRABLE)", "ERROR 0A000"},
        {"(a int UNIQUE NULLS NOT DISTINCT)", "ERROR 0A000"},
        {"(a int, EXCLUDE USING gist (a WITH =))", "ERROR 0A000"},
        {"(a int, b int GENERATED ALWAYS AS (a + 1) STORED)", "ERROR 0A000"},
        {"(a text COLLATE \"de_DE\")", "ERROR 0A000"},
        {"(a int) INHERITS (p)", "ERROR 0A000"},
        {"(a int) PARTITION BY RANGE (a)", "ERROR 0A000"},
        {"(a int) WITH (nope = 1)", "ERROR 22023"},
        {"(a int) TAGS (k text)", "ERROR 42P16"},
        {"(a, b) AS SELECT 1", "ERROR 42601"},
        {"AS SELECT 1 AS a, 2 AS a", "ERROR 42701"},
        {"AS SELECT 1 / (i - 3) AS a FROM generate_series(1, 5) i", "ERROR 22012"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE p (id serial PRIMARY KEY, plain int, price numeric(9, 2) UNIQUE)");
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char *text = mem_format("CREATE TABLE t %s", cases[i][0]);
        test_context("%s", text);
        EXPECT_RUN(c, text, cases[i][1]);
        mem_free(text);
    }
    EXPECT_RUN(c, "CREATE TABLE p_pkey (a int)", "ERROR 42P07");
    EXPECT_RUN(c, "CREATE TABLE IF NOT EXISTS p ()", "NOTICE 42P07\nCREATE TABLE");
    EXPECT_RUN(c, "BEGIN; CREATE TABLE t (a serial); ROLLBACK", "BEGIN\nCREATE TABLE\nROLLBACK");
    EXPECT_RUN(c, "SELECT to_regclass('t'), to_regclass('t_a_seq')", "NULL|NULL");
    session_fixture_close(&f);
}

TEST(create_table, the_columns_of_a_foreign_key_may_have_any_order)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE p (a int, b text, PRIMARY KEY (a, b)); INSERT INTO p VALUES (1, 'x');"
               "CREATE TABLE t (b varchar(3), a bigint, FOREIGN KEY (b, a) REFERENCES p (b, a) "
               "MATCH FULL DEFERRABLE INITIALLY DEFERRED)");
    EXPECT_RUN(c, "INSERT INTO t VALUES ('x', 1), (NULL, NULL)", "INSERT 0 2");
    EXPECT_RUN(c, "BEGIN; INSERT INTO t VALUES ('y', 1); COMMIT", "BEGIN\nINSERT 0 1\nERROR 23503");
    EXPECT(strstr(session_run(c, "INSERT INTO t VALUES ('x', NULL)"), "ERROR 23503") != NULL);
    session_fixture_close(&f);
}

TEST(create_table, a_query_or_another_table_gives_the_columns)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "CREATE TABLE a (n) AS SELECT i, 'x'::varchar(2) AS s FROM generate_series(1, 2) i",
               "SELECT 2");
    EXPECT_RUN(c, "SELECT n, s FROM a", "1|x\n2|x");
    EXPECT_RUN(c, "CREATE TABLE b AS TABLE a WITH NO DATA; SELECT count(*) FROM b",
               "CREATE TABLE AS\n0");
    EXPECT_RUN(c, "INSERT INTO b VALUES (1, 'xyz')", "ERROR 22001");
    PREPARE(
        c, "CREATE TABLE p (id int GENERATED BY DEFAULT AS IDENTITY (START 5) PRIMARY KEY, "
           "v int DEFAULT 3 CHECK (v > 0)); CREATE INDEX ON p (v DESC);"
           "CREATE TABLE t (first text, LIKE p INCLUDING ALL, last text); CREATE TABLE u (LIKE p)");
    EXPECT_STR(stored_texts(&f, "t"),
               "v = 3\np_v_check (v > 0)\nt_pkey\nt_v_idx USING btree (v DESC)");
    EXPECT_RUN(c, "INSERT INTO t DEFAULT VALUES RETURNING *", "NULL|5|3|NULL");
    EXPECT_STR(stored_texts(&f, "u"), "");
    EXPECT_RUN(c, "INSERT INTO u DEFAULT VALUES", "ERROR 23502");
    session_fixture_close(&f);
}

TEST(create_table, its_printed_form_adds_a_repeated_key_afterwards)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE a (id int PRIMARY KEY); ALTER TABLE a ADD UNIQUE (id)");
    EXPECT_CONTAINS(session_run(c, "SHOW CREATE TABLE a"),
                    "ALTER TABLE a ADD CONSTRAINT a_id_key UNIQUE (id)");
    session_fixture_close(&f);
}

TEST(create_table, a_tag_draws_from_a_sequence)
{
    static const char *const cases[][2] = {
        {"INSERT INTO a (v) VALUES (7), (8) RETURNING k", "1\n2"},
        {"INSERT INTO b (ts) VALUES (now()), (now()) RETURNING k, n", "1|1\n2|2"},
        {"INSERT INTO a VALUES (now(), 1, 9); SELECT sum(v) FROM a", "INSERT 0 1\n17"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE SEQUENCE s; CREATE TABLE a (ts timestamptz DEFAULT now(), "
               "k int DEFAULT nextval('s'), v int, PRIMARY KEY (ts, k));"
               "CREATE TABLE b (ts timestamptz, k int GENERATED ALWAYS AS IDENTITY, n serial TAG, "
               "PRIMARY KEY (ts, k))");
    EXPECT_CASES(c, cases);
    PREPARE(c, "ALTER TABLE b DROP n");
    EXPECT_CONTAINS(session_run(c, "SHOW CREATE TABLE b"), "RETENTIONS"); /* keeps it replacing */
    session_fixture_close(&f);
}

#define TAG_COMMENT "; SELECT col_description('r'::regclass, 2)"

TEST(create_table, the_comment_that_marks_a_tag_can_be_removed)
{
    static const char *const cases[][2] = {
        {"COMMENT ON COLUMN r.k IS NULL" TAG_COMMENT, "COMMENT\nNULL"},
        {"COMMENT ON COLUMN r.k IS 'tag (primary)'" TAG_COMMENT, "COMMENT\ntag (primary)"},
        {"COMMENT ON COLUMN r.k IS ''" TAG_COMMENT, "COMMENT\nNULL"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE r (ts timestamptz, k text, PRIMARY KEY (ts, k))");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
