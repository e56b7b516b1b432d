/* SPDX-License-Identifier: Apache-2.0 */
/* Which materialized views PromQL reads for expired times, and what it says of the others. */
#include "promql/test/promql_fixture.h"
#include "sql/test/views_fixture.h"

#define VIEW(name, width, aggregates)                                                              \
    "CREATE MATERIALIZED VIEW " name " AS SELECT time_bucket('" width                              \
    "', time) b, __name__, " aggregates " FROM samples "
#define GROUPS " GROUP BY 1, 2;"
#define LAST "last(value, time)"
#define ALL "first(value, time), min(value), max(value), sum(value), " LAST
#define AT_NOON(query) "SELECT value FROM promql('" query "', '2024-01-01 11:59:30Z')"
#define WARNED "WARNING 01000\n"

/* On 2024-01-01, c_total gains 1 a second, and g counts the minutes up to 6. */
static struct session_client *open_day(struct promql_fixture *f)
{
    *f = (struct promql_fixture){0};
    f->client = session_fixture_open(&f->session);
    PREPARE(f->client, promql_tables);
    PREPARE(f->client,
            "INSERT INTO samples (labels, time, value, __name__) "
            "SELECT '{}', timestamptz '2024-01-01Z' + i * interval '1 min', CASE name WHEN "
            "'g' THEN i % 7 ELSE 60 * i END, name "
            "FROM generate_series(0, 1439) i, unnest('{c_total,g}'::text[]) name");
    return f->client;
}

static void drop_day(struct promql_fixture *f)
{
    lead(&f->session.node);
    PREPARE(f->client, "SELECT drop_chunks('samples', timestamptz '2024-01-02Z')");
    EXPECT_RUN(f->client, "SELECT count(*) FROM samples", "0");
}

#define RESULTS                                                                                    \
    "SELECT q, p.* FROM "                                                                          \
    "unnest('{g,min_over_time(g[3h]),max_over_time(g[3h]),avg_over_time(g[3h]),"                   \
    "count_over_time(g[3h]),rate(c_total[2h])}'::text[]) q, "                                      \
    "promql(q, '2024-01-01 03:59:30Z', '2024-01-01 09:00Z', '1 hour') p"

TEST(promql_view_choice, a_state_view_gives_the_results_of_the_samples)
{
    static const char *const views[] = {
        VIEW("v", "1 hour", "stddev(value), " ALL) GROUPS,
        VIEW("v", "1 hour", "percentile_agg(value), avg(value), count(value), " ALL) GROUPS,
        VIEW("v", "1 hour", ALL) "WHERE value IS NOT NULL" GROUPS,
        VIEW("v", "1 hour", ALL) "GROUP BY 1, 2, nullif(value::int % 3, 0)::text",
        VIEW("v", "1 hour", ALL ", stddev(value)") "WHERE __name__ = 'g'" GROUPS VIEW(
            "w", "30 min", ALL ", stddev(value)") "WHERE __name__ <> 'g'" GROUPS,
        /* The finer views give less. */
        VIEW("u", "10 min", ALL) "WHERE value > 3" GROUPS VIEW(
            "v", "10 min", LAST ", stddev(value)") GROUPS VIEW("w", "1 hour", ALL) GROUPS,
    };
    for (size_t i = 0; i < SQL_COUNT(views); i++) {
        struct promql_fixture f;
        struct session_client *c = open_day(&f);
        test_context("%s", views[i]);
        PREPARE(c, "CREATE TABLE was AS " RESULTS);
        PREPARE(c, views[i]);
        drop_day(&f);
        PREPARE(c, "CREATE TABLE got AS " RESULTS);
        EXPECT_RUN(c,
                   "SELECT count(*) FROM was JOIN got USING (q, time, labels) WHERE abs(was.value "
                   "- got.value) < 1e-9",
                   "36");
        EXPECT_CONTAINS(PROMQL_ASK(&f, "label/__name__/values", {"limit", "0"}), "['c_total','g']");
        promql_fixture_close(&f);
    }
}

TEST(promql_view_choice, the_creation_and_the_query_say_what_a_view_lacks)
{
    static const char *const views[][2] = {
        {VIEW("v", "1 hour", "max(value)") GROUPS, "lacks a plain last(value, time)"},
        {VIEW("v", "1 hour", "last(value * 2, time)") GROUPS, "lacks a plain last(value, time)"},
        {VIEW("v", "1 hour", "last(value, value)") GROUPS, "lacks a plain last(value, time)"},
        {VIEW("v", "1 hour", LAST " FILTER (WHERE value > 1)") GROUPS,
         "lacks a plain last(value, time)"},
        {VIEW("v", "1 hour", LAST) "WHERE value > 9" GROUPS, "that meet its WHERE"},
    };
    for (size_t i = 0; i < SQL_COUNT(views); i++) {
        struct promql_fixture f;
        struct session_client *c = open_day(&f);
        PREPARE(c, views[i][0]);
        EXPECT_CONTAINS(c->message, views[i][1]);
        EXPECT_RUN(c, AT_NOON("g"), "5");
        drop_day(&f);
        const char *body =
            PROMQL_ASK(&f, "query", {"query", "g"}, {"time", "2024-01-01T12:00:00Z"});
        EXPECT_CONTAINS(body, "'result':[]");
        EXPECT_CONTAINS(body, views[i][1]);
        EXPECT_CONTAINS(PROMQL_ASK(&f, "labels", {"limit", "0"}), views[i][1]);
        EXPECT_RUN(c, "SELECT count(*) FROM promql('g')", "0");
        promql_fixture_close(&f);
    }
}

TEST(promql_view_choice, a_stacked_view_also_serves_the_times_that_are_frozen_beneath_it)
{
    static const char *const views[] = {VIEW("v", "1 hour", ALL) GROUPS,
                                        VIEW("v", "1 hour", ALL ", stddev(value)") GROUPS};
    for (size_t i = 0; i < SQL_COUNT(views); i++) {
        struct promql_fixture f;
        struct session_client *c = open_day(&f);
        PREPARE(c, views[i]);
        PREPARE(c, "CREATE MATERIALIZED VIEW w AS SELECT time_bucket('2 hours', b), __name__, "
                   "last(last, b), sum(sum) FROM v" GROUPS);
        drop_day(&f);
        PREPARE(c, "ALTER MATERIALIZED VIEW v SET RETENTIONS 20h");
        lead_and_expire(&f.session.node);
        EXPECT_RUN(c, AT_NOON("count_over_time(g[12h])"), WARNED "720");
        promql_fixture_close(&f);
    }
}

TEST(promql_view_choice, a_step_does_not_depend_on_the_end_of_its_query)
{
    struct promql_fixture f;
    struct session_client *c = open_day(&f);
    PREPARE(c,
            "DELETE FROM samples WHERE time BETWEEN '2024-01-01 14:10Z' AND '2024-01-01 18:20Z'");
    PREPARE(c, VIEW("v", "1 hour", ALL) GROUPS);
    drop_day(&f);
    EXPECT_RUN(
        c, "SELECT round(value::numeric, 6) FROM promql('rate(c_total[2h])', '2024-01-01 10:50Z')",
        WARNED WARNED "1.000000");
    PREPARE(c, "INSERT INTO samples (labels, time, value, __name__) VALUES ('{}', '2024-01-01 "
               "05:05:05Z', 99, 'g')");
    PREPARE(c,
            "CREATE TABLE steps AS SELECT p.value, (SELECT value FROM promql(q, p.time)) alone "
            "FROM unnest('{g,rate(c_total[2h]),increase(g[3h]),max_over_time(g[1h])}'::text[]) q, "
            "promql(q, '2024-01-01Z', '2024-01-01 23:59Z', '13 min') p");
    EXPECT_RUN(
        c, "SELECT count(*) > 300, count(*) FILTER (WHERE value IS DISTINCT FROM alone) FROM steps",
        "t|0");
    promql_fixture_close(&f);
}
