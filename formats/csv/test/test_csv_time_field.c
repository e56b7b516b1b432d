/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/test/reading.h"
#include "testkit/test.h"

TEST(csv_time_field, the_time_is_found_by_its_values_and_in_parts)
{
    static const char *const cases[][2] = {
        {"id,seen\n7,2026-02-01 03:04\n", "2026-02-01T03:04:00|7\n"},
        {"id,seen\n7,1769915040\n", "2026-02-01T03:04:00|7\n"},
        {"time,timestamp\n35,2026-02-01\n", "2026-02-01T00:00:00|35\n"},
        {"Date,Time (UTC),v\n2026-02-01,3:04 PM,1\n", "2026-02-01T15:04:00|1\n"},
        {"date,time,v\n20260201,030405,1\n", "2026-02-01T03:04:05|1\n"},
        {"date,hour,v\n2026-02-01,24,1\n", "2026-02-02T00:00:00|1\n"},
        {"Day,Month,Year,v\n1,2,2026,1\n", "2026-02-01T00:00:00|1\n"},
        {"YY,MM,DD,hh,mm,v\n26,02,01,03,04,1\n", "2026-02-01T03:04:00|1\n"},
        {"year,month,v\n2026,2,1\n", "2026-02-01T00:00:00|1\n"},
        {"year,month,day,hour,min,max\n2026,2,1,3,4,9\n", "2026-02-01T03:00:00|4|9\n"},
        {"seen,year,month\n2026-02-03,2026,2\n", "2026-02-03T00:00:00|2026|2\n"},
        {"date,sunrise\n2026-02-01,07:48\n", "2026-02-01T00:00:00|07:48\n"},
        {"start,end\n2026-02-01,2026-02-02\n", "2026-02-01T00:00:00|2026-02-02\n"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_STR(READ(cases[i][0], 0)->rows, cases[i][1]);
    }
    EXPECT_CONTAINS(READ("date,sunrise\n2026-02-01,07:48\n", 0)->said,
                    "--time-column 'date,sunrise'");
}

TEST(csv_time_field, the_first_field_is_no_fallback)
{
    EXPECT_CONTAINS(READ("id,v\n1,2\n2,3\n", 0)->rows, "line 2: no field holds a time");
    EXPECT_CONTAINS(READ("id,start,end\n1,2026-02-01,2026-02-02\n", 0)->rows,
                    "the fields 'start' and 'end' both hold times: choose one with --time-column");
    EXPECT(READ("id,seen\n1234567890,2026-02-01\n", 0)->refused);
    EXPECT_CONTAINS(READ("unix,seen\n1234567890,2026-02-01\n", 0)->said, "time: 'unix'");
    EXPECT_STR(READ("n,v\n1,2\n", .time_format = {.kind = TIME_EPOCH_S})->rows,
               "1970-01-01T00:00:01|2\n");
}

TEST(csv_time_field, the_user_names_fields_or_keeps_them_as_tags)
{
    EXPECT_STR(READ("t,m,j,h,v\n1,2,2026,3,9\n", .time_column = "j,m,t,h")->rows,
               "2026-02-01T03:00:00|9\n");
    EXPECT_STR(READ("a,b\n2026,32\n", .time_column = "a,b",
                    .time_format = {.kind = TIME_PATTERN, .pattern = "%Y %j"})
                   ->rows,
               "2026-02-01T00:00:00\n");
    EXPECT_STR(READ("date,hour\n2026-02-01,3\n", .tags = "hour")->rows, "2026-02-01T00:00:00|3\n");
    EXPECT_CONTAINS(READ("ts,v\n1,2\n", .time_column = "whenever")->rows,
                    "--time-column: the file has no field 'whenever'");
}
