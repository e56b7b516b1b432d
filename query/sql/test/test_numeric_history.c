/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/views_fixture.h"

#define NUMERIC_TABLE                                                                              \
    "CREATE TABLE r (ts timestamptz NOT NULL, v numeric) TAGS (k text NOT NULL) PRIMARY TAGS (k)"
#define KEEP "ALTER TABLE r KEEP ROWS FOR 30d, 1d FOR 90d, 7d FOREVER"
#define OF_B(items) "SELECT " items " FROM r WHERE ts > '-infinity' AND k = 'b'"
#define ROWS_OF_B(values)                                                                          \
    "INSERT INTO r SELECT timestamptz '2023-08-01Z' + i * interval '9h', v, 'b' FROM "             \
    "unnest('{" values "}'::numeric[]) WITH ORDINALITY u (v, i)"

static struct session_client *open_numerics(struct session_fixture *f, uint32_t cluster_version,
                                            const char *rows)
{
    struct session_client *c = views_fixture_open_at(f, cluster_version, NUMERIC_TABLE, KEEP);
    PREPARE(c, rows);
    PREPARE(
        c, "SET client_min_messages = warning; ALTER TABLE r SET (retention_start = '2000-01-01')");
    lead_and_expire(&f->node);
    return c;
}

TEST(numeric_history, a_long_numeric_has_its_sum_and_extremes)
{
    struct session_fixture f;
    struct session_client *c =
        open_numerics(&f, CLUSTER_VERSION_6, ROWS_OF_B("9, 1e20, NULL, -0.25, -10"));
    for (int round = 0; round < 2; round++) {
        EXPECT_RUN(c, OF_B("count(v), sum(v), avg(v), min(v), max(v)"),
                   "4|99999999999999999998.75|24999999999999999999.69|-10|100000000000000000000");
        EXPECT_RUN(c, OF_B("sum(v * 2), avg(v::float8 / 5), min(v * 8)"),
                   "199999999999999999997.50|5e+18|-80");
        EXPECT_OK(checkpoint(&f.node.store, NULL));
    }
    EXPECT_CONTAINS(session_run(c, "ALTER TABLE r ALTER v TYPE int8"), "ERROR 22003");
    session_fixture_close(&f);
}

TEST(numeric_history, a_cast_between_numbers_converts_all_aggregates)
{
    static const char *const cases[][2] = {{"int2", "3|59995|-5|30000"},
                                           {"numeric(30, 2)", "3|59995.00|-5.00|30000.00"},
                                           {"float4", "3|59995|-5|30000"},
                                           {"numeric", "3|59995|-5|30000"},
                                           {"numeric(6, 1)", "3|59995.0|-5.0|30000.0"},
                                           {"numeric", "3|59995.0|-5.0|30000.0"}};
    struct session_fixture f;
    struct session_client *c = open_numerics(&f, CLUSTER_VERSION_6, ROWS_OF_B("30000, 30000, -5"));
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[64];
        (void)snprintf(text, sizeof text, "ALTER TABLE r ALTER v TYPE %s", cases[i][0]);
        EXPECT_RUN(c, text, "ALTER TABLE");
        EXPECT_RUN(c, OF_B("count(v), sum(v), min(v), max(v)"), cases[i][1]);
    }
    PREPARE(c, "ALTER TABLE r ALTER v TYPE int8");
    EXPECT_CONTAINS(c->message, "has its sums rounded");
    for (int round = 0; round < 2; round++) {
        PREPARE(c, "SET on_short_history = 'error'; " OF_B("avg(v)"));
        EXPECT_CONTAINS(c->message, "inexact, because the history of \"r\" has rounded sums of");
        EXPECT_RUN(c, OF_B("count(v), min(v)"), "3|-5");
        EXPECT_RUN(c, "ALTER TABLE r ALTER v TYPE float8", "ALTER TABLE");
    }
    session_fixture_close(&f);
}

TEST(numeric_history, the_upgrade_adds_sums_with_a_gap_for_frozen_times)
{
    struct session_fixture f;
    struct session_client *c = open_numerics(&f, CLUSTER_VERSION_5, ROWS_OF_B("1, 2"));
    EXPECT_OK(raise_cluster_version(&f.node.store, CLUSTER_VERSION_6));
    PREPARE(c, "ALTER TABLE r SET RETENTIONS = 1d");
    lead_and_expire(&f.node);
    EXPECT_RUN(c, OF_B("count(v), last(v, ts)"), "2|2");
    PREPARE(c, OF_B("sum(v)"));
    EXPECT_CONTAINS(c->message, "lacks some aggregates of \"v\"");
    EXPECT_RUN(c, "SELECT sum(v) FROM r WHERE ts >= '2023-12-30Z'", "8");
    session_fixture_close(&f);
}
