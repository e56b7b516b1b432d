/* SPDX-License-Identifier: Apache-2.0 */
/* Queries give the same results before and after the rows under KEEP have expired. */
#include "promql/test/promql_fixture.h"
#include "sql/test/views_fixture.h"

#define RESULTS                                                                                    \
    "SELECT q, p.* FROM unnest('{gone,default_rollup(gone[3m]),absent_over_time(gone[2m]),"        \
    "rate(requests_total[3m]),irate(requests_total[3m]),count_over_time(requests_total[3m]),"      \
    "first_over_time(owner[3m]),histogram_count(increase(latency[3m])),"                           \
    "histogram_avg(irate(latency[3m])),count_over_time(latency[3m])}'::text[]) q, "                \
    "promql(q, to_timestamp(180), to_timestamp(600), '20 s') p"
#define DIFFERENCES                                                                                \
    "SELECT q, time, was.value, got.value FROM was FULL JOIN got USING (q, time, labels) "         \
    "WHERE (abs(was.value - got.value) < 1e-9) IS NOT TRUE"

static struct session_client *open_kept(struct promql_fixture *f)
{
    *f = (struct promql_fixture){0};
    f->client = session_fixture_open(&f->session);
    PREPARE(f->client, promql_tables);
    PREPARE(f->client, promql_floats);
    promql_add_histograms(f);
    PREPARE(f->client, "CREATE TABLE was AS " RESULTS);
    PREPARE(f->client, "ALTER TABLE samples KEEP ROWS FOR 1d, 2m FOR 2d, 4m FOREVER");
    PREPARE(f->client, "ALTER TABLE histograms KEEP ROWS FOR 1d, 4m FOREVER");
    lead(&f->session.node);
    return f->client;
}

TEST(promql_history, ranges_cross_from_history_to_rows)
{
    struct promql_fixture f;
    struct session_client *c = open_kept(&f);
    PREPARE(c, "SELECT drop_chunks('samples', to_timestamp(480))");
    PREPARE(c, "SELECT drop_chunks('histograms', to_timestamp(480))");
    EXPECT_RUN(c, "SELECT count(*) FROM histograms", "WARNING 01000\n3");
    PREPARE(c, "CREATE TABLE got AS " RESULTS);
    EXPECT_RUN(c, DIFFERENCES, "");
    EXPECT_CONTAINS(PROMQL_ASK(&f, "query", {"query", "owner"}, {"time", "60"}),
                    "resolution is 2m");
    EXPECT_CONTAINS(PROMQL_ASK(&f, "query", {"query", "latency[9m]"}, {"time", "540"}),
                    "sees only the first and last");
    promql_fixture_close(&f);
}

TEST(promql_history, a_coarser_level_takes_over_when_the_finer_one_expires)
{
    struct promql_fixture f;
    struct session_client *c = open_kept(&f);
    f.session.node.now_ns += INT64_C(2) * 86400 * 1000000000; /* expiry starts a day after KEEP */
    lead_and_expire(&f.session.node);
    lead_and_expire(&f.session.node);
    PREPARE(c, "CREATE TABLE got AS " RESULTS);
    EXPECT_RUN(c, DIFFERENCES, "");
    EXPECT_CONTAINS(PROMQL_ASK(&f, "query", {"query", "owner"}, {"time", "60"}),
                    "resolution is 4m");
    promql_fixture_close(&f);
}
