/* SPDX-License-Identifier: Apache-2.0 */
/* Holds series and other data only for the steps that have samples. */
#include "promql/values/promql_values.h"

struct promql_steps promql_steps_of(const struct promql_series *s)
{
    size_t first = 0;
    size_t end = s->count;
    while (first < end && !promql_has(s, first)) {
        first++;
    }
    while (first < end && !promql_has(s, end - 1)) {
        end--;
    }
    return (struct promql_steps){first, end - first};
}

/* Returns steps that include both. They grow geometrically, since an arena frees nothing. */
static struct promql_steps widen(struct promql_steps held, struct promql_steps more,
                                 size_t step_count)
{
    if (held.count == 0) {
        return more;
    }
    size_t first = held.first;
    size_t end = held.first + held.count;
    if (more.first < first) {
        first = more.first > held.count ? more.first - held.count : 0;
    }
    if (more.first + more.count > end) {
        end = more.first + more.count + held.count;
    }
    return (struct promql_steps){first, (end < step_count ? end : step_count) - first};
}

void *promql_strip_cover(struct sql_arena *a, struct promql_strip *s, size_t item_size,
                         struct promql_steps steps, size_t step_count)
{
    PROMQL_ASSERT(a->context, steps.count > 0 && steps.first + steps.count <= step_count);
    struct promql_steps wide = widen(s->steps, steps, step_count);
    if (wide.count > s->steps.count) {
        uint8_t *items = sql_new(a, wide.count, item_size);
        if (s->steps.count > 0) {
            memcpy(items + ((s->steps.first - wide.first) * item_size), s->items,
                   s->steps.count * item_size);
        }
        *s = (struct promql_strip){wide, items};
    }
    return (uint8_t *)s->items + ((steps.first - wide.first) * item_size);
}

static struct promql_series *spread(struct sql_arena *a, const struct promql_held *h,
                                    const int64_t *times, struct promql_steps steps)
{
    struct promql_series *out = promql_series_new(
        a, h->series.labels, (struct promql_grid){times + steps.first, steps.count});
    for (size_t i = 0; i < h->series.count; i++) {
        promql_set(a, out, h->first - steps.first + i, promql_at(&h->series, i));
    }
    return out;
}

void promql_held_cover(struct sql_arena *a, struct promql_held *h, struct promql_steps steps,
                       struct promql_grid grid)
{
    struct promql_steps wide =
        widen((struct promql_steps){h->first, h->series.count}, steps, grid.count);
    if (wide.count > h->series.count) {
        h->series = *spread(a, h, grid.times, wide);
        h->first = wide.first;
    }
}

const struct promql_series *promql_held_spread(struct sql_arena *a, const struct promql_held *h,
                                               struct promql_grid grid)
{
    return h->series.count == grid.count
               ? &h->series
               : spread(a, h, grid.times, (struct promql_steps){0, grid.count});
}
