/* SPDX-License-Identifier: Apache-2.0 */
/* Jobs that must not run on the loop thread, and the worker queues ("lanes")
 * that run them.
 *
 *   loop:  host->submit(job) ─────────► lane: job->work(job), in order, one thread
 *   loop:  job->done(job)    ◄───────── the lane's whole queue at once
 *
 *   LANE_LOG    Hard state, control file and both logs. The lane runs all queued
 *               jobs and then calls storage_sync() once (group commit). A job
 *               that needs the sync completes after it.
 *   LANE_APPLY  Owns the struct tsdb. Scans read no files here, because a stalled
 *               read would delay the acknowledgement of all writes.
 *   LANE_READ   The first rows of short scans, kept apart from long work.
 *   LANE_ARCHIVE Writes archive files and runs archive_command, which may hang.
 *   LANE_TIER   Moves parts to the object store and back. Its requests may hang.
 *   LANE_COLD   Reads that may wait for the object store. Like the pool, it has several
 *               threads. On the lanes other than these two, such a read fails.
 *   LANE_POOL   Checkpoints, snapshots and long scans. The member's jobs are short
 *               and run before those of clients, because stalled writes and
 *               lagging peers wait for them. Reads of all rows get no priority.
 *
 * A job belongs to the lane from submit until done(). The submitter owns its
 * memory. done() always runs on the loop thread, also after a failure. */
#ifndef TIDEMARK_NODE_MEMBER_LANE_H
#define TIDEMARK_NODE_MEMBER_LANE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

enum lane {
    LANE_LOG,
    LANE_APPLY,
    LANE_READ,
    LANE_ARCHIVE,
    LANE_TIER,
    LANE_COLD,
    LANE_POOL,
    LANE_COUNT,
};

static inline bool lane_may_wait_for_store(enum lane lane)
{
    return lane == LANE_TIER || lane == LANE_COLD;
}

struct job {
    struct job *next; /* the next job in the same queue */
    enum lane lane;
    bool first; /* on LANE_POOL: runs before the jobs without this flag */
    /* The submitter is about to add another job to the same lane, so this job wakes no thread. A
     * woken thread might take the loop's core and delay the remaining submits. */
    bool followed;
    /* For LANE_APPLY: work() takes less time than waking a thread, and never blocks. A host may run
     * it inside submit() if the lane has no other job. */
    bool instant;
    bool empty;                    /* work() does nothing, so a host may skip the lane */
    void (*work)(struct job *job); /* runs on the lane's thread */
    void (*done)(struct job *job); /* runs on the event loop */
    void *context;                 /* for the submitter's use */
};

/* Claims an optional job. The worker and the loop race for the flag, which starts as false. Returns
 * true to the winner. If the worker wins, the job runs. If the loop wins, the job is skipped. */
static inline bool job_take(atomic_bool *is_taken)
{
    return !atomic_exchange(is_taken, true);
}

/* A FIFO of jobs. */
struct job_queue {
    struct job *first;
    struct job *last;
};

static inline void job_queue_push(struct job_queue *q, struct job *job)
{
    job->next = (struct job *)0;
    if (q->last != (struct job *)0) {
        q->last->next = job;
    } else {
        q->first = job;
    }
    q->last = job;
}

static inline struct job *job_queue_pop(struct job_queue *q)
{
    struct job *job = q->first;
    if (job != (struct job *)0) {
        q->first = job->next;
        if (q->first == (struct job *)0) {
            q->last = (struct job *)0;
        }
        job->next = (struct job *)0;
    }
    return job;
}

#endif
