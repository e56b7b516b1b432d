/* SPDX-License-Identifier: Apache-2.0 */
/* Summarizes all windows of a series, and reads each sample at most twice.
 *
 * Consecutive windows form a run if all begin before the end of the first one, the pivot. A pass
 * backward from the pivot summarizes the head of each window, and a pass forward its tail.
 *
 *   window 1   ├────── head ──────┤
 *   window 2        ├─── head ────┼ tail ┤
 *   window 3             ├─ head ─┼─── tail ───┤
 *
 * Nothing is ever subtracted from a summary. So a huge value, an infinity or a NaN has no effect on
 * the windows that do not contain it. */
#include "base/fast_path.h"
#include "promql/evaluation/promql_evaluation.h"

/* Like promql_skip_until(), but first tries to advance by *stride, the distance of the last move. */
static inline size_t advance(const struct promql_series *s, size_t at, size_t *stride,
                             int64_t time_ms)
{
    size_t guess = at + *stride;
    bool fits = guess > at && guess <= s->count && s->times[guess - 1] <= time_ms;
    size_t next = promql_skip_until(s, fits ? guess : at, time_ms);
    *stride = next - at;
    return next;
}

const struct promql_bounds *promql_find_bounds(const struct promql_window *all)
{
    const struct promql_task t = *all->task;
    const struct promql_series samples = all->samples;
    struct promql_bounds *bounds = sql_take(t.scratch, t.grid.count * sizeof *bounds);
    struct promql_bounds b = {0};
    struct promql_bounds strides = {0};
    for (size_t step = 0; step < t.grid.count; step++) {
        int64_t end_ms = promql_end_at(&t, all->node, step);
        b.first = advance(&samples, b.first, &strides.first, end_ms - all->node->range_ms);
        b.end = advance(&samples, b.end, &strides.end, end_ms);
        bounds[step] = b;
    }
    return bounds;
}

struct run {
    const struct promql_sliding *sliding;
    const struct promql_reducer *reducer;
    struct promql_steps steps;
    size_t pivot;
    uint8_t *heads; /* a summary for each step of the run */
    void *tail;
    void *piece;
};

static void summarize_heads(const struct run *run)
{
    const struct promql_sliding *s = run->sliding;
    const struct promql_reducer *r = run->reducer;
    size_t end = run->pivot;
    for (size_t i = run->steps.count; i-- > 0;) {
        uint8_t *head = run->heads + (i * r->size);
        size_t first = s->bounds[run->steps.first + i].first;
        if (first == end) {
            memcpy(head, head + r->size, r->size);
            continue;
        }
        r->summarize(s, (struct promql_bounds){first, end}, head);
        if (end < run->pivot) {
            r->join(s, head, head + r->size);
        }
        end = first;
    }
}

static void conclude_with_tails(const struct run *run)
{
    const struct promql_sliding *s = run->sliding;
    const struct promql_reducer *r = run->reducer;
    struct promql_bounds added = {.end = run->pivot};
    for (size_t i = 0; i < run->steps.count; i++) {
        uint8_t *head = run->heads + (i * r->size);
        size_t step = run->steps.first + i;
        added = (struct promql_bounds){added.end, s->bounds[step].end};
        if (added.first < added.end && added.first == run->pivot) {
            r->summarize(s, added, run->tail);
        } else if (added.first < added.end) {
            r->summarize(s, added, run->piece);
            r->join(s, run->tail, run->piece);
        }
        if (added.end > run->pivot) {
            r->join(s, head, run->tail);
        }
        s->results[step] = r->conclude(s, head, step);
    }
}

void promql_reduce(const struct promql_sliding *s, const struct promql_reducer *r)
{
    enum { SHARED_SAMPLES_MIN = 16 }; /* reading fewer samples again is cheaper than joining */
    struct sql_arena *a = s->all.task->scratch;
    struct run run = {s, r, .tail = sql_take(a, r->size), .piece = sql_take(a, r->size)};
    size_t capacity = 0;
    bool shares = s->count > 1 && fast_path_take(FAST_PATH_SLIDING_WINDOWS);
    for (size_t step = 0, end = 1; step < s->count; step = end++) {
        struct promql_bounds b = s->bounds[step];
        while (shares && end < s->count && s->bounds[end].first + SHARED_SAMPLES_MIN <= b.end) {
            end++;
        }
        sql_charge((b.end - b.first + end - step) * SQL_WORK_STEP);
        if (end - step > 1) {
            if (end - step > capacity) {
                capacity += end - step;
                run.heads = sql_take(a, capacity * r->size);
            }
            run.steps = (struct promql_steps){step, end - step};
            run.pivot = b.end;
            summarize_heads(&run);
            conclude_with_tails(&run);
        } else if (b.first < b.end) {
            r->summarize(s, b, run.piece);
            s->results[step] = r->conclude(s, run.piece, step);
        }
    }
}

struct promql_sample promql_over_floats(const struct promql_window *w)
{
    struct promql_task one = *w->task;
    one.grid = (struct promql_grid){&w->time_ms, 1};
    struct promql_sample result = PROMQL_NONE;
    const struct promql_bounds bounds = {0, w->samples.count};
    struct promql_sliding s = {*w, &bounds, one.node->args.count > 1 ? &w->parameter : NULL,
                               &result.value, 1};
    s.all.task = &one;
    one.node->function->slide(&s);
    return result;
}
