/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the jobs in flight and detects a stalled disk. */
#include "node/member/member_jobs.h"

#include <inttypes.h>

#include "node/member/member_internal.h"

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

/* Applies only while the node serves, because startup reads the whole log in one job, and a WAL
 * level change creates segments in one job. A slow disk with a long queue is not stalled, since
 * each finished sync is progress. The time is that of the last tick, which tells a stalled disk
 * from a suspended process. */
uint64_t member_jobs_stalled_ms(const struct member *m)
{
    const struct member_jobs *j = &m->jobs;
    if (j->log_count == 0 || j->ticked_ms < j->log_progress_ms + MEMBER_DISK_STALL_MS ||
        !member_is_active(m) || member_level_reads_here(m)) {
        return 0;
    }
    uint64_t ms = j->ticked_ms - j->log_progress_ms;
    return member_install_swaps(m) && ms < MEMBER_SWAP_STALL_MS ? 0 : ms;
}

static void check_disk(struct member *m)
{
    unsigned pulse = storage_pulse(m->storage);
    if (pulse != m->jobs.log_pulse) {
        m->jobs.log_pulse = pulse;
        m->jobs.log_progress_ms = m->now_ms;
    }
    if (member_jobs_stalled_ms(m) >= m->options.disk_timeout_ms) {
        member_fail(m,
                    "the disk of %s has not finished a write for %" PRIu64
                    " ms, and --disk-timeout has passed: repair the disk, and start the node again",
                    storage_dir(m->storage), member_jobs_stalled_ms(m));
    }
}

void member_jobs_tick(struct member *m)
{
    if (m->now_ms > m->jobs.ticked_ms + MEMBER_STOPPED_MS) {
        m->jobs.log_progress_ms = m->now_ms; /* the process was suspended, and not the disk */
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

/* --- jobs with a view --- */

static void unpin(struct view_job *j)
{
    if (j->view != NULL) {
        tsdb_view_unpin(j->view);
        j->view = NULL;
    }
}

static void work_with_view(struct job *job)
{
    struct view_job *j = (struct view_job *)job;
    j->needs_store = false;
    j->kind->work(j);
    CHECK(!j->needs_store || job->lane != LANE_COLD);
    if (!j->needs_store) {
        unpin(j);
    }
}

/* Follows the pin, and each run of work(). */
static void done_with_view(struct job *job)
{
    struct view_job *j = (struct view_job *)job;
    bool go = member_job_ended(j->member, job);
    if (!go || j->view == NULL) {
        unpin(j);
        member_view_closed(j->member);
        j->kind->end(j, go);
    } else if (j->needs_store) {
        member_submit(j->member, job, LANE_COLD, work_with_view, done_with_view);
    } else if (j->kind->begin != NULL) {
        member_submit(j->member, job, j->kind->begin(j), work_with_view, done_with_view);
    } else {
        member_submit_long(j->member, job, work_with_view, done_with_view);
    }
}

static void work_pin(struct job *job)
{
    struct view_job *j = (struct view_job *)job;
    j->view = tsdb_view_pin(j->member->db);
}

void member_submit_with_view(struct member *m, struct view_job *j, const struct view_job_kind *kind)
{
    *j = (struct view_job){.member = m, .kind = kind};
    member_view_opened(m);
    member_submit(m, &j->job, LANE_APPLY, work_pin, done_with_view);
}
