/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/test/reading.h"
#include "testkit/test.h"

TEST(csv_rows, rows_without_data_are_skipped_and_reported)
{
    const struct reading *r = READ("time,kind,v\n1,total,1\n,,\n \t\n# restart\n"
                                   "\xef\xbb\xbftime,kind,v\n2,#2,2\nTotal:,,3\n,Sum,3\n",
                                   0);
    EXPECT_STR(r->rows, "1970-01-01T00:00:01|total|1\n1970-01-01T00:00:02|#2|2\n");
    EXPECT_CONTAINS(r->said, "skipped line 3 and 1 more: a blank row\nskipped line 5: a comment\n"
                             "skipped line 6: a repeated header\n"
                             "skipped line 8 and 1 more: a row of totals\n");
}

TEST(csv_rows, a_row_of_another_width_is_bad)
{
    EXPECT_CONTAINS(READ("time,v,s\n1,1,\n2,2,\n3,3,5,\n4,4\n", 0)->rows,
                    "line 4: 4 fields, the header has 3\nline 5: 2 fields, the header has 3\n");
}

#define TABLE(unit, last)                                                                          \
    "#datatype,string,long,dateTime:RFC3339,double,string,string\n"                                \
    "#group,false,false,false,false,true,false\n#default,_result,,,,," unit "\n"                   \
    ",result,table,_time,_value,line," last "\n"

TEST(csv_rows, annotations_give_types_tags_and_defaults_for_each_table)
{
    const struct reading *r = READ(
        TABLE("bar", "unit") ",,0,2026-02-01T00:00:00Z,1.5,7,\n\n" TABLE(
            "psi", "unit") ",,1,2026-02-01T00:00:00Z,20,8,\n\n" TABLE("",
                                                                      "other") ",,2,2026-02-01T00:"
                                                                               "00:00Z,3,9,x\n",
        0);
    EXPECT_CONTAINS(r->rows, "2026-02-01T00:00:00|1.5|7|bar\n2026-02-01T00:00:00|20|8|psi\n"
                             "line 17: the table that starts on line 16 has other fields");
    EXPECT_CONTAINS(r->said, "tags: line (string)\n");
    EXPECT_CONTAINS(r->said, "left out: result, table\n");
    r = READ(TABLE("bar", "unit") ",,0,2026-02-01T00:00:00Z,1.5,7,\n", .no_annotations = true);
    EXPECT_STR(r->rows, "2026-02-01T00:00:00||0|1.5|7|\n");
    EXPECT_CONTAINS(READ("#timezone -0600\ntime,v\n2026-02-01,1\n", 0)->rows,
                    "use --tag-value or --time-zone");
}
