/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/tables_fixture.h"

#define COLUMNS "CREATE TABLE t (ts timestamptz NOT NULL, n numeric(20), k text NOT NULL, s text) "
#define REPLACING COLUMNS "WITH (kind = replacing, time = ts"

TEST(table_options, make_the_table_that_the_clauses_make)
{
    static const char *const cases[][2] = {
        {"(ts timestamptz(9), n uint64, s varbytes(7)) TAGS (k text NULL, g int) PRIMARY TAGS (k) "
         "RETENTIONS 2d WITH (joins_rows)",
         "(ts timestamptz NOT NULL, n numeric(20), s bytea, k text NOT NULL, g int) WITH (kind = "
         "replacing, \"time\" = ts, time_precision = '9', primary_tags = k, tags = 'g', "
         "nullable_tags = k, unsigned = n, byte_limits = 's 7', tags_last = 'true', "
         "retentions = '2d', joins_rows = on)"},
        {"(\"a,b\" int, since timestamptz, \"At\" timestamptz, PRIMARY KEY (\"At\", \"a,b\"))",
         "(\"a,b\" int, since timestamptz, \"At\" timestamptz) WITH (kind = 'replacing', "
         "time = 'At', primary_tags = '\"a,b\"', fillfactor = 50)"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(cases); i++) {
        char *shown[2];
        for (size_t k = 0; k < 2; k++) {
            char *create = mem_format("DROP TABLE IF EXISTS t; CREATE TABLE t %s", cases[i][k]);
            PREPARE(c, create);
            shown[k] = mem_format("%s", session_run(c, "SHOW CREATE TABLE t"));
            mem_free(create);
        }
        EXPECT_STR(shown[1], shown[0]);
        mem_free(shown[0]);
        mem_free(shown[1]);
    }
    session_fixture_close(&f);
}

TEST(table_options, that_contradict_the_columns_are_refused)
{
    static const char *const cases[][2] = {
        {COLUMNS "WITH (kind = other)", "ERROR 22023"},
        {COLUMNS "WITH (time = ts)", "ERROR 22023"},
        {COLUMNS "WITH (kind = replacing)", "ERROR 22023"},
        {COLUMNS "WITH (kind = replacing, time = k)", "ERROR 22023"},
        {COLUMNS "WITH (kind = replacing, time = x)", "ERROR 42703"},
        {COLUMNS "WITH (kind = )", "ERROR 42601"},
        {REPLACING ", time = ts)", "ERROR 22023"},
        {REPLACING ", time_precision = 4)", "ERROR 22023"},
        {REPLACING ", tags = ts)", "ERROR 22023"},
        {REPLACING ", tags = 'k s')", "ERROR 42601"},
        {REPLACING ", primary_tags = 'k, x')", "ERROR 42703"},
        {REPLACING ", primary_tags = 'k, k')", "ERROR 42701"},
        {REPLACING ", nullable_tags = s)", "ERROR 22023"},
        {REPLACING ", unsigned = s)", "ERROR 22023"},
        {REPLACING ", byte_limits = 'n 3')", "ERROR 22023"},
        {REPLACING ", byte_limits = 's 0')", "ERROR 22023"},
        {REPLACING ", tags_last = maybe)", "ERROR 22P02"},
        {"CREATE TABLE t (ts timestamptz PRIMARY KEY) WITH (kind = replacing, time = ts)",
         "ERROR 42P16"},
        {"CREATE TABLE t WITH (kind = replacing, time = ts) AS SELECT now() AS ts", "ERROR 0A000"},
        {"TABLE t", "ERROR 42P01"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(table_options, the_kind_decides_whether_a_key_replaces_rows)
{
    static const char *const cases[][2] = {
        {"CREATE TABLE o (ts timestamptz PRIMARY KEY) WITH (kind = ordinary)", "CREATE TABLE"},
        {"INSERT INTO o VALUES ('2024-01-01'), ('2024-01-01')", "ERROR 23505"},
        {REPLACING ", primary_tags = k, unsigned = n)", "CREATE TABLE"},
        {"ALTER TABLE ONLY t ADD CONSTRAINT t_pkey PRIMARY KEY (ts, k)", "ALTER TABLE"},
        {"ALTER TABLE t ADD PRIMARY KEY (ts, s)", "ERROR 42P16"},
        {"ALTER TABLE t DROP CONSTRAINT t_pkey", "ERROR 0A000"},
        {"SET search_path = ''; ALTER TABLE public.t DROP CONSTRAINT t_pkey",
         "SET\nWARNING 01000\nALTER TABLE"},
        {"ALTER SCHEMA public OWNER TO x; ALTER DATABASE d OWNER TO x",
         "NOTICE 00000\nALTER SCHEMA\nNOTICE 00000\nALTER DATABASE"},
        {"INSERT INTO public.t VALUES (1, 1, 'a'), (1, 2, 'a'); SELECT n FROM public.t",
         "INSERT 0 2\n2"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(table_options, if_not_exists_warns_when_it_keeps_a_shorter_retention)
{
#define TABLE_R "CREATE TABLE IF NOT EXISTS r (ts timestamptz PRIMARY KEY, v int)"
#define VIEW_B(period)                                                                             \
    "CREATE MATERIALIZED VIEW IF NOT EXISTS b RETENTIONS " period                                  \
    " AS SELECT time_bucket('1h', ts), sum(v) FROM r GROUP BY 1"
    static const char *const cases[][2] = {
        {TABLE_R, "NOTICE 42P07\nCREATE TABLE"},
        {TABLE_R " RETENTIONS 3d", "NOTICE 42P07\nCREATE TABLE"},
        {TABLE_R " RETENTIONS 0", "NOTICE 42P07\nWARNING 01000\nCREATE TABLE"},
        {VIEW_B("2y"), "NOTICE 42P07\nWARNING 01000\nCREATE MATERIALIZED VIEW"},
        {"CREATE DATABASE IF NOT EXISTS e RETENTIONS 9d",
         "NOTICE 42P04\nWARNING 01000\nCREATE DATABASE"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    PREPARE(c, "CREATE DATABASE e RETENTIONS 8d");
    PREPARE(c, TABLE_R " RETENTIONS 3d; " VIEW_B("1y"));
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
