/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/backup_description.h"

#include "testkit/test.h"

static void encode(char *name, struct buf *out)
{
    static char hash[] = "0123456789abcdef0123456789abcdef";
    Tidemark__V1__BackupFile file;
    Tidemark__V1__BackupFile *files[] = {&file, &file};
    Tidemark__V1__BackupDescription d;
    tidemark__v1__backup_file__init(&file);
    tidemark__v1__backup_description__init(&d);
    file.name = name;
    file.size = 100;
    file.hash = hash;
    d.index = 7;
    d.files = files;
    d.n_files = 2;
    buf_reset(out);
    backup_description_encode(&d, out);
}

TEST(backup_description, every_changed_byte_and_every_truncation_is_detected)
{
    struct buf file = {0};
    Tidemark__V1__BackupDescription *d = NULL;
    struct err e;
    char name[] = "part-00ff";
    encode(name, &file);
    REQUIRE_OK(backup_description_decode(buf_bytes(&file), &d, &e));
    EXPECT(d->index == 7);
    EXPECT(backup_description_size(d) == 200);
    backup_description_free(d);
    for (size_t i = 0; i < file.size; i++) {
        EXPECT_ERR(backup_description_decode(bytes_of(file.data, i), &d, &e), ERR_CORRUPT);
        file.data[i] ^= 4U;
        EXPECT_ERR(backup_description_decode(buf_bytes(&file), &d, &e), ERR_CORRUPT);
        file.data[i] ^= 4U;
    }
    buf_deinit(&file);
}

TEST(backup_description, a_name_that_could_leave_the_directory_is_refused)
{
    char names[][16] = {"../description", "/etc/passwd", "a/b", "..", ""};
    struct buf file = {0};
    Tidemark__V1__BackupDescription *d = NULL;
    struct err e;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        encode(names[i], &file);
        EXPECT_ERR(backup_description_decode(buf_bytes(&file), &d, &e), ERR_CORRUPT);
        EXPECT_CONTAINS(e.text, "file 1");
    }
    buf_deinit(&file);
}

TEST(backup_description, a_file_needs_a_size_and_a_hash_and_a_backup_needs_a_checkpoint)
{
    char name[] = "part-00ff";
    char hash[] = "0123456789abcdef0123456789abcdef";
    Tidemark__V1__BackupFile file;
    Tidemark__V1__BackupFile *files[] = {&file};
    Tidemark__V1__BackupDescription d;
    struct err e;
    tidemark__v1__backup_file__init(&file);
    tidemark__v1__backup_description__init(&d);
    d.index = 7;
    EXPECT_ERR(backup_description_check(&d, &e), ERR_CORRUPT);
    EXPECT_CONTAINS(e.text, "no checkpoint");

    d.files = files;
    d.n_files = 1;
    file.name = name;
    file.hash = hash;
    EXPECT_ERR(backup_description_check(&d, &e), ERR_CORRUPT);
    file.size = UINT64_MAX;
    EXPECT_ERR(backup_description_check(&d, &e), ERR_CORRUPT);
    file.size = 1;
    EXPECT_OK(backup_description_check(&d, &e));

    file.hash = hash + 1;
    EXPECT_ERR(backup_description_check(&d, &e), ERR_CORRUPT);
    file.hash = hash;
    d.index = 0;
    EXPECT_ERR(backup_description_check(&d, &e), ERR_CORRUPT);
}

TEST(backup_description, a_name_has_at_most_63_bytes)
{
    char name[BACKUP_FILE_NAME_SIZE_MAX + 1];
    memset(name, 'a', sizeof name);
    EXPECT(backup_file_name_is_valid(bytes_of(name, sizeof name - 1)));
    EXPECT(!backup_file_name_is_valid(bytes_of(name, sizeof name)));
}

TEST(backup_description, only_an_earlier_backup_has_its_files_further_up)
{
    static const char *const cases[][2] = {
        {"/b", "/b/tsdb"},
        {"/b/earlier/backup-12/", "/b/tsdb"},
        {"earlier/backup-1", "tsdb"},
        {"/b/earlier/2026", "/b/earlier/2026/tsdb"},
        {"/much-earlier/backup-1", "/much-earlier/backup-1/tsdb"},
        {"s3://b/earlier/backup-1", "s3://b/earlier/backup-1/tsdb"}};
    char dir[64];
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        EXPECT_OK(backup_files_dir(cases[i][0], dir, sizeof dir, NULL));
        EXPECT_STR(dir, cases[i][1]);
    }
    EXPECT_ERR(backup_files_dir("/b", dir, strlen("/b/tsdb"), NULL), ERR_RANGE);
}

TEST(backup_description, only_the_place_of_an_earlier_backup_has_an_index)
{
    EXPECT_UINT(backup_earlier_index("/b/earlier/backup-13"), 13);
    EXPECT_UINT(backup_earlier_index("earlier/backup-13//"), 13);
    EXPECT_UINT(backup_earlier_index("/b/earlier/backup-"), 0);
    EXPECT_UINT(backup_earlier_index("/b/earlier/backup-99999999999999999999"), 0);
    EXPECT_UINT(backup_earlier_index("/b/backup-13"), 0);
    EXPECT_UINT(backup_earlier_index(""), 0);
}
