/* SPDX-License-Identifier: Apache-2.0 */
/* Searches for empty series in background steps, and keeps the memory budget for series up to
 * date. */
#include "node/member/checkpoint/member_series.h"

#include "node/member/member_internal.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "tsdb/cold/cold_wait.h"
#include "tsdb/series/retire_search.h"
#include "tsdb/series/series_limits.h"
#include "tsdb/series/series_sweep.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/tsdb_series.h"
#include "tsdb/view.h"

enum {
    POLL_MS = 250,
    STEP_SERIES = 65536,
    PAUSE_MIN_MS = 1000,
    PAUSE_FAILED_MS = 30000,
    /* The pause after a search that found nothing, as a multiple of its duration. */
    PAUSE_FACTOR = 20,
};

struct sweep_job {
    struct view_job job;
    struct series_sweep *sweep; /* exactly one of these two is set */
    struct retire_search *retiring;
};

static void end_step(struct view_job *job, bool go)
{
    struct sweep_job *j = (struct sweep_job *)job;
    struct member *m = job->member;
    struct member_series *s = &m->series;
    bool sweeps = j->sweep != NULL;
    if (sweeps) {
        s->sweep = j->sweep;
        s->step_running = false;
    } else {
        s->retiring = j->retiring;
        s->retiring_runs = false;
    }
    mem_free(j);
    if (!go) {
        return;
    }
    if (sweeps && s->began_ms != 0 && !series_sweep_goes_on(s->sweep, m->db)) {
        bool is_urgent = s->near_limit || series_sweep_found(s->sweep, m->db) > 0;
        uint64_t pause_ms =
            !is_urgent && series_sweep_has_failed(s->sweep) ? PAUSE_FAILED_MS : PAUSE_MIN_MS;
        s->search_ms =
            m->now_ms + pause_ms + (is_urgent ? 1 : PAUSE_FACTOR) * (m->now_ms - s->began_ms);
        s->began_ms = 0;
    }
    member_series_tick(m);
}

static bool is_stopped(void *member)
{
    return ((struct member *)member)->series.step_stops;
}

static void work_step(struct view_job *job)
{
    struct sweep_job *j = (struct sweep_job *)job;
    if (j->sweep != NULL) {
        struct cold_wait before =
            cold_wait_set((struct cold_wait){cold_wait_is_forbidden(), is_stopped, job->member});
        series_sweep_step(j->sweep, job->member->db, job->view, STEP_SERIES);
        (void)cold_wait_set(before);
    } else {
        retire_search_step(j->retiring, job->member->db, job->view, STEP_SERIES);
    }
}

static enum lane choose_lane(struct view_job *job)
{
    bool sweeps = ((struct sweep_job *)job)->sweep != NULL;
    return sweeps && tier_state_part_count(tier_state_of(job->view->version)) > 0 ? LANE_COLD
                                                                                  : LANE_POOL;
}

static const struct view_job_kind step_kind = {choose_lane, work_step, end_step};

static void begin_step(struct member *m)
{
    struct sweep_job *j = mem_zalloc(sizeof *j);
    j->sweep = m->series.sweep;
    m->series.sweep = NULL;
    m->series.step_running = true;
    m->series.step_stops = false;
    member_submit_with_view(m, &j->job, &step_kind);
}

/* Whether to search for empty series now. Fast growth ends the pause early. Otherwise series churn
 * would make each search, and so each pause, longer than the last. */
static bool is_search_due(const struct member *m)
{
    const struct member_series *s = &m->series;
    return series_sweep_may_find(s->sweep, m->db) && (m->now_ms >= s->search_ms || s->is_awaited ||
                                                      series_sweep_is_outgrown(s->sweep, m->db));
}

static void tick_retiring(struct member *m)
{
    struct member_series *s = &m->series;
    if (s->retiring_runs) {
        return;
    }
    if (s->retiring == NULL) {
        s->retiring = retire_search_open();
    }
    retire_search_observe(s->retiring, member_wall_ms(m), s->near_limit);
    if (s->woken_index != 0 && member_checkpoint_complete_index(m) >= s->woken_index) {
        s->woken_index = 0;
        retire_search_ask_extra(s->retiring);
    }
    s->retires_woken = s->woken_index != 0 || retire_search_has_extra(s->retiring);
    if (!retire_search_goes_on(s->retiring, m->db)) {
        uint64_t pause_ms =
            s->near_limit && s->interval_ms > PAUSE_MIN_MS ? PAUSE_MIN_MS : s->interval_ms;
        if ((s->retiring_ms != 0 && m->now_ms < s->retiring_ms + pause_ms) ||
            !retire_search_may_find(s->retiring, m->db)) {
            return;
        }
        s->retiring_ms = m->now_ms;
    }
    struct sweep_job *j = mem_zalloc(sizeof *j);
    j->retiring = s->retiring;
    s->retiring = NULL;
    s->retiring_runs = true;
    member_submit_with_view(m, &j->job, &step_kind);
}

static void watch_memory(struct member *m)
{
    uint64_t size = tsdb_series_memory(m->db);
    if (size < m->series.memory_size) {
        m->series.full_index = 0;
        m->series.patience_ms = 0;
    }
    m->series.memory_size = size;
}

static void watch_limits(struct member *m)
{
    enum { SIZE_SHARE = 1024 }; /* tags never fill their limit exactly */
    struct member_series *s = &m->series;
    const struct series_limits l = tsdb_series_limits(m->db);
    bool is_full = l.budget_reached > 0 || l.used.count >= l.count_max ||
                   l.used.size >= l.size_max - l.size_max / SIZE_SHARE;
    if (!is_full || !s->near_limit) {
        s->full_index = 0;
    } else if (s->full_index == 0) {
        s->full_index = m->applied_index;
    }
}

/* Whether the settings let any series retire. */
static bool can_retire(struct member *m)
{
    const struct series_limits l = tsdb_series_limits(m->db);
    uint64_t count_min = (uint64_t)tsdb_setting_value(m->db, SETTING_KEY_SERIES_RETIRE_MIN_COUNT);
    return tsdb_setting_value(m->db, SETTING_KEY_SERIES_RETIRE_AFTER) > 0 &&
           (l.count_max >= count_min || l.used.count >= count_min);
}

bool member_series_may_find_room(struct member *m)
{
    struct member_series *s = &m->series;
    if (m->db == NULL) {
        return true; /* a snapshot is replacing the state */
    }
    watch_memory(m);
    uint64_t count = (uint64_t)tsdb_setting_value(m->db, SETTING_KEY_SERIES_MAX_COUNT);
    if (count != s->limit_count || tsdb_series_budget(m->db) != s->limit_size) {
        s->limit_count = count;
        s->limit_size = tsdb_series_budget(m->db);
        s->patience_ms = 0;
    }
    return can_retire(m) && (s->patience_ms == 0 || m->now_ms < s->patience_ms);
}

void member_series_refused(struct member *m)
{
    if (member_series_may_find_room(m) && m->series.patience_ms == 0) {
        m->series.patience_ms = m->now_ms + MEMBER_SERIES_PATIENCE_MS;
    }
}

void member_series_tick(struct member *m)
{
    struct member_series *s = &m->series;
    if (s->step_running &&
        (!member_may_view(m) || !member_may_propose(m) || member_views_are_large(m))) {
        s->step_stops = true;
    }
    if (!member_may_view(m)) {
        return;
    }
    watch_memory(m);
    if (m->now_ms >= s->poll_ms) {
        s->poll_ms = m->now_ms + POLL_MS;
        s->interval_ms = (uint64_t)tsdb_setting_value(m->db, SETTING_KEY_SERIES_RETIRE_INTERVAL);
        tsdb_series_set_budget(m->db, member_memory_series_budget(m));
        s->near_limit = member_may_propose(m) && tsdb_series_are_near_limit(m->db);
        watch_limits(m);
    }
    s->is_awaited = s->is_awaited && member_may_propose(m);
    s->retires_woken = s->retires_woken && member_may_propose(m);
    if (!member_may_propose(m) || member_is_draining(m) || m->level != NULL) {
        return;
    }
    tick_retiring(m);
    if (s->step_running) {
        return;
    }
    if (s->sweep == NULL) {
        s->sweep = series_sweep_open();
    }
    s->is_awaited = series_sweep_is_awaited(s->sweep, m->db) ||
                    (s->retiring != NULL && retire_search_is_urgent(s->retiring));
    if (series_sweep_goes_on(s->sweep, m->db)) {
        begin_step(m);
    } else if (is_search_due(m)) {
        s->began_ms = m->now_ms;
        begin_step(m);
    }
}

static bool has_empty(const struct member *m)
{
    return m->series.sweep != NULL && series_sweep_found(m->series.sweep, m->db) > 0;
}

static struct bytes retired_list(const struct member *m)
{
    return m->series.retiring != NULL ? retire_search_list(m->series.retiring, m->db)
                                      : (struct bytes){0};
}

bool member_series_can_remove(const struct member *m)
{
    return m->db != NULL && (has_empty(m) || retired_list(m).size > 0) &&
           (tsdb_compaction_index(m->db) == 0 || member_compaction_that_joins(m) != 0);
}

bool member_series_must_retire(const struct member *m)
{
    return m->series.near_limit && retired_list(m).size > 0;
}

void member_series_retire_woken(struct member *m)
{
    m->series.retires_woken = true;
    m->series.woken_index = m->applied_index;
}

bool member_series_wants_checkpoint(const struct member *m)
{
    if (m->series.full_index > member_control(m)->checkpoint_index) {
        return true;
    }
    return m->series.retires_woken &&
           (m->series.woken_index > member_control(m)->checkpoint_index ||
            (retired_list(m).size > 0 && member_series_can_remove(m)));
}

/* A list that does not fit in the entry waits for the next checkpoint. */
static void put_list(struct buf *checkpoint, uint32_t field, struct bytes list)
{
    size_t size_before = checkpoint->size;
    wire_put_bytes(checkpoint, field, list);
    if (checkpoint->size > LIMIT_ENTRY_SIZE_MAX - LIMIT_ENTRY_OVERHEAD_SIZE_MAX) {
        checkpoint->size = size_before;
    }
}

void member_series_put_empty(const struct member *m, struct buf *checkpoint)
{
    if (!member_series_can_remove(m)) {
        return;
    }
    struct bytes retired = retired_list(m);
    if (retired.size > 0) {
        put_list(checkpoint, PB_CHECKPOINT_RETIRED_SERIES, retired);
    }
    if (has_empty(m)) {
        struct buf list = {0};
        series_sweep_put_list(m->series.sweep, &list);
        put_list(checkpoint, PB_CHECKPOINT_EMPTY_SERIES, buf_bytes(&list));
        buf_deinit(&list);
    }
}

void member_series_forget(struct member *m)
{
    CHECK(!m->series.step_running);
    CHECK(!m->series.retiring_runs);
    retire_search_close(m->series.retiring);
    series_sweep_close(m->series.sweep);
    m->series = (struct member_series){0};
}
