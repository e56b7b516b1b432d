/* SPDX-License-Identifier: Apache-2.0 */
/* Grows, merges and expands the spans of a series. */
#include "promql/stored/promql_history.h"

enum { SPANS_MIN = 64 };

double promql_summary_add(enum promql_summary summary, double x, double y)
{
    if (summary == PROMQL_LEAST) {
        return y < x || isnan(x) ? y : x;
    }
    if (summary == PROMQL_GREATEST) {
        return y > x || isnan(x) ? y : x;
    }
    return x + y;
}

struct promql_span *promql_spans_add(struct sql_arena *a, struct promql_spans *s)
{
    if (s->count == s->capacity) {
        s->capacity = (2 * s->count) + SPANS_MIN;
        struct promql_span *larger = sql_take(a, s->capacity * sizeof *larger);
        s->items = s->count > 0 ? memcpy(larger, s->items, s->count * sizeof *larger) : larger;
    }
    return &s->items[s->count++];
}

void promql_spans_end(struct promql_spans *s, int64_t stale_ms)
{
    struct promql_span *last = s->count > 0 ? &s->items[s->count - 1] : NULL;
    if (last != NULL && stale_ms > last->last_ms && stale_ms < last->stale_ms) {
        last->stale_ms = stale_ms;
    }
}

/* 'next' does not begin before the last span. */
static void append_or_join(struct promql_spans *s, const struct promql_span *next,
                           enum promql_summary summary)
{
    if (metric_value_is_stale(next->last.value)) {
        promql_spans_end(s, next->last_ms);
        return;
    }
    if (s->count == 0 || s->items[s->count - 1].last_ms < next->first_ms) {
        s->items[s->count++] = *next;
        return;
    }
    struct promql_span *last = &s->items[s->count - 1];
    last->count += next->count;
    last->summary = promql_summary_add(summary, last->summary, next->summary);
    if (next->last_ms > last->last_ms) {
        last->last_ms = next->last_ms;
        last->last = next->last;
        last->stale_ms = next->stale_ms;
    }
}

void promql_spans_merge(struct sql_arena *scratch, struct promql_spans *s, size_t middle,
                        enum promql_summary summary)
{
    size_t count = s->count;
    if (middle == 0 || middle == count) {
        return;
    }
    const struct promql_span *all =
        memcpy(sql_take(scratch, count * sizeof *all), s->items, count * sizeof *all);
    s->count = 0;
    for (size_t i = 0, k = middle; i < middle || k < count;) {
        if (i < middle && k < count && all[i].last_ms == all[k].last_ms) {
            k++;
        } else if (k == count || (i < middle && all[i].first_ms <= all[k].first_ms)) {
            append_or_join(s, &all[i++], summary);
        } else {
            append_or_join(s, &all[k++], summary);
        }
    }
}

struct promql_series promql_spans_expand(struct sql_arena *a, const struct promql_spans *s,
                                         const struct promql_series *rows, bool shows_resets)
{
    size_t count_max = (3 * s->count) + rows->count;
    int64_t *times = sql_take(a, count_max * sizeof *times);
    struct promql_series *out =
        promql_series_new(a, rows->labels, (struct promql_grid){times, count_max});
    size_t n = 0;
    for (const struct promql_span *p = s->items; p < s->items + s->count; p++) {
        if (p->first_ms < p->last_ms) {
            times[n] = p->first_ms;
            promql_set(a, out, n++, p->first);
        }
        if (shows_resets && p->summary > 0 && p->first_ms < p->last_ms - 1 &&
            p->last.histogram == NULL) {
            times[n] = p->last_ms - 1;
            promql_set(a, out, n++, promql_float(INFINITY));
        }
        times[n] = p->last_ms;
        promql_set(a, out, n++, p->last);
    }
    for (size_t i = 0; i < rows->count; i++) {
        times[n] = rows->times[i];
        promql_set(a, out, n++, promql_at(rows, i));
    }
    out->count = n;
    return *out;
}
