/* SPDX-License-Identifier: Apache-2.0 */
/* How long a cluster cannot commit after it has lost its leader, in virtual time (rule I). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "raft/test/cluster.h"
#include "raft/test/single.h"
#include "testkit/test.h"

enum { SEEDS = TEST_SANITIZED ? 20 : 200 };
enum { LIMIT_MS = 10000, ELECTION_MS = 500, NOTICE_MS_MAX = 20, SYNC_MS_MAX = 10 };

struct loss {
    size_t voters;
    bool dead;       /* the followers are told so; else the leader is only silent */
    bool uneven;     /* the leader's last entry reaches only some followers */
    bool collide;    /* the second voter is told a turn earlier, so that two campaign at once */
    bool near;       /* the nodes share a machine, and are told within a few milliseconds */
    unsigned rounds; /* leaders that are lost one after the other; 0: one */
};

static void write_for_a_while(struct cluster *c, uint64_t leader, const struct loss *loss)
{
    struct random *random = cluster_random(c);
    cluster_run(c, 300);
    EXPECT_OK(cluster_submit(c, leader, 1, 8));
    cluster_run(c, random_below(random, 120));
    for (uint64_t id = 1; id <= loss->voters && loss->uneven; id++) {
        if (id != leader && random_chance(random, 1, 2)) {
            cluster_cut(c, leader, id, true);
        }
    }
    if (loss->uneven) {
        EXPECT_OK(cluster_submit(c, leader, 1, 8));
        cluster_run(c, 3);
    }
}

static bool has_ready_leader(struct cluster *c)
{
    uint64_t id = cluster_leader(c);
    return id != 0 && replica_status(cluster_node(c, id)->replica).leader_ready;
}

/* Milliseconds from the leader's end until its successor has committed an entry. */
static uint64_t lose_leader(struct cluster *c, uint64_t leader, const struct loss *loss)
{
    uint64_t notice_ms[CLUSTER_NODES_MAX + 1] = {0};
    uint64_t first = leader == 1 ? 2 : 1;
    for (uint64_t id = 1; id <= loss->voters; id++) {
        notice_ms[id] = loss->collide
                            ? 3 + (id == first ? 50 : 0)
                            : 3 + random_below(cluster_random(c), loss->near ? 5 : NOTICE_MS_MAX);
    }
    cluster_crash(c, leader, false);
    uint64_t ms = 0;
    for (; ms < LIMIT_MS && !has_ready_leader(c); ms++) {
        for (uint64_t id = 1; id <= loss->voters && loss->dead; id++) {
            if (id != leader && notice_ms[id] == ms) {
                (void)cluster_gone(c, id, leader); /* refused once the next term has begun */
            }
        }
        cluster_run(c, 1);
    }
    return ms;
}

static uint64_t longest_gap(uint64_t seed, const struct loss *loss)
{
    struct cluster *c =
        cluster_open(&(struct cluster_options){.seed = seed,
                                               .nodes = loss->voters,
                                               .voters = loss->voters,
                                               .net_min_ms = 1,
                                               .net_max_ms = loss->near ? 1 : 2,
                                               .disk_min_ms = 1,
                                               .disk_max_ms = loss->near ? 2 : SYNC_MS_MAX});
    uint64_t longest = 0;
    for (unsigned i = 0; i == 0 || i < loss->rounds; i++) {
        uint64_t leader = cluster_run_to_leader(c, LIMIT_MS);
        write_for_a_while(c, leader, loss);
        uint64_t ms = lose_leader(c, leader, loss);
        longest = ms > longest ? ms : longest;
        cluster_heal(c);
        cluster_start(c, leader);
    }
    cluster_run(c, 1000);
    cluster_check_equal(c);
    cluster_close(c);
    return longest;
}

static int compare_gaps(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static void expect_gaps(struct loss loss, uint64_t median_max_ms, uint64_t max_ms)
{
    uint64_t gaps[SEEDS];
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        test_context("%zu voters, seed %" PRIu64, loss.voters, seed);
        gaps[seed - 1] = longest_gap(seed, &loss);
        EXPECT(gaps[seed - 1] <= max_ms);
    }
    qsort(gaps, SEEDS, sizeof gaps[0], compare_gaps);
    (void)printf("(%zu voters: median %" PRIu64 ", longest %" PRIu64 " ms) ", loss.voters,
                 gaps[SEEDS / 2], gaps[SEEDS - 1]);
    EXPECT(gaps[SEEDS / 2] <= median_max_ms);
}

TEST(replica_succession, a_dead_leader_is_replaced_at_once)
{
    expect_gaps((struct loss){.voters = 3, .dead = true}, 60, 200);
    expect_gaps((struct loss){.voters = 5, .dead = true}, 60, 250);
}

TEST(replica_succession, a_first_candidate_with_a_short_log_costs_no_timeout)
{
    expect_gaps((struct loss){.voters = 3, .dead = true, .uneven = true}, 60, 100);
    expect_gaps((struct loss){.voters = 5, .dead = true, .uneven = true}, 150, 300);
}

TEST(replica_succession, a_split_vote_costs_no_timeout)
{
    expect_gaps((struct loss){.voters = 3, .dead = true, .collide = true}, 110, 130);
    expect_gaps((struct loss){.voters = 3, .dead = true, .collide = true, .uneven = true}, 110,
                130);
}

TEST(replica_succession, leaders_that_die_in_quick_succession_cost_no_timeout)
{
    expect_gaps((struct loss){.voters = 3, .dead = true, .uneven = true, .rounds = 5}, 200, 250);
}

/* After a lost election, the first voter begins with a pre-vote. The second may not know of the
 * death yet. */
TEST(replica_succession, near_nodes_replace_a_dead_leader_without_waiting_for_a_turn)
{
    expect_gaps((struct loss){.voters = 3, .dead = true, .uneven = true, .near = true, .rounds = 8},
                35, 40);
}

TEST(replica_succession, a_silent_leader_costs_little_more_than_one_timeout)
{
    expect_gaps((struct loss){.voters = 3}, 600, 750);
    expect_gaps((struct loss){.voters = 3, .uneven = true}, 620, 750);
    expect_gaps((struct loss){.voters = 5, .uneven = true}, 620, 850);
}

/* The third node still hears the leader, so no majority agrees to an election. */
TEST(replica_succession, a_follower_that_alone_misses_the_leader_does_not_depose_it)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct cluster *c = cluster_open(&(struct cluster_options){
            .seed = seed, .nodes = 3, .voters = 3, .net_min_ms = 1, .net_max_ms = 2});
        uint64_t leader = cluster_run_to_leader(c, LIMIT_MS);
        cluster_run(c, 200);
        uint64_t elections = cluster_totals(c)->elections;
        cluster_cut(c, leader, (leader + seed % 2) % 3 + 1, true);
        cluster_run(c, 5000);
        EXPECT_UINT(cluster_totals(c)->elections, elections);
        EXPECT_UINT(cluster_leader(c), leader);
        cluster_close(c);
    }
}

static bool grants_pre_vote(struct single *s, uint64_t last_index)
{
    const struct raft_request_vote request = {.term = 2,
                                              .candidate_id = 3,
                                              .last_log_index = last_index,
                                              .last_log_term = 1,
                                              .pre_vote = true};
    single_forget(s);
    EXPECT_OK(single_request_vote(s, 3, &request));
    struct single_sent reply = single_sent(s, 3, RAFT_REQUEST_VOTE_RESULT, 0);
    return reply.found && reply.packet.core.request_vote_result.vote_granted;
}

TEST(replica_succession, a_follower_is_loyal_for_exactly_one_timeout)
{
    struct single s;
    single_open(&s, &(struct single_options){.count = 3});
    EXPECT_OK(single_heartbeat(&s, 2, 1, 4, 1, 1));
    s.now_ms += ELECTION_MS - 1;
    EXPECT(!grants_pre_vote(&s, 4));
    s.now_ms += 1;
    EXPECT(grants_pre_vote(&s, 4));
    EXPECT(!grants_pre_vote(&s, 3));
    single_close(&s);
}

TEST(replica_succession, worse_candidates_cause_only_a_few_early_elections)
{
    struct single s;
    size_t elections = 0;
    single_open(&s, &(struct single_options){.count = 3});
    EXPECT_OK(single_heartbeat(&s, 2, 1, 4, 1, 1));
    s.now_ms += ELECTION_MS;
    for (unsigned i = 0; i < 20; i++) {
        EXPECT(!grants_pre_vote(&s, 3));
        elections += single_sent_count(&s, 3, RAFT_REQUEST_VOTE);
    }
    EXPECT_UINT(elections, 4);
    single_close(&s);
}

/* --- a shunned node (rule H4) --- */

/* Node 1 has the first turn after its leader, node 2, and node 3 grants every vote. Returns how
 * long it takes to lead. */
static uint64_t time_to_lead(bool is_shunned, bool is_chosen)
{
    struct single s;
    single_open(&s, &(struct single_options){.term = 2, .count = 3});
    EXPECT_OK(single_step(&s, &(struct event){.type = EVENT_SHUN, .is_shunned = is_shunned}));
    EXPECT_OK(single_heartbeat(&s, 2, 2, 4, 1, 4));
    uint64_t since_ms = s.now_ms;
    if (is_chosen) {
        struct raft_packet p = {.kind = RAFT_MESSAGE_CORE,
                                .core = {.type = RAFT_TIMEOUT_NOW, .server_id = 1}};
        p.core.timeout_now =
            (struct raft_timeout_now){.term = 2, .last_log_index = 4, .last_log_term = 1};
        EXPECT_OK(single_packet(&s, 2, &p));
    }
    while (single_status(&s).role != REPLICA_LEADER && s.now_ms < since_ms + LIMIT_MS) {
        struct single_sent asked = single_sent(&s, 3, RAFT_REQUEST_VOTE, 0);
        single_forget(&s);
        if (asked.found) {
            const struct raft_request_vote *v = &asked.packet.core.request_vote;
            EXPECT_OK(single_vote(&s, 3, v->term, true, v->pre_vote));
        } else {
            single_wait(&s);
        }
    }
    uint64_t ms = s.now_ms - since_ms;
    single_close(&s);
    return ms;
}

TEST(replica_succession, a_shunned_node_campaigns_only_after_three_election_timeouts)
{
    EXPECT(time_to_lead(false, false) < 2 * ELECTION_MS);
    EXPECT(time_to_lead(true, false) >= 3 * ELECTION_MS);
    EXPECT(time_to_lead(true, false) <= 5 * ELECTION_MS);
}

TEST(replica_succession, a_shunned_node_accepts_a_transfer)
{
    EXPECT_UINT(time_to_lead(true, true), 0);
}
