/* SPDX-License-Identifier: Apache-2.0 */
/* Safety rules that random faults show to be needed: a seed fails without the rule and passes with
 * it. test_safety_rules.c has the scripted scenes. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/member/member_weaken.h"
#include "node/test/weaken_skip.h"
#include "sim/test/child_run.h"

static void play(const struct world_options *options)
{
    struct world *w = world_create(options);
    world_run(w);
    world_destroy(w);
}

/* One of 'count' seeds must see the violation that 'says' names, and the same seed
 * holds with the rule; it is quick while the first one does. (That a cluster stands
 * still is no violation.) */
static void expect_needed_in(void (*scene)(const struct world_options *), unsigned rule,
                             uint64_t first, uint64_t count, const char *says)
{
    char text[TEXT_SIZE];
    for (uint64_t seed = first; seed < first + count; seed++) {
        struct world_options options = {.seed = seed, .weaken = rule};
        if (dies(scene, &options, text) && strstr(text, says) != NULL) {
            (void)printf("(%.*s) ", (int)strcspn(text, "\n"), text);
            options.weaken = 0;
            EXPECT(!dies(scene, &options, text));
            return;
        }
    }
    test_context("no seed from %" PRIu64 " to %" PRIu64 " needs the rule", first,
                 first + count - 1);
    EXPECT(false);
}

static void expect_needed(unsigned rule, uint64_t first, uint64_t count, const char *says)
{
    expect_needed_in(play, rule, first, count, says);
}

TEST(safety_seeds, b1_entries_are_synced_before_they_are_acknowledged)
{
    if (weaken_skip()) {
        return;
    }
    expect_needed(WEAKEN_APPENDS, 14, 30, "applied entry");
}

TEST(safety_seeds, d1_a_start_applies_only_what_is_known_as_committed)
{
    if (weaken_skip()) {
        return;
    }
    expect_needed(WEAKEN_APPLY, 11, 30, "applied entry");
}

TEST(safety_seeds, d2_the_local_wal_of_level_byrl_holds_no_data)
{
    if (weaken_skip()) {
        return;
    }
    expect_needed(WEAKEN_COPIES, 8, 30, "the local WAL holds a write");
}

TEST(safety_seeds, e1_a_checkpoint_holds_the_sessions_too)
{
    if (weaken_skip()) {
        return;
    }
    expect_needed(WEAKEN_SESSIONS, 7, 30, "stale read");
}

TEST(safety_seeds, e2_a_slow_node_skips_no_checkpoint)
{
    if (weaken_skip()) {
        return;
    }
    expect_needed(WEAKEN_CHECKPOINTS, 1, 30, "has another checkpoint");
}

TEST(safety_seeds, e3_a_log_is_cut_only_where_a_majority_has_a_checkpoint)
{
    if (weaken_skip()) {
        return;
    }
    expect_needed(WEAKEN_CUTS, 1, 10, "has cut its log");
}

/* Some messages take longer than a client waits, so a first attempt arrives after its retry. */
static void play_late_messages(const struct world_options *options)
{
    struct world_options calm = *options;
    calm.calm = true;
    struct world *w = world_create(&calm);
    world_run_for(w, 4 * WORLD_SECOND);
    fake_net_set_options(w->net, &(struct fake_net_options){.delay_min_us = 100,
                                                            .delay_max_us = 500,
                                                            .slow_max_us = 4 * WORLD_SECOND,
                                                            .slow_per_million = 20000,
                                                            .connect_timeout_us = WORLD_SECOND,
                                                            .break_us = 10 * WORLD_SECOND});
    w->end_us += 20 * WORLD_SECOND;
    world_run_for(w, 20 * WORLD_SECOND);
    world_destroy(w);
}

TEST(safety_seeds, w1_a_request_that_comes_again_takes_effect_once)
{
    expect_needed_in(play_late_messages, WORLD_WEAKEN_ANSWERS, 1, 30, "register");
}

TEST(safety_seeds, w2_a_large_change_takes_effect_wholly_or_not_at_all)
{
    expect_needed(WORLD_WEAKEN_CHANGES, 1, 10, "rows that write");
}
