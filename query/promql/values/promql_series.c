/* SPDX-License-Identifier: Apache-2.0 */
/* Makes, copies and merges series. */
#include <stdlib.h>

#include "promql/values/promql_values.h"

struct promql_grid promql_grid_make(struct sql_arena *a, int64_t start_ms, int64_t end_ms,
                                    int64_t step_ms)
{
    PROMQL_ASSERT(a->context, step_ms > 0);
    size_t count = end_ms < start_ms ? 0 : (size_t)((end_ms - start_ms) / step_ms) + 1;
    int64_t *times = sql_take(a, count * sizeof *times);
    for (size_t i = 0; i < count; i++) {
        times[i] = start_ms + ((int64_t)i * step_ms);
    }
    return (struct promql_grid){times, count};
}

struct promql_series *promql_series_new(struct sql_arena *a, struct bytes labels,
                                        struct promql_grid grid)
{
    struct promql_series *s = sql_take(a, sizeof *s);
    double *values = sql_take(a, grid.count * sizeof *values);
    double missing = PROMQL_NONE.value;
    /* Also covers the caller's loop that fills the series. */
    sql_charge(grid.count * SQL_WORK_STEP);
    for (size_t i = 0; i < grid.count; i++) {
        values[i] = missing;
    }
    *s = (struct promql_series){labels, grid.count, grid.times, values, NULL};
    return s;
}

bool promql_series_times_rise(const struct promql_series *s)
{
    for (size_t i = 1; i < s->count; i++) {
        if (s->times[i] <= s->times[i - 1]) {
            return false;
        }
    }
    return true;
}

struct promql_series promql_series_part(const struct promql_series *s, size_t first, size_t count)
{
    return (struct promql_series){s->labels, count, s->times + first, s->values + first,
                                  s->histograms != NULL ? s->histograms + first : NULL};
}

struct promql_series promql_series_compact(struct sql_arena *a, const struct promql_series *s)
{
    size_t count = 0;
    for (size_t i = 0; i < s->count; i++) {
        count += promql_has(s, i);
    }
    if (count == s->count) {
        return *s;
    }
    int64_t *times = sql_take(a, count * sizeof *times);
    struct promql_series *out = promql_series_new(a, s->labels, (struct promql_grid){times, count});
    for (size_t i = 0, n = 0; i < s->count; i++) {
        if (promql_has(s, i)) {
            times[n] = s->times[i];
            promql_set(a, out, n++, promql_at(s, i));
        }
    }
    return *out;
}

static bool copy_samples(struct sql_arena *a, struct promql_series *to, size_t at,
                         const struct promql_series *from)
{
    PROMQL_ASSERT(a->context, at + from->count <= to->count);
    sql_charge(from->count * SQL_WORK_STEP);
    for (size_t i = 0; i < from->count; i++) {
        if (!promql_has(from, i)) {
            continue;
        }
        if (promql_has(to, at + i)) {
            return false;
        }
        struct promql_sample sample = promql_at(from, i);
        if (sample.histogram != NULL) {
            sample.histogram = promql_histogram_copy(a, sample.histogram);
        }
        promql_set(a, to, at + i, sample);
    }
    return true;
}

struct promql_series *promql_series_copy(struct sql_arena *a, const struct promql_series *s)
{
    struct bytes times = promql_copy(a, bytes_of(s->times, s->count * sizeof *s->times));
    struct promql_grid grid = {(const void *)times.data, s->count};
    struct promql_series *copy = promql_series_new(a, promql_copy(a, s->labels), grid);
    (void)copy_samples(a, copy, 0, s);
    return copy;
}

bool promql_series_merge(struct promql_map *vector, const struct promql_series *s,
                         struct promql_grid grid)
{
    struct sql_arena *a = vector->arena;
    struct promql_entry *entry = promql_map_put(vector, s->labels);
    if (entry->value == NULL) {
        entry->value = promql_series_new(a, entry->key, (struct promql_grid){s->times, s->count});
    }
    size_t at = promql_series_cover(a, entry->value, promql_steps_of(s, grid), grid);
    return copy_samples(a, entry->value, at, s);
}

static int compare_series(const void *a, const void *b)
{
    return promql_labels_compare((*(const struct promql_series *const *)a)->labels,
                                 (*(const struct promql_series *const *)b)->labels);
}

void promql_series_sort(struct sql_list series)
{
    if (series.count > 1) {
        qsort((void *)series.items, series.count, sizeof(void *), compare_series);
    }
}
