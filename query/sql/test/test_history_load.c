/* SPDX-License-Identifier: Apache-2.0 */
/* The table r begins on 2023-07-01. Its twin 'old' also has the three months before. */
#include <stdio.h>

#include "sql/test/views_fixture.h"

#define OLD                                                                                        \
    "CREATE TABLE old AS SELECT ts, extract(doy FROM ts)::int8 % 9 v, k FROM "                     \
    "generate_series(timestamptz '2023-04-01Z', '2023-06-30 18:00Z', '6 hours') ts, "              \
    "unnest(ARRAY['a', 'gone']) k UNION ALL SELECT ts, v, k FROM r"
#define LOAD "REFRESH MATERIALIZED VIEW v LOAD FROZEN FROM history"
#define DAY "time_bucket('1 day', ts) b"
#define DIFFERENCES                                                                                \
    "SELECT count(*) FROM ((TABLE v EXCEPT ALL TABLE wanted) UNION ALL (TABLE wanted EXCEPT ALL "  \
    "TABLE v)) d"

TEST(history_load, finished_values_become_the_buckets_that_their_rows_would_give)
{
    /* The select list, what the history has besides, and GROUP BY. */
    static const char *const cases[][3] = {
        {DAY ", k, avg(v), min(v), last(v, ts)", ", count(v) count_v", "1, 2"},
        {DAY ", count(*), sum(v), max(v), count(v) n", "", "1"},
        {"time_bucket('1 month', ts) b, k, round(avg(v), 2) r", ", avg(v) avg_v, count(v) count_v",
         "1, 2"},
        {DAY ", v % 2 odd, k, avg(v * 2), first(v, ts), count(*) FILTER (WHERE v > 3)",
         ", count(v * 2) count_1", "1, 2, 3"},
        {"time_bucket('7 days', ts, timestamptz '2023-04-01Z') b, k, round(stddev(v), 6) s, "
         "percentile_agg(v)::bytea p",
         ", stddev(v) stddev_v, avg(v) avg_v, count(v) count_v, percentile_agg(v) percentile_agg_2",
         "1, 2"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct session_fixture f;
        struct session_client *c =
            views_fixture_open(&f, i % 2 == 0 ? REPLACING_TABLE : HYPERTABLE, OLD);
        const char *list = cases[i][0];
        const char *keys = cases[i][2];
        char text[1024];
        (void)snprintf(text, sizeof text,
                       "CREATE MATERIALIZED VIEW v AS SELECT %s FROM r GROUP BY %s; "
                       "CREATE VIEW wanted AS SELECT %s FROM old GROUP BY %s; "
                       "CREATE TABLE history AS SELECT %s%s FROM old GROUP BY %s",
                       list, keys, list, keys, list, cases[i][1], keys);
        test_context("%s", text);
        PREPARE(c, text);
        PREPARE(c, LOAD);
        EXPECT_RUN(c, DIFFERENCES, "0");
        lead(&f.node);
        PREPARE(c, LOAD);
        EXPECT_RUN(c, DIFFERENCES, "0");
        session_fixture_close(&f);
    }
}

TEST(history_load, extremes_and_ends_keep_their_values_in_every_type)
{
    static const char *const cases[][2] = {{"int2", "-7"},
                                           {"int4", "-70000"},
                                           {"int8", "-5000000000"},
                                           {"float4", "-2.3"},
                                           {"float8", "23.1"},
                                           {"float8", "NaN"},
                                           {"numeric(9,2)", "-1.25"},
                                           {"numeric", "1.250"},
                                           {"date", "1960-02-03"},
                                           {"timestamptz", "2001-02-03 04:05:06.7Z"},
                                           {"time", "04:05:06.7"},
                                           {"uint64", "18446744073709551615"},
                                           {"text", "x"}};
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct session_fixture f;
        struct session_client *c = session_fixture_open(&f);
        const char *query =
            "SELECT " DAY ", min(x), max(x), first(x, ts), last(x, ts) FROM r GROUP BY 1";
        char text[1024];
        (void)snprintf(
            text, sizeof text,
            "CREATE TABLE r (ts timestamptz NOT NULL, x %s) TAGS (k text) PRIMARY TAGS (k); "
            "INSERT INTO r VALUES ('2020-01-01Z', '%s', 'a'); CREATE TABLE history AS %s; "
            "CREATE VIEW wanted AS TABLE history; DELETE FROM r; CREATE MATERIALIZED VIEW v AS %s",
            cases[i][0], cases[i][1], query, query);
        test_context("%s", text);
        PREPARE(c, text);
        PREPARE(c, LOAD);
        EXPECT_RUN(c, DIFFERENCES, "0");
        session_fixture_close(&f);
    }
}

TEST(history_load, r15_no_bucket_is_loaded_that_has_rows_or_that_the_view_has)
{
    static const char *const cases[][2] = {
        {"BEGIN; " LOAD "; ROLLBACK; SELECT min(b) FROM v",
         "BEGIN\nNOTICE 00000\nNOTICE 00000\nREFRESH MATERIALIZED VIEW\nROLLBACK\n2023-07-01 "
         "00:00:00+00"},
        {LOAD, "NOTICE 00000\nNOTICE 00000\nREFRESH MATERIALIZED VIEW"},
        {"SELECT b::date, n FROM v WHERE b < '2023-07-05Z' ORDER BY 1",
         "2023-06-29|99\n2023-06-30|99\n2023-07-01|4\n2023-07-02|4\n2023-07-03|4\n2023-07-04|4"},
        {"SELECT frozen_until::date FROM pg_stat_materialized_views", "2023-07-03"},
        {"SELECT sum(v) FROM r WHERE ts < '2023-07-04Z'", "4"},
        {"INSERT INTO r VALUES ('2023-07-03 01:00Z', 1, 'a'); SELECT n FROM v WHERE b = "
         "'2023-07-03Z'",
         "INSERT 0 1\n5"},
    };
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, VIEW_OF("v", "'1 day', ts"));
    PREPARE(c, "SELECT drop_chunks('r', timestamptz '2023-07-03Z')");
    PREPARE(c, "CREATE TABLE history AS SELECT b, 'other' k, 99 n FROM generate_series(timestamptz "
               "'2023-06-29Z', '2024-02-01Z', '1 day') b");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(history_load, a_history_that_does_not_fit_is_refused_with_the_reason)
{
    static const char *const cases[][2] = {
        {"SELECT timestamptz '2020-01-01Z' b, 1 avg",
         "add these columns to \"history\": k, count_v"},
        {"SELECT timestamptz '2020-01-01 01:00Z' b, 'a' k, 1 avg, 1 count_v",
         "no bucket of the view starts"},
        {"SELECT NULL::timestamptz b, 'a' k, 1 avg, 1 count_v", "its time is null"},
        {"SELECT timestamptz '2020-01-01Z' b, 'a' k, 1 avg, -1 count_v", "no rows can have"},
        {"SELECT timestamptz '2020-01-01Z' b, 'a' k, avg, 1 count_v FROM generate_series(1, 2) avg",
         "twice"},
    };
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, REPLACING_TABLE,
                                                  "CREATE MATERIALIZED VIEW v AS SELECT " DAY
                                                  ", k, avg(v) FROM r GROUP BY 1, 2");
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[256];
        (void)snprintf(text, sizeof text, "DROP VIEW IF EXISTS history; CREATE VIEW history AS %s",
                       cases[i][0]);
        PREPARE(c, text);
        EXPECT(strstr(session_run(c, LOAD), "ERROR") != NULL);
        test_context("%s: %s", text, c->message);
        EXPECT(strstr(c->message, cases[i][1]) != NULL);
    }
    EXPECT_RUN(c, "SELECT frozen_until IS NULL FROM pg_stat_materialized_views", "t");
    session_fixture_close(&f);
}

TEST(history_load, no_loaded_bucket_has_a_null_in_a_tag_that_is_not_null)
{
    struct session_fixture f;
    struct session_client *c =
        views_fixture_open(&f, REPLACING_TABLE, "ALTER TABLE r ADD TAG g text DEFAULT 'x'");
    PREPARE(c, "CREATE MATERIALIZED VIEW v AS SELECT " DAY
               ", k, g, sum(v) n FROM r GROUP BY 1, 2, 3; " DAYS);
    PREPARE(
        c,
        "CREATE TABLE history AS SELECT timestamptz '2020-01-01Z' b, 'new' k, NULL::text g, 1 n");
    PREPARE(c, "BEGIN; " LOAD);
    EXPECT_RUN(c, "ALTER TABLE r ALTER g SET NOT NULL", "ERROR 23502");
    PREPARE(c, "ROLLBACK; UPDATE history SET g = 'y'; INSERT INTO history VALUES ('2020-01-01Z', "
               "'a', NULL, 1)");
    PREPARE(c, "BEGIN; " LOAD "; ALTER TABLE r ALTER g SET NOT NULL; COMMIT");
    EXPECT_RUN(c, "SELECT k, g FROM v WHERE b < '2021-01-01' ORDER BY k", "a|x\nnew|y");
    EXPECT_RUN(c, "REFRESH MATERIALIZED VIEW days LOAD FROZEN FROM history", "ERROR 22023");
    EXPECT_CONTAINS(c->message, "NOT NULL tag \"g\"");
    session_fixture_close(&f);
}
