/* SPDX-License-Identifier: Apache-2.0 */
/* extract(), which gives numeric, and date_part(), which gives float8. Both cut to microseconds. */
#include <math.h>

#include "sql/functions/sql_function.h"
#include "sql/functions/time/sql_time_unit.h"
#include "sql/types/sql_time.h"

#define MICROS_PER_DAY (SQL_DAY / 1000)

/* Caches the unit name that a call site parsed last. */
struct known_unit {
    uint8_t name[16];
    size_t size;
    enum sql_time_unit unit;
};

static enum sql_time_unit unit_of(struct sql_call *call)
{
    struct bytes name = sql_text_arg(call, 0);
    struct known_unit *known = call->site->cache;
    if (name.size == 0 || name.size > sizeof known->name) {
        return sql_time_unit_of(name);
    }
    if (known == NULL) {
        known = call->site->cache = sql_new(call->site->arena, 1, sizeof *known);
    }
    if (known->size != name.size || memcmp(known->name, name.data, name.size) != 0) {
        memcpy(known->name, name.data, name.size);
        known->size = name.size;
        known->unit = sql_time_unit_of(name);
    }
    return known->unit;
}

static bool refuse(struct sql_call *call, bool known)
{
    return sql_time_unit_fail(call->context, sql_text_arg(call, 0), call->types[1], known);
}

/* Returns value / 10^scale, where the scale is 0, 3 or 6. */
static bool give(struct sql_call *call, sql_wide value, int32_t scale)
{
    if (call->result_type == SQL_NUMERIC) {
        call->result.numeric = sql_numeric_of(call->arena, value, scale);
        return true;
    }
    double real = value == (int64_t)value ? (double)(int64_t)value : (double)value;
    return sql_return_real(call, scale == 0 ? real : real / (scale == 3 ? 1e3 : 1e6));
}

/* Extracts a field from microsecond up to hour. The time may be negative or longer than a day. */
static bool give_clock(struct sql_call *call, enum sql_time_unit unit, int64_t micros)
{
    if (unit >= SQL_UNIT_MINUTE) {
        return give(call, unit == SQL_UNIT_HOUR ? micros / 3600000000 : micros / 60000000 % 60, 0);
    }
    micros %= 60000000;
    if (call->result_type == SQL_NUMERIC || unit == SQL_UNIT_MICROSECOND) {
        return give(call, micros, 3 * (int32_t)unit);
    }
    int64_t fraction = micros % 1000000;
    double divisor = unit == SQL_UNIT_SECOND ? 1e6 : 1e3;
    return sql_return_real(call,
                           ((double)(micros - fraction) / divisor) + ((double)fraction / divisor));
}

/* Converts an astronomical year to the number of its year, century or millennium. There is no
 * number 0: the number before 1 is -1. */
static int64_t ordinal(int64_t year, int64_t years_each)
{
    return year > 0 ? (year + years_each - 1) / years_each : -((years_each - year) / years_each);
}

static int64_t calendar_field(enum sql_time_unit unit, int64_t days)
{
    struct sql_civil civil = sql_civil_of((sql_wide)days * SQL_DAY);
    if (unit == SQL_UNIT_WEEK || unit == SQL_UNIT_ISOYEAR) {
        struct sql_week week = sql_week_of(days);
        return unit == SQL_UNIT_WEEK ? week.number : ordinal(week.year, 1);
    }
    if (unit == SQL_UNIT_DECADE) {
        return (int64_t)sql_floor_divide(civil.year, 10);
    }
    if (unit >= SQL_UNIT_YEAR && unit <= SQL_UNIT_MILLENNIUM) {
        return ordinal(civil.year, sql_time_unit_length(unit) / 12);
    }
    if (unit == SQL_UNIT_DOW || unit == SQL_UNIT_ISODOW) {
        return sql_weekday_of(days) % (unit == SQL_UNIT_DOW ? 7 : 8);
    }
    if (unit == SQL_UNIT_DOY) {
        return days - sql_days_of(civil.year, 1, 1) + 1;
    }
    if (unit == SQL_UNIT_QUARTER) {
        return (civil.month + 2) / 3;
    }
    return unit == SQL_UNIT_MONTH ? civil.month : civil.day;
}

static bool give_julian(struct sql_call *call, int64_t days, int64_t micros)
{
    struct sql_arena *a = call->arena;
    if (call->result_type == SQL_FLOAT8) {
        return sql_return_real(call,
                               (double)(days + SQL_JULIAN_1970) + ((double)micros / 1e6 / 86400));
    }
    call->result.numeric = sql_numeric_of(a, days + SQL_JULIAN_1970, 0);
    if (call->types[1] != SQL_DATE) {
        call->result.numeric =
            sql_numeric_add(a, call->result.numeric,
                            sql_numeric_divide(a, sql_numeric_of(a, micros, 0),
                                               sql_numeric_of(a, MICROS_PER_DAY, 0)));
    }
    return true;
}

/* Extracts a field of an infinite time. Monotonic fields, such as the year, are infinite, and the
 * others are null. */
static bool give_infinite(struct sql_call *call, enum sql_time_unit unit)
{
    double real = call->args[1].integer < 0 ? -INFINITY : INFINITY;
    call->result_null = (unit < SQL_UNIT_YEAR || unit > SQL_UNIT_MILLENNIUM) &&
                        unit != SQL_UNIT_EPOCH && unit < SQL_UNIT_ISOYEAR;
    if (call->result_type == SQL_FLOAT8) {
        return sql_return_real(call, real);
    }
    call->result.numeric = sql_numeric_of_real(call->arena, real, 1);
    return true;
}

static bool of_timestamp(struct sql_call *call)
{
    enum sql_time_unit unit = unit_of(call);
    enum sql_type type = call->types[1];
    int64_t code = call->args[1].integer;
    bool whole_days = type == SQL_DATE && call->result_type == SQL_NUMERIC;
    bool of_zone = unit >= SQL_UNIT_ZONE && unit <= SQL_UNIT_ZONE_MINUTE;
    if (unit == SQL_UNIT_UNKNOWN || (whole_days && (unit < SQL_UNIT_DAY || of_zone))) {
        return refuse(call, unit != SQL_UNIT_UNKNOWN);
    }
    if (!sql_time_is_finite(code)) {
        return give_infinite(call, unit);
    }
    sql_wide nanos = type == SQL_DATE ? (sql_wide)code * SQL_DAY : sql_time_nanos(code);
    if (unit == SQL_UNIT_EPOCH) {
        return whole_days ? give(call, nanos / SQL_SECOND, 0)
                          : give(call, sql_floor_divide(nanos, 1000), 6);
    }
    sql_wide local =
        sql_to_local(type == SQL_TIMESTAMPTZ ? call->context->settings->zone : NULL, nanos);
    if (of_zone) {
        int64_t offset = (int64_t)(local - nanos) / SQL_SECOND;
        const int64_t fields[] = {offset, offset / 3600, offset / 60 % 60};
        return type == SQL_TIMESTAMPTZ ? give(call, fields[unit - SQL_UNIT_ZONE], 0)
                                       : refuse(call, true);
    }
    int64_t days = (int64_t)sql_floor_divide(local, SQL_DAY);
    int64_t micros = (int64_t)(local - ((sql_wide)days * SQL_DAY)) / 1000;
    if (unit == SQL_UNIT_JULIAN) {
        return give_julian(call, days, micros);
    }
    return unit < SQL_UNIT_DAY ? give_clock(call, unit, micros)
                               : give(call, calendar_field(unit, days), 0);
}

static bool of_time(struct sql_call *call)
{
    enum sql_time_unit unit = unit_of(call);
    int64_t micros = call->args[1].integer / 1000;
    if (unit == SQL_UNIT_EPOCH) {
        return give(call, micros, 6);
    }
    return unit < SQL_UNIT_DAY ? give_clock(call, unit, micros)
                               : refuse(call, unit != SQL_UNIT_UNKNOWN);
}

static bool of_interval(struct sql_call *call)
{
    enum sql_time_unit unit = unit_of(call);
    const struct sql_interval *i = call->args[1].interval;
    if (unit == SQL_UNIT_EPOCH) {
        /* A year has 365.25 days and a month 30. */
        int64_t years = (int64_t)(i->months / 12) * 31557600;
        int64_t months = (int64_t)(i->months % 12) * 30 * 86400;
        int64_t days = (int64_t)i->days * 86400;
        return call->result_type == SQL_NUMERIC
                   ? give(call, ((sql_wide)(years + months + days) * 1000000) + i->micros, 6)
                   : sql_return_real(call, ((double)i->micros / 1e6) + (double)years +
                                               (double)months + (double)days);
    }
    if (unit == SQL_UNIT_WEEK || unit > SQL_UNIT_MILLENNIUM) {
        return refuse(call, unit != SQL_UNIT_UNKNOWN);
    }
    if (unit <= SQL_UNIT_DAY) {
        return unit < SQL_UNIT_DAY ? give_clock(call, unit, i->micros) : give(call, i->days, 0);
    }
    if (unit <= SQL_UNIT_QUARTER) {
        return give(call, unit == SQL_UNIT_MONTH ? i->months % 12 : (i->months % 12 / 3) + 1, 0);
    }
    return give(call, i->months / sql_time_unit_length(unit), 0);
}

#define FIELDS(type, implementation)                                                               \
    {"extract", SQL_NUMERIC, {SQL_TEXT, type}, .call = (implementation)},                          \
    {                                                                                              \
        "date_part", SQL_FLOAT8, {SQL_TEXT, type}, .call = (implementation)                        \
    }

static const struct sql_function functions[] = {
    FIELDS(SQL_TIMESTAMPTZ, of_timestamp), FIELDS(SQL_TIMESTAMP, of_timestamp),
    FIELDS(SQL_DATE, of_timestamp),        FIELDS(SQL_TIME, of_time),
    FIELDS(SQL_INTERVAL, of_interval),
};

const struct sql_function_set sql_field_functions = {functions, SQL_COUNT(functions)};
