/* SPDX-License-Identifier: Apache-2.0 */
/* The observer, terms, network and elections of the Raft model in
 * repair_cluster.h. */
#ifndef TIDEMARK_RAFT_TEST_REPAIR_CLUSTER_ELECTION_H
#define TIDEMARK_RAFT_TEST_REPAIR_CLUSTER_ELECTION_H

#include "raft/test/repair_cluster_node.h"

/* ---- the observer ---- */

static inline void observe_commit(struct cluster *c, struct member *m, uint64_t from, uint64_t to)
{
    for (uint64_t i = from; i <= to; i++) {
        if (i <= member_base(m)) {
            continue;
        }
        if (c->committed[i].value == 0) {
            c->committed[i] = m->lab->log[i];
            c->committed_in[i] = m->lab->term;
            if (c->committed[i].slot.type == ENTRY_CHANGE) {
                c->change_committed = find_change(c, i, c->committed[i].slot.term);
            }
        } else if (!same_entry(c->committed[i], m->lab->log[i])) {
            cluster_fail(c, "two entries committed at one index", i);
        }
    }
}

static inline void observe_leader(struct cluster *c, size_t x)
{
    struct member *m = &c->members[x];
    size_t *leader = &c->leader_of[m->lab->term];
    if (*leader != 0 && *leader != x + 1) {
        cluster_fail(c, "two leaders in one term", m->lab->term);
    }
    *leader = x + 1;
    for (uint64_t i = 1; i <= CLUSTER_LOG; i++) {
        bool earlier = c->committed[i].value != 0 && c->committed_in[i] < m->lab->term;
        if (earlier && i > member_base(m) && !member_holds(m, i, c->committed[i])) {
            cluster_fail(c, "a leader lacks a committed entry", i);
        }
    }
}

static inline void observe_vote(struct cluster *c, size_t x, size_t candidate)
{
    size_t *vote = &c->voted[x][c->members[x].lab->term];
    if (*vote != 0 && *vote != candidate + 1) {
        cluster_fail(c, "two votes in one term", c->members[x].lab->term);
    }
    *vote = candidate + 1;
}

static inline void member_apply(struct cluster *c, struct member *m)
{
    uint64_t to = m->commit < m->persisted ? m->commit : m->persisted;
    for (uint64_t i = m->applied + 1; i <= to; i++) {
        m->applied = i;
        if (i <= member_base(m)) {
            continue;
        }
        struct lab_slot slot = m->lab->log[i];
        if (c->applied[i].value != 0 && !same_entry(c->applied[i], slot)) {
            cluster_fail(c, "another entry applied than before", i);
        }
        if (c->committed[i].value != 0 && !same_entry(c->committed[i], slot)) {
            cluster_fail(c, "another entry applied than committed", i);
        }
        c->applied[i] = slot;
    }
}

/* ---- terms ---- */

static inline void member_calm(struct member *m)
{
    m->role = CLUSTER_FOLLOWER;
    m->votes = 0;
    m->acknowledged = 0;
    m->lab->leader = 0;
    m->lab->leader_term = 0;
}

static inline void member_set_term(struct member *m, uint64_t term, uint64_t vote)
{
    CHECK(term >= m->lab->term);
    m->lab->term = term;
    m->term_seen = term;
    m->vote = vote;
}

static inline void member_see_term(struct member *m, uint64_t term)
{
    if (term > m->lab->term) {
        member_set_term(m, term, 0);
        member_calm(m);
    }
}

static inline void member_follow(struct member *m, size_t leader)
{
    if (m->lab->leader != leader + 1) {
        m->acknowledged = 0;
    }
    m->role = CLUSTER_FOLLOWER;
    m->votes = 0;
    m->lab->leader = leader + 1;
    m->lab->leader_term = m->lab->term;
}

/* A repair may have raised the term: of the node asked, or its own. */
static inline void cluster_notice_terms(struct cluster *c)
{
    for (size_t x = 0; x < c->nodes; x++) {
        struct member *m = &c->members[x];
        if (m->lab->term != m->term_seen) {
            CLUSTER_TRACE(c, "    %zu stores term %" PRIu64 "\n", x, m->lab->term);
            CHECK(m->lab->term > m->term_seen);
            m->term_seen = m->lab->term;
            m->vote = 0;
            member_calm(m);
        }
    }
}

/* ---- network ---- */

static inline bool cluster_linked(const struct cluster *c, size_t a, size_t b)
{
    return c->group[a] == c->group[b];
}

/* Most arrive at once, see cluster_settle(), the others later or never; what is
 * overtaken is lost. */
static inline void cluster_post(struct cluster *c, const struct cluster_message *m)
{
    bool linked = cluster_linked(c, m->from, m->to);
    if (!c->healing && (!linked || below(c, 8) < 2)) {
        if (c->message_count < CLUSTER_MESSAGES) {
            c->messages[c->message_count++] = *m;
        }
        return;
    }
    size_t kept = 0;
    for (size_t i = 0; i < c->message_count; i++) {
        if (c->messages[i].from != m->from || c->messages[i].to != m->to) {
            c->messages[kept++] = c->messages[i];
        }
    }
    c->message_count = kept;
    CHECK(c->direct_count < CLUSTER_DIRECT);
    c->direct[c->direct_count++] = *m;
}

/* One of the late ones arrives, and those before it on its link never do. */
static inline void cluster_post_late(struct cluster *c)
{
    if (c->message_count == 0) {
        return;
    }
    size_t at = below(c, c->message_count);
    struct cluster_message m = c->messages[at];
    size_t kept = 0;
    if (!cluster_linked(c, m.from, m.to)) {
        return;
    }
    for (size_t i = 0; i < c->message_count; i++) {
        bool before = i <= at && c->messages[i].from == m.from && c->messages[i].to == m.to;
        if (!before) {
            c->messages[kept++] = c->messages[i];
        }
    }
    c->message_count = kept;
    CLUSTER_TRACE(c, "    late message %zu to %zu\n", m.from, m.to);
    CHECK(c->direct_count < CLUSTER_DIRECT);
    c->direct[c->direct_count++] = m;
}

/* ---- elections ---- */

static inline void cluster_lead(struct cluster *c, size_t x)
{
    struct member *m = &c->members[x];
    m->role = CLUSTER_LEADER;
    m->lab->leader = x + 1;
    m->lab->leader_term = m->lab->term;
    CLUSTER_TRACE(c, "    %zu leads term %" PRIu64 "\n", x, m->lab->term);
    observe_leader(c, x);
    for (size_t p = 0; p < c->nodes; p++) {
        m->match[p] = 0;
        m->next[p] = member_last(m) + 1;
    }
}

static inline struct lab_slot new_entry(const struct member *m, size_t x, uint64_t index)
{
    return (struct lab_slot){{.kind = SLOT_WHOLE, .term = m->lab->term, .type = ENTRY_COMMAND},
                             index * 1000000 + m->lab->term * 1000 + x + 1};
}

static inline void cluster_submit(struct cluster *c, size_t x)
{
    struct member *m = &c->members[x];
    if (member_last(m) + 1 < CLUSTER_LOG) {
        uint64_t index = member_last(m) + 1;
        member_put(c, m, index, new_entry(m, x, index));
        CLUSTER_TRACE(c, "    %zu appends %" PRIu64 ":%" PRIu64 "\n", x, index, m->lab->term);
    }
}

/* A majority makes it the leader. */
static inline void on_votes(struct cluster *c, struct member *m)
{
    if (m->role == CLUSTER_CANDIDATE && member_sees_majority(c, m, m->votes)) {
        cluster_lead(c, m->lab->number);
        cluster_submit(c, m->lab->number); /* the barrier of a new leader */
    }
}

static inline void cluster_elect(struct cluster *c, size_t x)
{
    struct member *m = &c->members[x];
    if (m->lab->term >= CLUSTER_TERMS - 10 || !m->running || !member_sees_voter(m, x)) {
        return;
    }
    member_set_term(m, m->lab->term + 1, x + 1);
    member_calm(m);
    observe_vote(c, x, x);
    m->role = CLUSTER_CANDIDATE;
    m->votes = 1U << x;
    struct cluster_message request = {.type = VOTE,
                                      .from = x,
                                      .term = m->lab->term,
                                      .index = member_last(m),
                                      .index_term = member_term_at(m, member_last(m))};
    CLUSTER_TRACE(c, "    %zu stands in term %" PRIu64 "\n", x, request.term);
    for (size_t p = 0; p < c->nodes; p++) {
        if (p != x && member_sees_voter(m, p)) {
            request.to = p;
            cluster_post(c, &request);
        }
    }
    on_votes(c, m);
}

static inline void on_vote(struct cluster *c, const struct cluster_message *v)
{
    struct member *m = &c->members[v->to];
    member_see_term(m, v->term);
    uint64_t last = member_last(m);
    uint64_t last_term = member_term_at(m, last);
    bool later = v->index_term > last_term || (v->index_term == last_term && v->index >= last);
    bool grant = v->term == m->lab->term && (m->vote == 0 || m->vote == v->from + 1) &&
                 m->role == CLUSTER_FOLLOWER && later;
    if (grant) {
        m->vote = v->from + 1;
        observe_vote(c, v->to, v->from);
        CLUSTER_TRACE(c, "    %zu votes for %zu\n", v->to, v->from);
    }
    struct cluster_message result = {
        .type = VOTE_RESULT, .from = v->to, .to = v->from, .term = m->lab->term, .ok = grant};
    cluster_post(c, &result);
}

static inline void on_vote_result(struct cluster *c, const struct cluster_message *r)
{
    struct member *m = &c->members[r->to];
    member_see_term(m, r->term);
    if (m->role != CLUSTER_CANDIDATE || r->term != m->lab->term || !r->ok) {
        return;
    }
    m->votes |= 1U << r->from;
    on_votes(c, m);
}

#endif
