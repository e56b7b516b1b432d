/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/restore/gap_copy.h"

#include "testkit/test.h"

TEST(gap_copy, a_range_encloses_whole_buckets_up_to_the_end_of_time)
{
    const struct table view = {.declared.rollup.width = 10};
    struct time_range times = GAP_COPY_NO_TIMES;
    gap_copy_note(&times, &view, 30);
    gap_copy_note(&times, &view, -20);
    EXPECT(times.first == -20);
    EXPECT(times.last == 39);
    gap_copy_note(&times, &view, INT64_MAX - 7);
    EXPECT(times.last == INT64_MAX - 1);
}
