/* SPDX-License-Identifier: Apache-2.0 */
#include "base/mem.h"
#include "proto/transaction.h"
#include "sql/test/tables_fixture.h"

#define TABLE "(ts timestamptz(9), v float8, s text, b bytea) TAGS (h text) PRIMARY TAGS (h)"

static struct session_client *open_with_table(struct session_fixture *f)
{
    struct session_client *c = session_fixture_open(f);
    EXPECT_RUN(c, "CREATE TABLE t " TABLE, "NOTICE 00000\nCREATE TABLE");
    return c;
}

static struct session_client *with(struct session_client *c, const char *input)
{
    c->copy_input = bytes_str(input);
    return c;
}

static const char *copied(struct session_client *c, const char *text)
{
    EXPECT_CONTAINS(session_run(c, text), "COPY ");
    return c->copy_output.size > 0 ? (const char *)c->copy_output.data : "";
}

static const char rows[] = "2024-01-02 03:04:05.123456789+00\t1.5\ta\\tb\\\\\"c\",\\n\t\\\\x00\tx\n"
                           "2024-01-02 03:04:06+00\t\\N\t\t\\N\tx\n";

TEST(sql_copy, text_comes_out_as_it_went_in_with_all_digits)
{
    struct session_fixture f;
    struct session_client *c = open_with_table(&f);
    EXPECT_RUN(with(c, rows), "COPY t FROM STDIN", "COPY 2");
    EXPECT_STR(copied(c, "COPY t TO STDOUT"), rows);
    EXPECT_STR(copied(c, "COPY t (s, v) TO STDOUT WITH CSV HEADER FORCE QUOTE v"),
               "s,v\n\"a\tb\\\"\"c\"\",\n\",\"1.5\"\n\"\",\n");
    EXPECT_STR(copied(c, "COPY (SELECT ts::text, NULL FROM t WHERE v > 1) TO STDOUT "
                         "(DELIMITER '|', NULL 'none')"),
               "2024-01-02 03:04:05.123456+00|none\n");
    session_fixture_close(&f);
}

TEST(sql_copy, csv_and_binary_read_what_they_write)
{
    static const char *const options[] = {"(FORMAT csv, HEADER, QUOTE '''', ESCAPE '\\')",
                                          "BINARY"};
    struct session_fixture f;
    struct session_client *c = open_with_table(&f);
    EXPECT_RUN(with(c, rows), "COPY t FROM STDIN; CREATE TABLE u " TABLE,
               "COPY 2\nNOTICE 00000\nCREATE TABLE");
    char *want = mem_strdup(session_run(c, "SELECT * FROM t ORDER BY ts"));
    for (size_t i = 0; i < SQL_COUNT(options); i++) {
        char *out = mem_format("COPY t TO STDOUT %s", options[i]);
        char *in = mem_format("TRUNCATE u; COPY u FROM STDIN %s", options[i]);
        EXPECT_RUN(c, out, "COPY 2");
        c->copy_input = buf_bytes(&c->copy_output);
        EXPECT_RUN(c, in, "TRUNCATE TABLE\nCOPY 2");
        EXPECT_RUN(c, "SELECT * FROM u ORDER BY ts", want);
        mem_free(out);
        mem_free(in);
    }
    mem_free(want);
    session_fixture_close(&f);
}

TEST(sql_copy, an_empty_line_is_a_row_of_one_column)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE one (s text)");
    EXPECT_RUN(with(c, "\na\n\n"), "COPY one FROM STDIN", "COPY 3");
    EXPECT_RUN(with(c, "s\r\n\r\nb"), "COPY one FROM STDIN (FORMAT csv, HEADER)", "COPY 2");
    EXPECT_RUN(c, "SELECT quote_nullable(s) FROM one ORDER BY s", "''\n''\n'a'\n'b'\nNULL");
    session_fixture_close(&f);
}

TEST(sql_copy, a_dump_keeps_a_byte_order_mark_and_rows_without_columns)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    PREPARE(c, "CREATE TABLE one (s text); CREATE TABLE none ()");
    EXPECT_RUN(with(c, "\n\n"), "COPY none FROM STDIN", "COPY 2");
    EXPECT_RUN(with(c, "x\n"), "COPY none FROM STDIN", "ERROR 22P04");
    PREPARE(with(c, "\xef\xbb\xbfx\n"), "COPY one FROM STDIN");
    PREPARE(with(c, "\xef\xbb\xbfx\n"), "SET search_path = ''; COPY public.one FROM STDIN");
    EXPECT_RUN(c, "SELECT length(s) FROM public.one ORDER BY 1", "1\n2");
    session_fixture_close(&f);
}

TEST(sql_copy, options_decide_what_is_null_and_check_the_header)
{
    struct session_fixture f;
    struct session_client *c = open_with_table(&f);
    EXPECT_RUN(with(c, "h,ts,s,v\nx,2024-01-01,,\"\"\n"),
               "COPY t (h, ts, s, v) FROM STDIN (FORMAT csv, HEADER match, FORCE_NOT_NULL (s), "
               "FORCE_NULL (v), ENCODING 'UTF8', FREEZE)",
               "COPY 1");
    EXPECT_RUN(c, "SELECT s, v FROM t", "|NULL");
    EXPECT_RUN(with(c, "ts,host\n"), "COPY t (ts, h) FROM STDIN (FORMAT csv, HEADER match)",
               "ERROR 22P04");
    EXPECT_RUN(c, "COPY t FROM STDIN (FORMAT json)", "ERROR 22023");
    EXPECT_RUN(c, "COPY t FROM STDIN (QUOTE 'x')", "ERROR 0A000");
    EXPECT_RUN(c, "COPY t FROM STDIN (DELIMITER '\\t')", "ERROR 0A000");
    EXPECT_RUN(c, "COPY t FROM STDIN (DELIMITER ',', NULL 'a,b')", "ERROR 22023");
    EXPECT_RUN(c, "COPY t FROM STDIN (FORMAT binary, HEADER)", "ERROR 42601");
    EXPECT_RUN(c, "COPY t FROM STDIN CSV CSV", "ERROR 42601");
    EXPECT_RUN(c, "COPY t TO STDOUT (FORMAT csv, FORCE_QUOTE (nope))", "ERROR 42P10");
    EXPECT_RUN(c, "COPY t FROM 'rows.csv'", "ERROR 0A000");
    EXPECT_CONTAINS(c->hint, "\\copy");
    session_fixture_close(&f);
}

TEST(sql_copy, an_error_names_line_and_column_and_stores_nothing)
{
    struct session_fixture f;
    struct session_client *c = open_with_table(&f);
    const char *copy = "COPY t (ts, v, h) FROM STDIN CSV";
    EXPECT_RUN(with(c, "2024-01-01,1,x\n2024-01-02,one,x\n"), copy, "ERROR 22P02");
    EXPECT_STR(c->where, "COPY t, line 2, column v");
    EXPECT_RUN(with(c, "2024-01-01,1,\n"), copy, "ERROR 23502");
    EXPECT_RUN(with(c, "2024-01-01;1;x\n"), copy, "ERROR 22P04");
    EXPECT_CONTAINS(c->hint, "1 field for 3 columns");
    EXPECT_RUN(with(c, "2024-01-01,1,x,y\n"), copy, "ERROR 22P04");
    EXPECT_RUN(with(c, "ts,v,h\n"), copy, "ERROR 22007");
    EXPECT_CONTAINS(c->hint, "HEADER");
    c->copy_fails = true;
    EXPECT_RUN(with(c, "2024-01-01,1,x\n"), copy, "ERROR 57014");
    EXPECT_RUN(c, "SELECT count(*) FROM t", "0");
    EXPECT_RUN(c, "BEGIN READ ONLY; COPY t FROM STDIN", "BEGIN\nERROR 25006");
    session_fixture_close(&f);
}

static void put_long_rows(struct buf *data, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        buf_printf(data, "2024-01-01 00:00:00.%06zu\tx\t", i);
        memset(buf_extend(data, LIMIT_STRING_SIZE_MAX), 'a', LIMIT_STRING_SIZE_MAX);
        buf_put_u8(data, '\n');
    }
}

TEST(sql_copy, data_past_the_limit_of_a_transaction_is_refused_with_a_way_out)
{
    struct session_fixture f;
    struct session_client *c = open_with_table(&f);
    struct buf data = {0};
    put_long_rows(&data, (TRANSACTION_SIZE_MAX / LIMIT_STRING_SIZE_MAX) + 1);
    c->copy_input = buf_bytes(&data);
    c->copy_piece_size = LIMIT_MIB;
    EXPECT_RUN(c, "COPY t (ts, h, s) FROM STDIN", "ERROR 54000");
    EXPECT_CONTAINS(c->hint, "atomic_copy");
    EXPECT_RUN(c, "SELECT count(*) FROM t", "0");
    buf_deinit(&data);
    session_fixture_close(&f);
}

TEST(sql_copy, a_copy_in_batches_says_how_far_it_got)
{
    struct session_fixture f;
    struct session_client *c = open_with_table(&f);
    struct buf data = {0};
    put_long_rows(&data, 60);
    buf_printf(&data, "soon\tx\ta\n");
    c->copy_input = buf_bytes(&data);
    EXPECT_RUN(c, "SET atomic_copy = off; COPY t (ts, h, s) FROM STDIN", "SET\nERROR 22007");
    EXPECT_STR(c->where, "COPY t, line 61, column ts; 48 rows up to line 48 are stored");
    EXPECT_RUN(c, "SELECT count(*) FROM t", "48");
    c->copy_input = bytes_of(data.data, data.size - 9);
    EXPECT_RUN(c, "COPY t (ts, h, s) FROM STDIN; SELECT count(*) FROM t", "COPY 60\n60");
    buf_deinit(&data);
    session_fixture_close(&f);
}

TEST(sql_copy, integers_dates_and_jsonb_are_read_up_to_their_limits)
{
    static const char *const refused[][2] = {{"9223372036854775808,0,,\n", "ERROR 22003"},
                                             {"-9999999999999999999,0,,\n", "ERROR 22003"},
                                             {"0,32768,,\n", "ERROR 22003"},
                                             {"0,-32769,,\n", "ERROR 22003"},
                                             {"0,0,2023-02-29,\n", "ERROR 22008"},
                                             {"0,0,,[1\n", "ERROR 22P02"},
                                             {"0,0,,\n0,0,,\"\"\"\xc3\"\"\"\n", "ERROR 22021"}};
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CREATE TABLE v (b bigint, s smallint, d date, j jsonb)", "CREATE TABLE");
    for (size_t i = 0; i < SQL_COUNT(refused); i++) {
        c->copy_input = bytes_str(refused[i][0]);
        EXPECT_RUN(c, "COPY v FROM STDIN CSV", refused[i][1]);
    }
    c->copy_input = bytes_str("-9223372036854775808,-32768,1969-12-31,1e1\n"
                              "9223372036854775807,32767,2024-02-29,\"[1,\"\"é\"\"]\"\n");
    EXPECT_RUN(c, "COPY v FROM STDIN CSV; SELECT * FROM v ORDER BY b",
               "COPY 2\n-9223372036854775808|-32768|1969-12-31|10\n"
               "9223372036854775807|32767|2024-02-29|[1, \"é\"]");
    session_fixture_close(&f);
}
