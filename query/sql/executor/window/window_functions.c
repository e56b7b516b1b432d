/* SPDX-License-Identifier: Apache-2.0 */
/* Computes window functions, and aggregates over frames.
 *
 * An aggregate keeps its state while the frame only grows at its end. Otherwise it starts again,
 * because subtracting the rows that leave would change the rounding of floats. */
#include "sql/core/sql_guard.h"
#include "sql/executor/window/partition.h"

typedef struct sql_datum row_function(const struct sql_partition *p, struct sql_window_call *w,
                                      size_t row);

static const struct sql_datum null_datum = {.null = true};

static enum sql_window_function function_of(const struct sql_plan_call *call)
{
    return (enum sql_window_function)call->call->function->variant;
}

bool sql_window_fills(const struct sql_plan_call *call)
{
    enum sql_window_function f = function_of(call);
    return call->call->function->aggregate == NULL &&
           (f == SQL_WINDOW_PREVIOUS || f == SQL_WINDOW_NEXT || f == SQL_WINDOW_LINEAR);
}

static bool picks_from_frame(enum sql_window_function f)
{
    return f >= SQL_WINDOW_FIRST_VALUE && f <= SQL_WINDOW_NTH_VALUE;
}

static bool ranks_peers(enum sql_window_function f)
{
    return f >= SQL_WINDOW_RANK && f <= SQL_WINDOW_CUME_DIST;
}

bool sql_window_needs_groups(const struct sql_plan_call *call)
{
    enum sql_window_function f = function_of(call);
    if (call->call->function->aggregate != NULL || picks_from_frame(f)) {
        return call->frame.unit != SQL_FRAME_ROWS || call->frame.exclusion >= SQL_EXCLUDE_GROUP;
    }
    return ranks_peers(f);
}

static struct sql_datum integer_datum(size_t value)
{
    return (struct sql_datum){.value = sql_integer((int64_t)value)};
}

static inline struct sql_datum argument(const struct sql_partition *p,
                                        const struct sql_window_call *w, size_t index, size_t row)
{
    if (w->is_lazy) {
        return sql_datum_at(sql_window_eval(p, w->plan->call->args.items[index], row), 0);
    }
    return sql_datum_at(w->args[index], row);
}

static struct sql_datum row_number(const struct sql_partition *p, struct sql_window_call *w,
                                   size_t row)
{
    (void)p;
    (void)w;
    return integer_datum(row + 1);
}

static struct sql_datum rank(const struct sql_partition *p, struct sql_window_call *w, size_t row)
{
    struct sql_span peers = sql_frame_peers(p, w, row);
    enum sql_window_function f = function_of(w->plan);
    if (f == SQL_WINDOW_RANK || f == SQL_WINDOW_DENSE_RANK) {
        return integer_datum(1 + (f == SQL_WINDOW_RANK ? peers.start : w->progress.group));
    }
    if (f == SQL_WINDOW_CUME_DIST) {
        return (struct sql_datum){.value = sql_real((double)peers.end / (double)p->count)};
    }
    return (struct sql_datum){
        .value = sql_real(p->count > 1 ? (double)peers.start / (double)(p->count - 1) : 0)};
}

/* Computes ntile(). If the rows do not divide evenly, the first tiles get one extra row. */
static struct sql_datum tile(const struct sql_partition *p, struct sql_window_call *w, size_t row)
{
    struct sql_datum tiles = w->progress.tile_count > 0
                                 ? (struct sql_datum){.value = sql_integer(w->progress.tile_count)}
                                 : argument(p, w, 0, 0);
    if (tiles.null) {
        return null_datum;
    }
    if (tiles.value.integer <= 0) {
        sql_fail(p->op->run->context, SQLSTATE_INVALID_ARGUMENT_FOR_NTILE_FUNCTION,
                 "argument of ntile must be greater than zero");
        return null_datum;
    }
    w->progress.tile_count = tiles.value.integer;
    size_t size = p->count / (size_t)tiles.value.integer;
    size_t larger = p->count % (size_t)tiles.value.integer;
    return integer_datum(
        1 + (row < larger * (size + 1) || size == 0 ? row / (size + 1) : (row - larger) / size));
}

static struct sql_datum shifted(const struct sql_partition *p, struct sql_window_call *w,
                                size_t row)
{
    size_t count = w->invocation.call.count;
    struct sql_datum distance = count > 1 ? argument(p, w, 1, row) : integer_datum(1);
    if (distance.null) {
        return null_datum;
    }
    int64_t offset = distance.value.integer;
    int64_t at = (int64_t)row + (function_of(w->plan) == SQL_WINDOW_LAG ? -offset : offset);
    if (at >= 0 && at < (int64_t)p->count) {
        return argument(p, w, 0, (size_t)at);
    }
    return count > 2 ? argument(p, w, 2, row) : null_datum;
}

static struct sql_datum frame_value(const struct sql_partition *p, struct sql_window_call *w,
                                    size_t row)
{
    struct sql_span spans[3];
    size_t count = sql_frame_find(p, w, row, spans);
    enum sql_window_function f = function_of(w->plan);
    if (f == SQL_WINDOW_LAST_VALUE) {
        return count > 0 ? argument(p, w, 0, spans[count - 1].end - 1) : null_datum;
    }
    struct sql_datum n = f == SQL_WINDOW_NTH_VALUE ? argument(p, w, 1, row) : integer_datum(1);
    if (n.null) {
        return null_datum;
    }
    if (n.value.integer <= 0) {
        sql_fail(p->op->run->context, SQLSTATE_INVALID_ARGUMENT_FOR_NTH_VALUE_FUNCTION,
                 "argument of nth_value must be greater than zero");
        return null_datum;
    }
    size_t skip = (size_t)n.value.integer - 1;
    for (size_t i = 0; i < count; i++) {
        if (skip < spans[i].end - spans[i].start) {
            return argument(p, w, 0, spans[i].start + skip);
        }
        skip -= spans[i].end - spans[i].start;
    }
    return null_datum;
}

static void step_runs(struct sql_window_call *w, const struct sql_aggregate *methods,
                      struct sql_span rows)
{
    struct sql_call *call = &w->invocation.call;
    struct sql_vector v = call->count > 0 ? w->args[0] : (struct sql_vector){0};
    while (rows.start < rows.end) {
        const uint8_t *null =
            v.nulls != NULL ? memchr(v.nulls + rows.start, 1, rows.end - rows.start) : NULL;
        size_t end = null != NULL ? (size_t)(null - v.nulls) : rows.end;
        if (end > rows.start &&
            !methods->step_many(call, w->state, v.values != NULL ? v.values + rows.start : NULL,
                                end - rows.start)) {
            return;
        }
        rows.start = end + 1;
    }
}

static void step_lazily(const struct sql_partition *p, struct sql_window_call *w, size_t row)
{
    if (w->plan->filter != NULL) {
        struct sql_datum passes = sql_datum_at(sql_window_eval(p, w->plan->filter, row), 0);
        if (passes.null || passes.value.integer == 0) {
            return;
        }
    }
    struct sql_list args = w->plan->call->args;
    struct sql_vector *values = sql_take(&p->op->scratch, args.count * sizeof *values);
    for (uint32_t i = 0; i < args.count; i++) {
        values[i] = sql_window_eval(p, args.items[i], row);
    }
    if (!sql_failed(p->op->run->context) && sql_invocation_load(&w->invocation, values, 0)) {
        w->plan->call->function->aggregate->step(&w->invocation.call, w->state);
    }
}

static void step_rows(const struct sql_partition *p, struct sql_window_call *w,
                      struct sql_span rows)
{
    const struct sql_function *f = w->plan->call->function;
    struct sql_call *call = &w->invocation.call;
    sql_charge(rows.end - rows.start);
    call->arena = &w->state_arena;
    if (!w->is_lazy && f->aggregate->step_many != NULL && call->count <= 1 &&
        w->plan->filter == NULL) {
        step_runs(w, f->aggregate, rows);
        return;
    }
    for (size_t row = rows.start; row < rows.end && !sql_failed(call->context); row++) {
        if (w->is_lazy) {
            step_lazily(p, w, row);
        } else if (sql_window_passes_filter(w, row) &&
                   sql_invocation_load(&w->invocation, w->args, row)) {
            f->aggregate->step(call, w->state);
        }
    }
}

/* Updates the aggregate state to cover the given frame. Returns false if the state is unchanged. */
static bool move_frame(const struct sql_partition *p, struct sql_window_call *w,
                       const struct sql_span *spans, size_t count)
{
    struct sql_span *summed = &w->progress.summed;
    if (w->state != NULL && count == 1 && spans[0].start == summed->start &&
        spans[0].end >= summed->end) {
        struct sql_span more = {summed->end, spans[0].end};
        step_rows(p, w, more);
        summed->end = more.end;
        return more.start < more.end;
    }
    sql_arena_reset(&w->state_arena);
    w->state = sql_new(&w->state_arena, 1, w->plan->call->function->aggregate->state_size);
    for (size_t i = 0; i < count; i++) {
        step_rows(p, w, spans[i]);
    }
    *summed = count == 1 ? spans[0] : (struct sql_span){SIZE_MAX, SIZE_MAX};
    return true;
}

static void aggregate_frames(const struct sql_partition *p, struct sql_window_call *w,
                             struct sql_span rows, size_t place)
{
    struct sql_call *call = &w->invocation.call;
    bool by_pointer = !sql_is_by_value(sql_type_storage(call->result_type));
    for (size_t row = rows.start; row < rows.end; row++, place++) {
        struct sql_span spans[3];
        bool moved = move_frame(p, w, spans, sql_frame_find(p, w, row, spans));
        if (sql_failed(call->context)) {
            return;
        }
        if (moved || row == rows.start) {
            call->arena = &p->op->scratch;
            call->result_null = false;
            if (!w->plan->call->function->aggregate->finish(call, w->state)) {
                return;
            }
            /* The result may point into the state, which the next frame changes. */
            if (by_pointer && !call->result_null) {
                call->result = sql_copy(call->arena, call->result_type, call->result);
            }
        }
        w->values[place] = call->result;
        w->nulls[place] = call->result_null;
    }
}

void sql_window_compute(const struct sql_partition *p, struct sql_window_call *w,
                        struct sql_span rows, size_t place)
{
    static row_function *const functions[] = {
        [SQL_WINDOW_ROW_NUMBER] = row_number,
        [SQL_WINDOW_RANK] = rank,
        [SQL_WINDOW_DENSE_RANK] = rank,
        [SQL_WINDOW_PERCENT_RANK] = rank,
        [SQL_WINDOW_CUME_DIST] = rank,
        [SQL_WINDOW_NTILE] = tile,
        [SQL_WINDOW_LAG] = shifted,
        [SQL_WINDOW_LEAD] = shifted,
        [SQL_WINDOW_FIRST_VALUE] = frame_value,
        [SQL_WINDOW_LAST_VALUE] = frame_value,
        [SQL_WINDOW_NTH_VALUE] = frame_value,
        [SQL_WINDOW_PREVIOUS] = sql_window_fill,
        [SQL_WINDOW_NEXT] = sql_window_fill,
        [SQL_WINDOW_LINEAR] = sql_window_fill,
    };
    if (w->plan->call->function->aggregate != NULL) {
        aggregate_frames(p, w, rows, place);
        return;
    }
    row_function *function = functions[function_of(w->plan)];
    for (size_t row = rows.start; row < rows.end; row++, place++) {
        struct sql_datum result = function(p, w, row);
        w->values[place] = result.value;
        w->nulls[place] = result.null;
    }
}
