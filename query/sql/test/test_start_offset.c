/* SPDX-License-Identifier: Apache-2.0 */
/* The start_offset of a refresh policy (rule R14). */
#include "sql/test/access_fixture.h"
#include "sql/test/transfer_fixture.h"
#include "sql/test/views_fixture.h"

#define POLICY(view, offset)                                                                       \
    "SELECT add_continuous_aggregate_policy('" view "', " offset ", NULL, interval '1 hour') > 0"
#define PURGE "DELETE FROM r WHERE ts < '2023-10-10 09:00Z'" /* 406 rows */
#define TOTAL(view) "SELECT sum(n) FROM " view
#define NOTICED "NOTICE 00000\n"
#define WARNED "\nWARNING 01000"

static struct session_client *open_policy(struct session_fixture *f, const char *table)
{
    struct session_client *c = views_fixture_open(f, table, DAYS);
    EXPECT_RUN(c, POLICY("days", "interval '1 month'"), NOTICED "t");
    return c;
}

TEST(start_offset, r14_a_purge_deletes_exactly_its_rows_and_keeps_their_whole_buckets)
{
    static const char *const cases[][2] = {
        {"BEGIN; " PURGE "; " TOTAL("days") "; ROLLBACK",
         "BEGIN\n" NOTICED "DELETE 406\n736\nROLLBACK"},
        {"SELECT frozen_until FROM pg_stat_materialized_views", "NULL"},
        {PURGE, NOTICED "DELETE 406"},
        {"SELECT min(ts) FROM r; " TOTAL("days"), "2023-10-10 12:00:00+00\n736"},
        {"DELETE FROM r WHERE '2023-10-10 12:00Z' >= ts RETURNING v", NOTICED "1"},
        {PURGE, "DELETE 0"},
        /* The offset ends within 2 December. */
        {"DELETE FROM r WHERE ts < '2023-12-10'", NOTICED "DELETE 241" WARNED},
        {"SELECT frozen_until FROM pg_stat_materialized_views", "2023-12-02 00:00:00+00"},
        {TOTAL("days"), "704"},
    };
    for (int i = 0; i < 4; i++) {
        struct session_fixture f;
        struct session_client *c = open_policy(&f, i < 2 ? REPLACING_TABLE : HYPERTABLE);
        if (i % 2 == 1) {
            EXPECT_OK(set_setting(&f.node.store, "xact_logged_delete_rows", "0"));
        }
        EXPECT_CASES(c, cases);
        session_fixture_close(&f);
    }
}

TEST(start_offset, a_purge_says_nothing_of_a_view_without_buckets_before_the_offset)
{
    struct session_fixture f;
    struct session_client *c =
        views_fixture_open(&f, HYPERTABLE, DAYS "; " VIEW_OF("years", "'1 year', ts"));
    PREPARE(c, POLICY("days", "'1 month'") "; " POLICY("years", "'11 months'"));
    EXPECT_RUN(c, PURGE, NOTICED "DELETE 406");
    EXPECT_CONTAINS(c->message, "\"days\"");
    session_fixture_close(&f);
}

#define DUMPED                                                                                     \
    "CREATE TABLE public.n (ts timestamptz NOT NULL, v int8) WITH (tsdb.hypertable); "             \
    "CREATE MATERIALIZED VIEW public.x WITH (start_offset = '1 day') AS "                          \
    "SELECT time_bucket('1 day', ts), sum(v) FROM public.n GROUP BY 1"
#define OLD_ROW "INSERT INTO public.n VALUES ('2023-01-01', 1)"

TEST(start_offset, the_old_rows_of_a_dump_give_no_warning)
{
    struct session_fixture f;
    struct session_client *c = open_policy(&f, HYPERTABLE);
    PREPARE(c, "SET search_path = ''; BEGIN; " DUMPED "; " OLD_ROW);
    EXPECT_RUN(c, "COMMIT", "COMMIT");
    lead(&f.node);
    EXPECT_RUN(c, OLD_ROW, "INSERT 0 1");
    EXPECT_RUN(c, "DELETE FROM public.n WHERE v = 1", "DELETE 2" WARNED);
    session_fixture_close(&f);
}

TEST(start_offset, the_old_rows_of_an_import_warn_only_if_the_view_was_there)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, DUMPED "; " OLD_ROW);
    lead(&f.session.node);
    PREPARE(c, "EXPORT INTO CSV " URL("x") " FROM DATABASE d");
    PREPARE(c, "DROP DATABASE d CASCADE");
    EXPECT(strstr(session_run(c, "IMPORT DATABASE CSV DATA (" URL("x") ")"), "WARNING") == NULL);
    EXPECT_RUN(c, "SELECT sum FROM x", "1");
    PREPARE(c, "TRUNCATE n");
    EXPECT_CONTAINS(session_run(c, "IMPORT DATABASE CSV DATA (" URL("x") ") WITH data_only"),
                    WARNED);
    transfer_fixture_close(&f);
}

TEST(start_offset, a_purge_keeps_the_months_of_a_stacked_view_whose_source_follows)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(
        &f, HYPERTABLE,
        DAYS "; CREATE MATERIALIZED VIEW x WITH (start_offset = '7 days') AS "
             "SELECT time_bucket('1 month', b) b, sum(n) n FROM days GROUP BY 1");
    EXPECT_RUN(c, PURGE, NOTICED "DELETE 406");
    lead(&f.node);
    EXPECT_RUN(c, TOTAL("x") "; " TOTAL("days"), "736\n330");
    EXPECT_RUN(c, "SELECT max(frozen_until) FROM pg_stat_materialized_views",
               "2023-11-01 00:00:00+00");
    session_fixture_close(&f);
}

TEST(start_offset, r14_a_purge_keeps_a_month_that_is_only_partly_older_than_the_offset)
{
    static const char *const cases[][2] = {
        {POLICY("months", "interval '10 days'"), NOTICED "t"},
        {"DELETE FROM r WHERE ts < '2023-12-05 09:00'", NOTICED "DELETE 630"},
        {"DELETE FROM r WHERE ts < '2023-12-23'", NOTICED "DELETE 70"},
        {"SELECT n FROM months WHERE b = '2023-12-01'", "124"},
        {"BEGIN; DELETE FROM r WHERE ts < '2023-12-25'", "BEGIN\nWARNING 01000\nDELETE 8"},
    };
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, HYPERTABLE, MONTHS);
    EXPECT_CASES(c, cases);
    EXPECT_CONTAINS(c->message, "2023-12-01 00:00:00+00 of \"months\" is now incomplete");
    session_fixture_close(&f);
}

TEST(start_offset, the_view_follows_other_changes_of_old_buckets_with_a_warning)
{
    static const char *const cases[][2] = {
        {"INSERT INTO r VALUES ('2023-12-20 01:00', 0, 'b')", "INSERT 0 1"},
        {"DELETE FROM r WHERE k = 'b'", "DELETE 1"},
        {"INSERT INTO r VALUES ('2023-09-20 01:00', 10, 'b')", "INSERT 0 1" WARNED},
        {"UPDATE r SET v = 100 WHERE k = 'b'", "UPDATE 1" WARNED},
        {"DELETE FROM r WHERE k = 'a' AND ts < '2023-07-02'", "DELETE 4" WARNED},
        {"DELETE FROM r WHERE ts >= '2023-07-03' AND ts < '2023-07-04'", "DELETE 4" WARNED},
        {TOTAL("days"), "828"},
        {"TRUNCATE r", "TRUNCATE TABLE" WARNED},
        {TOTAL("days"), "NULL"},
    };
    for (int i = 0; i < 2; i++) {
        struct session_fixture f;
        struct session_client *c = open_policy(&f, i == 0 ? REPLACING_TABLE : HYPERTABLE);
        EXPECT_CASES(c, cases);
        session_fixture_close(&f);
    }
}

TEST(start_offset, r14_a_purge_waits_for_dirty_buckets_also_if_its_snapshot_is_fixed)
{
    struct session_fixture f;
    struct session_client *c = open_policy(&f, HYPERTABLE);
    PREPARE(c, "INSERT INTO r VALUES ('2023-08-01 01:00', 1000, 'a')");
    PREPARE(c, "BEGIN ISOLATION LEVEL REPEATABLE READ; INSERT INTO r VALUES (now(), 0, 'a')");
    f.node.before_proposal = lead;
    f.node.context = &f.node;
    EXPECT_RUN(c, PURGE "; COMMIT", NOTICED "DELETE 407\nCOMMIT");
    EXPECT_RUN(c, TOTAL("days"), "1736");
    session_fixture_close(&f);
}

TEST(start_offset, r14_a_purge_after_a_change_of_its_rows_succeeds_with_a_warning)
{
    struct session_fixture f;
    struct session_client *c = open_policy(&f, REPLACING_TABLE);
    PREPARE(c, "BEGIN; UPDATE r SET v = 9 WHERE ts = '2023-08-01'; " PURGE);
    EXPECT_RUN(c, "COMMIT", "COMMIT" WARNED WARNED);
    EXPECT_CONTAINS(c->message, "without the last changes");
    EXPECT_RUN(c, TOTAL("days"), "736");
    session_fixture_close(&f);
}

TEST(start_offset, a_purge_and_its_notice_need_no_right_on_the_view)
{
    struct access_fixture f;
    access_fixture_open(&f);
    PREPARE(&f.root, "CREATE MATERIALIZED VIEW x WITH (start_offset = '1 day') AS SELECT sum(v) "
                     "FROM t GROUP BY time_bucket('1h', ts); GRANT DELETE ON t TO ann");
    lead(&f.node);
    EXPECT_RUN(&f.ann, "DELETE FROM t WHERE ts < '2000-01-01'", NOTICED "DELETE 2");
    EXPECT_RUN(&f.root, "TABLE x", "30");
    access_fixture_close(&f);
}

TEST(start_offset, is_shown_replaced_and_removed)
{
    static const char *const cases[][2] = {
        {"SELECT reloptions FROM pg_class WHERE relname = 'days'", "{\"start_offset=1 mon\"}"},
        {POLICY("days", "'1 month'"), "NOTICE 42710\nt"},
        {POLICY("days", "17"), "WARNING 01000\nt"},
        {POLICY("days", "NULL"), NOTICED "t"},
        {POLICY("days", "'36 hours'"), NOTICED "t"},
        {"ALTER MATERIALIZED VIEW days SET RETENTIONS 9y", "ALTER MATERIALIZED VIEW"},
        {"SELECT start_offset FROM pg_stat_materialized_views", "36:00:00"},
    };
    struct session_fixture f;
    struct session_client *c = open_policy(&f, HYPERTABLE);
    EXPECT_CASES(c, cases);
    EXPECT_CONTAINS(session_run(c, "SHOW CREATE MATERIALIZED VIEW days"),
                    "WITH (start_offset = '36:00:00') AS");
    PREPARE(c, "SELECT remove_continuous_aggregate_policy('days')");
    EXPECT_RUN(c, PURGE "; " TOTAL("days"), "DELETE 406\n330");
    session_fixture_close(&f);
}

TEST(start_offset, a_delete_names_no_view_that_its_user_may_not_see)
{
    struct access_fixture f;
    access_fixture_open(&f);
    PREPARE(&f.root, REPLACING_TABLE "; " HALF_YEAR "; GRANT SELECT, DELETE ON r TO ann");
    PREPARE(&f.root, VIEW_OF("secret WITH (start_offset = '1 day')", "'1 day', ts"));
    lead(&f.node);
    EXPECT_RUN(&f.ann, "DELETE FROM r WHERE ts < '2023-07-03Z'", "NOTICE 00000\nDELETE 8");
    EXPECT_CONTAINS(f.ann.message, "a materialized view keeps its buckets");
    EXPECT_RUN(&f.ann, "DELETE FROM r WHERE v = 2", "DELETE 0\nWARNING 01000");
    EXPECT_CONTAINS(f.ann.message, "still counts the deleted rows, because");
    EXPECT_RUN(&f.root, "SELECT sum(n) FROM secret", "736");
    access_fixture_close(&f);
}
