/* SPDX-License-Identifier: Apache-2.0 */
/* EXPORT INTO PARQUET. cluster-tests/parquet_readers.py has other programs read the files. */
#include "sql/test/transfer_fixture.h"

#define EXPORT(path) "EXPORT INTO PARQUET " URL(path) " FROM "
#define PROGRAM "tidemark version "

static void read_whole(const char *path, struct buf *out)
{
    REQUIRE_OK(io_read_file(io_posix(), path, LIMIT_MIB, out, NULL));
}

/* The size of what precedes the version of the program, which is near the end. */
static size_t size_without_version(const struct buf *file)
{
    size_t at = 0;
    for (; memcmp(file->data + at + 1, PROGRAM, strlen(PROGRAM)) != 0; at++) {
        REQUIRE(at + 1 + strlen(PROGRAM) < file->size);
    }
    return at;
}

static void expect_golden(struct transfer_fixture *f, const char *name, const char *golden_path)
{
    struct buf file = {0};
    struct buf golden = {0};
    read_whole(scratch_dir_path(&f->dir, name), &file);
    read_whole(golden_path, &golden);
    REQUIRE_UINT(size_without_version(&file), size_without_version(&golden));
    EXPECT_MEM(file.data, golden.data, size_without_version(&golden));
    buf_deinit(&file);
    buf_deinit(&golden);
}

TEST(export_parquet, every_type_has_the_bytes_that_the_readers_have_accepted)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    struct buf statements = {0};
    read_whole(TEST_DATA_DIR "/parquet/tables.sql", &statements);
    buf_put_u8(&statements, 0);
    EXPECT(strstr(session_run(c, (const char *)statements.data), "ERROR") == NULL);
    EXPECT_CONTAINS(session_run(c, EXPORT("x") "DATABASE d WITH compression = none"), "succeed");
    expect_golden(&f, "x/public/edges/n1.0.parquet", TEST_DATA_DIR "/parquet/edges.parquet");
    expect_golden(&f, "x/public/nanos/1687-12-20_2252-01-12/n1.0.parquet",
                  TEST_DATA_DIR "/parquet/nanos.parquet");
    buf_deinit(&statements);
    transfer_fixture_close(&f);
}

TEST(export_parquet, a_database_has_directories_by_table_and_date)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    session_run(c, "CREATE TABLE t (ts timestamptz PRIMARY KEY); CREATE VIEW v AS SELECT 1 AS one;"
                   "INSERT INTO t SELECT timestamptz '1969-12-31' + n * interval '0.8 s' "
                   "FROM generate_series(0, 108001) n;"
                   "CREATE TABLE \"a=*\" (a int); INSERT INTO t VALUES ('1970-01-09')");
    EXPECT_STR(c->tag, "INSERT 0 1");
    EXPECT_RUN(c, EXPORT("x") "DATABASE d WITH chunk_rows = 100000", "NOTICE 00000\nsucceed");
    EXPECT_STR(scratch_dir_read(&f.dir, "x"), "_SUCCESS _meta.sql public ");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public"), "a%3D%2A m t ");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public/m"), "n1.0.parquet ");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public/t"), "1969-12-31 1970-01-01_1970-01-09 ");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public/t/1969-12-31"), "n1.0.parquet n1.1.parquet ");
    EXPECT_CONTAINS(scratch_dir_read(&f.dir, "x/_meta.sql"), "-- rows: 108003 t\n");
    EXPECT_RUN(c, EXPORT("x") "DATABASE d", "ERROR 58P02");
    EXPECT_RUN(c, "IMPORT DATABASE CSV DATA (" URL("x") ")", "ERROR 58P01");
    transfer_fixture_close(&f);
}

TEST(export_parquet, the_option_hive_puts_every_file_of_a_time_series_below_two_keys)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    session_run(c, "CREATE TABLE t (ts timestamptz PRIMARY KEY); CREATE TABLE o (first_day date);"
                   "INSERT INTO t VALUES ('0100-01-01 BC'), ('2026-03-14')");
    EXPECT_RUN(c, EXPORT("x") "DATABASE d WITH hive", "succeed");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public/t"), "first_day=0001-01-01 ");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public/t/first_day=0001-01-01/last_day=2026-03-14"),
               "n1.0.parquet ");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public/m/first_day=0001-01-01/last_day=9999-12-31"),
               "n1.0.parquet ");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public/o"), "n1.0.parquet ");
    EXPECT_RUN(c, "EXPORT INTO CSV STDOUT FROM TABLE m WITH hive", "ERROR 42601");
    transfer_fixture_close(&f);
}

static bool file_has(struct transfer_fixture *f, const char *name, const char *text)
{
    struct buf file = {0};
    bool has = false;
    read_whole(scratch_dir_path(&f->dir, name), &file);
    for (size_t at = 0; at + strlen(text) <= file.size && !has; at++) {
        has = memcmp(file.data + at, text, strlen(text)) == 0;
    }
    buf_deinit(&file);
    return has;
}

TEST(export_parquet, the_option_hive_writes_uuids_and_times_as_text)
{
    static const char *const texts[] = {"00000000-0000-0000-0000-0000000000ab", "12:34:56.789",
                                        "{\"a\": 1}"};
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    session_run(c, "CREATE TABLE t (u uuid, t time, j jsonb); INSERT INTO t VALUES "
                   "('000000000000000000000000000000ab', '12:34:56.789', '{\"a\":1}')");
    EXPECT_RUN(c, EXPORT("x") "TABLE t WITH hive, compression = none", "succeed");
    EXPECT_RUN(c, EXPORT("y") "SELECT ARRAY[u], t, j FROM t WITH hive, compression = none",
               "succeed");
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        EXPECT(file_has(&f, "x/n1.0.parquet", texts[i]));
        EXPECT(file_has(&f, "y/n1.0.parquet", texts[i]));
    }
    transfer_fixture_close(&f);
}

TEST(export_parquet, the_option_hive_renames_what_a_reader_would_take_for_one_column)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    session_run(c, "CREATE TABLE t (ts timestamptz PRIMARY KEY, \"Last_Day\" int)");
    EXPECT_RUN(c, EXPORT("a") "SELECT 1 AS \"Été\", 2 AS \"été\"", "succeed");
    EXPECT_RUN(c, EXPORT("b") "SELECT 1 AS \"Été\", 2 AS \"été\" WITH hive",
               "NOTICE 00000\nsucceed");
    EXPECT(file_has(&f, "b/n1.0.parquet", "été_2"));
    EXPECT_RUN(c, EXPORT("c") "TABLE t WITH hive", "NOTICE 00000\nsucceed");
    EXPECT(file_has(&f, "c/first_day=0001-01-01/last_day=9999-12-31/n1.0.parquet", "Last_Day_2"));
    transfer_fixture_close(&f);
}

TEST(export_parquet, a_materialized_view_is_written_like_a_table)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    session_run(c, "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int);"
                   "INSERT INTO t SELECT to_timestamp(n * 1800), n FROM generate_series(0, 5) n;"
                   "CREATE MATERIALIZED VIEW hours WITH (timescaledb.continuous) AS "
                   "SELECT time_bucket('1 hour', ts), max(v) FROM t GROUP BY 1 WITH NO DATA");
    EXPECT_RUN(c, EXPORT("x") "DATABASE d", "succeed");
    EXPECT_STR(scratch_dir_read(&f.dir, "x/public/hours"), "n1.0.parquet ");
    EXPECT_CONTAINS(scratch_dir_read(&f.dir, "x/_meta.sql"), "-- rows: 3 hours\n");
    transfer_fixture_close(&f);
}

TEST(export_parquet, a_value_that_does_not_fit_fails_the_export_and_leaves_no_file)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    session_run(c, "CREATE TABLE t (x numeric(30, 2)); INSERT INTO t VALUES (1), ('NaN')");
    EXPECT_RUN(c, EXPORT("x") "TABLE t WITH chunk_rows = 1", "ERROR 22003");
    EXPECT_STR(c->message, "column \"x\" of table \"t\" has the value NaN, which a Parquet "
                           "DECIMAL(30, 2) cannot hold");
    EXPECT_STR(scratch_dir_read(&f.dir, "x"), "");
    EXPECT_RUN(c, EXPORT("x") "SELECT timestamptz(9) '2026-01-01 00:00:00.000000001' AS ts",
               "ERROR 22008");
    EXPECT_CONTAINS(c->message, "column \"ts\" of the query has a value with nanoseconds");
    EXPECT_RUN(c, EXPORT("x") "SELECT ARRAY[time '00:00' + interval '1 ns']", "ERROR 22008");
    EXPECT_RUN(c, EXPORT("x") "SELECT interval '0.000000001 s'", "ERROR 22008");
    EXPECT_RUN(c, EXPORT("x") "SELECT nullif(x, 'NaN')::numeric(30, 2) FROM t", "succeed");
    EXPECT_STR(scratch_dir_read(&f.dir, "x"), "_SUCCESS n1.0.parquet ");
    transfer_fixture_close(&f);
}

TEST(export_parquet, what_changes_its_form_is_reported)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    EXPECT_RUN(c, EXPORT("a") "SELECT date 'infinity'", "WARNING 01000\nsucceed");
    EXPECT_RUN(c, EXPORT("b") "SELECT '[0:1]={1,2}'::int[]", "WARNING 01000\nsucceed");
    EXPECT_RUN(c, EXPORT("c") "SELECT 1.5", "NOTICE 00000\nsucceed");
    EXPECT_RUN(c, EXPORT("d") "SELECT 1 AS a, 2 AS a", "NOTICE 00000\nsucceed");
    EXPECT_RUN(c, "CREATE TABLE bare ();" EXPORT("e") "TABLE bare",
               "CREATE TABLE\nWARNING 01000\nsucceed");
    transfer_fixture_close(&f);
}

TEST(export_parquet, the_options_of_the_other_format_are_refused)
{
    struct transfer_fixture f;
    struct session_client *c = transfer_fixture_open(&f);
    EXPECT_RUN(c, EXPORT("x") "TABLE m WITH delimiter = ';'", "ERROR 42601");
    EXPECT_STR(c->message, "EXPORT INTO PARQUET has no option \"delimiter\"");
    EXPECT_RUN(c, EXPORT("x") "TABLE m WITH compression = snappy", "ERROR 22023");
    EXPECT_RUN(c, "EXPORT INTO CSV STDOUT FROM TABLE m WITH compression = zstd", "ERROR 42601");
    transfer_fixture_close(&f);
}
