/* SPDX-License-Identifier: Apache-2.0 */
/* No leader refreshes here, so every bucket is computed. cluster-tests/sql-model/rollups.py and
 * sql-clients/test_downsampling.py read stored and frozen ones. */
#include <stdio.h>

#include "sql/test/access_fixture.h"
#include "sql/test/tables_fixture.h"

#define TABLES                                                                                     \
    "CREATE TABLE r (ts timestamptz NOT NULL, v int8, f real, s text) "                            \
    "TAGS (k text NOT NULL, g text) PRIMARY TAGS (k); "                                            \
    "INSERT INTO r VALUES ('2024-01-01 00:10Z', 1, 1, 'x', 'a', 'p'), "                            \
    "('2024-01-01 00:20Z', 2, 2, NULL, 'a', 'p'), ('2024-01-01 23:30Z', 4, 4, 'y', 'a', 'p'), "    \
    "('2024-01-01 00:05Z', 8, 8, 'z', 'b', 'p'), ('2023-12-31 23:00Z', 16, 16, 'z', 'b', 'p'); "   \
    "CREATE TABLE o (ts timestamptz, k text); "                                                    \
    "CREATE TABLE y (ts timestamptz, k text, v int) WITH (tsdb.hypertable); "                      \
    "INSERT INTO y VALUES (now()); "                                                               \
    "CREATE VIEW plain AS TABLE r; "
#define HOURS                                                                                      \
    "CREATE MATERIALIZED VIEW h AS SELECT time_bucket('1h', ts) AS b, k, g, sum(v), count(*), "    \
    "avg(v), max(v), first(v, ts) FROM r GROUP BY 1, 2, 3; "
#define BY_HOUR " GROUP BY time_bucket('1h', ts)"
#define BY_DAY " FROM h GROUP BY time_bucket('1d', b)"

TEST(materialized_views, refuse_a_query_with_the_reason)
{
    static const char *const cases[][2] = {
        {"SELECT 1", "FROM must name"},
        {"SELECT count(*) FROM o" BY_HOUR, "FROM must name"},
        {"SELECT count(*) FROM plain" BY_HOUR, "FROM must name"},
        {"SELECT count(*) FROM (TABLE r) r" BY_HOUR, "FROM must name"},
        {"SELECT count(*) FROM r JOIN o USING (ts)" BY_HOUR, "a join"},
        {"SELECT 1 UNION SELECT 2", "single SELECT"},
        {"TABLE r", "no GROUP BY"},
        {"TABLE h", "no GROUP BY"},
        {"SELECT count(*) FROM r GROUP BY k", "no bucket"},
        {"SELECT count(*) FROM r GROUP BY ts", "only in one call"},
        {"SELECT count(*) FROM r GROUP BY date_trunc('day', ts)", "only in one call"},
        {"SELECT count(*) FROM r GROUP BY time_bucket('1h', ts, now())", "only in one call"},
        {"SELECT count(*) FROM r" BY_HOUR ", time_bucket('2h', ts)", "only in one call"},
        {"SELECT count(*) FROM r GROUP BY time_bucket('1 microsecond', ts)", "too narrow"},
        {"SELECT count(*) FROM r" BY_HOUR ", v", "GROUP BY reads \"v\""},
        {"SELECT count(*) FROM y" BY_HOUR ", k", "GROUP BY reads \"k\""},
        {"SELECT count(*) FROM r" BY_HOUR ", ROLLUP (k)", "grouping sets"},
        {"SELECT count(*) FROM r" BY_HOUR " LIMIT 1", "LIMIT"},
        {"SELECT count(*) FROM r WHERE v > 0" BY_HOUR, "WHERE reads \"v\""},
        {"SELECT count(*) FROM r WHERE ts > now()" BY_HOUR, "WHERE reads \"ts\""},
        {"SELECT count(*) FROM r WHERE k IN (SELECT k FROM o)" BY_HOUR, "subquery"},
        {"SELECT count(*) + random() FROM r" BY_HOUR, "volatile"},
        {"SELECT count(*) FILTER (WHERE v > 0) FROM r" BY_HOUR, "FILTER reads \"v\""},
        {"SELECT stddev(v) FROM r" BY_HOUR, "stddev() cannot be computed"},
        {"SELECT count(DISTINCT v) FROM r" BY_HOUR, "DISTINCT"},
        {"SELECT sum(v * 2) FROM r" BY_HOUR, "an expression"},
        {"SELECT sum(f) FROM r" BY_HOUR, "type real"},
        {"SELECT max(s) FROM r" BY_HOUR, "type text"},
        {"SELECT last(f, v) FROM r" BY_HOUR, "by the time column"},
        {"SELECT avg(avg)" BY_DAY, "single buckets"},
        {"SELECT count(*)" BY_DAY, "single buckets"},
        {"SELECT max(sum)" BY_DAY, "single buckets"},
        {"SELECT first(first, b)" BY_DAY ", k", "keep all its groups"},
        {"SELECT sum(sum)" BY_DAY ", count", "GROUP BY reads \"count\""},
        {"SELECT sum(sum) FROM h WHERE count > 1 GROUP BY time_bucket('1d', b)", "WHERE reads"},
        {"SELECT sum(sum) FROM h GROUP BY time_bucket('90 min', b)", "would divide"},
        {"SELECT sum(sum) FROM h GROUP BY time_bucket('1d', b, interval '5 min')", "would divide"},
        {"SELECT sum(n) FROM few GROUP BY time_bucket('1d', b)", "HAVING"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, TABLES HOURS "CREATE MATERIALIZED VIEW few AS SELECT time_bucket('1h', ts) b, "
                            "count(*) n FROM r GROUP BY 1 HAVING count(*) < 3");
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[256];
        (void)snprintf(text, sizeof text, "CREATE MATERIALIZED VIEW x AS %s", cases[i][0]);
        EXPECT_RUN(c, text, "ERROR 0A000");
        test_context("%s: %s", text, c->message);
        EXPECT(strstr(c->message, cases[i][1]) != NULL);
    }
    session_fixture_close(&f);
}

TEST(materialized_views, give_the_result_of_their_query_also_when_stacked)
{
    static const char *const cases[][2] = {
        {"SELECT k, sum, count, first FROM h WHERE b = '2024-01-01Z' ORDER BY 1",
         "a|3|2|1\nb|8|1|8"},
        {"SELECT sum(sum) FROM h WHERE b > '2023-12-31 23:00Z' AND b <= '2024-01-01 23:00Z'", "15"},
        {"SELECT sum(sum) FROM h WHERE b < '2024-01-01 00:01Z' AND upper(k) = 'A'", "3"},
        {"SELECT k, first, max, n FROM d ORDER BY b, k", "b|16|16|1\na|1|4|3\nb|8|8|1"},
        {"SELECT b, n FROM local ORDER BY 1", "2023-12-31 23:00:00+00|4\n2024-01-01 23:00:00+00|1"},
        {"SELECT n FROM months WHERE b <= '2023-12-01Z'", "1"},
        {"SELECT n FROM months WHERE b = '2024-01-01Z'", "4"},
        {"BEGIN; DELETE FROM r WHERE v = 4; SELECT max(n) FROM months; ROLLBACK",
         "BEGIN\nDELETE 1\n3\nROLLBACK"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, TABLES HOURS
            "CREATE MATERIALIZED VIEW d AS SELECT time_bucket('1d', b) b, k, first(first, b), "
            "max(max), sum(count) n FROM h GROUP BY 1, k, g; "
            "CREATE MATERIALIZED VIEW local (b, n) AS SELECT time_bucket('1d', b, 'UTC', "
            "\"offset\" => '-1h'), sum(count) FROM h GROUP BY 1; "
            "CREATE MATERIALIZED VIEW months AS SELECT time_bucket('1 month', b) b, sum(n) n "
            "FROM d GROUP BY 1");
    EXPECT_CASES(c, cases);
    PREPARE(c, "SET push_down = off");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(materialized_views, are_defined_like_other_relations)
{
    static const char *const cases[][2] = {
        {"CREATE MATERIALIZED VIEW h AS SELECT 1", "ERROR 42P07"},
        {"CREATE MATERIALIZED VIEW IF NOT EXISTS h AS SELECT 1",
         "NOTICE 42P07\nCREATE MATERIALIZED VIEW"},
        {"CREATE MATERIALIZED VIEW x WITH (fillfactor = 1) AS SELECT 1", "ERROR 22023"},
        {"CREATE OR REPLACE VIEW h AS SELECT 1", "ERROR 42809"},
        {"DROP VIEW h", "ERROR 42809"},
        {"DROP MATERIALIZED VIEW plain", "ERROR 42809"},
        {"REFRESH MATERIALIZED VIEW plain", "ERROR 42809"},
        {"CALL refresh_continuous_aggregate('r', NULL, NULL)", "ERROR 42809"},
        {"REFRESH MATERIALIZED VIEW h WITH NO DATA", "ERROR 0A000"},
        {"REFRESH MATERIALIZED VIEW h RECOMPUTE FROZEN", "ERROR 42601"},
        {"REFRESH MATERIALIZED VIEW h RECOMPUTE FROZEN FROM '2024-01-02' TO '2024-01-01'",
         "ERROR 22023"},
        {"INSERT INTO h VALUES (now())", "ERROR 0A000"},
        {"INSERT INTO h (\"stored buckets\") VALUES ('\\x0102')", "ERROR 22023"},
        {"UPDATE h SET k = 'c'", "ERROR 0A000"},
        {"TRUNCATE h", "ERROR 42809"},
        {"DELETE FROM h", "ERROR 55000"},
        {"DELETE FROM h WHERE sum > 1", "ERROR 0A000"},
        {"DELETE FROM h WHERE b <> now()", "ERROR 0A000"},
        {"DELETE FROM h WHERE b < '2000-01-01' AND k = 'a'", "DELETE 0"},
        {"ALTER TABLE r SET RETENTIONS 100y; ALTER MATERIALIZED VIEW h SET RETENTIONS 1y",
         "ALTER TABLE\nWARNING 01000\nALTER MATERIALIZED VIEW"},
        /* As a dump of that state does. */
        {"CREATE MATERIALIZED VIEW x RETENTIONS 1y AS SELECT count(*) FROM r" BY_HOUR
         "; DROP MATERIALIZED VIEW x",
         "WARNING 01000\nNOTICE 00000\nCREATE MATERIALIZED VIEW\nDROP MATERIALIZED VIEW"},
        {"SELECT drop_chunks('r', newer_than => now())", "ERROR 2BP01"},
        {"DELETE FROM r; SELECT drop_chunks('r', now())", "DELETE 5\nERROR 25001"},
        {"REFRESH MATERIALIZED VIEW h RECOMPUTE FROZEN FROM '2024-01-01 00:30Z' TO '2024-01-01 "
         "01:30Z'",
         "ERROR 22023"},
        {"REFRESH MATERIALIZED VIEW h RECOMPUTE FROZEN FROM '-infinity' TO 'infinity'",
         "REFRESH MATERIALIZED VIEW"},
        {"ALTER MATERIALIZED VIEW h SET (retentions = '200y'); SHOW RETENTIONS ON TABLE h",
         "ALTER MATERIALIZED VIEW\nh|73000d"},
        {"BEGIN; DROP MATERIALIZED VIEW h; ROLLBACK; SELECT count(*) FROM h",
         "BEGIN\nDROP MATERIALIZED VIEW\nROLLBACK\n4"},
        {"SELECT relkind, matviewname FROM pg_class, pg_matviews WHERE relname = 'h'", "m|h"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, TABLES HOURS);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(materialized_views, choose_the_tags_of_an_empty_hypertable_and_then_keep_them)
{
    static const char *const cases[][2] = {
        {"SHOW TAGS FROM y", "k|text|t|t|t"},
        {"CREATE MATERIALIZED VIEW x AS SELECT count(*) FROM y" BY_HOUR ", v", "ERROR 0A000"},
        {"CREATE INDEX ON z (v, ts); SHOW TAGS FROM z", "NOTICE 00000\nCREATE INDEX"},
        {"CREATE INDEX ON a (count)", "NOTICE 00000\nCREATE INDEX"},
        {"ALTER TABLE y SET (tsdb.segmentby = 'v'); SHOW TAGS FROM y",
         "NOTICE 00000\nALTER TABLE\nk|text|t|t|t"},
        {"ALTER TABLE y DROP k", "ERROR 2BP01"},
        {"ALTER TABLE y DROP k CASCADE; SELECT matviewname FROM pg_matviews",
         "NOTICE 00000\nNOTICE 00000\nALTER TABLE\nb"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, "CREATE TABLE y (ts timestamptz, k text, v int) WITH (tsdb.hypertable); "
               "CREATE TABLE z (ts timestamptz, v int) WITH (tsdb.hypertable); "
               "CREATE MATERIALIZED VIEW a AS SELECT count(*) FROM y" BY_HOUR ", k; "
               "CREATE MATERIALIZED VIEW b AS SELECT count(*) FROM z" BY_HOUR);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(materialized_views, a_refresh_reports_its_progress_until_it_is_cancelled)
{
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, TABLES HOURS);
    PREPARE(c, "SET statement_timeout = '12s'");
    EXPECT_RUN(c, "REFRESH MATERIALIZED VIEW h", "NOTICE 00000\nNOTICE 00000\nERROR 57014");
    EXPECT_RUN(c, "SELECT fill_series_done, fill_series_total FROM pg_stat_materialized_views",
               "0|2");
    EXPECT_RUN(c, "BEGIN; REFRESH MATERIALIZED VIEW h; END",
               "BEGIN\nREFRESH MATERIALIZED VIEW\nCOMMIT");
    session_fixture_close(&f);
}

/* Rule R13. */
TEST(materialized_views, follow_a_rename_but_keep_the_types_of_their_columns)
{
    static const char *const cases[][2] = {
        {"CREATE VIEW p AS SELECT v, g FROM n; ALTER TABLE n RENAME v TO w; "
         "ALTER TABLE n RENAME ts TO at; ALTER TABLE n RENAME g TO e; SELECT v, g, sum FROM p, d",
         "CREATE VIEW\nALTER TABLE\nALTER TABLE\nALTER TABLE\n7|b|7"},
        {"DROP VIEW p", "DROP VIEW"},
        {"ALTER TABLE n DROP w", "ERROR 2BP01"},
        {"ALTER TABLE n RENAME w TO v; ALTER TABLE n RENAME at TO ts; ALTER TABLE n RENAME e TO g",
         "ALTER TABLE\nALTER TABLE\nALTER TABLE"},
        {"ALTER TABLE n ALTER v TYPE int8", "ERROR 0A000"},
        {"ALTER TABLE n DROP v", "ERROR 2BP01"},
        {"ALTER TABLE n DROP g", "ERROR 2BP01"},
        {"ALTER MATERIALIZED VIEW h RENAME sum TO total; SELECT sum FROM d",
         "ALTER MATERIALIZED VIEW\n7"},
        {"DROP TABLE n", "ERROR 2BP01"},
        {"DROP MATERIALIZED VIEW h", "ERROR 2BP01"},
        {"SELECT create_hypertable('n', 'ts', migrate_data => true)", "ERROR 2BP01"},
        {"ALTER TABLE n RENAME u TO w; ALTER TABLE n ALTER w TYPE int8; ALTER TABLE n DROP w",
         "ALTER TABLE\nALTER TABLE\nALTER TABLE"},
        {"ALTER TABLE n RENAME TO q; ALTER MATERIALIZED VIEW h RENAME TO z; "
         "ALTER MATERIALIZED VIEW d RENAME sum TO total; SELECT total FROM d",
         "ALTER TABLE\nALTER MATERIALIZED VIEW\nALTER MATERIALIZED VIEW\n7"},
        {"ALTER TABLE q DROP v CASCADE; SELECT count(*) FROM pg_matviews",
         "NOTICE 00000\nALTER TABLE\n0"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, "CREATE TABLE n (ts timestamptz NOT NULL, u int, v int) TAGS (k text NOT NULL, "
               "g text) PRIMARY TAGS (k); INSERT INTO n VALUES (1, 1, 7, 'a', 'b'); "
               "CREATE MATERIALIZED VIEW h AS SELECT time_bucket('1h', ts) b, g, sum(v) FROM n "
               "GROUP BY 1, 2; CREATE MATERIALIZED VIEW d AS SELECT sum(sum)" BY_DAY);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(materialized_views, a_dump_names_a_level_of_history_with_the_rights_of_its_table)
{
    struct access_fixture f;
    access_fixture_open_at(&f, 5);
    PREPARE(&f.root, "ALTER TABLE t KEEP ROWS FOREVER, 1h FOREVER");
    PREPARE(&f.ann, "SELECT set_config('search_path', '', false)");
    EXPECT_CONTAINS(session_run(&f.ann, "SELECT 1 FROM public.\"t@1h\" WHERE false"), "ERROR");
    PREPARE(&f.root, "GRANT SELECT ON t TO ann");
    EXPECT_RUN(&f.ann, "SELECT 1 FROM public.\"t@1h\" WHERE false", "");
    access_fixture_close(&f);
}

TEST(materialized_views, show_a_reader_neither_the_table_nor_the_other_series)
{
    static const char *const cases[][2] = {
        {"SELECT sum FROM h", "10"},
        {"SELECT export_buckets('h')", DENIED},
        {"DELETE FROM h WHERE false", DENIED},
        {"INSERT INTO h (\"stored buckets\") VALUES ('')", DENIED},
        {"REFRESH MATERIALIZED VIEW h", DENIED},
        {"SET application_name = pg_dump; SELECT cardinality(extconfig) FROM pg_extension",
         "SET\n1"},
        {"SELECT relname, source IS NULL FROM pg_stat_materialized_views", "h|t"},
    };
    struct access_fixture f;
    access_fixture_open_at(&f, 3);
    PREPARE(&f.root, "CREATE MATERIALIZED VIEW h AS SELECT sum(v) FROM t WHERE k = 'a'" BY_HOUR
                     "; GRANT SELECT, INSERT, DELETE ON h TO ann");
    EXPECT_CASES(&f.ann, cases);
    access_fixture_close(&f);
}

TEST(materialized_views, need_cluster_version_3)
{
    struct session_fixture f;
    EXPECT_RUN(session_fixture_open(&f), "CREATE MATERIALIZED VIEW v AS SELECT 1", "ERROR 55000");
    session_fixture_close(&f);
}
