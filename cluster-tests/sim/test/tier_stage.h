/* SPDX-License-Identifier: Apache-2.0 */
/* A calm world with tiering, and the steps that its scenes share. */
#ifndef TIDEMARK_SIM_TEST_TIER_STAGE_H
#define TIDEMARK_SIM_TEST_TIER_STAGE_H

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "node/member/member_weaken.h"
#include "sim/test/child_run.h"
#include "sim/tier/tier_script.h"
#include "testkit/fake_disk_damage.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/tsdb_tier.h"

enum { MERGE_SEED = 1, OLD_SLOTS = 6 };

/* One old series is in a local part. Nothing moves before cool(). */
static inline struct world *open_stage(const struct world_options *options)
{
    struct world *w = world_create(options);
    struct tier_clients *c = w->tiering->clients;
    for (uint64_t since_us = w->now_us; !tier_clients_have_tables(c);) {
        tier_script_wait(w, since_us, "the tables");
        tier_script_connect(w, TIER_WRITER);
        tier_clients_set_up(c);
        (void)tier_script_await(w, TIER_WRITER);
    }
    tier_script_run(w, "SET CLUSTER SETTING ts.scrub.rate = 0");
    tier_script_change(w, (struct tier_change){.slot_count = OLD_SLOTS, .a = 1, .b = 2});
    tier_script_run(w, "CHECKPOINT");
    tier_script_pass(w, 1000); /* which is ts.tier.cold_after */
    return w;
}

static inline void close_stage(struct world *w)
{
    tier_script_read(w);
    tier_script_wait_for_deletion(w);
    for (uint64_t since_us = w->now_us; !check_is_converged(w);) {
        tier_script_wait(w, since_us, "all nodes to rest");
    }
    check_end(w);
    tiering_check_end(w);
    CHECK(w->tier_counts.cooled > 0);
    world_destroy(w);
}

static inline struct node *follower(struct world *w)
{
    return &w->nodes[(tier_script_leader(w)->number + 1) % w->node_count];
}

static inline struct cold_key cold_key(struct world *w)
{
    struct version *v = tsdb_tier_pin(member_tsdb(tier_script_leader(w)->member));
    const struct tier_state *s = tier_state_of(v);
    unsigned vgroup = 0;
    CHECK(tier_state_part_count(s) == 1);
    while (s->part_counts[vgroup] == 0) {
        vgroup++;
    }
    struct cold_key key = part_location(s->parts[vgroup][0].part)->key;
    version_unpin(v);
    return key;
}

static inline void part_path(struct hash128 hash, char path[IO_PATH_MAX])
{
    char name[PART_NAME_SIZE];
    part_name(hash, name);
    (void)snprintf(path, IO_PATH_MAX, "/data/tsdb/%s", name);
}

/* Until no running node has the part's file. */
static inline void cool(struct world *w)
{
    char path[IO_PATH_MAX];
    tier_script_run(w, "SELECT tier_now()");
    part_path(cold_key(w).hash, path);
    for (size_t i = 0; i < w->node_count; i++) {
        struct node *n = &w->nodes[i];
        for (uint64_t since_us = w->now_us; n->up && fake_disk_has(n->disk, path);) {
            tier_script_wait(w, since_us, "the removal of a file");
        }
    }
}

/* The administrator's tier_now() stays open. */
static inline struct tier_upload begin_upload(struct world *w)
{
    tier_script_connect(w, TIER_ADMIN);
    tier_clients_send(w->tiering->clients, TIER_ADMIN, "SELECT tier_now()");
    for (uint64_t since_us = w->now_us; tier_script_status(w).uploading.count == 0;) {
        tier_script_wait(w, since_us, "an upload");
    }
    struct version *v = tsdb_tier_pin(member_tsdb(tier_script_leader(w)->member));
    struct tier_upload upload = tier_state_of(v)->uploads[0];
    version_unpin(v);
    return upload;
}

/* TIDEMARK_SIM_VERBOSE shows the logs. */
static inline struct world_options calm_options(void)
{
    return (struct world_options){.versions = WORLD_NEWEST,
                                  .seed = MERGE_SEED,
                                  .verbose = getenv("TIDEMARK_SIM_VERBOSE") != NULL,
                                  .calm = true,
                                  .tier = true};
}

static inline void expect_rule(void (*scene)(const struct world_options *options), const char *rule,
                               const char *violation)
{
    struct world_options options = calm_options();
    scene(&options);
    if (MEMBER_CAN_WEAKEN == 0) {
        test_skip("a release build cannot switch off rules");
        return;
    }
    char text[TEXT_SIZE];
    options.weaken_tier = tiering_weaken_named(rule);
    options.verbose = false;
    EXPECT(dies(scene, &options, text));
    EXPECT_CONTAINS(text, violation);
}

#endif
