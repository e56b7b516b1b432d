/* SPDX-License-Identifier: Apache-2.0 */
/* The world of cold_world.h, whose parts become cold through the log, and whose writes recall cold
 * rows as those of a node do. */
#ifndef TIDEMARK_TSDB_TEST_RECALL_FIXTURE_H
#define TIDEMARK_TSDB_TEST_RECALL_FIXTURE_H

#include "proto/tidemark/log/v1/log.fields.h"
#include "tsdb/test/cold_world.h"
#include "tsdb/test/fixture_steps.h"
#include "tsdb/tier/tier_steps.h"
#include "tsdb/transaction/recall.h"

/* Nothing is cached, so every read of a cold row needs the store. */
UNUSED_OK static struct cold_world *recall_open(const char *rule)
{
    struct cold_world *w = world_open(0, 0);
    w->f.db->cold = w->cold;
    REQUIRE_OK(raise_cluster_version(&w->f, CLUSTER_VERSION_3));
    REQUIRE_OK(set_setting(&w->f, "ts.tier.cold_after", "1h"));
    REQUIRE_OK(set_setting(&w->f, "ts.dedup.rule", rule));
    REQUIRE_OK(checkpoint(&w->f, NULL));
    return w;
}

/* Frees the steps. */
UNUSED_OK static void checkpoint_with(struct fixture *f, struct buf *steps)
{
    struct buf body = {0};
    wire_put_bytes(&body, PB_CHECKPOINT_TIER, buf_bytes(steps));
    REQUIRE_OK(apply_body(f, COMMAND_CHECKPOINT, buf_bytes(&body)));
    REQUIRE_OK(finish_frozen(f, NULL));
    buf_deinit(&body);
    buf_deinit(steps);
}

/* Takes a checkpoint, and another that begins the uploads of the parts from entry 'index' on. */
UNUSED_OK static void begin_uploads(struct cold_world *w, uint64_t index)
{
    struct buf steps = {0};
    REQUIRE_OK(checkpoint(&w->f, NULL));
    const struct part_set *parts = w->f.db->versions.current->parts;
    for (unsigned g = 0; g < HASH_VGROUP_COUNT; g++) {
        for (size_t i = 0; i < parts->counts[g]; i++) {
            const struct part_info *info = part_info(parts->items[g][i]);
            const struct tier_step step = {.kind = TIER_STEP_BEGIN,
                                           .place = tier_place_of(info),
                                           .key = {WORLD_CLUSTER, info->hash, ++w->key_count}};
            if (!part_is_cold(parts->items[g][i]) && info->index_until >= index) {
                tier_step_put(&steps, &step);
            }
        }
    }
    checkpoint_with(&w->f, &steps);
}

UNUSED_OK static void end_uploads(struct cold_world *w)
{
    struct buf steps = {0};
    const struct version *v = w->f.db->versions.current;
    const struct tier_state *tier = tier_state_of(v);
    for (size_t i = 0; i < tier->upload_count; i++) {
        const struct part *p = tier_place_find(v->parts, &tier->uploads[i].place);
        w->key_count = tier->uploads[i].key.random - 1;
        const struct cold_location location = world_upload(w, p);
        const struct tier_step step = tier_step_of_upload(TIER_STEP_COOL, p, &location);
        tier_step_put(&steps, &step);
    }
    checkpoint_with(&w->f, &steps);
}

UNUSED_OK static size_t cold_count(const struct cold_world *w)
{
    return tier_state_part_count(tier_state_of(w->f.db->versions.current));
}

/* The series "a 1 -" gets these rows, in a cold part. */
UNUSED_OK static struct cold_world *recall_open_with(const char *rule, const char *rows)
{
    struct cold_world *w = recall_open(rule);
    REQUIRE_OK(put(&w->f, "a 1 -", rows));
    begin_uploads(w, 0);
    end_uploads(w);
    REQUIRE_UINT(cold_count(w), 1);
    return w;
}

/* Appends the recall steps that the command needs now. */
UNUSED_OK static enum err_code make_recall(struct fixture *f, const struct command *command,
                                           size_t size_max, struct buf *steps)
{
    struct tsdb_view *v = tsdb_view_pin(f->db);
    enum err_code code = recall_make(v, command, size_max, steps, &f->err);
    tsdb_view_unpin(v);
    return code;
}

/* The same for a write to the series "a 1 -". */
UNUSED_OK static void step_recall(struct fixture *f, struct buf *steps, const char *rows)
{
    struct buf body = {0};
    make_write_request(&body, "m", "a 1 -", rows);
    EXPECT_OK(make_recall(f, &(struct command){COMMAND_WRITE, .body = buf_bytes(&body)}, SIZE_MAX,
                          steps));
    buf_deinit(&body);
}

UNUSED_OK static bool is_refused(struct fixture *f, enum err_code code)
{
    return code == ERR_UNAVAILABLE && f->result.cold;
}

#endif
