/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

TEST(sql_statement_kind, statements_of_other_systems_are_unsupported_and_not_misspelled)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "SELECT 1; create trigger t after insert on m execute function f()",
               "ERROR 0A000");
    EXPECT_STR(c->message, "CREATE TRIGGER is not supported");
    EXPECT_CONTAINS(c->hint, "application");
    EXPECT_UINT(c->position, 11);
    EXPECT_RUN(c, "NOTIFY x", "ERROR 0A000");
    EXPECT_RUN(c, "CREATE", "ERROR 42601");
    EXPECT_RUN(c, "FROB m", "ERROR 42601");
    EXPECT_RUN(c, "DISCARD ALL please", "ERROR 42601");
    session_fixture_close(&f);
}

TEST(sql_statement_kind, what_tidemark_will_not_have_is_refused_with_an_alternative)
{
    static const char *const cases[][2] = {
        {"SELECT to_tsvector('english', 'a')", "ILIKE"},
        {"SELECT 'a'::text @@ 'b'::text", "ILIKE"},
        {"SELECT 'a'::tsquery", "ILIKE"},
        {"SELECT to_tsvector('english'::regconfig, 'a')", "ILIKE"},
        {"CREATE TABLE t (words tsvector)", "ILIKE"},
        {"CREATE TEXT SEARCH CONFIGURATION c (COPY = english)", "ILIKE"},
        {"CREATE EXTENSION pg_trgm", "ILIKE"},
        {"CREATE SCHEMA s", "database"},
        {"DROP SCHEMA public CASCADE", "database"},
        {"ALTER SCHEMA public RENAME TO s", "database"},
        {"CREATE TABLE s.t (a int)", "database"},
        {"CREATE VIEW s.t AS SELECT 1", "database"},
        {"ALTER TABLE m SET SCHEMA s", "database"},
        {"SELECT * FROM iot.readings", "database"},
        {"SELECT s.f()", "built in"},
        {"CREATE OR REPLACE FUNCTION f() RETURNS int AS 'SELECT 1' LANGUAGE sql", "application"},
        {"DROP FUNCTION f()", "application"},
        {"CALL p()", "application"},
        {"CREATE EVENT TRIGGER t ON sql_drop EXECUTE FUNCTION f()", "application"},
        {"DROP TRIGGER t ON m", "application"},
        {"ALTER TABLE m ENABLE TRIGGER t", "no triggers"},
        {"DO $$ BEGIN END $$", "application"},
        {"CREATE TABLE t (a int) PARTITION BY RANGE (a)", "time-series table"},
        {"CREATE TABLE t PARTITION OF m DEFAULT", "time-series table"},
        {"ALTER TABLE m DETACH PARTITION t", "time-series table"},
        {"CREATE EXTENSION pg_partman", "time-series table"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        test_context("%s", cases[i][0]);
        EXPECT_CONTAINS(session_run(c, cases[i][0]), "ERROR");
        EXPECT_CONTAINS(c->hint, cases[i][1]);
    }
    session_fixture_close(&f);
}
