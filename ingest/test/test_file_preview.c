/* SPDX-License-Identifier: Apache-2.0 */
#include "ingest/preview/file_preview.h"
#include "io/io_posix.h"
#include "testkit/test.h"

static void expect_preview(const char *file, bool is_start, const char *wanted)
{
    const struct csv_request csv = {.file = bytes_str(file),
                                    .is_start = is_start,
                                    .wants_sample = true,
                                    .database = "d",
                                    .table = "A \"t"};
    struct json_request json = {.time_field = bytes_str("ts")};
    struct buf out = {0};
    struct err e;
    if (file_preview_put(&(struct file_preview){&csv, &json, NULL, io_posix(), 1}, &out, &e) !=
        ERR_OK) {
        buf_printf(&out, "%s", e.text);
    }
    buf_put_u8(&out, 0);
    EXPECT_CONTAINS((const char *)out.data, wanted);
    buf_deinit(&out);
    json_request_deinit(&json);
}

TEST(file_preview, csv_gives_the_statement_that_creates_its_table)
{
    expect_preview("ts,order\n2026-01-01,1\n", false,
                   "CREATE TABLE \\\"A \\\"\\\"t\\\" (\\n  ts timestamptz(3) PRIMARY KEY,"
                   "\\n  \\\"order\\\" float8\\n)");
}

TEST(file_preview, json_has_the_columns_of_all_records)
{
    expect_preview("{\"ts\":1,\"a\":1}\n{\"ts\":2,\"b\":{\"c\":true},\"a\":2}\n", false,
                   "{\"name\":\"a\",\"type\":\"float8\",\"role\":\"value\"},"
                   "{\"name\":\"b_c\",\"type\":\"boolean\",\"role\":\"value\"}]");
}

TEST(file_preview, only_a_complete_file_may_not_end_within_a_record)
{
    static const char cut[] = "[{\"ts\":1,\"a\":1},{\"ts\":2,\"a";
    expect_preview(cut, true, "\"accepted\":1,\"refused\":0");
    expect_preview(cut, false, "\"refusals\":[{\"line\":1");
    expect_preview("ts,v\n2026-01-01,1\n2026-01-02,2\n2026-", true, "\"accepted\":2,\"refused\":0");
}

TEST(file_preview, line_protocol_is_referred_to_the_client)
{
    expect_preview("cpu,host=a v=1 1\n", false, "tidemark import --lines");
}

TEST(file_preview, json_warns_of_records_that_become_one_row_and_of_a_wrapper)
{
    expect_preview("{\"ts\":1,\"id\":1}\n{\"ts\":1,\"id\":2}\n{\"ts\":2,\"id\":1}\n", false,
                   "warning: 1 of the first 3 records replace");
    expect_preview("{\"ts\":1,\"data\":[{\"v\":1}]}", false, "\"role\":\"array\"");
    expect_preview("{\"ts\":1,\"data\":[{\"v\":1}]}", false, "the file is one record");
}
