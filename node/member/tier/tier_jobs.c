/* SPDX-License-Identifier: Apache-2.0 */
/* Schedules the tiering jobs one at a time with backoff, and checks the cluster's identity object
 * in the store. */
#include "node/member/tier/tier_jobs.h"

#include <stdio.h>

#include "base/backoff.h"
#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"
#include "tsdb/cold/cold_objects.h"

enum { DOUBLINGS_MAX = 4 };

void tier_backoff_fail(const struct member *m, struct tier_backoff *b, const struct err *e)
{
    if (b->failure_count == 0) {
        b->first_ms = m->now_ms;
    }
    b->last_ms = m->now_ms;
    b->failure_count++;
    b->err = *e;
}

bool tier_backoff_waits(const struct member *m, const struct tier_backoff *b)
{
    if (b->failure_count == 0) {
        return false;
    }
    uint64_t first_ms = m->options.tier.retry_ms;
    unsigned doublings = tier_mover_is_urgent(m) ? 0 : b->failure_count - 1;
    return m->now_ms < b->last_ms + backoff_pause(first_ms, first_ms << DOUBLINGS_MAX, doublings);
}

/* --- the identity object --- */

static bool prepare_identity(struct member *m)
{
    struct tier_mover *t = m->tier;
    const struct tier_survey *s = &t->surveyor.last;
    bool is_surveyed = s->cold.count + s->thawed.count == tier_state_part_count(t->state);
    t->jobs.identity_task.term = t->term;
    t->jobs.identity_task.has_key = s->has_own_key;
    t->jobs.identity_task.key = s->own_key;
    return t->term != 0 && t->jobs.identity_term != t->term && is_surveyed;
}

/* Checks the cluster's identity object, and writes it if it is missing. In the wrong S3 bucket it
 * would make every cold part look damaged. So it is written only where a cold part is readable, or
 * while there is no cold part. */
static enum err_code work_identity(struct member *m, const struct tier_site *site, struct err *e)
{
    const struct tier_jobs *c = &m->tier->jobs;
    enum err_code code = cold_identity_check(&site->place, site->cluster_id, e);
    if (code != ERR_UNAVAILABLE) {
        return code;
    }
    if (c->identity_task.has_key) {
        struct buf byte = {0};
        code = cold_objects_get(&site->place, &c->identity_task.key, COLD_SUMMARY,
                                (struct object_range){0, 1}, &byte, e);
        buf_deinit(&byte);
        if (code != ERR_OK && code != ERR_CORRUPT) {
            return code;
        }
    }
    code = cold_identity_put(&site->place, site->cluster_id, e);
    return code == ERR_OK ? cold_identity_check(&site->place, site->cluster_id, e) : code;
}

static void finish_identity(struct member *m, enum err_code code, const struct err *e)
{
    (void)e;
    struct tier_jobs *c = &m->tier->jobs;
    c->identity_term = code == ERR_OK ? c->identity_task.term : 0;
}

static const struct tier_job_ops identity_job = {prepare_identity, work_identity, finish_identity};

/* --- scheduling --- */

static const struct tier_job_ops *const ops[TIER_JOB_COUNT] = {
    [TIER_JOB_IDENTITY] = &identity_job,  [TIER_JOB_CLAIM] = &tier_claim_job,
    [TIER_JOB_DELETE] = &tier_delete_job, [TIER_JOB_UPLOAD] = &tier_upload_job,
    [TIER_JOB_FETCH] = &tier_fetch_job,   [TIER_JOB_SCRUB] = &tier_scrub_job,
    [TIER_JOB_LIST] = &tier_list_job,
};

static bool is_cancelled(void *context)
{
    struct member *m = context;
    return atomic_load(&m->stop.closed);
}

static void work_job(struct job *job)
{
    struct member *m = job->context;
    struct tier_jobs *c = &m->tier->jobs;
    c->code = is_cancelled(m) ? ERR_CANCELLED : ops[c->turn]->work(m, &c->site, &c->err);
}

static void note_failure(struct member *m)
{
    struct tier_jobs *c = &m->tier->jobs;
    c->err.code = c->code;
    tier_backoff_fail(m, &c->backoffs[c->turn], &c->err);
    if (c->code != ERR_UNAVAILABLE) {
        return;
    }
    m->tier->counters.failure_count++;
    if (c->backoffs[c->turn].failure_count > DOUBLINGS_MAX) {
        /* Recheck the identity object: without it, every missing object looks like an outage. */
        c->identity_term = 0;
    }
    if (log_news_take(&m->news, m->now_ms, c->turn, "tier-store-fails")) {
        log_warn(m->log, "node", "tier-store-fails", "reason=\"%s\"", c->err.text);
    }
}

static void done_job(struct job *job)
{
    struct member *m = job->context;
    struct tier_jobs *c = &m->tier->jobs;
    c->is_running = false;
    if (!member_job_ended(m, job)) {
        return;
    }
    if (c->code != ERR_OK) {
        (void)snprintf(c->last_error, sizeof c->last_error, "%s", c->err.text);
    }
    /* Corruption concerns a single key, so the job needs no backoff. */
    if (c->code == ERR_OK || c->code == ERR_CORRUPT) {
        c->backoffs[c->turn].failure_count = 0;
    } else {
        note_failure(m);
    }
    ops[c->turn]->finish(m, c->code, &c->err);
    tier_mover_wake(m);
}

static void submit(struct member *m, enum tier_job job)
{
    struct tier_jobs *c = &m->tier->jobs;
    if (c->site.place.store == NULL) {
        const struct object_stores *stores = m->options.tier.stores;
        c->site.place = (struct cold_place){stores->open(stores), m->options.tier.url};
        c->site.place.store->patience =
            (struct object_patience){.is_cancelled = is_cancelled, .context = m};
    }
    c->site.cluster_id = member_hard(m)->cluster_id;
    c->site.io = storage_io(m->storage);
    c->site.dir = storage_tsdb_dir(m->storage);
    c->turn = job;
    c->is_running = true;
    c->job = (struct job){.context = m};
    member_submit(m, &c->job, LANE_TIER, work_job, done_job);
}

void tier_jobs_tick(struct member *m)
{
    struct tier_jobs *c = &m->tier->jobs;
    if (m->options.tier.stores == NULL || member_is_draining(m)) {
        return;
    }
    for (unsigned i = 1; i <= TIER_JOB_COUNT && !c->is_running; i++) {
        enum tier_job job = (enum tier_job)((c->turn + i) % TIER_JOB_COUNT);
        if (tier_backoff_waits(m, &c->backoffs[job])) {
            continue;
        }
        if (ops[job]->prepare(m)) {
            submit(m, job);
        } else {
            c->backoffs[job].failure_count = 0; /* the work that failed is no longer needed */
        }
    }
}

bool tier_jobs_may_lead(const struct member *m)
{
    return m->tier->term != 0 && m->tier->jobs.identity_term == m->tier->term;
}

void tier_jobs_block(const struct member *m, enum tier_job job, struct tier_blocker *b)
{
    const struct tier_backoff *backoff = &m->tier->jobs.backoffs[job];
    if (backoff->failure_count == 0 && job != TIER_JOB_FETCH) {
        backoff = &m->tier->jobs.backoffs[TIER_JOB_IDENTITY];
    }
    const char *name = member_hard(m)->name;
    if (backoff->failure_count == 0) {
        return;
    }
    if (backoff->err.code == ERR_UNAVAILABLE) {
        tier_block(b, TIER_STORE_FAILS, name, "%s cannot use the object store: %s", name,
                   backoff->err.text);
    } else {
        tier_block(b, backoff->err.code == ERR_NO_SPACE ? TIER_NO_SPACE : TIER_DAMAGED, name,
                   "%s cannot use its own disk: %s", name, backoff->err.text);
    }
}

uint64_t tier_jobs_failing_ms(const struct member *m)
{
    uint64_t ms = 0;
    for (size_t i = 0; i < TIER_JOB_COUNT; i++) {
        const struct tier_backoff *b = &m->tier->jobs.backoffs[i];
        if (b->failure_count > 0 && b->err.code == ERR_UNAVAILABLE &&
            m->now_ms - b->first_ms >= ms) {
            ms = m->now_ms - b->first_ms + 1;
        }
    }
    return ms;
}
