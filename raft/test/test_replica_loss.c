/* SPDX-License-Identifier: Apache-2.0 */
/* A replica among nodes that have lost entries: rules A11, A12 and A13. */
#include "raft/test/single.h"
#include "testkit/test.h"

static bool grants_vote(struct single *s, uint64_t last_term, uint64_t last_index)
{
    const struct raft_request_vote request = {
        .term = single_status(s).term + 1,
        .candidate_id = 2,
        .last_log_index = last_index,
        .last_log_term = last_term,
    };
    single_forget(s);
    EXPECT_OK(single_request_vote(s, 2, &request));
    struct single_sent reply = single_sent(s, 2, RAFT_REQUEST_VOTE_RESULT, 0);
    return reply.found && reply.packet.core.request_vote_result.vote_granted;
}

static void set_floor(struct single *s, struct replica_floor floor)
{
    struct event event = {.type = EVENT_FLOOR, .floor = floor};
    EXPECT_OK(single_step(s, &event));
}

/* Node 2 grants whatever it is asked for. */
static bool wins_election(struct single *s)
{
    single_wait(s);
    EXPECT_OK(single_vote(s, 2, single_status(s).term + 1, true, true));
    EXPECT_OK(single_vote(s, 2, single_status(s).term, true, false));
    return single_status(s).role == REPLICA_LEADER;
}

TEST(replica_loss, a_vote_goes_only_to_a_log_that_reaches_the_floor)
{
    struct single s;
    single_open(&s, &(struct single_options){.term = 3, .count = 9, .floor = {.closed = true}});
    EXPECT(!grants_vote(&s, 3, 99));
    set_floor(&s, (struct replica_floor){.term = 2, .index = 20});
    EXPECT(!grants_vote(&s, 2, 19));
    EXPECT(!grants_vote(&s, 1, 99));
    EXPECT(grants_vote(&s, 2, 20));
    EXPECT(grants_vote(&s, 3, 11));
    single_close(&s);
}

TEST(replica_loss, a_node_below_its_floor_wins_no_election_and_keeps_its_term)
{
    struct single s;
    single_open(&s, &(struct single_options){.count = 9, .floor = {.term = 1, .index = 11}});
    EXPECT(!wins_election(&s));
    EXPECT_UINT(single_status(&s).term, 1);
    set_floor(&s, (struct replica_floor){.term = 1, .index = 10});
    EXPECT(wins_election(&s));
    single_close(&s);
}

TEST(replica_loss, a_node_below_its_floor_votes_for_another_once_its_leader_is_silent)
{
    struct single s;
    single_open(&s, &(struct single_options){.count = 9, .floor = {.term = 1, .index = 11}});
    EXPECT_OK(single_heartbeat(&s, 3, 1, 10, 1, 0));
    struct event gone = {.type = EVENT_LEADER_GONE};
    EXPECT_OK(single_step(&s, &gone));
    EXPECT_UINT(single_status(&s).term, 1);
    single_wait(&s);
    EXPECT(grants_vote(&s, 1, 11));
    single_close(&s);
}

static void expect_contradiction(struct single *s, uint64_t index)
{
    REQUIRE_UINT(single_count(s, ACTION_STOP), 1);
    const struct action *stop = single_action(s, ACTION_STOP, 0);
    EXPECT_UINT(stop->id, 2);
    EXPECT_UINT(stop->index, index);
    EXPECT_UINT(stop->term, 2);
    EXPECT_UINT(single_count(s, ACTION_APPEND) + single_count(s, ACTION_INSTALL), 0);
    single_close(s);
}

TEST(replica_loss, another_term_at_an_index_committed_before_the_start_is_a_contradiction)
{
    static const uint64_t terms[] = {1, 2};
    const struct single_options options = {.count = 9, .commit_stated = 8};
    struct single s;
    single_open(&s, &options);
    (void)single_heartbeat(&s, 2, 2, 8, 2, 0);
    expect_contradiction(&s, 8);

    single_open(&s, &options);
    (void)single_append(
        &s, 2,
        &(struct single_append){.term = 2, .prev = 6, .prev_term = 1, .terms = terms, .count = 2});
    expect_contradiction(&s, 8);

    single_open(&s, &options);
    (void)single_install(&s, 2, 2, 7, 2, "vvv");
    expect_contradiction(&s, 7);
}

TEST(replica_loss, an_entry_above_the_commit_index_is_replaced_as_usual)
{
    static const uint64_t terms[] = {2};
    struct single s;
    single_open(&s, &(struct single_options){.count = 9, .commit_stated = 8});
    EXPECT_OK(single_append(
        &s, 2,
        &(struct single_append){.term = 2, .prev = 8, .prev_term = 1, .terms = terms, .count = 1}));
    EXPECT_UINT(single_count(&s, ACTION_STOP), 0);
    EXPECT_UINT(single_status(&s).last_index, 9);
    EXPECT(single_status(&s).commit_index < 8);
    single_close(&s);
}

/* Node 2 acknowledges everything, and later rejects the entry 'above' its last one. */
static bool steps_down(bool new_link, uint64_t above)
{
    struct single s;
    single_open(&s, &(struct single_options){.count = 9});
    single_lead(&s);
    single_acknowledge(&s, 2);
    struct replica_status before = single_status(&s);
    struct event linked = {.type = EVENT_PEER_LINKED, .id = new_link ? 2 : 3};
    EXPECT_OK(single_step(&s, &linked));
    EXPECT_OK(single_submit(&s, 1, 10));
    EXPECT_OK(single_result(&s, 2, before.term, before.last_index + above, before.last_index - 3));
    bool down = single_status(&s).role != REPLICA_LEADER;
    EXPECT_UINT(single_status(&s).term, before.term + (down ? 1 : 0));
    EXPECT_UINT(single_count(&s, ACTION_PEER_LOST), down ? 1 : 0);
    single_close(&s);
    return down;
}

TEST(replica_loss, a_leader_begins_a_new_term_only_for_a_peer_that_came_back_with_less)
{
    EXPECT(steps_down(true, 0));
    EXPECT(!steps_down(false, 0)); /* a late rejection */
    EXPECT(!steps_down(true, 1));  /* a restart that lost nothing */
}

TEST(replica_loss, a_link_to_nobody_is_refused)
{
    struct single s;
    single_open(&s, &(struct single_options){.count = 1});
    EXPECT_ERR(single_step(&s, &(struct event){.type = EVENT_PEER_LINKED}), ERR_INVALID);
    single_close(&s);
}
