/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the buckets of one series from a materialized view, whether storage or SQL computes it. */
#include "promql/stored/promql_stored.h"
#include "sql/functions/sql_state_format.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/query/aggregate.h"
#include "tsdb/rollup/rollup_pieces.h"
#include "tsdb/rollup/rollup_stored.h"

static bool wants(const struct promql_bucket_reading *r, enum measure_function f)
{
    return (r->measures & 1U << f) != 0;
}

/* --- a view that storage computes --- */

static void read_words(const struct promql_bucket_reading *r)
{
    static const enum aggregate_function functions[] = {
        [MEASURE_COUNT] = AGGREGATE_COUNT, [MEASURE_SUM] = AGGREGATE_SUM,
        [MEASURE_MIN] = AGGREGATE_MIN,     [MEASURE_MAX] = AGGREGATE_MAX,
        [MEASURE_FIRST] = AGGREGATE_FIRST, [MEASURE_LAST] = AGGREGATE_LAST};
    const struct sample_view *offer = &r->view->offer;
    const struct rollup_definition *d = &offer->view->declared.rollup;
    struct query_aggregate aggregates[SAMPLE_MEASURE_COUNT];
    enum measure_function measures[SAMPLE_MEASURE_COUNT];
    size_t count = 0;
    for (enum measure_function f = 0; f <= MEASURE_LAST; f++) {
        if (wants(r, f)) {
            measures[count] = f;
            aggregates[count++] = (struct query_aggregate){
                functions[f], bytes_str(METRIC_VALUE_COLUMN), offer->measures[f].with_nulls};
        }
    }
    const struct series *series = r->series;
    const struct tsdb_query query = {.aggregates = aggregates,
                                     .aggregate_count = count,
                                     .has_bucket = true,
                                     .bucket = {d->width, d->origin},
                                     .series = &series,
                                     .series_count = 1,
                                     .partial = true,
                                     .rollup_id = offer->view->id};
    struct aggregate_state states[SAMPLE_MEASURE_COUNT] = {0};
    struct promql_scan scan;
    promql_scan_open(&scan, r->arena->context, r->view->table, query, r->starts);
    while (promql_scan_next(&scan)) {
        for (size_t row = 0; row < scan.batch->row_count; row++) {
            for (size_t i = 0; i < count; i++) {
                states[measures[i]] = scan.batch->states[(row * count) + i];
            }
            r->take(r->self, states);
        }
    }
    promql_scan_close(&scan);
}

/* --- a view that stores SQL aggregate states (see state_views.h and sql_state_format.h) --- */

static void merge_extreme(struct aggregate_state *s, struct cursor *in, int sign)
{
    uint64_t word = cursor_u64(in);
    union sql_value value = {.real = metric_value_of(word)};
    union sql_value held = {.real = metric_value_of(s->extreme)};
    if (s->count++ == 0 || sql_compare(SQL_FLOAT8, value, held) == sign) {
        s->extreme = word;
    }
}

static void merge_end(struct aggregate_state *s, struct cursor *in, const struct table *t,
                      bool is_last)
{
    sql_wide nanos = sql_time_nanos(sql_read_time(in));
    struct end_value end = {
        .time = (int64_t)sql_floor_divide(nanos, time_unit_of_precision(t->precision))};
    end.is_null = sql_read_flag(in);
    end.word = end.is_null ? 0 : cursor_u64(in);
    if (s->count++ == 0 || (end.time > s->end.time) == is_last) {
        s->end = end;
    }
}

/* Merges an encoded SQL aggregate state into 's'. Returns false if it is malformed. */
static bool merge_state(struct aggregate_state *s, enum measure_function f, const struct table *t,
                        struct bytes encoded)
{
    static const enum sql_state_format formats[] = {
        [MEASURE_COUNT] = SQL_FORMAT_COUNT,        [MEASURE_SUM] = SQL_FORMAT_SUM,
        [MEASURE_MIN] = SQL_FORMAT_CHOICE,         [MEASURE_MAX] = SQL_FORMAT_CHOICE,
        [MEASURE_FIRST] = SQL_FORMAT_KEYED_CHOICE, [MEASURE_LAST] = SQL_FORMAT_KEYED_CHOICE};
    struct cursor in = sql_state_body(encoded, formats[f]);
    if (in.size == 0) {
        return !in.bad;
    }
    if (f == MEASURE_FIRST || f == MEASURE_LAST) {
        merge_end(s, &in, t, f == MEASURE_LAST);
    } else if (f == MEASURE_MIN || f == MEASURE_MAX) {
        merge_extreme(s, &in, f == MEASURE_MAX ? 1 : -1);
    } else {
        s->count += (uint64_t)sql_read_count(&in, (int64_t)s->count);
        s->real_sum.value += f == MEASURE_SUM ? sql_read_real(&in) : 0;
    }
    return cursor_done(&in);
}

static void merge_group(const struct promql_bucket_reading *r, struct cursor *in,
                        struct aggregate_state *states)
{
    const struct sample_view *offer = &r->view->offer;
    for (uint32_t i = 0; i < offer->keys.count; i++) {
        if (!sql_read_flag(in) && !in->bad) {
            (void)sql_read_value(in, r->arena, sql_expr_at(offer->keys, i)->type);
        }
    }
    for (size_t place = 0; place < offer->state_count; place++) {
        struct bytes encoded = cursor_blob(in);
        for (enum measure_function f = 0; f <= MEASURE_LAST && !in->bad; f++) {
            if (wants(r, f) && offer->measures[f].place == place) {
                in->bad = !merge_state(&states[f], f, r->view->table, encoded);
            }
        }
    }
}

/* Reads the next stored bucket and passes it to r->take. Returns false at the end. */
static bool take_next(const struct promql_bucket_reading *r, struct rollup_stored *stored)
{
    struct sql_context *c = r->arena->context;
    struct rollup_bucket bucket;
    struct err e;
    bool was_paused = sql_guard_pause();
    enum err_code code = rollup_stored_next(stored, &bucket, &e);
    sql_guard_resume(was_paused);
    if (code != ERR_OK) {
        sql_fail_with(c, &e);
        promql_leave(c);
    }
    if (bucket.row_count == 0) {
        return false;
    }
    struct aggregate_state states[SAMPLE_MEASURE_COUNT];
    memset(states, 0, sizeof states);
    struct cursor in = cursor_of(bucket.states);
    sql_charge(in.size);
    while (in.size > 0 && !in.bad) {
        merge_group(r, &in, states);
    }
    if (in.bad) {
        promql_fail(c, SQLSTATE_DATA_CORRUPTED,
                    "a stored bucket of \"%s\" does not fit the query of the view",
                    r->view->offer.view->name);
    }
    r->take(r->self, states);
    return true;
}

struct state_reader {
    struct rollup_plan plan;
    struct rollup_pieces pieces;
    /* Reads the stored buckets of the current item of 'pieces'; may be NULL. */
    struct rollup_stored *stored;
};

static void release(void *reader)
{
    struct state_reader *s = reader;
    rollup_stored_close(s->stored);
    rollup_pieces_deinit(&s->pieces);
}

/* Reads the buckets of a view that stores SQL aggregate states. Times without stored buckets are
 * skipped: they still have table rows, which the caller reads. */
static void read_states(const struct promql_bucket_reading *r)
{
    const struct tsdb_view *v = r->arena->context->view;
    const struct table *view = r->view->offer.view;
    struct state_reader s = {0};
    struct sql_undo undo = {.release = release, .object = &s};
    sql_undo_push(&undo);
    const struct series_gaps times = promql_gaps_of(r->arena->context, r->view->table, r->starts);
    bool was_paused = sql_guard_pause();
    rollup_plan_for_states(&s.plan, v,
                           &(struct rollup_demand){.source = r->view->table,
                                                   .view_id = view->id,
                                                   .is_content = true,
                                                   .stored_from = INT64_MIN});
    rollup_pieces_init(&s.pieces, &s.plan);
    rollup_pieces_divide(&s.pieces, r->series->id, times.from, times.until);
    sql_guard_resume(was_paused);
    for (size_t i = 0; i < s.pieces.count; i++) {
        const struct rollup_piece *p = &s.pieces.items[i];
        if (p->level == ROLLUP_FROM_ROWS) {
            continue;
        }
        was_paused = sql_guard_pause();
        rollup_stored_close(s.stored);
        s.stored = rollup_stored_open(v, s.plan.levels[p->level].view);
        rollup_stored_begin(s.stored, r->series->id, p->first, p->last);
        sql_guard_resume(was_paused);
        while (take_next(r, s.stored)) {
        }
    }
    sql_undo_pop(&undo);
    release(&s);
}

void promql_read_buckets(const struct promql_bucket_reading *r)
{
    (rollup_has_states(&r->view->offer.view->declared.rollup) ? read_states : read_words)(r);
}
