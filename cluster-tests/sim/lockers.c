/* SPDX-License-Identifier: Apache-2.0 */
/* Sessions that take an exclusive lock on any node, hold it for a while, commit under its lease and
 * release it. They never ask whether the lease is still there, so the state must fence them.
 *
 *   IDLE ──► ASKING ──► HOLDING ──► COMMITTING ──► RELEASING ──► IDLE
 *
 * Of any two commits under one lock, the later must have got the lock at or after the index of the
 * earlier. The lockers have their own random stream. */
#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/member/locks/member_locks.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "sim/world.h"

enum { LOCKERS = 4, KEYS = 2, DEADLINE_MS = 2000, LONG_HOLD_MS = 4000 };

enum state { IDLE, ASKING, HOLDING, COMMITTING, RELEASING };

struct locker {
    struct member_request request; /* must be the first member */
    struct lockers *all;
    enum state state;
    uint64_t next_us;
    struct node *node;
    uint64_t incarnation;
    struct lock lock;
    struct lock_call call;
    uint64_t index_committed;
    bool in_doubt;
};

struct commit {
    uint64_t key;
    uint64_t index_granted;
    uint64_t index;
};

struct lockers {
    struct world *world;
    struct random random;
    bool on;
    struct locker items[LOCKERS];
    struct commit *commits;
    size_t commit_count;
    size_t commit_capacity;
};

static void pause_locker(struct locker *l, enum state next, uint64_t ms_max)
{
    l->state = next;
    l->next_us = l->all->world->now_us + random_between(&l->all->random, 1, ms_max) * WORLD_MS;
}

static void add_commit(struct lockers *all, struct commit c)
{
    for (size_t i = 0; i < all->commit_count; i++) {
        struct commit first = all->commits[i].index < c.index ? all->commits[i] : c;
        struct commit second = all->commits[i].index < c.index ? c : all->commits[i];
        if (first.key == second.key && second.index_granted < first.index) {
            world_fail(all->world,
                       "two holders of one lock: the commit at %" PRIu64 " was granted at %" PRIu64
                       ", and another holder committed at %" PRIu64,
                       second.index, second.index_granted, first.index);
        }
    }
    all->commits =
        mem_grow(all->commits, &all->commit_capacity, all->commit_count + 1, sizeof *all->commits);
    all->commits[all->commit_count++] = c;
    all->world->counts.locked_commits++;
}

static void on_commit(struct member_request *r, const struct member_reply *reply)
{
    struct locker *l = (struct locker *)r;
    world_say(l->all->world, "locker: commit under lease %" PRIu64 ": %s index %" PRIu64,
              l->call.lease, err_name(reply->code), reply->index);
    if (reply->code == ERR_OK) {
        l->index_committed = reply->index;
        add_commit(l->all, (struct commit){l->lock.key, l->call.response.index, reply->index});
    }
    l->all->world->counts.fenced += reply->code == ERR_FENCED ? 1 : 0;
    l->in_doubt = reply->code == ERR_UNKNOWN_OUTCOME || reply->code == ERR_DEADLINE;
    pause_locker(l, RELEASING, 1);
}

static void on_grant(struct lock_call *call, enum err_code code, const char *why)
{
    struct locker *l = call->context;
    (void)why;
    if (code == ERR_OK && call->response.outcome == LOCK_GRANTED) {
        pause_locker(l, HOLDING, random_chance(&l->all->random, 1, 40) ? LONG_HOLD_MS : 40);
    } else {
        CHECK(code == ERR_OK ? call->response.outcome == LOCK_BUSY : code == ERR_UNAVAILABLE);
        pause_locker(l, IDLE, 200);
    }
}

static void ask(struct locker *l)
{
    struct random *r = &l->all->random;
    l->lock = (struct lock){random_below(r, KEYS), 0, LOCK_SPACE_ADVISORY, LOCK_EXCLUSIVE};
    l->call = (struct lock_call){
        .done = on_grant,
        .context = l,
        .session = (uint32_t)(l - l->all->items),
        .request = {&l->lock, 1, random_chance(r, 1, 4) ? LOCK_NOWAIT : LOCK_WAIT, NULL}};
    l->index_committed = 0;
    pause_locker(l, ASKING, LONG_HOLD_MS); /* acts as the session's lock_timeout */
    member_lock(l->node->member, &l->call);
}

/* Commits a dummy command under the lock's lease. OPEN_SESSION needs no table, and the state hash
 * shows whether a node has applied it. */
static void commit(struct locker *l)
{
    struct buf body = {0};
    wire_put_fixed64(&body, PB_OPEN_SESSION_NONCE, random_u64(&l->all->random));
    l->state = COMMITTING;
    l->next_us = UINT64_MAX;
    l->request = (struct member_request){
        .done = on_commit, .deadline_ms = l->all->world->now_us / WORLD_MS + DEADLINE_MS};
    member_propose(l->node->member,
                   &(struct command){.kind = COMMAND_OPEN_SESSION,
                                     .body = buf_bytes(&body),
                                     .lease = l->call.lease},
                   &l->request);
    buf_deinit(&body);
}

static void release(struct locker *l)
{
    struct member *m = l->node->member;
    if (l->in_doubt) {
        member_give_up_lease(m, l->call.lease);
    }
    member_unlock(
        m, &(struct lock_release){l->call.lease, l->call.session, l->index_committed, &l->lock, 1});
    pause_locker(l, IDLE, 200);
}

static void step(struct locker *l)
{
    struct world *w = l->all->world;
    if (l->state == IDLE) {
        l->node = &w->nodes[random_below(&l->all->random, w->node_count)];
        l->incarnation = l->node->incarnation;
    }
    struct node *n = l->node;
    if (!n->up || n->stopped || n->incarnation != l->incarnation) {
        CHECK(l->state != ASKING); /* a stopped member has completed the lock call */
        pause_locker(l, IDLE, 200);
        return;
    }
    if (n->paused) {
        pause_locker(l, l->state, 50);
        return;
    }
    member_time(n->member, w->now_us / WORLD_MS);
    switch (l->state) {
    case IDLE:
        ask(l);
        break;
    case ASKING:
        member_lock_cancel(n->member, &l->call);
        pause_locker(l, IDLE, 200);
        break;
    case HOLDING:
        commit(l);
        break;
    case COMMITTING:
        PANIC("a commit has no timer");
    case RELEASING:
        release(l);
        break;
    }
}

/* Returns when a locker acts next. After the faults end, lockers finish their cycle and start no
 * new one. */
static uint64_t due_us(const struct locker *l)
{
    bool rests = l->state == IDLE && (!l->all->on || world_is_healing(l->all->world));
    return rests ? UINT64_MAX : l->next_us;
}

void lockers_open(struct world *w, bool on)
{
    struct lockers *all = mem_zalloc(sizeof *all);
    all->world = w;
    all->random = random_seeded(w->seed * UINT64_C(0x9E3779B97F4A7C15) + 29);
    all->on = on;
    for (size_t i = 0; i < LOCKERS; i++) {
        all->items[i] = (struct locker){.all = all, .next_us = w->now_us + WORLD_SECOND};
    }
    w->lockers = all;
}

void lockers_close(struct world *w)
{
    mem_free(w->lockers->commits);
    mem_free(w->lockers);
}

void lockers_run(struct world *w)
{
    for (size_t i = 0; i < LOCKERS; i++) {
        if (due_us(&w->lockers->items[i]) <= w->now_us) {
            step(&w->lockers->items[i]);
        }
    }
}

uint64_t lockers_next_us(const struct world *w)
{
    uint64_t at = UINT64_MAX;
    for (size_t i = 0; i < LOCKERS; i++) {
        uint64_t due = due_us(&w->lockers->items[i]);
        at = due < at ? due : at;
    }
    return at;
}

void lockers_check_end(struct world *w)
{
    for (size_t i = 0; i < w->node_count && (w->lockers->on || w->shop != NULL); i++) {
        struct lock_table_stats stats = member_lock_stats(w->nodes[i].member).table;
        if (stats.held_count + stats.waiting_count > 0) {
            world_fail(w, "%s still has %zu locks that no session holds", w->nodes[i].name,
                       stats.held_count);
        }
    }
}
