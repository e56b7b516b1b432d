/* SPDX-License-Identifier: Apache-2.0 */
/* The set-returning functions for series of numbers and times, and for the items of arrays. */
#include "sql/functions/sql_function.h"
#include "sql/types/sql_time.h"

static bool check_step(struct sql_call *call, int direction)
{
    return direction != 0 ||
           sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE, "step size cannot equal zero");
}

static bool integer_series(struct sql_call *call)
{
    int64_t step = call->count == 3 ? call->args[2].integer : 1;
    sql_wide value = call->args[0].integer + ((sql_wide)step * (sql_wide)call->index);
    call->done = step > 0 ? value > call->args[1].integer : value < call->args[1].integer;
    call->result.integer = (int64_t)value;
    return check_step(call, step != 0);
}

static bool numeric_series(struct sql_call *call)
{
    struct sql_arena *a = call->arena;
    for (size_t i = 0; i < call->count; i++) {
        if (sql_numeric_kind(call->args[i].numeric) != SQL_NUMERIC_FINITE) {
            return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                            "the bounds and the step of a series cannot be NaN or infinity");
        }
    }
    const struct sql_numeric *value = call->args[0].numeric;
    const struct sql_numeric *step =
        call->count == 3 ? call->args[2].numeric : sql_numeric_of(a, 1, 0);
    if (call->index > 0) {
        value = sql_numeric_add(a, value,
                                sql_numeric_multiply(a, step, sql_numeric_of(a, call->index, 0)));
    }
    call->done = sql_numeric_compare(value, call->args[1].numeric) ==
                 (sql_numeric_is_negative(step) ? -1 : 1);
    call->result.numeric = value;
    return check_step(call, sql_numeric_limb_count(step) > 0);
}

/* Each time is the previous one plus the step, so 31 January leads to 29 February and 29 March. */
static bool time_series(struct sql_call *call)
{
    const struct sql_interval *step = call->args[2].interval;
    const struct time_zone *zone =
        call->result_type == SQL_TIMESTAMPTZ ? call->context->settings->zone : NULL;
    sql_wide span = sql_interval_span(step);
    int64_t value = call->index == 0
                        ? call->args[0].integer
                        : sql_time_add(call->context, zone, call->position.integer, step, 1);
    call->done = span > 0 ? value > call->args[1].integer : value < call->args[1].integer;
    call->position.integer = value;
    call->result.integer = value;
    return check_step(call, span != 0) && !sql_failed(call->context);
}

static bool unnest(struct sql_call *call)
{
    const struct sql_array *array = call->args[0].array;
    call->done = call->index >= array->count;
    if (!call->done) {
        call->result = array->values[call->index];
        call->result_null = array->nulls[call->index] != 0;
    }
    return true;
}

static bool subscripts(struct sql_call *call)
{
    const struct sql_array *array = call->args[0].array;
    bool reverse = call->count == 3 && call->args[2].integer != 0;
    call->done = call->index >= array->count || call->args[1].integer != 1;
    return call->done || sql_return_integer(
                             call, array->lower + (int64_t)(reverse ? array->count - 1 - call->index
                                                                    : call->index));
}

#define SET .flags = SQL_RETURNS_SET
#define NUMBERS(type, implementation)                                                              \
    {"generate_series", type, {type, type}, implementation, SET},                                  \
    {                                                                                              \
        "generate_series", type, {type, type, type}, implementation, SET                           \
    }
#define TIMES(type) {"generate_series", type, {type, type, SQL_INTERVAL}, time_series, SET}

static const struct sql_function functions[] = {
    NUMBERS(SQL_INT4, integer_series),
    NUMBERS(SQL_INT8, integer_series),
    NUMBERS(SQL_NUMERIC, numeric_series),
    TIMES(SQL_TIMESTAMPTZ),
    TIMES(SQL_TIMESTAMP),
    {"unnest", SQL_ANYELEMENT, {SQL_ANYARRAY}, unnest, SET},
    {"generate_subscripts", SQL_INT4, {SQL_ANYARRAY, SQL_INT4}, subscripts, SET},
    {"generate_subscripts", SQL_INT4, {SQL_ANYARRAY, SQL_INT4, SQL_BOOL}, subscripts, SET},
};

const struct sql_function_set sql_series_functions = {functions, SQL_COUNT(functions)};
