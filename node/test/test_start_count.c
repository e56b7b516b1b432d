/* SPDX-License-Identifier: Apache-2.0 */
#include "node/disk/start_count.h"

#include "testkit/fake_disk.h"
#include "testkit/test.h"

TEST(start_count, each_start_adds_one_and_a_bad_file_gives_the_fallback)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    EXPECT_UINT(start_count_raise(io, "data", 3), 3);
    REQUIRE_OK(io_mkdir(io, "data", NULL));
    EXPECT_UINT(start_count_raise(io, "data", 7), 7);
    EXPECT_UINT(start_count_raise(io, "data", 50), 8);
    REQUIRE_OK(io_replace_file(io, "data", "starts", bytes_str("twelve bytes"), NULL));
    EXPECT_UINT(start_count_raise(io, "data", 60), 60);
    EXPECT_UINT(start_count_raise(io, "data", 70), 61);
    fake_disk_destroy(disk);
}
