/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sql/sql_backup_reader.h"

#include "testkit/scratch_dir.h"
#include "testkit/test.h"

static enum err_code try_place(const char *dirs, const char *external_dir, const char *place)
{
    const struct sql_backup_reader r = sql_backup_reader_of(dirs, external_dir, NULL);
    struct sql_backup *b = NULL;
    struct err e;
    return r.backups.open(&r.backups, place, (struct object_patience){0}, &b, &e);
}

TEST(sql_backup_reader, it_reads_only_below_the_allowed_directories)
{
    struct scratch_dir d;
    char long_name[2 * IO_PATH_MAX] = {0};
    memset(long_name, 'a', sizeof long_name - 1);
    scratch_dir_init(&d);
    scratch_dir_write(&d, "b/description", bytes_str("no backup"));
    EXPECT_UINT(try_place(d.root, NULL, scratch_dir_path(&d, "b")), ERR_CORRUPT);
    EXPECT_UINT(try_place("", d.root, "b"), ERR_CORRUPT);
    EXPECT_UINT(try_place("", d.root, ""), ERR_NOT_FOUND);
    EXPECT_UINT(try_place("", d.root, long_name), ERR_RANGE);
    EXPECT_UINT(try_place("", NULL, scratch_dir_path(&d, "b")), ERR_PERMISSION);
    EXPECT_UINT(try_place(d.root, NULL, "b"), ERR_PERMISSION);
    EXPECT_UINT(try_place(d.root, NULL, scratch_dir_path(&d, "b/../b")), ERR_PERMISSION);
    scratch_dir_deinit(&d);
}
