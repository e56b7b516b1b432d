/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/vacuum/undo_list.h"

#include "testkit/test.h"

static void add(struct undo_list **l, uint64_t index, uint64_t table_id)
{
    struct undo_list *before = *l;
    *l = undo_list_with(
        before, &(struct undo_entry){index, index, table_id, .row_count = 1, .size = 10}, 3);
    undo_list_unref(before);
}

TEST(undo_list, older_transactions_are_added_up_by_table)
{
    struct undo_list *l = NULL;
    for (uint64_t index = 1; index <= 9; index++) {
        add(&l, index, 1 + index % 2);
        add(&l, index, 1 + index % 2);
    }
    REQUIRE_UINT(undo_list_count(l), 5);
    EXPECT_UINT(undo_list_at(l, 0)->transaction_id, 0);
    EXPECT_UINT(undo_list_at(l, 0)->row_count, 6);
    EXPECT_UINT(undo_list_at(l, 2)->transaction_id, 7);
    EXPECT_UINT(undo_list_at(l, 2)->row_count, 2);
    EXPECT_UINT(undo_list_total(l, 2).size, 100);

    struct buf encoded = {0};
    undo_list_encode(l, &encoded);
    struct cursor in = cursor_of(buf_bytes(&encoded));
    struct undo_list *read = undo_list_decode(&in);
    EXPECT(cursor_done(&in));
    EXPECT_UINT(undo_list_total(read, 1).row_count, 8);
    EXPECT_UINT(undo_list_total(read, 1).index, 8);
    undo_list_unref(read);
    undo_list_unref(l);
    buf_deinit(&encoded);
}
