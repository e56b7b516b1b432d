/* SPDX-License-Identifier: Apache-2.0 */
/* The leader is killed while clients write, or finds no more memory: another one leads
 * at once, and no acknowledged row is lost. */
#include <inttypes.h>
#include <stdio.h>

#include "cluster-tests/driver/load.h"
#include "testkit/test.h"

enum { ROUNDS = 100, ACKS_BEFORE_MAX = 300, ACKS_AFTER = 50, GAP_LIMIT_MS = 5000 };

static uint64_t one_round(struct cluster *c, struct load *l)
{
    load_run(l, 1 + random_below(cluster_random(c), ACKS_BEFORE_MAX));
    size_t leader = cluster_wait_leader(c);
    load_gap_begin(l);
    cluster_kill(c, leader);
    load_run(l, ACKS_AFTER);
    uint64_t gap_ms = load_gap_end(l);
    cluster_start(c, leader, NULL);
    (void)cluster_wait_healthy(c);
    return gap_ms;
}

TEST(failover, a_killed_leader_is_replaced_and_nothing_acknowledged_is_lost)
{
    struct cluster *c = NULL;
    struct load *l = load_open_three("failover", &c);
    unsigned rounds = cluster_rounds(ROUNDS);
    for (unsigned i = 0; i < rounds; i++) {
        uint64_t gap_ms = one_round(c, l);
        (void)printf("round %u: no write for %" PRIu64 " ms\n", i + 1, gap_ms);
    }
    load_expect_gaps(l, "leader killed", GAP_LIMIT_MS);
    EXPECT(load_reads(l) > 0);
    load_close_checked(l, "leader killed");
}

/* An allocation that fails stops the process, whichever it is, and the others carry on
 * (docs/decisions/0003-memory-is-never-refused.md). */
TEST(failover, a_node_without_memory_stops_says_so_and_comes_back)
{
    enum { ROUNDS_WITHOUT = 20 };
    /* A sanitizer needs memory of its own, and ends first. */
    unsigned rounds = TEST_SANITIZED ? 0 : cluster_rounds(ROUNDS_WITHOUT);
    struct cluster_options options = {.name = "memory", .founders = 3, .faulty = true};
    struct load_options load = {.reads = true};
    struct cluster *c = NULL;
    struct load *l = load_open(&options, &load, &c);
    load_run(l, ACKS_AFTER);
    for (unsigned i = 0; i < rounds; i++) {
        load_run(l, 1 + random_below(cluster_random(c), ACKS_BEFORE_MAX));
        size_t node = (cluster_wait_healthy(c) + i % 2) % cluster_size(c); /* the leader first */
        load_gap_begin(l);
        cluster_take_memory(c, node);
        cluster_wait_abort(c, node);
        EXPECT(cluster_said(c, node, "out of memory: "));
        load_run(l, ACKS_AFTER);
        (void)load_gap_end(l);
        cluster_start(c, node, NULL);
        (void)cluster_wait_healthy(c);
    }
    load_close_checked(l, "no memory");
}
