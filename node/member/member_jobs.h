/* SPDX-License-Identifier: Apache-2.0 */
/* Submits the member's jobs to the lanes (lane.h) and counts them. The member
 * cannot close while a job is in flight. A log lane that makes no progress
 * means a stalled disk (safety-rules.md H2). */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_JOBS_H
#define TIDEMARK_NODE_MEMBER_MEMBER_JOBS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/member/lane.h"
#include "node/member/member.h"

enum {
    MEMBER_STOPPED_MS = 1500, /* a longer gap between ticks means that the process was suspended */
    /* The disk counts as stalled after this long without progress (safety-rules.md H2). */
    MEMBER_DISK_STALL_MS = 2000,
    /* The same while a job resets the log to install a snapshot. */
    MEMBER_SWAP_STALL_MS = 300000,
    MEMBER_DISK_TIMEOUT_MS = 300000, /* the default of member_options.disk_timeout_ms */
};

struct member_jobs {
    size_t count;     /* jobs in flight on all lanes */
    size_t log_count; /* jobs in flight on the log lane */
    /* When the log lane last made progress, or got a job after being idle. */
    uint64_t log_progress_ms;
    unsigned log_pulse; /* storage_pulse() at the last check */
    uint64_t ticked_ms; /* the last tick; a long gap means a suspended process */
};

void member_submit(struct member *m, struct job *job, enum lane lane, void (*work)(struct job *),
                   void (*done)(struct job *));
/* Submits a job that reads all rows. The pool runs it only when no other job of the member is
 * waiting. */
void member_submit_long(struct member *m, struct job *job, void (*work)(struct job *),
                        void (*done)(struct job *));
/* Every done() callback must call this first. False means that the member is stopping or the disk
 * has failed, and the caller must only free the job. */
bool member_job_ended(struct member *m, const struct job *job);
/* Returns for how long the disk has made no progress if it is stalled, and otherwise 0. */
uint64_t member_jobs_stalled_ms(const struct member *m);
/* Stops the node if its disk has been stalled for the disk timeout. */
void member_jobs_tick(struct member *m);
void member_jobs_open(struct member *m);

/* A job that reads the current state. Its owner embeds it as the first field.
 *
 *   pin on LANE_APPLY ──► begin() ──► work() ──► unpin ──► end() */
struct view_job {
    struct job job;
    struct member *member;
    const struct view_job_kind *kind;
    struct tsdb_view *view; /* valid in begin() and work() */
    bool needs_store;       /* work() sets it to run again on LANE_COLD, with the same view */
};

struct view_job_kind {
    /* On the loop: returns the lane for work(). NULL: it runs as by member_submit_long(). */
    enum lane (*begin)(struct view_job *j);
    void (*work)(struct view_job *j);
    /* On the loop. Without 'go' the member is stopping, and work() may not have run. */
    void (*end)(struct view_job *j, bool go);
};

/* member_may_view() must hold. */
void member_submit_with_view(struct member *m, struct view_job *j,
                             const struct view_job_kind *kind);

#endif
