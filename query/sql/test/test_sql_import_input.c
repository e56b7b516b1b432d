/* SPDX-License-Identifier: Apache-2.0 */
/* Files that IMPORT and COPY must not misread: the order in dates, and empty lines at the start. */
#include "sql/test/transfer_fixture.h"

#define IMPORT "IMPORT INTO t CSV DATA (" URL("in/a.csv") ")"
#define DAYS "SELECT string_agg(to_char(ts, 'Mon FMDD'), ', ' ORDER BY v) FROM t"

static struct session_client *open_with_file(struct transfer_fixture *f, const char *text)
{
    struct session_client *c = transfer_fixture_open(f);
    EXPECT_RUN(c, "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int)",
               "NOTICE 00000\nCREATE TABLE");
    scratch_dir_write(&f->dir, "in/a.csv", bytes_str(text));
    return c;
}

TEST(sql_import_input, a_file_with_the_day_first_needs_date_style)
{
    struct transfer_fixture f;
    struct session_client *c =
        open_with_file(&f, "ts,v\n11.06.2024,1\n12.06.2024,2\n13.06.2024,3\n");
    EXPECT_RUN(c, IMPORT, "ERROR 22007");
    EXPECT_CONTAINS(c->hint, "SET DateStyle = 'ISO, DMY'");
    EXPECT_STR(c->where, "IMPORT a.csv, line 4; rows stored: 0");
    EXPECT_RUN(c, DAYS, "NULL");
    EXPECT_RUN(c, "SET DateStyle = 'ISO, DMY'; " IMPORT, "SET\n" IMPORTED(3));
    EXPECT_RUN(c, DAYS, "Jun 11, Jun 12, Jun 13");
    transfer_fixture_close(&f);
}

TEST(sql_import_input, dates_that_fit_both_orders_need_date_style)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_file(&f, "6/6/24,1\n 6/7/24,2\n6/8/24,3\n");
    EXPECT_RUN(c, "BEGIN; SET DateStyle = 'MDY'; ROLLBACK; SET DateStyle = 'ISO'",
               "BEGIN\nSET\nROLLBACK\nSET");
    EXPECT_RUN(c, IMPORT, "ERROR 22007");
    EXPECT_CONTAINS(c->message, "6/7/24\" can be read in both ways");
    EXPECT_CONTAINS(c->where, "line 2");
    EXPECT_RUN(c, "SET DateStyle = 'ISO, MDY'; " IMPORT, "SET\n" IMPORTED(3));
    EXPECT_RUN(c, DAYS, "Jun 6, Jun 7, Jun 8");
    EXPECT_RUN(c, "RESET DateStyle; " IMPORT, "RESET\nERROR 22007");
    transfer_fixture_close(&f);
}

TEST(sql_import_input, a_file_that_fits_only_month_first_needs_no_setting)
{
    struct transfer_fixture f;
    struct session_client *c =
        open_with_file(&f, "06/11/2024,1\n06/12/2024,\"x\"\nshort\n06/13/2024,3\n");
    EXPECT_CONTAINS(session_run(c, IMPORT), "|succeeded|1|2|0|2|");
    EXPECT_RUN(c, DAYS, "Jun 11, Jun 13");
    EXPECT_CONTAINS(scratch_dir_read(&f.dir, "in/reject.n1.1704164645000000.txt"),
                    "\n06/12/2024,\"x\"\n# a.csv, line 3");
    transfer_fixture_close(&f);
}

TEST(sql_import_input, a_file_with_both_orders_stores_nothing)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_file(&f, "06/13/2024,1\n06/07/2024,2\n14/06/2024,3\n");
    EXPECT_RUN(c, IMPORT, "ERROR 22007");
    EXPECT_RUN(c, DAYS, "NULL");
    transfer_fixture_close(&f);
}

TEST(sql_import_input, a_file_beyond_the_held_rows_is_decided_by_its_start)
{
    enum { ROW_COUNT = 40 };
    struct buf text = {0};
    for (int i = 0; i < ROW_COUNT; i++) {
        buf_printf(&text, "06/13/2024 10:%02d,%*d\n", i, LIMIT_MIB / 2, i);
    }
    buf_put_u8(&text, 0);
    struct transfer_fixture f;
    struct session_client *c = open_with_file(&f, (const char *)text.data);
    EXPECT_RUN(c, IMPORT, IMPORTED(40));
    text.size--;
    buf_printf(&text, "14/06/2024,1\n");
    scratch_dir_write(&f.dir, "in/a.csv", buf_bytes(&text));
    EXPECT_RUN(c, IMPORT, "ERROR 22007");
    EXPECT_CONTAINS(c->where, "line 41");
    buf_deinit(&text);
    transfer_fixture_close(&f);
}

TEST(sql_import_input, an_import_that_rejects_every_row_fails)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_file(&f, "2024-06-01;1\n2024-06-02;2\n");
    EXPECT_RUN(c, IMPORT, "WARNING 01000\nERROR 22P04");
    EXPECT_CONTAINS(c->message, "delimiter = ';'");
    EXPECT_CONTAINS(scratch_dir_read(&f.dir, "in/reject.n1.1704164645000000.txt"), "2024-06-02;2");
    scratch_dir_write(&f.dir, "in/a.csv", bytes_str("ts,v\n"));
    EXPECT_RUN(c, IMPORT, IMPORTED(0));
    transfer_fixture_close(&f);
}

TEST(sql_import_input, skip_counts_empty_lines)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_file(&f, "Report\n\n,\nwhen,value\n2024-06-01,1\n");
    EXPECT_RUN(c, IMPORT " WITH skip = 4", IMPORTED(1));
    transfer_fixture_close(&f);
}

TEST(sql_import_input, an_empty_first_line_is_the_header_of_copy)
{
    struct transfer_fixture f;
    struct session_client *c = open_with_file(&f, "");
    c->copy_input = bytes_str("\n2024-06-01,1\n2024-06-02,2\n");
    EXPECT_RUN(c, "COPY t FROM STDIN (FORMAT csv, HEADER)", "COPY 2");
    c->copy_input = bytes_str("\r\nTS,v\r\n2024-06-03,3\r\n");
    EXPECT_RUN(c, "COPY t FROM STDIN (FORMAT csv, HEADER)", "COPY 1");
    EXPECT_RUN(c, DAYS, "Jun 1, Jun 2, Jun 3");
    transfer_fixture_close(&f);
}
