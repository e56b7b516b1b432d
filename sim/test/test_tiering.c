/* SPDX-License-Identifier: Apache-2.0 */
/* A scene for each safety rule of tiering (docs/internals/safety-rules-tier.md). It passes, and with
 * the rule disabled a check of every tiered world finds the violation. */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "node/member/member_weaken.h"
#include "sim/test/child_run.h"
#include "sim/tier/tier_copies.h"
#include "sim/tier/tier_script.h"
#include "testkit/fake_disk_damage.h"
#include "tsdb/db.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/tsdb_tier.h"

enum { MERGE_SEED = 1, OLD_SLOTS = 6 };

/* --- steps --- */

/* One old series is in a local part. Nothing moves before cool(). */
static struct world *open_stage(const struct world_options *options)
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

static void close_stage(struct world *w)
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

static struct node *follower(struct world *w)
{
    return &w->nodes[(tier_script_leader(w)->number + 1) % w->node_count];
}

static struct cold_key cold_key(struct world *w)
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

static void part_path(struct hash128 hash, char path[IO_PATH_MAX])
{
    char name[PART_NAME_SIZE];
    part_name(hash, name);
    (void)snprintf(path, IO_PATH_MAX, "/data/tsdb/%s", name);
}

/* Until no running node has the part's file. */
static void cool(struct world *w)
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
static struct tier_upload begin_upload(struct world *w)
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
static struct world_options calm_options(void)
{
    return (struct world_options){.versions = WORLD_NEWEST,
                                  .seed = MERGE_SEED,
                                  .verbose = getenv("TIDEMARK_SIM_VERBOSE") != NULL,
                                  .calm = true,
                                  .tier = true};
}

static void expect_rule(void (*scene)(const struct world_options *options), const char *rule,
                        const char *violation)
{
    if (MEMBER_CAN_WEAKEN == 0) {
        (void)puts("skipped: a release build cannot switch off rules");
        return;
    }
    struct world_options options = calm_options();
    scene(&options);
    char text[TEXT_SIZE];
    options.weaken_tier = tiering_weaken_named(rule);
    options.verbose = false;
    EXPECT(dies(scene, &options, text));
    EXPECT_CONTAINS(text, violation);
}

/* --- moving --- */

static void abandon_an_upload(const struct world_options *options)
{
    struct world *w = open_stage(options);
    (void)begin_upload(w);
    struct node *first = tier_script_leader(w);
    node_crash(first, false);
    node_start(first);
    cool(w);
    tier_script_wait_for_deletion(w);
    close_stage(w);
}

TEST(tiering, o2_a_key_is_used_once)
{
    expect_rule(abandon_an_upload, "fresh-keys", "an object is destroyed");
}

static void delay_a_put_of_misread_bytes(const struct world_options *options)
{
    struct world *w = open_stage(options);
    struct tier_bucket *b = w->tiering->bucket;
    char path[IO_PATH_MAX];
    b->trap = TIER_TRAP_DELAY;
    part_path(begin_upload(w).key.hash, path);
    for (uint64_t since_us = w->now_us; b->store.delayed.count == 0;) {
        tier_script_wait(w, since_us, "a PUT that times out");
    }
    b->trap = TIER_TRAP_DELAY;
    fake_disk_misread(tier_script_leader(w)->disk, path, 100, 1);
    cool(w);
    CHECK(b->store.delayed.count == 2);
    tier_bucket_heal(b);
    close_stage(w);
}

TEST(tiering, o3_a_key_gets_one_content)
{
    expect_rule(delay_a_put_of_misread_bytes, "one-content", "an object is destroyed");
}

static void lose_a_put(const struct world_options *options)
{
    struct world *w = open_stage(options);
    w->tiering->bucket->trap = TIER_TRAP_LOSS;
    cool(w);
    CHECK(w->tiering->bucket->store.fault_count == 1);
    close_stage(w);
}

TEST(tiering, o4_a_part_is_verified_before_it_cools)
{
    expect_rule(lose_a_put, "verification", "lists a part that is not in the store");
}

static void damage_an_object_before_a_follower_returns(const struct world_options *options)
{
    struct world *w = open_stage(options);
    struct node *absent = follower(w);
    node_crash(absent, false);
    cool(w);
    struct cold_key damaged = cold_key(w);
    tier_bucket_damage(w->tiering->bucket, &damaged);
    tier_bucket_set_down(w->tiering->bucket, true); /* so no repair precedes the cleanups */
    node_start(absent);
    for (unsigned i = 0; i < 4; i++) {
        tier_script_change(w,
                           (struct tier_change){.slot = tier_slot_now(w), .slot_count = 1, .a = 1});
        tier_script_pass(w, 1000);
    }
    tier_bucket_set_down(w->tiering->bucket, false);
    CHECK(tiering_has_damage(w));
    for (uint64_t since_us = w->now_us; tiering_has_damage(w);) {
        tier_script_wait(w, since_us, "the repair");
    }
    close_stage(w);
}

/* The log keeps one entry, so the follower installs a snapshot. */
static void damage_an_object_before_a_snapshot(const struct world_options *options)
{
    struct world_options fixed = *options;
    fixed.fixed_sizes = true;
    damage_an_object_before_a_follower_returns(&fixed);
}

TEST(tiering, o5_a_node_unlinks_its_file_last)
{
    expect_rule(damage_an_object_before_a_follower_returns, "last-unlink", "the last intact copy");
    expect_rule(damage_an_object_before_a_snapshot, "last-unlink", "the last intact copy");
}

/* --- the members together --- */

static uint64_t count_downloaded(const struct node *n)
{
    struct member_tier_status s;
    member_tier_status(n->member, &s);
    return s.counters.downloaded_size;
}

static struct world *open_calm_stage(void)
{
    struct world_options options = calm_options();
    options.fixed_sizes = true;
    return open_stage(&options);
}

TEST(tiering, tier_now_at_a_follower_returns_when_no_node_has_the_file)
{
    struct world *w = open_calm_stage();
    struct tier_clients *c = w->tiering->clients;
    char path[IO_PATH_MAX];
    tier_clients_connect(c, TIER_READER, follower(w));
    (void)tier_script_await(w, TIER_READER);
    tier_clients_send(c, TIER_READER, "SELECT tier_now()");
    EXPECT_STR(tier_script_await(w, TIER_READER)->state, "");
    part_path(cold_key(w).hash, path);
    for (size_t i = 0; i < w->node_count; i++) {
        EXPECT(!fake_disk_has(w->nodes[i].disk, path));
        EXPECT(count_downloaded(&w->nodes[i]) > 0);
    }
    close_stage(w);
}

TEST(tiering, a_new_node_copies_and_verifies_no_cold_part)
{
    struct world *w = open_calm_stage();
    char path[IO_PATH_MAX];
    cool(w);
    part_path(cold_key(w).hash, path);
    tier_script_pass_claims(w); /* their checkpoints truncate the log */
    struct node *n = follower(w);
    node_crash(n, false);
    node_wipe(n);
    node_start(n);
    for (uint64_t since_us = w->now_us; !node_is_serving(n) || !check_is_converged(w);) {
        tier_script_wait(w, since_us, "the new node");
        EXPECT(!fake_disk_has(n->disk, path));
    }
    tier_script_pass(w, 1000);
    EXPECT_UINT(count_downloaded(n), 0);
    close_stage(w);
}

/* --- changing cold rows --- */

static void merge_a_late_row(const struct world_options *options)
{
    struct world *w = open_stage(options);
    cool(w);
    tier_script_change(w, (struct tier_change){.slot = 1, .slot_count = 2, .a = 3});
    tier_script_run(w, "CHECKPOINT");
    close_stage(w);
}

TEST(tiering, o6_a_late_row_keeps_the_other_columns)
{
    expect_rule(merge_a_late_row, "late-writes", "differs from the ledger");
}

/* It applies the checkpoint that retires the key before it has downloaded the part. */
TEST(tiering, o7_a_lagging_node_downloads_a_part_that_the_others_have_rewritten)
{
    const struct world_options options = calm_options();
    struct world *w = open_stage(&options);
    cool(w);
    struct node *absent = follower(w);
    node_crash(absent, false);
    tier_script_change(w, (struct tier_change){.effect = TIER_DELETE, .slot_count = 1});
    tier_script_run(w, "VACUUM (COLD)");
    tier_script_pass_claims(w);
    EXPECT_UINT(tier_script_status(w).retired.count, 1);
    node_start(absent);
    uint64_t incarnation = absent->incarnation;
    tier_script_wait_for_deletion(w);
    struct member_tier_status s;
    member_tier_status(absent->member, &s);
    EXPECT(s.counters.downloaded_size > 0);
    EXPECT_UINT(absent->incarnation, incarnation); /* it has not given up its checkpoint */
    close_stage(w);
}

static void sweep_beside_a_cold_series(const struct world_options *options)
{
    struct world *w = open_stage(options);
    cool(w);
    struct tier_change row = {.key = 1, .slot = tier_slot_now(w), .slot_count = 1, .a = 1};
    tier_script_change(w, row);
    row.effect = TIER_DELETE;
    tier_script_change(w, row);
    tier_script_run(w, "VACUUM");
    for (uint64_t since_us = w->now_us;
         member_tsdb(tier_script_leader(w)->member)->series_removed == 0;) {
        tier_script_wait(w, since_us, "the removal of a series");
    }
    close_stage(w);
}

TEST(tiering, o8_a_series_of_a_cold_part_is_not_empty)
{
    expect_rule(sweep_beside_a_cold_series, "listed-series", "differs from the ledger");
}

/* --- deleting objects --- */

/* The leader of a clone never hears of an upload that its listings show. */
static void upload_beside_a_clone(const struct world_options *options)
{
    struct world *w = open_stage(options);
    cool(w);
    tier_copies_start_clone(w);
    tier_script_pass(w, 1000); /* its first listing is over */
    tier_script_change(w, (struct tier_change){.slot = OLD_SLOTS, .slot_count = 1, .a = 1});
    tier_script_run(w, "SELECT tier_now()");
    for (uint64_t since_us = w->now_us; tier_script_status(w->tiering->copy).orphans.count == 0;) {
        tier_script_wait(w, since_us, "a listing");
    }
    tier_copies_drop_and_end(w);
    close_stage(w);
}

TEST(tiering, o9_only_retired_keys_are_deleted)
{
    expect_rule(upload_beside_a_clone, "retired-only", "an object is destroyed");
}

static void erase_while_a_member_is_down(const struct world_options *options)
{
    struct world *w = open_stage(options);
    cool(w);
    struct node *absent = follower(w);
    node_crash(absent, false);
    tier_script_erase(w);
    tier_script_pass_claims(w);
    CHECK(tier_script_status(w).retired.count > 0);
    node_start(absent);
    close_stage(w);
}

TEST(tiering, o10_a_release_waits_for_every_member)
{
    expect_rule(erase_while_a_member_is_down, "release", "an object is destroyed");
}

static void clone_the_disks(const struct world_options *options)
{
    struct world *w = open_stage(options);
    cool(w);
    tier_copies_start_clone(w);
    tier_copies_drop_and_end(w);
    tier_script_erase(w);
    close_stage(w);
}

TEST(tiering, o11_claims_detect_a_clone)
{
    expect_rule(clone_the_disks, "store-claims", "an object is destroyed");
}

static void restore_after_erasing(const struct world_options *options)
{
    struct world *w = open_stage(options);
    cool(w);
    bool is_taken = tier_backup_take(w->tiering->backup, tier_script_leader(w));
    CHECK(is_taken);
    tier_script_erase(w);
    tier_script_wait_for_deletion(w);
    tier_backup_check(w->tiering->backup);
    close_stage(w);
}

TEST(tiering, o12_a_backup_is_self_contained)
{
    expect_rule(restore_after_erasing, "backups", "the backup cannot be read");
}

static void start_new_clusters(const struct world_options *options)
{
    struct world *w = open_stage(options);
    cool(w);
    bool is_taken = tier_backup_take(w->tiering->backup, tier_script_leader(w));
    CHECK(is_taken);
    tier_copies_play_salvage(w);
    tier_copies_play_restore(w);
    tier_copies_play_borrowing(w);
    close_stage(w);
}

TEST(tiering, o13_a_new_cluster_deletes_nothing_of_its_parent)
{
    expect_rule(start_new_clusters, "borrowing", "an object is destroyed");
}

/* --- failures --- */

static void read_in_an_outage(const struct world_options *options)
{
    struct world *w = open_stage(options);
    cool(w);
    tier_script_connect(w, TIER_READER);
    tier_bucket_set_down(w->tiering->bucket, true);
    tier_clients_read(w->tiering->clients, 0);
    const struct connection_result *r = tier_script_await(w, TIER_READER);
    CHECK(r->state[0] != '\0');
    tier_bucket_set_down(w->tiering->bucket, false);
    close_stage(w);
}

static void salvage_in_an_outage(const struct world_options *options)
{
    struct world *w = open_stage(options);
    cool(w);
    tier_copies_play_salvage(w);
    close_stage(w);
}

TEST(tiering, o14_unreachable_is_not_corrupt)
{
    expect_rule(read_in_an_outage, "outages", "reports damage where there is none");
    expect_rule(salvage_in_an_outage, "outages", "the salvaged cluster differs from the ledger");
}
