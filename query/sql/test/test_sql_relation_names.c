/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/tables/sql_relation_names.h"

#include "sql/test/tables_fixture.h"

TEST(sql_relation_names, a_statement_refuses_a_relation_of_another_kind)
{
    static const char *const cases[][2] = {
        {"DROP TABLE s", "ERROR 42809"},
        {"DROP TABLE IF EXISTS i", "ERROR 42809"},
        {"DROP INDEX t", "ERROR 42809"},
        {"DROP SEQUENCE t", "ERROR 42809"},
        {"TRUNCATE s", "ERROR 42809"},
        {"ALTER TABLE s ADD b int", "ERROR 42809"},
        {"ALTER SEQUENCE t RESTART", "ERROR 42809"},
        {"CREATE INDEX ON s (last_value)", "ERROR 42809"},
        {"COMMENT ON TABLE i IS 'x'", "ERROR 42809"},
        {"REINDEX INDEX t", "ERROR 42809"},
        {"INSERT INTO s VALUES (1, 1, true)", "ERROR 42809"},
        {"UPDATE s SET last_value = 1", "ERROR 42809"},
        {"DELETE FROM s", "ERROR 42809"},
        {"SELECT nextval('t')", "ERROR 42809"},
        {"COPY s FROM STDIN", "ERROR 42809"},
        {"SHOW RETENTIONS ON TABLE s", "ERROR 42809"},
        {"ANALYZE s, i", "WARNING 01000\nWARNING 01000\nANALYZE"},
        {"DROP TABLE pg_class", "ERROR 42501"},
        {"DROP INDEX m_pkey", "ERROR 0A000"},
        {"DROP INDEX nope", "ERROR 42704"},
        {"DROP SEQUENCE nope", "ERROR 42P01"},
        {"DROP INDEX IF EXISTS nope", "NOTICE 00000\nDROP INDEX"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (a int); CREATE INDEX i ON t (a); CREATE SEQUENCE s");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

#define TEN "abcdefghij"

TEST(sql_relation_names, a_chosen_name_is_free_and_has_at_most_63_bytes)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(
        c,
        "CREATE SEQUENCE t_a_seq; CREATE TABLE t_pkey (a int CONSTRAINT t_a_check CHECK (a > 0));"
        "CREATE TABLE t (a serial PRIMARY KEY CHECK (a > 0)); CREATE INDEX ON t (a, a);"
        "CREATE INDEX ON t (abs(a), (a + 1))");
    EXPECT_STR(stored_texts(&f, "t"),
               "a = nextval('t_a_seq1'::regclass)\nt_a_check1 (a > 0)\nt_pkey1\n"
               "t_a_a1_idx\nt_abs_expr_idx USING btree (abs(a), ((a + 1)))");
    PREPARE(c, "CREATE TABLE " TEN TEN TEN TEN " (" TEN TEN "abcdefgh°°° int UNIQUE)");
    EXPECT_STR(stored_texts(&f, TEN TEN TEN TEN), TEN TEN "abcdefghi_" TEN TEN "abcdefgh_key");
    session_fixture_close(&f);
}

TEST(sql_relation_names, the_default_database_is_created_for_its_first_relation)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CREATE TABLE defaultdb.t (a serial); INSERT INTO defaultdb.t DEFAULT VALUES",
               "CREATE TABLE\nINSERT 0 1");
    EXPECT_RUN(c, "CREATE SEQUENCE nope.s", "ERROR 3D000");
    EXPECT_RUN(c, "CREATE SEQUENCE pg_catalog.s", "ERROR 42501");
    session_fixture_close(&f);
}
