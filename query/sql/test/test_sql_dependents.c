/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/tables/sql_dependents.h"

#include "sql/test/tables_fixture.h"

static struct session_client *open_family(struct session_fixture *f)
{
    struct session_client *c = session_fixture_open(f);
    PREPARE(c,
            "CREATE TABLE p (id serial PRIMARY KEY, code int, n int GENERATED ALWAYS AS IDENTITY);"
            "CREATE UNIQUE INDEX codes ON p (code);"
            "CREATE TABLE t (p int REFERENCES p, code int REFERENCES p (code), "
            "next int DEFAULT nextval('p_id_seq'), CHECK (p < code))");
    return c;
}

TEST(sql_dependents, what_others_depend_on_is_not_dropped_without_cascade)
{
    static const char *const cases[][2] = {
        {"DROP TABLE p", "ERROR 2BP01"},
        {"DROP TABLE p RESTRICT", "ERROR 2BP01"},
        {"DROP INDEX codes", "ERROR 2BP01"},
        {"DROP INDEX p_pkey CASCADE", "ERROR 2BP01"},
        {"DROP SEQUENCE p_id_seq", "ERROR 2BP01"},
        {"DROP SEQUENCE p_n_seq CASCADE", "ERROR 2BP01"},
        {"ALTER TABLE p DROP code", "ERROR 2BP01"},
        {"ALTER TABLE p DROP CONSTRAINT p_pkey", "ERROR 2BP01"},
        {"DROP TABLE p, t, p", "DROP TABLE"},
        {"SELECT to_regclass('p_id_seq'), to_regclass('p_n_seq')", "NULL|NULL"},
    };
    struct session_fixture f;
    struct session_client *c = open_family(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(sql_dependents, cascade_drops_the_keys_and_defaults_but_not_their_tables)
{
    struct session_fixture f;
    struct session_client *c = open_family(&f);
    EXPECT_RUN(c, "ALTER TABLE p DROP code CASCADE", "NOTICE 00000\nALTER TABLE");
    EXPECT_STR(c->message, "drop cascades to constraint t_code_fkey on table t");
    EXPECT_RUN(c, "DROP TABLE p CASCADE", "NOTICE 00000\nDROP TABLE");
    EXPECT_STR(c->message, "drop cascades to 2 other objects");
    EXPECT_STR(stored_texts(&f, "t"), "t_check (p < code)");
    EXPECT_RUN(c, "INSERT INTO t VALUES (1, 2) RETURNING *", "1|2|NULL");
    session_fixture_close(&f);
}

TEST(sql_dependents, a_column_takes_its_constraints_and_its_sequence_with_it)
{
    struct session_fixture f;
    struct session_client *c = open_family(&f);
    uint32_t version = stored_table(&f, "p")->version;
    EXPECT_RUN(c, "ALTER TABLE t DROP code, DROP next", "ALTER TABLE");
    EXPECT_STR(stored_texts(&f, "t"), "t_p_fkey");
    EXPECT_UINT(stored_table(&f, "p")->version, version + 1);
    EXPECT_RUN(c, "DROP TABLE t", "DROP TABLE");
    EXPECT_UINT(stored_table(&f, "p")->version, version + 2);
    EXPECT_RUN(c, "ALTER TABLE p DROP id, DROP n", "ALTER TABLE");
    EXPECT_STR(stored_texts(&f, "p"), "codes");
    EXPECT_RUN(c, "SELECT to_regclass('p_id_seq'), to_regclass('p_n_seq')", "NULL|NULL");
    session_fixture_close(&f);
}

TEST(sql_dependents, a_database_takes_everything_with_it)
{
    struct session_fixture f;
    struct session_client *c = open_family(&f);
    EXPECT_RUN(c, "DROP DATABASE d", "ERROR 2BP01");
    EXPECT_RUN(c, "DROP DATABASE d CASCADE", "DROP DATABASE");
    struct catalog *catalog = tsdb_catalog(f.node.store.db);
    EXPECT_UINT(catalog_table_count(catalog), 0);
    catalog_unref(catalog);
    session_fixture_close(&f);
}
