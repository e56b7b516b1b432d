/* SPDX-License-Identifier: Apache-2.0 */
#include "csv/test/reading.h"
#include "io/io_posix.h"
#include "testkit/test.h"

static const char *read_in_paris(const char *file, enum time_choice choice, bool by_order)
{
    struct time_zone *zone = NULL;
    struct err e = {0};
    REQUIRE_OK(time_zone_open(io_posix(), "Europe/Paris", &zone, &e));
    const struct reading *r = READ(file, .tags = "s", .time_by_order = by_order,
                                   .time_format = {.zone = zone, .choice = choice});
    time_zone_close(zone);
    return r->rows;
}

TEST(csv_time, a_skipped_or_repeated_time_is_refused_until_the_user_chooses)
{
    static const char file[] =
        "time,s\n2025-03-30 02:30,a\n2025-10-26 02:30,a\n2025-10-26 02:30Z,a\n";
    EXPECT_STR(read_in_paris(file, TIME_CHOICE_REFUSE, false),
               "line 2: time: this local time does not exist in Europe/Paris, because the clocks "
               "went forward; choose with --clock-change earlier, later or order");
    EXPECT_STR(read_in_paris(file, TIME_CHOICE_EARLIER, false),
               "2025-03-30T00:30:00|a\n2025-10-26T00:30:00|a\n2025-10-26T02:30:00|a\n");
    EXPECT_STR(read_in_paris(file, TIME_CHOICE_LATER, false),
               "2025-03-30T01:30:00|a\n2025-10-26T01:30:00|a\n2025-10-26T02:30:00|a\n");
    EXPECT_CONTAINS(read_in_paris(file, TIME_CHOICE_REFUSE, true),
                    "line 2: time: this local time does not");
}

TEST(csv_time, the_order_of_each_series_settles_a_repeated_hour)
{
    EXPECT_CONTAINS(read_in_paris("time,s\n2025-10-26 02:10,a\n2025-10-26 02:40,a\n"
                                  "2025-10-26 02:10,b\n2025-10-26 02:05,a\n2025-10-26 02:10,b\n"
                                  "2025-10-26 02:50,a\n2026-10-25 02:00,a\n2025-10-26 02:00,b\n",
                                  TIME_CHOICE_REFUSE, true),
                    "2025-10-26T00:10:00|a\n2025-10-26T00:40:00|a\n2025-10-26T00:10:00|b\n"
                    "2025-10-26T01:05:00|a\n2025-10-26T01:10:00|b\n2025-10-26T01:50:00|a\n"
                    "2026-10-25T00:00:00|a\nline 9: time: this local time occurs twice");
}

TEST(csv_time, a_bad_time_costs_its_row)
{
    const char *rows =
        READ("ts,v\n1700000000000,1\n86400000,2\nthen,3\n2026-02-01 00:00:00.0001,4\n"
             "1700000000001,5\n1700000000002,6\n",
             .precision = 3)
            ->rows;
    EXPECT_CONTAINS(rows, "line 3: by its size this time has another unit");
    EXPECT_CONTAINS(rows, "line 4: time: 'then' is not a time of the expected form\n");
    EXPECT_CONTAINS(rows,
                    "line 5: time: finer than the table's precision (3 digits of a second)\n");
    EXPECT_CONTAINS(rows, ".002Z|6\n");
}
