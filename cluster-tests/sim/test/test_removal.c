/* SPDX-License-Identifier: Apache-2.0 */
/* A removed node that keeps running stays out until its connection to the leader breaks. */
#include "node/member/member_peer.h"
#include "sim/test/change_case.h"
#include "sim/test/scene_case.h"

struct removal {
    struct world *world;
    size_t leader, removed, other;
    uint64_t id; /* of the removed node */
};

static bool is_formed(const struct world *w)
{
    return leader_of(w) != NULL && member_status(member_that_leads(w)).formed;
}

/* Removes a follower 'delay_us' after the cluster has formed. */
static struct removal remove_follower(uint64_t seed, uint64_t delay_us)
{
    struct world *w = world_create(&(struct world_options){.seed = seed, .calm = true});
    while (!is_formed(w)) {
        CHECK(w->now_us < LIMIT_S * WORLD_SECOND);
        world_run_for(w, WORLD_MS);
    }
    world_run_for(w, delay_us);
    struct removal r = {.world = w, .leader = leader_of(w)->number};
    r.removed = (r.leader + 1 + seed % 2) % 3;
    r.other = 3 - r.leader - r.removed;
    r.id = member_status(w->nodes[r.removed].member).directory_id;
    struct ask a;
    change(w, MEMBER_REMOVE, &w->nodes[r.removed], &a);
    for (unsigned i = 0; i < 1000 * LIMIT_S && !a.done; i++) {
        world_run_for(w, WORLD_MS);
    }
    CHECK(a.done);
    CHECK(a.code == ERR_OK);
    return r;
}

/* After more time than a repeated hello or a new connection takes. */
static bool keeps_its_id(const struct removal *r)
{
    world_run_for(r->world, 5 * WORLD_SECOND);
    const struct member *m = r->world->nodes[r->removed].member;
    return m != NULL && member_status(m).directory_id == r->id;
}

TEST(removal, a_node_that_is_removed_as_soon_as_the_cluster_has_formed_stays_out)
{
    for (uint64_t seed = 1; seed <= 12; seed++) {
        test_context("seed %u", (unsigned)seed);
        struct removal r = remove_follower(seed, 0);
        EXPECT(keeps_its_id(&r));
        EXPECT_UINT(member_configuration(member_that_leads(r.world))->count, 2);
        world_destroy(r.world);
    }
}

/* A node repeats a hello that came too early, and sends a new one after each checkpoint. */
TEST(removal, a_hello_on_an_open_connection_does_not_make_a_removed_node_rejoin)
{
    struct removal r = remove_follower(1, 3 * WORLD_SECOND);
    world_run_for(r.world, WORLD_SECOND);
    member_hello_changed(r.world->nodes[r.removed].member);
    EXPECT(keeps_its_id(&r));
    world_destroy(r.world);
}

/* Just after a start, two followers may not have found each other yet. */
TEST(removal, a_removed_node_rejoins_only_when_its_connection_to_the_leader_breaks)
{
    struct removal r = remove_follower(1, 3 * WORLD_SECOND);
    struct world *w = r.world;
    world_run_for(w, WORLD_SECOND);
    fake_net_reset(w->net, r.removed, r.other, w->now_us);
    REQUIRE(keeps_its_id(&r));
    EXPECT_CONTAINS(member_status(w->nodes[r.removed].member).message, "was removed");
    fake_net_reset(w->net, r.removed, r.leader, w->now_us);
    EXPECT(!keeps_its_id(&r));
    world_destroy(w);
}

/* Asks to remove a healthy follower while the other one is killed or paused. */
static void remove_beside_an_absent_voter(bool is_killed, uint64_t answer_ms)
{
    struct world *w = world_create(&(struct world_options){.seed = 1, .calm = true});
    world_run_for(w, 4 * WORLD_SECOND);
    struct node *healthy = &w->nodes[(leader_of(w)->number + 1) % 3];
    struct node *absent = &w->nodes[(leader_of(w)->number + 2) % 3];
    if (is_killed) {
        node_crash(absent, false);
    } else {
        pause_node(absent, true);
    }
    world_run_for(w, 20 * WORLD_MS);
    struct ask a;
    change(w, MEMBER_REMOVE, healthy, &a);
    world_run_for(w, answer_ms * WORLD_MS);
    REQUIRE(a.done);
    EXPECT_ERR(a.code, ERR_STATE);
    char down[32];
    (void)snprintf(down, sizeof down, "down: %s;", absent->name);
    EXPECT_CONTAINS(a.text, down);
    if (is_killed) {
        node_start(absent);
    } else {
        pause_node(absent, false);
    }
    world_run_for(w, 10 * WORLD_SECOND);
    EXPECT_UINT(member_configuration(member_that_leads(w))->count, 3);
    world_destroy(w);
}

TEST(removal, a_removal_that_would_cost_the_majority_fails_at_once_and_for_good)
{
    remove_beside_an_absent_voter(true, 0);
}

TEST(removal, a_removal_beside_a_voter_that_has_just_frozen_fails_soon_and_for_good)
{
    remove_beside_an_absent_voter(false, 2100);
}
