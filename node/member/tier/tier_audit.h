/* SPDX-License-Identifier: Apache-2.0 */
/* Looks for damage in the object store (rule O15).
 *
 * Each voter reads its share of the cold parts at ts.tier.scrub_rate. The leader compares a listing
 * with the expected objects and sizes. Each begins a round every listing_ms, and the first one
 * claim_ms after the start. Both only raise suspicions, which tier_fetch.h then verifies.
 *
 * Objects under keys that the state does not know are *orphans*. They are reported and never removed
 * (O9). */
#ifndef TIDEMARK_NODE_MEMBER_TIER_TIER_AUDIT_H
#define TIDEMARK_NODE_MEMBER_TIER_TIER_AUDIT_H

#include "node/member/rate_limiter.h"
#include "node/member/tier/tier_jobs.h"

struct cold_download;

struct tier_scrubber {
    uint64_t next_ms;  /* when the next scrub round begins */
    size_t left_count; /* parts that this round has yet to visit */
    size_t position;   /* index of the current part among the cold parts of all VGroups */
    struct rate_limiter limiter;
    struct {
        struct cold_download *download; /* NULL: none is open */
        struct tier_object object;
        uint64_t size; /* bytes read by the last step */
    } task;
};

struct tier_lister {
    uint64_t next_ms; /* when the next listing round begins */
    /* The current sixteenth of the keys; a round lists them by the first hex digit of their
     * hash. */
    unsigned slice;
    bool is_listed; /* task.listing is complete and waits to be compared */
    bool is_comparing;
    struct tier_amount counted; /* unknown objects found so far in this round */
    struct tier_amount orphans; /* unknown objects found in the last complete round */
    bool has_orphan;
    struct cold_key orphan;
    struct {
        unsigned slice;
        uint64_t index; /* parts that became cold up to this log index must appear in the listing */
        struct object_listing listing;
    } task;
};

struct tier_auditor {
    struct tier_scrubber scrubber;
    struct tier_lister lister;
};

extern const struct tier_job_ops tier_scrub_job;
extern const struct tier_job_ops tier_list_job;

void tier_audit_init(struct member *m);
void tier_audit_deinit(struct tier_auditor *a);
/* Submits a pool job that compares a finished listing of the store with the state. */
void tier_audit_tick(struct member *m);
/* Yields the key of an object that the state does not know. Only the test switch that disables rule
 * O9 uses it. */
bool tier_audit_take_orphan(struct member *m, struct cold_key *out);

#endif
