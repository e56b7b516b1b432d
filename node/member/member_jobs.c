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

/* Only while others rely on us (safety-rules.md H2): a start reads the whole log in one job, a
 * change of the level makes new segments in one, and nothing is wrong. So does a checkpoint of
 * a peer while it is put in place: that may take longer, but not for ever. A slow disk with a
 * long queue does not hang: it finishes one sync after the other. */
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
            m->now_ms; /* we were stopped, not the disk: its time begins now */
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
