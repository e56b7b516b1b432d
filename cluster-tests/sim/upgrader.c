/* SPDX-License-Identifier: Apache-2.0 */
/* The operator of an upgrade. Decides which program each node starts with, replaces old programs,
 * and finalizes. The old program is a member that supports only one cluster version.
 *
 * The upgrader has its own random stream, so it does not change which faults a seed draws. */
#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "sim/world.h"

enum { PAUSE_MIN_MS = 50, PAUSE_MAX_MS = 1500, ROLL_MIN_S = 3, ROLL_MAX_S = 20 };

struct upgrader {
    struct member_request request; /* must be the first member */
    struct world *world;
    struct random random;
    uint64_t roll_us; /* from then on, old programs are replaced and the cluster is finalized */
    uint64_t next_us;
    bool asked;
    bool ever_asked;
    bool finalized; /* a finalize request was acknowledged */
};

static bool upgrades(const struct world *w)
{
    return w->versions == WORLD_UPGRADE || w->versions == WORLD_MIGRATION;
}

uint32_t upgrader_old_version(const struct world *w)
{
    return w->versions == WORLD_MIGRATION ? CLUSTER_VERSION_MIN - 1 : CLUSTER_VERSION_MIN;
}

void upgrader_open(struct world *w)
{
    struct upgrader *u = mem_zalloc(sizeof *u);
    u->world = w;
    u->random = random_seeded(w->seed * UINT64_C(0x9E3779B97F4A7C15) + 7);
    u->roll_us = w->now_us + random_between(&u->random, ROLL_MIN_S, ROLL_MAX_S) * WORLD_SECOND;
    u->next_us = upgrades(w) ? u->roll_us : UINT64_MAX;
    w->upgrader = u;
}

void upgrader_close(struct world *w)
{
    CHECK(!w->upgrader->asked); /* closing the nodes has completed any request */
    mem_free(w->upgrader);
}

/* --- programs --- */

/* Whether a node should start with the old binary. Occasional downgrades continue throughout the
 * upgrade, even around its finalization. */
static bool wants_old_program(struct world *w)
{
    struct upgrader *u = w->upgrader;
    if (w->versions == WORLD_MIXED || w->now_us < u->roll_us) {
        return w->versions == WORLD_MIGRATION || random_chance(&u->random, 1, 2);
    }
    return !world_is_healing(w) && random_chance(&u->random, 1, 6);
}

void upgrader_choose_program(struct node *n)
{
    struct world *w = n->world;
    if (w->versions == WORLD_MIXED || upgrades(w)) {
        n->old_program = wants_old_program(w);
    }
    if (n->old_program && storage_cluster_version(n->storage) > upgrader_old_version(w)) {
        world_say(w, "%s: the old program refuses the directory, the new one starts", n->name);
        n->old_program = false;
    }
    n->cluster_version = 0;
}

static void replace_program(struct node *n)
{
    world_say(n->world, "%s is upgraded", n->name);
    node_crash(n, false);
    node_start(n);
}

/* --- finalizing --- */

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct upgrader *u = (struct upgrader *)r;
    u->asked = false;
    u->finalized = u->finalized || reply->code == ERR_OK;
    world_say(u->world, "finalize: %s %s", err_name(reply->code), reply->text);
}

static void finalize(struct upgrader *u, struct node *n)
{
    u->asked = true;
    u->ever_asked = true;
    u->request = (struct member_request){.done = on_answer};
    world_say(u->world, "finalize is asked for at %s", n->name);
    member_finalize(n->member, &u->request);
}

/* Sometimes fails a disk or isolates the leader while the finalizing entry is being replicated. */
static void disturb(struct upgrader *u, struct node *leader)
{
    struct world *w = u->world;
    struct node *victim = &w->nodes[random_below(&u->random, w->node_count)];
    uint64_t choice = random_below(&u->random, 4);
    if (choice == 0 && victim->up && !victim->stopped) {
        fake_disk_stop_after(victim->disk, random_below(&u->random, 8));
        victim->losing_power = w->power_fails;
    } else if (choice == 1) {
        unsigned group[WORLD_NODES_MAX] = {0};
        group[leader->number] = 1;
        fake_net_partition(w->net, group, w->now_us);
    }
}

void upgrader_run(struct world *w)
{
    struct upgrader *u = w->upgrader;
    if (u->asked || w->now_us < u->next_us) {
        return;
    }
    u->next_us = w->now_us + random_between(&u->random, PAUSE_MIN_MS, PAUSE_MAX_MS) * WORLD_MS;
    struct node *chosen = &w->nodes[random_below(&u->random, w->node_count)];
    if (chosen->up && chosen->old_program && !chosen->losing_power) {
        replace_program(chosen);
        return;
    }
    for (size_t i = 0; i < w->node_count && !u->finalized; i++) {
        struct node *n = &w->nodes[i];
        if (node_is_serving(n) && !n->old_program && !u->asked) {
            finalize(u, n);
            if (u->asked) {
                disturb(u, n);
            }
        }
    }
}

uint64_t upgrader_next_us(const struct world *w)
{
    return world_is_healing(w) || w->upgrader->asked ? UINT64_MAX : w->upgrader->next_us;
}

void upgrader_heal(struct world *w)
{
    for (size_t i = 0; i < w->node_count && upgrades(w); i++) {
        if (w->nodes[i].up && w->nodes[i].old_program) {
            replace_program(&w->nodes[i]);
        }
    }
}

/* --- checks --- */

void upgrader_check_step(struct node *n)
{
    struct world *w = n->world;
    const struct tsdb *db = member_tsdb(n->member);
    uint32_t marked = storage_cluster_version(n->storage);
    bool may_rise =
        w->versions == WORLD_NEWEST || w->versions == WORLD_SCENE || w->upgrader->ever_asked;
    if (marked > CLUSTER_VERSION_MIN && !may_rise) {
        world_fail(w, "%s cannot go back to the old program, and nobody finalized", n->name);
    }
    if (db == NULL) {
        return;
    }
    uint32_t version = tsdb_cluster_version(db);
    if (version > marked) {
        world_fail(w, "%s is at version %" PRIu32 ", and the old program could open its directory",
                   n->name, version);
    }
    if (version < n->cluster_version) {
        world_fail(w, "%s went back to cluster version %" PRIu32, n->name, version);
    }
    if (w->versions != WORLD_NEWEST && n->cluster_version >= upgrader_old_version(w) &&
        version > n->cluster_version &&
        tsdb_checkpoint_index(db) >= tsdb_cluster_version_index(db)) {
        w->counts.crossing_snapshots++;
    }
    n->cluster_version = version;
}

void upgrader_check_end(struct world *w)
{
    uint32_t version = tsdb_cluster_version(member_tsdb(w->nodes[0].member));
    bool raised = w->upgrader->finalized || w->versions == WORLD_NEWEST;
    if (raised && version != CLUSTER_VERSION_MAX) {
        world_fail(w, "the cluster is at version %" PRIu32 ", not the highest", version);
    }
    if (version < CLUSTER_VERSION_MIN) {
        world_fail(w, "the cluster has stayed at version %" PRIu32, version);
    }
    w->counts.finalizations = w->upgrader->ever_asked && version == CLUSTER_VERSION_MAX ? 1 : 0;
}
