/* SPDX-License-Identifier: Apache-2.0 */
#include "io/unlinked_file.h"

#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

TEST(unlinked_file, a_caller_gets_only_a_file_without_a_name)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct file *file = NULL;
    struct err e;
    EXPECT_OK(unlinked_file_create(fake_disk_io(disk), "dir", "a", &file, &e));
    EXPECT(!fake_disk_has(disk, "dir/a"));
    file_close(file);
    fake_disk_fail_next(disk, FAKE_DISK_UNLINK, ERR_IO);
    EXPECT_ERR(unlinked_file_create(fake_disk_io(disk), "dir", "a", &file, &e), ERR_IO);
    EXPECT_UINT(fake_disk_open_files(disk), 0);
    fake_disk_destroy(disk);
}

TEST(unlinked_file, the_reserve_stays_free)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct err e;
    fake_disk_set_capacity(disk, 8192);
    EXPECT_OK(unlinked_file_check_space(fake_disk_io(disk), "/", 4096, 4096, &e));
    EXPECT_ERR(unlinked_file_check_space(fake_disk_io(disk), "/", 4097, 4096, &e), ERR_NO_SPACE);
    fake_disk_destroy(disk);
}
