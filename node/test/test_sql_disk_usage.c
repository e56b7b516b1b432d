/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_disk_usage.h"

#include <stdio.h>
#include <unistd.h>

#include "io/io_posix.h"
#include "testkit/scratch_dir.h"
#include "testkit/test.h"

TEST(sql_disk_usage, a_file_counts_for_the_directory_at_the_top)
{
    static const char *const names[] = {"data/tsdb/incoming/part", "data/wal/lost/segment",
                                        "data/extern/wal/lost", "elsewhere/segment"};
    struct scratch_dir d;
    char data[IO_PATH_MAX];
    scratch_dir_init(&d);
    for (size_t i = 0; i < SQL_COUNT(names); i++) {
        scratch_dir_write(&d, names[i], bytes_str("content"));
    }
    (void)snprintf(data, sizeof data, "%s", scratch_dir_path(&d, "data"));
    REQUIRE(symlink("../elsewhere", scratch_dir_path(&d, "data/raft")) == 0);
    struct sql_disk_figures f;
    EXPECT_OK(sql_disk_usage_measure(data, &f, NULL));
    EXPECT(f.checkpoints > 0);
    EXPECT_UINT(f.set_aside, f.checkpoints);
    EXPECT_UINT(f.exports, f.checkpoints);
    EXPECT_UINT(f.raft_log, f.checkpoints);
    EXPECT_UINT(f.local_wal + f.cache + f.other, 0);
    EXPECT_ERR(sql_disk_usage_measure(scratch_dir_path(&d, "none"), &f, NULL), ERR_IO);
    EXPECT_OK(io_unlink(io_posix(), scratch_dir_path(&d, "data/raft"), NULL));
    scratch_dir_deinit(&d);
}
