/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/backup/backup.py has the runs that keep backups. */
#include "cli/backup/backup_set.h"

#include <stdio.h>

#include "testkit/fake_disk.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

/* Makes it the newest backup, and also an earlier one, as an interrupted run would. */
static void add_backup(struct io *io, unsigned index)
{
    char name[32];
    char hash[] = "00000000000000000000000000000000";
    Tidemark__V1__BackupFile file;
    Tidemark__V1__BackupFile *files[] = {&file};
    Tidemark__V1__BackupDescription d;
    struct buf encoded = {0};
    (void)snprintf(name, sizeof name, "checkpoint-%u", index);
    tidemark__v1__backup_file__init(&file);
    file.name = name;
    file.hash = hash;
    file.size = 1;
    tidemark__v1__backup_description__init(&d);
    d.index = index;
    d.files = files;
    d.n_files = 1;
    backup_description_encode(&d, &encoded);
    EXPECT_OK(io_replace_file(io, "/b/tsdb", name, bytes_str("x"), NULL));
    EXPECT_OK(io_replace_file(io, "/b", BACKUP_DESCRIPTION_NAME, buf_bytes(&encoded), NULL));
    EXPECT_OK(backup_set_add(io, "/b", &d, NULL));
    buf_deinit(&encoded);
}

TEST(backup_set, the_oldest_goes_with_its_files_unless_a_kept_description_is_corrupt)
{
    for (int corrupts = 0; corrupts <= 1; corrupts++) {
        struct fake_disk *disk = fake_disk_create(1);
        struct io *io = fake_disk_io(disk);
        struct backup_set all;
        struct err e;
        EXPECT_OK(io_mkdir(io, "/b", &e));
        EXPECT_OK(io_mkdir(io, "/b/tsdb", &e));
        for (unsigned index = 9; index <= 11; index++) {
            add_backup(io, index);
        }
        if (corrupts == 1) {
            fake_disk_flip_bit(disk, "/b/earlier/backup-10/description", 9, 1);
        }
        REQUIRE_OK(backup_set_init(&all, io, "/b", &e));
        EXPECT_UINT(all.count, 3);
        EXPECT_OK(backup_set_trim(&all, 1, &e));
        EXPECT(!fake_disk_has(disk, "/b/earlier/backup-9/description"));
        EXPECT(fake_disk_has(disk, "/b/tsdb/checkpoint-9") == (corrupts == 1));
        EXPECT(fake_disk_has(disk, "/b/tsdb/checkpoint-10"));
        backup_set_deinit(&all);
        fake_disk_destroy(disk);
    }
}
