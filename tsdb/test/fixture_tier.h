/* SPDX-License-Identifier: Apache-2.0 */
/* The fixture of fixture.h with tiering on, and a fake store for its cold parts. */
#ifndef TIDEMARK_TSDB_TEST_FIXTURE_TIER_H
#define TIDEMARK_TSDB_TEST_FIXTURE_TIER_H

#include "proto/tidemark/log/v1/log.fields.h"
#include "testkit/fake_store.h"
#include "tsdb/cold/cold_store.h"
#include "tsdb/state/db.h"
#include "tsdb/store/cold_transfer.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/tier/tier_steps.h"
#include "tsdb/tier_weaken.h"
#include "tsdb/tsdb_tier.h"

enum { TIER_CLUSTER_ID = 7, TIER_DUE_MAX = 64 };

#define TIER_NOW_MS UINT64_C(1000000000000)

/* Several fixtures may share one. Close it after them. */
struct tier_bucket {
    struct fake_disk *disk;
    struct fake_store store;
    struct cold_place place;
    struct cold_store *cold;
};

UNUSED_OK static struct tier_bucket *tier_bucket_open(void)
{
    struct tier_bucket *b = mem_zalloc(sizeof *b);
    b->disk = fake_disk_create(9);
    fake_store_init(&b->store, b->disk);
    b->place = (struct cold_place){fake_store_open(&b->store), "s3://bucket/tier"};
    b->cold = cold_store_open(&(struct cold_store_options){
        .io = fake_disk_io(b->disk), .stores = &b->store.stores, .url = b->place.url});
    REQUIRE_OK(cold_identity_put(&b->place, TIER_CLUSTER_ID, NULL));
    return b;
}

UNUSED_OK static void tier_bucket_close(struct tier_bucket *b)
{
    cold_store_close(b->cold);
    object_store_close(b->place.store);
    fake_store_deinit(&b->store);
    fake_disk_destroy(b->disk);
    mem_free(b);
}

UNUSED_OK static void tier_bucket_set_down(struct tier_bucket *b, bool is_down)
{
    fake_store_fail(&b->store, 0, is_down ? UINT32_MAX : 0, FAKE_STORE_DROPPED);
}

/* With the tables d.m and d.n, at cluster version 3. Without a bucket, cold rows are unreadable. */
UNUSED_OK static struct fixture fixture_open_tiered(struct tier_bucket *b)
{
    struct fixture f = {.disk = fake_disk_create(1), .term = 1, .cold = b != NULL ? b->cold : NULL};
    f.io = fake_disk_io(f.disk);
    REQUIRE_OK(open_at(&f, 0));
    EXPECT_OK(create_database(&f, "d"));
    EXPECT_OK(create_table(&f, "m"));
    EXPECT_OK(create_table(&f, "n"));
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_3));
    EXPECT_OK(set_setting(&f, "ts.tier.cold_after", "1h"));
    return f;
}

UNUSED_OK static const struct tier_state *tier_of(const struct fixture *f)
{
    return tier_state_of(f->db->versions.current);
}

/* --- steps --- */

/* Applies a CHECKPOINT entry with the steps, and frees them. */
UNUSED_OK static void freeze_with_steps(struct fixture *f, struct buf *steps, bool merge_goes_on)
{
    struct buf body = {0};
    wire_put_uint(&body, PB_CHECKPOINT_MERGE_GOES_ON, merge_goes_on ? 1 : 0);
    wire_put_bytes(&body, PB_CHECKPOINT_TIER, buf_bytes(steps));
    REQUIRE_OK(apply_body(f, COMMAND_CHECKPOINT, buf_bytes(&body)));
    buf_deinit(&body);
    buf_deinit(steps);
}

UNUSED_OK static void take_steps(struct fixture *f, struct buf *steps)
{
    freeze_with_steps(f, steps, false);
    REQUIRE_OK(finish_frozen(f, NULL));
}

UNUSED_OK static void take_step(struct fixture *f, struct tier_step step)
{
    struct buf steps = {0};
    tier_step_put(&steps, &step);
    take_steps(f, &steps);
}

UNUSED_OK static struct tier_step step_on(enum tier_step_kind kind, const struct part *p,
                                          uint64_t random)
{
    return (struct tier_step){.kind = kind,
                              .place = tier_place_of(part_info(p)),
                              .key = {TIER_CLUSTER_ID, part_info(p)->hash, random}};
}

/* Uploads the part's file, and returns the COOL or REKEY step for it. */
UNUSED_OK static struct tier_step upload_part(struct fixture *f, struct tier_bucket *b,
                                              const struct part *p, uint64_t random)
{
    const struct cold_key key = {TIER_CLUSTER_ID, part_info(p)->hash, random};
    struct cold_upload *u = cold_upload_open(&(struct cold_upload_options){
        .io = f->io, .dir = "tsdb", .info = *part_info(p), .key = key});
    for (struct cold_progress progress = {0}; !progress.done;) {
        REQUIRE_OK(cold_upload_step(u, &b->place, &progress, &f->err));
    }
    const struct cold_location location = cold_upload_location(u);
    cold_upload_close(u);
    return tier_step_of_upload(part_is_cold(p) ? TIER_STEP_REKEY : TIER_STEP_COOL, p, &location);
}

UNUSED_OK static void download_part(struct fixture *f, struct tier_bucket *b, const struct part *p)
{
    struct cold_download *d = cold_download_open(&(struct cold_download_options){
        .location = *part_location(p), .size = part_info(p)->size, .dir = "tsdb", .io = f->io});
    for (struct cold_progress progress = {0}; !progress.done;) {
        REQUIRE_OK(cold_download_step(d, &b->place, &progress, &f->err));
    }
    cold_download_close(d);
}

/* --- whole moves --- */

UNUSED_OK static struct tsdb_tier_due find_due(struct fixture *f,
                                               const struct part *out[TIER_DUE_MAX])
{
    const struct tsdb_tier_question question = {.now_ms = TIER_NOW_MS, .is_thorough = true};
    return tsdb_tier_due(f->db->versions.current, &question, out, TIER_DUE_MAX);
}

/* Uploads the parts that are due, and appends the steps for two checkpoints. */
UNUSED_OK static void plan_cooling(struct fixture *f, struct tier_bucket *b, struct buf *begin,
                                   struct buf *cool)
{
    const struct part *due[TIER_DUE_MAX];
    size_t count = find_due(f, due).count;
    for (size_t i = 0; i < count && i < TIER_DUE_MAX; i++) {
        struct tier_step step = step_on(TIER_STEP_BEGIN, due[i], f->index);
        tier_step_put(begin, &step);
        step = upload_part(f, b, due[i], f->index);
        tier_step_put(cool, &step);
    }
}

/* Three checkpoints. Afterwards the old rows are cold, but the files are still there. */
UNUSED_OK static void cool_all(struct fixture *f, struct tier_bucket *b)
{
    struct buf begin = {0};
    struct buf cool = {0};
    REQUIRE_OK(checkpoint(f, NULL));
    plan_cooling(f, b, &begin, &cool);
    take_steps(f, &begin);
    take_steps(f, &cool);
}

UNUSED_OK static void clean_older(struct fixture *f)
{
    uint64_t index = tsdb_checkpoint_index(f->db);
    REQUIRE_OK(tsdb_clean(f->db, &index, 1, &f->err));
}

/* Verifies all cold parts as far as the state knows, and removes their files. */
UNUSED_OK static void remove_cold_files(struct fixture *f)
{
    const struct tier_state *s = tier_of(f);
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < s->part_counts[i]; j++) {
            tsdb_tier_set_verified(f->db, &part_location(s->parts[i][j].part)->key);
        }
    }
    clean_older(f);
}

/* Downloads the parts that want thawing, and appends their steps. Returns their number. */
UNUSED_OK static size_t plan_thawing(struct fixture *f, struct tier_bucket *b, struct buf *steps)
{
    struct tsdb_thaw thaws[TIER_DUE_MAX];
    size_t count = tsdb_tier_thaws(f->db->versions.current, thaws, TIER_DUE_MAX);
    for (size_t i = 0; i < count && i < TIER_DUE_MAX; i++) {
        download_part(f, b, thaws[i].part);
        const struct tier_step step = step_on(TIER_STEP_THAW, thaws[i].part, 0);
        tier_step_put(steps, &step);
    }
    return count;
}

/* --- a state with one series --- */

#define ONE_SERIES_ROWS "a,1,- 1 1 - - -\na,1,- 2 2 - - -\n"

/* In any stage. Number 0 is the oldest of the first VGroup that has parts. */
UNUSED_OK static struct part *part_at(const struct fixture *f, size_t number)
{
    const struct part_set *parts = f->db->versions.current->parts;
    unsigned vgroup = 0;
    while (vgroup + 1 < VGROUP_COUNT && parts->counts[vgroup] == 0) {
        vgroup++;
    }
    REQUIRE(number < parts->counts[vgroup]);
    return parts->items[vgroup][parts->counts[vgroup] - 1 - number];
}

UNUSED_OK static enum tier_stage stage_at(const struct fixture *f, size_t number)
{
    return tier_state_stage(tier_of(f), part_info(part_at(f, number)));
}

UNUSED_OK static bool has_file_of(struct fixture *f, struct hash128 hash)
{
    char name[PART_NAME_SIZE];
    part_name(hash, name);
    return count_files(f, name) == 1;
}

UNUSED_OK static struct fixture open_with_local_part(struct tier_bucket *b)
{
    struct fixture f = fixture_open_tiered(b);
    EXPECT_OK(put(&f, "a 1 -", "1 1\n2 2\n"));
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

/* The part's file is gone. */
UNUSED_OK static struct fixture open_with_cold_part(struct tier_bucket *b)
{
    struct fixture f = open_with_local_part(b);
    cool_all(&f, b);
    remove_cold_files(&f);
    REQUIRE(stage_at(&f, 0) == TIER_COLD);
    return f;
}

#endif
