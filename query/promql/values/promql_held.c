/* SPDX-License-Identifier: Apache-2.0 */
/* Holds series and other data only for the steps that have samples. */
#include "promql/values/promql_values.h"

struct promql_steps promql_steps_unite(struct promql_steps a, struct promql_steps b)
{
    size_t first = a.first < b.first ? a.first : b.first;
    size_t end = a.first + a.count > b.first + b.count ? a.first + a.count : b.first + b.count;
    return a.count > 0 ? (struct promql_steps){first, end - first} : b;
}

struct promql_series promql_series_trim(const struct promql_series *s)
{
    size_t first = 0;
    size_t end = s->count;
    while (first < end && !promql_has(s, first)) {
        first++;
    }
    while (first < end && !promql_has(s, end - 1)) {
        end--;
    }
    return promql_series_part(s, first, end - first);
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

size_t promql_series_cover(struct sql_arena *a, struct promql_series *s, struct promql_steps steps,
                           struct promql_grid grid)
{
    PROMQL_ASSERT(a->context, steps.count > 0 && steps.first + steps.count <= grid.count);
    struct promql_steps held = s->count > 0 ? promql_steps_of(s, grid) : (struct promql_steps){0};
    struct promql_steps wide = widen(held, steps, grid.count);
    if (wide.count > held.count) {
        struct promql_series *out = promql_series_new(a, s->labels, promql_grid_part(grid, wide));
        for (size_t i = 0; i < held.count; i++) {
            promql_set(a, out, held.first - wide.first + i, promql_at(s, i));
        }
        *s = *out;
    }
    return steps.first - wide.first;
}
