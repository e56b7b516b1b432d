/* SPDX-License-Identifier: Apache-2.0 */
/* The protocol between the members and the object store (safety-rules-tier.md).
 *
 *   every member   tier_survey    finds what is to be done
 *                  tier_fetch     downloads parts, to verify them or to keep their files
 *                  tier_audit     scrubs the store; the leader also lists it
 *                  tier_report    tells the peers what it has found
 *   the leader     tier_cooling   uploads parts, and cools them once they are verified
 *                  tier_thawing   thaws parts once their files are back
 *                  tier_deleting  releases keys, writes claims, and deletes objects
 *
 * Each tick compares the replicated state with the reports, and derives the orders, the steps for
 * the next checkpoint and the blockers anew. So a lost message or proposal needs no handling.
 * Nobody acts on a step in the store before a majority has its checkpoint on disk.
 *
 * Requests to the store are *jobs*. They take turns on LANE_TIER, one at a time, and never use the
 * tsdb. A hanging store therefore delays only other jobs. A stop cancels the request.
 * Without tiering, the mover submits no job and sends no message. */
#ifndef TIDEMARK_NODE_MEMBER_TIER_TIER_MOVER_H
#define TIDEMARK_NODE_MEMBER_TIER_TIER_MOVER_H

#include "node/member/member_peer.h"
#include "node/member/tier/tier_audit.h"
#include "node/member/tier/tier_cooling.h"
#include "node/member/tier/tier_deleting.h"
#include "node/member/tier/tier_fetch.h"
#include "node/member/tier/tier_jobs.h"
#include "node/member/tier/tier_survey.h"
#include "node/member/tier/tier_thawing.h"

/* A member of the cluster, as a tick sees it. */
struct tier_member {
    char name[LIMIT_NAME_SIZE_MAX + 1];
    bool is_self;
    bool votes;
    bool
        is_read_replica; /* it may report damage and supply a file, but blocks nothing (rule O10) */
    bool is_connected;
    bool differs; /* its checkpoint, from ours */
    uint64_t checkpoint_index;
    const struct tier_report *report; /* NULL: it has sent none over this link */
    const struct tier_report *last;   /* also from an earlier link; NULL: none */
};

struct tier_peer {
    uint64_t id; /* 0: no report yet */
    bool is_current;
    uint64_t heard_ms;
    struct tier_report report;
};

/* When the leader asks for a checkpoint for the sake of its steps. */
struct tier_pacing {
    bool wants_checkpoint;
    uint64_t since_ms;      /* steps have waited since then; 0: there are none */
    uint64_t proposed_ms;   /* of the last checkpoint */
    uint64_t proposed_hash; /* of its steps */
};

struct tier_mover {
    bool is_used;  /* tiering is on, or the state has keys */
    bool is_on;    /* ts.tier.cold_after is set */
    bool is_woken; /* the next tick is due at once */
    uint64_t ticked_ms;
    /* This node leads and has applied all earlier entries: its term, or UINT64_MAX if it is
     * standalone. Otherwise 0. */
    uint64_t term;

    /* Only during a tick. */
    const struct version *version;
    const struct tier_state *state;
    uint64_t index_durable; /* a majority has this checkpoint on disk */
    struct tier_member members[LIMIT_NODES_MAX];
    size_t member_count;
    size_t voter_count;
    struct tier_blocker found[TIER_WORK_COUNT]; /* the report has those that last */

    uint64_t found_ms[TIER_WORK_COUNT]; /* since when something blocks; 0: nothing does */
    struct tier_report report;          /* our own */
    uint64_t report_hash;
    uint64_t report_ms;                       /* when it is sent even without a change */
    struct tier_peer peers[MEMBER_PEERS_MAX]; /* in the order of member_peers */
    struct tier_pacing pacing;
    /* While this node's checkpoint waits for the store. */
    uint64_t stalled_ms;    /* when it last looked */
    uint64_t stalled_index; /* what it had applied then */
    bool is_stuck;          /* it lagged then, and had applied nothing since the look before */
    struct tier_counters counters;

    struct tier_surveyor surveyor;
    struct tier_jobs jobs;
    struct tier_fetcher fetcher;
    struct tier_auditor auditor;
    struct tier_cooler cooler;
    struct tier_thawer thawer;
    struct tier_deleter deleter;
};

/* --- for the modules above --- */

bool tier_has_keys(const struct tier_state *s);
void tier_mover_wake(struct member *m);
/* Updates 'term'. A change ends the leader's work and its requests. */
void tier_mover_follow_term(struct member *m);
/* The cold or thawed part that has the object's key; NULL: there is none. */
const struct tier_part *tier_mover_part(const struct member *m, const struct tier_object *o);

/* --- tier_members.c --- */

/* Fills 'members' for this tick. */
void tier_members_list(struct member *m);
void tier_members_send_report(struct member *m);
/* The leader's report, which may be our own. NULL: there is none. */
const struct tier_report *tier_mover_leader(const struct member *m);
/* The voters that report one of these facts about the key. */
size_t tier_mover_count_voters(const struct member *m, const struct cold_key *key, unsigned facts);
/* The first member that reports all of these facts about the key; NULL: none does. */
const struct tier_member *tier_mover_find(const struct member *m, const struct cold_key *key,
                                          unsigned facts);
/* Whether every member has our store, as far as it is known. Otherwise names one in 'b'. */
bool tier_mover_shares_store(const struct member *m, struct tier_blocker *b);
/* Repeats the member's own trouble in 'b', or says that it is silent. */
void tier_member_block(const struct tier_member *who, struct tier_blocker *b);

/* --- tier_requests.c --- */

void tier_requests_tick(struct member *m);
/* The node no longer leads. */
void tier_requests_fail(struct member *m);

#endif
