/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/row_batches.h"
#include "tsdb/test/fixture_ended.h"

TEST(row_batches, series_of_all_kinds_come_by_id_with_their_rows_up_to_a_time)
{
    struct fixture f = open_ended(10, 0);
    EXPECT_OK(put_hosts(&f, 8, 12, 20));
    EXPECT_OK(put_hosts(&f, 8, 12, 30));
    struct tsdb_view *v = tsdb_view_pin(f.db);
    struct row_batches b;
    row_batches_init(&b, v, table_m(&f), 20);
    b.series_max = 5;
    size_t row_count = 0;
    for (uint64_t id_next = 0; !b.is_done; row_count += b.rows.count) {
        REQUIRE_OK(row_batches_next(&b, &f.err));
        EXPECT_UINT(b.run_count, b.is_done ? 2 : 5);
        for (size_t i = 0; i < b.run_count; i++) {
            EXPECT(b.runs[i].series_id >= id_next);
            id_next = b.runs[i].series_id + 1;
        }
    }
    EXPECT_UINT(row_count, 14);
    row_batches_deinit(&b);
    tsdb_view_unpin(v);
    fixture_close(&f);
}
