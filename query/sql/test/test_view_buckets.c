/* SPDX-License-Identifier: Apache-2.0 */
/* A bucket that a view shows is whole or gone. All of it holds at cluster version 3. */
#include "sql/planner/view_buckets.h"

#include "sql/test/transfer_fixture.h"
#include "sql/test/views_fixture.h"

#define OLDEST(view) "SELECT b, n FROM " view " ORDER BY b LIMIT 1"
#define STACKED(name, bucket, from)                                                                \
    "; CREATE MATERIALIZED VIEW " name " AS SELECT time_bucket(" bucket ") b, k, sum(n) n "        \
    "FROM " from " GROUP BY 1, 2"

TEST(view_buckets, expire_as_a_whole_and_stay_away_when_the_retention_grows)
{
    static const char *const cases[][2] = {
        {VIEW_OF("x", "'1 month', ts"), "2023-10-01 00:00:00+00|124"},
        {VIEW_OF("x", "'3 months', ts"), "2023-10-01 00:00:00+00|368"},
        {VIEW_OF("x", "'1 month', ts, interval '20 days'"), "2023-09-21 00:00:00+00|120"},
        {VIEW_OF("x", "'1 day', ts, 'America/Denver'"), "2023-09-14 06:00:00+00|4"},
        {VIEW_OF("x", "'1 week', ts, 'Asia/Tehran'"), "2023-09-17 20:30:00+00|28"},
        {VIEW_OF("w", "'1 week', ts, 'Europe/Oslo'") STACKED("x", "'1 month', b", "w"),
         "2023-10-01 00:00:00+00|140"},
    };
    for (size_t i = 0; i < 2 * SQL_COUNT(cases); i++) {
        struct session_fixture f;
        test_context("%s", cases[i / 2][0]);
        struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, cases[i / 2][0]);
        PREPARE(c, i % 2 == 0 ? "ALTER TABLE r SET RETENTIONS 3d" : "SELECT");
        PREPARE(c, "ALTER MATERIALIZED VIEW x SET RETENTIONS 110d"); /* 14 September, 03:04 */
        lead_and_expire(&f.node);
        EXPECT_RUN(c, OLDEST("x"), cases[i / 2][1]);
        EXPECT_RUN(c, "ALTER MATERIALIZED VIEW x SET RETENTIONS 0",
                   "NOTICE 00000\nALTER MATERIALIZED VIEW");
        EXPECT_RUN(c, OLDEST("x"), cases[i / 2][1]);
        session_fixture_close(&f);
    }
}

TEST(view_buckets, a_stacked_view_keeps_all_days_of_an_expired_month)
{
    struct session_fixture f;
    struct session_client *c =
        views_fixture_open(&f, HYPERTABLE, MONTHS STACKED("years", "'1 year', b", "months"));
    PREPARE(c, "ALTER MATERIALIZED VIEW months SET RETENTIONS 110d");
    lead_and_expire(&f.node);
    EXPECT_RUN(c, "SELECT n FROM years", "736");
    PREPARE(c, "ALTER MATERIALIZED VIEW months SET RETENTIONS 0");
    lead(&f.node);
    EXPECT_RUN(c, "SELECT n FROM years; " OLDEST("months"), "736\n2023-10-01 00:00:00+00|124");
    session_fixture_close(&f);
}

TEST(view_buckets, stay_away_when_the_retention_shrinks_and_grows_in_turn)
{
    static const char *const cases[][2] = {
        {"110d", "2023-10-01 00:00:00+00|124"}, {"170d", "2023-10-01 00:00:00+00|124"},
        {"80d", "2023-11-01 00:00:00+00|120"},  {"85d", "2023-11-01 00:00:00+00|120"},
        {"50d", "2023-12-01 00:00:00+00|124"},  {"0", "2023-12-01 00:00:00+00|124"},
    };
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, HYPERTABLE, MONTHS);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[80];
        (void)snprintf(text, sizeof text, "ALTER MATERIALIZED VIEW months SET RETENTIONS %s",
                       cases[i][0]);
        PREPARE(c, text);
        lead_and_expire(&f.node);
        EXPECT_RUN(c, OLDEST("months"), cases[i][1]);
    }
    session_fixture_close(&f);
}

TEST(view_buckets, a_view_that_is_stacked_later_equals_its_query)
{
    struct session_fixture f;
    struct session_client *c =
        views_fixture_open(&f, HYPERTABLE, MONTHS STACKED("early", "'1 year', b", "months"));
    PREPARE(c, "ALTER MATERIALIZED VIEW months SET RETENTIONS 110d");
    lead_and_expire(&f.node);
    PREPARE(c, STACKED("late", "'1 year', b", "months"));
    for (int i = 0; i < 2; i++) {
        EXPECT_RUN(c, "SELECT sum(n) FROM months; SELECT n FROM late; SELECT n FROM early",
                   "368\n368\n736");
        lead(&f.node);
    }
    session_fixture_close(&f);
}

TEST(view_buckets, an_import_does_not_show_the_rest_of_an_expired_bucket)
{
    for (int stacks = 0; stacks < 2; stacks++) {
        struct transfer_fixture f;
        struct session_client *c = transfer_fixture_open(&f);
        PREPARE(c, HYPERTABLE "; " HALF_YEAR);
        PREPARE(c, stacks ? MONTHS STACKED("years", "'1 year', b", "months") : MONTHS);
        PREPARE(c, "ALTER MATERIALIZED VIEW months SET RETENTIONS 110d");
        lead_and_expire(&f.session.node);
        PREPARE(c, "EXPORT INTO CSV " URL("x") " FROM DATABASE d");
        PREPARE(c, "DROP DATABASE d CASCADE");
        PREPARE(c, "IMPORT DATABASE CSV DATA (" URL("x") ")");
        PREPARE(c, "ALTER MATERIALIZED VIEW months SET RETENTIONS 0");
        lead(&f.session.node);
        EXPECT_RUN(c, OLDEST("months"), "2023-10-01 00:00:00+00|124");
        if (stacks) {
            EXPECT_RUN(c, "SELECT n FROM years", "736");
        }
        transfer_fixture_close(&f);
    }
}

TEST(view_buckets, a_cut_bucket_that_has_not_ended_returns_with_a_warning)
{
    struct session_fixture f;
    struct session_client *c =
        views_fixture_open(&f, HYPERTABLE, VIEW_OF("x", "'1 year', ts, timestamptz '2000-07-01Z'"));
    PREPARE(c, "ALTER MATERIALIZED VIEW x SET RETENTIONS 110d");
    lead_and_expire(&f.node);
    EXPECT_RUN(c, "TABLE x", "");
    EXPECT_CONTAINS(session_run(c, STACKED("y", "'2 years', b, timestamptz '2000-07-01Z'", "x")),
                    "WARNING 01000");
    EXPECT_RUN(c, "ALTER MATERIALIZED VIEW x SET RETENTIONS 0",
               "WARNING 01000\nNOTICE 00000\nALTER MATERIALIZED VIEW");
    session_fixture_close(&f);
}

TEST(view_buckets, an_export_leaves_out_the_rest_of_an_expired_bucket)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, HYPERTABLE, MONTHS);
    PREPARE(c, "SELECT drop_chunks('r', timestamptz '2023-12-01Z')");
    PREPARE(c, "ALTER MATERIALIZED VIEW months SET RETENTIONS 110d");
    lead_and_expire(&f.node);
    PREPARE(c, VIEW_OF("x", "'1 month', ts"));
    PREPARE(c, "INSERT INTO x (\"stored buckets\") SELECT export_buckets('months')");
    EXPECT_RUN(c, OLDEST("x"), "2023-10-01 00:00:00+00|124");
    session_fixture_close(&f);
}

TEST(view_buckets, that_have_all_expired_stay_away_after_an_export)
{
    struct session_fixture f;
    struct session_client *c =
        views_fixture_open(&f, HYPERTABLE, "DELETE FROM r WHERE ts >= '2023-09-01Z'; " MONTHS);
    EXPECT_RUN(c, "SELECT count(*) FROM months", "2");
    PREPARE(c, "ALTER MATERIALIZED VIEW months SET RETENTIONS 110d");
    lead_and_expire(&f.node);
    PREPARE(c, VIEW_OF("x", "'1 month', ts"));
    EXPECT_RUN(c, "INSERT INTO x (\"stored buckets\") SELECT export_buckets('months')",
               "NOTICE 00000\nINSERT 0 1");
    EXPECT_RUN(c, "SELECT count(*) FROM months; SELECT count(*) FROM x", "0\n0");
    session_fixture_close(&f);
}

TEST(view_buckets, are_dropped_and_frozen_as_a_whole)
{
    static const char *const cases[][2] = {
        {"SELECT drop_chunks('r', timestamptz '2023-11-20Z')", "NOTICE 00000"},
        {"SELECT min(ts) FROM r", "2023-11-01 00:00:00+00"},
        {"SELECT relname, frozen_until FROM pg_stat_materialized_views ORDER BY 1",
         "local|2023-11-01 04:00:00+00\nmonths|2023-11-01 00:00:00+00"},
        {"SELECT drop_chunks('months', timestamptz '2023-07-10Z'); " OLDEST("months"),
         "NOTICE 00000\n2023-07-01 00:00:00+00|124"}, /* it shows after the commit */
        {OLDEST("months"), "2023-08-01 00:00:00+00|124"},
        {"SELECT drop_chunks('months', timestamptz '2023-09-10Z', timestamptz '2023-08-10Z')",
         "NOTICE 00000"},
        {"SELECT n FROM months ORDER BY b", "124\n124\n120\n124"},
        {"DELETE FROM local WHERE b < '2023-08-01 12:00Z'", "DELETE 33"},
        {OLDEST("local"), "2023-08-02 04:00:00+00|4"},
    };
    struct session_fixture f;
    struct session_client *c = views_fixture_open(
        &f, HYPERTABLE, MONTHS "; " VIEW_OF("local", "'1 day', ts, 'America/Toronto'"));
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(view_buckets, drop_chunks_spares_a_month_that_is_frozen_only_in_part)
{
    for (int stacks = 0; stacks < 2; stacks++) {
        struct session_fixture f;
        struct session_client *c = views_fixture_open(
            &f, REPLACING_TABLE, stacks ? MONTHS STACKED("x", "'1 month', b", "months") : MONTHS);
        PREPARE(c, "ALTER TABLE r SET RETENTIONS 20d");
        lead_and_expire(&f.node);
        PREPARE(c, "SELECT drop_chunks('months', 'infinity')");
        EXPECT_RUN(c, "SELECT b, n FROM months", "2023-12-01 00:00:00+00|124");
        session_fixture_close(&f);
    }
}

TEST(view_buckets, are_recomputed_as_a_whole)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, HYPERTABLE, MONTHS);
    PREPARE(c, "SELECT drop_chunks('r', timestamptz '2023-11-01Z')");
    PREPARE(c, "INSERT INTO r VALUES ('2023-08-31Z', 7, 'a')");
    EXPECT_RUN(
        c, "REFRESH MATERIALIZED VIEW months RECOMPUTE FROZEN FROM '2023-08-02' TO '2023-09-20'",
        "ERROR 22023");
    PREPARE(c,
            "REFRESH MATERIALIZED VIEW months RECOMPUTE FROZEN FROM '2023-07-20' TO '2023-09-20'");
    lead(&f.node);
    EXPECT_RUN(c, "SELECT n FROM months WHERE b < '2023-10-01' ORDER BY b", "124\n7\n120");
    session_fixture_close(&f);
}

TEST(view_buckets, wider_ones_are_advised_only_if_the_view_would_store_less)
{
    static const char *const cases[][2] = {
        {VIEW_OF("x", "'6 hours', ts"), "WARNING 01000\nREFRESH MATERIALIZED VIEW"},
        {VIEW_OF("x", "'1 year', ts, 'Europe/Rome'"), "REFRESH MATERIALIZED VIEW"},
        {VIEW_OF("x", "'1 day', ts, 'Europe/Rome'"), "REFRESH MATERIALIZED VIEW"},
    };
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        struct session_fixture f;
        struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, cases[i][0]);
        PREPARE(c, "INSERT INTO r SELECT ts, v, i::text FROM r, generate_series(1, 14) i");
        lead(&f.node);
        PREPARE(c, "CHECKPOINT");
        EXPECT_RUN(c, "REFRESH MATERIALIZED VIEW x", cases[i][1]);
        session_fixture_close(&f);
    }
}
