/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/hypertables/hypertables.h"

#include "sql/test/access_fixture.h"
#include "sql/test/tables_fixture.h"

#define NOTICE "NOTICE 00000\n"
#define WARNING "WARNING 01000\n"
#define CREATED "SELECT created FROM create_hypertable"

/* "time: tag tag" */
static const char *layout(struct session_fixture *f, const char *name)
{
    const struct table *t = stored_table(f, name);
    EXPECT(t->declared.kind == TABLE_HYPERTABLE);
    buf_printf(&f->client.output, "%s:", t->columns[0].name);
    for (size_t i = 0; i < t->tag_count; i++) {
        buf_printf(&f->client.output, " %s", t->tags[i].name);
    }
    buf_put_u8(&f->client.output, '\n');
    return session_output(&f->client);
}

TEST(hypertables, create_hypertable_has_both_forms_and_their_results)
{
    static const char *const cases[][2] = {
        {"SELECT schema_name, table_name, created FROM create_hypertable('a', 'ts')",
         NOTICE "public|a|t"},
        {"SELECT create_hypertable('a', 'ts')", "ERROR 42710"},
        {CREATED "('a', by_range('ts'), if_not_exists => true)", NOTICE "f"},
        {"SELECT create_hypertable('b', by_range('ts', interval '1 day'))::text ~ '^\\(\\d+,t\\)$'",
         NOTICE "t"},
        {"SELECT create_hypertable('c', by_hash('k', 2))", "ERROR 22023"},
        {"SELECT create_hypertable('c', (1, 2))", "ERROR 22023"},
        {"SELECT create_hypertable('c', 'nothing')", "ERROR 42703"},
        {"SELECT create_hypertable('c', NULL)", "ERROR 22023"},
        {"SELECT create_hypertable(NULL, 'ts')", "ERROR 22023"},
        {"SELECT create_hypertable('nothing', 'ts')", "ERROR 42P01"},
        {"SELECT create_hypertable('pg_class', 'ts')", "ERROR 42809"},
        {"SELECT create_hypertable('c', 'ts', time_partitioning_func => 'f')", "ERROR 0A000"},
        {"SELECT create_hypertable('c', 'ts', if_not_exists => 1.5)", "ERROR 42804"},
        {"CREATE TABLE e AS SELECT created FROM create_hypertable('c', 'ts')", "ERROR 0A000"},
        {"CREATE TABLE e (v int CHECK (add_retention_policy('a', '1d') > v))", "ERROR 0A000"},
        {"CREATE TABLE e (v int DEFAULT add_retention_policy('a', '1d'))", "ERROR 0A000"},
        {"CREATE VIEW e AS SELECT drop_chunks('a', now())", "ERROR 0A000"},
        {"CREATE VIEW e AS SELECT (SELECT add_retention_policy('a', '1d'))", "ERROR 0A000"},
        {"INSERT INTO c (k) VALUES (add_retention_policy('a', '1d'))", "ERROR 0A000"},
        {"BEGIN READ ONLY; " CREATED "('c', 'ts'); ROLLBACK", "BEGIN\nERROR 25006"},
        {"ROLLBACK; BEGIN; " CREATED "('c', 'ts'); ROLLBACK",
         "ROLLBACK\nBEGIN\n" NOTICE "t\nROLLBACK"},
        {"SELECT hypertable_name FROM timescaledb_information.hypertables ORDER BY 1", "a\nb"},
        {CREATED "('c'::regclass, 'ts'::name, partitioning_column => 'k'::name, number_partitions "
                 "=> 1::smallint, chunk_time_interval => 43200000000, replication_factor => NULL)",
         NOTICE "t"},
        {"SELECT num_dimensions, primary_dimension, primary_dimension_type FROM "
         "timescaledb_information.hypertables WHERE hypertable_name = 'c'",
         "2|ts|timestamp without time zone"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE a (k int, ts timestamptz); CREATE TABLE b (LIKE a);"
               "CREATE TABLE c (k int, ts timestamp)");
    EXPECT_CASES(c, cases);
    EXPECT_STR(layout(&f, "c"), "ts: k");
    session_fixture_close(&f);
}

TEST(hypertables, the_tags_come_from_segmentby_or_the_first_index_that_fits)
{
    static const char *const cases[][2] = {
        {") WITH (tsdb.hypertable)", "ts:"},
        {") WITH (timescaledb.hypertable, timescaledb.partition_column = 'at')", "at:"},
        {", PRIMARY KEY (ts, n, k)) WITH (tsdb.hypertable)", "ts: k n"},
        {", UNIQUE (ts, n, k)) WITH (tsdb.hypertable, tsdb.segmentby = 'u, \"k\"')", "ts: k u"},
        {", UNIQUE (ts, k)) WITH (tsdb.hypertable = true, tsdb.segmentby = '')", "ts:"},
        {") WITH (tsdb.hypertable, tsdb.segmentby = 'v, j, ts, k, k', tsdb.orderby = 'ts DESC')",
         "ts: k"},
        {", UNIQUE (id, ts), UNIQUE (u, ts), UNIQUE (r, ts), UNIQUE (n, ts)) WITH "
         "(tsdb.hypertable)",
         "ts: n"},
        {"); CREATE INDEX ON h (k); CREATE INDEX ON h (v, ts); CREATE INDEX ON h (n, ts DESC);"
         "SELECT create_hypertable('h', 'ts')",
         "ts: n"},
        {") WITH (tsdb.hypertable); CREATE INDEX ON h (lower(k), ts);"
         "CREATE INDEX ON h (k, ts) WHERE n > 0",
         "ts:"},
        {") WITH (tsdb.hypertable); CREATE INDEX ON h (k, ts); CREATE INDEX ON h (n, ts)", "ts: k"},
        {") WITH (tsdb.hypertable); ALTER TABLE h ADD PRIMARY KEY (k, ts)", "ts: k"},
        {") WITH (tsdb.hypertable); INSERT INTO h (ts) VALUES (now()); CREATE INDEX ON h (k, ts);"
         "SELECT add_dimension('h', 'n', 4)",
         "ts:"},
        {") WITH (tsdb.hypertable); SELECT add_dimension('h', by_hash('n', 2));"
         "SELECT add_dimension('h', 'k', number_partitions => 2)",
         "ts: k n"},
        {", UNIQUE (k, n, ts)) WITH (tsdb.hypertable); SELECT add_dimension('h', 'k', 2)", "ts: k"},
        {", UNIQUE (k, ts)) WITH (tsdb.hypertable); INSERT INTO h (ts) VALUES (now());"
         "ALTER TABLE h SET (timescaledb.compress, timescaledb.compress_segmentby = 'n')",
         "ts: n"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char text[512];
        test_context("%s", cases[i][0]);
        (void)snprintf(text, sizeof text,
                       "CREATE TABLE h (k text, ts timestamptz, n int, v float8, u uuid, j jsonb, "
                       "id serial, r text DEFAULT random(), at timestamp%s",
                       cases[i][0]);
        PREPARE(c, text);
        EXPECT_STR(layout(&f, "h"), cases[i][1]);
        PREPARE(c, "DROP TABLE h");
    }
    session_fixture_close(&f);
}

TEST(hypertables, what_a_hypertable_cannot_be_is_refused)
{
    static const char *const cases[][2] = {
        {"CREATE TABLE h (ts int8) WITH (tsdb.hypertable)", "ERROR 42P16"},
        {"CREATE TABLE h (id int PRIMARY KEY, ts timestamp) WITH (tsdb.hypertable)", "ERROR 42P16"},
        {"CREATE TABLE h (ts timestamp UNIQUE REFERENCES h (ts)) WITH (tsdb.hypertable)",
         "ERROR 0A000"},
        {"CREATE TABLE h (ts timestamp, k text) WITH (tsdb.segmentby = 'k')", "ERROR 22023"},
        {"CREATE TABLE h (ts timestamp) WITH (tsdb.hypertable, tsdb.segmentby = 'k')",
         "ERROR 42703"},
        {"CREATE TABLE h (ts timestamp) WITH (tsdb.hypertable, tsdb.segmentby = 'a b')",
         "ERROR 42601"},
        {"CREATE TABLE h (ts timestamp) WITH (tsdb.hypertable = maybe)", "ERROR 22P02"},
        {"CREATE TABLE h (ts timestamp) WITH (tsdb.hypertable, tsdb.other)", "ERROR 0A000"},
        {"CREATE TABLE h (ts timestamp, k text TAG) WITH (tsdb.hypertable)", "ERROR 42P16"},
        {"SELECT create_hypertable('p', 'ts')", "ERROR 0A000"},
        {"ALTER TABLE p SET (timescaledb.compress)", "ERROR 42809"},
        {"SELECT add_dimension('p', 'ts')", "ERROR 42809"},
        {"CREATE UNIQUE INDEX ON g (k)", "ERROR 42P16"},
        {"ALTER TABLE g ADD TAG site text", "ERROR 42809"},
        {"ALTER TABLE g DROP ts", "ERROR 42P16"},
        {"ALTER TABLE g ALTER ts DROP NOT NULL", "ERROR 42P16"},
        {"ALTER TABLE g ALTER k TYPE float8", "ERROR 0A000"},
        {"ALTER TABLE g SET (tsdb.partition_column = 'ts')", "ERROR 0A000"},
        {"CREATE TABLE h (ts timestamp, k int, FOREIGN KEY (ts, k) REFERENCES g)", "ERROR 0A000"},
        {"CREATE EXTENSION postgis", "ERROR 0A000"},
        {"CALL other()", "ERROR 0A000"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c,
            "CREATE TABLE p (ts timestamp UNIQUE); CREATE TABLE q (ts timestamp REFERENCES p (ts));"
            "CREATE TABLE g (ts timestamp, k int, PRIMARY KEY (ts, k)) WITH (tsdb.hypertable)");
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

#define COLUMNS                                                                                    \
    "SELECT string_agg(concat_ws(' ', attname, format_type(atttypid, atttypmod), attnotnull, "     \
    "col_description(attrelid, attnum)), ', ' ORDER BY attnum) FROM pg_attribute "                 \
    "WHERE attrelid = 'h'::regclass AND attnum > 0"

TEST(hypertables, rows_and_columns_stay_as_they_are_whichever_the_tags)
{
    static const char rows[] = "|2020-01-01 00:00:00|NULL\nNULL|2020-01-01 00:00:00|2\n"
                               "a|2020-01-01 00:00:00|1\na|2020-01-01 00:00:00|1";
    static const char *const changes[] = {
        "SELECT create_hypertable('h', 'ts', migrate_data => true)",
        "ALTER TABLE h SET (tsdb.segmentby = 'k')",
        "ALTER TABLE h SET (tsdb.segmentby = 'n, k')",
        "ALTER TABLE h SET (tsdb.segmentby = '')",
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c,
            "CREATE TABLE h (k varchar(5), ts timestamp, n int); INSERT INTO h VALUES ('a', "
            "'2020-01-01', 1), ('a', '2020-01-01', 1), (NULL, '2020-01-01', 2), ('', NULL, NULL)");
    EXPECT_RUN(c, "SELECT create_hypertable('h', 'ts')", "ERROR 55000");
    EXPECT_RUN(c, changes[0], "ERROR 23502");
    PREPARE(c, "UPDATE h SET ts = '2020-01-01'");
    for (size_t i = 0; i < SQL_COUNT(changes); i++) {
        test_context("%s", changes[i]);
        PREPARE(c, changes[i]);
        EXPECT_RUN(c, "SELECT * FROM h ORDER BY k = 'a' IS TRUE, k", rows);
        EXPECT_RUN(c, "SELECT count(*) FROM h WHERE k IS NULL", "1");
        EXPECT_RUN(c, COLUMNS,
                   "k character varying(5) f, ts timestamp without time zone t, n integer f");
        EXPECT_RUN(c, "SELECT count(*) FROM pg_index WHERE indrelid = 'h'::regclass", "0");
    }
    session_fixture_close(&f);
}

TEST(hypertables, a_time_without_a_zone_is_loaded_and_pushed_down_as_it_is_written)
{
    static const char query[] =
        "EXPLAIN SELECT time_bucket('1h', ts), last(v, ts) FROM h WHERE ts > now() GROUP BY 1";
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE h (ts timestamp, v int, at timestamp(0)) WITH (tsdb.hypertable); SET "
               "timezone = 2");
    c->copy_input = bytes_str("2020-01-01 10:00:00,1,2020-01-01 10:00:00.6\n"
                              "2020-01-01T10:00:01.0000006+05,2,1960-01-01 00:00:00Z\n");
    EXPECT_RUN(c,
               "COPY h FROM STDIN (FORMAT csv); SELECT * FROM h WHERE ts >= timestamptz "
               "'2020-01-01 08:00Z'",
               "COPY 2\n2020-01-01 10:00:00|1|2020-01-01 10:00:01\n"
               "2020-01-01 10:00:01.000001|2|1960-01-01 00:00:00");
    EXPECT_CONTAINS(session_run(c, query), "Time range");
    EXPECT_CONTAINS(session_run(c, query), "By time");
    session_fixture_close(&f);
}

TEST(hypertables, a_tag_is_altered_like_any_column)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE h (ts timestamp, k text NOT NULL, n int) WITH (tsdb.hypertable, "
               "tsdb.segmentby = 'k, n'); INSERT INTO h VALUES ('2020-01-01', '1', 1), "
               "('2020-01-01', '01', 2)");
    PREPARE(c, "ALTER TABLE h ALTER k TYPE int USING k::int, ALTER ts TYPE timestamptz, ALTER k "
               "DROP NOT NULL; ALTER TABLE h DROP n; ALTER TABLE h RENAME k TO id");
    PREPARE(c, "CREATE SEQUENCE s START 7; ALTER TABLE h ALTER id SET DEFAULT nextval('s'), ADD w "
               "int DEFAULT 3; INSERT INTO h (ts) VALUES ('2020-01-01'), ('2020-01-01')");
    EXPECT_RUN(c, "SELECT id, w FROM h WHERE ts = '2020-01-01Z' ORDER BY id", "1|3\n1|3\n7|3\n8|3");
    EXPECT_STR(layout(&f, "h"), "ts: id");
    session_fixture_close(&f);
}

TEST(hypertables, a_replacing_table_gets_a_strict_key_and_its_timestamps_back)
{
    static const char *const defaults[] = {"", "DEFAULT 1"}; /* a command, and a step */
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "SET timezone = -2; ALTER DATABASE d SET RETENTIONS = 36500d");
    for (size_t i = 0; i < SQL_COUNT(defaults); i++) {
        char text[256];
        (void)snprintf(text, sizeof text,
                       "CREATE TABLE h (k text, ts timestamp, v int %s, a timestamp, site text TAG,"
                       "PRIMARY KEY (ts, k)); ALTER TABLE h ADD b timestamp",
                       defaults[i]);
        PREPARE(c, text);
        PREPARE(c, "ALTER TABLE h ALTER a TYPE timestamptz;"
                   "INSERT INTO h (k, ts, v, site) VALUES ('a', '2020-01-01 10:00', 1, 'x')");
        EXPECT_RUN(c, CREATED "('h', 'ts', migrate_data => true)", WARNING NOTICE NOTICE "t");
        EXPECT_STR(layout(&f, "h"), "ts: k");
        EXPECT_UINT(stored_table(&f, "h")->retention_ms, 0);
        EXPECT_RUN(c, COLUMNS,
                   "k text t, ts timestamp without time zone t, v integer f, a timestamp with time "
                   "zone f, site text f, b timestamp without time zone f");
        EXPECT_RUN(c, "SELECT ts, site FROM h", "2020-01-01 10:00:00|x");
        EXPECT_RUN(c, "INSERT INTO h (k, ts) VALUES ('a', '2020-01-01 10:00')", "ERROR 23505");
        EXPECT(strstr(c->message, "h_pkey") != NULL);
        PREPARE(c, "DROP TABLE h");
    }
    session_fixture_close(&f);
}

TEST(hypertables, a_retention_policy_is_the_retention)
{
    static const char *const cases[][2] = {
        {"SELECT remove_retention_policy('h')", "ERROR 42704"},
        {"SELECT remove_retention_policy('h', if_exists => true)", NOTICE},
        {"SELECT add_retention_policy('h', interval '-1 day')", "ERROR 22023"},
        {"SELECT add_retention_policy('h', interval '2000 years')", "ERROR 22023"},
        {"SELECT add_retention_policy('h', 5)", "ERROR 42804"},
        {"SELECT add_retention_policy('h', drop_created_before => interval '1d')", "ERROR 0A000"},
        {"SELECT add_retention_policy('o', interval '1 day')", "ERROR 42809"},
        {"SELECT add_retention_policy('h', drop_after => interval '13 months 1 day') > 0", "t"},
        {"SELECT add_retention_policy('h', '1 day')", "ERROR 42710"},
        {"SELECT add_retention_policy('h', '1 day', if_not_exists => true)", "WARNING 42710\n-1"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE o (ts timestamptz); CREATE TABLE h (LIKE o) WITH (tsdb.hypertable)");
    EXPECT_CASES(c, cases);
    EXPECT_UINT(stored_table(&f, "h")->retention_ms, (366 + 31 + 1) * UINT64_C(86400000));
    PREPARE(c, "SELECT remove_retention_policy('h'), add_retention_policy('m', interval '1s')");
    EXPECT_UINT(stored_table(&f, "h")->retention_ms, 0);
    EXPECT_UINT(stored_table(&f, "m")->retention_ms, 1000);
    session_fixture_close(&f);
}

TEST(hypertables, the_functions_need_rights_on_their_table)
{
    struct access_fixture f;
    access_fixture_open(&f);
    PREPARE(&f.root, "CREATE TABLE h (ts timestamptz, v int) WITH (tsdb.hypertable); INSERT INTO h "
                     "VALUES ('2020-01-01', 1), ('2020-01-01', 2), ('2020-01-01', 3)");
    EXPECT_RUN(&f.ann, "SELECT count(*) FROM timescaledb_information.hypertables", "0");
    PREPARE(&f.root, "GRANT SELECT ON t TO ann; GRANT SELECT ON h TO ann");
    EXPECT_RUN(&f.ann, "SELECT create_hypertable('t', 'ts', migrate_data => true)", DENIED);
    EXPECT_RUN(&f.ann, "SELECT add_dimension('h', 'v')", DENIED);
    EXPECT_RUN(&f.ann, "SELECT add_retention_policy('h', '1 day')", DENIED);
    EXPECT_RUN(&f.ann, "SELECT remove_retention_policy('h')", DENIED);
    EXPECT_RUN(&f.ann, "SELECT drop_chunks('h', now())", DENIED);

    PREPARE(&f.root, "REVOKE SELECT ON h FROM ann; GRANT DELETE ON h TO ann");
    EXPECT_RUN(&f.ann, "DELETE FROM h WHERE v = 1", "DELETE 1");
    PREPARE(&f.root, "REVOKE DELETE ON h FROM ann; GRANT UPDATE ON h TO ann");
    EXPECT_RUN(&f.ann, "UPDATE h SET ts = '2021-01-01' WHERE v = 2", "UPDATE 1");
    EXPECT_RUN(&f.root, "SELECT v FROM h ORDER BY ts", "3\n2");
    PREPARE(&f.root, "GRANT DELETE ON h TO ann");
    EXPECT_RUN(&f.ann, "SELECT drop_chunks('h', now())", "NOTICE 00000");
    EXPECT_RUN(&f.root, "SELECT count(*) FROM h", "0");
    access_fixture_close(&f);
}

#define LOAD "INSERT INTO load SELECT to_timestamp(t), 'h' || h, 'r1' FROM generate_series"
#define LOAD_200 LOAD "(101, 200) t, generate_series(1, 2) h"

/* A load in the order of time skips the search for most keys. Each duplicate here comes last. */
TEST(hypertables, a_load_finds_a_duplicate_wherever_its_twin_is)
{
    static const char *const cases[][2] = {
        {LOAD "(1, 100) t, generate_series(1, 3) h", "INSERT 0 300"},
        {LOAD_200 " UNION ALL VALUES (to_timestamp(100), 'h3', 'r1')", "ERROR 23505"},
        {LOAD_200 " UNION ALL VALUES (to_timestamp(100), 'h3', 'r2')", "ERROR 23505"},
        {LOAD_200 " UNION ALL VALUES (to_timestamp(200), 'h2', 'r1')", "ERROR 23505"},
        {LOAD_200 " UNION ALL VALUES (to_timestamp(150), 'h2', 'r1')", "ERROR 23505"},
        {LOAD_200 " UNION ALL VALUES (to_timestamp(200), 'h2', 'r2')", "ERROR 23505"},
        {"CHECKPOINT", "CHECKPOINT"},
        {LOAD_200 " UNION ALL VALUES (to_timestamp(100), 'h3', 'r1')", "ERROR 23505"},
        {LOAD_200 " UNION ALL VALUES (to_timestamp(1), 'h3', 'r2')", "ERROR 23505"},
        {"BEGIN; " LOAD "(300, 300) t, generate_series(3, 3) h; " LOAD_200
         " UNION ALL VALUES (to_timestamp(300), 'h3', 'r1')",
         "BEGIN\nINSERT 0 1\nERROR 23505"},
        {"ROLLBACK; " LOAD_200 " UNION ALL VALUES (to_timestamp(0), 'h3', 'r1')",
         "ROLLBACK\nINSERT 0 201"},
    };
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "CREATE TABLE load (ts timestamptz, host text, rack text, PRIMARY KEY (host, ts)) "
               "WITH (kind = hypertable, time = ts, primary_tags = 'host, rack')",
               "CREATE TABLE");
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        EXPECT_RUN(c, cases[i][0], cases[i][1]);
    }
    session_fixture_close(&f);
}

TEST(hypertables, only_a_unique_key_lets_a_join_take_one_row_of_a_time)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
#define WITH_TAG " WITH (tsdb.hypertable, tsdb.partition_column = 'ts', tsdb.segmentby = 'k'); "
    PREPARE(c, "CREATE TABLE a (ts timestamptz NOT NULL, k text, v int)" WITH_TAG
               "CREATE TABLE b (ts timestamptz NOT NULL, k text, v int, UNIQUE (k, ts))" WITH_TAG
               "INSERT INTO a VALUES ('2025-01-01', 'x', 1), ('2025-01-01', 'x', 2); "
               "INSERT INTO b VALUES ('2025-01-01', 'x', 3), ('2025-01-02', 'x', 4)");
    EXPECT_RUN(c, "SELECT count(*) FROM a JOIN a o USING (k, ts)", "4");
    EXPECT_RUN(c, "SELECT count(*) FROM b LEFT JOIN a USING (k, ts)", "3");
    EXPECT_RUN(c, "SELECT count(*) FROM b ASOF JOIN a USING (k, ts)", "2");
    EXPECT_RUN(c, "SELECT sum(a.v * b.v) FROM b JOIN a USING (k, ts)", "9");
    EXPECT_CONTAINS(session_run(c, "EXPLAIN SELECT * FROM b JOIN a USING (k, ts)"), "Merge Join");
    session_fixture_close(&f);
}
