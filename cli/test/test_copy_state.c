/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_state.h"

#include "io/io_posix.h"
#include "testkit/scratch_dir.h"
#include "testkit/test.h"

TEST(copy_state, it_is_read_back_until_nothing_is_left)
{
    struct scratch_dir dir;
    struct err e;
    int64_t next = 0;
    scratch_dir_init(&dir);
    struct copy_state a = {.io = io_posix(), .path = scratch_dir_path(&dir, "state")};
    struct copy_state b = a;
    REQUIRE_OK(copy_state_load(&a, &e));
    copy_state_set(&a, 1, 5);
    copy_state_set(&a, 2, 6);
    copy_state_set(&a, 2, -7);
    copy_state_forget(&a, 1);
    REQUIRE_OK(copy_state_save(&a, &e));
    REQUIRE_OK(copy_state_load(&b, &e));
    EXPECT(!copy_state_get(&b, 1, &next));
    EXPECT(copy_state_get(&b, 2, &next));
    EXPECT_INT(next, -7);
    copy_state_forget(&b, 2);
    REQUIRE_OK(copy_state_save(&b, &e));
    EXPECT_STR(scratch_dir_read(&dir, "state"), "(missing)");
    copy_state_deinit(&a);
    copy_state_deinit(&b);
    scratch_dir_deinit(&dir);
}

TEST(copy_state, a_damaged_file_is_refused)
{
    static const char *const contents[] = {"", "TMINFLX1", "TMINFLX1key.....next....hash...."};
    struct scratch_dir dir;
    struct err e;
    scratch_dir_init(&dir);
    for (size_t i = 0; i < sizeof contents / sizeof contents[0]; i++) {
        scratch_dir_write(&dir, "state", bytes_str(contents[i]));
        struct copy_state s = {.io = io_posix(), .path = scratch_dir_path(&dir, "state")};
        EXPECT_ERR(copy_state_load(&s, &e), ERR_CORRUPT);
    }
    scratch_dir_deinit(&dir);
}
