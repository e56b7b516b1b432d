/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/table_statistics.h"
#include "tsdb/test/fixture_ended.h"

TEST(tag_census, values_of_active_woken_and_ended_series_count_once)
{
    struct fixture f = open_ended(10, 0);
    uint64_t counts[3];
    EXPECT_OK(put_hosts(&f, 8, 12, 20));
    struct tsdb_view *v = tsdb_view_pin(f.db);
    EXPECT_OK(table_count_tag_values(v, table_m(&f), (struct scan_stop){0}, counts, &f.err));
    EXPECT_UINT(counts[0], 12);
    EXPECT_UINT(counts[1], 3);
    tsdb_view_unpin(v);
    fixture_close(&f);
}
