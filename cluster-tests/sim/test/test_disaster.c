/* SPDX-License-Identifier: Apache-2.0 */
/* Rules S1 to S16. Without each, some seed fails in the stated way. sim.recovery plays the seeds with
 * all rules. */
#include <inttypes.h>

#include "node/test/weaken_skip.h"
#include "sim/disaster.h"
#include "sim/test/child_run.h"

static void play_disaster(const struct world_options *o)
{
    struct disaster_counts counts = {0};
    disaster_play(o->seed, o->weaken_succession, false, &counts);
}

static void expect_failure_without(const char *rule, const char *failure)
{
    enum { SEEDS_MAX = 200 };
    if (weaken_skip()) {
        return;
    }
    char text[TEXT_SIZE] = "";
    struct world_options o = {.weaken_succession = disaster_weaken_named(rule)};
    for (o.seed = 1; o.seed <= SEEDS_MAX; o.seed++) {
        if (dies(play_disaster, &o, text) && strstr(text, failure) != NULL) {
            break;
        }
    }
    EXPECT_CONTAINS(text, failure);
    o.weaken_succession = 0;
    test_context("seed %" PRIu64 " with the rule", o.seed);
    EXPECT(!dies(play_disaster, &o, text));
}

TEST(disaster, s1_the_successor_has_a_new_id)
{
    expect_failure_without("new-id", "under the old cluster's id");
}

TEST(disaster, s2_the_seed_has_the_newest_log)
{
    expect_failure_without("best-seed", "which a survivor had stored");
}

TEST(disaster, s3_a_running_node_cannot_be_named_as_lost)
{
    expect_failure_without("all-named", "a second successor");
}

TEST(disaster, s4_each_step_is_recorded_first)
{
    expect_failure_without("steps", "does not start");
}

TEST(disaster, s5_a_trial_copy_fences_nobody)
{
    expect_failure_without("trials", "a trial copy has fenced");
}

TEST(disaster, s6_a_failed_salvage_changes_nothing)
{
    expect_failure_without("salvage-first", "has no data");
}

TEST(disaster, s7_old_hellos_block_no_write)
{
    expect_failure_without("old-hellos", "blocks the writes");
}

TEST(disaster, s8_the_seed_syncs_from_its_first_write)
{
    expect_failure_without("synced", "which the new cluster has acknowledged");
}

TEST(disaster, s9_sequences_leap)
{
    expect_failure_without("sequences", "two clusters issue");
}

TEST(disaster, s10_an_old_node_that_meets_the_successor_is_fenced)
{
    expect_failure_without("fence", "has met the new cluster");
}

TEST(disaster, s11_a_node_that_answers_is_not_lost)
{
    expect_failure_without("answers", "a healthy cluster that could be reached");
}

TEST(disaster, s12_the_survivors_leave_before_the_copy)
{
    expect_failure_without("hold", "acknowledged during the recovery");
}

TEST(disaster, s13_a_hold_outlasts_a_restart)
{
    expect_failure_without("hold-stored", "acknowledged during the recovery");
}

TEST(disaster, s14_no_hold_ends_while_a_survivor_may_copy)
{
    expect_failure_without("cancel", "acknowledged during the recovery");
}

TEST(disaster, s15_empty_nodes_that_hear_a_survivor_found_nothing)
{
    expect_failure_without("no-founding", "has founded a second cluster");
}

TEST(disaster, s16_a_cluster_at_the_old_addresses_blocks_no_write)
{
    expect_failure_without("strangers", "blocks the writes");
}
