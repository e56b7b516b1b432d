/* SPDX-License-Identifier: Apache-2.0 */
/* Promotes the simulator's read replicas, pauses, kills and wipes them, and checks that they never
 * become voters. */
#include "sim/read_replicas.h"

#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "sim/tier/tiering.h"

enum { ASK_MS = 100, FAULT_PAUSE_MS_MAX = 6000, ABSENCE_MS_MAX = 8000, AWAY_PERIOD = 3 };

struct read_replicas {
    struct member_request request; /* must be the first member */
    struct world *world;
    struct random random;
    bool asked;
    size_t marked_count; /* replicas whose promotion is acknowledged, in node order */
    uint64_t ask_us;
    uint64_t fault_us;
};

void read_replicas_open(struct world *w)
{
    struct read_replicas *r = mem_zalloc(sizeof *r);
    r->world = w;
    r->random = random_seeded((w->seed * UINT64_C(0x9E3779B97F4A7C15)) + 53);
    r->fault_us = w->calm || w->replica_count == 0 ? UINT64_MAX : w->now_us + (3 * WORLD_SECOND);
    w->read_replicas = r;
}

void read_replicas_close(struct world *w)
{
    CHECK(!w->read_replicas->asked); /* closing the nodes has completed any request */
    mem_free(w->read_replicas);
}

static bool has_name(const struct server *s, const struct node *n)
{
    size_t size = strlen(n->name);
    return strncmp(s->address, n->name, size) == 0 && s->address[size] == '@';
}

/* Returns a node that is the leader, or NULL. */
static const struct node *find_leader(const struct world *w)
{
    for (size_t i = w->replica_count; i < w->node_count; i++) {
        const struct node *n = &w->nodes[i];
        if (node_is_serving(n) && member_status(n->member).replica.role == REPLICA_LEADER) {
            return n;
        }
    }
    return NULL;
}

/* --- the operator --- */

bool read_replicas_have_joined(const struct world *w)
{
    return w->read_replicas->marked_count == w->replica_count;
}

static void on_answer(struct member_request *request, const struct member_reply *reply)
{
    struct read_replicas *r = (struct read_replicas *)request;
    world_say(r->world, "%s is to be a read replica: %s %s", r->world->nodes[r->marked_count].name,
              err_name(reply->code), reply->text);
    r->asked = false;
    r->marked_count += reply->code == ERR_OK ? 1 : 0;
}

static void ask_for_mark(struct read_replicas *r)
{
    struct world *w = r->world;
    const struct node *leader = find_leader(w);
    r->ask_us = w->now_us + (ASK_MS * WORLD_MS);
    if (leader != NULL) {
        const struct member_change_request change = {.change = MEMBER_MARK,
                                                     .name = w->nodes[r->marked_count].name};
        r->asked = true;
        r->request = (struct member_request){.done = on_answer};
        member_change(leader->member, &change, &r->request);
    }
}

/* --- faults --- */

static void strike(struct read_replicas *r)
{
    struct world *w = r->world;
    struct node *n = &w->nodes[random_below(&r->random, w->replica_count)];
    uint64_t choice = random_below(&r->random, 3);
    uint64_t back_us = w->now_us + (random_between(&r->random, 10, ABSENCE_MS_MAX) * WORLD_MS);
    r->fault_us = w->now_us + (random_between(&r->random, 100, FAULT_PAUSE_MS_MAX) * WORLD_MS);
    if (!n->up || n->stopped || n->paused) {
        return;
    }
    if (choice == 0) {
        world_say(w, "%s is paused for long", n->name);
        n->paused = true;
        n->resume_us = back_us;
        fake_net_pause(w->net, n->number, true);
        w->counts.replica_pauses++;
        return;
    }
    node_crash(n, random_chance(&r->random, 1, 2));
    n->restart_us = back_us;
    /* Do not wipe while a cold part is corrupt: its repair may be using this node's file. */
    if (choice == 1 || tiering_has_damage(w)) {
        w->counts.replica_kills++;
        return;
    }
    world_say(w, "%s: its disk is wiped", n->name);
    node_wipe(n);
    n->replaced = true;
    w->counts.replica_wipes++;
}

static uint64_t next_ask_us(const struct world *w)
{
    const struct read_replicas *r = w->read_replicas;
    return r->asked || read_replicas_have_joined(w) ? UINT64_MAX : r->ask_us;
}

static uint64_t next_fault_us(const struct world *w)
{
    return world_is_healing(w) ? UINT64_MAX : w->read_replicas->fault_us;
}

bool read_replicas_run(struct world *w)
{
    bool asks = next_ask_us(w) <= w->now_us;
    bool strikes = next_fault_us(w) <= w->now_us;
    if (asks) {
        ask_for_mark(w->read_replicas);
    }
    if (strikes) {
        strike(w->read_replicas);
    }
    return asks || strikes;
}

uint64_t read_replicas_next_us(const struct world *w)
{
    return next_ask_us(w) < next_fault_us(w) ? next_ask_us(w) : next_fault_us(w);
}

void read_replicas_heal(struct world *w)
{
    struct node *n = &w->nodes[0];
    if (w->calm || !n->is_read_replica || w->seed % AWAY_PERIOD != 0 ||
        !read_replicas_have_joined(w) || n->replaced || tiering_has_damage(w)) {
        return;
    }
    world_say(w, "%s stays away", n->name);
    if (n->up) {
        node_crash(n, false);
    }
    n->restart_us = 0;
    n->is_away = true;
}

bool read_replicas_return(struct world *w)
{
    struct node *n = &w->nodes[0];
    if (!n->is_away) {
        return false;
    }
    n->is_away = false;
    node_start(n);
    return true;
}

/* --- checks --- */

static bool is_seated(const struct configuration *c, const struct node *n)
{
    size_t count = 0;
    for (size_t i = 0; i < c->count; i++) {
        count += has_name(&c->servers[i], n) ? 1 : 0;
    }
    return count == 1 && n->up &&
           configuration_is_read_replica(c, storage_hard(n->storage)->directory_id);
}

bool read_replicas_are_settled(const struct world *w)
{
    for (size_t i = 0; i < w->replica_count; i++) {
        const struct node *leader = find_leader(w);
        if (!w->nodes[i].is_away &&
            (leader == NULL || !is_seated(member_configuration(leader->member), &w->nodes[i]))) {
            return false;
        }
    }
    return true;
}

void read_replicas_check_step(struct node *n)
{
    struct world *w = n->world;
    const struct configuration *c = member_configuration(n->member);
    for (size_t i = 0; i < w->replica_count; i++) {
        for (size_t k = 0; k < c->count && w->nodes[i].is_read_replica; k++) {
            const struct server *s = &c->servers[k];
            if (s->role != SERVER_SPARE && !s->is_read_replica && has_name(s, &w->nodes[i])) {
                world_fail(w, "%s takes the read replica %s for a voter or a plain standby",
                           n->name, w->nodes[i].name);
            }
        }
    }
}
