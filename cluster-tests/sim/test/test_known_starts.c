/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes that have not met for a long time know each other's starts from the log alone. */
#include "sim/test/change_case.h"

/* Checkpoints, each of which is a start. A node keeps fewer than APART after a confirmed one. */
enum { UNCONFIRMED = 5, APART = 40, FORGOTTEN = 70 };

static void make_checkpoints(struct world *w, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        struct ask a = {.request = {.done = on_answer}};
        member_checkpoint(member_that_leads(w), &a.request);
        world_run_for(w, WORLD_SECOND);
        REQUIRE(a.done);
        EXPECT_OK(a.code);
    }
}

static void give_lead(struct world *w, const struct node *to)
{
    struct ask a = {.request = {.done = on_answer}};
    if (leader_of(w) != to) {
        member_transfer(member_that_leads(w), to->name, &a.request);
        world_run_for(w, 2 * WORLD_SECOND);
    }
    REQUIRE(leader_of(w) == to);
}

/* Its answers are lost, so it stores starts that no other node knows it to have. */
TEST(known_starts, a_node_returns_with_starts_that_it_has_not_confirmed)
{
    struct world *w = world_create(&(struct world_options){.seed = 1, .calm = true});
    struct node *third = &w->nodes[2];
    world_run_for(w, 4 * WORLD_SECOND);
    give_lead(w, &w->nodes[0]);
    fake_net_set_options(w->net,
                         &(struct fake_net_options){.fifo = true,
                                                    .delay_min_us = 200,
                                                    .delay_max_us = 400,
                                                    .connect_timeout_us = WORLD_SECOND,
                                                    .break_us = (UNCONFIRMED + 2) * WORLD_SECOND});
    fake_net_block(w->net, third->number, 0, true, w->now_us);
    fake_net_block(w->net, third->number, 1, true, w->now_us);
    make_checkpoints(w, UNCONFIRMED);
    node_crash(third, true);
    make_checkpoints(w, FORGOTTEN);
    fake_net_heal(w->net, w->now_us);
    uint64_t index = member_applied_index(member_that_leads(w));
    node_start(third);
    world_run_for(w, 10 * WORLD_SECOND);
    EXPECT(member_applied_index(third->member) >= index);
    world_destroy(w);
}

/* The first node no longer keeps the nonce of its start that the third one has from the log. The
 * second one can tell that a newer start. */
TEST(known_starts, a_node_that_the_leader_can_prove_no_start_to_is_fed_by_another)
{
    struct world *w = world_create(&(struct world_options){.seed = 1, .calm = true});
    struct node *first = &w->nodes[0];
    struct node *third = &w->nodes[2];
    world_run_for(w, 4 * WORLD_SECOND);
    give_lead(w, &w->nodes[1]);
    fake_net_block(w->net, first->number, third->number, true, w->now_us);
    fake_net_block(w->net, third->number, first->number, true, w->now_us);
    world_run_for(w, 10 * WORLD_SECOND);
    make_checkpoints(w, APART);
    node_crash(third, false);
    make_checkpoints(w, FORGOTTEN);
    give_lead(w, first);
    fake_net_heal(w->net, w->now_us);
    uint64_t index = member_applied_index(first->member);
    node_start(third);
    world_run_for(w, 30 * WORLD_SECOND);
    EXPECT(member_applied_index(third->member) > index);
    give_lead(w, first); /* it is known again */
    make_checkpoints(w, 1);
    EXPECT_UINT(member_applied_index(third->member), member_applied_index(first->member));
    world_destroy(w);
}
