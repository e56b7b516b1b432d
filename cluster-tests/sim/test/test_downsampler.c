/* SPDX-License-Identifier: Apache-2.0 */
/* The rules of materialized views (docs/internals/safety-rules-rollups.md), on a calm cluster. The
 * simulator runs the same workload with faults. */
#include "node/member/member_weaken.h"
#include "sim/retirer.h"
#include "sim/test/child_run.h"
#include "sim/test/scene_case.h"
#include "sim/world.h"
#include "testkit/test.h"

enum { SECONDS = 24, STEP_MS = 20, SEEDS_MAX = 12 };

static struct rollup_counts run_views(const struct world_options *options)
{
    struct world *w = open_scene(options);
    stop_clients(w);
    for (unsigned ms = 0; ms < SECONDS * 1000; ms += STEP_MS) {
        world_run_for(w, STEP_MS * WORLD_MS);
        downsampler_run(w);
        retirer_run(w);
    }
    downsampler_check_end(w);
    struct rollup_counts counts = w->rollup_counts;
    world_destroy(w);
    return counts;
}

static void play(const struct world_options *options)
{
    (void)run_views(options);
}

static struct world_options options_of(uint64_t seed)
{
    return (struct world_options){
        .versions = WORLD_NEWEST, .seed = seed, .calm = true, .rollups = true, .nodes = 1};
}

TEST(downsampler, the_views_equal_the_ledger)
{
    struct world_options options = options_of(1);
    struct rollup_counts counts = run_views(&options);
    EXPECT(counts.frozen > 0);
    EXPECT(counts.stored > 0);
    EXPECT(counts.overtaken > 0);
}

static void expect_needed(const char *rule)
{
    char text[TEXT_SIZE] = "";
    bool died = false;
    for (uint64_t seed = 1; MEMBER_CAN_WEAKEN && !died && seed <= SEEDS_MAX; seed++) {
        struct world_options options = options_of(seed);
        options.weaken_state = world_weaken_state_named(rule);
        died = dies(play, &options, text);
    }
    if (MEMBER_CAN_WEAKEN) {
        EXPECT_CONTAINS(text, "differs from the");
    } else {
        test_skip("a release build cannot switch off rules");
    }
}

TEST(downsampler, r1_a_watermark_marks_what_it_passes)
{
    expect_needed("rollup-advance");
}

TEST(downsampler, r2_a_refresh_clears_only_the_marks_that_it_has_seen)
{
    expect_needed("rollup-clearing");
}

TEST(downsampler, r3_an_overtaken_refresh_is_refused)
{
    expect_needed("rollup-order");
}

TEST(downsampler, r4_a_refresh_removes_empty_buckets)
{
    expect_needed("rollup-empty");
}

TEST(downsampler, r5_a_write_marks_every_level)
{
    expect_needed("rollup-levels");
}

TEST(downsampler, r6_expiry_waits_for_the_views)
{
    expect_needed("rollup-hold");
}

TEST(downsampler, r7_a_cutoff_stops_at_a_boundary)
{
    expect_needed("rollup-cutoff");
}

TEST(downsampler, r8_the_frozen_boundary_stays)
{
    expect_needed("rollup-frozen");
}

TEST(downsampler, y9_an_ended_twin_is_found)
{
    char text[TEXT_SIZE] = "";
    struct world_options options = options_of(1);
    options.ended = true;
    EXPECT(run_views(&options).frozen > 0);
    if (MEMBER_CAN_WEAKEN) {
        options.weaken_state = world_weaken_state_named("ended-twins");
        EXPECT(dies(play, &options, text));
        EXPECT(strstr(text, "lost its twin") != NULL || strstr(text, "differs from the") != NULL);
    }
}
