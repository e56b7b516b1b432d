/* SPDX-License-Identifier: Apache-2.0 */
/* A table that does not exist. cluster-tests/http_files.py has the other tables. */
#include <inttypes.h>

#include "ingest/csv/csv_records.h"
#include "io/io_posix.h"
#include "testkit/test.h"

/* Each record or refusal after its line, and then the notes. Or else why the file is refused. */
static void expect_text(struct csv_request request, const char *file, const char *wanted)
{
    struct csv_records *c = NULL;
    struct buf out = {0};
    struct err e;
    request.file = bytes_str(file);
    request.database = request.table = "t";
    bool is_open = csv_records_open(&request, io_posix(), NULL, &c, &e) == ERR_OK;
    struct sql_record record;
    for (enum csv_step step;
         is_open && (step = csv_records_next(c, &record, &e)) != CSV_STEP_END;) {
        buf_printf(&out, "%" PRIu64 ":%s", record.position, step == CSV_STEP_BAD ? e.text : "");
        for (size_t i = 0; i < record.value_count; i++) {
            buf_put_bytes(&out, record.values[i].text);
            buf_put_u8(&out, '|');
        }
    }
    if (!is_open || csv_records_finish(c, &out, &e) != ERR_OK) {
        buf_printf(&out, "%s", e.text);
    }
    buf_put_u8(&out, 0);
    EXPECT_CONTAINS((const char *)out.data, wanted);
    buf_deinit(&out);
    csv_records_close(c);
}

TEST(csv_records, values_get_the_form_that_sql_reads)
{
    expect_text((struct csv_request){.tags = "pump", .time_zone = "+01:00"},
                "at;pump;flow\n13.02.2026 08:00;p1;1.021,5\n13.02.2026 08:05;p1;n/a\n",
                "2:1021.5|p1|2026-02-13T07:00:00.000Z|3:|p1|2026-02-13T07:05:00.000Z|");
}

TEST(csv_records, a_bad_row_is_refused_alone)
{
    expect_text((struct csv_request){.types = "v:int64"},
                "ts,v\n2026-01-01,x\n2026-01-02,2\n2026-01-03,3\n", "int643:2|2026-01-02");
}

TEST(csv_records, rows_that_replace_each_other_get_a_warning)
{
    expect_text((struct csv_request){0}, "ts,v\n2026-01-01,1\n2026-01-01,2\n",
                "warning: 1 of 2 rows replace");
}

TEST(csv_records, a_wrong_option_is_named)
{
    expect_text((struct csv_request){.decimal = "dot"}, "ts,v\n", "--decimal: 'dot'");
    expect_text((struct csv_request){.separator = "::"}, "ts,v\n", "--separator: '::'");
    expect_text((struct csv_request){0}, "", "the file is empty");
}

TEST(csv_records, a_field_with_a_comma_becomes_a_tag_under_another_name)
{
    expect_text((struct csv_request){.names = ",city,", .tags = "city"},
                "ts,\"City, State\",v\n2026-01-01,\"A, B\",1\n", "tags: city");
}
