/* SPDX-License-Identifier: Apache-2.0 */
/* Makes samples from the frozen buckets of a materialized view, for times whose rows are gone. */
#include "sql/access/sql_rights.h"
#include "sql/promql/stored/promql_stored.h"
#include "tsdb/query/aggregate.h"
#include "tsdb/query/series_span.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

enum { LAST, FIRST, SUMMARY, AGGREGATE_SLOTS };

/* The aggregates of a scan, and where each slot is among them. */
struct wanted {
    struct query_aggregate aggregates[AGGREGATE_SLOTS];
    size_t count;
    size_t places[AGGREGATE_SLOTS]; /* SIZE_MAX: the view does not have it */
};

static void want(struct wanted *w, size_t slot, const struct promql_history *h,
                 enum measure_function function)
{
    static const enum aggregate_function functions[] = {
        [MEASURE_COUNT] = AGGREGATE_COUNT, [MEASURE_SUM] = AGGREGATE_SUM,
        [MEASURE_MIN] = AGGREGATE_MIN,     [MEASURE_MAX] = AGGREGATE_MAX,
        [MEASURE_FIRST] = AGGREGATE_FIRST, [MEASURE_LAST] = AGGREGATE_LAST};
    struct bytes name = bytes_str(METRIC_VALUE_COLUMN);
    uint32_t id = h->table->columns[table_find_column(h->table, name, 0)].id;
    w->places[slot] = SIZE_MAX;
    for (int nulls = 0; nulls <= (function >= MEASURE_FIRST) && w->places[slot] == SIZE_MAX;
         nulls++) {
        const struct rollup_measure measure = {function, nulls != 0, VALUE_DOUBLE, id};
        if (rollup_find_word(&h->view->declared.rollup, &measure) != 0) {
            w->places[slot] = w->count;
            w->aggregates[w->count++] =
                (struct query_aggregate){functions[function], name, nulls != 0};
        }
    }
}

static struct wanted choose_aggregates(const struct promql_history *h)
{
    static const enum measure_function measures[] = {[PROMQL_ENDS_AND_PEAK] = MEASURE_MAX,
                                                     [PROMQL_LEAST] = MEASURE_MIN,
                                                     [PROMQL_GREATEST] = MEASURE_MAX,
                                                     [PROMQL_TOTAL] = MEASURE_SUM};
    struct wanted w = {.places[SUMMARY] = SIZE_MAX};
    want(&w, LAST, h, MEASURE_LAST);
    want(&w, FIRST, h, MEASURE_FIRST);
    if (h->summary != PROMQL_ENDS) {
        want(&w, SUMMARY, h, measures[h->summary]);
    }
    return w;
}

static int64_t first_in_parts(const struct tsdb_view *v, const struct table *store)
{
    int64_t first = INT64_MAX;
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        struct view_parts parts = view_parts_from(v, vgroup, store->id, store->time_floor);
        for (size_t i = 0; i < parts.count; i++) {
            const struct extent *x = extents_find(part_extents(parts.items[i]), store->id);
            first = x != NULL && x->time_first < first ? x->time_first : first;
        }
    }
    return first;
}

static int64_t first_in_memory(const struct tsdb_view *v, const struct table *store)
{
    struct series_span span = {0};
    for (size_t i = 0, count = series_set_count(store->series); i < count; i++) {
        struct view_memory memory[VIEW_MEMORY_MAX];
        for (size_t k = view_find_memory(v, series_set_at(store->series, i), memory); k > 0; k--) {
            series_span_add_memory(&span, memory[k - 1].rows, memory[k - 1].index);
        }
        sql_charge(SQL_WORK_STEP);
    }
    return span.row_count > 0 ? span.first : INT64_MAX;
}

/* Where the stored buckets begin. A view has none for the rows that expired before its creation. */
static int64_t first_bucket_ms(const struct tsdb_view *v, const struct promql_history *h)
{
    const struct table *store = catalog_table_of_id(v->version->catalog, h->view->id)->store;
    int64_t first = first_in_parts(v, store);
    first = first < INT64_MAX ? first : first_in_memory(v, store);
    return first < INT64_MAX
               ? table_time_ms(h->table, first > store->time_floor ? first : store->time_floor)
               : INT64_MAX;
}

/* The finer view is better, unless it begins within the period and the other has a whole bucket
 * before that. */
static bool is_better(const struct tsdb_view *v, const struct promql_history *h,
                      const struct promql_history *best, int64_t from_ms)
{
    if (best->view == NULL) {
        return true;
    }
    bool is_finer = h->width_ms < best->width_ms;
    const struct promql_history *coarse = is_finer ? best : h;
    int64_t fine_ms = first_bucket_ms(v, is_finer ? h : best);
    bool falls_short =
        fine_ms > from_ms && first_bucket_ms(v, coarse) <= fine_ms - coarse->width_ms;
    return is_finer != falls_short;
}

struct promql_history promql_find_history(struct sql_context *c, struct promql_period period,
                                          enum promql_summary summary)
{
    struct promql_history best = {0};
    const struct table *t = promql_find_samples(c, PROMQL_FLOATS);
    const struct rollups *all = c->view->version->rollups;
    for (size_t i = 0; t != NULL && i < rollups_count(all); i++) {
        const struct rollup_state *s = all->items[i];
        if (s->source_id != t->id || s->frozen == INT64_MIN ||
            table_time_ms(t, s->frozen) <= period.from_ms) {
            continue;
        }
        const struct promql_history h = {.table = t,
                                         .view = catalog_table_of_id(c->catalog, s->id),
                                         .width_ms = table_time_ms(t, s->scale.width),
                                         .frozen_ms = table_time_ms(t, s->frozen),
                                         .summary = summary};
        if (h.view != NULL && h.width_ms > 0 && h.width_ms <= PROMQL_LIMIT_DURATION_MS &&
            (sql_rights_on(c->settings, t->database, h.view->name) & ACCESS_SELECT) != 0 &&
            choose_aggregates(&h).places[LAST] != SIZE_MAX &&
            is_better(c->view, &h, &best, period.from_ms)) {
            best = h;
        }
    }
    if (best.view != NULL && !sql_need_scan(c, best.view->database, best.view->name, 0)) {
        promql_leave(c);
    }
    return best;
}

/* Growing arrays in an arena. */
struct points {
    struct sql_arena *arena;
    const struct promql_series *rows; /* the samples that the table has */
    size_t row;                       /* the first one that has been neither added nor replaced */
    int64_t end_ms;                   /* of the period, not included */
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

/* The points of buckets end where the remaining rows begin. */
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
    return h->table->precision == METRIC_PRECISION ? time : table_time_ms(h->table, time);
}

static bool has_time(const struct promql_series *s, int64_t ms)
{
    const struct rows all = {.count = s->count, .times = (int64_t *)(uintptr_t)s->times};
    size_t at = rows_find(&all, 0, ms);
    return at < s->count && s->times[at] == ms;
}

/* Rows expire from the oldest on. So if the table lacks the last sample of a bucket, its rows up to
 * that time came late, and must not hide the bucket. Those of earlier buckets stay. */
static void pass_late_rows(struct points *p, const struct promql_history *h, int64_t last_time)
{
    const struct rollup_definition *d = &h->view->declared.rollup;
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

static void add_bucket(struct points *p, const struct promql_history *h, const struct wanted *w,
                       const struct aggregate_state *states)
{
    const struct aggregate_state *last = &states[w->places[LAST]];
    const struct aggregate_state *first =
        w->places[FIRST] != SIZE_MAX ? &states[w->places[FIRST]] : last;
    const struct aggregate_state *summary =
        w->places[SUMMARY] != SIZE_MAX ? &states[w->places[SUMMARY]] : NULL;
    if (last->count == 0 || (summary != NULL && summary->count == 0)) {
        return;
    }
    /* A view takes NaN for the greatest value, and PromQL for none. The real one is not stored. */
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
                  is_total ? (double)summary->count : 1);
        return;
    }
    if (first_ms < last_ms) {
        add_point(p, first_ms, value_of(first), 1);
    }
    /* A counter whose greatest value is not its last has begun again, or has ended. */
    if (summary != NULL && !(metric_value_of(summary->extreme) <= value_of(last))) {
        add_point(p, last_ms - 1, metric_value_of(summary->extreme), 1);
    }
    add_point(p, last_ms, value_of(last), 1);
}

static void read_buckets(struct points *p, const struct promql_history *h,
                         const struct series *series, struct promql_period period)
{
    const struct rollup_definition *d = &h->view->declared.rollup;
    const struct wanted w = choose_aggregates(h);
    const struct tsdb_query query = {.aggregates = w.aggregates,
                                     .aggregate_count = w.count,
                                     .has_bucket = true,
                                     .bucket = {d->width, d->origin},
                                     .series = &series,
                                     .series_count = 1,
                                     .partial = true,
                                     .rollup_id = h->view->id};
    struct promql_scan scan;
    promql_scan_open(&scan, p->arena->context, h->table, query, period);
    while (promql_scan_next(&scan)) {
        for (size_t row = 0; row < scan.batch->row_count; row++) {
            add_bucket(p, h, &w, scan.batch->states + (row * w.count));
        }
    }
    promql_scan_close(&scan);
}

void promql_add_history(struct sql_arena *a, struct promql_history *h, const struct series *series,
                        struct promql_period period, struct promql_series *s)
{
    struct points p = {.arena = a, .rows = s, .end_ms = period.to_ms + 1};
    struct promql_period starts = {period.from_ms - h->width_ms + 1,
                                   (p.end_ms < h->frozen_ms ? p.end_ms : h->frozen_ms) - 1};
    if (series != NULL && starts.from_ms <= starts.to_ms) {
        read_buckets(&p, h, series, starts);
    }
    size_t first = 0;
    while (first < p.count && p.times[first] < period.from_ms) {
        first++;
    }
    h->count = p.count - first;
    if (h->count == 0) {
        return;
    }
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
