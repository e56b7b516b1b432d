/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/test/reading.h"
#include "proto/tidemark/v1/data.pb-c.h"
#include "testkit/test.h"

TEST(csv_column, a_type_that_would_change_a_value_is_not_guessed)
{
    static const char *const cases[][3] = {
        {"9007199254740993", "1", "v (int64)"},
        {"-9007199254740993", "NaN", "v (int64)"},
        {"9007199254740994", "1.5", "v (double)"}, /* an export of doubles */
        {"9007199254740993", "1.5", "a number would lose digits"},
        {"18446744073709551615", "1", "v (string)"},
        {"+9007199254740993", "1", "v (string)"}, /* an int64 has no plus */
        {"+9007199254740994", "+1", "v (double)"},
        {"01234", "99999", "would lose digits of '01234' on line 2"},
        {"0", "-0.5", "v (double)"},
        {"1e300", "12", "v (double)"},
        {"True", "FALSE", "v (bool)"},
        {"true", "null", "v (bool)"},
        {"NO", "NO", "v (string)"}, /* countries: SE may follow */
        {"yes", "true", "v (string)"},
        {"10.100.200.101", "10.100.200.102", "v (string)"},
        {"low", "5", "although 1 of its first 2 values are numbers"},
        {"", "NA", "the sample holds no value for it"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        char text[100];
        (void)snprintf(text, sizeof text, "ts,v\n1,%s\n2,%s\n", cases[i][0], cases[i][1]);
        EXPECT_CONTAINS(READ(text, 0)->said, cases[i][2]);
    }
}

TEST(csv_column, markers_are_null_only_where_the_column_is_not_text)
{
    const struct reading *r = READ("ts,v,land\n1,NA,NA\n2,NaN,DE\n3,#REF!,-\n4,5,FR\n", 0);
    EXPECT_STR(r->rows, "1970-01-01T00:00:01||NA\n1970-01-01T00:00:02|NaN|DE\n"
                        "1970-01-01T00:00:03||-\n1970-01-01T00:00:04|5|FR\n");
    EXPECT_CONTAINS(r->said, "column 'v': read 2 markers as null, first 'NA' on line 2\n");
    EXPECT_CONTAINS(READ("ts,v\n1,-999\n2,3\n", .missing = "x,-999")->rows, ":01|\n");
    EXPECT(READ("ts,v\n1,NA\n2,3\n3,4\n", .missing = "")->refused);
}

TEST(csv_column, text_among_numbers_is_refused_until_a_flag_settles_it)
{
    static const char file[] = "ts,v\n1,1\n2,err\n3,3\n";
    EXPECT_CONTAINS(READ(file, 0)->rows, "line 3: column 'v' holds mostly numbers, but 'err'");
    EXPECT_CONTAINS(READ(file, .missing = "err")->rows, ":02|\n");
    EXPECT_CONTAINS(READ(file, .types = "v:string")->rows, ":02|err\n");
    EXPECT_CONTAINS(READ(file, .rejects_max = 1)->rows,
                    "line 3: column 'v': 'err' is not a valid double");
}

TEST(csv_column, the_decimal_mark_comes_from_the_column_then_from_the_file)
{
    static const char *const cases[][2] = {
        {"ts,a,b\n1,\"1,250\",0.5\n", "|1250|0.5\n"},
        {"ts;a;b\n1;1.250;0,5\n", "|1250|0.5\n"},
        {"ts;a;b\n1;1,250;0,5\n", "|1.250|0.5\n"},
        {"ts;a;b\n1;2.5;0,5\n", "|2.5|0.5\n"},
        {"ts,a\n1,1.250\n", "|1.250\n"},
        {"ts;a\n1;1.250\n", "line 2: '1.250' in column 'a' may have a decimal mark or a thousands"},
        {"ts,a\n1,\"1,250\"\n", "choose with --decimal point or --decimal comma"},
        {"ts,a,b\n1,1.250,\"0,5\"\n", "choose with --decimal"},
        {"ts;a\n1;1.5\n2;2,5\n",
         "needs a decimal point, but '2,5' on line 3 needs a decimal comma"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_CONTAINS(READ(cases[i][0], 0)->rows, cases[i][1]);
    }
    EXPECT_CONTAINS(READ("ts;a\n1;1.250\n", .decimal = ',')->rows, "|1250\n");
    EXPECT_CONTAINS(READ("ts;a\n1;1.250\n", .separator = ';')->rows, "|1.250\n");
}

TEST(csv_column, an_existing_table_gives_the_types)
{
    static const struct csv_target targets[] = {
        {"ts", VALUE_TIMESTAMP, false, NULL},
        {"n", VALUE_INT32, false, NULL},
        {"s", VALUE_STRING, false, NULL},
    };
    EXPECT_STR(
        READ("ts,n,s\n1,120.0,\"1,5\"\n2,NaN,NA\n", .targets = targets, .target_count = 3)->rows,
        "1970-01-01T00:00:01|120|1,5\n1970-01-01T00:00:02||NA\n");
}

TEST(csv_column, malformed_rows_hide_no_types)
{
    EXPECT_CONTAINS(READ("ts,h,v\n1,5\" pipe,1.5\n2,a,2.5\n3,b,3.5\n", 0)->said, "v (double)");
    EXPECT_CONTAINS(READ("ts,h,v,m\n1,a,1.5,x\n2,b,2.5,\"boom\n at f(a, b, c, d)\n at g", 0)->said,
                    "v (double)");
}
