/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/views_fixture.h"

#define KEEP "ALTER TABLE r KEEP ROWS FOR 30d, 1d FOR 90d, 7d FOREVER"
#define TOTALS(items) "SELECT " items " FROM r WHERE ts > '-infinity'"
#define HAS_EXPIRED                                                                                \
    "SET read_history = off; SELECT min(ts) > '2023-12-01' FROM r; RESET read_history"

static void expire_now(struct session_fixture *f)
{
    PREPARE(
        &f->client,
        "SET client_min_messages = warning; ALTER TABLE r SET (retention_start = '2000-01-01')");
    lead_and_expire(&f->node);
}

/* The series a has 736 rows with v = 1, and b has one expired row with v = 100000. */
static struct session_client *open_expired(struct session_fixture *f, const char *table)
{
    struct session_client *c = views_fixture_open(f, table, KEEP);
    PREPARE(c, "INSERT INTO r VALUES ('2023-08-01Z', 100000, 'b')");
    lead_and_expire(&f->node);
    EXPECT_RUN(c, HAS_EXPIRED, "SET\nf\nRESET");
    expire_now(f);
    EXPECT_RUN(c, HAS_EXPIRED, "SET\nt\nRESET");
    EXPECT_RUN(c, TOTALS("count(*), sum(v)"), "737|100736");
    return c;
}

TEST(alter_history, columns_of_all_types_come_and_go)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, KEEP);
    PREPARE(c, "ALTER TABLE r ADD s text, ADD x float4, ADD y float8, ADD b bool, ADD TAG g text");
    PREPARE(c, "INSERT INTO r (ts, k, s, x, y, b) VALUES ('2023-07-04Z', 'b', 'one', 1.5, 1e308, "
               "true), ('2023-07-04 1:00Z', 'b', 'two', 'NaN', 1e308, false)");
    lead(&f.node);
    PREPARE(c, "UPDATE r SET s = 'owt' WHERE s = 'two'");
    expire_now(&f);
    EXPECT_RUN(c, HAS_EXPIRED, "SET\nt\nRESET");
    PREPARE(c, "ALTER TABLE r DROP v; ALTER TABLE r RENAME s TO t; ALTER TABLE r ALTER x TYPE "
               "float8; ALTER TABLE r ADD v int8");
    for (int round = 0; round < 2; round++) {
        EXPECT_RUN(
            c,
            TOTALS("first(t, ts), last(t, ts), min(x), max(x), max(y), bool_and(b)") " AND k = 'b'",
            "one|owt|1.5|NaN|1e+308|f");
        EXPECT_RUN(c, TOTALS("count(*), count(v), count(t), first(t, ts)"), "738|0|2|NULL");
        EXPECT_OK(checkpoint(&f.node.store, NULL));
    }
    session_fixture_close(&f);
}

TEST(alter_history, a_column_that_leaves_except_gets_the_history_of_its_rows)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, KEEP " EXCEPT (v)");
    PREPARE(c, "BEGIN; " KEEP);
    EXPECT_RUN(c, TOTALS("sum(v)"), "736");
    PREPARE(c, "COMMIT");
    expire_now(&f);
    EXPECT_RUN(c, TOTALS("sum(v)"), "736");
    session_fixture_close(&f);
}

TEST(alter_history, later_levels_and_longer_spans_change_no_total)
{
    static const char *const changes[] = {("ALTER TABLE r KEEP ROWS FOR 9d, 1h FOR 15d, 12h FOR "
                                           "20d, 1d FOR 90d, 7d FOR 120d, 28d FOREVER"),
                                          "ALTER TABLE r SET RETENTIONS 9y",
                                          "ALTER TABLE r ALTER v TYPE int4"};
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    for (size_t i = 0; i < SQL_COUNT(changes); i++) {
        PREPARE(c, changes[i]);
        EXPECT_RUN(c, TOTALS("count(*), sum(v)"), "737|100736");
        expire_now(&f);
        EXPECT_RUN(c, TOTALS("count(*), sum(v)"), "737|100736");
    }
    session_fixture_close(&f);
}

TEST(alter_history, a_rewrite_converts_numbers_and_restarts_the_rest)
{
    static const char *const cases[][2] = {
        {"ALTER TABLE r ALTER v TYPE int2", "ERROR 22003"},
        {"ALTER TABLE r ALTER v TYPE numeric(9, 2)", "ALTER TABLE"},
        {TOTALS("sum(v), max(v)"), "100736.00|100000.00"},
        {"BEGIN; ALTER TABLE r ALTER v TYPE text; ROLLBACK",
         "BEGIN\nWARNING 01000\nALTER TABLE\nROLLBACK"},
        {"ALTER TABLE r ALTER v TYPE float8, ADD w int DEFAULT 1", "ALTER TABLE"},
        {TOTALS("sum(v), max(v), sum(w)"), "100736|100000|116"},
        {"ALTER TABLE r ALTER k TYPE int USING 1", "ERROR 2BP01"},
        {"ALTER TABLE r DROP k", "WARNING 01000\nWARNING 01000\nALTER TABLE"},
        {TOTALS("sum(v)"), "100736"},
        {"ALTER TABLE r ALTER v TYPE float8 USING v * 2", "WARNING 01000\nALTER TABLE"},
        {TOTALS("count(*), sum(v)"), "WARNING 01000\n737|232"},
        {"SELECT relname FROM pg_stat_materialized_views", "r@1d\nr@7d"},
    };
    struct session_fixture f;
    struct session_client *c = open_expired(&f, HYPERTABLE);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(alter_history, deletes_by_tags_remove_history_and_purges_keep_it)
{
    static const char *const cases[][2] = {
        {"DELETE FROM r WHERE true AND ts < '2023-12-10 7:00Z'", "DELETE 30"},
        {"DELETE FROM r WHERE false", "DELETE 0"},
        {"DELETE FROM r WHERE k = 'b' AND ts < '2023-09-01Z'", "DELETE 0\nWARNING 01000"},
        {TOTALS("sum(v)"), "WARNING 01000\n100736"},
        {"BEGIN; DELETE FROM r WHERE k = 'b'; " TOTALS("sum(v)"),
         "BEGIN\nDELETE 0\nWARNING 01000\n736"},
        {"TRUNCATE r; " TOTALS("sum(v)") "; ROLLBACK",
         "TRUNCATE TABLE\nWARNING 01000\nNULL\nROLLBACK"},
        {"DELETE FROM r WHERE k = 'a' AND ts >= '2023-11-01Z' AND ts < '2023-11-03Z'", "DELETE 0"},
        {TOTALS("sum(v)"), "WARNING 01000\n100728"},
        {"DELETE FROM r WHERE k LIKE 'b%'", "DELETE 0"},
        {TOTALS("sum(v)"), "728"},
        {"TRUNCATE r", "TRUNCATE TABLE"},
        {TOTALS("sum(v)"), "NULL"},
    };
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(alter_history, a_table_that_is_too_wide_keeps_its_rows_until_except_narrows_it)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    struct buf text = {0};
    buf_printf(&text, "CREATE TABLE r (ts timestamptz PRIMARY KEY");
    for (int i = 0; i <= HISTORY_COLUMNS_MAX; i++) {
        buf_printf(&text, ", c%d float8", i);
    }
    buf_printf(&text, ")%c", 0);
    PREPARE(c, (const char *)text.data);
    buf_deinit(&text);
    PREPARE(c, "INSERT INTO r (ts, c300) VALUES ('2023-01-01Z', 1), ('2024-01-01Z', 2); " KEEP);
    EXPECT_CONTAINS(c->message, "holds 300 columns");
    expire_now(&f);
    EXPECT_OK(checkpoint(&f.node.store, NULL));
    EXPECT_RUN(c, HAS_EXPIRED, "SET\nf\nRESET");
    EXPECT_RUN(c, "SELECT max(expiry_delay) > '300 days' FROM pg_stat_materialized_views", "t");
    EXPECT_RUN(c, "SELECT drop_chunks('r', now())", "ERROR 55000");
    PREPARE(c, KEEP " EXCEPT (c7)");
    expire_now(&f);
    EXPECT_RUN(c, HAS_EXPIRED, "SET\nt\nRESET");
    EXPECT_RUN(c, TOTALS("sum(c300)"), "3");
    session_fixture_close(&f);
}

TEST(alter_history, history_takes_over_the_frozen_buckets_of_a_view)
{
    for (int is_late = 0; is_late < 2; is_late++) {
        struct session_fixture f;
        struct session_client *c =
            views_fixture_open(&f, REPLACING_TABLE, VIEW_OF("hours", "'1 hour', ts"));
        PREPARE(c, "ALTER TABLE r SET RETENTIONS 40d");
        lead_and_expire(&f.node);
        EXPECT_RUN(c, "ALTER TABLE r LOAD HISTORY FROM hours", "ERROR 55000");
        PREPARE(c, KEEP);
        if (is_late) {
            expire_now(&f);
        }
        PREPARE(c, "ALTER TABLE r LOAD HISTORY FROM hours");
        EXPECT_CONTAINS(c->message, "min of \"v\"");
        PREPARE(c, "DROP MATERIALIZED VIEW hours");
        expire_now(&f);
        EXPECT_RUN(c, TOTALS("count(*), sum(v)"), "736|736");
        session_fixture_close(&f);
    }
}

TEST(alter_history, drop_history_still_drops_a_column_of_that_name)
{
    struct session_fixture f;
    struct session_client *c =
        views_fixture_open(&f, REPLACING_TABLE, "ALTER TABLE r ADD history text; " KEEP);
    EXPECT_RUN(c, "ALTER TABLE r DROP HISTORY", "ERROR 42702");
    PREPARE(c, "ALTER TABLE r DROP ALL HISTORY; ALTER TABLE r DROP history");
    EXPECT(stored_table(&f, "r")->column_count == 2 && !table_has_history(stored_table(&f, "r")));
    session_fixture_close(&f);
}

TEST(alter_history, a_view_that_is_created_after_an_expiry_warns_that_it_is_short)
{
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    PREPARE(c, "RESET client_min_messages");
    EXPECT_RUN(c, DAYS, "WARNING 01000\nCREATE MATERIALIZED VIEW");
    EXPECT_CONTAINS(c->message, "\"days\" lacks the expired rows of \"r\" before 2023-12-03");
    PREPARE(c, VIEW_OF("recent RETENTIONS 30d", "'1 day', ts"));
    EXPECT_CONTAINS(c->message, "is exact at once");
    PREPARE(
        c,
        "CREATE TABLE old AS SELECT time_bucket('1 day', ts) b, k, sum(v) n FROM r GROUP BY 1, 2");
    PREPARE(c, "REFRESH MATERIALIZED VIEW days LOAD FROZEN FROM old");
    EXPECT_RUN(c, "SELECT sum(n) FROM days", "100736");
    session_fixture_close(&f);
}

TEST(alter_history, a_cast_of_a_long_numeric_converts_what_both_types_store)
{
    static const char *const cases[][2] = {
        {"numeric", "1|100000|100000"},
        {"numeric(30, 2)", "1|100000.00|100000.00"},
        {"float4", "1|100000|100000"},
        {"numeric", "1|100000|100000"},
        {"numeric(9, 1)", "1|100000.0|100000.0"},
        {"numeric", "1|100000.0|100000.0"},
        {"uint64", "1|100000|100000"},
        {"numeric", "1|100000|100000"},
    };
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[64];
        (void)snprintf(text, sizeof text, "ALTER TABLE r ALTER v TYPE %s", cases[i][0]);
        PREPARE(c, text);
        EXPECT_RUN(c, TOTALS("count(v), first(v, ts), last(v, ts)") " AND k = 'b'", cases[i][1]);
    }
    EXPECT_CONTAINS(session_run(c, "ALTER TABLE r ALTER v TYPE int2"), "ERROR 22003");
    EXPECT_CONTAINS(c->message, "its new type cannot hold");
    session_fixture_close(&f);
}
