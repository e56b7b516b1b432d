/* SPDX-License-Identifier: Apache-2.0 */
/* Makes samples from the frozen buckets of a materialized view, for times whose rows are gone. */
#include "promql/stored/promql_stored.h"
#include "tsdb/query/aggregate.h"
#include "tsdb/query/buckets.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

/* The aggregate that gives each summary other than PROMQL_ENDS. */
static const enum measure_function summary_measures[] = {[PROMQL_ENDS_AND_PEAK] = MEASURE_MAX,
                                                         [PROMQL_LEAST] = MEASURE_MIN,
                                                         [PROMQL_GREATEST] = MEASURE_MAX,
                                                         [PROMQL_TOTAL] = MEASURE_SUM};

/* The samples made from frozen buckets for one series, as growable arrays in an arena. */
struct points {
    struct sql_arena *arena;
    const struct promql_history *history;
    unsigned measures;                /* a bit for each enum measure_function to read */
    const struct promql_series *rows; /* the samples that the table has */
    size_t row; /* index of the first sample in 'rows' that has been neither added nor replaced */
    int64_t end_ms; /* exclusive end of the period */
    int64_t *times;
    double *values;
    double *weights;
    size_t count;
    size_t capacity;
};

static void *enlarge(const struct points *p, const void *words)
{
    void *larger = sql_take(p->arena, p->capacity * sizeof(uint64_t));
    return p->count > 0 ? memcpy(larger, words, p->count * sizeof(uint64_t)) : larger;
}

static void reserve(struct points *p, size_t more)
{
    if (p->times == NULL || p->count + more > p->capacity) {
        p->capacity = (2 * p->count) + more;
        p->times = enlarge(p, p->times);
        p->values = enlarge(p, p->values);
        p->weights = enlarge(p, p->weights);
    }
}

/* Returns the time of the next table row, or the end of the period. Samples from buckets must
 * precede it. */
static int64_t next_row_ms(const struct points *p)
{
    return p->row < p->rows->count ? p->rows->times[p->row] : p->end_ms;
}

static void add_point(struct points *p, int64_t ms, double value, double weight)
{
    if (ms < next_row_ms(p) && (p->count == 0 || ms > p->times[p->count - 1])) {
        reserve(p, 1);
        p->times[p->count] = ms;
        p->values[p->count] = value;
        p->weights[p->count++] = weight;
    }
}

static double value_of(const struct aggregate_state *s)
{
    return s->end.is_null ? PROMQL_NONE.value : metric_value_of(s->end.word);
}

static int64_t ms_of(const struct promql_history *h, int64_t time)
{
    const struct table *t = h->view->table;
    return t->precision == METRIC_PRECISION ? time : table_time_ms(t, time);
}

static bool has_time(const struct promql_series *s, int64_t ms)
{
    const struct rows all = {.count = s->count, .times = (int64_t *)(uintptr_t)s->times};
    size_t at = rows_find(&all, 0, ms);
    return at < s->count && s->times[at] == ms;
}

/* Skips table rows that arrived late, so that they do not hide a bucket. Rows expire oldest first,
 * so if the table lacks a bucket's last sample, its rows before that time are late. Late rows from
 * earlier buckets are kept. */
static void pass_late_rows(struct points *p, const struct promql_history *h, int64_t last_time)
{
    const struct rollup_definition *d = &h->view->offer.view->declared.rollup;
    int64_t last_ms = ms_of(h, last_time);
    if (last_ms < next_row_ms(p) || last_ms >= p->end_ms || has_time(p->rows, last_ms)) {
        return;
    }
    int64_t start = 0;
    int64_t end = 0;
    bucket_range(&(struct bucket_scale){d->width, d->origin}, last_time, &start, &end);
    while (next_row_ms(p) < last_ms) {
        size_t row = p->row++;
        if (p->rows->times[row] < ms_of(h, start) &&
            (h->summary == PROMQL_ENDS || promql_has(p->rows, row))) {
            add_point(p, p->rows->times[row], p->rows->values[row], 1);
        }
    }
}

static const struct aggregate_state *state_of(const struct points *p,
                                              const struct aggregate_state *states,
                                              enum measure_function f,
                                              const struct aggregate_state *fallback)
{
    return (p->measures & 1U << f) != 0 ? &states[f] : fallback;
}

static void add_bucket(void *points, const struct aggregate_state *states)
{
    struct points *p = points;
    const struct promql_history *h = p->history;
    const struct aggregate_state *last = &states[MEASURE_LAST];
    const struct aggregate_state *first = state_of(p, states, MEASURE_FIRST, last);
    const struct aggregate_state *summary =
        h->summary != PROMQL_ENDS ? state_of(p, states, summary_measures[h->summary], NULL) : NULL;
    if (last->count == 0 || (summary != NULL && summary->count == 0)) {
        return;
    }
    /* SQL treats NaN as the greatest value, while PromQL ignores it. The true extreme is then
     * unknown, so use the first and last samples. */
    if (summary != NULL && h->summary != PROMQL_TOTAL && isnan(metric_value_of(summary->extreme))) {
        summary = NULL;
    }
    pass_late_rows(p, h, last->end.time);
    int64_t first_ms = ms_of(h, first->end.time);
    int64_t last_ms = ms_of(h, last->end.time);
    if (summary != NULL && h->summary != PROMQL_ENDS_AND_PEAK) {
        bool is_total = h->summary == PROMQL_TOTAL;
        add_point(p, last_ms,
                  is_total ? summary->real_sum.value : metric_value_of(summary->extreme),
                  is_total ? (double)state_of(p, states, MEASURE_COUNT, summary)->count : 1);
        return;
    }
    if (first_ms < last_ms) {
        add_point(p, first_ms, value_of(first), 1);
    }
    /* If the bucket's maximum exceeds its last value, the counter was reset or has ended. Add the
     * maximum just before the last sample. */
    if (summary != NULL && !(metric_value_of(summary->extreme) <= value_of(last))) {
        add_point(p, last_ms - 1, metric_value_of(summary->extreme), 1);
    }
    add_point(p, last_ms, value_of(last), 1);
}

static unsigned choose_measures(const struct promql_history *h)
{
    const struct sample_view *offer = &h->view->offer;
    unsigned measures = 0;
    for (enum measure_function f = 0; f <= MEASURE_LAST; f++) {
        /* A view with SQL aggregate states also needs COUNT, because a sum from LOAD FROZEN has no
         * count. */
        bool is_wanted =
            f >= MEASURE_FIRST ||
            (h->summary != PROMQL_ENDS && f == summary_measures[h->summary]) ||
            (f == MEASURE_COUNT && h->summary == PROMQL_TOTAL && offer->state_count > 0);
        measures |= is_wanted && offer->measures[f].exists ? 1U << f : 0;
    }
    return measures;
}

/* Returns the first view that contains the series, or else the last view. */
static const struct promql_view *view_for(const struct tsdb_view *v, struct sql_list views,
                                          const struct series *series)
{
    for (uint32_t i = 0; i + 1 < views.count; i++) {
        const struct promql_view *h = views.items[i];
        if (rollup_twin(catalog_table_of_id(v->version->catalog, h->offer.view->id)->store,
                        series->id) != NULL) {
            return h;
        }
    }
    return views.items[views.count - 1];
}

static void read_buckets(struct points *p, const struct series *series, int64_t from_ms)
{
    const struct promql_view *view = p->history->view;
    struct promql_period starts = {from_ms - view->width_ms + 1,
                                   (p->end_ms < view->frozen_ms ? p->end_ms : view->frozen_ms) - 1};
    p->measures = choose_measures(p->history);
    if (starts.from_ms <= starts.to_ms) {
        promql_read_buckets(&(struct promql_bucket_reading){p->arena, view, series, starts,
                                                            p->measures, add_bucket, p});
    }
}

void promql_add_history(struct sql_arena *a, struct promql_history *h, const struct series *series,
                        struct promql_period period, struct promql_series *s)
{
    struct points p = {.arena = a, .history = h, .rows = s, .end_ms = period.to_ms + 1};
    if (series != NULL) {
        h->view = view_for(a->context->view, h->views.chosen, series);
        read_buckets(&p, series, period.from_ms);
    }
    size_t first = 0;
    while (first < p.count && p.times[first] < period.from_ms) {
        first++;
    }
    h->count = p.count - first;
    if (h->count == 0) {
        return;
    }
    PROMQL_ASSERT(a->context, p.row <= s->count);
    size_t rest = s->count - p.row;
    reserve(&p, rest);
    for (size_t i = 0; i < rest; i++) {
        p.times[p.count + i] = s->times[p.row + i];
        p.values[p.count + i] = s->values[p.row + i];
    }
    h->weights = p.weights + first;
    *s =
        (struct promql_series){s->labels, h->count + rest, p.times + first, p.values + first, NULL};
}
