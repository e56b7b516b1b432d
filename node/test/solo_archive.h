/* SPDX-License-Identifier: Apache-2.0 */
/* A solo node (solo.h) that archives into /archive, with a backup in /backup. */
#ifndef TIDEMARK_NODE_TEST_SOLO_ARCHIVE_H
#define TIDEMARK_NODE_TEST_SOLO_ARCHIVE_H

#include <inttypes.h>
#include <stdio.h>

#include "base/mem.h"
#include "node/archive/archiver.h"
#include "node/archive/restore.h"
#include "node/test/solo.h"
#include "proto/backup_description.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

/* Returns 'dst', which gets the path of an archive file of the first timeline. */
static inline const char *solo_archive_path(const struct solo *s, const char *dir, uint64_t number,
                                            char dst[IO_PATH_MAX])
{
    (void)snprintf(dst, IO_PATH_MAX, "%s/00000001%016" PRIX64 "-%016" PRIx64, dir, number,
                   member_status(s->member).cluster_id);
    return dst;
}

static inline void solo_checkpoint(struct solo *s)
{
    struct solo_ask ask;
    member_checkpoint(s->member, solo_request(&ask));
    solo_run(s, 3000);
    REQUIRE(ask.answered);
    EXPECT_OK(ask.reply.code);
    EXPECT(!tsdb_frozen(member_tsdb(s->member)));
}

static inline void solo_copy_dir(struct solo *s, const char *from, const char *to)
{
    struct io *io = fake_disk_io(s->disk);
    struct io_name *names = NULL;
    size_t count = 0;
    REQUIRE_OK(io_mkdir(io, to, NULL));
    REQUIRE_OK(io_list(io, from, &names, &count, NULL));
    for (size_t i = 0; i < count; i++) {
        char path[IO_PATH_MAX];
        struct buf content = {0};
        REQUIRE_OK(io_join(path, from, names[i].name, NULL));
        REQUIRE_OK(io_read_file(io, path, 1 << 24, &content, NULL));
        REQUIRE_OK(io_replace_file(io, to, names[i].name, buf_bytes(&content), NULL));
        buf_deinit(&content);
    }
    mem_free(names);
}

/* A restore reads the files that the manifest lists, not those of the description. */
static inline void solo_back_up(struct solo *s)
{
    solo_checkpoint(s);
    char name[] = "checkpoint";
    char hash[] = "0123456789abcdef0123456789abcdef";
    Tidemark__V1__BackupFile file;
    tidemark__v1__backup_file__init(&file);
    Tidemark__V1__BackupFile *files[] = {&file};
    Tidemark__V1__BackupDescription d = TIDEMARK__V1__BACKUP_DESCRIPTION__INIT;
    file.name = name;
    file.hash = hash;
    file.size = 1;
    d.index = member_status(s->member).checkpoint_index;
    d.cluster_id = member_status(s->member).cluster_id;
    d.timeline = 1;
    d.files = files;
    d.n_files = 1;
    struct io *io = fake_disk_io(s->disk);
    struct buf encoded = {0};
    backup_description_encode(&d, &encoded);
    REQUIRE_OK(io_mkdir(io, "/backup", NULL));
    REQUIRE_OK(io_sync_dir(io, "/", NULL));
    solo_copy_dir(s, "/data/tsdb", "/backup/tsdb");
    REQUIRE_OK(io_replace_file(io, "/backup", BACKUP_DESCRIPTION_NAME, buf_bytes(&encoded), NULL));
    buf_deinit(&encoded);
}

/* The backup has the row of time 1. 'version' is that of an older release, or 0. */
static inline void solo_open_archiving_at(struct solo *s, unsigned level, uint32_t version)
{
    solo_open(s, (struct solo_options){.wal_level = level,
                                       .cluster_version_max = version,
                                       .archive_dir = "/archive"});
    solo_run(s, 1500);
    EXPECT_OK(solo_set(s, "checkpoint_completion_target", "0"));
    EXPECT_OK(solo_set(s, "archive_mode", "on"));
    solo_fill(s, 1);
    solo_back_up(s);
}

static inline void solo_open_archiving(struct solo *s, unsigned level)
{
    solo_open_archiving_at(s, level, 0);
}

/* A restore point, which completes the open file. The archiver has not run yet. */
static inline void solo_point(struct solo *s, const char *name)
{
    struct buf body = {0};
    archive_event_put(&body, &(struct archive_event){ARCHIVE_POINT, 0, bytes_str(name), 0});
    EXPECT_OK(solo_propose(s, COMMAND_ARCHIVE, buf_bytes(&body)));
    buf_deinit(&body);
}

static inline void solo_break_archive(struct solo *s)
{
    fake_disk_fail(s->disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                     .path = "/archive/",
                                                     .nth = 1,
                                                     .for_ever = true,
                                                     .code = ERR_NO_SPACE});
}

static inline void solo_mend_archive(struct solo *s)
{
    fake_disk_clear_faults(s->disk);
    solo_run(s, 35000);
    EXPECT_UINT(archiver_status(s->member).pending_count, 0);
}

/* Replaces the node by a restored one, which runs if the result is ERR_OK. */
static inline enum err_code solo_restore(struct solo *s, struct archive_replay_options archive,
                                         struct err *e)
{
    struct io *io = fake_disk_io(s->disk);
    char old[IO_PATH_MAX];
    if (s->member != NULL) {
        solo_crash(s, false);
    }
    (void)snprintf(old, sizeof old, "/old-%llu", (unsigned long long)fake_disk_calls(s->disk));
    REQUIRE_OK(io_rename(io, "/data", old, NULL));
    archive.shelf.dirs[archive.shelf.dir_count++] = "/archive";
    const struct salvage_options options = {
        .io = io, .from = "/backup", .to = "/data", .name = "n1", .segment_size = 65536};
    struct buf text = {0};
    enum err_code code = restore_run(&options, &archive, &text, e);
    buf_deinit(&text);
    EXPECT(fake_disk_has(s->disk, "/data/incomplete") == (code != ERR_OK));
    if (code == ERR_OK) {
        solo_start(s);
        solo_run(s, 500);
    }
    return code;
}

/* -1: the restore failed, as 'e' says. */
static inline long solo_restored_rows(struct solo *s, struct restore_target target, struct err *e)
{
    target.text = target.text != NULL ? target.text : "T";
    enum err_code code = solo_restore(s, (struct archive_replay_options){.target = target}, e);
    return code == ERR_OK ? solo_count(s) : -1;
}

#endif
