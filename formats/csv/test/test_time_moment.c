/* SPDX-License-Identifier: Apache-2.0 */
#include "base/text/utc_text.h"
#include "csv/time_text.h"
#include "testkit/test.h"

static const char *read_as(const char *format, const char *text)
{
    static char printed[UTC_TEXT_SIZE];
    struct time_format f;
    int64_t time = 0;
    REQUIRE_OK(time_text_format(format, &f, NULL));
    return time_text_parse(&f, bytes_str(text), 3, &time, NULL) == ERR_OK
               ? utc_text_print(time, 3, printed)
               : "refused";
}

TEST(time_moment, common_spellings_are_read_and_described_by_a_pattern_that_reads_them)
{
    static const char *const texts[] = {
        "5/9/2026 15:04",
        "05.09.26 15:04:00,0",
        "2026-9-5 3:04 PM",
        "2026/09/05T17:04+02:00",
        "5-Sep-26 3:04pm",
        "5 Sept 2026, 15:04",
        "September 5, 2026 03:04:00\xe2\x80\xafPM",
        "Sat, 05 Sep 2026 15:04:00 GMT",
        "Sat Sep  5 15:04:00 UTC 2026",
        "05/Sep/2026:10:04:00 -0500",
        "20260905T150400Z",
        "202609051504",
        "5.9.2026 15.04.00",
        "2026-09-05 15:04:00 +0000 UTC",
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct time_moment m;
        char pattern[TIME_MOMENT_PATTERN_SIZE];
        test_context("%s", texts[i]);
        EXPECT_STR(read_as("dmy", texts[i]), "2026-09-05T15:04:00.000Z");
        REQUIRE(time_moment_written(TIME_ORDER_DMY, bytes_str(texts[i]), &m, pattern));
        EXPECT_STR(read_as(pattern, texts[i]), "2026-09-05T15:04:00.000Z");
    }
}

TEST(time_moment, patterns_read_twelve_hours_short_years_and_unpadded_numbers)
{
    EXPECT_STR(read_as("%m/%d/%y %I:%M %p", "1/2/69 12:30 AM"), "1969-01-02T00:30:00.000Z");
    EXPECT_STR(read_as("%m/%d/%y %I:%M %p", "1/2/68 12:30 PM"), "2068-01-02T12:30:00.000Z");
    EXPECT_STR(read_as("%Y-%j", "2024-366"), "2024-12-31T00:00:00.000Z");
    EXPECT_STR(read_as("%Y-%j", "2025-366"), "refused");
    EXPECT_STR(read_as("%Y%m%d", "2026111"), "refused");
    EXPECT_ERR(time_text_format("%F %I:%M", &(struct time_format){0}, NULL), ERR_INVALID);
}

TEST(time_moment, other_texts_are_no_times)
{
    static const char *const texts[] = {
        "",
        "1.5",
        "1.2.3",
        "10.0.0.1",
        "5/9-2026",
        "31/9/2026",
        "5/9/2026 15",
        "5/9/2026 13:00 PM",
        "5/9/2026 24:01",
        "5/9/2026 15:04 CET",
        "May",
        "12:30",
    };
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        test_context("%s", texts[i]);
        EXPECT_STR(read_as("dmy", texts[i]), "refused");
    }
    EXPECT(time_moment_is_clock(bytes_str("7 PM")));
    EXPECT(!time_moment_is_clock(bytes_str("1930")));
}
