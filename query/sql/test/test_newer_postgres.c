/* SPDX-License-Identifier: Apache-2.0 */
/* What the programs and dumps of PostgreSQL 17 and 18 send. */
#include "sql/test/tables_fixture.h"

TEST(newer_postgres, uuids_of_version_7_ascend_and_hold_the_time)
{
    static const char *const cases[][2] = {
        {"SELECT substr(uuidv4()::text, 15, 1), substr(uuidv7()::text, 15, 1), uuidv7()::text ~ "
         "'^.{19}[89ab]'",
         "4|7|t"},
        {"CREATE TABLE u (id uuid PRIMARY KEY DEFAULT uuidv7(), n int); INSERT INTO u (n) SELECT "
         "generate_series(1, 3000)",
         "CREATE TABLE\nINSERT 0 3000"},
        {"SELECT count(*) FROM (SELECT n, row_number() OVER (ORDER BY id) AS place FROM u) s WHERE "
         "n <> place",
         "0"},
        {"SELECT left(replace(uuidv7(to_timestamp(1641542230) - clock_timestamp())::text, '-', "
         "''), 7)",
         "017e338"},
        {"SELECT uuidv7(shift => '-1 day') < uuidv7(), uuidv7(NULL)", "t|NULL"},
        {"SELECT uuidv7('-200 years')", "ERROR 22008"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

static int64_t stopped_clock(struct io *io)
{
    (void)io;
    return INT64_C(1641542230000000);
}

/* A default is computed anew for each batch of rows, and for each row if it is that of a tag. */
TEST(newer_postgres, default_uuids_ascend_when_rows_come_faster_than_the_clock_ticks)
{
    static const char *const cases[][2] = {
        {"CREATE TABLE u (id uuid PRIMARY KEY DEFAULT uuidv7(), n int); INSERT INTO u (n) SELECT "
         "generate_series(1, 3000)",
         "CREATE TABLE\nINSERT 0 3000"},
        {"INSERT INTO u VALUES (uuidv7('1 day'), 3001), (uuidv7('1 day'), 3002), (uuidv7('1 day'), "
         "3003)",
         "INSERT 0 3"},
        {"SELECT count(*) FROM (SELECT n, row_number() OVER (ORDER BY id) AS place FROM u) s WHERE "
         "n <> place",
         "0"},
    };
    const struct io_ops *real = io_posix()->ops;
    struct io_ops stopped = *real;
    stopped.wall_us = stopped_clock;
    io_posix()->ops = &stopped;
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
    io_posix()->ops = real;
}

TEST(newer_postgres, extensions_are_listed_and_statistics_are_not_set)
{
    static const char *const cases[][2] = {
        {"SELECT extname, a.v, a.c FROM pg_extension LEFT JOIN "
         "pg_catalog.pg_available_extensions() a(n, v, c) ON a.n = extname",
         "timescaledb|2.13.0|NULL"},
        {"SELECT * FROM pg_catalog.pg_restore_relation_stats('version', '180000'::integer, "
         "'relname', 'm', 'reltuples', '-1'::real)",
         "f"},
        {"SELECT * FROM pg_restore_attribute_stats('relname', 'm', 'attname', 'host', 'inherited', "
         "'f'::boolean, 'attnum', '1'::smallint, 'most_common_vals', '{a}'::text, "
         "'most_common_freqs', '{0.5}'::real[])",
         "f"},
        {"SELECT pg_restore_relation_stats('relname')", "ERROR 22023"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(newer_postgres, not_null_may_be_written_as_a_constraint_of_the_table)
{
    static const char *const cases[][2] = {
        {"CREATE TABLE t (a int CONSTRAINT x NOT NULL NO INHERIT, CONSTRAINT y NOT NULL b NO "
         "INHERIT, b int, c int, NOT NULL c, d int, e int); INSERT INTO t VALUES (1, 1, 1, 1)",
         "CREATE TABLE\nINSERT 0 1"},
        {"ALTER TABLE t ADD CONSTRAINT z NOT NULL d NOT VALID", "ALTER TABLE"},
        {"ALTER TABLE t ADD NOT NULL e", "ERROR 23502"},
        {"SELECT string_agg(attname, '') FROM pg_attribute WHERE attrelid = 't'::regclass AND "
         "attnotnull AND attnum > 0",
         "abcd"},
        {"COMMENT ON CONSTRAINT t_c_not_null ON t IS 'x'", "WARNING 01000\nCOMMENT"},
        {"COMMENT ON CONSTRAINT t_e_not_null ON t IS 'x'", "ERROR 42704"},
        {"CREATE TABLE n (a int, NOT NULL b)", "ERROR 42703"},
        {"CREATE TABLE n (a int NULL, NOT NULL a)", "ERROR 42601"},
        {"CREATE TABLE r (ts timestamptz PRIMARY KEY, v int, NOT NULL v)",
         "NOTICE 00000\nCREATE TABLE"},
        {"INSERT INTO r VALUES (now())", "ERROR 23502"},
        {"SET search_path = ''; COMMENT ON CONSTRAINT y ON public.t IS 'x'",
         "SET\nWARNING 01000\nCOMMENT"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

TEST(newer_postgres, a_locale_gets_a_notice_if_it_orders_text_differently)
{
    static const char *const cases[][2] = {
        {"CREATE DATABASE a WITH TEMPLATE = template0 ENCODING = 'UTF8' LOCALE_PROVIDER = libc "
         "LOCALE = 'en_US.utf8'",
         "NOTICE 00000\nCREATE DATABASE"},
        {"CREATE DATABASE b LOCALE 'en_US.utf8' LC_COLLATE 'C'", "CREATE DATABASE"},
        {"CREATE DATABASE c LOCALE_PROVIDER = builtin LOCALE = 'en_US.utf8' BUILTIN_LOCALE = "
         "'C.UTF-8'",
         "CREATE DATABASE"},
        {"CREATE DATABASE e LOCALE_PROVIDER icu LOCALE 'C' ICU_LOCALE 'sv'",
         "NOTICE 00000\nCREATE DATABASE"},
        {"CREATE DATABASE f LC_CTYPE 'de_DE.UTF-8' LOCALE DEFAULT", "CREATE DATABASE"},
        {"CREATE DATABASE g LOCALE_PROVIDER other", "ERROR 42P17"},
        {"SET search_path = ''; CREATE DATABASE g LC_COLLATE 'de_DE'",
         "SET\nWARNING 01000\nCREATE DATABASE"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}

static void expect_copy(struct session_client *c, const char *data, const char *options,
                        const char *want)
{
    char text[128];
    (void)snprintf(text, sizeof text, "COPY t (ts, k, v) FROM STDIN (FORMAT csv, %s)", options);
    c->copy_input = bytes_str(data);
    EXPECT_RUN(c, text, want);
}

#define COLUMNS                                                                                    \
    "CREATE TABLE t (ts timestamptz NOT NULL, k varchar(2) NOT NULL, v int CHECK (v > 0), n "      \
    "serial"

TEST(newer_postgres, copy_skips_and_reports_rows_with_values_that_do_not_fit)
{
    static const char *const tables[] = {
        COLUMNS ")", COLUMNS ", PRIMARY KEY (ts, k))",
        COLUMNS ") WITH (tsdb.hypertable, tsdb.partition_column = 'ts', tsdb.segmentby = 'k')"};
    static const char data[] =
        "2024-01-01,a,1\n2024-01-02,b,x\nnever,c,3\n2024-01-04,long,4\n2024-01-05,e,5\n";
    for (size_t i = 0; i < SQL_COUNT(tables); i++) {
        struct session_fixture f;
        struct session_client *c = tables_fixture_open(&f);
        test_context("%s", tables[i]);
        PREPARE(c, tables[i]);
        expect_copy(c, data, "on_error stop", "ERROR 22P02");
        expect_copy(c, data, "on_error ignore, reject_limit 2", "ERROR 22001");
        expect_copy(c, "2024-01-01,a,-1\n", "on_error ignore", "ERROR 23514");
        expect_copy(c, "2024-01-01,,1\n", "on_error ignore", "ERROR 23502");
        expect_copy(c, "2024-01-01,a\n", "on_error ignore", "ERROR 22P04");
        expect_copy(c, data, "on_error ignore, reject_limit 3", "NOTICE 00000\nCOPY 2");
        EXPECT_CONTAINS(c->message, "3 rows were skipped due to data type incompatibility; the "
                                    "first is at line 2, column v: ");
        EXPECT_RUN(c, "SELECT ts::date, k, v, n - min(n) OVER () FROM t ORDER BY 1",
                   "2024-01-01|a|1|0\n2024-01-05|e|5|1");
        expect_copy(c, "x,a,1\ny,a,1\n", "on_error ignore, log_verbosity verbose",
                    "NOTICE 00000\nNOTICE 00000\nNOTICE 00000\nCOPY 0");
        expect_copy(c, "x,a,1\n", "on_error ignore, log_verbosity silent", "COPY 0");
        session_fixture_close(&f);
    }
}

TEST(newer_postgres, copy_refuses_on_error_where_it_cannot_apply)
{
    static const char *const cases[][2] = {
        {"COPY m TO STDOUT (on_error ignore)", "ERROR 0A000"},
        {"COPY m FROM STDIN (FORMAT binary, on_error ignore)", "ERROR 42601"},
        {"COPY m FROM STDIN (on_error shrug)", "ERROR 22023"},
        {"COPY m FROM STDIN (reject_limit 1)", "ERROR 22023"},
        {"COPY m FROM STDIN (on_error ignore, reject_limit 0)", "ERROR 22023"},
    };
    struct session_fixture f;
    struct session_client *c = tables_fixture_open(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
}
