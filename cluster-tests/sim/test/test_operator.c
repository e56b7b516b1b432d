/* SPDX-License-Identifier: Apache-2.0 */
/* Without each rule against an operator's mistakes, some seed fails in the stated way. sim.operator
 * plays the seeds with all rules. */
#include <inttypes.h>

#include "node/test/weaken_skip.h"
#include "sim/operator.h"
#include "sim/test/child_run.h"

static void play_operator(const struct world_options *o)
{
    struct operator_counts counts = {0};
    operator_play(o, &counts);
}

static void expect_operator_failure(struct world_options o, const char *failure)
{
    enum { SEEDS_MAX = 100 };
    if (weaken_skip()) {
        return;
    }
    char text[TEXT_SIZE] = "";
    for (o.seed = 1; o.seed <= SEEDS_MAX; o.seed++) {
        if (dies(play_operator, &o, text) && strstr(text, failure) != NULL) {
            break;
        }
    }
    EXPECT_CONTAINS(text, failure);
    test_context("seed %" PRIu64 " with the rule", o.seed);
    EXPECT(!dies(play_operator, &(struct world_options){.seed = o.seed}, text));
}

static struct world_options without(const char *rule)
{
    return (struct world_options){.weaken_history = operator_weaken_named(rule)};
}

TEST(operator, b7_a_node_alone_needs_a_majority_of_its_peers)
{
    expect_operator_failure(without("peer-majority"), "without the acknowledged row");
}

TEST(operator, b8_another_history_stops_a_node_alone)
{
    expect_operator_failure(without("disputes"), "without the acknowledged row");
}

TEST(operator, b8_a_node_that_only_asks_stops_nobody)
{
    expect_operator_failure(without("askers"), "refuses needlessly");
}

TEST(operator, b7_a_node_without_peers_listens_first)
{
    expect_operator_failure(without("listens"), "without the acknowledged row");
}

TEST(operator, b9_a_node_with_a_new_address_asks_the_old_one)
{
    expect_operator_failure(without("copy-asks"), "a copy has evicted");
}
