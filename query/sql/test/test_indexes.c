/* SPDX-License-Identifier: Apache-2.0 */
/* The statements on indexes, and COMMENT ON. */
#include "sql/test/tables_fixture.h"

static enum constraint_kind kind_of(struct session_fixture *f, const char *table, const char *name)
{
    const struct constraint *k = declarations_constraint_named(stored_table(f, table), name);
    REQUIRE(k != NULL);
    return k->kind;
}

TEST(indexes, only_plain_columns_of_an_ordinary_table_make_an_index_for_lookups)
{
    static const struct {
        const char *body;
        enum constraint_kind kind;
    } cases[] = {
        {"(a)", CONSTRAINT_INDEX},
        {"USING hash (b)", CONSTRAINT_INDEX},
        {"(b varchar_pattern_ops, a DESC NULLS LAST) WITH (fillfactor = 50)", CONSTRAINT_INDEX},
        {"(lower(b))", CONSTRAINT_RECORDED_INDEX},
        {"(a) WHERE a > 0", CONSTRAINT_RECORDED_INDEX},
        {"(j)", CONSTRAINT_RECORDED_INDEX},
        {"USING gin (j jsonb_path_ops)", CONSTRAINT_RECORDED_INDEX},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (a int, b varchar(9), j jsonb)");
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char *text = mem_format("CREATE INDEX i ON ONLY t %s", cases[i].body);
        test_context("%s", text);
        EXPECT_RUN(c, text,
                   cases[i].kind == CONSTRAINT_INDEX ? "CREATE INDEX"
                                                     : "NOTICE 00000\nCREATE INDEX");
        EXPECT_UINT(kind_of(&f, "t", "i"), cases[i].kind);
        EXPECT_RUN(c, "DROP INDEX CONCURRENTLY i", "DROP INDEX");
        mem_free(text);
    }
    PREPARE(c, "CREATE INDEX i ON t (a); ALTER TABLE t ALTER a TYPE numeric");
    EXPECT_UINT(kind_of(&f, "t", "i"), CONSTRAINT_RECORDED_INDEX);
    session_fixture_close(&f);
}

TEST(indexes, a_time_series_table_with_an_index_or_a_comment_still_takes_plain_writes)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CREATE INDEX k ON m (i, time DESC); COMMENT ON COLUMN m.i IS 'tag'",
               "NOTICE 00000\nCREATE INDEX\nCOMMENT");
    EXPECT(!stored_table(&f, "m")->declared.needs_sql);
    EXPECT_RUN(c, "ALTER TABLE m RENAME i TO n", "ALTER TABLE");
    EXPECT_STR(stored_texts(&f, "m"), "k USING btree (n, \"time\" DESC)");
    EXPECT_RUN(c, "ALTER TABLE m DROP n", "ALTER TABLE");
    EXPECT_STR(stored_texts(&f, "m"), "");
    session_fixture_close(&f);
}

TEST(indexes, a_unique_index_is_enforced_or_refused)
{
    static const char *const cases[][2] = {
        {"CREATE UNIQUE INDEX ON t (a)", "ERROR 23505"},
        {"CREATE UNIQUE INDEX ON t (lower(b))", "ERROR 0A000"},
        {"CREATE UNIQUE INDEX ON t (b) NULLS NOT DISTINCT", "ERROR 0A000"},
        {"CREATE UNIQUE INDEX ON m (time, host)", "ERROR 0A000"},
        {"CREATE INDEX ON t ((random()))", "ERROR 42P17"},
        {"CREATE INDEX ON t (nope)", "ERROR 42703"},
        {"CREATE INDEX ON t USING nope (a)", "ERROR 42704"},
        {"CREATE INDEX m ON t (a)", "ERROR 42P07"},
        {"BEGIN; CREATE INDEX CONCURRENTLY ON t (a)", "BEGIN\nERROR 25001"},
        {"ROLLBACK; CREATE UNIQUE INDEX CONCURRENTLY i ON t (b DESC)", "ROLLBACK\nCREATE INDEX"},
        {"CREATE INDEX IF NOT EXISTS i ON t (a)", "NOTICE 42P07\nCREATE INDEX"},
        {"ALTER INDEX i RENAME TO j; REINDEX INDEX j", "ALTER INDEX\nNOTICE 00000\nREINDEX"},
        {"INSERT INTO t VALUES (2, 'x')", "ERROR 23505"},
        {"DROP INDEX j; INSERT INTO t VALUES (2, 'x')", "DROP INDEX\nINSERT 0 1"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (a int, b text); INSERT INTO t VALUES (1, 'x'), (1, 'y')");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(indexes, a_table_has_a_limited_number_of_them)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    struct buf text = {0};
    buf_printf(&text, "CREATE TABLE t (a int");
    for (size_t i = 0; i < TABLE_CONSTRAINTS_MAX; i++) {
        buf_printf(&text, " CONSTRAINT k%zu CHECK (a > 0)", i);
    }
    buf_printf(&text, ")%c", 0);
    EXPECT_RUN(c, (const char *)text.data, "CREATE TABLE");
    EXPECT_RUN(c, "CREATE INDEX ON t (a)", "ERROR 54000");
    buf_deinit(&text);
    session_fixture_close(&f);
}

TEST(indexes, comments_are_stored_with_their_objects)
{
    static const char *const cases[][2] = {
        {"COMMENT ON COLUMN t.nope IS 'x'", "ERROR 42703"},
        {"COMMENT ON CONSTRAINT i ON t IS 'x'", "ERROR 42704"},
        {"COMMENT ON INDEX nope IS 'x'", "ERROR 42P01"},
        {"COMMENT ON FUNCTION now() IS 'x'", "ERROR 0A000"},
        {"COMMENT ON SCHEMA public IS 'x'", "NOTICE 00000\nCOMMENT"},
        {"COMMENT ON TABLE t IS NULL", "COMMENT"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (a serial CHECK (a > 0)); CREATE INDEX i ON t (a);"
               "COMMENT ON TABLE t IS '1'; COMMENT ON COLUMN d.public.t.a IS '2';"
               "COMMENT ON CONSTRAINT t_a_check ON t IS '3'; COMMENT ON INDEX i IS '4';"
               "COMMENT ON SEQUENCE t_a_seq IS '5'; ALTER TABLE t ALTER a TYPE int2");
    const struct table *t = stored_table(&f, "t");
    EXPECT_STR(t->declared.comment, "1");
    EXPECT_STR(table_declared_field(t, (struct declared_index){0}).declared->comment, "2");
    EXPECT_STR(t->declared.constraints[0].comment, "3");
    EXPECT_STR(t->declared.constraints[1].comment, "4");
    EXPECT_STR(stored_table(&f, "t_a_seq")->declared.comment, "5");
    EXPECT_CASES(c, cases);
    EXPECT(stored_table(&f, "t")->declared.comment == NULL);
    session_fixture_close(&f);
}

TEST(indexes, an_index_can_have_the_name_of_a_foreign_key_or_a_check)
{
    static const char *const cases[][2] = {
        {"CREATE UNIQUE INDEX link ON leaf (root)", "ERROR 23505"},
        {"CREATE INDEX link ON leaf (root)", "CREATE INDEX"},
        {"CREATE INDEX link ON leaf (n)", "ERROR 42P07"},
        {"ALTER TABLE leaf ADD CONSTRAINT link CHECK (n > 0)", "ERROR 42710"},
        {"CREATE UNIQUE INDEX small ON leaf (n)", "CREATE INDEX"},
        {"ALTER TABLE leaf ADD CONSTRAINT small CHECK (n < 2)", "ERROR 23514"},
        {"ALTER TABLE leaf ADD CONSTRAINT small CHECK (n < 9)", "ALTER TABLE"},
        {"ALTER TABLE leaf ADD UNIQUE USING INDEX small", "ERROR 42710"},
        {"SELECT pg_get_indexdef('link'::regclass)",
         "CREATE INDEX link ON public.leaf USING btree (root)"},
        {"DROP INDEX link; INSERT INTO leaf VALUES (5, 3)", "DROP INDEX\nERROR 23503"},
        {"ALTER TABLE leaf DROP CONSTRAINT small; INSERT INTO leaf VALUES (1, 10)",
         "ALTER TABLE\nINSERT 0 1"},
        {"INSERT INTO leaf VALUES (1, 10)", "ERROR 23505"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE root (id int PRIMARY KEY); INSERT INTO root VALUES (1);"
               "CREATE TABLE leaf (root int CONSTRAINT link REFERENCES root, n int);"
               "INSERT INTO leaf VALUES (1, 1), (1, 2)");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(indexes, find_padded_keys_in_a_list_of_varchars)
{
    static const char *const cases[][2] = {
        {"SELECT count(*) FROM stations WHERE code IN ('AMS  '::varchar, 'BER '::varchar)", "2"},
        {"EXECUTE keep('AMS  ', 'BER  ')", "DELETE 1"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE stations (code char(5) PRIMARY KEY); INSERT INTO stations VALUES "
               "('AMS'), ('BER'), ('OSL')");
    PREPARE(c,
            "PREPARE keep (varchar, varchar) AS DELETE FROM stations WHERE code NOT IN ($1, $2)");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
