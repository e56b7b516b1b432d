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
        {"SELECT count(*) FROM r GROUP BY ts", "no bucket"},
        {"SELECT count(*) FROM r GROUP BY date_trunc('day', ts)", "no bucket"},
        {"SELECT count(*) FROM r GROUP BY time_bucket('1h', ts, now())", "no bucket"},
        {"SELECT count(*) FROM r" BY_HOUR ", time_bucket('2h', ts)", "only in one call"},
        {"SELECT count(*) FROM r GROUP BY time_bucket('1 microsecond', ts)", "too narrow"},
        {"SELECT count(*) FROM r" BY_HOUR ", ROLLUP (k)", "grouping sets"},
        {"SELECT count(*) FROM r" BY_HOUR " LIMIT 1", "LIMIT"},
        {"SELECT count(*) FROM r WHERE ts > now()" BY_HOUR, "the clock"},
        {"SELECT count(*) FROM r WHERE k IN (SELECT k FROM o)" BY_HOUR, "subquery"},
        {"SELECT count(*) + random() FROM r" BY_HOUR, "volatile"},
        {"SELECT count(DISTINCT v) FROM r" BY_HOUR, "DISTINCT"},
        {"SELECT sum(sum) FROM h GROUP BY time_bucket('90 min', b)", "would divide"},
        {"SELECT sum(sum) FROM h GROUP BY time_bucket('1d', b, interval '5 min')", "would divide"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, TABLES HOURS);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[256];
        (void)snprintf(text, sizeof text, "CREATE MATERIALIZED VIEW x AS %s", cases[i][0]);
        EXPECT_RUN(c, text, "ERROR 0A000");
        test_context("%s: %s", text, c->message);
        EXPECT(strstr(c->message, cases[i][1]) != NULL);
    }
    session_fixture_close(&f);
}

TEST(materialized_views, choose_the_tags_of_an_empty_hypertable_and_then_keep_them)
{
    static const char *const cases[][2] = {
        {"SHOW TAGS FROM y", "k|text|t|t|t"},
        {"CREATE INDEX ON z (v, ts); SHOW TAGS FROM z", "NOTICE 00000\nCREATE INDEX"},
        {"CREATE INDEX ON a (count)", "NOTICE 00000\nCREATE INDEX"},
        {"ALTER TABLE y SET (tsdb.segmentby = 'v'); SHOW TAGS FROM y",
         "NOTICE 00000\nALTER TABLE\nk|text|t|t|t"},
        {"ALTER TABLE y DROP k", "ERROR 2BP01"},
        {"ALTER TABLE y DROP k CASCADE; SELECT matviewname FROM pg_matviews",
         "NOTICE 00000\nNOTICE 00000\nALTER TABLE\nb"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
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
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, TABLES HOURS);
    PREPARE(c, "SET statement_timeout = '12s'");
    EXPECT_RUN(c, "REFRESH MATERIALIZED VIEW h", "NOTICE 00000\nNOTICE 00000\nERROR 57014");
    EXPECT_RUN(c, "SELECT fill_series_done, fill_series_total FROM pg_stat_materialized_views",
               "0|2");
    EXPECT_RUN(c, "BEGIN; REFRESH MATERIALIZED VIEW h; END",
               "BEGIN\nREFRESH MATERIALIZED VIEW\nCOMMIT");
    session_fixture_close(&f);
}

TEST(materialized_views, a_dump_names_a_level_of_history_with_the_rights_of_its_table)
{
    struct access_fixture f;
    access_fixture_open(&f);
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
    access_fixture_open(&f);
    PREPARE(&f.root, "CREATE MATERIALIZED VIEW h AS SELECT sum(v) FROM t WHERE k = 'a'" BY_HOUR
                     "; GRANT SELECT, INSERT, DELETE ON h TO ann");
    EXPECT_CASES(&f.ann, cases);
    access_fixture_close(&f);
}
