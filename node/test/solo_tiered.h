/* SPDX-License-Identifier: Apache-2.0 */
/* A solo node (solo_archive.h) with cold parts in a fake store, and its backups. */
#ifndef TIDEMARK_NODE_TEST_SOLO_TIERED_H
#define TIDEMARK_NODE_TEST_SOLO_TIERED_H

#include "node/archive/backup_source.h"
#include "node/member/tier/member_tier.h"
#include "node/test/solo_archive.h"
#include "testkit/fake_store.h"

#define TIERED_URL "s3://live/data"

enum { TIERED_OBJECT_SIZE = 150, TIERED_BATCH = 30 };

struct tiered {
    struct solo solo;
    struct fake_store store;
    struct cold_store *cold;
    struct cold_place place;
    struct io *io;
    int64_t row_count;
};

static inline struct member_tier_status tiered_status(const struct tiered *t)
{
    struct member_tier_status status;
    member_tier_status(t->solo.member, &status);
    return status;
}

static inline void tiered_start(struct tiered *t, bool has_store)
{
    const struct member_tier_options tier = {.url = TIERED_URL,
                                             .stores = &t->store.stores,
                                             .cold = t->cold,
                                             .object_size = TIERED_OBJECT_SIZE,
                                             .claim_count = 2,
                                             .claim_ms = 20000,
                                             .gather_ms = 100};
    t->solo.options.tier = has_store ? tier : (struct member_tier_options){0};
    solo_start(&t->solo);
    solo_run(&t->solo, 500);
}

/* Adds a cold part, whose file is gone. */
static inline void tiered_cool_batch(struct tiered *t)
{
    EXPECT_OK(solo_write_rows(&t->solo, t->row_count + 1, TIERED_BATCH));
    t->row_count += TIERED_BATCH;
    struct solo_ask ask;
    member_tier_now(t->solo.member, solo_request(&ask));
    for (unsigned i = 0; i < 600 && !ask.answered; i++) {
        solo_run(&t->solo, 100);
    }
    REQUIRE(ask.answered);
    EXPECT_OK(ask.reply.code);
}

/* The node archives, and has two cold parts. */
static inline void tiered_open(struct tiered *t)
{
    *t = (struct tiered){0};
    solo_open(&t->solo, (struct solo_options){.wal_level = 2, .archive_dir = "/archive"});
    solo_run(&t->solo, 1500);
    solo_crash(&t->solo, false);
    t->io = fake_disk_io(t->solo.disk);
    fake_disk_set_wall(t->solo.disk, INT64_C(1700000000000000));
    fake_store_init(&t->store, t->solo.disk);
    t->place = (struct cold_place){fake_store_open(&t->store), TIERED_URL};
    t->cold = cold_store_open(
        &(struct cold_store_options){.io = t->io, .stores = &t->store.stores, .url = TIERED_URL});
    tiered_start(t, true);
    EXPECT_OK(solo_set(&t->solo, "checkpoint_completion_target", "0"));
    EXPECT_OK(solo_set(&t->solo, "archive_mode", "on"));
    EXPECT_OK(solo_set(&t->solo, "ts.checkpoint.keep", "0ms"));
    EXPECT_OK(solo_set(&t->solo, "ts.tier.cold_after", "1h"));
    EXPECT_OK(solo_make_table(&t->solo));
    tiered_cool_batch(t);
    tiered_cool_batch(t);
    REQUIRE_UINT(tiered_status(t).cold.count, 2);
}

static inline void tiered_close(struct tiered *t)
{
    if (t->solo.member != NULL) {
        solo_crash(&t->solo, false);
    }
    cold_store_close(t->cold);
    object_store_close(t->place.store);
    fake_store_deinit(&t->store);
    solo_close(&t->solo);
}

static inline enum err_code tiered_open_source(struct tiered *t, struct backup_source **out,
                                               struct err *e)
{
    struct backup_source_options options = {.io = t->io, .dir = "/data/tsdb", .place = t->place};
    REQUIRE_OK(member_checkpoint_hold(t->solo.member, 0, &options.held, e));
    return backup_source_open(&options, out, e);
}

static inline void tiered_close_source(struct tiered *t, struct backup_source *source)
{
    member_checkpoint_release(t->solo.member, backup_source_description(source)->index);
    backup_source_close(source);
}

static inline enum err_code tiered_read_rest(struct backup_source *source, struct buf *out,
                                             struct err *e)
{
    for (size_t size; (size = backup_source_next_size(source)) > 0;) {
        enum err_code code = backup_source_read(source, buf_extend(out, size), e);
        if (code != ERR_OK) {
            out->size -= size;
            return code;
        }
    }
    return ERR_OK;
}

/* Into /backup. */
static inline void tiered_back_up(struct tiered *t)
{
    struct backup_source *source = NULL;
    struct buf content = {0};
    struct err e;
    REQUIRE_OK(tiered_open_source(t, &source, &e));
    const Tidemark__V1__BackupDescription *d = backup_source_description(source);
    REQUIRE_OK(io_mkdir(t->io, "/backup", &e));
    REQUIRE_OK(io_mkdir(t->io, "/backup/tsdb", &e));
    for (size_t i = 0; i < d->n_files; i++) {
        backup_source_seek(source, i, 0);
        REQUIRE_OK(tiered_read_rest(source, &content, &e));
        REQUIRE_OK(
            io_replace_file(t->io, "/backup/tsdb", d->files[i]->name, buf_bytes(&content), &e));
        buf_reset(&content);
    }
    backup_description_encode(d, &content);
    REQUIRE_OK(io_replace_file(t->io, "/backup", BACKUP_DESCRIPTION_NAME, buf_bytes(&content), &e));
    buf_deinit(&content);
    tiered_close_source(t, source);
}

/* "URL/CLUSTER/" of the running node. */
static inline const char *tiered_prefix(const struct tiered *t, char dst[IO_PATH_MAX])
{
    cold_cluster_url(TIERED_URL, member_status(t->solo.member).cluster_id, "", dst);
    return dst;
}

/* The second object of any part. */
static inline struct fake_object *tiered_find_object(struct tiered *t)
{
    size_t i = 0;
    while (i < t->store.objects.count && strstr(t->store.objects.items[i].url, "/000001") == NULL) {
        i++;
    }
    REQUIRE(i < t->store.objects.count);
    return &t->store.objects.items[i];
}

static inline void tiered_lose_object(struct tiered *t)
{
    char url[IO_PATH_MAX];
    (void)snprintf(url, sizeof url, "%s", tiered_find_object(t)->url);
    REQUIRE_OK(object_store_remove(t->place.store, url, NULL));
}

#endif
