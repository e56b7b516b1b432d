/* SPDX-License-Identifier: Apache-2.0 */
/* A backup copies the checkpoint that it has requested, so that one must cover every earlier
 * commit. In each scene, the node that is asked has older checkpoints still to write. */
#include "node/member/checkpoint/member_checkpoint.h"
#include "sim/sickness.h"
#include "sim/test/scene_case.h"
#include "testkit/test.h"

enum { SEEDS = TEST_SANITIZED ? 1 : 4, BACKLOG = 3 };

struct ask {
    struct member_request request; /* must be the first member */
    bool done;
    enum err_code code;
    uint64_t index;
};

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct ask *a = (struct ask *)r;
    a->done = true;
    a->code = reply->code;
    a->index = reply->index;
}

static void await(struct world *w, const struct ask *a)
{
    for (uint64_t since_us = w->now_us; !a->done;) {
        run_step(w, since_us, WORLD_MS);
    }
}

static bool leads(const struct node *n)
{
    return member_status(n->member).replica.leader_ready;
}

/* Returns the index of the last one. */
static uint64_t make_checkpoints(struct node *n)
{
    for (unsigned i = 0; i < BACKLOG; i++) {
        struct ask a = {.request.done = on_answer};
        member_checkpoint(n->member, &a.request);
        await(n->world, &a);
        CHECK(a.code == ERR_OK);
    }
    return member_status(n->member).checkpoint_index;
}

static struct world *open_idle(uint64_t seed)
{
    test_context("seed %u", (unsigned)seed);
    struct world *w = open_scene(&(struct world_options){.versions = WORLD_NEWEST, .seed = seed});
    stop_clients(w);
    wait_for_rest(w);
    return w;
}

TEST(checkpoint_requests, a_new_leader_covers_what_it_has_not_applied_yet)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *w = open_idle(seed);
        struct node *others[2];
        struct node *first = wait_for_leader(w, others);
        struct node *slow = others[0];
        slow->lane_free_us[LANE_POOL] = UINT64_MAX;
        uint64_t committed = make_checkpoints(first);
        struct ask transfer = {.request.done = on_answer};
        member_transfer(first->member, slow->name, &transfer.request);
        for (uint64_t since_us = w->now_us; !transfer.done || !leads(slow);) {
            run_step(w, since_us, WORLD_MS);
        }
        EXPECT(member_applied_index(slow->member) + 1 < committed);

        struct ask a = {.request.done = on_answer};
        member_checkpoint(slow->member, &a.request);
        sickness_heal(w);
        await(w, &a);
        EXPECT_OK(a.code);
        EXPECT(a.index >= committed);
        world_destroy(w);
    }
}

TEST(checkpoint_requests, a_deposed_leader_offers_no_checkpoint_of_its_successor)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *w = open_idle(seed);
        struct node *others[2];
        struct node *first = wait_for_leader(w, others);
        struct ask earlier = {.request.done = on_answer};
        first->lane_free_us[LANE_POOL] = UINT64_MAX;
        member_checkpoint(first->member, &earlier.request);
        uint64_t since_us = w->now_us;
        while (!member_checkpoint_is_running(first->member)) {
            run_step(w, since_us, WORLD_MS);
        }
        pause_node(first, true);
        while (!leads(others[0]) && !leads(others[1])) {
            run_step(w, since_us, WORLD_MS);
        }
        uint64_t committed = make_checkpoints(others[leads(others[0]) ? 0 : 1]);

        struct ask a = {.request.done = on_answer};
        pause_node(first, false);
        member_checkpoint(first->member, &a.request);
        EXPECT(!a.done);
        while (member_status(first->member).replica.commit_index < committed) {
            run_step(w, since_us, WORLD_MS);
        }
        sickness_heal(w);
        await(w, &a);
        EXPECT_ERR(a.code, ERR_UNAVAILABLE);
        world_destroy(w);
    }
}
