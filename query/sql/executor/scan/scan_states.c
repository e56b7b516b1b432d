/* SPDX-License-Identifier: Apache-2.0 */
/* The two scans that read a materialized view with aggregate states. One reads its up-to-date
 * stored buckets, and the other reads the source rows that those do not cover. Each splits a
 * series' time range independently. They agree, because they use the same snapshot and the same
 * time range. */
#include <stdlib.h>

#include "sql/core/sql_guard.h"
#include "sql/executor/scan/scans.h"
#include "sql/executor/scan/windowed_scan.h"
#include "sql/executor/sql_slices.h"
#include "sql/functions/sql_state_format.h"
#include "sql/planner/push_down.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/rollup/rollup_compute.h"
#include "tsdb/rollup/rollup_pieces.h"

enum { BATCH_SIZE_MAX = 256 * LIMIT_KIB };
enum { ROW_WORK_SIZE = 8 }; /* bytes of states that count as the work of one row */

/* The split of each series' time range into stored buckets and source rows, which both scans
 * compute. */
struct division {
    struct sql_series_list list;
    struct time_range times;
    struct rollup_plan plan;
    struct rollup_pieces pieces;
};

/* Describes what the scan needs from the view. Before grain.since, buckets in a time zone may not
 * align with the stored buckets, so source rows are read there if they still exist. */
static struct rollup_demand demand_of(struct sql_operator *op, struct time_range times)
{
    const struct sql_scan *scan = &op->plan->scan;
    const struct sql_state_read *read = scan->rollup.states;
    struct rollup_demand d = {.source = scan->table,
                              .view_id =
                                  read->task != NULL ? read->task->through_id : read->view->id,
                              .is_content = read->task != NULL || scan->rollup.view != NULL,
                              .without_rollups = op->run->context->settings->push_down_off,
                              .from = times.first,
                              .until = times.last,
                              .stored_from = INT64_MIN};
    struct sql_list buckets = scan->rollup.view != NULL ? scan->rollup.buckets : read->buckets;
    if (buckets.count > 0) {
        struct sql_grain grain = sql_grain_of(op, buckets);
        d.scale = sql_scale_of_grain(scan->table, grain);
        if (grain.since > INT64_MIN && !sql_needs_view_buckets(op)) {
            d.stored_from = grain.since / sql_time_unit(scan->table);
        }
    }
    return d;
}

static void divide(struct division *d, struct sql_operator *op, const struct tsdb_query *query)
{
    const struct rollup_task *task = op->plan->scan.rollup.states->task;
    if (task != NULL) {
        d->list = (struct sql_series_list){
            .series = (const struct series **)(uintptr_t)task->series, .count = task->series_count};
        d->times = task->times;
    } else if (!query->has_until || query->until > query->from) {
        d->list = sql_list_series(op, query);
        d->times =
            (struct time_range){query->from, query->has_until ? query->until - 1 : INT64_MAX};
        op->run->counts[op->plan->id].series += d->list.count;
    }
    struct rollup_demand demand = demand_of(op, d->times);
    bool was_paused = sql_guard_pause();
    rollup_plan_for_states(&d->plan, op->run->view, &demand);
    rollup_pieces_init(&d->pieces, &d->plan);
    sql_guard_resume(was_paused);
}

static void divide_series(struct division *d, size_t position)
{
    rollup_pieces_divide(&d->pieces, d->list.series[position]->id, d->times.first, d->times.last);
    sql_charge(SQL_WORK_STEP * (1 + d->pieces.count));
}

/* --- the source rows --- */

static int compare_unstored(const void *a, const void *b)
{
    const struct sql_unstored *x = a;
    const struct sql_unstored *y = b;
    if (x->first != y->first) {
        return x->first < y->first ? -1 : 1;
    }
    if (x->last != y->last) {
        return x->last < y->last ? -1 : 1;
    }
    return (x->position > y->position) - (x->position < y->position);
}

static void add_unstored(struct sql_unstored_reader *u, struct sql_arena *a,
                         struct sql_unstored item)
{
    if ((u->count & (u->count - 1)) == 0) { /* the array is full at each power of two */
        struct sql_unstored *items = sql_take(a, (2 * u->count + 1) * sizeof *items);
        if (u->count > 0) {
            memcpy(items, u->items, u->count * sizeof *items);
        }
        u->items = items;
    }
    u->items[u->count++] = item;
}

static void release_pieces(void *pieces)
{
    rollup_pieces_deinit(pieces);
}

bool sql_unstored_begin(struct sql_unstored_reader *u, struct sql_operator *op,
                        struct tsdb_query *query)
{
    struct division d = {0};
    struct sql_undo undo = {.release = release_pieces, .object = &d.pieces};
    sql_undo_push(&undo);
    divide(&d, op, query);
    for (size_t i = 0; i < d.list.count && !sql_failed(op->run->context); i++) {
        divide_series(&d, i);
        for (size_t k = 0; k < d.pieces.count; k++) {
            const struct rollup_piece *p = &d.pieces.items[k];
            if (p->level == ROLLUP_FROM_ROWS) {
                add_unstored(u, &op->arena, (struct sql_unstored){p->first, p->last, i});
            }
        }
    }
    sql_undo_pop(&undo);
    rollup_pieces_deinit(&d.pieces);
    if (u->count == 0) {
        return false;
    }
    qsort(u->items, u->count, sizeof *u->items, compare_unstored);
    u->list = d.list;
    u->series = sql_take(&op->arena, d.list.count * sizeof(struct series *));
    query->tag_filter_count = 0;
    return true;
}

bool sql_unstored_next(struct sql_unstored_reader *u, struct tsdb_query *query)
{
    const struct sql_unstored range = u->items[u->next];
    query->series = u->series;
    query->series_count = 0;
    for (; u->next < u->count && u->items[u->next].first == range.first &&
           u->items[u->next].last == range.last;
         u->next++) {
        u->series[query->series_count++] = u->list.series[u->items[u->next].position];
    }
    query->from = range.first;
    query->has_until = range.last < INT64_MAX;
    query->until = query->has_until ? range.last + 1 : 0;
    return u->next < u->count;
}

/* --- the stored buckets --- */

/* A column of the table or a stored field, in the batch that is being made. */
struct output {
    union sql_value *values; /* NULL: the plan does not read it */
    uint8_t *nulls;
    struct bytes *states;
};

struct stored_scan {
    struct sql_operator op;
    struct sql_windowed_scan windowed; /* must be the second member */
    struct division division;
    struct rollup_stored *readers[ROLLUP_LEVELS_MAX];
    size_t position;              /* position of the next series in the list */
    uint64_t size_read;           /* bytes of all buckets read so far */
    size_t piece;                 /* next time range of the current series, in division.pieces */
    struct rollup_stored *reader; /* reads the current time range; NULL once that has ended */
    int64_t start;                /* start time of the current bucket */
    struct cursor groups;         /* the current bucket's unread groups */
    struct output *outputs;       /* one for each column of plan->defined */
    /* Tags of the current series, in the scratch arena; NULL: not read yet. */
    struct sql_datum *tags;
};

static bool begin_piece(struct stored_scan *s)
{
    struct division *d = &s->division;
    for (;; s->piece++) {
        if (s->piece >= d->pieces.count && s->position == d->list.count) {
            return false;
        }
        if (s->piece >= d->pieces.count) {
            divide_series(d, s->position++);
            s->piece = 0;
            s->tags = NULL;
        }
        if (s->piece < d->pieces.count && d->pieces.items[s->piece].level != ROLLUP_FROM_ROWS) {
            break;
        }
    }
    const struct rollup_piece *p = &d->pieces.items[s->piece++];
    bool was_paused = sql_guard_pause();
    if (s->readers[p->level] == NULL) {
        s->readers[p->level] = rollup_stored_open(s->op.run->view, d->plan.levels[p->level].view);
    }
    s->reader = s->readers[p->level];
    rollup_stored_begin(s->reader, d->list.series[s->position - 1]->id, p->first, p->last);
    sql_guard_resume(was_paused);
    return true;
}

/* Advances to a stored bucket that has an unread group. Returns false at the end and after an
 * error. */
static bool find_group(struct stored_scan *s)
{
    while (s->groups.size == 0 && (s->reader != NULL || begin_piece(s))) {
        struct rollup_bucket bucket;
        struct err e;
        bool was_paused = sql_guard_pause();
        enum err_code code = rollup_stored_next(s->reader, &bucket, &e);
        sql_guard_resume(was_paused);
        if (code != ERR_OK) {
            return sql_fail_with(s->op.run->context, &e);
        }
        if (bucket.row_count == 0) {
            s->reader = NULL;
            continue;
        }
        s->start = bucket.start;
        s->groups = cursor_of(bucket.states);
        s->size_read += bucket.states.size;
        s->op.run->counts[s->op.plan->id].stored_buckets++;
    }
    return s->groups.size > 0;
}

static void set_datum(struct output *o, size_t row, struct sql_datum datum)
{
    if (o->values != NULL) {
        o->values[row] = datum.value;
        o->nulls[row] = datum.null;
    }
}

static void read_fields(struct stored_scan *s, struct output *outputs, size_t row)
{
    const struct sql_state_read *read = s->op.plan->scan.rollup.states;
    struct sql_arena *scratch = &s->op.scratch;
    for (size_t i = 0; i < read->key_count; i++) {
        struct sql_datum key = {.null = sql_read_flag(&s->groups)};
        if (!key.null && !s->groups.bad) {
            key.value = sql_read_value(&s->groups, scratch, sql_expr_at(read->fields, i)->type);
        }
        set_datum(&outputs[i], row, key);
    }
    for (size_t i = read->key_count; i < read->fields.count; i++) {
        struct bytes state = cursor_blob(&s->groups);
        struct output *o = &outputs[i];
        s->groups.bad |= state.size == 0;
        if (o->values != NULL && !s->groups.bad) {
            o->states[row] =
                bytes_of(memcpy(sql_take(scratch, state.size), state.data, state.size), state.size);
            o->values[row].text = &o->states[row];
        }
    }
    if (s->groups.bad) {
        sql_fail(s->op.run->context, SQLSTATE_DATA_CORRUPTED,
                 "a stored bucket of \"%s\" does not fit the query of the view", read->view->name);
    }
}

/* Decodes the next stored group into output row 'row'. The time column stays in stored units until
 * the batch is complete. */
static void read_group(struct stored_scan *s, size_t row)
{
    const struct table *t = s->op.plan->scan.table;
    if (s->tags == NULL) {
        const struct series *series = s->division.list.series[s->position - 1];
        s->tags = sql_take(&s->op.scratch, t->tag_count * sizeof *s->tags);
        sql_read_tags(&s->op.scratch, t, series_tags(series, s->op.run->view->index), s->tags);
    }
    set_datum(&s->outputs[0], row, (struct sql_datum){.value.integer = s->start});
    for (size_t i = 0; i < t->tag_count; i++) {
        set_datum(&s->outputs[t->column_count + i], row, s->tags[i]);
    }
    read_fields(s, s->outputs + table_field_count(t), row);
}

static void begin_batch(struct stored_scan *s)
{
    const struct sql_plan *plan = s->op.plan;
    struct sql_arena *arena = &s->op.arena;
    s->tags = NULL;
    if (s->outputs != NULL) {
        return;
    }
    s->outputs = sql_new(arena, plan->defined.count, sizeof *s->outputs);
    for (uint32_t i = 0; i < plan->columns.count; i++) {
        struct output *o = &s->outputs[sql_expr_find(plan->defined, plan->columns.items[i])];
        o->values = sql_take(arena, SQL_LIMIT_BATCH_ROWS * sizeof *o->values);
        o->nulls = sql_new(arena, SQL_LIMIT_BATCH_ROWS, 1);
        o->states = sql_take(arena, SQL_LIMIT_BATCH_ROWS * sizeof *o->states);
    }
}

static void emit_batch(struct stored_scan *s, size_t count)
{
    const struct sql_plan *plan = s->op.plan;
    struct sql_stored_type time = sql_stored_type_of(plan->scan.table, table_column_index(0));
    union sql_value *starts = s->outputs[0].values;
    for (size_t row = 0; starts != NULL && row < count; row++) {
        struct sql_stored_value stored = {.word = (uint64_t)starts[row].integer};
        starts[row] = sql_stored_decode(&s->op.scratch, &time, stored).value;
    }
    for (uint32_t i = 0; i < plan->defined.count; i++) {
        const struct output *o = &s->outputs[i];
        const struct sql_expr *column = plan->defined.items[i];
        if (o->values != NULL) {
            sql_emit(&s->op, column,
                     (struct sql_vector){o->values,
                                         memchr(o->nulls, 1, count) != NULL ? o->nulls : NULL},
                     column->type, count);
        }
    }
}

static size_t stored_next(struct sql_operator *op)
{
    struct stored_scan *s = (struct stored_scan *)op;
    struct tsdb_query query;
    if (!op->started && sql_windowed_scan_begin(op, &query)) {
        divide(&s->division, op, &query);
        if (s->division.plan.level_count > 0) {
            op->run->counts[op->plan->id].view = s->division.plan.levels[0].view;
        }
    }
    if (s->windowed.windows != NULL) {
        return sql_windowed_scan_next(op);
    }
    begin_batch(s);
    size_t count = 0;
    size_t size = 0;
    size_t size_max = !op->started && sql_scan_begins_tiny(op) ? 1 : BATCH_SIZE_MAX;
    while (count < SQL_LIMIT_BATCH_ROWS && size < size_max && !sql_failed(op->run->context) &&
           find_group(s)) {
        size += s->groups.size;
        read_group(s, count++);
        size -= s->groups.size;
    }
    if (!sql_failed(op->run->context)) {
        emit_batch(s, count);
    }
    return count;
}

static struct scan_progress stored_progress(const struct sql_operator *op)
{
    const struct stored_scan *s = (const struct stored_scan *)op;
    size_t end = s->division.list.count;
    uint64_t size_left = s->position > 0 ? s->size_read / s->position * (end - s->position) : 0;
    return (struct scan_progress){s->position, end, size_left / ROW_WORK_SIZE};
}

static void stored_fork(const struct sql_operator *op, struct sql_operator *copy, size_t first,
                        size_t end)
{
    struct stored_scan *s = (struct stored_scan *)copy;
    s->division = ((const struct stored_scan *)op)->division;
    s->division.list.count = end;
    rollup_pieces_init(&s->division.pieces, &s->division.plan);
    s->position = first;
    copy->started = true;
}

static void stored_trim(struct sql_operator *op, size_t end)
{
    ((struct stored_scan *)op)->division.list.count = end;
}

const struct sql_divisible sql_divisible_states = {stored_progress, NULL, stored_fork, stored_trim};

static void stored_close(struct sql_operator *op)
{
    struct stored_scan *s = (struct stored_scan *)op;
    sql_windowed_scan_close(op);
    rollup_pieces_deinit(&s->division.pieces);
    for (size_t i = 0; i < ROLLUP_LEVELS_MAX; i++) {
        rollup_stored_close(s->readers[i]);
    }
}

const struct sql_operator_type sql_stored_states_operator = {sizeof(struct stored_scan),
                                                             stored_next, stored_close};
