/* SPDX-License-Identifier: Apache-2.0 */
/* cluster-tests/backup/backup.py has the runs that keep backups. */
#include "cli/backup/backup_set.h"

#include "testkit/test.h"

TEST(backup_set, only_an_earlier_backup_has_its_files_further_up)
{
    static const char *const cases[][2] = {
        {"/b", "/b/tsdb"},
        {"/b/earlier/backup-12/", "/b/tsdb"},
        {"earlier/backup-1", "tsdb"},
        {"/b/earlier/2026", "/b/earlier/2026/tsdb"},
        {"/much-earlier/backup-1", "/much-earlier/backup-1/tsdb"},
        {"s3://b/earlier/backup-1", "s3://b/earlier/backup-1/tsdb"}};
    char dir[IO_PATH_MAX];
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_OK(backup_files_dir(cases[i][0], dir, sizeof dir, NULL));
        EXPECT_STR(dir, cases[i][1]);
    }
    EXPECT_ERR(backup_files_dir("/b", dir, strlen("/b/tsdb"), NULL), ERR_RANGE);
}
