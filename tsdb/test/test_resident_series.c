/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/resident_series.h"
#include "tsdb/test/fixture_ended.h"

TEST(resident_series, the_woken_follow_the_active_ones_of_the_same_index)
{
    struct fixture f = open_ended(6, 0);
    EXPECT_UINT(resident_series_of(table_m(&f)->series, UINT64_MAX).count, 0);
    EXPECT_OK(put_hosts(&f, 5, 7, 20));
    uint64_t index = f.index;
    EXPECT_OK(put_hosts(&f, 4, 8, 30));
    const struct resident_series then = resident_series_of(table_m(&f)->series, index);
    REQUIRE_UINT(then.count, 2);
    EXPECT_UINT(resident_series_at(&then, 0)->index_created, index);
    EXPECT_UINT(resident_series_at(&then, 1)->id, resident_series_at(&then, 0)->id - 1);
    EXPECT_UINT(resident_series_of(table_m(&f)->series, UINT64_MAX).count, 4);
    fixture_close(&f);
}
