/* SPDX-License-Identifier: Apache-2.0 */
/* Steps for the tests of node/member/tier/, on the node of solo_tiered.h. */
#ifndef TIDEMARK_NODE_TEST_TIER_CASE_H
#define TIDEMARK_NODE_TEST_TIER_CASE_H

#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"
#include "node/test/solo_tiered.h"
#include "proto/tidemark/peer/v1/peer.fields.h"
#include "proto/wire.h"

enum { CASE_CLAIM_MS = 2000, CASE_LISTING_MS = 5000, CASE_LIMIT_MS = 30000, CASE_STANDBY = 2 };

/* Runs the node until the condition holds. */
#define RUN_UNTIL(t, condition)                                                                    \
    do {                                                                                           \
        for (unsigned ms = 0; ms < CASE_LIMIT_MS && !(condition); ms += 10) {                      \
            solo_run(&(t)->solo, 10);                                                              \
        }                                                                                          \
        REQUIRE(condition);                                                                        \
    } while (false)

static inline void case_start(struct tiered *t)
{
    solo_start(&t->solo);
    RUN_UNTIL(t, member_may_propose(t->solo.member));
}

/* An empty table, short periods, and tiering on. */
static inline void case_open(struct tiered *t, unsigned wal_level)
{
    *t = (struct tiered){0};
    solo_open(&t->solo, (struct solo_options){.wal_level = wal_level});
    solo_run(&t->solo, 1500);
    solo_crash(&t->solo, false);
    fake_disk_set_wall(t->solo.disk, INT64_C(1700000000) * 1000 * 1000);
    t->io = fake_disk_io(t->solo.disk);
    fake_store_init(&t->store, t->solo.disk);
    t->place = (struct cold_place){fake_store_open(&t->store), TIERED_URL};
    t->cold = cold_store_open(
        &(struct cold_store_options){.io = t->io, .stores = &t->store.stores, .url = TIERED_URL});
    t->solo.options.tier = (struct member_tier_options){.url = TIERED_URL,
                                                        .stores = &t->store.stores,
                                                        .cold = t->cold,
                                                        .object_size = TIERED_OBJECT_SIZE,
                                                        .claim_count = 2,
                                                        .claim_ms = CASE_CLAIM_MS,
                                                        .listing_ms = CASE_LISTING_MS,
                                                        .retry_ms = 50,
                                                        .look_ms = 200,
                                                        .gather_ms = 50,
                                                        .is_thorough = true};
    case_start(t);
    EXPECT_OK(solo_set(&t->solo, "checkpoint_completion_target", "0"));
    EXPECT_OK(solo_set(&t->solo, "ts.checkpoint.keep", "0ms"));
    EXPECT_OK(solo_set(&t->solo, "ts.tier.cold_after", "1h"));
    EXPECT_OK(solo_make_table(&t->solo));
}

/* With one cold part. */
static inline void case_open_cold(struct tiered *t, unsigned wal_level)
{
    case_open(t, wal_level);
    tiered_cool_batch(t);
    REQUIRE_UINT(tiered_status(t).cold.count, 1);
}

static inline void case_checkpoint(struct tiered *t)
{
    struct solo_ask ask;
    member_checkpoint(t->solo.member, solo_request(&ask));
    RUN_UNTIL(t, ask.answered);
    EXPECT_OK(ask.reply.code);
}

/* A local part that is due. */
static inline void case_add_part(struct tiered *t)
{
    EXPECT_OK(solo_write_rows(&t->solo, t->row_count + 1, TIERED_BATCH));
    t->row_count += TIERED_BATCH;
    case_checkpoint(t);
}

static inline enum err_code case_tier_now(struct tiered *t, struct solo_ask *ask)
{
    member_tier_now(t->solo.member, solo_request(ask));
    RUN_UNTIL(t, ask->answered);
    return ask->reply.code;
}

static inline void case_drop_all(struct tiered *t)
{
    struct buf body = {0};
    wire_put_str(&body, 1, "t");
    wire_put_str(&body, 2, "kv");
    EXPECT_OK(solo_propose(&t->solo, COMMAND_DROP_TABLE, buf_bytes(&body)));
    buf_deinit(&body);
    case_checkpoint(t);
}

static inline void case_set_outage(struct tiered *t, bool is_down)
{
    fake_store_fail(&t->store, 0, is_down ? UINT64_MAX / 2 : 0, FAKE_STORE_DROPPED);
}

/* The key of the first cold part, or else of the first upload. Zeros: there is neither. */
static inline struct cold_key case_key(struct tiered *t)
{
    struct version *v = tsdb_tier_pin(member_tsdb(t->solo.member));
    const struct tier_state *s = tier_state_of(v);
    struct cold_key key = s->upload_count > 0 ? s->uploads[0].key : (struct cold_key){0};
    for (size_t i = HASH_VGROUP_COUNT; i-- > 0;) {
        key = s->part_counts[i] > 0 ? part_location(s->parts[i][0].part)->key : key;
    }
    version_unpin(v);
    return key;
}

static inline size_t case_count_objects(const struct tiered *t, struct cold_key key)
{
    char text[COLD_KEY_TEXT_SIZE];
    char prefix[IO_PATH_MAX];
    cold_key_text(&key, text);
    (void)snprintf(prefix, sizeof prefix, TIERED_URL "/%s/", text);
    return fake_store_count(&t->store, prefix);
}

static inline bool case_has_file(struct tiered *t, struct cold_key key)
{
    char name[PART_NAME_SIZE];
    char path[IO_PATH_MAX];
    struct file *file = NULL;
    part_name(key.hash, name);
    REQUIRE_OK(io_join(path, "/data/tsdb", name, NULL));
    bool exists = io_open(t->io, path, IO_READ, &file, NULL) == ERR_OK;
    file_close(file);
    return exists;
}

static inline enum tier_cause case_cause(const struct tiered *t, enum tier_work work)
{
    return tiered_status(t).blockers[work].cause;
}

/* The standby of solo_add_standby() sends a report. */
static inline void case_report(struct tiered *t, const struct tier_report *report)
{
    struct buf body = {0};
    struct buf message = {0};
    tier_report_encode(report, &body);
    wire_put_item(&message, PB_PEER_MESSAGE_TIER_REPORT, buf_bytes(&body));
    member_peer_message(t->solo.member, CASE_STANDBY, buf_bytes(&message));
    buf_deinit(&body);
    buf_deinit(&message);
}

static inline uint64_t case_store_hash(const struct tiered *t)
{
    return t->solo.member->tier->report.store;
}

#endif
