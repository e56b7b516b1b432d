/* SPDX-License-Identifier: Apache-2.0 */
/* The safety rules of clocks. Each scene passes with its rule and fails without it. */
#include "sim/clock_leaps.h"

#include "node/member/member_internal.h"
#include "node/test/weaken_skip.h"
#include "sim/test/child_run.h"
#include "sim/test/scene_case.h"

static void expect_needed(void (*scene)(const struct world_options *))
{
    char text[TEXT_SIZE];
    struct world_options options = {
        .seed = 1, .versions = WORLD_NEWEST, .clocks = true, .rollups = true};
    scene(&options); /* ends the process if it fails */
    if (!weaken_skip()) {
        options.weaken = WEAKEN_CLOCK;
        EXPECT(dies(scene, &options, text));
        EXPECT_CONTAINS(text, "ahead of the real time");
    }
}

static void wait_for_expiry(struct world *w)
{
    uint64_t since_us = w->now_us;
    for (uint64_t before = w->rollup_counts.expiries; w->rollup_counts.expiries == before;) {
        run_step(w, since_us, 50 * WORLD_MS);
        downsampler_run(w);
    }
}

static void end_scene(struct world *w)
{
    stop_clients(w);
    world_run(w);
    world_destroy(w);
}

/* A start alone would take a jump of two days for downtime. */
static void all_clocks_jump(const struct world_options *options)
{
    struct world *w = open_scene(options);
    struct node *others[2];
    wait_for_expiry(w);
    for (size_t i = 0; i < w->node_count; i++) {
        w->wall_offset_us[i] = WORLD_YEAR_US / 365 * 2;
    }
    wait_for_expiry(w);
    struct node *first = wait_for_leader(w, others);
    node_crash(first, false);
    wait_for_expiry(w);
    node_start(first);
    restart_node(others[0]);
    restart_node(others[1]);
    wait_for_expiry(w);
    CHECK(member_status(wait_for_leader(w, others)->member).clock.held_ms != 0);
    end_scene(w);
}

TEST(clock_leaps, z1_expiry_keeps_its_pace_through_a_jump_a_failover_and_a_restart)
{
    expect_needed(all_clocks_jump);
}

static void a_wrong_leader_loses_its_followers(const struct world_options *options)
{
    struct world *w = open_scene(options);
    struct node *others[2];
    struct node *first = wait_for_leader(w, others);
    uint64_t since_us = w->now_us;
    w->wall_offset_us[first->number] = 5 * WORLD_YEAR_US;
    while (member_status(first->member).clock.skew_ms == 0) {
        run_step(w, since_us, WORLD_MS);
    }
    node_crash(others[0], false);
    node_crash(others[1], false);
    while (member_time_of_voters_ms(first->member) != 0) {
        run_step(w, since_us, WORLD_MS);
    }
    CHECK(member_may_propose(first->member));
    member_propose_own(first->member, COMMAND_OPEN_SESSION, bytes_str(""));
    uint64_t index = member_status(first->member).replica.last_index;
    w->wall_offset_us[first->number] = 0;
    node_start(others[0]);
    while (member_applied_index(first->member) < index) {
        run_step(w, since_us, WORLD_MS);
    }
    node_start(others[1]);
    end_scene(w);
}

TEST(clock_leaps, z2_a_leader_without_a_median_does_not_commit_its_own_time)
{
    expect_needed(a_wrong_leader_loses_its_followers);
}
