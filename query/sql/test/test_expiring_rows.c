/* SPDX-License-Identifier: Apache-2.0 */
/* The warnings about a shorter retention, and about the unit M. */
#include "sql/transaction/relations/expiring_rows.h"

#include "sql/test/views_fixture.h"

#define WARNING "WARNING 01000\n"

TEST(expiring_rows, every_way_to_shorten_a_retention_counts_them)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE r SET RETENTIONS = 10d", "701 rows of \"r\" older than 10d will expire."},
        {"SELECT add_retention_policy('r', interval '10 days')", "701 rows of"},
        {"SELECT add_retention_policy('r', '10 days', initial_start => '2025-01-01Z')",
         "when the retention starts"},
        {"ALTER TABLE r SET RETENTIONS = 1y; SELECT alter_job(job_id, config => "
         "'{\"drop_after\": \"10 days\"}') FROM timescaledb_information.jobs",
         "701 rows of"},
        {"ALTER MATERIALIZED VIEW days SET RETENTIONS = 10d", "176 buckets of \"days\""},
    };
    for (size_t i = 0; i < 2 * SQL_COUNT(cases); i++) {
        struct session_fixture f;
        struct session_client *c =
            views_fixture_open(&f, i % 2 == 0 ? REPLACING_TABLE : HYPERTABLE, DAYS);
        test_context("case %zu", i);
        PREPARE(c, cases[i / 2][0]);
        EXPECT_CONTAINS(c->message, cases[i / 2][1]);
        session_fixture_close(&f);
    }
}

TEST(expiring_rows, a_retention_that_expires_no_further_row_gives_no_warning)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, "SELECT");
    EXPECT_RUN(c, "ALTER TABLE r SET RETENTIONS = 7MON", "ALTER TABLE");
    EXPECT_RUN(c, "ALTER TABLE r SET RETENTIONS = 6M", WARNING WARNING "ALTER TABLE");
    EXPECT_CONTAINS(c->message, "736 rows of \"r\" older than 6m");
    EXPECT_RUN(c, "ALTER TABLE r SET RETENTIONS = 7m", "ALTER TABLE");
    EXPECT_RUN(c, "ALTER TABLE r SET RETENTIONS = 0", "ALTER TABLE");
    session_fixture_close(&f);
}

TEST(expiring_rows, a_capital_m_names_the_unit_for_months)
{
    static const char *const statements[] = {
        "CREATE DATABASE e RETENTIONS 6M",
        "ALTER DATABASE e SET RETENTIONS = '1y 6 M'",
        (REPLACING_TABLE " RETENTIONS 1d6M"),
        "ALTER TABLE r SET RETENTIONS = 6 M",
        (DAYS " WITH NO DATA; ALTER MATERIALIZED VIEW days SET (retentions = '6M')"),
        "SELECT remove_retention_policy('r'); SELECT add_retention_policy('r', '6M')",
        "SELECT remove_retention_policy('r'); SELECT add_retention_policy('r', interval '6M')",
        "SET CLUSTER SETTING ts.future_rows.after = '6M'",
        "SET CLUSTER SETTING ts.future_rows.after = 6M",
        "ALTER SYSTEM SET checkpoint_timeout = '6M'",
    };
    struct session_fixture f;
    session_node_open(&f.node);
    session_connect(&f.client, &f.node);
    PREPARE(&f.client, "SET client_min_messages = warning");
    for (size_t i = 0; i < SQL_COUNT(statements); i++) {
        test_context("%s", statements[i]);
        f.client.message[0] = 0;
        PREPARE(&f.client, statements[i]);
        EXPECT_CONTAINS(f.client.message, "6M means minutes, not months. Write 6mon");
    }
    session_fixture_close(&f);
}
