/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/types/sql_skipped_times.h"

#include "sql/test/tables_fixture.h"

#define WARNING "WARNING 01000\n"
#define GAP "'2026-03-29 02:30'"

static struct session_client *open_in_berlin(struct session_fixture *f)
{
    struct session_client *c = session_fixture_open(f);
    PREPARE(c, "CREATE TABLE r (dev int, at timestamp, v int, PRIMARY KEY (dev, at));"
               "CREATE TABLE o (at timestamptz(0), local timestamp);"
               "CREATE TABLE h (LIKE o) WITH (tsdb.hypertable);"
               "SET TIME ZONE 'CET-1CEST,M3.5.0,M10.5.0/3'");
    return c;
}

TEST(sql_skipped_times, a_statement_that_stores_one_warns_once)
{
    static const char *const cases[][2] = {
        {"INSERT INTO r VALUES (2, " GAP ", 1), (2, '2026-03-29 02:31', 1)", WARNING "INSERT 0 2"},
        {"INSERT INTO r VALUES (1 + 2, " GAP ", 1)", WARNING "INSERT 0 1"},
        {"INSERT INTO o VALUES ('2026-03-29 02:59:59.9')", WARNING "INSERT 0 1"},
        {"INSERT INTO h SELECT timestamp '2026-03-29' + n * interval '1 s' FROM "
         "generate_series(1, 20000) n",
         WARNING "INSERT 0 20000"},
        {"UPDATE o SET at = " GAP, WARNING "UPDATE 1"},
        {"UPDATE o SET at = make_timestamptz(2026, 3, 29, 2, 0, 0)", WARNING "UPDATE 1"},
        {"UPDATE o SET at = to_timestamp('2026-03-29 02', 'YYYY-MM-DD HH24')", WARNING "UPDATE 1"},
        {"UPDATE h SET at = " GAP " WHERE at = '2026-03-29 01:00'", WARNING "UPDATE 1"},
        {"UPDATE o SET local = " GAP, "UPDATE 1"},
        {"ALTER TABLE o ALTER local TYPE timestamptz", WARNING "ALTER TABLE"},
        {"COPY r FROM STDIN (FORMAT csv)", WARNING "COPY 3"},
    };
    struct session_fixture f;
    struct session_client *c = open_in_berlin(&f);
    c->copy_input = bytes_str("4,2026-03-29 01:00:00,1\n4,2026-03-29 02:00:00,1\n"
                              "4,2026-03-29 02:10:00,1\n");
    EXPECT_CASES(c, cases);
    EXPECT_CONTAINS(c->message,
                    "the local time 2026-03-29 02:00:00 does not exist in the zone CET");
    EXPECT_CONTAINS(c->message, "taken as 2026-03-29 03:00:00+02");
    session_fixture_close(&f);
}

TEST(sql_skipped_times, one_that_is_only_read_and_the_time_that_it_equals_give_no_warning)
{
    static const char *const cases[][2] = {
        {"SELECT timestamptz " GAP, "2026-03-29 03:30:00+02"},
        {"INSERT INTO r VALUES (1, '2026-03-29 03:30', 1), (1, '2026-10-25 02:30', 1)",
         "INSERT 0 2"},
        {"INSERT INTO r VALUES (2, '2026-03-29 02:30+01', 1)", "INSERT 0 1"},
        {"INSERT INTO o SELECT at FROM r WHERE at > " GAP, "INSERT 0 1"},
    };
    struct session_fixture f;
    struct session_client *c = open_in_berlin(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(sql_skipped_times, each_run_of_a_prepared_statement_warns_of_its_own_times)
{
    static const char *const cases[][2] = {
        {"EXECUTE given(" GAP ")", WARNING "INSERT 0 1"},
        {"EXECUTE given('2026-03-29 03:30')", "INSERT 0 1"},
        {"EXECUTE fixed(1)", WARNING "INSERT 0 1"},
        {"EXECUTE fixed(2)", WARNING "INSERT 0 1"},
    };
    struct session_fixture f;
    struct session_client *c = open_in_berlin(&f);
    PREPARE(c, "PREPARE given AS INSERT INTO o VALUES ($1);"
               "PREPARE fixed AS INSERT INTO r VALUES ($1 + 1, " GAP ")");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
