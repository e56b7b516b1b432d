/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/backup/backup_store.h"

#include <stdio.h>
#include <string.h>

#include "io/content_hash.h"
#include "testkit/fake_disk.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

enum { FILES = 3, FILE_SIZE = 1500, PIECE_SIZE = 600 };

/* Backup n has the parts n and n + 1, and a manifest. */
struct source {
    Tidemark__V1__BackupDescription description;
    Tidemark__V1__BackupFile files[FILES];
    Tidemark__V1__BackupFile *pointers[FILES];
    char names[FILES][32];
    char hashes[FILES][HASH128_TEXT_SIZE];
    uint8_t data[FILES][FILE_SIZE];
};

static void make_source(struct source *s, unsigned number)
{
    tidemark__v1__backup_description__init(&s->description);
    s->description.cluster_id = 1;
    s->description.index = number;
    s->description.files = s->pointers;
    s->description.n_files = FILES;
    for (unsigned i = 0; i < FILES; i++) {
        struct content_hash hash = {0};
        (void)snprintf(s->names[i], sizeof s->names[i], "%s-%u",
                       i + 1 < FILES ? "part" : "checkpoint", number + i);
        memset(s->data[i], (int)(number + i), FILE_SIZE);
        content_hash_add(&hash, bytes_of(s->data[i], FILE_SIZE));
        hash128_text(content_hash_end(&hash), s->hashes[i]);
        content_hash_deinit(&hash);
        tidemark__v1__backup_file__init(&s->files[i]);
        s->files[i].name = s->names[i];
        s->files[i].hash = s->hashes[i];
        s->files[i].size = FILE_SIZE;
        s->pointers[i] = &s->files[i];
    }
}

static uint64_t offered(const struct buf *request, const char *name)
{
    uint64_t size = 0;
    if (request->size == 0) {
        return 0;
    }
    Tidemark__V1__BackupRequest *r =
        tidemark__v1__backup_request__unpack(NULL, request->size, request->data);
    for (size_t i = 0; r != NULL && i < r->n_have; i++) {
        size = strcmp(r->have[i]->name, name) == 0 ? r->have[i]->size : size;
    }
    tidemark__v1__backup_request__free_unpacked(r, NULL);
    return size;
}

/* One run, with the node's side played here. */
static enum err_code run(struct io *io, const struct source *s, uint64_t *copied, struct err *e)
{
    struct backup_store *store = NULL;
    struct buf request = {0};
    uint64_t present = 0;
    enum err_code code = backup_store_open(io, "/b", &store, e);
    code = code == ERR_OK ? backup_store_list(store, &request, e) : code;
    code = code == ERR_OK ? backup_store_begin(store, &s->description, &present, e) : code;
    *copied = 0;
    for (unsigned i = 0; i < FILES; i++) {
        for (uint64_t at = offered(&request, s->names[i]); at < FILE_SIZE && code == ERR_OK;) {
            size_t size = FILE_SIZE - at < PIECE_SIZE ? (size_t)(FILE_SIZE - at) : PIECE_SIZE;
            code = backup_store_put(store, i, at, bytes_of(s->data[i] + at, size), e);
            at += size;
            *copied += size;
        }
    }
    code = code == ERR_OK ? backup_store_finish(store, e) : code;
    backup_store_close(store);
    buf_deinit(&request);
    return code;
}

/* The index of the backup in the directory, all of whose files must verify. */
static uint64_t verified_index(struct io *io)
{
    Tidemark__V1__BackupDescription *d = NULL;
    struct err e;
    REQUIRE_OK(backup_store_describe(io, "/b", &d, &e));
    for (size_t i = 0; i < d->n_files; i++) {
        EXPECT_OK(backup_store_verify(io, "/b", d->files[i], &e));
    }
    uint64_t index = d->index;
    backup_description_free(d);
    return index;
}

TEST(backup_store, a_later_run_copies_only_new_parts_and_removes_the_old_ones)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    struct source s;
    struct err e;
    uint64_t copied = 0;
    bool exists = true;
    make_source(&s, 1);
    REQUIRE_OK(run(io, &s, &copied, &e));
    EXPECT_UINT(copied, (uint64_t)3 * FILE_SIZE);
    make_source(&s, 2);
    REQUIRE_OK(run(io, &s, &copied, &e));
    EXPECT_UINT(copied, (uint64_t)2 * FILE_SIZE);
    EXPECT_UINT(verified_index(io), 2);
    EXPECT_OK(io_exists(io, "/b/tsdb/part-1", &exists, &e));
    EXPECT(!exists);

    make_source(&s, 1);
    EXPECT_ERR(run(io, &s, &copied, &e), ERR_EXISTS);
    EXPECT_CONTAINS(e.text, "newer");
    make_source(&s, 3);
    s.description.cluster_id = 2;
    EXPECT_ERR(run(io, &s, &copied, &e), ERR_EXISTS);
    EXPECT_CONTAINS(e.text, "of cluster 0000000000000001");
    EXPECT_UINT(verified_index(io), 2);
    fake_disk_destroy(disk);
}

TEST(backup_store, a_power_failure_at_any_call_leaves_a_complete_backup)
{
    struct random random = random_seeded(1);
    enum err_code code = ERR_IO;
    for (uint64_t calls = 0; code != ERR_OK; calls++) {
        REQUIRE(calls < 500);
        test_context("power fails after %u calls", (unsigned)calls);
        struct fake_disk *disk = fake_disk_create(1);
        struct io *io = fake_disk_io(disk);
        struct source s;
        struct err e;
        uint64_t copied = 0;
        make_source(&s, 1);
        REQUIRE_OK(run(io, &s, &copied, &e));
        make_source(&s, 2);
        fake_disk_stop_after(disk, calls);
        code = run(io, &s, &copied, &e);
        fake_disk_power_fail(disk, &random);
        fake_disk_clear_faults(disk);
        EXPECT(verified_index(io) >= (code == ERR_OK ? 2U : 1U));
        /* A partial file that has lost bytes costs one attempt. */
        EXPECT(run(io, &s, &copied, &e) == ERR_OK || run(io, &s, &copied, &e) == ERR_OK);
        EXPECT_UINT(verified_index(io), 2);
        fake_disk_destroy(disk);
    }
}

TEST(backup_store, a_file_that_arrives_corrupt_is_not_kept)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    struct source s;
    struct err e;
    Tidemark__V1__BackupDescription *d = NULL;
    uint64_t copied = 0;
    make_source(&s, 1);
    s.data[1][700] ^= 1U;
    EXPECT_ERR(run(io, &s, &copied, &e), ERR_CORRUPT);
    EXPECT_CONTAINS(e.text, "part-2: checksum mismatch");
    EXPECT_ERR(backup_store_describe(io, "/b", &d, &e), ERR_NOT_FOUND);
    s.data[1][700] ^= 1U;
    EXPECT_OK(run(io, &s, &copied, &e));
    EXPECT_UINT(copied, (uint64_t)2 * FILE_SIZE);
    fake_disk_destroy(disk);
}

TEST(backup_store, a_kept_part_that_is_corrupt_is_copied_again)
{
    struct fake_disk *disk = fake_disk_create(1);
    struct io *io = fake_disk_io(disk);
    struct source s;
    struct err e;
    uint64_t copied = 0;
    make_source(&s, 1);
    REQUIRE_OK(run(io, &s, &copied, &e));
    fake_disk_flip_bit(disk, "/b/tsdb/part-1", 0, 0);
    fake_disk_flip_bit(disk, "/b/tsdb/part-2", FILE_SIZE - 1, 7);
    EXPECT_ERR(run(io, &s, &copied, &e), ERR_NOT_FOUND);
    EXPECT_CONTAINS(e.text, "2 corrupt parts");
    EXPECT_OK(run(io, &s, &copied, &e));
    EXPECT_UINT(copied, (uint64_t)3 * FILE_SIZE);
    EXPECT_UINT(verified_index(io), 1);
    fake_disk_destroy(disk);
}
