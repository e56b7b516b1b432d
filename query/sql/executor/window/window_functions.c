/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the window functions that rank rows or pick the value of another row. */
#include "sql/executor/window/partition.h"

typedef struct sql_datum row_function(struct sql_partition *p, struct sql_window_call *w,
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

static struct sql_datum integer_datum(size_t value)
{
    return (struct sql_datum){.value = sql_integer((int64_t)value)};
}

static inline struct sql_datum argument(struct sql_partition *p, const struct sql_window_call *w,
                                        size_t index, size_t row)
{
    if (w->is_lazy) {
        return sql_datum_at(sql_window_eval(p, w->plan->call->args.items[index], row), 0);
    }
    return sql_partition_at(p, w->args[index], row);
}

static struct sql_datum row_number(struct sql_partition *p, struct sql_window_call *w, size_t row)
{
    (void)p;
    (void)w;
    return integer_datum(row + 1);
}

static struct sql_datum rank(struct sql_partition *p, struct sql_window_call *w, size_t row)
{
    struct sql_span peers = sql_frame_peers(p, w, row);
    enum sql_window_function f = function_of(w->plan);
    if (f == SQL_WINDOW_RANK || f == SQL_WINDOW_DENSE_RANK) {
        return integer_datum(f == SQL_WINDOW_RANK ? 1 + peers.start : w->progress.peers.number);
    }
    if (f == SQL_WINDOW_CUME_DIST) {
        return (struct sql_datum){.value = sql_real((double)peers.end / (double)p->count)};
    }
    return (struct sql_datum){
        .value = sql_real(p->count > 1 ? (double)peers.start / (double)(p->count - 1) : 0)};
}

/* Computes ntile(). If the rows do not divide evenly, the first tiles get one extra row. */
static struct sql_datum tile(struct sql_partition *p, struct sql_window_call *w, size_t row)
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

static struct sql_datum shifted(struct sql_partition *p, struct sql_window_call *w, size_t row)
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

static struct sql_datum frame_value(struct sql_partition *p, struct sql_window_call *w, size_t row)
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

void sql_window_compute(struct sql_partition *p, struct sql_window_call *w, struct sql_span rows,
                        size_t place)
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
    if (w->aggregate != NULL) {
        sql_window_aggregate_rows(w->aggregate, rows, place);
        return;
    }
    row_function *function = functions[function_of(w->plan)];
    for (size_t row = rows.start; row < rows.end; row++, place++) {
        struct sql_datum result = function(p, w, row);
        if (p->pages != NULL && !result.null) { /* the value's page may leave the cache */
            result.value = sql_copy(&p->op->scratch, w->plan->call->type, result.value);
        }
        w->values[place] = result.value;
        w->nulls[place] = result.null;
    }
}
