/* SPDX-License-Identifier: Apache-2.0 */
/* What people are told while too few voters are there. */
#include "sim/test/change_case.h"

static struct world *open_world(void)
{
    struct world *w = world_create(&(struct world_options){.seed = 1, .calm = true});
    world_run_for(w, 4 * WORLD_SECOND);
    REQUIRE(leader_of(w) != NULL);
    return w;
}

TEST(majority, who_is_left_alone_says_how_many_are_missing)
{
    struct world *w = open_world();
    struct ask a[3] = {0};
    node_crash(&w->nodes[1], false);
    node_crash(&w->nodes[2], false);
    world_run_for(w, 5 * WORLD_SECOND);
    struct member *left = w->nodes[0].member;
    EXPECT_STR(member_status(left).message,
               "no leader is known: 1 of 3 voters connected, 2 needed");
    struct member_change_request wish = {.change = MEMBER_REMOVE, .name = w->nodes[1].name};
    for (size_t i = 0; i < 3; i++) {
        a[i].request.done = on_answer;
    }
    member_change(left, &wish, &a[0].request);
    member_transfer(left, "", &a[1].request);
    member_checkpoint(left, &a[2].request);
    for (size_t i = 0; i < 3; i++) {
        EXPECT(a[i].done);
        EXPECT_CONTAINS(a[i].text, "no leader is known");
    }
    node_start(&w->nodes[1]);
    world_run_for(w, 5 * WORLD_SECOND);
    EXPECT_STR(member_status(left).message, "");
    world_destroy(w);
}

TEST(majority, a_node_that_was_removed_while_it_runs_suspects_that)
{
    struct world *w = open_world();
    struct node *removed = &w->nodes[leader_of(w) == &w->nodes[0] ? 1 : 0];
    struct ask a;
    change(w, MEMBER_REMOVE, removed, &a);
    world_run_for(w, 15 * WORLD_SECOND);
    EXPECT_CONTAINS(member_status(removed->member).message, "this node may have been removed");
    world_destroy(w);
}

/* A client over HTTP gives no deadline. */
TEST(majority, what_no_majority_confirms_is_answered)
{
    struct world *w = open_world();
    struct ask write = {.request = {.done = on_answer}};
    struct ask read = {.request = {.done = on_answer}};
    const struct node *leader = leader_of(w);
    for (size_t i = 0; i < 3; i++) {
        if (&w->nodes[i] != leader) {
            node_crash(&w->nodes[i], false);
        }
    }
    member_propose(leader->member, &(struct command){.kind = COMMAND_OPEN_SESSION}, &write.request);
    member_read(leader->member, false, 0, &read.request);
    world_run_for(w, 20 * WORLD_SECOND);
    EXPECT(write.done);
    EXPECT_ERR(write.code, ERR_UNKNOWN_OUTCOME);
    EXPECT(read.done);
    EXPECT_ERR(read.code, ERR_UNAVAILABLE);
    world_destroy(w);
}
