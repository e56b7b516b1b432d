/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the jobs in flight and detects a hung disk. */
#include "node/member/member_jobs.h"

#include "node/member/member_internal.h"
#include "node/member/member_weaken.h"

static void submit(struct member *m, struct job *job, void (*work)(struct job *),
                   void (*done)(struct job *))
{
    CHECK(m->state != MEMBER_STOPPED);
    job->work = work;
    job->done = done;
    m->jobs.count++;
    if (job->lane == LANE_LOG && m->jobs.log_count++ == 0) {
        m->jobs.log_progress_ms = m->now_ms;
    }
    m->host.submit(m->host.context, job);
}

void member_submit(struct member *m, struct job *job, enum lane lane, void (*work)(struct job *),
                   void (*done)(struct job *))
{
    job->lane = lane;
    job->first = true;
    submit(m, job, work, done);
}

void member_submit_long(struct member *m, struct job *job, void (*work)(struct job *),
                        void (*done)(struct job *))
{
    job->lane = LANE_POOL;
    job->first = false;
    submit(m, job, work, done);
}

bool member_job_ended(struct member *m, const struct job *job)
{
    CHECK(m->jobs.count > 0);
    m->jobs.count--;
    if (job->lane == LANE_LOG) {
        CHECK(m->jobs.log_count > 0);
        m->jobs.log_count--;
        m->jobs.log_progress_ms = m->now_ms;
        member_log_job_ended(m);
        const char *failed = storage_failed(m->storage);
        if (failed != NULL) {
            member_fail(m, "%s", failed);
        }
    }
    return !member_is_ending(m);
}

/* Stops the node if the log lane makes no progress (safety-rules.md H2). The check applies only
 * while the node serves, because startup reads the whole log in one job, and a WAL level change
 * creates segments in one job. Installing a snapshot gets a longer limit. A slow disk with a long
 * queue does not count as hung, since each finished sync is progress. */
static void check_disk(struct member *m)
{
    unsigned pulse = storage_pulse(m->storage);
    if (pulse != m->jobs.log_pulse) {
        m->jobs.log_pulse = pulse;
        m->jobs.log_progress_ms = m->now_ms;
    }
    bool serves = member_is_active(m);
    bool takes_part = serves && !member_level_reads_here(m);
    unsigned limit_ms = member_install_swaps(m) ? MEMBER_SWAP_HANG_MS : MEMBER_DISK_HANG_MS;
    if (takes_part && !is_weakened(m->options.weaken, WEAKEN_HANGS) && m->jobs.log_count > 0 &&
        m->now_ms >= m->jobs.log_progress_ms + limit_ms) {
        member_fail(m,
                    "the disk of %s has not finished a write for %u ms: the node cannot know which "
                    "writes are durable",
                    storage_dir(m->storage), limit_ms);
    }
}

void member_jobs_tick(struct member *m)
{
    if (m->now_ms > m->jobs.ticked_ms + MEMBER_STOPPED_MS) {
        m->jobs.log_progress_ms =
            m->now_ms; /* the process was suspended, so restart the hung-disk timer */
    }
    m->jobs.ticked_ms = m->now_ms;
    if (!member_is_ending(m)) {
        check_disk(m);
    }
}

void member_jobs_open(struct member *m)
{
    m->jobs.ticked_ms = m->now_ms;
}
