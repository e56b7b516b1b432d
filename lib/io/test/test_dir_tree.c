/* SPDX-License-Identifier: Apache-2.0 */
#include "io/dir_tree.h"

#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

TEST(dir_tree, a_removal_spares_the_neighbour_and_can_be_repeated)
{
    static const char *const dirs[] = {"a", "a/b", "a/b/c", "a/z", "ab"};
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    struct err e;
    bool exists = true;
    for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
        EXPECT_OK(io_mkdir(io, dirs[i], &e));
        EXPECT_OK(io_replace_file(io, dirs[i], "file", bytes_str("x"), &e));
    }
    fake_disk_fail_next(disk, FAKE_DISK_UNLINK, ERR_PERMISSION);
    EXPECT_ERR(dir_tree_remove(io, "a/file", &e), ERR_PERMISSION);
    EXPECT_OK(dir_tree_remove(io, "a", &e));
    EXPECT_OK(io_exists(io, "a", &exists, &e));
    EXPECT(!exists);
    EXPECT(fake_disk_has(disk, "ab/file"));
    EXPECT_OK(dir_tree_remove(io, "a", &e));
    fake_disk_destroy(disk);
}
