/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/test/reading.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "testkit/test.h"

TEST(csv_layout, names_match_in_any_letter_case_unless_they_must_be_exact)
{
    EXPECT_CONTAINS(READ("Time,Pump,Flow\n1,a,2\n", .tags = "pump")->said,
                    "tags: pump (string)\ncolumns: Flow (double)");
    EXPECT_CONTAINS(READ("TIME,PUMP,FLOW\n1,a,2\n", .tags = "pump")->said, "columns: flow");
    EXPECT_CONTAINS(READ("TIME,PUMP,FLOW\n1,a,2\n", .tags = "PUMP")->said, "columns: FLOW");
    EXPECT(READ("Time,Pump\n1,a\n", .tags = "pump", .exact_names = true)->refused);
    static const struct csv_target targets[] = {
        {"at", VALUE_TIMESTAMP, false, NULL},
        {"v", VALUE_INT32, false, NULL},
        {"V", VALUE_BOOL, false, NULL},
        {"pump", VALUE_STRING, true, NULL},
    };
    EXPECT_CONTAINS(READ("V,AT,PUMP\n1,5,a\n", .targets = targets, .target_count = 4)->said,
                    "tags: pump (string)\ncolumns: V (bool)\n");
}

TEST(csv_layout, fields_without_a_name_are_named_or_left_out)
{
    const struct reading *r = READ(",time,v,,\n0,5,1,x,\n1,6,2,y,\n", 0);
    EXPECT_STR(r->rows, "1970-01-01T00:00:05|1|x\n1970-01-01T00:00:06|2|y\n");
    EXPECT_CONTAINS(r->said, "field_4 (string)");
    EXPECT_CONTAINS(r->said, "skipped field 1: it has no name and numbers the rows");
    EXPECT_CONTAINS(READ(",time,v\n0,5,1\n", .names = "row,,w")->said, "row (double), w (double)");
    EXPECT_STR(READ(",v\n2026-02-01 01:00:00+01:00,1\n", 0)->rows, "2026-02-01T00:00:00|1\n");
}

TEST(csv_layout, names_that_do_not_fit_are_refused)
{
    static const char file[] = "ts,v,host\n1,2,a\n";
    EXPECT_STR(READ(file, .tags = "hots")->rows,
               "--tags: the file has no field 'hots'; did you mean 'host'?");
    EXPECT_CONTAINS(READ(file, .types = "zzzzzzzz:int64")->rows,
                    "its fields are 'ts', 'v', 'host'");
    EXPECT_STR(READ(file, .types = "host")->rows, "--types: 'host' is not NAME:TYPE");
    EXPECT_CONTAINS(READ(file, .types = "v:decimal")->rows, "'decimal' is not a column type");
    EXPECT_CONTAINS(READ(file, .skip = "nothing")->rows, "--skip: the file has no field");
    EXPECT_STR(READ(file, .names = "a,b,c,d")->rows, "--names: the file has only 3 fields");
    EXPECT_CONTAINS(READ("ts,v,v\n1,2,3\n", 0)->rows, "line 1: the header names 'v' twice");
    static const char zero[] = "ts,\"a\0b\"\n1,2\n";
    EXPECT_CONTAINS(reading_of(bytes_of(zero, sizeof zero - 1), &(struct csv_options){0}, 9)->rows,
                    "field 2 has a zero byte");
}
