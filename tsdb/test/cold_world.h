/* SPDX-License-Identifier: Apache-2.0 */
/* The test fixture (fixture.h) with a fake store, whose parts a test makes cold without the log. */
#ifndef TIDEMARK_TSDB_TEST_COLD_WORLD_H
#define TIDEMARK_TSDB_TEST_COLD_WORLD_H

#include <inttypes.h>

#include "proto/cluster_version.h"
#include "testkit/fake_store.h"
#include "tsdb/cold/cold_store.h"
#include "tsdb/query/scan.h"
#include "tsdb/state/db.h"
#include "tsdb/store/cold_transfer.h"
#include "tsdb/test/fixture.h"

#define WORLD_URL "s3://bucket/tier"

enum {
    WORLD_CLUSTER = 0xc1,
    WORLD_PIECE_SIZE = 512,
    WORLD_OBJECT_SIZE = 20000,
    WORLD_LONG_SERIES = 24, /* h0 ...: with blocks of their own */
    WORLD_SERIES = 64,      /* the others stand in shared blocks */
    WORLD_ROUND_TIMES = 1000,
};

struct cold_world {
    struct fixture f;
    struct fake_store store;
    struct cold_place place;
    struct cold_store *cold;
    uint64_t key_count;
};

/* The rows of one checkpoint, at the times of that round. */
UNUSED_OK static void world_write(struct cold_world *w, int round)
{
    for (int s = 0; s < WORLD_SERIES; s++) {
        struct buf rows = {0};
        char tags[16];
        for (int t = 0; t < WORLD_ROUND_TIMES; t += s < WORLD_LONG_SERIES ? 1 : 100) {
            int time = round * WORLD_ROUND_TIMES + t;
            uint64_t noise = hash64(bytes_of(&time, sizeof time)) >> 20;
            buf_printf(&rows, "%d %" PRIu64 " - - -\n", time, noise + (uint64_t)s);
            if (t % 100 == 99 || s >= WORLD_LONG_SERIES) {
                buf_put_u8(&rows, 0);
                (void)snprintf(tags, sizeof tags, "h%d", s);
                EXPECT_OK(put(&w->f, tags, (const char *)rows.data));
                buf_reset(&rows);
            }
        }
        buf_deinit(&rows);
    }
}

/* Each round is one checkpoint. */
UNUSED_OK static struct cold_world *world_open(int round_count, uint64_t cache_size)
{
    struct cold_world *w = mem_zalloc(sizeof *w);
    w->f = fixture_open(false);
    fake_store_init(&w->store, w->f.disk);
    w->place = (struct cold_place){fake_store_open(&w->store), WORLD_URL};
    w->cold = cold_store_open(&(struct cold_store_options){.io = w->f.io,
                                                           .stores = &w->store.stores,
                                                           .url = WORLD_URL,
                                                           .cache_dir = "/",
                                                           .cache_size = cache_size,
                                                           .piece_size = WORLD_PIECE_SIZE});
    EXPECT_OK(cold_identity_put(&w->place, WORLD_CLUSTER, NULL));
    EXPECT_OK(raise_cluster_version(&w->f, CLUSTER_VERSION_2));
    for (int round = 0; round < round_count; round++) {
        world_write(w, round);
        EXPECT_OK(checkpoint(&w->f, NULL));
    }
    return w;
}

UNUSED_OK static void world_close(struct cold_world *w)
{
    cold_store_close(w->cold);
    object_store_close(w->place.store);
    fake_store_deinit(&w->store);
    fixture_close(&w->f);
    mem_free(w);
}

/* The largest part. */
UNUSED_OK static struct part *world_part(const struct cold_world *w)
{
    const struct part_set *parts = w->f.db->versions.current->parts;
    struct part *found = NULL;
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->counts[i]; j++) {
            struct part *p = parts->items[i][j];
            found = found == NULL || part_info(p)->size > part_info(found)->size ? p : found;
        }
    }
    REQUIRE(found != NULL);
    return found;
}

UNUSED_OK static struct cold_upload_options world_upload_options(struct cold_world *w,
                                                                 const struct part *p)
{
    return (struct cold_upload_options){.io = w->f.io,
                                        .dir = "tsdb",
                                        .info = *part_info(p),
                                        .key = {WORLD_CLUSTER, part_info(p)->hash, ++w->key_count},
                                        .object_size = WORLD_OBJECT_SIZE};
}

UNUSED_OK static struct cold_location world_upload(struct cold_world *w, const struct part *p)
{
    const struct cold_upload_options options = world_upload_options(w, p);
    struct cold_upload *u = cold_upload_open(&options);
    for (struct cold_progress progress = {0}; !progress.done;) {
        REQUIRE_OK(cold_upload_step(u, &w->place, &progress, &w->f.err));
    }
    const struct cold_location location = cold_upload_location(u);
    cold_upload_close(u);
    return location;
}

UNUSED_OK static struct fake_object *world_object(struct cold_world *w, const struct cold_key *key,
                                                  uint64_t number)
{
    char url[IO_PATH_MAX];
    cold_object_url(WORLD_URL, key, number, url);
    struct fake_object *o = fake_store_find(&w->store, url);
    REQUIRE(o != NULL);
    return o;
}

/* Makes the parts cold that end before that time. No checkpoint may follow. */
UNUSED_OK static void world_cool(struct cold_world *w, int64_t time)
{
    struct part_set *parts = w->f.db->versions.current->parts;
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->counts[i]; j++) {
            struct part *p = parts->items[i][j];
            if (part_extents(p)->items[0].time_last < time) {
                const struct cold_location location = world_upload(w, p);
                struct extents extents = {0};
                extents_add(&extents, &part_extents(p)->items[0]);
                struct part *cold = part_cold(w->cold, part_info(p), &location);
                part_set_extents(cold, &extents);
                part_use_cache(cold, w->f.db->part_cache);
                part_set_replace(parts, j, cold);
            }
        }
    }
}

UNUSED_OK static void world_set_outage(struct cold_world *w, bool is_down)
{
    fake_store_fail(&w->store, 0, is_down ? UINT32_MAX : 0, FAKE_STORE_DROPPED);
}

UNUSED_OK static uint64_t world_requests(const struct cold_world *w)
{
    return cold_store_counts(w->cold).request_count;
}

struct world_result {
    enum err_code code;
    uint64_t row_count;
    uint64_t hash; /* of all values, in their order */
};

/* Scans column i of d.m. */
UNUSED_OK static struct world_result world_scan(struct cold_world *w, struct tsdb_query query)
{
    const struct bytes column = bytes_str("i");
    query.database = bytes_str("d");
    query.table = bytes_str("m");
    query.columns = &column;
    query.column_count = query.aggregate_count > 0 || query.count_only ? 0 : 1;
    struct tsdb_view *view = tsdb_view_pin(w->f.db);
    struct tsdb_scan *scan = NULL;
    struct world_result r = {0};
    REQUIRE_OK(tsdb_scan_open_query(view, &query, &scan, &w->f.err));
    for (bool done = false; !done && r.code == ERR_OK;) {
        const struct scan_batch *b = NULL;
        r.code = tsdb_scan_next_batch(scan, LIMIT_MIB, &b, &w->f.err);
        for (size_t i = 0; r.code == ERR_OK && i < b->row_count * b->column_count; i++) {
            r.hash = r.hash * 1000003 + b->columns[i % b->column_count].words[i / b->column_count];
        }
        r.row_count = b->rows_total;
        done = b->done;
    }
    tsdb_scan_close(scan);
    tsdb_view_unpin(view);
    return r;
}

UNUSED_OK static void world_expect(struct cold_world *w, struct tsdb_query query,
                                   struct world_result want)
{
    const struct world_result r = world_scan(w, query);
    EXPECT_OK(r.code);
    EXPECT(want.row_count > 0);
    EXPECT_UINT(r.row_count, want.row_count);
    EXPECT_UINT(r.hash, want.hash);
}

#endif
