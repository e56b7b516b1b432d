/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/time_windows.h"

#include <inttypes.h>
#include <stdio.h>

#include "testkit/test.h"

static const char *windows_text(struct time_windows w)
{
    static char text[400];
    size_t at = 0;
    int64_t from = 0;
    int64_t until = 0;
    text[0] = '\0';
    while (time_windows_next(&w, &from, &until)) {
        at +=
            (size_t)snprintf(text + at, sizeof text - at, "%" PRId64 "..%" PRId64 " ", from, until);
        REQUIRE(at < 350);
    }
    return text;
}

TEST(time_windows, cover_all_time_once_and_grow)
{
    struct time_windows up = {.from = -5, .until = 100, .width = 2, .width_max = 40};
    EXPECT_STR(windows_text(up), "-5..-4 -3..4 5..36 37..76 77..100 ");
    struct time_windows down = {
        .down = true, .from = -5, .until = 100, .width = 2, .width_max = 40};
    EXPECT_STR(windows_text(down), "99..100 91..98 59..90 19..58 -5..18 ");
    struct time_windows none = {.from = 1, .until = 0, .width = 2, .width_max = 2};
    EXPECT_STR(windows_text(none), "");
    none = (struct time_windows){.ended = true, .width = 2, .width_max = 2};
    EXPECT_STR(windows_text(none), "");
}

TEST(time_windows, never_end_within_a_bucket)
{
    struct time_windows up = {
        .from = 3, .until = 47, .scale = {10, 0}, .width = 10, .width_max = 10};
    EXPECT_STR(windows_text(up), "3..19 20..29 30..39 40..47 ");
    up.down = true;
    EXPECT_STR(windows_text(up), "30..47 20..29 10..19 3..9 ");
}

TEST(time_windows, reach_both_ends_of_time)
{
    struct time_windows all = {
        .from = INT64_MIN, .until = INT64_MAX, .width = UINT64_MAX, .width_max = UINT64_MAX};
    EXPECT_STR(windows_text(all), "-9223372036854775808..9223372036854775806 "
                                  "9223372036854775807..9223372036854775807 ");
    all.down = true;
    EXPECT_STR(windows_text(all), "-9223372036854775807..9223372036854775807 "
                                  "-9223372036854775808..-9223372036854775808 ");
    all.scale = (struct bucket_scale){INT64_MAX, 0};
    EXPECT_STR(windows_text(all), "-9223372036854775807..9223372036854775807 "
                                  "-9223372036854775808..-9223372036854775808 ");
}

TEST(time_windows, can_be_widened_again)
{
    struct time_windows w = {.from = 1, .until = 20, .width = 2, .width_max = 2};
    time_windows_widen(&w);
    EXPECT_STR(windows_text(w), "1..2 3..10 11..18 19..20 ");
    w.width_max = UINT64_MAX - 1;
    time_windows_widen(&w);
    EXPECT_UINT(w.width_max, UINT64_MAX);
}
