/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/key_sort.h"

#include "testkit/fake_disk.h"
#include "testkit/test.h"

/* Each piece has an entry of its own, one that all share, and a null. */
static enum err_code sort_pieces(struct fake_disk *disk, size_t count)
{
    struct key_space space = {.io = fake_disk_io(disk), .dir = "spill"};
    struct key_sort sort = {.space = &space};
    struct key_index *sorted = NULL;
    struct err e;
    enum err_code code = ERR_OK;
    for (size_t i = 1; i <= count && code == ERR_OK; i++) {
        struct key_index *x = key_index_new(NULL);
        key_index_add(x, (struct key_entry[]){{(int64_t)i % 7, (int64_t)i}, {3, 0}}, 2, 1);
        code =
            i < count ? key_sort_add(&sort, x, &e) : key_sort_finish(&sort, x, true, &sorted, &e);
        key_index_unref(x);
        EXPECT(fake_disk_open_files(disk) < KEY_SORT_PIECES_MAX);
    }
    key_sort_deinit(&sort);
    if (code == ERR_OK) {
        EXPECT_UINT(key_index_entry_count(sorted), count + 1);
        EXPECT_UINT(key_index_null_count(sorted), count);
        EXPECT_UINT(fake_disk_open_files(disk), 1);
    }
    key_index_unref(sorted);
    EXPECT_UINT(fake_disk_open_files(disk), 0);
    EXPECT_UINT(space.size, 0);
    return code;
}

TEST(key_sort, any_number_of_pieces_becomes_one_file)
{
    struct fake_disk *disk = fake_disk_create(1);
    EXPECT_OK(sort_pieces(disk, 1));
    EXPECT_OK(sort_pieces(disk, KEY_SORT_PIECES_MAX));
    EXPECT_OK(sort_pieces(disk, 3 * KEY_SORT_PIECES_MAX));
    fake_disk_destroy(disk);
}

TEST(key_sort, a_failure_of_any_call_is_reported_and_leaves_no_file_open)
{
    struct fake_disk *disk = fake_disk_create(1);
    EXPECT_OK(sort_pieces(disk, 3));
    uint64_t call_count = fake_disk_calls(disk);
    for (uint64_t i = 0; i < call_count; i++) {
        fake_disk_stop_after(disk, i);
        EXPECT_ERR(sort_pieces(disk, 3), ERR_IO);
        fake_disk_clear_faults(disk);
    }
    fake_disk_destroy(disk);
}
