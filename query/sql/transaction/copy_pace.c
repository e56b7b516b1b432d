/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a rewrite wait until the ended series that it has copied have retired again. */
#include "sql/transaction/copy_pace.h"

#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/series/series_limits.h"

enum {
    SLICE_SHARE = 16,         /* half of what is left when a limit counts as near */
    SLICE_SERIES_MAX = 32768, /* more could exhaust a small node within one transaction */
    POLL_MS = 50,
    WAIT_MS_MAX = 10 * 60 * 1000, /* nothing retires during a merge, which can take minutes */
};

static size_t count_in_memory(const struct table *t)
{
    return series_set_count(t->series) + series_set_woken_count(t->series, UINT64_MAX);
}

static uint64_t lower_limit(uint64_t limit, uint64_t optional)
{
    return optional > 0 && optional < limit ? optional : limit;
}

size_t copy_pace_slice(const struct version *v, const char *database, const struct table *old)
{
    struct series_limits limits = series_limits_of(v->catalog, v->settings);
    uint64_t limit = lower_limit(lower_limit(limits.count_max, limits.table_count_max),
                                 quota_meter_of(v->catalog, bytes_str(database), QUOTA_SERIES).max);
    bool fits = series_usage_of(v->catalog).count + series_set_total(old->series) <= limit;
    fits = fits && ended_set_live_count(series_set_ended(old->series)) <= SLICE_SERIES_MAX;
    return fits ? 0 : lower_limit(SLICE_SERIES_MAX, (limit + SLICE_SHARE - 1) / SLICE_SHARE);
}

struct copy_pace copy_pace_of(struct sql_execution *x, const struct table *removed,
                              const struct table *added)
{
    const struct version *v = x->view->version;
    const struct table *old = removed != NULL ? catalog_version(v->catalog, removed) : NULL;
    if (old == NULL || series_set_ended(old->series) == NULL || x->backend->pause == NULL) {
        return (struct copy_pace){0};
    }
    return (struct copy_pace){added->id, count_in_memory(old),
                              copy_pace_slice(v, old->database, old)};
}

static bool must_wait(const struct copy_pace *p, struct sql_execution *x)
{
    struct tsdb_view *v = NULL;
    struct err e;
    if (x->backend->pin(x->backend->self, false, &v, &e) != ERR_OK) {
        (void)sql_fail_with(x->context, &e);
        return false;
    }
    const struct table *hidden = catalog_table_of_id(v->version->catalog, p->hidden_id);
    bool waits = hidden != NULL && table_counts_series(hidden) &&
                 count_in_memory(hidden) > p->active_count &&
                 settings_value(v->version->settings, SETTING_KEY_SERIES_RETIRE_AFTER) > 0 &&
                 loaded_series_near_limit(v->loaded);
    x->backend->unpin(x->backend->self, v);
    return waits;
}

void copy_pace_wait(struct copy_pace *p, struct sql_execution *x)
{
    for (unsigned ms = 0; p->hidden_id != 0 && sql_continue(x->context) && must_wait(p, x);
         ms += POLL_MS) {
        if (ms >= WAIT_MS_MAX) { /* the new series are not ended ones, so the limit decides */
            p->hidden_id = 0;
        }
        x->backend->pause(x->backend->self, POLL_MS);
    }
}
