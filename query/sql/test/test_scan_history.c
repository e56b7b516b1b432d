/* SPDX-License-Identifier: Apache-2.0 */
/* r has days before 3 November 2023, half days before 3 December, and then rows. The series "old"
 * has one row, with 180, in August. */
#include "sql/executor/scan/scan_history.h"

#include "sql/test/access_fixture.h"
#include "sql/test/views_fixture.h"

#define NOTICE "NOTICE 00000\n"
#define WARNING "WARNING 01000\n"
#define ALL_TIME " FROM r WHERE ts > '-infinity'"
#define SPIKE "INSERT INTO r VALUES ('2023-08-10 13:20Z', 180, 'old')"

static struct session_client *open_expired_at(struct session_fixture *f, uint32_t version,
                                              const char *table)
{
    struct session_client *c = views_fixture_open_at(f, version, table, SPIKE);
    f->node.now_ns -= 2 * SQL_DAY; /* expiry starts a day after KEEP */
    PREPARE(c, "ALTER TABLE r KEEP ROWS FOR 30d, 12h FOR 60d, 1d FOREVER");
    f->node.now_ns += 2 * SQL_DAY;
    lead_and_expire(&f->node);
    return c;
}

static struct session_client *open_expired(struct session_fixture *f, const char *table)
{
    return open_expired_at(f, CLUSTER_VERSION_MAX, table);
}

TEST(scan_history, each_row_counts_once_under_any_buckets)
{
    static const char *const buckets[] = {"'1 us', ts", "'90 minutes', ts", "'1 month', ts",
                                          "'1 day', ts, 'Asia/Kolkata'"};
    for (size_t i = 0; i < 2 * SQL_COUNT(buckets); i++) {
        struct session_fixture f;
        struct session_client *c = open_expired(&f, i % 2 == 0 ? REPLACING_TABLE : HYPERTABLE);
        char text[300];
        (void)snprintf(text, sizeof text,
                       "SELECT sum(n), max(m) FROM (SELECT time_bucket(%s), count(*) n, max(v) m "
                       "FROM r GROUP BY 1 ORDER BY 1 %s LIMIT 1000) x",
                       buckets[i / 2], i % 2 == 0 ? "ASC" : "DESC");
        bool is_exact = strstr(text, "month") != NULL;
        EXPECT_RUN(c, text, is_exact ? NOTICE "737|180" : WARNING NOTICE "737|180");
        EXPECT_CONTAINS(c->message, "1d before 2023-11-03T00:00:00Z, and 12h before 2023-12-03T");
        PREPARE(c,
                "SET push_down = off; BEGIN; INSERT INTO r VALUES ('2023-12-20 01:00Z', 1, 'a')");
        EXPECT_RUN(c, text, is_exact ? NOTICE "738|180" : WARNING NOTICE "738|180");
        session_fixture_close(&f);
    }
}

TEST(scan_history, only_a_query_that_cuts_a_stored_bucket_warns)
{
    static const struct {
        const char *clauses;
        bool cuts;
    } cases[] = {
        {"WHERE ts >= '2023-08-10Z' AND ts < '2023-11-10 12:00Z'", false},
        {"WHERE ts >= '2023-08-10 12:00Z'", true},
        {"WHERE ts > '2023-08-10Z'", true},
        {"WHERE ts BETWEEN '2023-08-10Z' AND '2023-11-10Z'", true},
        {"WHERE ts >= '2023-12-02 23:00Z'", true},
        {"WHERE ts > '2001-01-01 01:01Z' AND ts < '2023-12-10 01:01Z'", false},
        {"GROUP BY time_bucket('12 hours', ts)", true},
        {"WHERE ts >= '2023-11-03Z' GROUP BY time_bucket('12 hours', ts)", false},
        {"GROUP BY time_bucket('1000 days', ts)", false},
        {"GROUP BY time_bucket('1 day', ts, 'Europe/Berlin')", true},
        {"GROUP BY time_bucket('1 day', ts, 'Africa/Monrovia')", false}, /* UTC since 1972 */
    };
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[200];
        (void)snprintf(text, sizeof text, "SELECT count(*) > 0 FROM r %s LIMIT 1",
                       cases[i].clauses);
        test_context("%s", text);
        EXPECT_RUN(c, text, cases[i].cuts ? WARNING NOTICE "t" : NOTICE "t");
    }
    session_fixture_close(&f);
}

TEST(scan_history, a_query_that_needs_rows_warns_and_gives_the_reason)
{
    static const char *const cases[][2] = {
        {"SELECT * FROM r LIMIT 1", "needs single rows"},
        {"SELECT count(*) FROM r TABLESAMPLE SYSTEM (50) WHERE ts > '-infinity'",
         "needs single rows"},
        {"SELECT count(*) FROM r", "neither a time bucket nor"},
        {"SELECT k, max(ts) FROM r GROUP BY k", "neither a time bucket nor"},
        {"SELECT stddev(v)" ALL_TIME, "does not store stddev()"},
        {"SELECT avg(v * v)" ALL_TIME, "avg() of this expression"},
        {"SELECT count(*)" ALL_TIME " AND v > 1", "tests the values of \"v\""},
        {"SELECT v FROM r ORDER BY ts DESC LIMIT 200", "needs single rows"},
        {"COPY (SELECT v FROM r) TO STDOUT", "needs single rows"},
        {"CREATE TABLE copied AS SELECT v FROM r", "needs single rows"},
        {"UPDATE copied SET v = (SELECT stddev(v) FROM r)", "stddev()"},
        {"PREPARE p AS SELECT v FROM r; EXECUTE p", "needs single rows"},
        {"BEGIN; DECLARE c CURSOR FOR SELECT v FROM r; FETCH 1 FROM c; END", "needs single rows"},
    };
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        test_context("%s", cases[i][0]);
        EXPECT_CONTAINS(session_run(c, cases[i][0]), "WARNING 01000");
        EXPECT_CONTAINS(c->message, cases[i][1]);
    }
    PREPARE(c, "SET on_short_history = 'error'; DEALLOCATE p");
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        test_context("%s", cases[i][0]);
        if (strstr(cases[i][0], "CREATE") == NULL) {
            EXPECT_CONTAINS(session_run(c, cases[i][0]), "55000");
        }
    }
    session_fixture_close(&f);
}

TEST(scan_history, a_complete_answer_from_rows_has_no_message)
{
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    EXPECT_RUN(c, "SELECT sum(v * 2) FROM r WHERE ts >= '2023-12-03Z'", "232");
    EXPECT_RUN(c, "SELECT v FROM r ORDER BY ts DESC LIMIT 2", "1\n1");
    EXPECT_RUN(c, "SELECT last(v, ts) FROM r", "1");
    EXPECT_RUN(c, "SELECT k, last(v, ts)" ALL_TIME " AND k = 'a' GROUP BY k", "a|1");
    EXPECT_RUN(c, "SELECT v FROM r WHERE ts < '2020-01-01Z'", "");
    EXPECT_RUN(c, "SET read_history = false; SELECT count(*)" ALL_TIME, "SET\n116");
    session_fixture_close(&f);
}

TEST(scan_history, the_last_value_of_a_series_without_rows_comes_from_history)
{
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    EXPECT_RUN(c,
               "SELECT k, last(v, ts), max(ts)" ALL_TIME
               " AND v IS NOT NULL GROUP BY k ORDER BY k DESC",
               NOTICE "old|180|2023-08-10 13:20:00+00\na|1|2023-12-31 18:00:00+00");
    session_fixture_close(&f);
}

TEST(scan_history, a_view_of_the_user_neither_hides_nor_reads_history)
{
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    PREPARE(c, "CREATE MATERIALIZED VIEW own AS SELECT time_bucket('1 hour', ts) b, count(*) n, "
               "stddev(v) FROM r GROUP BY 1");
    lead(&f.node);
    EXPECT_RUN(c, "SELECT sum(n) FROM own", WARNING "116");
    EXPECT_RUN(c,
               "SELECT sum(n) FROM (SELECT count(*) n FROM r GROUP BY time_bucket('1 hour', ts)) x",
               WARNING NOTICE "737");
    EXPECT_RUN(c, "SELECT stddev(v) = 0" ALL_TIME, WARNING "t");
    session_fixture_close(&f);
}

TEST(scan_history, an_aggregate_that_a_loaded_view_lacked_warns)
{
    struct session_fixture f;
    struct session_client *c =
        views_fixture_open(&f, REPLACING_TABLE,
                           "CREATE MATERIALIZED VIEW days AS SELECT time_bucket('1 day', ts), k, "
                           "sum(v), first(v, ts) FROM r GROUP BY 1, 2");
    PREPARE(c, "ALTER TABLE r SET RETENTIONS 30d");
    lead_and_expire(&f.node);
    PREPARE(c, "ALTER TABLE r KEEP ROWS FOR 30d, 1d FOREVER");
    PREPARE(c, "ALTER TABLE r LOAD HISTORY FROM days");
    EXPECT_RUN(c, "SELECT sum(v)" ALL_TIME, NOTICE "736");
    EXPECT_RUN(c, "SELECT max(v), sum(v)" ALL_TIME " AND v IS NOT NULL", NOTICE WARNING "1|736");
    session_fixture_close(&f);
}

static void become_reader(struct session_fixture *f)
{
    PREPARE(&f->client, "CREATE USER root PASSWORD 'r'");
    session_disconnect(&f->client);
    session_connect_as(&f->client, &f->node, "root");
    PREPARE(&f->client, "CREATE USER ann PASSWORD 'a'");
    PREPARE(&f->client, "GRANT SELECT ON r TO ann");
    session_disconnect(&f->client);
    session_connect_as(&f->client, &f->node, "ann");
}

TEST(scan_history, the_right_to_read_a_table_includes_its_history)
{
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    become_reader(&f);
    EXPECT_RUN(c, "SELECT max(v)" ALL_TIME, NOTICE "180");
    session_fixture_close(&f);
}

TEST(scan_history, the_right_to_update_suffices_to_record_a_gap)
{
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    become_reader(&f);
    struct session_client root;
    session_connect_as(&root, &f.node, "root");
    PREPARE(&root, "GRANT UPDATE ON r TO ann");
    session_disconnect(&root);
    PREPARE(c, "UPDATE r SET v = 0 WHERE k = 'old'");
    EXPECT_RUN(c, "SELECT max(v)" ALL_TIME, WARNING NOTICE "180");
    EXPECT_RUN(c, "SELECT max(v)" ALL_TIME " AND k = 'a'", NOTICE "1");
    session_fixture_close(&f);
}

TEST(scan_history, an_except_from_cluster_version_5_leaves_a_gap)
{
    struct session_fixture f;
    struct session_client *c = open_expired_at(&f, CLUSTER_VERSION_5, REPLACING_TABLE);
    PREPARE(c, "ALTER TABLE r KEEP ROWS FOR 30d, 12h FOR 60d, 1d FOREVER EXCEPT (v)");
    EXPECT_OK(raise_cluster_version(&f.node.store, 6));
    PREPARE(c, "ALTER TABLE r KEEP ROWS FOR 30d, 1h FOR 40d, 12h FOR 60d, 1d FOREVER");
    EXPECT_RUN(c, "SELECT count(v)" ALL_TIME " AND ts < '2023-09-01Z'", WARNING NOTICE "0");
    EXPECT_RUN(c, "SELECT count(*)" ALL_TIME, NOTICE "737");
    session_fixture_close(&f);
}

TEST(scan_history, the_default_of_a_user_refuses_only_short_answers)
{
    struct session_fixture f;
    struct session_client *c = open_expired(&f, REPLACING_TABLE);
    become_reader(&f);
    PREPARE(c, "ALTER USER ann SET on_short_history = 'error'");
    session_disconnect(c);
    session_connect_as(c, &f.node, "ann");
    EXPECT_CONTAINS(session_run(c, "SELECT count(*) FROM r"), "55000");
    EXPECT_RUN(c, "SELECT max(v) FROM r WHERE ts > '2023-08-01 01:00Z'", WARNING NOTICE "180");
    EXPECT_RUN(c, "SET read_history = off; SELECT count(*) FROM r", "SET\n116");
    session_fixture_close(&f);
}

TEST(scan_history, a_table_without_keep_shows_its_rows_and_names_a_visible_view)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, REPLACING_TABLE, DAYS);
    PREPARE(c, "ALTER TABLE r SET RETENTIONS 30d");
    lead_and_expire(&f.node);
    EXPECT_RUN(c, "SELECT sum(v)" ALL_TIME, "116");
    EXPECT_CONTAINS(c->advice, "view \"days\"");
    EXPECT_RUN(c, "SELECT sum(v) FROM r WHERE ts >= '2023-12-03Z'", "116");
    EXPECT_STR(c->advice, "");
    become_reader(&f);
    EXPECT_RUN(c, "SELECT sum(v)" ALL_TIME, "116");
    EXPECT_STR(c->advice, "");
    session_fixture_close(&f);
}
