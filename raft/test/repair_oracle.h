/* SPDX-License-Identifier: Apache-2.0 */
/* What three nodes can make good among themselves, written from rule C of safety-rules.md
 * alone: all are up, each reaches the others, and nobody leads yet. What it does not
 * know of: messages, their order, efforts.
 *
 *   oracle_read(&logs[n], ...)     each log as its node finds it
 *   oracle_run(logs)               all that the rules allow, in any order
 *   oracle_is_whole(&logs[n])      that node can take part
 *   oracle_forget(&logs[n])
 *
 * Two whole nodes elect a leader, by which the third one is decided (C2.1, C3). */
#ifndef TIDEMARK_RAFT_TEST_REPAIR_ORACLE_H
#define TIDEMARK_RAFT_TEST_REPAIR_ORACLE_H

#include "base/check.h"
#include "base/mem.h"
#include "raft/repair.h"

enum { ORACLE_NODES = 3 };

struct oracle_log {
    uint64_t first; /* entries below are cut away */
    uint64_t last;
    struct slot *slots; /* from first - 1 on, of which the term is known at most */
    bool end_unknown;
    uint64_t snapshot_index; /* of its checkpoint; 0: none */
    uint64_t snapshot_term;
    uint64_t term; /* stored when the repair began */
};

/* ---- what a log holds ---- */

static inline void oracle_read(struct oracle_log *l, const struct log_view *view,
                               uint64_t snapshot_index, uint64_t snapshot_term, uint64_t term)
{
    *l = (struct oracle_log){.first = view->first(view->context),
                             .last = view->last(view->context),
                             .end_unknown = view->end_unknown(view->context),
                             .snapshot_index = snapshot_index,
                             .snapshot_term = snapshot_term,
                             .term = term};
    l->slots = mem_array(l->last - l->first + 2, sizeof *l->slots);
    for (uint64_t i = l->first - 1; i <= l->last; i++) {
        l->slots[i + 1 - l->first] = view->at(view->context, i);
    }
}

static inline void oracle_forget(struct oracle_log *l)
{
    mem_free(l->slots);
    *l = (struct oracle_log){0};
}

static inline struct slot *oracle_slot(const struct oracle_log *l, uint64_t index)
{
    CHECK(index + 1 >= l->first && index <= l->last);
    return &l->slots[index + 1 - l->first];
}

static inline struct slot oracle_at(const struct oracle_log *l, uint64_t index)
{
    struct slot slot = {.kind = SLOT_CUT};
    if (index <= l->last && index + 1 >= l->first) {
        slot = *oracle_slot(l, index);
    } else if (index > l->last && l->end_unknown) {
        slot.kind = SLOT_UNKNOWN;
    } else if (index > l->last && index > l->snapshot_index) {
        slot.kind = SLOT_NEVER_HAD;
    }
    if (index == l->snapshot_index && slot.kind != SLOT_WHOLE) {
        return (struct slot){.kind = SLOT_CUT, .term = l->snapshot_term};
    }
    return slot;
}

static inline bool oracle_is_hole(struct slot slot)
{
    return slot.kind == SLOT_DAMAGED || slot.kind == SLOT_UNKNOWN;
}

/* The same entry stands there, whole or not. */
static inline bool oracle_agrees(const struct oracle_log *l, uint64_t index, uint64_t term)
{
    struct slot slot = oracle_at(l, index);
    return slot.kind != SLOT_UNKNOWN && slot.kind != SLOT_NEVER_HAD && slot.term == term;
}

static inline bool oracle_has_unknown(const struct oracle_log *l, uint64_t from)
{
    bool unknown = l->end_unknown;
    for (uint64_t i = from; i <= l->last && !unknown; i++) {
        unknown = oracle_at(l, i).kind == SLOT_UNKNOWN;
    }
    return unknown;
}

static inline bool oracle_is_whole(const struct oracle_log *l)
{
    bool whole = l->first <= l->snapshot_index + 1 && !l->end_unknown;
    for (uint64_t i = l->snapshot_index + 1; i <= l->last && whole; i++) {
        whole = oracle_at(l, i).kind == SLOT_WHOLE;
    }
    return whole;
}

static inline uint64_t oracle_last_term(const struct oracle_log *l)
{
    uint64_t i = l->last > l->snapshot_index ? l->last : l->snapshot_index;
    while (i > 0 && i + 1 >= l->first && oracle_at(l, i).kind == SLOT_UNKNOWN) {
        i--;
    }
    return oracle_at(l, i).term;
}

/* ---- C1, C3: entries that belong in a hole ---- */

/* What the peer has there is what we had. */
static inline bool oracle_is_ours(const struct oracle_log *own, const struct oracle_log *peer,
                                  uint64_t index)
{
    struct slot at = oracle_at(peer, index);
    struct slot hole = oracle_at(own, index);
    uint64_t next = index + 1;
    uint64_t below = index - 1;
    if (hole.kind == SLOT_DAMAGED) {
        return at.term == hole.term;
    }
    while (next <= own->last && oracle_at(own, next).kind == SLOT_UNKNOWN) {
        next++;
    }
    while (below > own->snapshot_index && oracle_at(own, below).kind == SLOT_UNKNOWN) {
        below--;
    }
    uint64_t next_term = next <= own->last ? oracle_at(own, next).term : 0;
    bool pinned = next_term != 0 && oracle_agrees(peer, next, next_term);
    bool top = at.kind == SLOT_WHOLE && at.term >= own->term &&
               (next_term == 0 || next_term == at.term) &&
               (below == 0 || oracle_agrees(peer, below, oracle_at(own, below).term));
    return pinned || top;
}

static inline bool oracle_fill(struct oracle_log *logs, size_t n, uint64_t index)
{
    for (size_t p = 0; p < ORACLE_NODES; p++) {
        struct slot at = oracle_at(&logs[p], index);
        bool known = at.kind == SLOT_WHOLE || at.kind == SLOT_DAMAGED;
        if (p == n || !known || !oracle_is_ours(&logs[n], &logs[p], index)) {
            continue;
        }
        for (size_t holder = 0; holder < ORACLE_NODES; holder++) {
            struct slot held = oracle_at(&logs[holder], index);
            if (held.kind == SLOT_WHOLE && held.term == at.term) {
                *oracle_slot(&logs[n], index) = held;
                return true;
            }
        }
    }
    return false;
}

/* ---- C5: a checkpoint, where the entries are no more ---- */

static inline bool oracle_install(struct oracle_log *own, const struct oracle_log *peer,
                                  uint64_t index)
{
    uint64_t at = peer->snapshot_index;
    struct slot slot = oracle_at(own, at);
    if (at < index) {
        return false;
    }
    if (slot.kind != SLOT_UNKNOWN && slot.term != peer->snapshot_term) {
        own->last = at < own->last ? at : own->last; /* nothing of ours goes on from there */
        own->end_unknown = false;
    }
    own->snapshot_index = at;
    own->snapshot_term = peer->snapshot_term;
    return true;
}

static inline bool oracle_install_for(struct oracle_log *own, const struct oracle_log *peer,
                                      uint64_t index)
{
    return oracle_at(peer, index).kind != SLOT_WHOLE && oracle_install(own, peer, index);
}

/* ---- C2: what was never committed ---- */

static inline bool oracle_lacks(const struct oracle_log *l, uint64_t index, uint64_t term)
{
    struct slot slot = oracle_at(l, index);
    bool known = slot.kind == SLOT_WHOLE || slot.kind == SLOT_DAMAGED;
    return slot.kind == SLOT_NEVER_HAD || (known && slot.term != term);
}

static inline bool oracle_drop(struct oracle_log *own, const struct oracle_log *a,
                               const struct oracle_log *b, uint64_t index)
{
    uint64_t term = oracle_at(own, index).term;
    uint64_t ours = oracle_last_term(own);
    uint64_t theirs = 0;
    const struct oracle_log *peers[] = {a, b};
    if (oracle_at(own, index).kind == SLOT_UNKNOWN) {
        return false;
    }
    for (size_t i = 0; i < 2; i++) {
        struct slot slot = oracle_at(peers[i], index);
        bool known = slot.kind == SLOT_WHOLE || slot.kind == SLOT_DAMAGED;
        theirs = known && slot.term > theirs ? slot.term : theirs;
    }
    bool later = theirs > ours && !oracle_has_unknown(own, index);
    bool never = oracle_lacks(a, index, term) && oracle_lacks(b, index, term);
    if (later || never) {
        own->last = index - 1;
        own->end_unknown = false;
    }
    return later || never;
}

/* ---- C3: one log decides ---- */

/* The others have lost no identity: the more up-to-date one of them replaces ours. */
static inline bool oracle_replace(struct oracle_log *own, const struct oracle_log *a,
                                  const struct oracle_log *b)
{
    if (!oracle_has_unknown(own, own->snapshot_index + 1) ||
        oracle_has_unknown(a, a->snapshot_index + 1) ||
        oracle_has_unknown(b, b->snapshot_index + 1)) {
        return false;
    }
    uint64_t term_a = oracle_last_term(a);
    uint64_t term_b = oracle_last_term(b);
    const struct oracle_log *best =
        term_a > term_b || (term_a == term_b && a->last > b->last) ? a : b;
    struct oracle_log next = *best;
    next.slots = mem_dup(best->slots, (best->last - best->first + 2) * sizeof *best->slots);
    next.term = own->term;
    for (uint64_t i = next.first; i <= next.last; i++) {
        struct slot slot = oracle_at(own, i);
        if (slot.kind == SLOT_WHOLE && slot.term == oracle_at(&next, i).term) {
            *oracle_slot(&next, i) = slot;
        }
    }
    oracle_forget(own);
    *own = next;
    return true;
}

/* ---- all of it ---- */

/* One thing that a rule allows; false: none. */
static inline bool oracle_step(struct oracle_log logs[ORACLE_NODES], size_t n)
{
    struct oracle_log *own = &logs[n];
    const struct oracle_log *a = &logs[(n + 1) % ORACLE_NODES];
    const struct oracle_log *b = &logs[(n + 2) % ORACLE_NODES];
    if (own->first > own->snapshot_index + 1) {
        return oracle_install(own, a, own->first - 1) || oracle_install(own, b, own->first - 1);
    }
    for (uint64_t i = own->snapshot_index + 1; i <= own->last; i++) {
        if (oracle_is_hole(oracle_at(own, i)) &&
            (oracle_fill(logs, n, i) || oracle_install_for(own, a, i) ||
             oracle_install_for(own, b, i) || oracle_drop(own, a, b, i))) {
            return true;
        }
    }
    return oracle_replace(own, a, b);
}

static inline void oracle_run(struct oracle_log logs[ORACLE_NODES])
{
    for (bool any = true; any;) {
        any = false;
        for (size_t n = 0; n < ORACLE_NODES; n++) {
            any = oracle_step(logs, n) || any;
        }
    }
}

#endif
