/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/transaction_size.h"

#include "tsdb/store/memtable.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/view.h"

enum { COLUMNS = 5 }; /* of the table m */

static uint64_t estimate(struct fixture *f, const struct buf *steps)
{
    struct tsdb_view *view = tsdb_view_pin(f->db);
    uint64_t size = transaction_size_of(view->version->catalog, buf_bytes(steps)).rows;
    tsdb_view_unpin(view);
    return size;
}

TEST(transaction_size, a_series_counts_once_and_a_row_counts_with_all_columns)
{
    struct fixture f = fixture_open_two();
    struct buf steps = {0};
    EXPECT_OK(put(&f, "a 1 -", "1 1"));
    for (int i = 0; i < 50; i++) {
        step_write(&steps, "m", "a 1 -", "1 1\n2 2\n");
    }
    EXPECT_UINT(estimate(&f, &steps), memtable_write_size(COLUMNS, 1, 100));
    step_write(&steps, "m", "new 1 -", "1 1\n");
    EXPECT(estimate(&f, &steps) > memtable_write_size(COLUMNS, 2, 101));
    buf_deinit(&steps);
    fixture_close(&f);
}

TEST(transaction_size, updated_rows_count_and_removed_rows_do_not)
{
    struct fixture f = fixture_open_two();
    struct buf steps = {0};
    EXPECT_OK(put(&f, "a 1 -", "1 1\n2 2\n3 3"));
    step_rows(&steps, "a 1 -", "3 3\n", NULL);
    step_write(&steps, "missing", "a 1 -", "1 1\n");
    EXPECT_UINT(estimate(&f, &steps), 0);
    step_rows(&steps, "a 1 -", "1 1\n", "1 10\n");
    step_rows(&steps, "a 1 -", "2 2\n", "2 20\n");
    EXPECT_UINT(estimate(&f, &steps), memtable_write_size(COLUMNS, 1, 2));
    buf_deinit(&steps);
    fixture_close(&f);
}
