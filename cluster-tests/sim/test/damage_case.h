/* SPDX-License-Identifier: Apache-2.0 */
/* The experiments that protocol-aware recovery was published with, on whole
 * simulated nodes: all are stopped, disks of some are hurt, all start. Every case
 * must end with the cluster serving where rule C lets it decide, by the oracle of
 * raft/test/repair_oracle.h, and only there: else it must wait and say for what. Another
 * one (sim/damage.h), which knows no rules, looks for copies of every committed entry.
 * The checkers of the simulator look for anything lost or changed all the time.
 *
 *   TIDEMARK_ROUNDS=full   the published numbers of cases, else a tenth of them
 *   TIDEMARK_SEED=n        from that world on
 *   TIDEMARK_TRACE=1       with the nodes' log lines */
#ifndef TIDEMARK_SIM_TEST_DAMAGE_CASE_H
#define TIDEMARK_SIM_TEST_DAMAGE_CASE_H

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "node/disk/log_map.h"
#include "raft/test/repair_oracle.h"
#include "sim/damage.h"
#include "testkit/test.h"

enum { CASES_PER_WORLD = 50, SETTLE_SECONDS = 20, CASES_SANITIZED = 40 };

struct experiment {
    uint64_t cases; /* as published */
    enum damage_kind kind;
    bool crashes;     /* at random moments, of nodes that lag then */
    bool heavy;       /* up to six blocks of a log: many a case can't be made good */
    bool checkpoints; /* are damaged too, and some nodes keep no log below theirs */
};

struct tally {
    uint64_t cases, correct;
    uint64_t waits_gone;    /* no copy is left of something */
    uint64_t waits_unknown; /* several nodes have lost identities: rule C3 may not decide */
    uint64_t damaged_nodes[WORLD_NODES_MAX + 1];
    uint64_t filled, dropped, replaced, snapshots;
};

static inline uint64_t cases_to_play(uint64_t published)
{
    bool full = test_is_full();
    if (TEST_SANITIZED) {
        return full ? published / 10 : CASES_SANITIZED;
    }
    return full ? published : published / 10;
}

/* ---- what rule C says ---- */

/* As a node finds it that was just started and has done nothing yet. */
static inline void read_log(const struct node *n, struct oracle_log *out)
{
    const struct hard_state *hard = storage_hard(n->storage);
    struct manifest manifest = {0};
    struct log_map map;
    (void)damage_read_manifest_copy(n, &manifest);
    log_map_take(&map, storage_wal(n->storage, STORAGE_RAFT));
    struct log_view view = log_map_view(&map);
    oracle_read(out, &view, manifest.index, manifest.term,
                hard->repair_term != 0 ? hard->repair_term : hard->term);
    manifest_deinit(&manifest);
    log_map_deinit(&map);
}

/* All were just started: enough of them can be made good to elect a leader. */
static inline bool rules_decide(const struct world *w)
{
    struct oracle_log logs[ORACLE_NODES];
    size_t whole = 0;
    CHECK(w->node_count == ORACLE_NODES);
    for (size_t i = 0; i < ORACLE_NODES; i++) {
        read_log(&w->nodes[i], &logs[i]);
    }
    oracle_run(logs);
    for (size_t i = 0; i < ORACLE_NODES; i++) {
        whole += oracle_is_whole(&logs[i]);
        oracle_forget(&logs[i]);
    }
    return whole > ORACLE_NODES / 2;
}

/* ---- one case ---- */

static inline void crash_all(struct world *w, bool power)
{
    for (size_t i = 0; i < w->node_count; i++) {
        if (w->nodes[i].up) {
            node_crash(&w->nodes[i], power);
            w->counts.crashes++;
        }
    }
}

/* Nodes crash and come back in the middle of writes, so that they lag, and hold
 * entries of other terms that nobody else has. */
static inline void crash_some(struct world *w)
{
    for (uint64_t k = random_between(&w->random, 2, 5); k > 0; k--) {
        struct node *n = &w->nodes[random_below(&w->random, w->node_count)];
        if (!n->up) {
            node_start(n);
        } else if (random_chance(&w->random, 2, 3)) {
            node_crash(n, random_chance(&w->random, 1, 2));
            w->counts.crashes++;
        }
        world_run_for(w, random_between(&w->random, 1, 400) * WORLD_MS);
    }
}

static inline bool hurt_heavily(struct node *n, enum damage_kind kind)
{
    struct random *r = &n->world->random;
    bool hit = false;
    for (uint64_t k = random_between(r, 1, 6); k > 0; k--) {
        bool end = random_chance(r, 1, 2);
        hit = damage_block(n, kind, end ? DAMAGE_AT_END : DAMAGE_ANYWHERE) || hit;
    }
    return hit;
}

/* A manifest or a part, and half of the time the log as well. */
static inline bool hurt_checkpoint(struct node *n, enum damage_kind kind, size_t place)
{
    struct random *r = &n->world->random;
    bool hit = random_chance(r, 1, 2) ? damage_manifest(n, kind) : damage_part(n, kind, place);
    bool log = !hit || random_chance(r, 1, 2);
    return (log && damage_block(n, kind, DAMAGE_ANYWHERE)) || hit;
}

/* After crashes half of the damage on one node is at its end, where entries stand that
 * nobody committed. (Two nodes that don't know how their logs end rightly wait.) */
static inline void hurt(struct world *w, const struct experiment *x, struct tally *t)
{
    uint64_t nodes = random_between(&w->random, 1, (UINT64_C(1) << w->node_count) - 1);
    bool one = (nodes & (nodes - 1)) == 0;
    bool end = x->crashes && one && random_chance(&w->random, 1, 2);
    size_t count = 0;
    for (size_t i = 0; i < w->node_count; i++) {
        struct node *n = &w->nodes[i];
        if ((nodes >> i & 1U) == 0) {
            continue;
        }
        if (x->heavy) {
            count += hurt_heavily(n, x->kind);
        } else if (x->checkpoints) {
            count += hurt_checkpoint(n, x->kind, t->cases + i);
        } else {
            count += damage_block(n, x->kind, end ? DAMAGE_AT_END : DAMAGE_ANYWHERE);
        }
    }
    t->damaged_nodes[count]++;
}

/* All run, one leads, and more is acknowledged than before. */
static inline bool is_serving(struct world *w, uint64_t acked)
{
    for (size_t i = 0; i < w->node_count; i++) {
        if (!node_is_serving(&w->nodes[i]) ||
            member_status(w->nodes[i].member).replica.leader == 0) {
            return false;
        }
    }
    return w->counts.acked_writes > acked;
}

static inline bool settles(struct world *w)
{
    uint64_t acked = w->counts.acked_writes;
    uint64_t limit_us = w->now_us + SETTLE_SECONDS * WORLD_SECOND;
    while (!is_serving(w, acked)) {
        if (w->now_us >= limit_us) {
            return false;
        }
        world_run_for(w, 20 * WORLD_MS);
    }
    return true;
}

/* All rows read: what is damaged is seen, as by a scan. */
static inline enum err_code read_state(struct node *n)
{
    struct tsdb_view *view = tsdb_view_pin(member_tsdb(n->member));
    struct hash128 hash;
    enum err_code code = tsdb_view_hash(view, &hash, NULL);
    tsdb_view_unpin(view);
    if (code != ERR_OK) {
        member_damage_seen(n->member);
    }
    return code;
}

/* Parts are refilled while the nodes serve. */
static inline bool refills(struct world *w)
{
    uint64_t limit_us = w->now_us + SETTLE_SECONDS * WORLD_SECOND;
    for (size_t i = 0; i < w->node_count; i++) {
        struct node *n = &w->nodes[i];
        while (!node_is_serving(n) || read_state(n) != ERR_OK) {
            if (w->now_us >= limit_us) {
                return false;
            }
            world_run_for(w, 50 * WORLD_MS);
        }
    }
    return true;
}

static inline void add_repairs(struct world *w, struct tally *t)
{
    for (size_t i = 0; i < w->node_count; i++) {
        struct repair_status r = member_status(w->nodes[i].member).repaired;
        t->filled += r.filled;
        t->dropped += r.dropped;
        t->replaced += r.replaced;
        t->snapshots += r.snapshots;
    }
}

/* Who waits says for what. */
static inline void expect_waiting(struct world *w)
{
    bool any = false;
    for (size_t i = 0; i < w->node_count; i++) {
        struct node *n = &w->nodes[i];
        CHECK(n->up);
        if (member_state(n->member) == MEMBER_REPAIRING) {
            any = true;
            EXPECT_CONTAINS(member_status(n->member).message, "waits for ");
        }
    }
    EXPECT(any);
}

/* Corrupt manifests of several nodes may be merged into an intact one, which rule C does not know. */
static inline bool may_merge_manifests(const struct world *w)
{
    size_t corrupt = 0;
    for (size_t i = 0; i < w->node_count; i++) {
        struct manifest manifest = {0};
        corrupt += damage_read_manifest(&w->nodes[i], &manifest) ? 0 : 1;
        manifest_deinit(&manifest);
    }
    return corrupt > 1;
}

/* The oracle does not see the records at a log's holes, with which rule C8 may repair more. */
static inline bool has_copies(const struct world *w)
{
    size_t count = 0;
    for (size_t i = 0; i < w->node_count; i++) {
        count += wal_copies(storage_wal(w->nodes[i].storage, STORAGE_RAFT))->count;
    }
    return count > 0;
}

/* False: the cluster waits, rightly. */
static inline bool play_case(struct world *w, const struct experiment *x, struct tally *t)
{
    struct damage_view before;
    struct damage_view after;
    world_run_for(w, random_between(&w->random, 50, 400) * WORLD_MS);
    if (x->crashes) {
        crash_some(w);
    }
    crash_all(w, x->crashes);
    damage_look(w, &before);
    hurt(w, x, t);
    damage_look(w, &after);
    uint64_t lost = damage_lost(w, &before, &after);
    unsigned unknown = 0;
    for (size_t i = 0; i < w->node_count; i++) {
        unknown += after.unknown[i];
    }
    damage_view_deinit(&before);
    damage_view_deinit(&after);
    for (size_t i = 0; i < w->node_count; i++) {
        w->log_keep = x->checkpoints ? w->seed >> i & 1U : 0;
        node_start(&w->nodes[i]);
    }
    t->cases++;
    bool decided = rules_decide(w);
    bool may_merge = x->checkpoints && may_merge_manifests(w);
    bool may_copy = lost == 0 && has_copies(w);
    bool serves = settles(w);
    decided = decided || (serves && (may_merge || may_copy));
    if (serves != decided) {
        check_end(w); /* says how it stands */
        world_fail(w, "case %" PRIu64 " %s, against rule C", t->cases,
                   decided ? "waits" : "serves");
    }
    if (decided) {
        if (x->checkpoints && !refills(w)) {
            world_fail(w, "case %" PRIu64 ": a part is not refilled", t->cases);
        }
        t->correct++;
        add_repairs(w, t);
        return true;
    }
    expect_waiting(w);
    /* (Entries that two logs have cut away can't be filled from the third.) */
    if (lost == 0 && unknown < 2 && !x->checkpoints) {
        world_fail(w, "case %" PRIu64 " waits, and a copy of every entry is left", t->cases);
    }
    t->waits_gone += lost != 0;
    t->waits_unknown += lost == 0;
    return false;
}

/* ---- experiments ---- */

static inline struct world *open_world(uint64_t seed)
{
    struct world *w = world_create(&(struct world_options){
        .seed = seed, .calm = true, .verbose = getenv("TIDEMARK_TRACE") != NULL});
    w->end_us = UINT64_MAX / 2; /* until world_run() the clients go on */
    world_run_for(w, 4 * WORLD_SECOND);
    CHECK(w->counts.acked_writes > 0);
    return w;
}

static inline struct tally play(struct experiment x)
{
    struct tally t = {0};
    const char *first = getenv("TIDEMARK_SEED");
    uint64_t seed = first == NULL ? 1 : strtoull(first, NULL, 10);
    uint64_t cases = cases_to_play(x.cases);
    while (t.cases < cases) {
        test_context("world %" PRIu64, seed);
        struct world *w = open_world(seed++);
        bool served = true;
        for (unsigned k = 0; k < CASES_PER_WORLD && served && t.cases < cases; k++) {
            served = play_case(w, &x, &t);
        }
        if (served) {
            world_run(w); /* every acknowledged row is there, on every node */
        }
        world_destroy(w);
    }
    printf("(%" PRIu64 " cases, on one, two, three nodes %" PRIu64 " %" PRIu64 " %" PRIu64
           ": correct %" PRIu64 ", wait for what is gone %" PRIu64 ", for identities %" PRIu64
           "; filled %" PRIu64 " dropped %" PRIu64 " replaced %" PRIu64 " snapshots %" PRIu64 ") ",
           t.cases, t.damaged_nodes[1], t.damaged_nodes[2], t.damaged_nodes[3], t.correct,
           t.waits_gone, t.waits_unknown, t.filled, t.dropped, t.replaced, t.snapshots);
    EXPECT_UINT(t.correct + t.waits_gone + t.waits_unknown, cases);
    EXPECT(t.filled > 0);
    return t;
}

#endif
