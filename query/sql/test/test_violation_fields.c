/* SPDX-License-Identifier: Apache-2.0 */
/* The names that the error of a violated constraint carries for programs. */
#include "sql/test/tables_fixture.h"

/* Each case is a text, and then SQLSTATE, schema, table, column and constraint. */
static void expect_violations(struct session_client *c, const char *const (*cases)[2], size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const char *error = strstr(session_run(c, cases[i][0]), "ERROR ");
        const struct sql_violation *v = &c->violation;
        char got[sizeof *v + 16];
        test_context("%s", cases[i][0]);
        (void)snprintf(got, sizeof got, "%.5s %s|%s|%s|%s", error != NULL ? error + 6 : "none",
                       v->schema, v->table, v->column, v->constraint);
        EXPECT_STR(got, cases[i][1]);
    }
}

TEST(violation_fields, every_kind_of_table_names_its_table_column_and_constraint)
{
    static const char *const kinds[] = {
        ")", ") WITH (tsdb.hypertable, tsdb.partition_column = 'ts')", ", PRIMARY KEY (ts))"};
    static const char *const cases[][2] = {
        {"INSERT INTO t VALUES (now(), NULL, 1)", "23502 public|t|v|"},
        {"INSERT INTO t (ts) VALUES (now())", "23502 public|t|v|"},
        {"UPDATE t SET v = NULL", "23502 public|t|v|"},
        {"ALTER TABLE t ALTER w SET NOT NULL", "23502 public|t|w|"},
        {"ALTER TABLE t ADD x int NOT NULL", "23502 public|t|x|"},
        {"INSERT INTO t VALUES (now(), -1, 1)", "23514 public|t||t_v_check"},
        {"ALTER TABLE t ADD CONSTRAINT big CHECK (v > 5)", "23514 public|t||big"},
        {"INSERT INTO t VALUES (now(), 1, 2)", "23503 public|t||t_p_fkey"},
        {"BEGIN; SET CONSTRAINTS ALL DEFERRED; INSERT INTO t VALUES (now(), 1, 2); COMMIT",
         "23503 public|t||t_p_fkey"},
        {"DELETE FROM parent", "23503 public|t||t_p_fkey"},
        {"SELECT 1 / 0", "22012 |||"},
    };
    for (size_t i = 0; i < SQL_COUNT(kinds); i++) {
        struct session_fixture f;
        struct session_client *c = session_fixture_open(&f);
        char text[256];
        (void)snprintf(text, sizeof text,
                       "CREATE TABLE t (ts timestamptz NOT NULL, v int NOT NULL CHECK (v > 0), p "
                       "int REFERENCES parent DEFERRABLE, w int%s",
                       kinds[i]);
        PREPARE(c, "CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1)");
        PREPARE(c, text);
        PREPARE(c, "INSERT INTO t VALUES ('2024-01-01', 1, 1)");
        expect_violations(c, cases, SQL_COUNT(cases));
        session_fixture_close(&f);
    }
}

#define LONG_NAME "a_name_that_is_longer_than_the_sixty_three_bytes_of_a_name_in_postgresql"

TEST(violation_fields, a_duplicate_names_its_key_in_full)
{
    static const char *const cases[][2] = {
        {"INSERT INTO o VALUES (1, 1)", "23505 public|o||" LONG_NAME},
        {"CREATE UNIQUE INDEX i ON o (v)", "23505 public|o||i"},
        {"INSERT INTO h VALUES (now()), (now())", "23505 public|h||h_pkey"},
        {"INSERT INTO m (time, rack) VALUES (1, 1)", "23502 public|m|host|"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE o (id int CONSTRAINT " LONG_NAME
               " UNIQUE, v int); INSERT INTO o VALUES (1, 1), (2, 1)");
    PREPARE(c, "CREATE TABLE h (ts timestamptz PRIMARY KEY) WITH (tsdb.hypertable, "
               "tsdb.partition_column = 'ts')");
    expect_violations(c, cases, SQL_COUNT(cases));
    session_fixture_close(&f);
}
