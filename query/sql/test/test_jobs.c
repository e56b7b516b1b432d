/* SPDX-License-Identifier: Apache-2.0 */
/* The jobs, the views and the remaining calls of TimescaleDB. The clock shows 2024-01-02. */
#include "sql/test/tables_fixture.h"
#include "sql/test/transfer_fixture.h"
#include "tsdb/test/fixture_steps.h"

#define NOTICE "NOTICE 00000\n"
#define WARNING "WARNING 01000\n"
#define TABLE                                                                                      \
    "CREATE TABLE h (ts timestamptz, k text, v int) WITH (tsdb.hypertable, tsdb.segmentby = k); "  \
    "INSERT INTO h VALUES ('2023-12-30Z', 'a', 1), ('2024-02-28Z', 'a', 2); "
#define POLICY "SELECT add_retention_policy('h', interval '7 days'); "
#define JOBS " FROM timescaledb_information.jobs"
#define SHOW_JOBS "SELECT scheduled, next_start, config - 'hypertable_id'" JOBS
#define ALTER(arguments) "SELECT count(*)" JOBS ", alter_job(job_id, " arguments ") a; "
#define WEEK "|{\"drop_after\": \"7 days\"}"

static const uint64_t march_ms = UINT64_C(1709251200000);

TEST(jobs, a_paused_retention_removes_nothing_until_it_is_resumed)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE);
    EXPECT_RUN(c,
               "SELECT scheduled FROM alter_job(add_retention_policy('h', '7 days'), "
               "scheduled => false)",
               "f");
    PREPARE(c, "ALTER TABLE h SET (tsdb.segmentby = '')");
    expire(&f.session.node.store, march_ms);
    EXPECT_RUN(c, "SELECT sum(v) FROM h; SELECT job_status FROM timescaledb_information.job_stats",
               "3\nPaused");
    PREPARE(c, ALTER("scheduled => true"));
    expire(&f.session.node.store, march_ms);
    EXPECT_RUN(c, "SELECT sum(v) FROM h", "2");
    transfer_fixture_close(&f);
}

TEST(jobs, each_argument_that_protects_rows_is_honoured_or_reported)
{
    static const char *const cases[][2] = {
        {SHOW_JOBS, "t|NULL" WEEK},
        {ALTER("next_start => '2025-01-01Z'") SHOW_JOBS, "1\nt|2025-01-01 00:00:00+00" WEEK},
        {ALTER("scheduled => true, max_retries => 2, initial_start => now()") SHOW_JOBS,
         "1\nt|2025-01-01 00:00:00+00" WEEK},
        {ALTER("scheduled => false, next_start => '2026-01-01Z'"), WARNING "1"},
        {ALTER("next_start => now()") SHOW_JOBS, "1\nf|NULL" WEEK},
        {ALTER("scheduled => true, schedule_interval => '1 month'"), WARNING "1"},
        {ALTER("config => jsonb_set(config, '{drop_after}', '\"36 hours\"')") SHOW_JOBS,
         WARNING "1\nt|NULL|{\"drop_after\": \"1 day 12:00:00\"}"},
        {ALTER("config => '{\"drop_after\": 30}'"), "ERROR 22023"},
        {ALTER("config => '{\"drop_after\": null}'"), "ERROR 22023"},
        {ALTER("config => '{\"drop_created_before\": \"1 day\"}'"), "ERROR 22023"},
        {ALTER("config => '7'"), "ERROR 22023"},
        {ALTER("check_config => 'f'"), "ERROR 0A000"},
        {"SELECT delete_job(add_compression_policy('h', interval '1 day')); SELECT count(*)" JOBS,
         NOTICE NOTICE "\n1"},
        {"SELECT alter_job(5)", "ERROR 42704"},
        {"SELECT count(*) FROM alter_job(2147483647, if_exists => true)", NOTICE "0"},
        {"CREATE TABLE ids AS SELECT job_id" JOBS "; ALTER TABLE h RENAME TO g; "
         "ALTER TABLE g ALTER v TYPE text; SELECT hypertable_name" JOBS " NATURAL JOIN ids",
         "SELECT 1\nALTER TABLE\nALTER TABLE\ng"},
        {"SELECT delete_job(job_id) FROM ids; SELECT count(*)" JOBS, "\n0"},
        {"SELECT delete_job(job_id) FROM ids", "ERROR 42704"},
    };
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE POLICY);
    EXPECT_CASES(c, cases);
    transfer_fixture_close(&f);
}

TEST(jobs, a_refresh_policy_is_its_start_offset_and_an_integer_time_has_numbers)
{
    static const char *const cases[][2] = {
        {"SELECT count(*)" JOBS, "0"},
        {"SELECT add_continuous_aggregate_policy('b', '3 days', NULL, '1h') > 0", NOTICE "t"},
        {ALTER("scheduled => false"), WARNING "1"},
        {ALTER("config => '{\"start_offset\": \"1 month\"}'"), "1"},
        {"SELECT proc_name, hypertable_name, scheduled, config ->> 'start_offset'" JOBS,
         "policy_refresh_continuous_aggregate|b|t|1 mon"},
        {"SELECT delete_job(job_id)" JOBS "; SELECT count(*)" JOBS, NOTICE "\n0"},
        {"CREATE TABLE n (t int) WITH (kind = hypertable, time = t, time_unit = s, retentions = "
         "'1h')",
         "CREATE TABLE"},
        {SHOW_JOBS, "t|NULL|{\"drop_after\": 3600}"},
        {ALTER("config => '{\"drop_after\": 7200}'") "SHOW RETENTIONS ON TABLE n", "1\nn|2h"},
    };
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE "CREATE MATERIALIZED VIEW b AS SELECT time_bucket('1 day', ts), sum(v) FROM h "
                     "GROUP BY 1");
    EXPECT_CASES(c, cases);
    transfer_fixture_close(&f);
}
