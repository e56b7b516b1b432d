/* SPDX-License-Identifier: Apache-2.0 */
/* Tables and views after a wrong clock was trusted, and the right one is accepted. */
#include "sql/test/views_fixture.h"
#include "tsdb/test/clock_fixture.h"

#define STACKED                                                                                    \
    "CREATE MATERIALIZED VIEW weeks AS SELECT time_bucket('7 days', b) b, sum(n) n FROM days "     \
    "GROUP BY 1"
#define STATES                                                                                     \
    "CREATE MATERIALIZED VIEW twice AS SELECT time_bucket('1 day', ts) b, sum(v * 2) n FROM r "    \
    "GROUP BY 1"
#define SUMS                                                                                       \
    "SELECT (SELECT sum(v) FROM r), (SELECT sum(n) FROM days), (SELECT sum(n) FROM weeks), "       \
    "(SELECT sum(n) FROM twice)"

static struct session_client *open_retained(struct session_fixture *f, const char *table)
{
    return views_fixture_open(f, table,
                              DAYS ";" STACKED ";" STATES "; ALTER TABLE r SET RETENTIONS = 1y");
}

static void accept_now(struct session_node *n)
{
    accept_at(&n->store, (uint64_t)n->now_ns / 1000000);
}

static void leap_and_return(struct session_node *n)
{
    const int64_t leap_ns = INT64_C(1000000000) * 86400 * 365 * 5;
    n->now_ns += leap_ns;
    lead_and_expire(n);
    n->now_ns -= leap_ns;
    accept_now(n);
}

TEST(accepted_clock, z5_views_count_new_rows_again_and_keep_the_buckets_that_lost_theirs)
{
    for (int i = 0; i < 2; i++) {
        struct session_fixture f;
        struct session_client *c = open_retained(&f, i == 0 ? REPLACING_TABLE : HYPERTABLE);
        leap_and_return(&f.node);
        EXPECT_RUN(c, SUMS, "NULL|736|736|1472");
        EXPECT_RUN(c, "INSERT INTO r VALUES (now(), 1, 'a'), ('2024-01-01Z', 1, 'b')",
                   "INSERT 0 2");
        EXPECT_RUN(c, "INSERT INTO r VALUES ('2023-12-31Z', 100, 'a')",
                   "INSERT 0 1\nWARNING 01000");
        EXPECT_RUN(c, SUMS, "102|738|738|1476");
        lead_and_expire(&f.node);
        EXPECT_OK(checkpoint(&f.node.store, NULL));
        restart(&f.node.store);
        EXPECT_RUN(c, SUMS, "102|738|738|1476");
        session_fixture_close(&f);
    }
}

TEST(accepted_clock, a_view_whose_buckets_expired_resumes_with_the_next_bucket)
{
    struct session_fixture f;
    struct session_client *c = open_retained(&f, HYPERTABLE);
    PREPARE(c, "ALTER MATERIALIZED VIEW days SET RETENTIONS = 2y");
    leap_and_return(&f.node);
    PREPARE(c, "INSERT INTO r VALUES (now(), 1, 'a'), ('2024-01-03Z', 10, 'a')");
    lead_and_expire(&f.node);
    EXPECT_RUN(c, SUMS, "11|10|746|1494");
    session_fixture_close(&f);
}

TEST(accepted_clock, a_frozen_bucket_in_the_future_keeps_the_boundary_until_it_is_deleted)
{
    struct session_fixture f;
    struct session_client *c = open_retained(&f, HYPERTABLE);
    PREPARE(c, "INSERT INTO r VALUES ('2026-01-01Z', 1000, 'a')");
    leap_and_return(&f.node);
    PREPARE(c, "INSERT INTO r VALUES (now(), 1, 'a')");
    EXPECT_RUN(c, SUMS, "1|1736|1736|3472");
    PREPARE(c, "DELETE FROM days WHERE b > now()");
    accept_now(&f.node);
    EXPECT_RUN(c, SUMS, "1|737|737|3472");
    session_fixture_close(&f);
}
