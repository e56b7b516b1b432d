/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/tables/sql_expression_text.h"

#include "sql/test/tables_fixture.h"

static void expect_stored(struct session_fixture *f, const char *format, const char *written,
                          const char *want)
{
    char *text = mem_format("ALTER TABLE t %s (%s)", format, written);
    test_context("%s", text);
    EXPECT_RUN(&f->client, text, "ALTER TABLE");
    EXPECT_STR(stored_texts(f, "t"), want);
    mem_free(text);
}

TEST(sql_expression_text, a_check_means_the_same_in_every_session_and_is_stored_again_unchanged)
{
    static const char *const cases[][2] = {
        {"((t.a > 0)) -- note\n", "(a > 0)"},
        {"(a) < /* x */ (public.t.\"a\" + 1)", "(a < (a + 1))"},
        {"\"B c\" IN ('x', E'it\\'s')", "(\"B c\" IN ('x'::text, 'it''s'::text))"},
        {"not'true'or a='5'", "(NOT true OR a = 5)"},
        {"ts > '01/02/2025 09:00'", "(ts > '2025-02-01 00:00:00+00'::timestamp with time zone)"},
        {"ts < timestamptz 'now'", "(ts < '2024-01-02 03:04:05+00'::timestamp with time zone)"},
        {"ts::date <> 'today'::date", "(ts::date <> '2024-01-02'::date)"},
        {"ts + '-1 2:00' < ts + INTERVAL '5' MINUTE",
         "((ts + '-1 days -02:00:00'::interval) < (ts + '00:05:00'::interval))"},
        {"extract('year' FROM ts) > 0", "(EXTRACT(year FROM ts) > 0)"},
        {"a - (a - 1) * -(-a) > -1", "((a - (a - 1) * (- (- a))) > -1)"},
        {"(-1)::text <> (a + 1)::text", "((-1)::text <> (a + 1)::text)"},
        {"(a IS NULL) = (a > 0 AND (a < 5 OR a > 9))",
         "((a IS NULL) = (a > 0 AND (a < 5 OR a > 9)))"},
        {"a NOT BETWEEN 1 AND 2.5 AND a NOT IN (7, NULL)",
         "(NOT a BETWEEN 1 AND 2.5 AND NOT a IN (7, NULL))"},
        {"\"B c\" LIKE 'a!%' ESCAPE '!'", "(\"B c\" ~~ like_escape('a!%'::text, '!'::text))"},
        {"(ts AT TIME ZONE 'UTC')::date > '2020-01-01'",
         "(timezone('UTC'::text, ts)::date > '2020-01-01'::date)"},
        {"CASE a WHEN 1 THEN 'yes' ELSE a < 1e3 END",
         "\nCASE a\n    WHEN 1 THEN true\n    ELSE a < 1e3\nEND"},
        {"fixed <> 'ab'", "(fixed <> 'ab'::bpchar)"},
        {"starts_with(\"B c\", 'x')", "starts_with(\"B c\", 'x'::text)"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (a int, \"B c\" text, ts timestamptz, fixed char(3))");
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char *want = mem_format("k %s", cases[i][1]);
        PREPARE(
            c,
            "SET TimeZone = 'Asia/Tokyo'; SET DateStyle = DMY; SET IntervalStyle = sql_standard");
        expect_stored(&f, "ADD CONSTRAINT k CHECK", cases[i][0], want);
        PREPARE(c, "RESET ALL; ALTER TABLE t DROP CONSTRAINT k");
        expect_stored(&f, "ADD CONSTRAINT k CHECK", cases[i][1], want);
        PREPARE(c, "ALTER TABLE t DROP CONSTRAINT k");
        mem_free(want);
    }
    session_fixture_close(&f);
}

TEST(sql_expression_text, a_default_follows_its_sequence_into_other_sessions_and_names)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE SEQUENCE s; CREATE TABLE t (a text); CREATE DATABASE e");
    expect_stored(&f, "ALTER a SET DEFAULT", "'s' || nextval('public.S')",
                  "a = ('s'::text || nextval('s'::regclass))");
    PREPARE(c, "ALTER SEQUENCE s RENAME TO \"it's\"");
    EXPECT_STR(stored_texts(&f, "t"), "a = ('s'::text || nextval('\"it''s\"'::regclass))");
    PREPARE(c, "USE e; CREATE SEQUENCE \"it's\" START 100");
    EXPECT_RUN(c, "INSERT INTO d.t DEFAULT VALUES RETURNING a", "s1");
    session_fixture_close(&f);
}

TEST(sql_expression_text, what_cannot_be_stored_is_refused)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE t ADD CHECK (a IN (SELECT 1))", "ERROR 0A000"},
        {"ALTER TABLE t ADD CHECK (sum(a) > 0)", "ERROR 42803"},
        {"ALTER TABLE t ADD CHECK (rank() OVER () > 0)", "ERROR 42P20"},
        {"ALTER TABLE t ADD CHECK (generate_series(1, a) > 0)", "ERROR 0A000"},
        {"ALTER TABLE t ADD CHECK (a > $1)", "ERROR 42P02"},
        {"ALTER TABLE t ADD CHECK (t IS NOT NULL)", "ERROR 0A000"},
        {"ALTER TABLE t ADD CHECK (ctid > 0)", "ERROR 42703"},
        {"ALTER TABLE t ADD CHECK (u.a > 0)", "ERROR 42P01"},
        {"ALTER TABLE t ADD CHECK (a < nextval('s'))", "ERROR 0A000"},
        {"ALTER TABLE t ALTER a SET DEFAULT a + 1", "ERROR 0A000"},
        {"ALTER TABLE t ALTER a SET DEFAULT (SELECT 1)", "ERROR 0A000"},
        {"ALTER TABLE t ALTER a SET DEFAULT nextval('s') + nextval('z')", "ERROR 0A000"},
        {"ALTER TABLE t ALTER a SET DEFAULT nextval('nope')", "ERROR 42P01"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE t (a int); CREATE SEQUENCE s; CREATE SEQUENCE z");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
