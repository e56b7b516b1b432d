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
 * the next checkpoint and the blockers from scratch. So a lost message or proposal needs no
 * handling. Nobody acts on a step in the store before a majority has its checkpoint on disk.
 *
 * Requests to the store are *jobs*. They take turns on LANE_TIER, one at a time, and never use the
 * tsdb. A hanging store therefore delays only other jobs. A stop cancels the request. Without
 * tiering, the mover submits no job and sends no message. */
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
    /* A read replica may report damage and supply a file, but blocks nothing (rule O10). */
    bool is_read_replica;
    bool is_connected;
    bool differs; /* the member's checkpoint differs from ours */
    uint64_t checkpoint_index;
    /* The member's report over the current link; NULL: none yet. */
    const struct tier_report *report;
    const struct tier_report *last; /* the member's last report over any link; NULL: none */
};

struct tier_peer {
    uint64_t id; /* 0: no report yet */
    bool is_current;
    uint64_t heard_ms;
    struct tier_report report;
};

/* Decides when the leader requests a checkpoint just to log its pending tiering steps. */
struct tier_pacing {
    bool wants_checkpoint;
    uint64_t since_ms;      /* since when tiering steps have been pending; 0: there are none */
    uint64_t proposed_ms;   /* when the last checkpoint was proposed */
    uint64_t proposed_hash; /* hash of the tiering steps in that checkpoint */
};

struct tier_mover {
    bool is_used;  /* tiering is on, or the state still has object keys */
    bool is_on;    /* ts.tier.cold_after is set */
    bool is_woken; /* the next tick is due at once */
    uint64_t ticked_ms;
    /* This node leads and has applied all earlier entries: its term, or UINT64_MAX if it is
     * standalone. Otherwise 0. */
    uint64_t term;

    /* 'version' and 'state' are valid only during a tick. */
    const struct version *version;
    const struct tier_state *state;
    uint64_t index_durable; /* a majority has this checkpoint on disk */
    struct tier_member members[LIMIT_NODES_MAX];
    size_t member_count;
    size_t voter_count;
    /* The blockers found in this tick; only lasting ones go into the report. */
    struct tier_blocker found[TIER_WORK_COUNT];

    uint64_t found_ms[TIER_WORK_COUNT]; /* since when each kind of work is blocked; 0: it is not */
    struct tier_report report;          /* this node's own report */
    uint64_t report_hash;
    uint64_t report_ms;                       /* when the report is sent even without a change */
    struct tier_peer peers[MEMBER_PEERS_MAX]; /* in the order of member_peers */
    struct tier_pacing pacing;
    /* Used while this node's checkpoint waits for the object store. */
    uint64_t stalled_ms;    /* when progress was last checked */
    uint64_t stalled_index; /* the applied index at that check */
    /* At that check the node lagged, and had applied nothing since the previous one. */
    bool is_stuck;
    struct tier_counters counters;

    struct tier_surveyor surveyor;
    struct tier_jobs jobs;
    struct tier_fetcher fetcher;
    struct tier_auditor auditor;
    struct tier_cooler cooler;
    struct tier_thawer thawer;
    struct tier_deleter deleter;
};

/* --- for the other tiering modules --- */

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
/* Counts the voters that report any of these facts (enum tier_fact) about the key. */
size_t tier_mover_count_voters(const struct member *m, const struct cold_key *key, unsigned facts);
/* The first member that reports all of these facts about the key; NULL: none does. */
const struct tier_member *tier_mover_find(const struct member *m, const struct cold_key *key,
                                          unsigned facts);
/* Whether all members use the same object store as this node, as far as is known. Otherwise 'b'
 * names one that does not. */
bool tier_mover_shares_store(const struct member *m, struct tier_blocker *b);
/* Sets 'b' to the problem that the member reports, or else says that the member is silent. */
void tier_member_block(const struct tier_member *who, struct tier_blocker *b);

/* --- tier_requests.c --- */

void tier_requests_tick(struct member *m);
/* Fails the waiting tiering requests, because the node no longer leads. */
void tier_requests_fail(struct member *m);

#endif
