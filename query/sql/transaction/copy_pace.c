/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a copy wait until the ended series that it has copied have retired again. */
#include "sql/transaction/copy_pace.h"

#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/series/series_limits.h"

enum {
    SLICE_SHARE = 16,         /* half of what is left when a limit counts as near */
    SLICE_SERIES_MAX = 32768, /* more could exhaust a small node within one transaction */
};

/* After the last wait, the new series are taken not to be ended ones, and the limit decides. */
static const struct {
    unsigned pause_ms;
    unsigned waits_max;
    bool takes_checkpoints;
} waits[] = {
    [COPY_UNPACED] = {0, 0, false},
    /* Ten minutes, because nothing retires during a merge, and a refusal loses the whole copy. */
    [COPY_TO_HIDDEN] = {50, 12000, false},
    /* A series of a live table retires only after a checkpoint has its rows. */
    [COPY_TO_LIVE] = {500, 120, true},
};

static size_t count_in_memory(const struct table *t)
{
    return resident_series_of(t->series, UINT64_MAX).count;
}

static uint64_t lower_limit(uint64_t limit, uint64_t optional)
{
    return optional > 0 && optional < limit ? optional : limit;
}

static uint64_t series_limit_in(const struct version *v, const char *database)
{
    struct series_limits limits = series_limits_of(v->catalog, v->settings);
    return lower_limit(lower_limit(limits.count_max, limits.table_count_max),
                       quota_meter_of(v->catalog, bytes_str(database), QUOTA_SERIES).max);
}

/* A live table retires no series while it has few, so waiting would gain nothing. */
static bool may_retire(const struct version *v, const char *database, const struct table *old)
{
    uint64_t count_max =
        lower_limit(series_usage_of(v->catalog).count + series_set_total(old->series),
                    series_limit_in(v, database));
    return count_max >= (uint64_t)settings_value(v->settings, SETTING_KEY_SERIES_RETIRE_MIN_COUNT);
}

static size_t slice_of(const struct version *v, const char *database, const struct table *old)
{
    uint64_t limit = series_limit_in(v, database);
    bool fits = series_usage_of(v->catalog).count + series_set_total(old->series) <= limit;
    fits = fits && ended_set_live_count(series_set_ended(old->series)) <= SLICE_SERIES_MAX;
    return fits ? 0 : lower_limit(SLICE_SERIES_MAX, (limit + SLICE_SHARE - 1) / SLICE_SHARE);
}

struct copy_pace copy_pace_to_hidden(struct sql_execution *x, const struct table *removed,
                                     const struct table *added)
{
    const struct version *v = x->view->version;
    const struct table *old = removed != NULL ? catalog_version(v->catalog, removed) : NULL;
    if (old == NULL || series_set_ended(old->series) == NULL || x->backend->pause == NULL) {
        return (struct copy_pace){0};
    }
    return (struct copy_pace){.slice_series = slice_of(v, old->database, old),
                              .target = COPY_TO_HIDDEN,
                              .hidden_id = added->id,
                              .old_id = old->id,
                              .active_count = count_in_memory(old)};
}

/* NULL after an error, or if the copy is not paced. */
static struct tsdb_view *pin(const struct copy_pace *p, struct sql_execution *x)
{
    struct tsdb_view *v = NULL;
    struct err e;
    if (p->target == COPY_UNPACED || !sql_continue(x->context)) {
        return NULL;
    }
    return x->backend->pin(x->backend->self, false, &v, &e) == ERR_OK ||
                   sql_fail_with(x->context, &e)
               ? v
               : NULL;
}

void copy_pace_to_live(struct copy_pace *p, struct sql_execution *x, const char *database,
                       const struct table *old)
{
    p->target = series_set_ended(old->series) != NULL ? COPY_TO_LIVE : COPY_UNPACED;
    p->slice_series = 0;
    struct tsdb_view *v = pin(p, x);
    if (v != NULL) {
        p->target = may_retire(v->version, database, old) ? COPY_TO_LIVE : COPY_UNPACED;
        p->slice_series = p->target == COPY_TO_LIVE ? slice_of(v->version, database, old) : 0;
        x->backend->unpin(x->backend->self, v);
    }
}

size_t copy_pace_series_max(const struct copy_pace *p, size_t count_max)
{
    return lower_limit(count_max, p->slice_series);
}

/* A rewrite need not wait while it has no more series in memory than its old table. */
static bool lacks_room(const struct copy_pace *p, const struct tsdb_view *v)
{
    if (p->target == COPY_TO_HIDDEN) {
        const struct table *hidden = catalog_table_of_id(v->version->catalog, p->hidden_id);
        if (hidden == NULL || !table_counts_series(hidden) ||
            count_in_memory(hidden) <= p->active_count) {
            return false;
        }
        /* Series of the old table may have woken since, and their copies do not retire either. */
        const struct table *old = catalog_table_of_id(v->version->catalog, p->old_id);
        if (old != NULL && count_in_memory(hidden) <= count_in_memory(old)) {
            return false;
        }
    }
    return loaded_series_near_limit(v->loaded);
}

static bool may_wait(const struct copy_pace *p, const struct sql_execution *x)
{
    return x->backend->pause != NULL && p->wait_count < waits[p->target].waits_max &&
           sql_transaction_setting(x->transaction, SETTING_KEY_SERIES_RETIRE_AFTER) > 0;
}

static bool wait_once(struct copy_pace *p, struct sql_execution *x)
{
    const struct sql_backend *b = x->backend;
    struct err e;
    p->wait_count++;
    b->pause(b->self, waits[p->target].pause_ms);
    if (p->after_pause != NULL && !p->after_pause(p->owner, p->wait_count)) {
        return false;
    }
    return !waits[p->target].takes_checkpoints || b->checkpoint(b->self, &e) == ERR_OK ||
           sql_fail_with(x->context, &e);
}

void copy_pace_leave_room(struct copy_pace *p, struct sql_execution *x)
{
    for (struct tsdb_view *v; (v = pin(p, x)) != NULL;) {
        bool lacks = lacks_room(p, v);
        x->backend->unpin(x->backend->self, v);
        p->wait_count = lacks ? p->wait_count : 0;
        if (!lacks || !may_wait(p, x) || !wait_once(p, x)) {
            return;
        }
    }
}

bool copy_pace_await_room(struct copy_pace *p, struct sql_execution *x)
{
    struct sql_error *error = &x->context->error;
    if (p->target != COPY_TO_LIVE || !may_wait(p, x) ||
        !(sqlstate_is(error->state, SQLSTATE_OUT_OF_MEMORY) ||
          error->inner_cause == ERR_CAUSE_QUOTA)) {
        return false;
    }
    *error = (struct sql_error){0};
    return wait_once(p, x);
}
