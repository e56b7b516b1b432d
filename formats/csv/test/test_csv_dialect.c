/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/test/reading.h"
#include "testkit/test.h"

#define ROWS "2026-02-01T00:00:00|p1|1.5\n2026-02-02T00:00:00|p2|2\n"
#define DATA "2026-02-01,p1,1.5\n2026-02-02,p2,2\n"

TEST(csv_dialect, every_way_to_save_a_table_gives_the_same_rows)
{
    static const char *const files[] = {
        "day,pump,flow\n" DATA,
        "day;pump;flow\r\n2026-02-01;p1;1,5\r\n2026-02-02;p2;2",
        "day\tpump\tflow, l/s\r2026-02-01\tp1\t1,5\r2026-02-02\tp2\t2\r",
        "day|pump|flow\r\r\n2026-02-01|p1|1.5\r\r\n2026-02-02|p2|2\r\r\n",
        "date pump flow\n2026-02-01 p1 1.5\n2026-02-02 p2 2\n",
        "#day        pump  flow\n 2026-02-01 p1    1.5 \n 2026-02-02 \"p2\"  2\n",
        "sep=!\nday!pump!flow\n2026-02-01!p1!1.5\n2026-02-02!p2!2\n",
        "day , pump , flow\n2026-02-01 , \"p1\" , 1.5\n 2026-02-02, p2 ,2\n",
        "day,pump,flow,\n2026-02-01,p1,1.5,\n2026-02-02,p2,2,\n",
        "day,pump,flow,\n" DATA,
        "day,pump,flow\n2026-02-01,p1,1.5,\n2026-02-02,p2,2,\n",
        "Pump report,,\n,,\nday,pump,flow\n" DATA,
        "# 5\" pipes\n# a,b,c\nday,pump,flow\n" DATA,
        "Place,Mill\nExported,2026-03-01\nHeight,52.5\nday,pump,flow\n" DATA,
        "lat,lon,height,zone,unit\n52.5,13.4,38,GMT,m\n\nday,pump,flow\n" DATA,
        "When,Reading,Reading\nday,pump,flow\n" DATA,
        "day,pump,flow\nUTC,-,l/s\n,,mean\n" DATA,
        "day,pump,\"flow\nrate\"\n" DATA,
        "```csv\nday,pump,flow\n" DATA "```\n",
    };
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        test_context("%s", files[i]);
        EXPECT_STR(READ(files[i], 0)->rows, ROWS);
        EXPECT_STR(READ(files[i], .tags = "pump")->rows, ROWS);
    }
}

TEST(csv_dialect, separators_inside_a_text_do_not_mislead)
{
    EXPECT_STR(READ("at,list\n2026-02-01,a;1;2;3\n2026-02-02,b;4;5;6\n", 0)->rows,
               "2026-02-01T00:00:00|a;1;2;3\n2026-02-02T00:00:00|b;4;5;6\n");
}

TEST(csv_dialect, a_sparse_row_does_not_replace_the_header)
{
    EXPECT_CONTAINS(READ("Figure,low,high\nPump,p1,p1\nDate,,\n2026-02-01,1,2\n", 0)->said,
                    "low (double), high (double)");
}

TEST(csv_dialect, names_may_be_numbers)
{
    EXPECT_CONTAINS(READ("at,400,500\n1700000000,1,2\n", 0)->said, "400 (double), 500 (double)");
    EXPECT_STR(READ("0,1\n5,6\n", .time_column = "0")->rows, "1970-01-01T00:00:05|6\n");
}

TEST(csv_dialect, a_file_without_a_header_is_refused_until_it_gets_names)
{
    EXPECT_CONTAINS(READ(DATA, 0)->rows, "line 1: found no header");
    EXPECT_CONTAINS(READ("p1,1700000000,1\np2,1700000001,2\n", 0)->rows, "--no-header --names");
    EXPECT_STR(READ(DATA, .no_header = true, .names = "day,pump,flow")->rows, ROWS);
}

TEST(csv_dialect, options_override_the_detection)
{
    EXPECT_CONTAINS(READ("time,x,y\nday,pump,flow\n" DATA, .header_line = 2)->said,
                    "flow (double)");
    EXPECT_STR(READ("day,pump,flow\n0,0,0\n" DATA, .data_line = 3)->rows, ROWS);
    EXPECT_CONTAINS(READ("day,pump,flow\n,,l/s\n" DATA, .keep_rows = true)->rows, "line 2: time:");
    EXPECT_STR(READ("time,s\n1, a \n", .keep_blanks = true)->rows, "1970-01-01T00:00:01| a \n");
    EXPECT_STR(READ("time:s,t\n1:a,b\n", .separator = ':')->rows, "1970-01-01T00:00:01|a,b\n");
    EXPECT_CONTAINS(READ("time,v\r1,2\r", .line_ends = CSV_LINE_ENDS_LF)->rows, "carriage return");
    EXPECT_CONTAINS(READ("time,v\n1,2\n", .header_line = 9)->rows, "--header-line: line 9");
}
