/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/hypertables/retention_start.h"

#include "sql/test/tables_fixture.h"
#include "sql/test/transfer_fixture.h"
#include "tsdb/test/fixture_steps.h"

#define WARNING "WARNING 01000\n"
#define TABLE                                                                                      \
    "CREATE TABLE h (ts timestamptz, v int) WITH (tsdb.hypertable); "                              \
    "INSERT INTO h VALUES ('2023-01-05Z', 1), ('2024-02-28Z', 2); "
#define VIEW " AS SELECT time_bucket('1 day', ts), sum(v) FROM h GROUP BY 1"
#define POLICY(table, rest) "SELECT add_retention_policy('" table "', '7 days', " rest ") > 0"
#define IN_MARCH "initial_start => '2024-03-01 01:00+01'"
#define STARTS                                                                                     \
    "SELECT relname, o FROM pg_class, unnest(reloptions) o WHERE o LIKE '%start%' ORDER BY 1"

/* 2024-03-01. The clock of the session shows 2024-01-02. */
static const uint64_t march_ms = UINT64_C(1709251200000);

static void reach_time(struct transfer_fixture *f, uint64_t now_ms)
{
    expire(&f->session.node.store, now_ms);
    EXPECT_OK(checkpoint(&f->session.node.store, NULL));
}

TEST(retention_start, no_row_expires_before_it_even_after_a_restart)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    struct fixture *store = &f.session.node.store;
    PREPARE(c, TABLE);
    EXPECT_RUN(c, POLICY("h", IN_MARCH), WARNING "t");
    reach_time(&f, march_ms - 1);
    restart(store);
    EXPECT(!tsdb_retention_due(store->db, march_ms - 1));
    reach_time(&f, march_ms - 1);
    EXPECT_RUN(c, "INSERT INTO h VALUES ('2020-01-01Z', 4); SELECT sum(v) FROM h", "INSERT 0 1\n7");
    EXPECT(tsdb_retention_due(store->db, march_ms));
    reach_time(&f, march_ms);
    EXPECT_RUN(c, "SELECT sum(v) FROM h", "2");
    transfer_fixture_close(&f);
}

TEST(retention_start, no_bucket_freezes_or_expires_before_it)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE "CREATE MATERIALIZED VIEW b" VIEW "; " POLICY("h", IN_MARCH));
    EXPECT_RUN(c, POLICY("b", IN_MARCH), "t");
    reach_time(&f, march_ms - 1);
    EXPECT_RUN(c, "INSERT INTO h VALUES ('2020-01-01Z', 4); SELECT sum(sum) FROM b",
               "INSERT 0 1\n7");
    EXPECT_RUN(c, "SELECT frozen_until, retention_start FROM pg_stat_materialized_views",
               "NULL|2024-03-01 00:00:00+00");
    reach_time(&f, march_ms);
    EXPECT_RUN(c, "SELECT sum(sum) FROM b", "2");
    transfer_fixture_close(&f);
}

TEST(retention_start, it_outlasts_other_changes_and_ends_with_the_retention)
{
    static const char *const cases[][2] = {
        {POLICY("m", IN_MARCH), "t"},
        {POLICY("m", "true, " IN_MARCH), "NOTICE 42710\nf"},
        {POLICY("m", "true, initial_start => 'infinity'"), "WARNING 42710\nf"},
        {"ALTER TABLE m SET RETENTIONS 1d; SHOW RETENTIONS ON TABLE m",
         "ALTER TABLE\nNOTICE 00000\nm|1d"},
        {STARTS, "m|retention_start=2024-03-01T00:00:00.000Z"},
        {"ALTER TABLE m SET RETENTIONS 0; ALTER TABLE m SET RETENTIONS 900y; " STARTS,
         "ALTER TABLE\nALTER TABLE"},
        {POLICY("h", "initial_start => 'infinity'"), WARNING "t"},
        {"ALTER TABLE h ALTER v TYPE text; " STARTS,
         "ALTER TABLE\nh|retention_start=9999-12-31T00:00:00.000Z"},
        {"CREATE TABLE o (n int) WITH (retention_start = '2030-01-01')", "ERROR 42P16"},
        {"CREATE MATERIALIZED VIEW b WITH (retention_start = '2030-01-01') AS SELECT "
         "time_bucket('1 day', ts), count(*) FROM h GROUP BY 1",
         "ERROR 22023"},
    };
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE);
    EXPECT_CASES(c, cases);
    transfer_fixture_close(&f);
}

TEST(retention_start, an_export_has_it_for_each_kind_of_relation)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE "CREATE TABLE r (ts timestamptz PRIMARY KEY, v int) RETENTIONS 1d WITH "
                     "(joins_rows, retention_start = '2031-01-01'); "
                     "CREATE MATERIALIZED VIEW b RETENTIONS 1y" VIEW "; "
                     "ALTER MATERIALIZED VIEW b SET (retention_start = '2032-01-01')");
    PREPARE(c, POLICY("h", IN_MARCH));
    PREPARE(c, "SET DateStyle = 'ISO, DMY'; SET TIME ZONE -5");
    PREPARE(c, "EXPORT INTO CSV " URL("x") " FROM DATABASE d");
    PREPARE(c, "DROP DATABASE d CASCADE");
    PREPARE(c, "IMPORT DATABASE CSV DATA (" URL("x") ")");
    EXPECT_RUN(c, STARTS,
               "b|retention_start=2032-01-01T00:00:00.000Z\n"
               "h|retention_start=2024-03-01T00:00:00.000Z\n"
               "r|retention_start=2031-01-01T00:00:00.000Z");
    EXPECT(stored_table(&f.session, "r")->joins_rows);
    transfer_fixture_close(&f);
}

TEST(retention_start, a_schedule_that_is_not_kept_gives_a_warning)
{
    static const char *const cases[][2] = {
        {POLICY("h", "schedule_interval => interval '1 month'"), WARNING "t"},
        {POLICY("h", "schedule_interval => '1 hour', initial_start => now()"), "t"},
    };
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE "DELETE FROM h"); /* old rows get a warning of their own */
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        test_context("%s", cases[i][0]);
        EXPECT_RUN(c, cases[i][0], cases[i][1]);
        EXPECT_UINT(stored_table(&f.session, "h")->retention_start_ms, 0);
        PREPARE(c, "SELECT remove_retention_policy('h')");
    }
    EXPECT_RUN(c, POLICY("h", "initial_start => 'soon'"), "ERROR 22007");
    EXPECT_RUN(c, POLICY("h", "initial_start => 5"), "ERROR 42804");
    transfer_fixture_close(&f);
}
