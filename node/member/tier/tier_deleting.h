/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's deletion of objects (rules O9 to O11).
 *
 *   key:    retired ── no member needs it: RELEASE ──► released ── claim_count claims follow, and a
 *           listing shows only our own ──► its objects are removed ── DELETED ──► (forgotten)
 *   claim:  drawn ── CLAIM ──► logged ──► stored ──► listed
 *
 * A claim is a small object that shows that this cluster uses the store. The next claim is drawn
 * only when the last one was listed. Claims therefore count only the time in which a copy of the
 * cluster could have seen them. The leader removes its own older claims from the store. While it
 * has borrowed keys, it also keeps a claim under their cluster's prefix (O13). */
#ifndef TIDEMARK_NODE_MEMBER_TIER_TIER_DELETING_H
#define TIDEMARK_NODE_MEMBER_TIER_TIER_DELETING_H

#include "node/member/tier/tier_jobs.h"
#include "node/member/tier/tier_survey.h"
#include "tsdb/cold/cold_claims.h"

/* The leader's state for writing claim objects, valid for one term. */
struct tier_claimer {
    uint64_t drawn; /* a new claim id that is not in the log yet; 0: none */
    bool is_periodic;
    uint64_t newest; /* the newest claim logged in this term; 0: none */
    bool is_listed;  /* a listing of the store has shown the claim 'newest' */
    /* The state's claim_total and the start time of the last listing that showed the claim
     * 'newest'. */
    uint64_t listed_total;
    uint64_t listed_ms;
    bool is_reviewed; /* the last listing was compared with the state */
    bool is_clear;    /* the last listing had no claim of another cluster */
    uint64_t foreign[MEMBER_TIER_CLAIMS_MAX];
    size_t foreign_count;
    /* Our own old claims, to be removed from the store. */
    uint64_t obsolete[MEMBER_TIER_CLAIMS_MAX];
    size_t obsolete_count;
};

struct tier_deleter {
    struct tier_claimer claimer;
    uint64_t claim_total; /* the state's count of claims, which every member tracks */
    uint64_t claim_ms; /* when claim_total last changed, or this process first saw it; 0: not yet */
    struct cold_claims listed;
    struct {
        uint64_t claim;
        uint64_t total;
        uint64_t began_ms;
        uint64_t obsolete[MEMBER_TIER_CLAIMS_MAX];
        size_t obsolete_count;
        uint64_t parents[TIER_PARENTS_MAX];
        size_t parent_count;
        struct cold_claims listed;
    } claim_task;

    /* The last key whose objects were deleted. Keys are deleted in the order of their retirement,
     * so all earlier ones are deleted too. */
    bool has_removed;
    struct cold_key removed;
    struct {
        struct cold_key key;
        bool is_retired;
        bool is_done;
    } task;
};

extern const struct tier_job_ops tier_delete_job;

/* Determines what blocks the deletion of objects, for the status. */
void tier_deleting_tick(struct member *m);
void tier_deleting_put_steps(const struct member *m, struct buf *steps);
/* Resets the leader's deletion state after a change of term. */
void tier_deleting_reset(struct tier_deleter *d);
void tier_deleting_deinit(struct tier_deleter *d);

/* --- tier_claims.c --- */

extern const struct tier_job_ops tier_claim_job;

/* Runs on every member. On the leader it also creates new claims and checks the listed ones. */
void tier_claims_tick(struct member *m);
/* Whether the claims allow deleting a key. */
bool tier_claims_allow(const struct member *m, const struct tier_retired *r);

#endif
