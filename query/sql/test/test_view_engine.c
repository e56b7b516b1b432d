/* SPDX-License-Identifier: Apache-2.0 */
/* State views, from their creation to their frozen buckets. */
#include <stdarg.h>
#include <stdio.h>

#include "proto/rollup_change.h"
#include "sql/test/access_fixture.h"
#include "sql/test/views_fixture.h"

#define TICKS                                                                                      \
    "CREATE TABLE t (ts timestamptz NOT NULL, price numeric, bid float8, size int, venue text, "   \
    "extra jsonb) "                                                                                \
    "TAGS (k text NOT NULL, lot int) PRIMARY TAGS (k); "                                           \
    "INSERT INTO t SELECT timestamptz '2023-12-28Z' + i * interval '7 min', i % 13 * 1.25, "       \
    "i % 7 - 1, i % 5, 'v' || i % 3, jsonb_build_object('n', i % 4), 's' || i % 2, 1 + i % 2 "     \
    "FROM generate_series(0, 1070) i"
#define HOUR "time_bucket('1 hour', ts)"

static struct session_client *open_ticks(struct session_fixture *f)
{
    struct session_client *c = session_fixture_open(f);
    PREPARE(c, TICKS);
    return c;
}

static void run_text(struct session_client *c, const char *format, ...) ERR_FORMAT(2, 3);

static void run_text(struct session_client *c, const char *format, ...)
{
    char text[1024];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    PREPARE(c, text);
}

/* Both queries must give the same rows, the first from buckets and the second from the rows. */
static void expect_same(struct session_client *c, const char *own, const char *plain)
{
    char text[1024];
    test_context("%s", plain);
    (void)snprintf(
        text, sizeof text,
        "SELECT count(*) > 0, md5(string_agg(q::text, ',' ORDER BY q::text)) FROM (%s) q", plain);
    PREPARE(c, "SET push_down = off");
    char wanted[128];
    (void)snprintf(wanted, sizeof wanted, "%s", session_run(c, text));
    EXPECT(wanted[0] == 't');
    PREPARE(c, "RESET push_down");
    (void)snprintf(
        text, sizeof text,
        "SELECT count(*) > 0, md5(string_agg(q::text, ',' ORDER BY q::text)) FROM (%s) q", own);
    EXPECT_RUN(c, text, wanted);
}

static void expect_plan(struct session_client *c, const char *query, const char *part)
{
    char text[1024];
    (void)snprintf(text, sizeof text, "EXPLAIN ANALYZE %s", query);
    const char *plan = session_run(c, text);
    test_context("%s\n%s", text, plan);
    EXPECT(strstr(plan, part) != NULL);
    EXPECT(strstr(plan, "(buckets: 0 stored") == NULL);
}

TEST(view_engine, r16_a_view_equals_its_query_with_unstored_clean_and_dirty_buckets)
{
    static const char *const queries[] = {
        "SELECT " HOUR
        " b, k, max(price), sum(bid * size), min(venue) FROM t WHERE bid > 0 GROUP BY 1, 2",
        "SELECT " HOUR " b, venue, extra ->> 'n' n, count(*), avg(price) FILTER (WHERE size > 1) "
        "FROM t GROUP BY 1, 2, 3",
        "SELECT time_bucket('1 month', ts) b, stddev(size), histogram(bid, 0, 4, 2) FROM t WHERE k "
        "= 's1' GROUP BY 1",
        "SELECT " HOUR " b, lot, sum(size * lot), last(venue, ts) FROM t WHERE lot < 9 AND ts > "
        "'2023-12-29 00:30Z' GROUP BY 1, 2, k",
        "SELECT " HOUR " b, k, candlestick_agg(ts, bid, size), time_weight('LOCF', ts, bid), "
        "counter_agg(ts, bid) FROM t GROUP BY 1, 2",
        "SELECT " HOUR " b, approx_percentile(0.5, percentile_agg(bid)), "
        "distinct_count(hyperloglog(64, venue)) FROM t GROUP BY 1",
        "SELECT " HOUR " b, size, max(extract(epoch FROM ts)) FROM t GROUP BY 1, 2 HAVING size > 0",
    };
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        struct session_fixture f;
        struct session_client *c = open_ticks(&f);
        run_text(c, "CREATE MATERIALIZED VIEW %s AS %s", "v", queries[i]);
        expect_same(c, "TABLE v", queries[i]);
        lead(&f.node);
        expect_same(c, "TABLE v", queries[i]);
        expect_plan(c, "TABLE v", "Materialized view: v");
        expect_plan(c, queries[i], "Materialized view: v");
        PREPARE(c, "DELETE FROM t WHERE size = 2 AND ts < '2023-12-30Z'; UPDATE t SET lot = 5 "
                   "WHERE k = 's0'");
        expect_same(c, "TABLE v", queries[i]);
        expect_same(c, queries[i], queries[i]);
        lead(&f.node);
        expect_same(c, "TABLE v", queries[i]);
        PREPARE(c, "BEGIN; UPDATE t SET lot = 7 WHERE k = 's1'");
        expect_same(c, "TABLE v", queries[i]);
        session_fixture_close(&f);
    }
}

static void count_and_run(void *rounds, size_t count, void (*job)(void *argument, size_t index),
                          void *argument)
{
    ++*(size_t *)rounds;
    while (count > 0) {
        job(argument, --count);
    }
}

TEST(view_engine, helpers_merge_the_stored_states_of_their_series)
{
    static const char *const queries[] = {
        "SELECT " HOUR " b, venue, percentile_agg(bid), sum(price * size) FROM t GROUP BY 1, 2",
        "SELECT percentile_agg(bid), sum(price * size) FROM t WHERE venue <> 'v1'",
    };
    size_t rounds = 0;
    const struct sql_helpers helpers = {count_and_run, &rounds, 3, 1};
    struct session_fixture f;
    struct session_client *c = open_ticks(&f);
    PREPARE(c, "DELETE FROM t WHERE ts >= '2024-01-01Z'; INSERT INTO t SELECT ts, price + i, "
               "bid * i, size, venue, extra, k || i, lot FROM t, generate_series(1, 3) i");
    run_text(c, "CREATE MATERIALIZED VIEW v AS %s", queries[0]);
    lead(&f.node);
    session_disconnect(c);
    f.node.helpers = &helpers;
    session_connect(c, &f.node);
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        rounds = 0;
        expect_plan(c, queries[i], "(buckets: 768 stored");
        EXPECT(rounds == 1);
        expect_same(c, queries[i], queries[i]);
    }
    PREPARE(c, "DELETE FROM t WHERE size = 2 AND ts < '2023-12-29Z'");
    expect_same(c, "TABLE v", queries[0]);
    expect_same(c, queries[1], queries[1]);
    PREPARE(c, "SET work_mem = '64kB'"); /* the copies are dropped */
    expect_same(c, "TABLE v", queries[0]);
    session_fixture_close(&f);
}

TEST(view_engine, a_query_on_the_table_uses_a_view_or_is_told_why_not)
{
    static const char *const cases[][2] = {
        {"SELECT sum(bid * size) FROM t WHERE bid > 0", "Materialized view: d"},
        {"SELECT upper(venue), count(*) FROM t WHERE ts >= '2023-12-29 10:30Z' AND bid > 0 AND ts "
         "< '2023-12-29 20:10Z' AND lot = 1 AND venue <> 'v1' GROUP BY 1",
         "Materialized view: h"},
        {"SELECT ts::date, k, variance(size) FROM t WHERE bid > 0 GROUP BY 1, 2",
         "Materialized view: d"},
        {"SELECT sum(bid * size) FROM t", "h, because the query lacks a condition"},
        {"SELECT sum(bid * size) FROM t WHERE bid > 0 AND size > 1", "condition on size"},
        {"SELECT size, count(*) FROM t WHERE bid > 0 GROUP BY 1", "group by size"},
        {"SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY bid) FROM t WHERE bid > 0",
         "View not used: h"},
        {"SELECT count(*) FROM t WHERE bid > 0 GROUP BY time_bucket('90 min', ts)",
         "do not consist of its buckets"},
        {"SELECT k, time_weight('LOCF', ts, bid) FROM t WHERE size = 1 GROUP BY 1",
         "Materialized view: weights"},
        {"SELECT k, time_weight('LOCF', ts, bid) FROM t WHERE size = 1 GROUP BY ROLLUP (k)",
         "needs all groups"},
        {"SELECT k, venue, count(*) FROM t WHERE bid > 0 GROUP BY CUBE (k, venue)",
         "Materialized view: d"},
        {"SELECT min(size) FROM t", "plain, because it lacks an aggregate of size"},
        {"SELECT count(*) FROM t", "Materialized view: plain"},
    };
    struct session_fixture f;
    struct session_client *c = open_ticks(&f);
    PREPARE(c, "CREATE MATERIALIZED VIEW h AS SELECT " HOUR
               " b, venue, sum(bid * size), stddev(size), percentile_agg(bid) p FROM t WHERE bid > "
               "0 GROUP BY 1, 2; "
               "CREATE MATERIALIZED VIEW d AS SELECT time_bucket('1 day', b) b, venue, sum(sum), "
               "rollup(p) FROM h GROUP BY 1, 2; "
               "CREATE MATERIALIZED VIEW weights AS SELECT " HOUR
               ", time_weight('LOCF', ts, bid) FROM t WHERE size = 1 GROUP BY 1, k; "
               "CREATE MATERIALIZED VIEW plain AS SELECT " HOUR ", max(size) FROM t GROUP BY 1");
    lead(&f.node);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        expect_plan(c, cases[i][0], cases[i][1]);
        expect_same(c, cases[i][0], cases[i][0]);
    }
    session_fixture_close(&f);
}

TEST(view_engine, frozen_buckets_survive_in_stacked_views_a_rewrite_and_an_export)
{
    static const char *const views[][3] = {
        {"h",
         "SELECT " HOUR
         " b, k, venue, avg(price), sum(size + 1), percentile_agg(bid) p FROM t GROUP BY 1, 2, 3",
         "01:00:00"},
        {"d",
         "SELECT time_bucket('1 day', b) b, venue, sum(sum), rollup(p) FROM h WHERE venue < 'v2' "
         "GROUP BY 1, 2",
         "1 day"},
        {"a",
         "SELECT time_bucket('1 day', b) b, round(avg(avg), 6) m, sum(sum) FROM h WHERE sum > 3 "
         "GROUP BY 1",
         "01:00:00"},
        {"w", "SELECT time_bucket('7 days', b) b, max(m) FROM a GROUP BY 1", "01:00:00"},
    };
    struct session_fixture f;
    struct session_client *c = open_ticks(&f);
    char text[128];
    for (size_t i = 0; i < SQL_COUNT(views); i++) {
        run_text(c, "CREATE MATERIALIZED VIEW %s AS %s", views[i][0], views[i][1]);
        run_text(c, "CREATE TABLE was_%s AS TABLE %s", views[i][0], views[i][0]);
        (void)snprintf(text, sizeof text,
                       "SELECT bucket_width FROM pg_stat_materialized_views WHERE relname = '%s'",
                       views[i][0]);
        EXPECT_RUN(c, text, views[i][2]);
    }
    lead(&f.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '2023-12-31Z')");
    PREPARE(c, "ALTER TABLE t ADD more int DEFAULT 1");
    run_text(c, "CREATE MATERIALIZED VIEW %s AS %s", "copied", views[0][1]);
    PREPARE(c, "INSERT INTO copied (\"stored buckets\") SELECT export_buckets('h')");
    lead(&f.node);
    expect_same(c, "TABLE copied", "TABLE was_h");
    for (size_t i = 0; i < SQL_COUNT(views); i++) {
        char own[16];
        (void)snprintf(own, sizeof own, "TABLE %s", views[i][0]);
        (void)snprintf(text, sizeof text, "TABLE was_%s", views[i][0]);
        expect_same(c, own, text);
    }
    EXPECT_RUN(c, "DELETE FROM h WHERE b >= '2023-12-30Z'", "ERROR 55000");
    EXPECT_RUN(c, "DELETE FROM h WHERE sum > 1 AND b < '2023-12-29Z'", "ERROR 0A000");
    PREPARE(c, "DELETE FROM h WHERE k = 's1' AND b < '2023-12-29Z'");
    expect_same(c, "TABLE h", "SELECT * FROM was_h WHERE NOT (k = 's1' AND b < '2023-12-29Z')");
    session_fixture_close(&f);
}

TEST(view_engine, r17_delete_removes_single_groups_from_frozen_buckets)
{
    static const char *const cases[][2] = {
        {"DELETE FROM h WHERE venue = 'v1'", "ERROR 55000"},
        {"BEGIN; DELETE FROM h WHERE venue = 'v0' AND b < '2023-12-28 01:00Z'; DELETE FROM h WHERE "
         "venue = 'v2' AND b < '2023-12-29Z'",
         "BEGIN\nDELETE 2\nERROR 25001"},
        {"ROLLBACK", "ROLLBACK"},
        {"DELETE FROM t WHERE venue = 'v1'", "DELETE 151\nWARNING 01000"},
        {"DELETE FROM h WHERE venue = 'v1'", "DELETE 144"},
        {"DELETE FROM h WHERE venue <> 'v1' AND k = 's0' AND b = '2023-12-29Z'", "DELETE 2"},
    };
    struct session_fixture f;
    struct session_client *c = open_ticks(&f);
    PREPARE(c, "CREATE MATERIALIZED VIEW h AS SELECT " HOUR
               " b, k, venue, sum(size), max(extra ->> 'n') FROM t GROUP BY 1, 2, 3; "
               "CREATE MATERIALIZED VIEW d AS SELECT time_bucket('1 day', b) b, venue, sum(sum) "
               "FROM h GROUP BY 1, 2; "
               "CREATE TABLE was AS SELECT * FROM h WHERE venue <> 'v1' AND (k <> 's0' OR b <> "
               "'2023-12-29Z')");
    lead(&f.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '2023-12-31Z')");
    EXPECT_CASES(c, cases);
    lead(&f.node);
    expect_same(c, "TABLE h", "TABLE was");
    expect_same(c, "TABLE d",
                "SELECT time_bucket('1 day', b), venue, sum(sum) FROM was GROUP BY 1, 2");
    session_fixture_close(&f);
}

TEST(view_engine, a_bucket_may_be_larger_than_a_stored_value)
{
    static const char *const large =
        "SELECT time_bucket('1 day', ts) b, repeat(venue, size * 3000) x, count(*) FROM t WHERE ts "
        "> '2023-12-28 23:50Z' GROUP BY 1, 2";
    struct session_fixture f;
    struct session_client *c = open_ticks(&f);
    run_text(c, "CREATE MATERIALIZED VIEW %s AS %s", "v", large);
    lead(&f.node);
    expect_plan(c, "TABLE v", "Materialized view: v");
    expect_same(c, "TABLE v", large);
    session_fixture_close(&f);
}

/* Rule R6. */
TEST(view_engine, a_row_that_fails_keeps_only_its_series_dirty_and_refresh_names_the_error)
{
    struct session_fixture f;
    struct session_client *c = open_ticks(&f);
    PREPARE(c, "CREATE MATERIALIZED VIEW v AS SELECT " HOUR
               " b, k, sum(100 / (size + 1)) FROM t GROUP BY 1, 2; "
               "INSERT INTO t (ts, size, k) VALUES ('2023-12-29 00:00:01Z', -1, 's0')");
    lead(&f.node);
    EXPECT_RUN(c, "TABLE v", "ERROR 22012");
    expect_plan(c, "SELECT * FROM v WHERE k = 's1'", "Materialized view: v");
    EXPECT_RUN(c, "REFRESH MATERIALIZED VIEW v", "ERROR 55000");
    EXPECT(strstr(c->message, "division by zero, in the bucket 2023-12-29 00:00:00+00") != NULL);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '2023-12-29Z')");
    PREPARE(c, "DELETE FROM t WHERE size = -1");
    lead(&f.node);
    EXPECT_RUN(c, "SELECT dirty_buckets FROM pg_stat_materialized_views", "0");
    session_fixture_close(&f);
}

TEST(view_engine, refresh_names_a_series_only_to_a_reader_of_the_table)
{
    struct access_fixture f;
    access_fixture_open(&f);
    PREPARE(&f.root,
            "CREATE MATERIALIZED VIEW q AS SELECT " HOUR ", sum(1 / (v - 20)) FROM t GROUP BY 1");
    PREPARE(&f.root, "GRANT ALL ON q TO ann");
    lead(&f.node);
    EXPECT_RUN(&f.root, "REFRESH MATERIALIZED VIEW q", "ERROR 55000");
    EXPECT_CONTAINS(f.root.message, "d.q: series (k=b): division by zero");
    EXPECT_RUN(&f.ann, "REFRESH MATERIALIZED VIEW q", "ERROR 55000");
    EXPECT_CONTAINS(f.ann.message, "d.q: division by zero");
    access_fixture_close(&f);
}

#define QUOTIENTS "SELECT " HOUR " b, k, sum(100 / (size + 1)), max(bid) FROM t GROUP BY 1, 2"
#define ZERO_DIVISORS                                                                              \
    "INSERT INTO t (ts, size, k) VALUES ('2023-12-30 00:00:01Z', -1, 's0'), "                      \
    "('2023-12-31 05:00:01Z', -1, 's0')"

TEST(view_engine, an_export_leaves_out_only_the_failing_buckets_that_are_not_frozen)
{
    struct session_fixture f;
    struct session_client *c = open_ticks(&f);
    PREPARE(c, "CREATE MATERIALIZED VIEW v AS " QUOTIENTS "; CREATE TABLE was AS TABLE v");
    lead(&f.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '2023-12-29Z')");
    PREPARE(c, ZERO_DIVISORS "; CREATE MATERIALIZED VIEW copied AS " QUOTIENTS);
    PREPARE(c, "CREATE TABLE records AS SELECT export_buckets('v')");
    EXPECT_CONTAINS(c->message, "leaves out 2 of the buckets of \"v\"");
    EXPECT_CONTAINS(c->message, "series (k=s0): division by zero, in the bucket 2023-12-30 00:00");
    expect_same(c, "SELECT b, k, max FROM v", "SELECT b, k, max FROM was");
    PREPARE(c, "INSERT INTO copied (\"stored buckets\") TABLE records");
    PREPARE(c, "DELETE FROM t WHERE size = -1");
    expect_same(c, "TABLE copied", "TABLE was");

    PREPARE(c, "INSERT INTO t (ts, size, k) VALUES ('2023-12-28Z', -1, 's1')");
    PREPARE(c, "BEGIN; REFRESH MATERIALIZED VIEW v RECOMPUTE FROZEN FROM '2023-12-28Z' TO "
               "'2023-12-29Z'; COMMIT");
    EXPECT_RUN(c, "SELECT count(*) FROM export_buckets('v')", "ERROR 22023");
    EXPECT_CONTAINS(c->message, "materialized view d.v: series (k=s1)");
    session_fixture_close(&f);
}

/* One step of an erasure's walk over the view v. Returns whether the walk has ended. */
static bool discard_stuck(struct session_fixture *f, enum err_code expected)
{
    struct tsdb_view *v = tsdb_view_pin(f->node.store.db);
    struct rollup_engine *engine = sql_view_engine_open(NULL);
    struct rollup_walk walk = {stored_table(f, "v")->id, v->index, 0};
    struct buf body = {0};
    struct err e;
    EXPECT_OK(rollup_refresh_find_stuck(v, engine, &walk, &body, &e));
    sql_view_engine_close(engine);
    tsdb_view_unpin(v);
    EXPECT(body.size > 0);
    rollup_change_put(
        &body, &(struct rollup_change){bytes_str("d"), bytes_str("v"), .action = ROLLUP_DISCARD});
    EXPECT_UINT(apply_body(&f->node.store, COMMAND_ROLLUP, buf_bytes(&body)), expected);
    buf_deinit(&body);
    return walk.series_id == UINT64_MAX;
}

TEST(view_engine, r18_discarded_buckets_stay_dirty_and_frozen_ones_stay)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, TICKS);
    PREPARE(c, "CREATE MATERIALIZED VIEW v AS " QUOTIENTS "; CREATE TABLE was AS TABLE v");
    lead(&f.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '2023-12-29Z')");
    PREPARE(c, ZERO_DIVISORS "; UPDATE t SET price = 1 WHERE ts >= '2023-12-30Z'");
    EXPECT(!discard_stuck(&f, ERR_OK)); /* s1 awaits its refresh */
    lead(&f.node);
    EXPECT(discard_stuck(&f, ERR_OK));
    PREPARE(c, "DELETE FROM t WHERE size = -1");
    expect_same(c, "TABLE v", "TABLE was");
    lead(&f.node);
    expect_same(c, "TABLE v", "TABLE was");
    session_fixture_close(&f);
}

TEST(view_engine, a_sum_that_overflows_holds_up_no_expiry_and_no_other_column)
{
    static const char *const cases[][2] = {
        {"SELECT max FROM words WHERE k = 'x'", "1e+308"},
        {"SELECT max FROM days WHERE k = 'x'", "1e+308"},
        {"SELECT count(*) FROM words WHERE k = 'x'", "1"},
        {"SELECT sum FROM words WHERE k = 'x'", "ERROR 22003"},
        {"SELECT max, sum, avg, stddev, corr, num_vals(p) FROM states WHERE k = 'x'",
         "1e+308|Infinity|Infinity|NaN|NaN|2"},
        {"SELECT count(*) > 0 FROM export_buckets('states')", "t"},
        {"SELECT sum(x) FROM (VALUES (1e308::float8), (1e308)) v (x)", "ERROR 22003"},
    };
    struct session_fixture f;
    struct session_client *c = open_ticks(&f);
    PREPARE(c, "INSERT INTO t (ts, bid, k) VALUES ('2023-12-28Z', 1e308, 'x'), ('2023-12-28 "
               "00:01Z', 1e308, 'x')");
    PREPARE(c, "CREATE MATERIALIZED VIEW words AS SELECT " HOUR
               " b, k, max(bid), sum(bid) FROM t GROUP BY 1, 2");
    PREPARE(c, "CREATE MATERIALIZED VIEW days AS SELECT time_bucket('1 day', b), k, max(max), "
               "sum(sum) FROM words GROUP BY 1, 2");
    PREPARE(
        c,
        "CREATE MATERIALIZED VIEW states AS SELECT " HOUR " b, k, max(bid), sum(bid), avg(bid), "
        "stddev(bid), corr(bid, bid), percentile_agg(bid) p, stats_agg(bid), counter_agg(ts, bid), "
        "time_weight('Linear', ts, bid), candlestick_agg(ts, bid, bid) FROM t GROUP BY 1, 2");
    EXPECT_CASES(c, cases);
    PREPARE(c, "ALTER TABLE t SET RETENTIONS 2d");
    lead_and_expire(&f.node);
    EXPECT_RUN(c, "SELECT count(*) FROM t WHERE ts < '2023-12-30Z'", "0");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(view_engine, the_time_may_be_an_integer_or_a_date)
{
    static const char *const cases[][3] = {
        {"int8 NOT NULL, v int) WITH (tsdb.hypertable, tsdb.partition_column = 'at')",
         "i * 7 - 300", "time_bucket(50, at)"},
        {"int2 NOT NULL, v int) WITH (tsdb.hypertable, tsdb.partition_column = 'at')",
         "i * 7 - 300", "time_bucket(50, at, 3)"},
        {"int4 NOT NULL, v int) WITH (tsdb.hypertable, tsdb.partition_column = 'at', time_unit = "
         "'s')",
         "1704000000 + i * 900", "time_bucket(3600, at)"},
        {"date NOT NULL, v int) WITH (tsdb.hypertable, tsdb.partition_column = 'at')",
         "date '2023-07-01' + i", "time_bucket('7 days', at)"},
        {"date NOT NULL, v int) WITH (tsdb.hypertable, tsdb.partition_column = 'at')",
         "date '2023-07-01' + i", "time_bucket('1 month', at)"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct session_fixture f;
        struct session_client *c = session_fixture_open(&f);
        char query[128];
        (void)snprintf(query, sizeof query, "SELECT %s b, sum(v) FROM n GROUP BY 1", cases[i][2]);
        run_text(c,
                 "CREATE TABLE n (at %s; INSERT INTO n SELECT %s, i FROM generate_series(0, 200) i",
                 cases[i][0], cases[i][1]);
        run_text(c, "CREATE MATERIALIZED VIEW %s AS %s; CREATE TABLE was AS TABLE v", "v", query);
        lead(&f.node);
        expect_plan(c, query, "Materialized view: v");
        expect_same(c, "TABLE v", query);
        PREPARE(c, "SELECT drop_chunks('n', (SELECT at FROM n WHERE v = 100))");
        EXPECT_RUN(c, "SELECT min(v) BETWEEN 60 AND 100 FROM n", "t");
        expect_same(c, "TABLE v", "TABLE was");
        expect_same(c, "SELECT * FROM v WHERE b <= (SELECT min(b) FROM was)",
                    "SELECT * FROM was ORDER BY b LIMIT 1");
        session_fixture_close(&f);
    }
}

TEST(view_engine, the_policies_of_an_integer_time_count_its_unit)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(
        c,
        "CREATE TABLE n (at int8 NOT NULL) WITH (tsdb.hypertable, tsdb.partition_column = 'at'); "
        "CREATE MATERIALIZED VIEW bare AS SELECT count(*) FROM n GROUP BY time_bucket(60, at); "
        "ALTER TABLE n SET (time_unit = 's'); "
        "CREATE MATERIALIZED VIEW v AS SELECT count(*) FROM n GROUP BY time_bucket(60, at)");
    EXPECT_RUN(c, "ALTER MATERIALIZED VIEW bare SET RETENTIONS 1y", "ERROR 55000");
    PREPARE(c, "SELECT add_continuous_aggregate_policy('v', 7200, 60, '1 hour')");
    PREPARE(c, "SELECT add_retention_policy('v', 864000)");
    EXPECT_RUN(c,
               "SELECT bucket_width, start_offset, retention FROM pg_stat_materialized_views ORDER "
               "BY relname",
               "NULL|NULL|NULL\n00:01:00|02:00:00|10 days");
    session_fixture_close(&f);
}

TEST(view_engine, a_query_is_refused_with_the_reason)
{
    static const char *const cases[][2] = {
        {"count(DISTINCT size) FROM t", "DISTINCT"},
        {"string_agg(venue, ',') FROM t", "needs all rows"},
        {"sum(size) FROM t WHERE ts > now()", "clock"},
        {"max(extract(hour FROM ts)) FROM t", "session"},
        {"time_weight('LOCF', ts, bid) FROM t", "several series"},
        {"count(*) FROM t JOIN t u USING (ts)", "a join"},
    };
    struct session_fixture f;
    struct session_client *c = open_ticks(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[256];
        (void)snprintf(text, sizeof text, "CREATE MATERIALIZED VIEW x AS SELECT %s GROUP BY " HOUR,
                       cases[i][0]);
        EXPECT_RUN(c, text, "ERROR 0A000");
        test_context("%s: %s", text, c->message);
        EXPECT(strstr(c->message, cases[i][1]) != NULL);
    }
    EXPECT_RUN(c, "SELECT candlestick(now(), 2, 1, 3, 2, 1)", "ERROR 22023");
    session_fixture_close(&f);
}

TEST(view_engine, the_creation_warns_if_the_view_will_be_larger_than_its_table)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, REPLACING_TABLE "; INSERT INTO r SELECT timestamptz '2023-12-01Z' + i / 20 * "
                               "interval '1 hour', i, i % 20 FROM generate_series(0, 10999) i");
    EXPECT_RUN(
        c, "CREATE MATERIALIZED VIEW big AS SELECT " HOUR ", percentile_agg(v) FROM r GROUP BY 1",
        "NOTICE 00000\nWARNING 01000\nCREATE MATERIALIZED VIEW");
    EXPECT_RUN(c,
               "CREATE MATERIALIZED VIEW small AS SELECT time_bucket('7 days', ts), stddev(v) FROM "
               "r GROUP BY 1",
               "NOTICE 00000\nCREATE MATERIALIZED VIEW");
    session_fixture_close(&f);
}

TEST(view_engine, gauges_and_states_follow_the_rows_through_stacked_views)
{
    static const char days[] =
        "SELECT time_bucket('1 day', ts), k, gauge_agg(ts, bid), state_agg(ts, venue) s, "
        "duration_in(state_agg(ts, size), 1) FROM t GROUP BY 1, 2";
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, TICKS);
    PREPARE(c, "CREATE MATERIALIZED VIEW v AS SELECT " HOUR
               " b, k, gauge_agg(ts, bid) g, state_agg(ts, venue) s, state_agg(ts, size) n FROM t "
               "GROUP BY 1, 2");
    PREPARE(c, "CREATE MATERIALIZED VIEW w AS SELECT time_bucket('1 day', b), k, rollup(g) g, "
               "rollup(s) s, duration_in(rollup(n), 1) FROM v GROUP BY 1, 2");
    lead(&f.node);
    expect_plan(c, days, "Materialized view: ");
    expect_same(c, "TABLE w", days);
    PREPARE(c, "DELETE FROM t WHERE size = 2 AND ts < '2023-12-30Z'");
    expect_same(c, "TABLE w", days);
    expect_same(c, days, days);
    session_fixture_close(&f);
}
