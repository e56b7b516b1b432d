/* SPDX-License-Identifier: Apache-2.0 */
/* Aggregates over the times of a series, with the names that KWDB or TimescaleDB give them.
 * aggregates.c has first() and last(), and summaries/ has those that rollup() joins. */
#include <math.h>

#include "sql/core/sql_check.h"
#include "sql/functions/json/sql_json_values.h"
#include "sql/functions/time/sql_timeline.h"
#include "sql/types/sql_time.h"

/* --- Largest Triangle Three Buckets: Steinarsson, "Downsampling Time Series for Visual
 * Representation", 2013 --- */

struct chart {
    struct sql_space points;
    int64_t resolution;
};

static bool chart_step(struct sql_call *call, void *state)
{
    struct chart *chart = state;
    int64_t resolution = call->args[2].integer;
    if (resolution < 3 || (chart->resolution != 0 && chart->resolution != resolution)) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the resolution of lttb() must be at least 3, and the same for all rows");
    }
    chart->resolution = resolution;
    return sql_points_add(call, &chart->points,
                          (struct sql_point){call->args[0].integer, call->args[1].real});
}

/* Of the points from 'first' to before 'next', the one that makes the largest triangle with 'left'
 * and the mean of the points from 'next' to before 'end'. */
static const struct sql_point *pick_point(const struct sql_point *left,
                                          const struct sql_point *first,
                                          const struct sql_point *next, const struct sql_point *end)
{
    double right_x = 0;
    double right_y = 0;
    for (const struct sql_point *p = next; p < end; p++) {
        right_x += sql_nanos_between(left->time, p->time);
        right_y += p->value - left->value;
    }
    const struct sql_point *best = first;
    double largest = 0;
    for (const struct sql_point *p = first; p < next; p++) {
        double area = fabs((right_x * (p->value - left->value)) -
                           (right_y * sql_nanos_between(left->time, p->time)));
        if (area > largest) {
            best = p;
        }
        largest = area > largest ? area : largest;
    }
    return best;
}

/* Returns the index of the first point of an LTTB bucket. The first and the last bucket have one
 * point each. */
static size_t bucket_start(size_t bucket, size_t bucket_count, size_t point_count)
{
    if (bucket == 0 || bucket >= bucket_count) {
        return bucket == 0 ? 0 : point_count;
    }
    return 1 + ((bucket - 1) * (point_count - 2) / (bucket_count - 2));
}

static bool chart_finish(struct sql_call *call, void *state)
{
    const struct chart *chart = state;
    size_t count = 0;
    const struct sql_point *points = sql_points_sort(&chart->points, &count);
    if (count == 0) {
        return sql_return_null(call);
    }
    size_t buckets = (size_t)chart->resolution < count ? (size_t)chart->resolution : count;
    if (!SQL_CHECK(call->context, buckets == count || buckets >= 3)) {
        return false;
    }
    const struct sql_point *p = points;
    struct buf text = {0};
    for (size_t i = 0; i < buckets && text.size <= SQL_LIMIT_VALUE_SIZE; i++) {
        p = buckets == count ? &points[i]
                             : pick_point(p, points + bucket_start(i, buckets, count),
                                          points + bucket_start(i + 1, buckets, count),
                                          points + bucket_start(i + 2, buckets, count));
        sql_json_put_member(call, i == 0 ? "[{" : "},{", "time", SQL_TIMESTAMPTZ,
                            sql_integer(p->time), &text);
        sql_json_put_member(call, ",", "value", SQL_FLOAT8, sql_real(p->value), &text);
    }
    buf_printf(&text, "}]");
    return sql_return_json(call, &text);
}

static bool unnest_chart(struct sql_call *call)
{
    struct json_members m = {.text = sql_json_arg(call, 0), .at = (size_t)call->position.integer};
    if (sql_json_kind_of(m.text) != SQL_JSON_ARRAY) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "unnest() needs an array, or a result of lttb()");
    }
    call->done = !json_reader_next(&m);
    call->position.integer = (int64_t)m.at;
    if (!call->done) {
        call->row[0] = sql_json_read_member(call, m.value, "time", SQL_TIMESTAMPTZ, "lttb");
        call->row[1] = sql_json_read_member(call, m.value, "value", SQL_FLOAT8, "lttb");
    }
    return !sql_failed(call->context);
}

/* --- first and last times --- */

struct range {
    bool present;
    int64_t first;
    int64_t last;
    double unit; /* the result unit of elapsed(), in nanoseconds */
};

static void extend(struct range *r, int64_t code)
{
    if (!r->present || code < r->first) {
        r->first = code;
    }
    if (!r->present || code > r->last) {
        r->last = code;
    }
    r->present = true;
}

static bool elapsed_step(struct sql_call *call, void *state)
{
    struct range *r = state;
    r->unit = (double)sql_interval_span(call->args[1].interval);
    extend(r, call->args[0].integer);
    return sql_check_finite_time(call, call->args[0].integer) &&
           (r->unit > 0 || sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                                    "the unit must be greater than zero"));
}

static bool elapsed_finish(struct sql_call *call, void *state)
{
    const struct range *r = state;
    return r->present ? sql_return_real(call, sql_nanos_between(r->first, r->last) / r->unit)
                      : sql_return_null(call);
}

static bool time_step(struct sql_call *call, void *state)
{
    if (call->nulls[1] == 0) {
        extend(state, call->args[1].integer);
    }
    return true;
}

/* 'variant' is 1 for the last time. */
static bool time_finish(struct sql_call *call, void *state)
{
    const struct range *r = state;
    call->result_null = !r->present;
    return sql_return_integer(call, call->function->variant != 0 ? r->last : r->first);
}

static void range_encode(struct sql_call *call, const void *state, struct buf *out)
{
    (void)call;
    const struct range *r = state;
    if (r->present) {
        sql_put_signed(out, r->first);
        sql_put_signed(out, r->last);
        sql_put_real(out, r->unit);
    }
}

static void times_decode(struct sql_call *call, void *state, struct cursor *in)
{
    (void)call;
    struct range *r = state;
    extend(r, sql_read_time(in));
    extend(r, sql_read_time(in));
    r->unit = sql_read_real(in);
}

static void elapsed_decode(struct sql_call *call, void *state, struct cursor *in)
{
    const struct range *r = state;
    times_decode(call, state, in);
    in->bad |= !sql_time_is_finite(r->first) || !sql_time_is_finite(r->last) || !(r->unit > 0);
}

static void times_restore(struct sql_call *call, void *state, const struct sql_datum *values)
{
    (void)call;
    if (!values[0].null) {
        extend(state, values[0].value.integer);
    }
}

static const struct sql_state_codec elapsed_codec = {
    .format = SQL_FORMAT_TIME_RANGE, .encode = range_encode, .merge = elapsed_decode};
static const struct sql_state_codec times_codec = {.format = SQL_FORMAT_TIME_RANGE,
                                                   .encode = range_encode,
                                                   .merge = times_decode,
                                                   .restore = times_restore};
static const struct sql_aggregate chart = {
    .state_size = sizeof(struct chart), .step = chart_step, .finish = chart_finish};
static const struct sql_column chart_columns[] = {
    {"time", SQL_TIMESTAMPTZ, 0}, {"value", SQL_FLOAT8, 0}, {NULL, SQL_NONE, 0}};
static const struct sql_aggregate elapsed = {.state_size = sizeof(struct range),
                                             .step = elapsed_step,
                                             .finish = elapsed_finish,
                                             .codec = &elapsed_codec};
static const struct sql_aggregate times = {.state_size = sizeof(struct range),
                                           .step = time_step,
                                           .finish = time_finish,
                                           .codec = &times_codec};

/* The binder calls these for firstts(value), lastts(value) and their variants, and adds the row's
 * time as an argument. */
#define TIME_OF(name, last, call_flags)                                                            \
    {name,                                                                                         \
     SQL_TIMESTAMPTZ,                                                                              \
     {SQL_ANY, SQL_TIMESTAMPTZ},                                                                   \
     .flags = (call_flags),                                                                        \
     .variant = (last),                                                                            \
     .aggregate = &times}

static const struct sql_function functions[] = {
    {"lttb", SQL_JSONB, {SQL_TIMESTAMPTZ, SQL_FLOAT8, SQL_INT4}, .aggregate = &chart},
    {"unnest", SQL_RECORD, {SQL_JSONB}, unnest_chart, SQL_RETURNS_SET, .columns = chart_columns},
    {"elapsed",
     SQL_FLOAT8,
     {SQL_TIMESTAMPTZ, SQL_INTERVAL},
     .parameters = "ts,unit=1ms",
     .aggregate = &elapsed},
    TIME_OF("first time", 0, 0),
    TIME_OF("last time", 1, 0),
    TIME_OF("first row time", 0, SQL_CALLED_ON_NULL),
    TIME_OF("last row time", 1, SQL_CALLED_ON_NULL),
};

const struct sql_function_set sql_time_series_functions = {functions, SQL_COUNT(functions)};
