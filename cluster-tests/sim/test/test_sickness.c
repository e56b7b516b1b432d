/* SPDX-License-Identifier: Apache-2.0 */
/* Rules H2 to H6. Each episode passes with its rule, and fails in the stated way without it. */
#include <inttypes.h>

#include "node/member/checkpoint/member_checkpoint_schedule.h"
#include "node/member/commit/member_propose.h"
#include "node/member/member_health.h"
#include "node/member/membership/member_leadership.h"
#include "node/test/weaken_skip.h"
#include "proto/wire.h"
#include "sim/probe.h"
#include "sim/sickness.h"
#include "sim/test/scene_case.h"
#include "testkit/test.h"

enum { SEEDS = TEST_SANITIZED ? 1 : 2, LENGTH_MS = 8000 };

static void play(uint64_t seed, unsigned weaken, struct episode e,
                 char verdict[SICKNESS_VERDICT_SIZE])
{
    struct world *w = world_create(&(struct world_options){.versions = WORLD_NEWEST,
                                                           .seed = seed,
                                                           .weaken_health = weaken,
                                                           .calm = true,
                                                           .sick = true});
    e.length_ms = e.length_ms != 0 ? e.length_ms : LENGTH_MS;
    if (sickness_play(w, &e, verdict)) {
        world_run(w);
    }
    world_destroy(w);
}

/* 'base' is disabled in both runs. */
static void expect_rule_needed(unsigned base, unsigned rule, struct episode e, const char *failure)
{
    char verdict[SICKNESS_VERDICT_SIZE];
    for (uint64_t seed = 1; seed <= SEEDS && !weaken_skip(); seed++) {
        test_context("seed %" PRIu64, seed);
        play(seed, base, e, verdict);
        EXPECT_STR(verdict, "");
        play(seed, base | rule, e, verdict);
        EXPECT_CONTAINS(verdict, failure);
    }
}

/* The rule shows only if no transfer begins. */
TEST(sickness, h2_a_stalled_leader_steps_down)
{
    expect_rule_needed(HEALTH_WEAKEN_HANDOVER, HEALTH_WEAKEN_STEP_DOWN,
                       (struct episode){.kind = SICK_LOG_STALL}, "waits for over a second");
}

TEST(sickness, h2_a_stall_of_all_disks_keeps_the_leader)
{
    expect_rule_needed(
        0, HEALTH_WEAKEN_COMPARISON,
        (struct episode){.kind = SICK_SLOW_SYNCS, .victim = SICK_ALL_DISKS, .ms = 2900},
        "the leader has ");
}

TEST(sickness, h3_a_leader_with_a_slow_disk_hands_over)
{
    expect_rule_needed(0, HEALTH_WEAKEN_HANDOVER,
                       (struct episode){.kind = SICK_SLOW_SYNCS, .ms = 1500},
                       "waits for over a second");
}

TEST(sickness, h3_a_leader_with_little_cpu_time_hands_over)
{
    expect_rule_needed(0, HEALTH_WEAKEN_HANDOVER, (struct episode){.kind = SICK_PAUSES, .ms = 100},
                       "writes were quick");
}

TEST(sickness, h3_a_leader_with_slow_links_hands_over)
{
    expect_rule_needed(0, HEALTH_WEAKEN_HANDOVER,
                       (struct episode){.kind = SICK_SLOW_LINKS, .ms = 100}, "writes were quick");
}

TEST(sickness, h3_a_leader_that_reaches_one_follower_hands_over)
{
    expect_rule_needed(0, HEALTH_WEAKEN_REACH, (struct episode){.kind = SICK_ONE_WAY},
                       "waits for over a second");
}

TEST(sickness, h3_one_interval_makes_a_shared_stall_look_local)
{
    expect_rule_needed(0, HEALTH_WEAKEN_PATIENCE,
                       (struct episode){.kind = SICK_LOG_STALL, .victim = SICK_ALL_DISKS},
                       "the leader has ");
}

TEST(sickness, h4_a_load_that_slows_every_leader_moves_the_leadership_twice)
{
    expect_rule_needed(
        0, HEALTH_WEAKEN_SHUNNING,
        (struct episode){
            .kind = SICK_SLOW_SYNCS, .victim = SICK_ANY_LEADER, .ms = 150, .length_ms = 20000},
        "the leader has changed");
}

TEST(sickness, h4_a_load_that_stalls_every_leader_lets_each_voter_lead_once)
{
    struct world *w = world_create(&(struct world_options){
        .versions = WORLD_NEWEST, .seed = 1, .nodes = 5, .calm = true, .sick = true});
    struct episode e = {
        .kind = SICK_SLOW_SYNCS, .victim = SICK_ANY_LEADER, .ms = 2300, .length_ms = 28000};
    char verdict[SICKNESS_VERDICT_SIZE];
    if (sickness_play(w, &e, verdict)) {
        world_run(w);
    }
    EXPECT_STR(verdict, "");
    world_destroy(w);
}

TEST(sickness, h5_a_lagging_follower_keeps_no_lock)
{
    expect_rule_needed(
        0, HEALTH_WEAKEN_LAGGING,
        (struct episode){.kind = SICK_SLOW_SYNCS, .victim = SICK_FOLLOWER, .ms = 1500},
        "an update at");
}

static void stop_checkpoints(struct node *first)
{
    struct buf body = {0};
    wire_put_str(&body, 1, "ts.wal.checkpoint_interval");
    wire_put_str(&body, 2, "1h");
    member_propose_own(first->member, COMMAND_SET_SETTING, buf_bytes(&body));
    buf_deinit(&body);
    world_run_for(first->world, 4 * WORLD_SECOND);
}

TEST(sickness, h3_one_long_wait_among_equally_slow_disks_keeps_the_leader)
{
    struct world *w = open_scene(&(struct world_options){.seed = 1});
    struct node *others[2];
    struct node *first = wait_for_leader(w, others);
    stop_clients(w);
    stop_checkpoints(first);
    for (size_t i = 0; i < w->node_count; i++) {
        w->nodes[i].sync_us = 150 * WORLD_MS;
        w->nodes[i].sync_until_us = UINT64_MAX;
    }
    struct probe writer = {.node = first, .kind = PROBE_WRITE};
    for (unsigned ms = 1; ms < 24000; ms++) {
        if (ms % 4100 == 0) { /* each wait begins at another point of the nodes' interval */
            first->lane_free_us[LANE_LOG] = w->now_us + (1700 * WORLD_MS);
        }
        (void)probe_run(&writer);
        world_run_for(w, WORLD_MS);
    }
    probe_stop(&writer);
    EXPECT_UINT(member_sickness(first->member).handover_count, 0);
    world_destroy(w);
}

TEST(sickness, h3_a_short_delay_of_a_peer_does_not_excuse_a_long_wait)
{
    struct world *w = open_scene(&(struct world_options){.seed = 1});
    struct node *others[2];
    struct node *first = wait_for_leader(w, others);
    stop_clients(w);
    stop_checkpoints(first);
    others[0]->lane_free_us[LANE_LOG] = w->now_us + WORLD_SECOND;
    others[1]->lane_free_us[LANE_LOG] = w->now_us + (20 * WORLD_SECOND);
    struct probe writer = {.node = first, .kind = PROBE_WRITE};
    for (unsigned ms = 0; ms < 6000; ms++) {
        (void)probe_run(&writer);
        world_run_for(w, WORLD_MS);
    }
    probe_stop(&writer);
    EXPECT(member_sickness(others[1]->member).is_slow);
    EXPECT(!member_sickness(others[0]->member).is_slow);
    world_destroy(w);
}

static bool chooses_stalled_successor(unsigned weaken)
{
    struct world *w = open_scene(&(struct world_options){.seed = 1, .weaken_health = weaken});
    struct node *others[2];
    struct node *first = wait_for_leader(w, others);
    stop_clients(w);
    wait_for_rest(w);
    uint64_t id = member_leadership_successor(first->member);
    struct node *sick = member_status(others[0]->member).directory_id == id ? others[0] : others[1];
    sick->lane_free_us[LANE_LOG] = UINT64_MAX;
    for (uint64_t since_us = w->now_us; !member_status(sick->member).sickness.is_stalled;) {
        run_step(w, since_us, 10 * WORLD_MS);
    }
    world_run_for(w, WORLD_SECOND); /* two reports */
    pause_node(sick == others[0] ? others[1] : others[0], true);
    world_run_for(w, WORLD_SECOND);
    bool chooses = member_leadership_successor(first->member) == id;
    EXPECT(leader(w) == first);
    world_destroy(w);
    return chooses;
}

TEST(sickness, h6_a_stalled_voter_is_no_successor)
{
    if (!weaken_skip()) {
        EXPECT(!chooses_stalled_successor(0));
        EXPECT(chooses_stalled_successor(HEALTH_WEAKEN_ABSENCE));
    }
}

/* Nobody writes, so only the leader's own entry can show that the other disks work. */
TEST(sickness, a_stalled_leader_of_an_idle_cluster_is_replaced)
{
    struct world *w = open_scene(&(struct world_options){.seed = 1});
    struct node *others[2];
    struct node *first = wait_for_leader(w, others);
    stop_clients(w);
    wait_for_rest(w);
    world_run_for(w, 10 * WORLD_SECOND); /* past the last checkpoint */
    first->lane_free_us[LANE_LOG] = UINT64_MAX;
    for (uint64_t since_us = w->now_us; leader(w) == NULL || leader(w) == first;) {
        run_step(w, since_us, 10 * WORLD_MS);
    }
    EXPECT_CONTAINS(member_status(first->member).message, "is stalled");
    sickness_heal(w);
    world_run(w);
    EXPECT_UINT(w->counts.fail_stops, 0);
    world_destroy(w);
}

/* The second checkpoint waits for the first, which finds no space. The cluster is idle afterwards,
 * so no later wait can show that the node is quick. */
static void expect_well_after_full_disk(uint64_t full_ms)
{
    test_context("full for %" PRIu64 " ms", full_ms);
    struct world *w = open_scene(&(struct world_options){.seed = 1});
    struct node *others[2];
    struct node *first = wait_for_leader(w, others);
    struct node *full = others[0];
    stop_clients(w);
    stop_checkpoints(first);
    fake_disk_fail(full->disk, (struct fake_disk_fault){.call = FAKE_DISK_WRITE,
                                                        .path = "/tsdb/",
                                                        .nth = 1,
                                                        .for_ever = true,
                                                        .code = ERR_NO_SPACE});
    member_checkpoint_propose_plain(first->member);
    member_checkpoint_propose_plain(first->member);
    world_run_for(w, full_ms * WORLD_MS);
    EXPECT(member_status(full->member).disk_full);
    EXPECT(member_sickness(full->member).is_slow);
    fake_disk_clear_faults(full->disk);
    for (uint64_t since_us = w->now_us; member_status(full->member).disk_full;) {
        run_step(w, since_us, 10 * WORLD_MS);
    }
    world_run_for(w, 6 * WORLD_SECOND);
    EXPECT_STR(member_status(full->member).message, "");
    EXPECT(!member_sickness(full->member).is_slow);
    world_destroy(w);
}

TEST(sickness, a_wait_for_disk_space_leaves_no_slow_node_behind)
{
    expect_well_after_full_disk(2500);
    expect_well_after_full_disk(8000); /* long enough for the node to try a peer's checkpoint */
}
