/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/key_file.h"

#include "testkit/fake_disk.h"
#include "testkit/test.h"

enum { COUNT = 20000 }; /* entries: more than one write */

static struct key_file *write_even_codes(struct key_space *space)
{
    struct key_file *f = NULL;
    struct err e;
    REQUIRE_OK(key_file_create(space, COUNT, true, &f, &e));
    for (int64_t i = 0; i < COUNT; i++) {
        REQUIRE_OK(key_file_append(f, (struct key_entry){2 * i, i}, &e));
    }
    REQUIRE_OK(key_file_finish(f, &e));
    return f;
}

TEST(key_file, the_filter_passes_every_stored_code_and_few_others)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct key_space space = {.io = fake_disk_io(disk), .dir = "spill"};
    struct key_file *f = write_even_codes(&space);
    size_t passed[2] = {0};
    for (int64_t code = 0; code < 2 * COUNT; code++) {
        passed[code % 2] += key_file_count_in(f, key_file_find(f, code, code)) > 0 ? 1 : 0;
    }
    EXPECT_UINT(passed[0], COUNT);
    EXPECT(passed[1] < COUNT / 25);
    key_file_drop_filter(f);
    EXPECT(key_file_memory_size(f) < COUNT / 7);
    EXPECT_UINT(key_file_count_in(f, key_file_find(f, 2, 2)), KEY_PAGE_ENTRIES_MAX);
    EXPECT_UINT(key_file_count_in(f, key_file_find(f, INT64_MIN, -1)), 0);
    EXPECT_UINT(key_file_count_in(f, key_file_find(f, 2 * COUNT, INT64_MAX)), 0);
    key_file_unref(f);
    EXPECT_UINT(space.size, 0);
    fake_disk_destroy(disk);
}

TEST(key_file, a_short_read_marks_the_file_as_bad)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct key_space space = {.io = fake_disk_io(disk), .dir = "spill"};
    struct key_file *f = write_even_codes(&space);
    struct key_entry page[KEY_PAGE_ENTRIES_MAX];
    struct err e;
    REQUIRE_OK(key_file_read(f, 150, page, &e));
    EXPECT_INT(page[1].row_id, (150 * KEY_PAGE_ENTRIES_MAX) + 1);
    EXPECT(!key_file_is_bad(f));
    fake_disk_fail_next(disk, FAKE_DISK_READ, ERR_OK);
    EXPECT_ERR(key_file_read(f, 150, page, &e), ERR_IO);
    EXPECT(key_file_is_bad(f));
    key_file_unref(f);
    fake_disk_destroy(disk);
}
