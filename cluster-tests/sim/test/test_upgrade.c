/* SPDX-License-Identifier: Apache-2.0 */
/* Finalizations that meet a snapshot, an old program or the loss of the leader. */
#include "proto/cluster_version.h"
#include "sim/test/change_case.h"

static struct world *open_scene(void)
{
    struct world *w = world_create(&(struct world_options){.seed = 1, .calm = true});
    w->log_keep = 1;
    for (size_t i = 0; i < w->node_count; i++) { /* so that the members use log_keep */
        node_crash(&w->nodes[i], false);
        node_start(&w->nodes[i]);
    }
    world_run_for(w, 5 * WORLD_SECOND);
    return w;
}

static struct node *leading(struct world *w)
{
    const struct node *leader = leader_of(w);
    CHECK(leader != NULL);
    return &w->nodes[leader->number];
}

static struct node *follower_of(struct world *w)
{
    return &w->nodes[(leading(w)->number + 1) % w->node_count];
}

static void restart(struct node *n, bool old_program)
{
    if (n->up) {
        node_crash(n, false);
    }
    n->old_program = old_program;
    node_start(n);
    world_run_for(n->world, 5 * WORLD_SECOND);
}

static void ask_to_finalize(struct world *w, struct ask *a)
{
    *a = (struct ask){.request = {.done = on_answer}};
    member_finalize(member_that_leads(w), &a->request);
}

static enum err_code finalize(struct world *w, struct ask *a)
{
    ask_to_finalize(w, a);
    world_run_for(w, WORLD_SECOND);
    REQUIRE(a->done);
    return a->code;
}

/* Finalizes, and loses a follower before the entry reaches it. */
static struct node *finalize_without_one(struct world *w)
{
    struct ask a;
    struct node *away = follower_of(w);
    ask_to_finalize(w, &a);
    EXPECT_UINT(storage_cluster_version(away->storage), CLUSTER_VERSION_MIN);
    node_crash(away, false);
    world_run_for(w, WORLD_SECOND);
    REQUIRE(a.done);
    EXPECT_OK(a.code);
    return away;
}

static void end_at_newest_version(struct world *w)
{
    world_run(w);
    for (size_t i = 0; i < w->node_count; i++) {
        EXPECT_UINT(member_status(w->nodes[i].member).cluster_version, CLUSTER_VERSION_MAX);
        EXPECT_UINT(storage_cluster_version(w->nodes[i].storage), CLUSTER_VERSION_MAX);
    }
    world_destroy(w);
}

TEST(upgrade, finalize_waits_for_every_member)
{
    struct world *w = open_scene();
    struct ask a;
    struct node *n = follower_of(w);
    restart(n, true);
    EXPECT_ERR(finalize(w, &a), ERR_STATE);
    EXPECT_CONTAINS(a.text, n->name);
    a = (struct ask){.request = {.done = on_answer}};
    restart(n, false);
    member_finalize(follower_of(w)->member, &a.request);
    EXPECT_ERR(a.code, ERR_NOT_LEADER);
    EXPECT_OK(finalize(w, &a));
    end_at_newest_version(w);
}

TEST(upgrade, a_snapshot_takes_a_node_across_the_finalization)
{
    struct world *w = open_scene();
    struct node *away = finalize_without_one(w);
    world_run_for(w, 15 * WORLD_SECOND);
    uint64_t raised = tsdb_cluster_version_index(member_tsdb(member_that_leads(w)));
    EXPECT(wal_index_first(storage_wal(leading(w)->storage, STORAGE_RAFT)) > raised);
    restart(away, false);
    EXPECT_UINT(w->counts.crossing_snapshots, 1);
    end_at_newest_version(w);
}

TEST(upgrade, a_node_that_returns_with_the_old_program_is_refused_and_keeps_its_data)
{
    struct world *w = open_scene();
    struct node *away = finalize_without_one(w);
    uint64_t id = away->hard.directory_id;
    restart(away, true);
    uint64_t last = wal_index_last(storage_wal(away->storage, STORAGE_RAFT));
    world_run_for(w, 10 * WORLD_SECOND);
    struct member_status s = member_status(away->member);
    EXPECT_CONTAINS(s.message, "does not support cluster version 7");
    EXPECT_UINT(s.directory_id, id);
    EXPECT_UINT(storage_cluster_version(away->storage), CLUSTER_VERSION_MIN);
    EXPECT_UINT(wal_index_last(storage_wal(away->storage, STORAGE_RAFT)), last);
    restart(away, false);
    EXPECT_UINT(member_status(away->member).directory_id, id);
    end_at_newest_version(w);
}

TEST(upgrade, a_finalization_that_was_not_committed_can_be_repeated)
{
    struct world *w = open_scene();
    struct ask first;
    struct ask again;
    struct node *cut_off = leading(w);
    unsigned group[WORLD_NODES_MAX] = {0};
    group[cut_off->number] = 1;
    fake_net_partition(w->net, group, w->now_us);
    ask_to_finalize(w, &first);
    world_run_for(w, 5 * WORLD_SECOND);
    fake_net_heal(w->net, w->now_us);
    world_run_for(w, 5 * WORLD_SECOND);
    REQUIRE(first.done);
    EXPECT(first.code != ERR_OK);
    EXPECT_UINT(member_status(cut_off->member).cluster_version, CLUSTER_VERSION_MIN);
    EXPECT_UINT(storage_cluster_version(cut_off->storage), CLUSTER_VERSION_MAX);
    EXPECT_OK(finalize(w, &again));
    end_at_newest_version(w);
}

TEST(upgrade, random_upgrades_finalize_under_faults)
{
    uint64_t finalizations = 0;
    for (uint64_t seed = 1; seed <= 4; seed++) {
        struct world *w = world_create(&(struct world_options){
            .versions = WORLD_UPGRADE, .seed = seed, .nodes = seed == 4 ? 1 : 3});
        world_run(w);
        finalizations += w->counts.finalizations;
        world_destroy(w);
    }
    EXPECT(finalizations > 0);
}
