/* SPDX-License-Identifier: Apache-2.0 */
/* ALTER TABLE at cluster version 3. */
#include "sql/test/tables_fixture.h"

static struct session_client *open_filled(struct session_fixture *f)
{
    struct session_client *c = session_fixture_open(f);
    PREPARE(c,
            "CREATE TABLE t (a int, b text); INSERT INTO t VALUES (1, 'x'), (2, 'y'), (2, NULL)");
    return c;
}

TEST(alter_table, a_new_column_gives_each_row_its_default)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE t ADD n int NOT NULL", "ERROR 23502"},
        {"ALTER TABLE t ADD n int DEFAULT 1 UNIQUE", "ERROR 23505"},
        {"ALTER TABLE t ADD n int DEFAULT 1 CHECK (n > a)", "ERROR 23514"},
        {"ALTER TABLE t ADD TAG n int", "ERROR 42809"},
        {"ALTER TABLE t ADD IF NOT EXISTS a int UNIQUE", "NOTICE 42701\nALTER TABLE"},
        {"ALTER TABLE t ADD c int NOT NULL DEFAULT 7, ADD id serial PRIMARY KEY, ADD e int, "
         "ADD r uuid DEFAULT gen_random_uuid() UNIQUE, ALTER c SET DEFAULT 8",
         "ALTER TABLE"},
        {"INSERT INTO t (a) VALUES (3); SELECT a, c, id, e FROM t ORDER BY id",
         "INSERT 0 1\n1|7|1|NULL\n2|7|2|NULL\n2|7|3|NULL\n3|8|4|NULL"},
    };
    struct session_fixture f;
    struct session_client *c = open_filled(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(alter_table, the_rows_are_rewritten_only_if_their_values_change)
{
    static const struct {
        const char *action;
        bool rewrites;
    } cases[] = {
        {"ADD n numeric(5, 2), ADD v varchar(3), ADD at timestamp(0)", false},
        {"ALTER a TYPE bigint USING a::bigint", false},
        {"ALTER n TYPE numeric(9, 2), ALTER v TYPE varchar(4), ALTER at TYPE timestamp", false},
        {"ALTER v TYPE text", false},
        {"ALTER v TYPE varchar(4)", true},
        {"ALTER n TYPE numeric(9, 3)", true},
        {"ALTER at TYPE timestamptz", true},
        {"ALTER a TYPE int", true},
        {"ALTER a TYPE bigint USING a + 1", true},
        {"ADD d int DEFAULT 1", true},
        {"DROP d, ALTER a SET NOT NULL, ADD CHECK (a > 0)", false},
    };
    struct session_fixture f;
    struct session_client *c = open_filled(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        uint64_t id = stored_table(&f, "t")->id;
        char *text = mem_format("ALTER TABLE t %s", cases[i].action);
        test_context("%s", text);
        EXPECT_RUN(c, text, "ALTER TABLE");
        EXPECT((stored_table(&f, "t")->id != id) == cases[i].rewrites);
        mem_free(text);
    }
    EXPECT_RUN(c, "SELECT sum(a), count(b) FROM t; DELETE FROM t", "8|2\nDELETE 3");
    uint64_t id = stored_table(&f, "t")->id;
    EXPECT_RUN(c, "ALTER TABLE t ADD d int NOT NULL, ADD e serial", "ALTER TABLE");
    EXPECT_UINT(stored_table(&f, "t")->id, id);
    session_fixture_close(&f);
}

TEST(alter_table, a_change_of_type_converts_all_rows_or_none)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE t ALTER b TYPE int", "ERROR 42804"},
        {"ALTER TABLE t ALTER b TYPE int USING b::int", "ERROR 22P02"},
        {"ALTER TABLE t ALTER b TYPE int USING (SELECT 1)", "ERROR 0A000"},
        {"ALTER TABLE t ALTER a TYPE int8, ALTER a TYPE int2", "ERROR 0A000"},
        {"ALTER TABLE t ALTER a TYPE text USING b, ALTER b TYPE int USING a", "ALTER TABLE"},
        {"TABLE t", "x|1\ny|2\nNULL|2"},
        {"ALTER TABLE t ALTER b SET DEFAULT 1, ADD CHECK (b > 0), ADD UNIQUE (a)", "ALTER TABLE"},
        {"ALTER TABLE t ALTER b TYPE bool USING b > 1", "ERROR 42804"},
        {"CREATE VIEW reader AS SELECT b FROM t", "CREATE VIEW"},
        {"ALTER TABLE t ALTER b TYPE bool USING b > 1", "ERROR 42804"},
        {"DROP VIEW reader", "DROP VIEW"},
        {"ALTER TABLE t ALTER b TYPE text", "ERROR 42883"},
        {"ALTER TABLE t ALTER b TYPE int USING b - 1", "ERROR 23514"},
        {"ALTER TABLE t ALTER a TYPE text USING 'same'", "ERROR 23505"},
        {"ALTER TABLE t ALTER a TYPE jsonb USING to_jsonb(a)", "ERROR 0A000"},
        {"TABLE t", "x|1\ny|2\nNULL|2"},
    };
    struct session_fixture f;
    struct session_client *c = open_filled(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(alter_table, a_change_of_type_keeps_the_foreign_keys_on_both_sides)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE p ALTER id TYPE text", "ERROR 42804"},
        {"ALTER TABLE p ALTER id TYPE float8", "ERROR 0A000"},
        {"ALTER TABLE p ALTER id TYPE int USING id + 1", "ERROR 23503"},
        {"ALTER TABLE t ALTER a TYPE int USING a + 1", "ERROR 23503"},
        {"ALTER TABLE p ALTER id TYPE smallint; ALTER TABLE t ALTER a TYPE bigint",
         "ALTER TABLE\nALTER TABLE"},
        {"DELETE FROM p WHERE id = 1", "ERROR 23503"},
        {"INSERT INTO t VALUES (3)", "ERROR 23503"},
    };
    struct session_fixture f;
    struct session_client *c = open_filled(&f);
    PREPARE(c, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1), (2);"
               "ALTER TABLE ONLY t ADD FOREIGN KEY (a) REFERENCES p");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(alter_table, a_new_constraint_holds_for_the_old_rows_unless_it_is_not_valid)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE t ADD PRIMARY KEY (a)", "ERROR 23505"},
        {"ALTER TABLE t ADD PRIMARY KEY (b)", "ERROR 23502"},
        {"ALTER TABLE t ALTER b SET NOT NULL", "ERROR 23502"},
        {"ALTER TABLE t ADD CHECK (a < 2)", "ERROR 23514"},
        {"ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES p", "ERROR 23503"},
        {"ALTER TABLE t ADD CONSTRAINT k FOREIGN KEY (a) REFERENCES p NOT VALID", "ALTER TABLE"},
        {"INSERT INTO t VALUES (3)", "ERROR 23503"},
        {"ALTER TABLE t VALIDATE CONSTRAINT k", "ERROR 23503"},
        {"DELETE FROM t WHERE a = 2; ALTER TABLE t VALIDATE CONSTRAINT k", "DELETE 2\nALTER TABLE"},
        {"ALTER TABLE t ALTER CONSTRAINT k INITIALLY DEFERRED", "ALTER TABLE"},
        {"INSERT INTO t VALUES (3, 'z'); INSERT INTO p VALUES (3)", "INSERT 0 1\nINSERT 0 1"},
        {"CREATE UNIQUE INDEX i ON t (b); ALTER TABLE t ADD CONSTRAINT j PRIMARY KEY USING INDEX i",
         "CREATE INDEX\nNOTICE 00000\nALTER TABLE"},
        {"INSERT INTO t VALUES (1)", "ERROR 23502"},
        {"ALTER TABLE t ALTER b DROP NOT NULL", "ERROR 42P16"},
        {"ALTER TABLE t ADD PRIMARY KEY (a)", "ERROR 42P16"},
        {"ALTER TABLE t VALIDATE CONSTRAINT j", "ERROR 42809"},
        {"ALTER TABLE t DROP CONSTRAINT i", "ERROR 42704"},
        {"ALTER TABLE t DROP CONSTRAINT j, DROP CONSTRAINT k, ALTER b DROP NOT NULL",
         "ALTER TABLE"},
        {"INSERT INTO t VALUES (9)", "INSERT 0 1"},
    };
    struct session_fixture f;
    struct session_client *c = open_filled(&f);
    PREPARE(c, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1)");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(alter_table, keys_can_be_validated_after_a_loss_of_data)
{
    struct session_fixture f;
    struct session_client *c = open_filled(&f);
    PREPARE(c, "CREATE UNIQUE INDEX i ON t (b); ALTER TABLE t ADD CONSTRAINT k UNIQUE (a, b)");
    struct table *t = (struct table *)(uintptr_t)stored_table(&f, "t");
    t->declared.constraints[0].is_unvalidated = t->declared.constraints[1].is_unvalidated = true;
    EXPECT_RUN(c, "ALTER TABLE t VALIDATE CONSTRAINT i, VALIDATE CONSTRAINT k", "ALTER TABLE");
    EXPECT(!stored_table(&f, "t")->declared.constraints[0].is_unvalidated);
    EXPECT(!stored_table(&f, "t")->declared.constraints[1].is_unvalidated);
    session_fixture_close(&f);
}

TEST(alter_table, an_identity_is_added_changed_and_dropped)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE t ALTER a ADD GENERATED ALWAYS AS IDENTITY", "ERROR 55000"},
        {"ALTER TABLE t ALTER a RESTART", "ERROR 55000"},
        {"ALTER TABLE t ALTER a ADD GENERATED BY DEFAULT AS IDENTITY (SEQUENCE NAME public.s "
         "START WITH 5 NO MINVALUE CACHE 1), ALTER a SET NOT NULL",
         "ALTER TABLE"},
        {"INSERT INTO t DEFAULT VALUES RETURNING a, currval('s')", "5|5"},
        {"ALTER TABLE t ALTER a SET DEFAULT 1", "ERROR 42601"},
        {"ALTER TABLE t ALTER a TYPE bigint, ALTER a SET GENERATED ALWAYS RESTART WITH 3000000000",
         "ALTER TABLE"},
        {"INSERT INTO t DEFAULT VALUES RETURNING a", "3000000000"},
        {"INSERT INTO t VALUES (1)", "ERROR 428C9"},
        {"ALTER TABLE t ALTER a DROP IDENTITY; SELECT to_regclass('s')", "ALTER TABLE\nNULL"},
        {"ALTER TABLE t ALTER a DROP IDENTITY IF EXISTS", "NOTICE 00000\nALTER TABLE"},
    };
    struct session_fixture f;
    struct session_client *c = open_filled(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(alter_table, a_rename_reaches_every_text_that_has_the_name)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(
        c,
        "CREATE TABLE t (abs serial PRIMARY KEY CHECK (abs(t.abs) < 9), b text CHECK (b <> 'abs'));"
        "CREATE INDEX i ON t (abs(abs), abs DESC) WHERE abs > 1;"
        "ALTER TABLE t RENAME abs TO \"Id\"; ALTER TABLE t RENAME TO u;"
        "ALTER TABLE u RENAME CONSTRAINT t_pkey TO k; ALTER TABLE t_abs_seq RENAME TO s");
    EXPECT_STR(stored_texts(&f, "u"), "Id = nextval('s'::regclass)\nt_abs_check (abs(\"Id\") < 9)\n"
                                      "t_b_check (b <> 'abs'::text)\nk\ni USING btree "
                                      "(abs(\"Id\"), \"Id\" DESC) WHERE (\"Id\" > 1)");
    EXPECT_RUN(c, "SELECT pg_get_serial_sequence('u', 'Id')", "public.s");
    EXPECT_RUN(c, "INSERT INTO u VALUES (9)", "ERROR 23514");
    EXPECT_RUN(c, "ALTER TABLE u RENAME TO k", "ERROR 42P07");
    EXPECT_RUN(c, "ALTER TABLE u RENAME b TO \"Id\"", "ERROR 42701");
    EXPECT_RUN(c, "ALTER TABLE u RENAME b TO c, ADD d int", "ERROR 42601");
    EXPECT_RUN(c, "ALTER TABLE s OWNER TO postgres", "NOTICE 00000\nALTER TABLE");
    session_fixture_close(&f);
}

TEST(alter_table, a_time_series_table_takes_the_new_forms_in_its_transaction)
{
    static const char *const cases[][2] = {
        {"BEGIN; ALTER TABLE m ADD kept int; ALTER TABLE m RENAME TO n; SELECT i FROM n; ROLLBACK",
         "BEGIN\nALTER TABLE\nALTER TABLE\n7\nWARNING 01000\nROLLBACK"},
        {"ALTER TABLE m ALTER i TYPE text; SELECT i || '!', kept FROM m", "ALTER TABLE\n7!|NULL"},
        {"ALTER TABLE m ALTER host TYPE varchar(1)", "ERROR 0A000"},
        {"ALTER TABLE m ADD UNIQUE (i)", "ERROR 0A000"},
        {"ALTER TABLE m ADD PRIMARY KEY (i)", "ERROR 42P16"},
        {"ALTER TABLE m DROP CONSTRAINT m_pkey", "ERROR 0A000"},
        {"ALTER TABLE m ADD u date NOT NULL DEFAULT '2020-01-02'", "NOTICE 00000\nALTER TABLE"},
        {"ALTER TABLE m DROP host", "ERROR 42P16"},
        {"ALTER TABLE m DROP kept, ADD PRIMARY TAG site text DEFAULT 'x', SET RETENTIONS = 100y",
         "ALTER TABLE"},
        {"SELECT host, site, u FROM m; SHOW RETENTIONS ON TABLE m", "a|x|2020-01-02\nm|36500d"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "INSERT INTO m (time, host, rack, i) VALUES (now(), 'a', 1, 7)");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(alter_table, what_would_go_unenforced_is_refused)
{
    static const char *const actions[] = {
        "ENABLE ROW LEVEL SECURITY", "DISABLE TRIGGER log",        "INHERIT m",
        "SET SCHEMA other",          "ATTACH PARTITION m DEFAULT", "ADD EXCLUDE (a WITH =)",
        "ADD UNIQUE (b) DEFERRABLE",
    };
    struct session_fixture f;
    struct session_client *c = open_filled(&f);
    for (size_t i = 0; i < SQL_COUNT(actions); i++) {
        char *text = mem_format("ALTER TABLE t %s", actions[i]);
        test_context("%s", text);
        EXPECT_RUN(c, text, "ERROR 0A000");
        EXPECT(c->hint[0] != 0);
        mem_free(text);
    }
    session_fixture_close(&f);
}
