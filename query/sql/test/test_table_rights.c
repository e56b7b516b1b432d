/* SPDX-License-Identifier: Apache-2.0 */
/* The rights that the statements of sql/tables/ need, for a user with grants on single tables. */
#include "sql/test/access_fixture.h"
#include "sql/test/tables_fixture.h"

static void open_with_grant(struct access_fixture *f, const char *grant)
{
    access_fixture_open(f);
    PREPARE(&f->root, "CREATE TABLE p (id serial PRIMARY KEY, v int); CREATE SEQUENCE s;"
                      "CREATE TABLE child (p int REFERENCES p); CREATE TABLE alone (id serial)");
    PREPARE(&f->root, grant);
}

TEST(table_rights, the_right_to_insert_covers_the_sequences_that_the_table_owns)
{
    static const char *const cases[][2] = {
        {"INSERT INTO p (v) VALUES (1); SELECT lastval()", "INSERT 0 1\n1"},
        {"SELECT nextval('p_id_seq'), currval(pg_get_serial_sequence('p', 'id'))", "2|2"},
        {"SELECT setval('p_id_seq', 9)", "ERROR 42501"},
        {"SELECT last_value FROM p_id_seq", "ERROR 42501"},
        {"ALTER SEQUENCE p_id_seq RESTART", "ERROR 42501"},
        {"CREATE INDEX ON p (v)", "ERROR 42501"},
        {"DROP INDEX IF EXISTS nope", "ERROR 42501"},
    };
    struct access_fixture f;
    open_with_grant(&f, "GRANT INSERT ON p TO ann");
    EXPECT_CASES(&f.ann, cases);
    char *text =
        mem_format("SELECT nextval(%s)", session_run(&f.root, "SELECT 's'::regclass::oid"));
    EXPECT_RUN(&f.ann, text, "ERROR 42501");
    mem_free(text);
    access_fixture_close(&f);
}

TEST(table_rights, all_rights_on_a_table_cover_its_parts_but_no_other_table)
{
    static const char *const cases[][2] = {
        {"INSERT INTO p DEFAULT VALUES; ALTER TABLE p ADD n serial", "INSERT 0 1\nALTER TABLE"},
        {"CREATE INDEX i ON p (n); DROP INDEX i", "CREATE INDEX\nDROP INDEX"},
        {"ALTER SEQUENCE p_n_seq INCREMENT 2", "ALTER SEQUENCE"},
        {"SELECT setval('p_n_seq', 9); SELECT last_value FROM p_n_seq", "9\n9"},
        {"ALTER TABLE p ALTER id TYPE int2", "ALTER TABLE"},
        {"ALTER TABLE p ADD FOREIGN KEY (v) REFERENCES alone (id)", "ERROR 42501"},
        {"ALTER TABLE p RENAME TO q", "ERROR 42501"},
        {"TRUNCATE p CASCADE", "ERROR 42501"},
        {"DROP TABLE p", "ERROR 2BP01"},
    };
    struct access_fixture f;
    open_with_grant(&f, "GRANT ALL ON p TO ann");
    EXPECT_CASES(&f.ann, cases);
    EXPECT(strstr(f.ann.hint, "child") == NULL);
    EXPECT_RUN(&f.root, "ALTER TABLE p RENAME TO q", "ALTER TABLE");
    EXPECT_RUN(&f.ann, "DROP TABLE q CASCADE", "NOTICE 00000\nDROP TABLE");
    access_fixture_close(&f);
}

TEST(table_rights, the_right_to_delete_truncates_unless_a_definition_changes)
{
    static const char *const cases[][2] = {
        {"TRUNCATE alone, child", "TRUNCATE TABLE"},
        {"TRUNCATE p, child", "ERROR 42501"},
        {"TRUNCATE alone RESTART IDENTITY", "ERROR 42501"},
    };
    struct access_fixture f;
    open_with_grant(&f, "GRANT DELETE ON DATABASE d TO ann");
    EXPECT_CASES(&f.ann, cases);
    access_fixture_close(&f);
}

TEST(table_rights, a_sequence_has_grants_of_its_own)
{
    struct access_fixture f;
    open_with_grant(&f, "GRANT USAGE ON SEQUENCE s TO ann");
    EXPECT_RUN(&f.ann, "SELECT nextval('s'), has_sequence_privilege('s', 'USAGE')", "1|t");
    EXPECT_RUN(&f.ann, "SELECT setval('s', 5)", "ERROR 42501");
    EXPECT_CONTAINS(f.ann.message, "permission denied for sequence d.s");
    PREPARE(&f.root, "REVOKE ALL ON SEQUENCE s FROM ann");
    EXPECT_RUN(&f.ann, "SELECT nextval('s')", "ERROR 42P01");
    access_fixture_close(&f);
}

TEST(table_rights, all_rights_on_a_table_admit_the_restart_of_its_sequences)
{
    struct access_fixture f;
    open_with_grant(&f, "GRANT ALL ON alone TO ann");
    PREPARE(&f.ann, "INSERT INTO alone DEFAULT VALUES");
    PREPARE(&f.ann, "ALTER SEQUENCE alone_id_seq INCREMENT 2");
    PREPARE(&f.ann, "TRUNCATE alone RESTART IDENTITY");
    EXPECT_RUN(&f.ann, "INSERT INTO alone VALUES (DEFAULT), (DEFAULT) RETURNING id", "1\n3");
    access_fixture_close(&f);
}
