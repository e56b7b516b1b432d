/* SPDX-License-Identifier: Apache-2.0 */
/* A scene for each safety rule of tiering (docs/internals/safety-rules-tier.md). It passes, and with
 * the rule disabled a check of every tiered world finds the violation. test_tier_copies.c has those
 * with a second cluster. */
#include "node/member/member_current.h"
#include "node/member/member_internal.h"
#include "sim/test/tier_stage.h"
#include "tsdb/state/db.h"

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

/* The node's log is complete, so it rebuilds its state from the start. */
static void lose_checkpoint(struct world *w, struct node *n)
{
    uint64_t incarnation = n->incarnation;
    CHECK(replica_status(n->member->replica).first_index == 1);
    member_checkpoint_lost(n->member, "the test says so");
    for (uint64_t since_us = w->now_us; n->incarnation == incarnation;) {
        tier_script_wait(w, since_us, "a restart");
    }
}

TEST(tiering, o5_a_node_that_rebuilds_its_state_keeps_the_last_copy)
{
    const struct world_options options = calm_options();
    struct world *w = open_stage(&options);
    char path[IO_PATH_MAX];
    struct node *n = follower(w);
    node_crash(n, false);
    cool(w);
    struct cold_key damaged = cold_key(w);
    part_path(damaged.hash, path);
    tier_bucket_damage(w->tiering->bucket, &damaged);
    tier_bucket_set_down(w->tiering->bucket, true);
    node_start(n);
    for (uint64_t since_us = w->now_us; !node_is_serving(n);) {
        tier_script_wait(w, since_us, "the follower");
    }
    lose_checkpoint(w, n);
    /* The steps are shorter than a job, because the rebuild would soon make the file again. */
    for (uint64_t since_us = w->now_us; !member_has_caught_up(n->member); world_run_for(w, 40)) {
        CHECK(w->now_us < since_us + (10 * WORLD_SECOND));
        CHECK(fake_disk_has(n->disk, path));
    }
    EXPECT(tiering_has_damage(w));
    tier_bucket_set_down(w->tiering->bucket, false);
    for (uint64_t since_us = w->now_us; tiering_has_damage(w);) {
        tier_script_wait(w, since_us, "the repair");
    }
    close_stage(w);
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
    EXPECT_UINT(member_status(absent->member).damage.parts_found, 0);
    EXPECT_UINT(absent->incarnation, incarnation); /* it has not given up its checkpoint */
    close_stage(w);
}

/* Neither has the file, and each must not wait for the other's copy. */
TEST(tiering, o7_two_lagging_nodes_replace_a_part_whose_object_is_damaged)
{
    struct world_options options = calm_options();
    options.replicas = 1;
    struct world *w = open_stage(&options);
    struct node *replica = &w->nodes[0];
    for (uint64_t since_us = w->now_us; !node_is_serving(replica) || !check_is_converged(w);) {
        tier_script_wait(w, since_us, "the read replica");
    }
    cool(w);
    struct cold_key key = cold_key(w);
    struct node *voter = &w->nodes[tier_script_leader(w)->number == 1 ? 2 : 1];
    node_crash(replica, false);
    node_crash(voter, false);
    tier_script_change(w, (struct tier_change){.effect = TIER_DELETE, .slot_count = 1});
    tier_script_run(w, "VACUUM (COLD)");
    tier_script_pass_claims(w);
    tier_bucket_set_down(w->tiering->bucket, true);
    node_start(replica);
    node_start(voter);
    tier_script_pass(w, 5000);
    EXPECT_CONTAINS(member_status(replica->member).message, "waits for its file");
    EXPECT_CONTAINS(member_status(voter->member).message, "waits for its file");
    tier_bucket_damage(w->tiering->bucket, &key);
    tier_bucket_set_down(w->tiering->bucket, false);
    tier_script_wait_for_deletion(w);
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

static uint64_t find_index_cooled(struct world *w, const struct cold_key *key)
{
    struct version *v = tsdb_tier_pin(member_tsdb(tier_script_leader(w)->member));
    uint64_t index = tier_state_find_key(tier_state_of(v), key)->index;
    version_unpin(v);
    return index;
}

TEST(tiering, o10_a_kept_checkpoint_holds_its_objects_and_does_not_block_cooling)
{
    const struct world_options options = calm_options();
    struct world *w = open_stage(&options);
    cool(w);
    struct cold_key key = cold_key(w);
    tier_script_run(w, "RESET CLUSTER SETTING ts.checkpoint.keep");
    tier_script_change(w, (struct tier_change){.effect = TIER_DELETE, .slot_count = 2});
    tier_script_run(w, "VACUUM (COLD)");
    tier_script_run(w, "SELECT tier_now()");
    tier_script_pass(w, 5000);
    struct member_tier_status status = tier_script_status(w);
    EXPECT_CONTAINS(status.blockers[TIER_DELETING].text, "keeps a checkpoint");
    EXPECT(tier_bucket_find(w->tiering->bucket, &key) != NULL);
    tier_script_run(w, "SET CLUSTER SETTING ts.checkpoint.keep = 0");
    close_stage(w);
}

TEST(tiering, o10_a_node_that_rebuilds_its_state_needs_no_released_key)
{
    const struct world_options options = calm_options();
    struct world *w = open_stage(&options);
    char path[IO_PATH_MAX];
    cool(w);
    struct cold_key key = cold_key(w);
    uint64_t index_cooled = find_index_cooled(w, &key);
    part_path(key.hash, path);
    tier_script_change(w, (struct tier_change){.effect = TIER_DELETE, .slot_count = 1});
    tier_script_run(w, "VACUUM (COLD)");
    for (uint64_t since_us = w->now_us; tier_script_status(w).released.count == 0;) {
        tier_script_wait(w, since_us, "the release");
    }
    struct node *n = follower(w);
    lose_checkpoint(w, n);
    while (!n->up || storage_control(n->storage)->checkpoint_index < index_cooled) {
        CHECK(tier_bucket_find(w->tiering->bucket, &key) != NULL);
        world_run_for(w, WORLD_MS);
    }
    EXPECT_UINT(storage_control(n->storage)->checkpoint_index, index_cooled);
    node_crash(n, false);
    for (uint64_t since_us = w->now_us; tier_bucket_find(w->tiering->bucket, &key) != NULL;) {
        tier_script_wait(w, since_us, "the deletion");
    }
    node_start(n);
    for (uint64_t since_us = w->now_us; !node_is_serving(n) || !check_is_converged(w);) {
        tier_script_wait(w, since_us, "the rebuilt node");
    }
    for (uint64_t since_us = w->now_us;
         member_checkpoint_is_running(n->member) || member_checkpoint_is_to_clean(n->member);) {
        tier_script_wait(w, since_us, "the end of its last checkpoint");
    }
    EXPECT(!fake_disk_has(n->disk, path));
    close_stage(w);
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

/* The others have rewritten the part, so only the store has it. */
static struct node *lag_in_a_thaw(struct world *w)
{
    cool(w);
    struct node *absent = follower(w);
    node_crash(absent, false);
    tier_script_change(w, (struct tier_change){.effect = TIER_DELETE, .slot_count = 1});
    tier_script_run(w, "VACUUM (COLD)");
    tier_script_pass_claims(w);
    tier_bucket_set_down(w->tiering->bucket, true);
    node_start(absent);
    return absent;
}

TEST(tiering, o14_a_restart_does_not_turn_an_awaited_part_into_damage)
{
    const struct world_options options = calm_options();
    struct world *w = open_stage(&options);
    struct node *absent = lag_in_a_thaw(w);
    tier_script_pass(w, 10000);
    node_crash(absent, false);
    node_start(absent);
    tier_script_pass(w, 10000);
    struct member_status status = member_status(absent->member);
    EXPECT_CONTAINS(status.message, "waits for its file from the object store");
    EXPECT_CONTAINS(status.message, "the fake store is down");
    tier_bucket_set_down(w->tiering->bucket, false);
    tier_script_wait_for_deletion(w);
    EXPECT_UINT(member_status(absent->member).damage.parts_found, 0);
    close_stage(w);
}

static void note_refusal(struct member_request *r, const struct member_reply *reply)
{
    (void)r;
    EXPECT_ERR(reply->code, ERR_STATE);
    EXPECT_CONTAINS(reply->text, "the fake store is down");
}

TEST(tiering, o14_a_node_that_waits_for_the_store_turns_clients_away)
{
    const struct world_options options = calm_options();
    struct world *w = open_stage(&options);
    struct node *absent = lag_in_a_thaw(w);
    tier_script_pass(w, 10000);
    EXPECT(member_status(absent->member).stalled);
    EXPECT(member_is_cut_off(absent->member));
    (void)tier_script_await(w, TIER_READER);
    tier_clients_connect(w->tiering->clients, TIER_READER, absent);
    (void)tier_script_await(w, TIER_READER);
    tier_clients_read(w->tiering->clients, 0);
    const struct connection_result *r = tier_script_await(w, TIER_READER);
    EXPECT_STR(r->state, "57P03");
    EXPECT_CONTAINS(r->message, "this node lags, so use another one");
    EXPECT_CONTAINS(r->message, "the fake store is down");
    struct member_request transfer = {.done = note_refusal};
    member_transfer(tier_script_leader(w)->member, absent->name, &transfer);
    tier_script_pass(w, 2000);
    tier_bucket_set_down(w->tiering->bucket, false);
    tier_script_wait_for_deletion(w);
    EXPECT(!member_status(absent->member).stalled);
    EXPECT(!member_is_cut_off(absent->member));
    close_stage(w);
}

TEST(tiering, o14_a_node_that_lags_in_a_thaw_waits_through_an_outage)
{
    const struct world_options options = calm_options();
    struct world *w = open_stage(&options);
    struct node *absent = lag_in_a_thaw(w);
    uint64_t incarnation = absent->incarnation;
    tier_script_pass(w, 10000);
    REQUIRE_UINT(absent->incarnation, incarnation); /* it has not given up its checkpoint */
    struct member_status status = member_status(absent->member);
    EXPECT_CONTAINS(status.message, "waits for its file from the object store");
    EXPECT_CONTAINS(status.message, "the fake store is down");
    struct event transfer = {.type = EVENT_TRANSFER,
                             .id = member_hard(absent->member)->directory_id};
    REQUIRE_OK(member_raft_step(tier_script_leader(w)->member, &transfer, NULL));
    for (uint64_t since_us = w->now_us; !member_is_leader(absent->member);) {
        tier_script_wait(w, since_us, "the transfer");
    }
    for (uint64_t since_us = w->now_us; member_is_leader(absent->member);) {
        tier_script_wait(w, since_us, "a leader that can apply");
    }
    tier_bucket_set_down(w->tiering->bucket, false);
    tier_script_wait_for_deletion(w);
    EXPECT_UINT(absent->incarnation, incarnation);
    EXPECT_UINT(member_status(absent->member).damage.parts_found, 0);
    close_stage(w);
}

TEST(tiering, o14_unreachable_is_not_corrupt)
{
    expect_rule(read_in_an_outage, "outages", "reports damage where there is none");
}
