/* SPDX-License-Identifier: Apache-2.0 */
/* The table cpu has history by the minute, and only its last row has not expired. */
#include "influxql/influxql_history.h"

#include "influxql/test/influxql_fixture.h"
#include "sql/test/views_fixture.h"

static void open_expired(struct session_fixture *f, const char *more)
{
    session_node_open(&f->node);
    session_connect(&f->client, &f->node);
    PREPARE(&f->client,
            "CREATE TABLE cpu (ts timestamptz, host text, f float8, PRIMARY KEY (ts, host))");
    PREPARE(&f->client, "INSERT INTO cpu SELECT to_timestamp(t), h, f FROM (VALUES (10, 'a', 2), "
                        "(50, 'a', 4), (130, 'b', 180), (1704164000, 'a', 1)) v (t, h, f)");
    PREPARE(&f->client, more);
    f->node.now_ns -= 2 * SQL_DAY; /* expiry starts a day after KEEP */
    PREPARE(&f->client, "ALTER TABLE cpu KEEP ROWS FOR 1d, 1m FOREVER");
    f->node.now_ns += 2 * SQL_DAY;
    lead_and_expire(&f->node);
}

TEST(influxql_history, a_lone_selector_reads_both_sides_of_the_boundary)
{
    struct session_fixture f;
    open_expired(&f, "SELECT");
    EXPECT_INFLUXQL_HAS(&f, "SELECT max(f) FROM cpu", "cpu,,120,180\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT max(f), host FROM cpu WHERE time > 0", "cpu,,120,180,b\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT min(f) FROM cpu GROUP BY host", "cpu,host=a,1704164000,1\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT first(f) FROM cpu WHERE time >= 0", "cpu,,10,2\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT max(f) FROM cpu", "at a resolution of 1m");
    EXPECT_INFLUXQL_HAS(&f, "SELECT max(f) FROM cpu WHERE f < 9", "leaves out the expired rows");
    EXPECT_INFLUXQL_HAS(&f, "SELECT median(f) FROM cpu", "leaves out the expired rows");
    session_fixture_close(&f);
}

#define TWO_MINUTES " WHERE time >= 0 AND time < 2m GROUP BY time(30s)"

TEST(influxql_history, fill_invents_no_zero_within_a_frozen_bucket)
{
    static const char sums[] = "cpu,,0,6\ncpu,,30,\ncpu,,60,0\ncpu,,90,0\n";
    struct session_fixture f;
    open_expired(&f, "SELECT");
    EXPECT_INFLUXQL_HAS(&f, "SELECT sum(f) FROM cpu" TWO_MINUTES " fill(0)", sums);
    EXPECT_INFLUXQL_HAS(
        &f,
        "SELECT sum(s) FROM (SELECT sum(f) AS s FROM cpu GROUP BY time(30s))" TWO_MINUTES
        " fill(0)",
        sums);
    EXPECT_INFLUXQL_HAS(&f, "SELECT count(f) FROM cpu" TWO_MINUTES " ORDER BY time DESC",
                        "cpu,,90,0\ncpu,,60,0\ncpu,,30,\ncpu,,0,2\n");
    session_fixture_close(&f);
}

TEST(influxql_history, first_and_last_beside_a_tag_choose_the_series_by_time)
{
    struct session_fixture f;
    open_expired(
        &f, "INSERT INTO cpu VALUES (to_timestamp(40), 'b', 90), (to_timestamp(55), 'b', NULL)");
    EXPECT_INFLUXQL_HAS(&f, "SELECT first(f), host FROM cpu", "cpu,,10,2,a\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT last(f), host FROM cpu WHERE time < 1m", "cpu,,50,4,a\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT last(f), host FROM cpu", "cpu,,1704164000,1,a\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT first(f), host FROM cpu" TWO_MINUTES, "cpu,,0,2,a\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT last(f), host FROM cpu" TWO_MINUTES, "cpu,,0,4,a\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT last(f), host FROM cpu" TWO_MINUTES ", host",
                        "cpu,host=b,0,90,b\n");
    session_fixture_close(&f);
}

TEST(influxql_history, a_query_that_cuts_a_stored_bucket_warns)
{
    struct session_fixture f;
    open_expired(&f, "SELECT");
    EXPECT_INFLUXQL_HAS(&f, "SELECT sum(f) FROM cpu WHERE time > 5s", "time range cuts");
    EXPECT_INFLUXQL_HAS(&f, "SELECT sum(f) FROM cpu" TWO_MINUTES, "buckets cut");
    EXPECT_INFLUXQL_HAS(&f, "SELECT max(f), host FROM cpu" TWO_MINUTES, "buckets cut");
    EXPECT_INFLUXQL_HAS(&f, "SELECT last(f), host FROM cpu" TWO_MINUTES, "buckets cut");
    session_fixture_close(&f);
}

TEST(influxql_history, a_lone_extreme_cuts_no_bucket_of_a_coarser_level)
{
    struct session_fixture f;
    open_expired(&f, "INSERT INTO cpu VALUES ('2023-12-25 00:01:10Z', 'b', 0)");
    f.node.now_ns -= 2 * SQL_DAY;
    PREPARE(&f.client, "ALTER TABLE cpu KEEP ROWS FOR 1d, 1m FOR 30d, 1h FOREVER");
    f.node.now_ns += 2 * SQL_DAY;
    lead_and_expire(&f.node);
    EXPECT_INFLUXQL_HAS(&f, "SELECT max(f), host FROM cpu", "cpu,,0,180,b\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT min(f), host FROM cpu", "cpu,,1703462460,0,b\n");
    EXPECT(strstr(influxql_fixture_ask(&f, "SELECT max(f), host FROM cpu"), "inexact") == NULL);
    session_fixture_close(&f);
}

TEST(influxql_history, a_nan_costs_only_its_bucket)
{
    struct session_fixture f;
    open_expired(&f, "INSERT INTO cpu VALUES (to_timestamp(70), 'a', 'NaN')");
    EXPECT_INFLUXQL_HAS(&f, "SELECT mean(f) FROM cpu" TWO_MINUTES, "cpu,,0,3\n");
    EXPECT_INFLUXQL_HAS(&f, "SELECT mean(f) FROM cpu" TWO_MINUTES, "that have a NaN");
    EXPECT_INFLUXQL_HAS(&f, "SELECT max(f) FROM cpu", "that have a NaN");
    session_fixture_close(&f);
}
