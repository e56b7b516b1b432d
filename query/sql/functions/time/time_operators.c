/* SPDX-License-Identifier: Apache-2.0 */
/* The operators + - * / of dates, times, timestamps and intervals. */
#include "sql/functions/sql_function.h"
#include "sql/types/sql_time.h"

/* 'variant' is the position of the operand that is added or subtracted, or of the factor. */
static union sql_value base_of(const struct sql_call *call)
{
    return call->args[1 - call->function->variant];
}

static union sql_value operand_of(const struct sql_call *call)
{
    return call->args[call->function->variant];
}

static int sign_of(const struct sql_call *call)
{
    return call->function->name[0] == '-' ? -1 : 1;
}

static bool shift_midnight(struct sql_call *call)
{
    int64_t code = base_of(call).integer;
    if (sql_time_is_finite(code)) {
        code = sql_time_make(call->context, (sql_wide)code * SQL_DAY);
    }
    struct sql_interval interval =
        call->types[call->function->variant] == SQL_TIME
            ? sql_interval_make(call->context, 0, 0, operand_of(call).integer)
            : *operand_of(call).interval;
    call->result.integer = sql_time_add(call->context, NULL, code, &interval, sign_of(call));
    return !sql_failed(call->context);
}

/* Returns the nanoseconds of an interval that is equally long at all times. Returns INT64_MAX for
 * other intervals, and for those that are too long. */
static int64_t fixed_length(const struct time_zone *zone, const struct sql_interval *interval)
{
    sql_wide span = sql_interval_span(interval);
    bool is_fixed =
        interval->months == 0 && (interval->days == 0 || zone == NULL || time_zone_is_fixed(zone));
    return is_fixed && span > -SQL_TIME_EXACT && span < SQL_TIME_EXACT ? (int64_t)span : INT64_MAX;
}

static bool is_exact_time(int64_t code)
{
    return code > -SQL_TIME_EXACT && code < SQL_TIME_EXACT;
}

static bool shift_timestamps(struct sql_call *call, const union sql_value *const *args,
                             size_t count, union sql_value *results)
{
    const struct time_zone *zone =
        call->result_type == SQL_TIMESTAMPTZ ? call->context->settings->zone : NULL;
    const union sql_value *times = args[1 - call->function->variant];
    const union sql_value *intervals = args[call->function->variant];
    int sign = sign_of(call);
    int64_t length = 0;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || intervals[i].interval != intervals[i - 1].interval) {
            length = fixed_length(zone, intervals[i].interval);
        }
        int64_t time = times[i].integer;
        int64_t sum = 0;
        if (length != INT64_MAX && is_exact_time(time) &&
            !__builtin_add_overflow(time, sign * length, &sum) && is_exact_time(sum)) {
            results[i].integer = sum;
        } else if (i > 0 && time == times[i - 1].integer &&
                   intervals[i].interval == intervals[i - 1].interval) {
            results[i] = results[i - 1];
        } else {
            results[i].integer =
                sql_time_add(call->context, zone, time, intervals[i].interval, sign);
        }
    }
    return !sql_failed(call->context);
}

static bool shift_date(struct sql_call *call)
{
    int64_t date = base_of(call).integer;
    call->result.integer =
        sql_time_is_finite(date)
            ? sql_date_make(call->context, date + (sign_of(call) * operand_of(call).integer))
            : date;
    return !sql_failed(call->context);
}

static bool shift_time(struct sql_call *call)
{
    sql_wide time =
        base_of(call).integer + (sign_of(call) * sql_interval_nanos(operand_of(call).interval));
    call->result.integer = (int64_t)(time - (sql_floor_divide(time, SQL_DAY) * SQL_DAY));
    return true;
}

static bool return_interval(struct sql_call *call, struct sql_interval interval)
{
    call->result = sql_interval_value(call->arena, interval);
    return !sql_failed(call->context);
}

static bool check_finite(struct sql_call *call, int64_t a, int64_t b)
{
    return (sql_time_is_finite(a) && sql_time_is_finite(b)) ||
           sql_fail(call->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                    "cannot subtract infinite dates or timestamps");
}

static bool difference(struct sql_call *call)
{
    int64_t a = call->args[0].integer;
    int64_t b = call->args[1].integer;
    if (!check_finite(call, a, b)) {
        return false;
    }
    sql_wide nanos = sql_time_nanos(a) - sql_time_nanos(b);
    int64_t days = call->types[0] == SQL_TIME || (nanos > -SQL_DAY && nanos < SQL_DAY)
                       ? 0
                       : (int64_t)(nanos / SQL_DAY);
    return return_interval(
        call, sql_interval_make(call->context, 0, days, nanos - ((sql_wide)days * SQL_DAY)));
}

static bool subtract_dates(struct sql_call *call, const union sql_value *const *args, size_t count,
                           union sql_value *results)
{
    for (size_t i = 0; i < count; i++) {
        if (!check_finite(call, args[0][i].integer, args[1][i].integer)) {
            return false;
        }
        results[i].integer = args[0][i].integer - args[1][i].integer;
    }
    return true;
}

static bool add_intervals(struct sql_call *call)
{
    static const struct sql_interval zero = {0};
    const struct sql_interval *a = call->count == 2 ? call->args[0].interval : &zero;
    const struct sql_interval *b = call->args[call->count - 1].interval;
    int64_t sign = sign_of(call);
    return return_interval(
        call,
        sql_interval_make(call->context, a->months + (sign * b->months), a->days + (sign * b->days),
                          sql_interval_nanos(a) + (sign * sql_interval_nanos(b))));
}

static bool scale_interval(struct sql_call *call)
{
    double number = operand_of(call).real;
    bool divide = call->function->name[0] == '/';
    if (divide && number == 0) {
        return sql_fail(call->context, SQLSTATE_DIVISION_BY_ZERO, "division by zero");
    }
    return return_interval(call, sql_interval_scale(call->context, base_of(call).interval,
                                                    divide ? 1 : number, divide ? number : 1));
}

#define SHIFT(result, base, operand, implementation)                                               \
    {"+", result, {base, operand}, implementation, .variant = 1},                                  \
        {"+", result, {operand, base}, implementation, .variant = 0},                              \
        {"-", result, {base, operand}, implementation, .variant = 1}

static const struct sql_function functions[] = {
    SHIFT(SQL_TIMESTAMPTZ, SQL_TIMESTAMPTZ, SQL_INTERVAL, .kernel = shift_timestamps),
    SHIFT(SQL_TIMESTAMP, SQL_TIMESTAMP, SQL_INTERVAL, .kernel = shift_timestamps),
    SHIFT(SQL_TIMESTAMP, SQL_DATE, SQL_INTERVAL, shift_midnight),
    SHIFT(SQL_TIMESTAMP, SQL_DATE, SQL_TIME, shift_midnight),
    SHIFT(SQL_DATE, SQL_DATE, SQL_INT4, shift_date),
    SHIFT(SQL_TIME, SQL_TIME, SQL_INTERVAL, shift_time),
    {"-", SQL_INTERVAL, {SQL_TIMESTAMPTZ, SQL_TIMESTAMPTZ}, .call = difference},
    {"-", SQL_INTERVAL, {SQL_TIMESTAMP, SQL_TIMESTAMP}, .call = difference},
    {"-", SQL_INTERVAL, {SQL_TIME, SQL_TIME}, .call = difference},
    {"-", SQL_INT4, {SQL_DATE, SQL_DATE}, .kernel = subtract_dates},
    {"+", SQL_INTERVAL, {SQL_INTERVAL, SQL_INTERVAL}, .call = add_intervals},
    {"-", SQL_INTERVAL, {SQL_INTERVAL, SQL_INTERVAL}, .call = add_intervals},
    {"-", SQL_INTERVAL, {SQL_INTERVAL}, .call = add_intervals},
    {"*", SQL_INTERVAL, {SQL_INTERVAL, SQL_FLOAT8}, scale_interval, .variant = 1},
    {"*", SQL_INTERVAL, {SQL_FLOAT8, SQL_INTERVAL}, scale_interval, .variant = 0},
    {"/", SQL_INTERVAL, {SQL_INTERVAL, SQL_FLOAT8}, scale_interval, .variant = 1},
};

const struct sql_function_set sql_time_operators = {functions, SQL_COUNT(functions)};
