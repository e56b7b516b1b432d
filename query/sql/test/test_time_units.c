/* SPDX-License-Identifier: Apache-2.0 */
/* Hypertables whose time is an integer or a date. The session's clock shows 2024-01-02. */
#include "sql/test/tables_fixture.h"
#include "sql/test/transfer_fixture.h"
#include "tsdb/state/version.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/tsdb_tier.h"

#define NOTICE "NOTICE 00000\n"
#define TABLE(name, type, options)                                                                 \
    "CREATE TABLE " name " (t " type ", k int, v int) WITH (tsdb.hypertable, "                     \
    "tsdb.partition_column = t, tsdb.segmentby = k" options "); "
#define HISTORY                                                                                    \
    "CREATE TABLE history (itemid bigint NOT NULL, clock integer DEFAULT '0' NOT NULL, "           \
    "value float8, ns integer DEFAULT '0' NOT NULL, PRIMARY KEY (itemid, clock, ns)); "
#define CONVERT                                                                                    \
    "SELECT created FROM create_hypertable('history', 'clock', chunk_time_interval => 86400, "     \
    "migrate_data => true)"

static const uint64_t march_ms = UINT64_C(1709251200000); /* 2024-03-01 */

TEST(time_units, the_tables_of_zabbix_and_thingsboard_get_their_sources_as_tags)
{
    static const char *const cases[][2] = {
        {CONVERT, NOTICE "t"},
        {"INSERT INTO history VALUES (1, 100, 9, 5)", "ERROR 23505"},
        {"INSERT INTO history VALUES (1, 100, 9, 6), (2, -7, 1, 0)", "INSERT 0 2"},
        {"UPDATE history SET clock = clock + 1 WHERE ns = 6", "UPDATE 1"},
        {"SELECT * FROM history ORDER BY clock", "2|-7|1|0\n1|100|0.5|5\n1|101|9|6"},
        {"SELECT created FROM create_hypertable('ts_kv', 'ts', chunk_time_interval => 604800000)",
         NOTICE "t"},
        {"INSERT INTO ts_kv SELECT md5('a')::uuid, 1, 1700000000000, 1", "INSERT 0 1"},
        {"INSERT INTO ts_kv SELECT md5('a')::uuid, 1, 1700000000000, 2 ON CONFLICT (entity_id, "
         "key, ts) DO UPDATE SET v = ts_kv.v + excluded.v RETURNING v",
         "3"},
    };
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, HISTORY "INSERT INTO history VALUES (1, 100, 0.5, 5); CREATE TABLE ts_kv (entity_id "
                       "uuid, key int, ts bigint, v int, PRIMARY KEY (entity_id, key, ts))");
    EXPECT_CASES(c, cases);
    EXPECT_UINT(stored_table(&f.session, "history")->tag_count, 1);
    EXPECT_UINT(stored_table(&f.session, "ts_kv")->tag_count, 2);
    transfer_fixture_close(&f);
}

TEST(time_units, the_ends_of_each_type_are_stored_changed_and_deleted)
{
    static const char *const ends[][3] = {{"int2", "-32768", "32767"},
                                          {"int4", "-2147483648", "2147483647"},
                                          {"int8", "-9223372036854775808", "9223372036854775807"},
                                          {"date", "-infinity", "infinity"}};
    for (size_t i = 0; i < 2 * SQL_COUNT(ends); i++) {
        struct transfer_fixture f;
        struct session_client *c = transfer_fixture_open(&f);
        const char *const *end = ends[i / 2];
        char text[400];
        test_context("%s %zu", end[0], i % 2);
        (void)snprintf(text, sizeof text,
                       TABLE("h", "%s", "") "CREATE UNIQUE INDEX ON h (k, t); "
                                            "INSERT INTO h VALUES ('%s', 1, 1), ('%s', 1, 2)",
                       end[0], end[1], end[2]);
        PREPARE(c, text);
        if (i % 2 == 1) {
            EXPECT_OK(checkpoint(&f.session.node.store, NULL));
            restart(&f.session.node.store);
        }
        EXPECT_RUN(c, "INSERT INTO h SELECT * FROM h WHERE v = 2", "ERROR 23505");
        EXPECT_RUN(c, "UPDATE h SET v = v * 10", "UPDATE 2");
        (void)snprintf(text, sizeof text, "%s|%s|30", end[1], end[2]);
        EXPECT_RUN(c, "SELECT min(t), max(t), sum(v) FROM h", text);
        EXPECT_RUN(c, "SELECT v FROM h ORDER BY t DESC", "20\n10");
        (void)snprintf(text, sizeof text, "DELETE FROM h WHERE t >= '%s'", end[2]);
        EXPECT_RUN(c, text, "DELETE 1");
        EXPECT_RUN(c, "DELETE FROM h WHERE v = 10; SELECT count(*) FROM h", "DELETE 1\n0");
        transfer_fixture_close(&f);
    }
}

TEST(time_units, conditions_and_buckets_are_pushed_down_and_change_no_result)
{
    static const char *const queries[][2] = {
        {"SELECT sum(v) FROM n WHERE t >= -7 AND t < 5000000000", "Time range"},
        {"SELECT sum(v) FROM n WHERE t > 6.5 AND t <= 41.0", "Time range"},
        {"SELECT sum(v) FROM n WHERE t = -14::float8", "Time range"},
        {"SELECT sum(v) FROM n WHERE t < 'NaN'::numeric AND t > -1e30::float8", "Time range"},
        {"SELECT time_bucket(60, t), k, sum(v), max(t), last(v, t) FROM n GROUP BY 1, 2 "
         "ORDER BY 1, 2",
         "By time"},
        {"SELECT time_bucket(60::int8, t, -25), time_bucket(40, t), count(*) FROM n GROUP BY 1, 2 "
         "ORDER BY 1, 2",
         "By time"},
        {"SELECT sum(t), avg(t), first(t, t) FROM n", "Partial"},
        {"SELECT sum(v) FROM e WHERE t > now() - interval '3 days'", "Time range"},
        {"SELECT sum(v) FROM e WHERE t <= timestamp '2024-01-04' AND t > '2023-12-30'",
         "Time range"},
        {"SELECT time_bucket('1 week', t), sum(v), min(t) FROM e GROUP BY 1 ORDER BY 1", "By time"},
        {"SELECT time_bucket('1 month', t), sum(v) FROM e GROUP BY 1 ORDER BY 1", "By time"},
        {"SELECT time_bucket('4 days', t, interval '30 hours'), sum(v) FROM e GROUP BY 1 ORDER BY "
         "1",
         "By time"},
    };
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE("n", "int2", "") TABLE("e", "date", "") "SET TIME ZONE -11");
    PREPARE(c, "INSERT INTO n SELECT i * 7, i % 2, i FROM generate_series(-30, 30) i; INSERT INTO "
               "e SELECT date '2024-01-02' + i, i % 2, i FROM generate_series(-40, 40) i");
    EXPECT_OK(checkpoint(&f.session.node.store, NULL));
    for (size_t i = 0; i < SQL_COUNT(queries); i++) {
        char text[300];
        test_context("%s", queries[i][0]);
        PREPARE(c, "SET push_down = off");
        char *expected = mem_strdup(session_run(c, queries[i][0]));
        EXPECT(strstr(expected, "ERROR") == NULL && strstr(expected, "NULL") == NULL);
        PREPARE(c, "SET push_down = on");
        EXPECT_RUN(c, queries[i][0], expected);
        (void)snprintf(text, sizeof text, "EXPLAIN %s", queries[i][0]);
        EXPECT_CONTAINS(session_run(c, text), queries[i][1]);
        mem_free(expected);
    }
    transfer_fixture_close(&f);
}

TEST(time_units, an_age_needs_a_unit_which_stays_while_rows_expire)
{
    static const char *const cases[][2] = {
        {"SELECT add_retention_policy('h', 86400)", "ERROR 55000"},
        {"SELECT add_retention_policy('h', interval '1 day')", "ERROR 55000"},
        {"ALTER TABLE h SET RETENTIONS 1d", "ERROR 55000"},
        {"SELECT drop_chunks('h', interval '1 day')", "ERROR 55000"},
        {"SELECT drop_chunks('h', now())", "ERROR 55000"},
        {"SELECT set_integer_now_func('h', 'unix_now')", "ERROR 42883"},
        {"CREATE MATERIALIZED VIEW b AS SELECT time_bucket(9, t), sum(v) FROM h GROUP BY 1",
         "NOTICE 00000\nCREATE MATERIALIZED VIEW"},
        {"SELECT add_retention_policy('b', interval '1 day')", "ERROR 55000"},
        {"DROP MATERIALIZED VIEW b", "DROP MATERIALIZED VIEW"},
        {"ALTER TABLE h SET (time_unit = 'week')", "ERROR 22023"},
        {TABLE("g", "date", ", time_unit = 's'"), "ERROR 22023"},
        {TABLE("g", "int", ", retentions = '1d'"), "ERROR 55000"},
        {"ALTER TABLE h SET (time_unit = 'ms'); ALTER TABLE h SET (time_unit = seconds)",
         "ALTER TABLE\nALTER TABLE"},
        {"SELECT add_retention_policy('h', '86400') > 0", "t"},
        {"ALTER TABLE h SET (time_unit = 'ms')", "ERROR 55000"},
        {"ALTER TABLE h RESET (time_unit)", "ERROR 55000"},
        {"ALTER TABLE h ALTER t TYPE int8 USING t / 1000", "ERROR 55000"},
        {"ALTER TABLE h ALTER t TYPE int8", "ALTER TABLE"},
        {"SELECT reloptions FROM pg_class WHERE relname = 'h'",
         "{retentions=1d,kind=hypertable,time=t,time_unit=s,primary_tags=k}"},
        {"ALTER TABLE h ALTER t TYPE timestamptz USING to_timestamp(t)", "ALTER TABLE"},
        {"ALTER TABLE h ALTER t TYPE int8 USING extract(epoch FROM t)", "ERROR 55000"},
        {"SELECT t FROM h", "2024-01-02 00:00:00+00"},
    };
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE("h", "int", "") "INSERT INTO h VALUES (1704153600, 1, 1)");
    EXPECT_CASES(c, cases);
    transfer_fixture_close(&f);
}

TEST(time_units, a_row_expires_when_all_of_its_unit_is_too_old)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE("s", "int", ", time_unit = s, retentions = '1d'") TABLE(
                   "n", "int8", ", time_unit = ns") TABLE("e", "date", "") TABLE("u", "int", ""));
    PREPARE(c, "SELECT add_retention_policy('n', 86400e9), add_retention_policy('e', '1 day');"
               "INSERT INTO s VALUES (1709164799), (1709164800); INSERT INTO u VALUES (1);"
               "INSERT INTO n VALUES (1709164800998999999), (1709164800999000000);"
               "INSERT INTO e VALUES ('2024-02-28'), ('2024-02-29'), ('infinity')");
    expire(&f.session.node.store, march_ms + 999);
    EXPECT_OK(checkpoint(&f.session.node.store, NULL));
    restart(&f.session.node.store);
    EXPECT_RUN(c, "SELECT t FROM s; SELECT t FROM n; SELECT t FROM e; SELECT t FROM u",
               "1709164800\n1709164800999000000\n2024-02-29\ninfinity\n1");
    transfer_fixture_close(&f);
}

static struct tsdb_tier_due due_in_march(struct transfer_fixture *f)
{
    struct version *v = tsdb_tier_pin(f->session.node.store.db);
    const struct tsdb_tier_question question = {.now_ms = march_ms, .is_thorough = true};
    struct tsdb_tier_due due = tsdb_tier_due(v, &question, NULL, 0);
    version_unpin(v);
    return due;
}

TEST(time_units, rows_become_cold_only_by_a_declared_unit)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    char reason[400];
    PREPARE(c, "SET CLUSTER SETTING ts.tier.cold_after = '7d'");
    PREPARE(c, TABLE("h", "int", "") "INSERT INTO h VALUES (1709251100, 1, 1)");
    EXPECT_OK(checkpoint(&f.session.node.store, NULL));
    struct tsdb_tier_due due = due_in_march(&f);
    tsdb_tier_explain_held(&due, march_ms, reason, sizeof reason);
    EXPECT_UINT(due.count, 0);
    EXPECT_CONTAINS(reason, "an integer time has no unit: 1");
    PREPARE(c, "ALTER TABLE h SET (time_unit = 's')");
    due = due_in_march(&f);
    EXPECT_UINT(due.count + due.held_count, 0);
    PREPARE(c, "ALTER TABLE h SET (time_unit = 'ms')");
    EXPECT_UINT(due_in_march(&f).count, 1);
    transfer_fixture_close(&f);
}

TEST(time_units, drop_chunks_takes_numbers_and_with_a_unit_times)
{
    static const char *const cases[][2] = {
        {"SELECT drop_chunks('h', older_than => 2); SELECT min(t) FROM h", NOTICE "2"},
        {"SELECT drop_chunks('h', newer_than => '9'); SELECT max(t) FROM h", NOTICE "8"},
        {"ALTER TABLE h SET (time_unit = 's')", "ALTER TABLE"},
        {"SELECT drop_chunks('h', to_timestamp(6.5), to_timestamp(3.5)); SELECT t FROM h",
         NOTICE "2\n3\n6\n7\n8"},
        {"SELECT drop_chunks('h', interval '1 day'); SELECT count(*) FROM h", NOTICE "0"},
        {"SET TIME ZONE 9; SELECT drop_chunks('e', date '2023-12-28'); SELECT min(t) FROM e",
         "SET\n" NOTICE "2023-12-28"},
        {"SELECT drop_chunks('e', interval '2 days'); SELECT min(t) FROM e", NOTICE "2023-12-31"},
    };
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE("h", "int2", "") TABLE(
                   "e", "date",
                   "") "INSERT INTO h SELECT "
                       "generate_series(0, 10); INSERT INTO e SELECT date '2024-01-02' - t FROM h");
    EXPECT_CASES(c, cases);
    transfer_fixture_close(&f);
}

TEST(time_units, an_export_and_the_change_stream_show_the_time_in_its_type)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    PREPARE(c, TABLE("h", "int", ", time_unit = s, retentions = '100y'") TABLE("e", "date", ""));
    PREPARE(c, "ALTER SYSTEM SET wal_level = 'logical'");
    PREPARE(c, "SELECT pg_create_logical_replication_slot('s', 'json')");
    PREPARE(c, "INSERT INTO h VALUES (-5, 1, 1); INSERT INTO e VALUES ('1969-12-31', 1, 1)");
    const char *changes =
        session_run(c, "SELECT data FROM pg_logical_slot_peek_changes('s', NULL, NULL)");
    EXPECT_CONTAINS(changes, "\"time\":-5,");
    EXPECT_CONTAINS(changes, "\"time\":\"1969-12-31\",");
    PREPARE(c, "EXPORT INTO CSV " URL("x") " FROM DATABASE d");
    PREPARE(c, "EXPORT INTO PARQUET " URL("y") " FROM DATABASE d");
    PREPARE(c, "DROP DATABASE d CASCADE");
    PREPARE(c, "IMPORT DATABASE CSV DATA (" URL("x") ")");
    EXPECT_RUN(c, "TABLE h; TABLE e", "-5|1|1\n1969-12-31|1|1");
    EXPECT_INT(stored_table(&f.session, "h")->declared.time_unit_ns, 1000000000);
    transfer_fixture_close(&f);
}
