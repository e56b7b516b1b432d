/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the jobs that access the object store in round-robin order on LANE_TIER, and pauses each one
 * after it fails.
 *
 *   loop: prepare() ── true ──► lane: work() ──► loop: finish() ──► the next job
 *
 * From prepare() until finish(), the loop does not change what work() uses. The leader's jobs wait
 * until it has found the cluster's identity object in the store (rule O14). */
#ifndef TIDEMARK_NODE_MEMBER_TIER_TIER_JOBS_H
#define TIDEMARK_NODE_MEMBER_TIER_TIER_JOBS_H

#include "node/member/tier/tier_report.h"

enum tier_job {
    TIER_JOB_IDENTITY,
    TIER_JOB_CLAIM,
    TIER_JOB_DELETE,
    TIER_JOB_UPLOAD,
    TIER_JOB_FETCH,
    TIER_JOB_SCRUB,
    TIER_JOB_LIST,
    TIER_JOB_COUNT,
};

/* What work() may use, besides the task that prepare() has left in its module's struct. */
struct tier_site {
    struct cold_place place;
    uint64_t cluster_id;
    struct io *io;
    const char *dir; /* the local directory of the parts */
};

struct tier_job_ops {
    /* Called during a tick; returns false if there is nothing to do now. */
    bool (*prepare)(struct member *m);
    enum err_code (*work)(struct member *m, const struct tier_site *site, struct err *e);
    void (*finish)(struct member *m, enum err_code code, const struct err *e);
};

/* The retry state of a failing job. Initialize it with zeros. */
struct tier_backoff {
    unsigned failure_count; /* consecutive failures */
    uint64_t first_ms;
    uint64_t last_ms;
    struct err err; /* the last failure */
};

struct tier_jobs {
    struct job job;
    bool is_running;
    enum tier_job turn; /* the job that is running, or ran last */
    struct tier_site site;
    enum err_code code;
    struct err err;
    struct tier_backoff backoffs[TIER_JOB_COUNT];
    char last_error[MEMBER_TIER_TEXT_SIZE];

    /* The term in which this leader found the cluster's identity object in the store. */
    uint64_t identity_term;
    struct {
        uint64_t term;
        bool has_key;
        struct cold_key key;
    } identity_task;
};

void tier_backoff_fail(const struct member *m, struct tier_backoff *b, const struct err *e);
bool tier_backoff_waits(const struct member *m, const struct tier_backoff *b);

/* Starts the next job, if the lane is free. */
void tier_jobs_tick(struct member *m);
/* Whether this node leads and has found the cluster's identity object in the store. */
bool tier_jobs_may_lead(const struct member *m);
/* Describes in 'b' the last failure of the job, or of the check of the store's identity object. */
void tier_jobs_block(const struct member *m, enum tier_job job, struct tier_blocker *b);
/* Returns how long store requests have been failing, or 0 if they succeed. */
uint64_t tier_jobs_failing_ms(const struct member *m);

#endif
