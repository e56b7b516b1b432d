/* SPDX-License-Identifier: Apache-2.0 */
/* Background compaction of parts (tsdb_compaction_step()).
 *
 * Every node compacts on its own, one step at a time in the pool. Once the
 * leader has finished a compaction, its next CHECKPOINT command includes the
 * result. So only a node that is slower than the leader ever waits for one. If
 * a node reports that it lacks the disk space, the leader waits for it, up to
 * CHECKPOINTS_MAX checkpoints.
 *
 * A compaction is spread over checkpoint_completion_target of the time between
 * two checkpoints, which under load is shorter than the configured interval. It
 * stops pausing once another checkpoint has completed, and during a vacuum.
 *
 * A compaction needs as much free space as its inputs take. One that leaves out dead rows may need
 * far less, so it is attempted anyway, and the free space is measured after each step. */
#include "node/member/checkpoint/member_compaction.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/member_internal.h"
#include "tsdb/vacuum/vacuum.h"

enum {
    RETRY_MS = 1000,
    ATTEMPT_SIZE_MIN = 32 * LIMIT_KIB,
    PEER_PATIENCE_MS = 10000, /* how much longer than twice the leader's time a peer may take */
    /* The most checkpoints that may omit a planned compaction, so that parts do not pile up. */
    CHECKPOINTS_MAX = 32,
    ALL = 1000, /* 100%, in thousandths */
};

struct compaction_job {
    struct job job;
    struct member *member;
    uint64_t size_max;
    struct tsdb_compaction made;
    enum err_code code;
    struct err err;
};

/* Resets the progress if a new compaction was planned since the last call. */
static void follow(struct member *m)
{
    uint64_t index = tsdb_compaction_index(m->db);
    if (index != m->compaction.progress.index) {
        m->compaction.progress = (struct tsdb_compaction){.index = index};
        m->compaction.started_ms = m->now_ms;
        m->compaction.passed = 0;
        m->compaction.stuck = false;
        m->compaction.lacks_space = false;
        m->compaction.is_too_large = false;
        m->compaction.retry = (struct space_backoff){0};
    }
}

static void work_compact(struct job *job)
{
    struct compaction_job *j = (struct compaction_job *)job;
    j->code = tsdb_compaction_step(j->member->db, j->size_max, &j->made, &j->err);
}

static void take_step(struct member *m, const struct compaction_job *j)
{
    m->compaction.progress = j->made;
    m->compaction.ended_ms = m->now_ms;
    if (j->made.has_dead_rows && member_compaction_lacks_space(m)) {
        member_disk_space_cleaned(m); /* the next step needs a new measurement */
    }
    if (j->code == ERR_OK) {
        return;
    }
    log_warn(m->log, "node", "merge-waits", "reason=\"%s\"", j->err.text);
    if (j->made.unreadable) {
        m->compaction.stuck = true; /* until the part is repaired */
        member_damage_seen(m);
    } else if (j->code == ERR_NO_SPACE) {
        /* The free space looked sufficient, so a quota may be the cause. */
        m->compaction.is_too_large = true;
        space_backoff_failed(&m->compaction.retry, m->now_ms);
    } else {
        /* fail-stop, as for a failed checkpoint (D4). */
        member_fail(m, "merging parts: %s", j->err.text);
    }
}

static void done_compact(struct job *job)
{
    struct compaction_job *j = (struct compaction_job *)job;
    struct member *m = j->member;
    bool go = member_job_ended(m, job);
    m->compaction.step_running = false;
    member_view_closed(m);
    if (go) {
        take_step(m, j);
    }
    mem_free(j);
    if (!member_is_ending(m)) {
        member_checkpoint_resume(m);
        member_compaction_tick(m);
    }
}

static void submit(struct member *m, uint64_t size_max)
{
    struct compaction_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->size_max = size_max;
    m->compaction.step_running = true;
    member_view_opened(m); /* keeps the tsdb from being replaced during the job */
    member_submit(m, &j->job, LANE_POOL, work_compact, done_compact);
}

static uint64_t share_done(const struct tsdb_compaction *t)
{
    return t->rows_total == 0 ? 0 : t->rows_done * ALL / t->rows_total;
}

static bool is_due(const struct member *m)
{
    uint64_t between_ms = m->settings.checkpoint_interval_ms;
    if (m->compaction.interval_ms != 0 && m->compaction.interval_ms < between_ms) {
        between_ms = m->compaction.interval_ms;
    }
    uint64_t time_ms = between_ms * m->settings.completion_target / ALL;
    uint64_t passed_ms = m->now_ms - m->compaction.started_ms;
    return m->compaction.passed > 0 || passed_ms >= time_ms || tsdb_vacuum_is_running(m->db) ||
           tier_mover_is_urgent(m) || m->series.is_awaited || m->series.retires_woken ||
           share_done(&m->compaction.progress) <= passed_ms * ALL / time_ms;
}

/* Whether the rest of the compaction fits on the disk without taking space that writes need. */
static bool has_space(const struct member *m)
{
    const struct tsdb_compaction *t = &m->compaction.progress;
    return member_disk_space_beside(m, t->size_max / ALL * (ALL - share_done(t)));
}

/* Postpones the compaction by a second for lack of disk space, and logs that once. */
static void wait_for_space(struct member *m)
{
    m->compaction.retry_ms = m->now_ms + RETRY_MS;
    if (!m->compaction.lacks_space) {
        m->compaction.lacks_space = true;
        char text[ERR_TEXT_SIZE];
        member_compaction_message(m, text, sizeof text);
        log_warn(m->log, "node", "merge-waits", "reason=\"%s\"", text);
    }
    if (m->compaction.progress.rows_done > 0) {
        submit(m, 0);
    }
}

/* How many bytes an attempt may write next. It stays far enough from the reserve that no write is
 * refused for it. Only a vacuum that finds the disk that full already may use the reserve. */
static uint64_t attempt_size(struct member *m, uint64_t step_size)
{
    bool is_roomy = member_disk_space_beside(m, step_size + 2 * m->disk_space.measured.segment);
    if (m->compaction.progress.rows_done == 0) {
        m->compaction.uses_reserve = !is_roomy && tsdb_vacuum_is_running(m->db);
    }
    if (!m->compaction.uses_reserve) {
        return is_roomy ? step_size : 0;
    }
    uint64_t size = member_disk_space_spare(m) / 2;
    if (size < ATTEMPT_SIZE_MIN) {
        return 0;
    }
    return size < step_size ? size : step_size;
}

static void attempt(struct member *m, uint64_t step_size)
{
    if (member_disk_space_is_outdated(m)) {
        return;
    }
    uint64_t size = attempt_size(m, step_size);
    m->compaction.is_too_large = size == 0;
    if (size > 0) {
        submit(m, size);
        return;
    }
    if (m->compaction.progress.rows_done > 0) {
        space_backoff_failed(&m->compaction.retry, m->now_ms);
    }
    wait_for_space(m);
}

void member_compaction_tick(struct member *m)
{
    bool takes_part = member_is_active(m);
    if (!takes_part || !member_may_view(m) || m->compaction.step_running || member_is_draining(m) ||
        m->level != NULL) {
        return;
    }
    follow(m);
    const struct tsdb_compaction *t = &m->compaction.progress;
    if (t->index == 0 || t->whole || m->compaction.stuck || m->now_ms < m->compaction.retry_ms ||
        !space_backoff_look(&m->compaction.retry, m->now_ms, member_disk_space_free(m))) {
        return;
    }
    uint64_t step_size =
        m->options.checkpoint_step != 0 ? m->options.checkpoint_step : MEMBER_WRITE_STEP;
    if (t->rows_total == 0 && !member_disk_space_beside(m, step_size)) {
        submit(m, 0); /* writes nothing, but tells the size of the compaction */
    } else if (has_space(m)) {
        if (is_due(m)) {
            m->compaction.is_too_large = false;
            submit(m, step_size);
        }
    } else if (t->has_dead_rows) {
        attempt(m, step_size);
    } else {
        m->compaction.is_too_large = true;
        wait_for_space(m);
    }
}

void member_compaction_checkpointed(struct member *m)
{
    follow(m);
    m->compaction.passed +=
        m->compaction.progress.index != member_control(m)->checkpoint_index ? 1 : 0;
    m->compaction.interval_ms =
        m->compaction.checkpoint_ms == 0 ? 0 : m->now_ms - m->compaction.checkpoint_ms;
    m->compaction.checkpoint_ms = m->now_ms;
    member_compaction_tick(m);
}

void member_compaction_again(struct member *m)
{
    m->compaction.stuck = m->compaction.stuck && !member_has_others(m);
}

bool member_compaction_is_complete(const struct member *m)
{
    return m->compaction.progress.whole &&
           m->compaction.progress.index == tsdb_compaction_index(m->db);
}

bool member_compaction_lacks_space(const struct member *m)
{
    const struct tsdb_compaction *t = &m->compaction.progress;
    bool begun = m->db != NULL && t->index != 0 && t->index == tsdb_compaction_index(m->db);
    return begun && !t->whole && !has_space(m);
}

void member_compaction_message(const struct member *m, char *dst, size_t size)
{
    dst[0] = '\0';
    if (member_compaction_lacks_space(m)) {
        (void)snprintf(dst, size,
                       "disk nearly full: compaction waits until %s has another %" PRIu64
                       " bytes free",
                       storage_dir(m->storage), m->compaction.progress.size_max);
    }
}

/* Returns an awaited peer that lacks the disk space for the compaction, or NULL. There, a checkpoint
 * that includes the compaction would block, and so would all entries after the next checkpoint. */
static const struct peer *find_blocked_peer(const struct member *m)
{
    for (size_t i = 0; i < m->peers.count; i++) {
        const struct peer *p = &m->peers.items[i];
        if (member_peer_is_awaited(m, p) && p->compaction_blocked) {
            return p;
        }
    }
    return NULL;
}

bool member_compaction_is_in_the_way(const struct member *m)
{
    return m->compaction.step_running && tsdb_compaction_index(m->db) == 0;
}

bool member_compaction_is_stalled(const struct member *m)
{
    const struct member_compaction *c = &m->compaction;
    if (c->progress.index == 0 || c->progress.index != tsdb_compaction_index(m->db)) {
        return false;
    }
    if (!c->progress.whole) {
        return c->is_too_large && !c->step_running;
    }
    return find_blocked_peer(m) != NULL &&
           m->now_ms >= c->ended_ms + (c->ended_ms - c->started_ms) + PEER_PATIENCE_MS;
}

enum err_code member_compaction_check_space(const struct member *m, struct err *e)
{
    if (m->db == NULL || !member_compaction_is_stalled(m)) {
        return ERR_OK;
    }
    const struct tsdb_compaction *t = &m->compaction.progress;
    const struct peer *p = t->whole ? find_blocked_peer(m) : NULL;
    return err_set(e, ERR_NO_SPACE,
                   "disk full: rewriting parts needs up to %" PRIu64
                   " more bytes free %s %s; enlarge the volume, or remove more rows",
                   t->size_max, p != NULL ? "on node" : "in",
                   p != NULL ? p->name : storage_dir(m->storage));
}

uint64_t member_compaction_that_joins(const struct member *m)
{
    uint64_t index = m->compaction.progress.index;
    if (m->db == NULL || index != tsdb_compaction_index(m->db)) {
        return 0; /* the currently planned compaction has not been started */
    }
    bool can_repeat = find_blocked_peer(m) == NULL && !tier_mover_delays_merge(m);
    if (m->compaction.progress.whole) {
        return m->compaction.passed >= CHECKPOINTS_MAX || can_repeat ? index : 0;
    }
    /* With a corrupt part, a standalone node abandons the compaction inside the checkpoint. Cluster
     * nodes do so only once a checkpoint declares the part lost. So a cluster must not demand the
     * compaction while a repair is due, even before the compaction reaches the part again. Nor is
     * it demanded without disk space, which would block the checkpoint too. */
    if (member_has_others(m) && (m->compaction.stuck || member_part_repair_is_due(m))) {
        return 0;
    }
    /* No series retires beside a compaction (rule Y6), and compactions grow with the data. */
    bool is_overdue =
        m->compaction.passed >= CHECKPOINTS_MAX || (can_repeat && member_series_must_retire(m));
    return m->compaction.stuck || (is_overdue && has_space(m)) ? index : 0;
}

void member_compaction_forget(struct member *m)
{
    m->compaction.progress = (struct tsdb_compaction){0};
}
