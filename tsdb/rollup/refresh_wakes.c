/* SPDX-License-Identifier: Apache-2.0 */
/* Sizes a round of woken series by the limits, the quota and the memory budget. */
#include "tsdb/rollup/refresh_wakes.h"

#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/ended/loaded_series.h"

/* The smallest share lets a view fill although active series have reached a limit. */
enum { LARGEST_SHARE = 8, SMALLEST_SHARE = 64 };
enum { WOKEN_SIZE = 320 }; /* approximate bytes of a series and its twin, without the tags */

/* A limit of 0 is none. */
static void lower_to_share(uint64_t *bound, uint64_t limit, uint64_t used)
{
    uint64_t share = used < limit ? (limit - used) / 2 : 0;
    share = share < limit / LARGEST_SHARE ? share : limit / LARGEST_SHARE;
    share = share > limit / SMALLEST_SHARE ? share : limit / SMALLEST_SHARE + 1;
    if (limit > 0 && share < *bound) {
        *bound = share;
    }
}

static uint64_t count_active(const struct catalog *c)
{
    uint64_t count = 0;
    for (size_t i = 0; i < catalog_table_count(c); i++) {
        const struct table *t = catalog_table(c, i);
        count += table_counts_series(t) ? active_series_count(t->series) : 0;
    }
    return count;
}

void refresh_wakes_set_bounds(struct refresh_wakes *w, const struct tsdb_view *v,
                              const struct table *source)
{
    const struct version *now = v->version;
    w->count_max = UINT64_MAX;
    w->size_max = UINT64_MAX;
    if (series_set_ended(source->series) == NULL ||
        settings_value(now->settings, SETTING_KEY_SERIES_RETIRE_AFTER) == 0) {
        return;
    }
    struct quota_meter quota =
        quota_meter_of(now->catalog, bytes_str(source->database), QUOTA_SERIES);
    w->count_max = ENDED_FILE_SERIES_MAX; /* one checkpoint can retire so many, and their twins */
    lower_to_share(&w->count_max,
                   (uint64_t)settings_value(now->settings, SETTING_KEY_SERIES_MAX_COUNT),
                   count_active(now->catalog));
    lower_to_share(&w->count_max,
                   (uint64_t)settings_value(now->settings, SETTING_KEY_SERIES_MAX_PER_TABLE),
                   active_series_count(source->series));
    lower_to_share(&w->count_max, quota.max, quota_meter_used(&quota));
    lower_to_share(&w->size_max, loaded_series_budget(v->loaded),
                   loaded_series_budget_used(v->loaded));
}

bool refresh_wakes_take(struct refresh_wakes *w, const struct series *s)
{
    w->is_spent |= w->count >= w->count_max || w->size >= w->size_max;
    if (!w->is_spent) {
        w->count++;
        w->size += WOKEN_SIZE + s->key.size + series_tags(s, UINT64_MAX).size;
    }
    return !w->is_spent;
}
