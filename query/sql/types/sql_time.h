/* SPDX-License-Identifier: Apache-2.0 */
/* Dates, times, timestamps and intervals, in the proleptic Gregorian calendar.
 *
 *   date        days since 1970-01-01
 *   time        nanoseconds since midnight
 *   timestamp   a code for the time since 1970 (timestamptz: UTC; timestamp: local)
 *
 * One word cannot hold nanoseconds for ten thousand years. Within SQL_TIME_EXACT of 1970 (the years
 * 1687 to 2252) the code of a timestamp is its nanoseconds. Beyond that, each step of the code is a
 * microsecond, for 4714 BC to AD 10000. Codes are ordered as their times are, so they can be
 * compared and hashed directly. To compute, use sql_time_nanos() and sql_time_make().
 *
 * INT64_MIN and INT64_MAX are -infinity and infinity, of dates and timestamps. A function that
 * fails sets the context's error and returns 0. A zone may be NULL, which is UTC. */
#ifndef TIDEMARK_SQL_TYPES_SQL_TIME_H
#define TIDEMARK_SQL_TYPES_SQL_TIME_H

#include "io/time_zone.h"
#include "sql/types/sql_numeric.h"
#include "sql/types/sql_type.h"

#define SQL_TIME_EXACT INT64_C(8950000000000000000)
#define SQL_SECOND INT64_C(1000000000)
#define SQL_MINUTE (60 * SQL_SECOND)
#define SQL_HOUR (3600 * SQL_SECOND)
#define SQL_DAY (86400 * SQL_SECOND)

struct sql_interval {
    int32_t months;
    int32_t days;
    int64_t micros;
    int32_t nanos; /* the part below a microsecond, with the sign of the interval's time part */
};

struct sql_civil {
    int64_t year; /* 0 is 1 BC */
    int month;    /* from 1 */
    int day;      /* from 1 */
    int64_t time; /* nanoseconds since midnight */
};

static inline bool sql_time_is_finite(int64_t code)
{
    return code != INT64_MIN && code != INT64_MAX;
}

/* Rounds toward minus infinity; 'divisor' is positive. */
sql_wide sql_floor_divide(sql_wide dividend, sql_wide divisor);

sql_wide sql_time_nanos(int64_t code); /* decodes a finite timestamp to nanoseconds since 1970 */
int64_t sql_time_make(struct sql_context *c, sql_wide nanos);
/* Like sql_time_make(), but a time that is out of range becomes infinite instead of failing. */
int64_t sql_time_clamp(sql_wide nanos);
int64_t sql_date_make(struct sql_context *c, sql_wide days);

int64_t sql_days_of(int64_t year, int month, int day);
int sql_days_in_month(int64_t year, int month);
struct sql_civil sql_civil_of(sql_wide nanos);
sql_wide sql_civil_nanos(struct sql_civil civil);

enum { SQL_JULIAN_1970 = 2440588 };

/* A week of ISO 8601. It starts on Monday, and belongs to the year of its Thursday. */
struct sql_week {
    int64_t year;
    int number; /* from 1 */
};

int sql_weekday_of(int64_t days); /* 1 is Monday, 7 is Sunday */
struct sql_week sql_week_of(int64_t days);

sql_wide sql_to_local(const struct time_zone *zone, sql_wide utc);
sql_wide sql_to_utc(const struct time_zone *zone, sql_wide local);
sql_wide sql_to_utc_telling(const struct time_zone *zone, sql_wide local, bool *is_skipped);

struct sql_interval sql_interval_make(struct sql_context *c, int64_t months, int64_t days,
                                      sql_wide nanos);
union sql_value sql_interval_value(struct sql_arena *a, struct sql_interval interval);
sql_wide sql_interval_nanos(const struct sql_interval *interval); /* without months and days */
/* The total in nanoseconds, with a month as 30 days. */
sql_wide sql_interval_span(const struct sql_interval *interval);
/* interval * factor / divisor. Fractions of months and days move to the smaller units. */
struct sql_interval sql_interval_scale(struct sql_context *c, const struct sql_interval *interval,
                                       double factor, double divisor);
/* Adds sign * interval. Months and days follow the calendar of the zone. */
int64_t sql_time_add(struct sql_context *c, const struct time_zone *zone, int64_t code,
                     const struct sql_interval *interval, int sign);

/* Text input, as PostgreSQL with the DateStyle and IntervalStyle of the context's settings.
 * 'type' is a date, time or timestamp type. */
int64_t sql_time_parse(struct sql_context *c, enum sql_type type, struct bytes text);
struct sql_interval sql_interval_parse(struct sql_context *c, struct bytes text);
void sql_time_print(const struct sql_context *c, enum sql_type type, int64_t value,
                    struct buf *out);
void sql_interval_print(const struct sql_context *c, const struct sql_interval *interval,
                        struct buf *out);

#endif
