/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_vacuum.h"
#include "tsdb/transaction/replaced_rows.h"
#include "tsdb/view.h"

/* The first time that it finds is in *time. */
static size_t count_replaced(struct fixture *f, uint64_t index, int64_t *time)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    struct wanted_rows found = {0};
    uint64_t series_id = 0;
    EXPECT_OK(replaced_rows_find(v, catalog_table(v->version->catalog, 0), index, &series_id,
                                 &found, NULL));
    EXPECT_UINT(series_id, UINT64_MAX);
    *time = found.count > 0 ? found.items[0].time : 0;
    mem_free(found.items);
    tsdb_view_unpin(v);
    return found.count;
}

TEST(replaced_rows, it_finds_only_times_that_two_parts_have_and_no_tombstone_hides)
{
    struct fixture f = fixture_open_two();
    int64_t time = 0;
    EXPECT_OK(put(&f, "a 1 -", "1 1\n3 3\n5 5\n"));
    EXPECT_OK(checkpoint(&f, NULL));
    uint64_t before = tsdb_applied_index(f.db);
    EXPECT_OK(put(&f, "a 1 -", "2 20\n3 30\n4 40\n"));
    EXPECT_OK(put(&f, "b 1 -", "1 1\n"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(count_replaced(&f, before, &time), 0);
    EXPECT_UINT(count_replaced(&f, UINT64_MAX, &time), 1);
    EXPECT(time == 3);
    EXPECT_OK(delete_rows(&f, NULL, NULL, 3, 4));
    EXPECT_UINT(count_replaced(&f, UINT64_MAX, &time), 0);
    fixture_close(&f);
}
