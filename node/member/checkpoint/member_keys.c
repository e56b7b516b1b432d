/* SPDX-License-Identifier: Apache-2.0 */
/* Schedules the jobs that build indexes in the background, and that free their disk space. */
#include "node/member/checkpoint/member_keys.h"

#include "node/member/member_internal.h"
#include "tsdb/query/key_paging.h"

enum { POLL_MS = 250 };

typedef enum err_code index_build(const struct tsdb_view *v, struct scan_stop stop, struct err *e);

struct keys_job {
    struct view_job job;
    index_build *build;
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

static void work_drop(struct job *job)
{
    key_paging_drop_files(((struct member *)job->context)->db);
}

static void done_drop(struct job *job)
{
    struct member *m = job->context;
    (void)member_job_ended(m, job);
    m->keys.job_is_out = false;
    member_view_closed(m);
    mem_free(job);
}

static void drop_files(struct member *m)
{
    struct job *job = mem_zalloc(sizeof *job);
    job->context = m;
    m->keys.job_is_out = true;
    member_view_opened(m); /* keeps the tsdb from being replaced during the job */
    member_submit(m, job, LANE_POOL, work_drop, done_drop);
}

static bool is_stopped(void *keys)
{
    return ((struct member_keys *)keys)->stops;
}

static void work_prepare(struct view_job *job)
{
    struct keys_job *j = (struct keys_job *)job;
    struct err e;
    const struct scan_stop stop = {is_stopped, &job->member->keys};
    j->code = j->build(job->view, stop, &e);
}

static void end_prepare(struct view_job *job, bool go)
{
    struct keys_job *j = (struct keys_job *)job;
    struct member *m = job->member;
    if (go && (j->code == ERR_CORRUPT || j->code == ERR_IO)) {
        member_damage_seen(m);
    }
    if (j->build == key_paging_warm && m->keys.stops) {
        m->keys.is_warm = false;
    }
    m->keys.job_is_out = false;
    mem_free(j);
}

static void prepare(struct member *m, index_build *build)
{
    static const struct view_job_kind kind = {NULL, work_prepare, end_prepare};
    struct keys_job *j = mem_zalloc(sizeof *j);
    j->build = build;
    m->keys.job_is_out = true;
    m->keys.stops = false;
    member_submit_with_view(m, &j->job, &kind);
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
        prepare(m, key_paging_warm);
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
        drop_files(m);
    } else if (key_paging_has_demand(m->db) && may_prepare(m)) {
        prepare(m, key_paging_meet_demand);
    } else if (index != s->prepared_index && may_prepare(m) &&
               (member_may_propose(m) || s->has_paged)) {
        s->prepared_index = index;
        if (key_paging_is_needed(m->db)) {
            prepare(m, key_paging_prepare);
        }
    }
}
