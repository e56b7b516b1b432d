/* SPDX-License-Identifier: Apache-2.0 */
/* What the programs and dumps of PostgreSQL 17 and 18 send. */
#include "sql/test/tables_fixture.h"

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
    struct session_client *c = session_fixture_open(&f);
    EXPECT_CASES(c, cases);
    session_fixture_close(&f);
    io_posix()->ops = real;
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
        struct session_client *c = session_fixture_open(&f);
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
