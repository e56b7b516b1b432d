/* SPDX-License-Identifier: Apache-2.0 */
/* The current time, and functions that make, convert and compare times. */
#include <math.h>
#include <stdlib.h>
#include <time.h>

#include "base/text/ascii.h"
#include "sql/functions/sql_cast.h"
#include "sql/functions/sql_function.h"
#include "sql/types/sql_skipped_times.h"
#include "sql/types/sql_time.h"
#include "sql/types/sql_zone.h"

enum { SLEEP_STEP_US = 10000 };

static bool transaction_time(struct sql_call *call)
{
    call->result.integer = call->context->settings->now;
    return sql_cast(call->arena, SQL_TIMESTAMPTZ, call->result_type, &call->result);
}

static bool statement_time(struct sql_call *call)
{
    const struct sql_settings *s = call->context->settings;
    return sql_return_integer(call, s->statement_start != 0 ? s->statement_start : s->now);
}

static bool clock_time(struct sql_call *call)
{
    const struct sql_settings *s = call->context->settings;
    return sql_return_integer(call, s->io != NULL ? io_wall_us(s->io) * 1000 : s->now);
}

static bool time_with_zone(struct sql_call *call)
{
    sql_fail(call->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
             "the type time with time zone is not supported");
    sql_hint(call->context, "Use localtime or current_timestamp.");
    return false;
}

static bool pause_statement(struct sql_call *call)
{
    double left_us = ceil(call->args[0].real * 1e6);
    while (left_us > 0 && sql_continue(call->context)) {
        struct timespec step = {.tv_nsec = (long)fmin(left_us, SLEEP_STEP_US) * 1000};
        nanosleep(&step, NULL); /* check: banned-call: pg_sleep() blocks only its own statement */
        left_us -= (double)SLEEP_STEP_US;
    }
    return sql_return_part(call, bytes_str(""));
}

static bool is_finite(struct sql_call *call)
{
    return sql_return_integer(call, call->types[0] == SQL_INTERVAL ||
                                        sql_time_is_finite(call->args[0].integer));
}

static bool epoch_nanos(struct sql_call *call)
{
    int64_t code = call->args[0].integer;
    sql_wide nanos = sql_time_nanos(code);
    if (!sql_time_is_finite(code) || nanos != (int64_t)nanos) {
        return sql_fail(call->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                        "epoch_ns() needs a time from 1678 to 2261");
    }
    return sql_return_integer(call, (int64_t)nanos);
}

/* Converts Unix seconds to timestamps. Rounds to microseconds since 2000, as PostgreSQL does, so
 * that the last digit matches. */
static bool from_epoch_kernel(struct sql_call *call, const union sql_value *const *args,
                              size_t count, union sql_value *results)
{
    static const int64_t seconds_to_2000 = 946684800;
    for (size_t i = 0; i < count; i++) {
        double micros = rint((args[0][i].real - (double)seconds_to_2000) * 1e6);
        if (fabs(micros) < 0x1p62) {
            results[i].integer = sql_time_make(
                call->context, (sql_wide)((int64_t)micros + (seconds_to_2000 * 1000000)) * 1000);
        } else if (isinf(args[0][i].real)) {
            results[i].integer = micros < 0 ? INT64_MIN : INT64_MAX;
        } else {
            return sql_fail(call->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                            "timestamp out of range: \"%g\"", args[0][i].real);
        }
    }
    return !sql_failed(call->context);
}

/* AT TIME ZONE converts a timestamptz to a local time, and a local time to a timestamptz. */
static bool at_zone(struct sql_call *call)
{
    int64_t code = call->args[1].integer;
    bool to_local = call->result_type == SQL_TIMESTAMP;
    if (!sql_time_is_finite(code)) {
        return sql_return_integer(call, code);
    }
    sql_wide nanos = sql_time_nanos(code);
    if (call->types[0] == SQL_TEXT) {
        const struct time_zone *zone = sql_zone_find(call->context, sql_text_arg(call, 0));
        nanos = (to_local ? sql_to_local : sql_to_utc)(zone, nanos);
    } else {
        const struct sql_interval *offset = call->args[0].interval;
        if (offset->months != 0 || offset->days != 0) {
            return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                            "an interval time zone must not include months or days");
        }
        nanos += (sql_wide)(offset->micros / 1000000) * (to_local ? SQL_SECOND : -SQL_SECOND);
    }
    return sql_return_integer(call, sql_time_make(call->context, nanos));
}

/* Converts the arguments (year, month, day) to a date. A negative year is BC. */
static int64_t days_of_fields(struct sql_context *c, const union sql_value *fields)
{
    int64_t year = fields[0].integer + (fields[0].integer < 0 ? 1 : 0);
    int month = (int)fields[1].integer;
    int day = (int)fields[2].integer;
    if (fields[0].integer == 0 || month < 1 || month > 12 || day < 1 ||
        day > sql_days_in_month(year, month)) {
        sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW, "date field value out of range: %d-%02d-%02d",
                 (int)fields[0].integer, month, day);
        return 0;
    }
    return sql_date_make(c, sql_days_of(year, month, day));
}

/* Converts the arguments (hour, minute, second) to nanoseconds since midnight. */
static int64_t nanos_of_fields(struct sql_context *c, const union sql_value *fields)
{
    int64_t hour = fields[0].integer;
    int64_t minute = fields[1].integer;
    double micros = rint(fields[2].real * 1e6);
    if (hour >= 0 && hour <= 24 && minute >= 0 && minute < 60 && micros >= 0 && micros <= 60e6) {
        int64_t nanos = (hour * SQL_HOUR) + (minute * SQL_MINUTE) + ((int64_t)micros * 1000);
        if (nanos <= SQL_DAY) {
            return nanos;
        }
    }
    sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW, "time field value out of range: %d:%02d:%02g",
             (int)hour, (int)minute, fields[2].real);
    return 0;
}

static bool make_date(struct sql_call *call)
{
    return sql_return_integer(call, days_of_fields(call->context, call->args));
}

static bool make_time(struct sql_call *call)
{
    return sql_return_integer(call, nanos_of_fields(call->context, call->args));
}

/* Applies the zone of make_timestamptz(). A zone that starts with a sign is an offset east of UTC,
 * as in a timestamp literal. */
static sql_wide local_to_utc(struct sql_call *call, sql_wide local)
{
    struct sql_context *c = call->context;
    if (call->count == 6) {
        return sql_session_to_utc(c, local);
    }
    struct bytes name = sql_text_arg(call, 6);
    if (name.size > 0 && (name.data[0] == '+' || name.data[0] == '-')) {
        struct buf text = {0};
        buf_printf(&text, "1970-01-01 00:00%.*s", (int)name.size, (const char *)name.data);
        local += sql_time_parse(c, SQL_TIMESTAMPTZ, buf_bytes(&text));
        buf_deinit(&text);
        return local;
    }
    if (name.size > 0 && ascii_is_digit(name.data[0])) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "a numeric time zone must start with \"-\" or \"+\"");
    }
    return sql_to_utc(sql_zone_find(c, name), local);
}

static bool make_timestamp(struct sql_call *call)
{
    sql_wide nanos = (sql_wide)days_of_fields(call->context, call->args) * SQL_DAY;
    nanos += nanos_of_fields(call->context, call->args + 3);
    return sql_return_integer(call, sql_time_make(call->context, call->result_type == SQL_TIMESTAMP
                                                                     ? nanos
                                                                     : local_to_utc(call, nanos)));
}

static bool give_interval(struct sql_call *call, int64_t months, int64_t days, sql_wide nanos)
{
    call->result =
        sql_interval_value(call->arena, sql_interval_make(call->context, months, days, nanos));
    return !sql_failed(call->context);
}

static bool make_interval(struct sql_call *call)
{
    const union sql_value *v = call->args;
    double micros = rint(v[6].real * 1e6);
    if (!(fabs(micros) < 0x1p63)) {
        return sql_fail(call->context, SQLSTATE_DATETIME_FIELD_OVERFLOW, "interval out of range");
    }
    return give_interval(
        call, (v[0].integer * 12) + v[1].integer, (v[2].integer * 7) + v[3].integer,
        ((sql_wide)((v[4].integer * 60) + v[5].integer) * SQL_MINUTE) + ((sql_wide)micros * 1000));
}

/* Implements age(), which subtracts field by field. Missing days are borrowed from the month of the
 * earlier time. */
static bool age(struct sql_call *call)
{
    const struct sql_settings *s = call->context->settings;
    const struct time_zone *zone = call->types[0] == SQL_TIMESTAMPTZ ? s->zone : NULL;
    int64_t a = call->args[0].integer;
    int64_t b = call->args[call->count - 1].integer;
    if (!sql_time_is_finite(a) || !sql_time_is_finite(b)) {
        return sql_fail(call->context, SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp out of range");
    }
    if (call->count == 1) {
        sql_wide today = sql_floor_divide(sql_to_local(s->zone, sql_time_nanos(s->now)), SQL_DAY);
        a = sql_time_make(call->context, sql_to_utc(zone, today * SQL_DAY));
    }
    struct sql_civil later = sql_civil_of(sql_to_local(zone, sql_time_nanos(a < b ? b : a)));
    struct sql_civil earlier = sql_civil_of(sql_to_local(zone, sql_time_nanos(a < b ? a : b)));
    int64_t months = ((later.year - earlier.year) * 12) + later.month - earlier.month;
    int64_t days = later.day - earlier.day;
    int64_t nanos = later.time - earlier.time;
    if (nanos < 0) {
        nanos += SQL_DAY;
        days--;
    }
    for (; days < 0; months--) {
        days += sql_days_in_month(earlier.year, earlier.month);
    }
    int64_t sign = a < b ? -1 : 1;
    return give_interval(call, sign * months, sign * days, (sql_wide)sign * nanos);
}

enum { JUSTIFY_HOURS = 1, JUSTIFY_DAYS = 2 };

/* Implements the justify functions: converts 24 hours to a day and 30 days to a month, so that
 * those fields get the same sign. */
static bool justify(struct sql_call *call)
{
    const struct sql_interval *i = call->args[0].interval;
    int which = call->function->variant;
    int64_t months = i->months;
    int64_t days = i->days;
    sql_wide nanos = sql_interval_nanos(i);
    if ((which & JUSTIFY_DAYS) != 0) {
        days += months * 30;
    }
    if ((which & JUSTIFY_HOURS) != 0) {
        nanos += (sql_wide)days * SQL_DAY;
        days = (int64_t)(nanos / SQL_DAY);
        nanos %= SQL_DAY;
    }
    if ((which & JUSTIFY_DAYS) != 0) {
        months = days / 30;
        days %= 30;
    }
    return give_interval(call, months, days, nanos);
}

#define DATE_FIELDS SQL_INT4, SQL_INT4, SQL_INT4
#define TIME_FIELDS SQL_INT4, SQL_INT4, SQL_FLOAT8

static const struct sql_function functions[] = {
    {"now", SQL_TIMESTAMPTZ, {SQL_NONE}, .call = transaction_time},
    {"transaction_timestamp", SQL_TIMESTAMPTZ, {SQL_NONE}, .call = transaction_time},
    {"current_timestamp", SQL_TIMESTAMPTZ, {SQL_NONE}, .call = transaction_time},
    {"localtimestamp", SQL_TIMESTAMP, {SQL_NONE}, .call = transaction_time},
    {"current_date", SQL_DATE, {SQL_NONE}, .call = transaction_time},
    {"localtime", SQL_TIME, {SQL_NONE}, .call = transaction_time},
    {"current_time", SQL_TIME, {SQL_NONE}, .call = time_with_zone},
    {"statement_timestamp", SQL_TIMESTAMPTZ, {SQL_NONE}, .call = statement_time},
    {"clock_timestamp", SQL_TIMESTAMPTZ, {SQL_NONE}, clock_time, .flags = SQL_VOLATILE},
    {"pg_sleep", SQL_VOID, {SQL_FLOAT8}, pause_statement, .flags = SQL_VOLATILE | SQL_EFFECTS},
    {"isfinite", SQL_BOOL, {SQL_TIMESTAMPTZ}, .call = is_finite},
    {"isfinite", SQL_BOOL, {SQL_TIMESTAMP}, .call = is_finite},
    {"isfinite", SQL_BOOL, {SQL_DATE}, .call = is_finite},
    {"isfinite", SQL_BOOL, {SQL_INTERVAL}, .call = is_finite},
    {"epoch_ns", SQL_INT8, {SQL_TIMESTAMPTZ}, .call = epoch_nanos},
    {"epoch_ns", SQL_INT8, {SQL_TIMESTAMP}, .call = epoch_nanos},
    {"to_timestamp", SQL_TIMESTAMPTZ, {SQL_FLOAT8}, .kernel = from_epoch_kernel},
    {"timezone", SQL_TIMESTAMP, {SQL_TEXT, SQL_TIMESTAMPTZ}, .call = at_zone},
    {"timezone", SQL_TIMESTAMPTZ, {SQL_TEXT, SQL_TIMESTAMP}, .call = at_zone},
    {"timezone", SQL_TIMESTAMP, {SQL_INTERVAL, SQL_TIMESTAMPTZ}, .call = at_zone},
    {"timezone", SQL_TIMESTAMPTZ, {SQL_INTERVAL, SQL_TIMESTAMP}, .call = at_zone},
    {"make_date", SQL_DATE, {DATE_FIELDS}, make_date, .parameters = "year,month,day"},
    {"make_time", SQL_TIME, {TIME_FIELDS}, make_time, .parameters = "hour,min,sec"},
    {"make_timestamp",
     SQL_TIMESTAMP,
     {DATE_FIELDS, TIME_FIELDS},
     make_timestamp,
     .parameters = "year,month,mday,hour,min,sec"},
    {"make_timestamptz",
     SQL_TIMESTAMPTZ,
     {DATE_FIELDS, TIME_FIELDS},
     make_timestamp,
     .parameters = "year,month,mday,hour,min,sec"},
    {"make_timestamptz",
     SQL_TIMESTAMPTZ,
     {DATE_FIELDS, TIME_FIELDS, SQL_TEXT},
     make_timestamp,
     .parameters = "year,month,mday,hour,min,sec,timezone"},
    {"make_interval",
     SQL_INTERVAL,
     {DATE_FIELDS, SQL_INT4, TIME_FIELDS},
     make_interval,
     .parameters = "years=0,months=0,weeks=0,days=0,hours=0,mins=0,secs=0"},
    {"age", SQL_INTERVAL, {SQL_TIMESTAMPTZ, SQL_TIMESTAMPTZ}, .call = age},
    {"age", SQL_INTERVAL, {SQL_TIMESTAMP, SQL_TIMESTAMP}, .call = age},
    {"age", SQL_INTERVAL, {SQL_TIMESTAMPTZ}, .call = age},
    {"age", SQL_INTERVAL, {SQL_TIMESTAMP}, .call = age},
    {"justify_hours", SQL_INTERVAL, {SQL_INTERVAL}, justify, .variant = JUSTIFY_HOURS},
    {"justify_days", SQL_INTERVAL, {SQL_INTERVAL}, justify, .variant = JUSTIFY_DAYS},
    {"justify_interval",
     SQL_INTERVAL,
     {SQL_INTERVAL},
     justify,
     .variant = JUSTIFY_HOURS | JUSTIFY_DAYS},
};

const struct sql_function_set sql_clock_functions = {functions, SQL_COUNT(functions)};
