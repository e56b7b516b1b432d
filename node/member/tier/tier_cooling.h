/* SPDX-License-Identifier: Apache-2.0 */
/* The leader uploads parts that are due to become cold (rules O1 to O4). It also copies borrowed
 * parts, whose objects belong to the cluster that this one was salvaged from (O13).
 *
 *   PLANNED ── BEGIN ──► BEGUN ── uploaded ──► SENT ── verified: COOL or REKEY ──► (done)
 *                          └──────────┬──────────┘
 *                                  FAILED ── ABANDON ──► (done)
 *
 * An upload belongs to one term of one process. Every other upload in the state is abandoned. Every
 * member verifies an upload, which also permits it to unlink its file later (O5). */
#ifndef TIDEMARK_NODE_MEMBER_TIER_TIER_COOLING_H
#define TIDEMARK_NODE_MEMBER_TIER_TIER_COOLING_H

#include "node/member/rate_limiter.h"
#include "node/member/tier/tier_jobs.h"

enum { TIER_OPEN_UPLOADS_MAX = 64 };

struct cold_upload;

enum tier_upload_stage {
    TIER_UPLOAD_PLANNED,
    TIER_UPLOAD_BEGUN,
    TIER_UPLOAD_SENT,
    TIER_UPLOAD_FAILED,
};

struct tier_open_upload {
    enum tier_upload_stage stage;
    struct tier_object object; /* before TIER_UPLOAD_SENT, only the key of its location is set */
    bool is_copy;              /* copies a part whose objects belong to another cluster */
    unsigned proposal_count;   /* how often the step that ends this stage was proposed */
};

struct tier_cooler {
    struct tier_open_upload uploads[TIER_OPEN_UPLOADS_MAX];
    size_t count;
    struct tier_backoff backoff; /* delays new uploads after a failure */
    struct rate_limiter limiter;
    struct {
        struct cold_upload *upload; /* NULL: none is open */
        struct cold_key key;
        uint64_t size; /* bytes sent by the last step */
        bool is_done;
    } task;
};

extern const struct tier_job_ops tier_upload_job;

/* Advances the uploads from the state and the members' reports, plans new ones, asks the members to
 * verify them, and records what blocks progress. */
void tier_cooling_tick(struct member *m);
/* Appends the pending upload steps for a checkpoint. 'is_proposed' is true if they go into the log,
 * and false if the caller only inspects them. */
void tier_cooling_put_steps(struct member *m, bool is_proposed, struct buf *steps);
/* Whether the upload at 'position' needs the file of a part stored by another cluster. If so, *out
 * describes that part. */
bool tier_cooling_source(const struct member *m, size_t position, struct tier_object *out);
/* Forgets the open uploads after a change of term. */
void tier_cooling_reset(struct tier_cooler *c);
void tier_cooling_deinit(struct tier_cooler *c);

#endif
