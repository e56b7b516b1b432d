/* SPDX-License-Identifier: Apache-2.0 */
/* Schedules the jobs that build indexes in the background, and that free their disk space. */
#include "node/member/checkpoint/member_keys.h"

#include "node/member/member_internal.h"
#include "tsdb/query/key_paging.h"

enum { POLL_MS = 250 };

struct keys_job {
    struct job job;
    struct member *member;
    struct tsdb_view *view; /* may be NULL */
    bool warms; /* it builds the indexes that fit the cache, instead of the paged ones */
    enum err_code code;
};

void member_keys_loaded(struct member *m)
{
    struct key_space *space = key_paging_space(m->db);
    if (space->io == NULL &&
        io_join(space->dir, storage_dir(m->storage), "spill", NULL) == ERR_OK) {
        space->io = storage_io(m->storage);
        space->log = m->log;
        space->is_forced = m->options.pages_all_keys;
        space->reserve = member_disk_space_reserve(m);
    }
    m->keys.prepared_index = 0;
    m->keys.is_warm = false;
}

void member_keys_stop(struct member *m)
{
    m->keys.stops = true;
}

static void end_job(struct keys_job *j)
{
    if (j->view != NULL) {
        tsdb_view_unpin(j->view);
    }
    if (j->warms && j->member->keys.stops) {
        j->member->keys.is_warm = false;
    }
    j->member->keys.job_is_out = false;
    member_view_closed(j->member);
    mem_free(j);
}

static void done_last(struct job *job)
{
    struct keys_job *j = (struct keys_job *)job;
    if (member_job_ended(j->member, job) && (j->code == ERR_CORRUPT || j->code == ERR_IO)) {
        member_damage_seen(j->member);
    }
    end_job(j);
}

static void work_drop(struct job *job)
{
    key_paging_drop_files(((struct keys_job *)job)->member->db);
}

static bool is_stopped(void *keys)
{
    return ((struct member_keys *)keys)->stops;
}

static void work_prepare(struct job *job)
{
    struct keys_job *j = (struct keys_job *)job;
    struct err e;
    const struct scan_stop stop = {is_stopped, &j->member->keys};
    j->code = j->warms ? key_paging_warm(j->view, stop, &e) : key_paging_prepare(j->view, stop, &e);
}

static void work_pin(struct job *job)
{
    struct keys_job *j = (struct keys_job *)job;
    j->view = tsdb_view_pin(j->member->db);
}

static void done_pin(struct job *job)
{
    struct keys_job *j = (struct keys_job *)job;
    if (member_job_ended(j->member, job)) {
        member_submit_long(j->member, job, work_prepare, done_last);
    } else {
        end_job(j);
    }
}

static struct job *new_job(struct member *m)
{
    struct keys_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    m->keys.job_is_out = true;
    m->keys.stops = false;
    member_view_opened(m);
    return &j->job;
}

/* A build beside another long read could leave the pool no thread for checkpoints. */
static bool may_prepare(const struct member *m)
{
    return member_is_active(m) && !member_is_installing(m) && !member_is_draining(m) &&
           !m->divergence.long_read && !member_views_are_large(m);
}

static void warm(struct member *m)
{
    m->keys.is_warm = true;
    if (key_paging_may_warm(m->db)) {
        struct job *job = new_job(m);
        ((struct keys_job *)job)->warms = true;
        member_submit(m, job, LANE_APPLY, work_pin, done_pin);
    }
}

void member_keys_tick(struct member *m)
{
    struct member_keys *s = &m->keys;
    if (s->job_is_out && !may_prepare(m)) {
        member_keys_stop(m);
        s->prepared_index = 0;
    }
    if (m->now_ms < s->poll_ms || !member_may_view(m)) {
        return;
    }
    s->poll_ms = m->now_ms + POLL_MS;
    struct key_space *space = key_paging_space(m->db);
    space->reserve = member_disk_space_reserve(m);
    s->has_paged = s->has_paged || space->size > 0;
    if (!s->job_is_out && !s->is_warm && may_prepare(m)) {
        warm(m);
    }
    if (s->job_is_out) {
        return;
    }
    uint64_t index = member_control(m)->checkpoint_index;
    if (space->size > 0 && member_disk_space_is_tight(m)) {
        member_submit(m, new_job(m), LANE_POOL, work_drop, done_last);
    } else if (index != s->prepared_index && may_prepare(m) &&
               (member_may_propose(m) || s->has_paged)) {
        s->prepared_index = index;
        if (key_paging_is_needed(m->db)) {
            member_submit(m, new_job(m), LANE_APPLY, work_pin, done_pin);
        }
    }
}
