/* SPDX-License-Identifier: Apache-2.0 */
/* The arithmetic of times, and their text output. */
#include "sql/types/sql_time.h"

#include <math.h>
#include <stdlib.h>

#include "base/text/calendar.h"
#include "base/text/digits.h"
#include "sql/types/sql_zone.h"

enum { DAY_FIRST = -2440588, DAY_END = 2933263 };

sql_wide sql_floor_divide(sql_wide dividend, sql_wide divisor)
{
    if (dividend >= 0 && dividend <= INT64_MAX && divisor <= INT64_MAX) {
        return (int64_t)dividend / (int64_t)divisor;
    }
    return (dividend / divisor) - (dividend % divisor < 0 ? 1 : 0);
}

sql_wide sql_time_nanos(int64_t code)
{
    if (code >= -SQL_TIME_EXACT && code <= SQL_TIME_EXACT) {
        return code;
    }
    sql_wide edge = code > 0 ? SQL_TIME_EXACT : -SQL_TIME_EXACT;
    return edge + ((code - edge) * 1000);
}

int64_t sql_time_clamp(sql_wide nanos)
{
    if (nanos >= -SQL_TIME_EXACT && nanos <= SQL_TIME_EXACT) {
        return (int64_t)nanos;
    }
    if (nanos < (sql_wide)DAY_FIRST * SQL_DAY) {
        return INT64_MIN;
    }
    if (nanos >= (sql_wide)DAY_END * SQL_DAY) {
        return INT64_MAX;
    }
    sql_wide edge = nanos > 0 ? SQL_TIME_EXACT : -SQL_TIME_EXACT;
    return (int64_t)(edge + sql_floor_divide(nanos - edge, 1000));
}

int64_t sql_time_make(struct sql_context *c, sql_wide nanos)
{
    int64_t code = sql_time_clamp(nanos);
    return sql_time_is_finite(code) ||
                   sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp out of range")
               ? code
               : 0;
}

int64_t sql_date_make(struct sql_context *c, sql_wide days)
{
    return (days >= DAY_FIRST && days < DAY_END) ||
                   sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW, "date out of range")
               ? (int64_t)days
               : 0;
}

int64_t sql_days_of(int64_t year, int month, int day)
{
    return calendar_days((struct calendar_date){year, (unsigned)month, (unsigned)day});
}

int sql_days_in_month(int64_t year, int month)
{
    return (int)calendar_month_days(year, (unsigned)month);
}

struct sql_civil sql_civil_of(sql_wide nanos)
{
    int64_t days = (int64_t)sql_floor_divide(nanos, SQL_DAY);
    struct calendar_date date = calendar_date_of(days);
    return (struct sql_civil){date.year, (int)date.month, (int)date.day,
                              (int64_t)(nanos - ((sql_wide)days * SQL_DAY))};
}

sql_wide sql_civil_nanos(struct sql_civil civil)
{
    return ((sql_wide)sql_days_of(civil.year, civil.month, civil.day) * SQL_DAY) + civil.time;
}

int sql_weekday_of(int64_t days)
{
    return (int)calendar_weekday(days - 1) + 1;
}

struct sql_week sql_week_of(int64_t days)
{
    int64_t thursday = days + 4 - sql_weekday_of(days);
    int64_t year = sql_civil_of((sql_wide)thursday * SQL_DAY).year;
    return (struct sql_week){year, (int)((thursday - sql_days_of(year, 1, 1)) / 7) + 1};
}

sql_wide sql_to_local(const struct time_zone *zone, sql_wide utc)
{
    return zone == NULL
               ? utc
               : utc +
                     ((sql_wide)time_zone_offset(zone, (int64_t)sql_floor_divide(utc, SQL_SECOND)) *
                      SQL_SECOND);
}

sql_wide sql_to_utc(const struct time_zone *zone, sql_wide local)
{
    return sql_to_utc_telling(zone, local, &(bool){false});
}

sql_wide sql_to_utc_telling(const struct time_zone *zone, sql_wide local, bool *is_skipped)
{
    *is_skipped = false;
    if (zone == NULL) {
        return local;
    }
    int64_t seconds = (int64_t)sql_floor_divide(local, SQL_SECOND);
    struct time_zone_utc utc = time_zone_to_utc(zone, seconds);
    /* A skipped local time normally uses the offset from before the change. An abbreviation such as
     * MSK uses its new offset, because that time lies after the change. */
    *is_skipped = utc.match == TIME_ZONE_SKIPPED;
    bool takes_old_offset = *is_skipped && !sql_zone_follows_place(zone);
    return local +
           ((sql_wide)((takes_old_offset ? utc.before_s : utc.after_s) - seconds) * SQL_SECOND);
}

struct sql_interval sql_interval_make(struct sql_context *c, int64_t months, int64_t days,
                                      sql_wide nanos)
{
    sql_wide micros =
        nanos >= INT64_MIN && nanos <= INT64_MAX ? (int64_t)nanos / 1000 : nanos / 1000;
    if (months != (int32_t)months || days != (int32_t)days || micros != (int64_t)micros) {
        sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW, "interval out of range");
        return (struct sql_interval){0};
    }
    return (struct sql_interval){(int32_t)months, (int32_t)days, (int64_t)micros,
                                 (int32_t)(nanos - (micros * 1000))};
}

union sql_value sql_interval_value(struct sql_arena *a, struct sql_interval interval)
{
    struct sql_interval *copy = sql_take(a, sizeof *copy);
    *copy = interval;
    return (union sql_value){.interval = copy};
}

sql_wide sql_interval_nanos(const struct sql_interval *interval)
{
    return ((sql_wide)interval->micros * 1000) + interval->nanos;
}

sql_wide sql_interval_span(const struct sql_interval *interval)
{
    return ((((sql_wide)interval->months * 30) + interval->days) * SQL_DAY) +
           sql_interval_nanos(interval);
}

struct sql_interval sql_interval_scale(struct sql_context *c, const struct sql_interval *interval,
                                       double factor, double divisor)
{
    double months = interval->months * factor / divisor;
    double days = interval->days * factor / divisor;
    double micros = (double)interval->micros * factor / divisor;
    if (!(fabs(months) < 0x1p31 && fabs(days) < 0x1p31 && fabs(micros) < 0x1p63)) {
        return sql_interval_make(c, INT64_MAX, 0, 0);
    }
    double month_days = rint((months - trunc(months)) * 30 * 1e6) / 1e6;
    double seconds =
        rint((days - trunc(days) + month_days - trunc(month_days)) * 86400 * 1e6) / 1e6;
    int64_t carried = (int64_t)(seconds / 86400);
    micros += (seconds - ((double)carried * 86400)) * 1e6;
    /* Only an interval that has nanoseconds keeps them, so that the others round as in PostgreSQL. */
    sql_wide nanos = interval->nanos == 0
                         ? (sql_wide)rint(micros) * 1000
                         : (sql_wide)rint((micros * 1000) + (interval->nanos * factor / divisor));
    return sql_interval_make(c, (int64_t)months, (int64_t)days + (int64_t)month_days + carried,
                             nanos);
}

int64_t sql_time_add(struct sql_context *c, const struct time_zone *zone, int64_t code,
                     const struct sql_interval *interval, int sign)
{
    if (!sql_time_is_finite(code)) {
        return code;
    }
    sql_wide nanos = sql_time_nanos(code);
    if (interval->months != 0) {
        struct sql_civil civil = sql_civil_of(sql_to_local(zone, nanos));
        int64_t months = (civil.year * 12) + civil.month - 1 + ((int64_t)sign * interval->months);
        civil.year = (int64_t)sql_floor_divide(months, 12);
        civil.month = (int)(months - (civil.year * 12)) + 1;
        int last = sql_days_in_month(civil.year, civil.month);
        civil.day = civil.day > last ? last : civil.day;
        nanos = sql_to_utc(zone, sql_civil_nanos(civil));
    }
    if (interval->days != 0) {
        nanos = sql_to_utc(zone,
                           sql_to_local(zone, nanos) + ((sql_wide)sign * interval->days * SQL_DAY));
    }
    return sql_time_make(c, nanos + (sign * sql_interval_nanos(interval)));
}

static void put_digits(struct buf *out, uint64_t value, size_t count_min)
{
    size_t count = 1;
    for (uint64_t rest = value; rest >= 10; rest /= 10) {
        count++;
    }
    count = count < count_min ? count_min : count;
    digits_put_fixed(buf_extend(out, count), value, count);
}

/* 'value' is from 0 to 99. */
static inline void put_field(struct buf *out, char separator, int64_t value)
{
    uint8_t *text = buf_extend(out, 3);
    text[0] = (uint8_t)separator;
    digits_put_fixed(text + 1, (uint32_t)value, 2);
}

static inline void print_fraction(const struct sql_context *c, int64_t fraction, struct buf *out)
{
    fraction -= c->all_digits ? 0 : fraction % 1000;
    if (fraction == 0) {
        return;
    }
    buf_put_u8(out, '.');
    put_digits(out, (uint64_t)fraction, 9);
    while (out->data[out->size - 1] == '0') {
        out->size--;
    }
}

static void print_clock(const struct sql_context *c, int64_t seconds, int64_t fraction,
                        struct buf *out)
{
    put_digits(out, (uint64_t)seconds / 3600, 2);
    put_field(out, ':', seconds / 60 % 60);
    put_field(out, ':', seconds % 60);
    print_fraction(c, fraction, out);
}

static void print_offset(int64_t offset, struct buf *out)
{
    put_field(out, offset < 0 ? '-' : '+', llabs(offset) / 3600);
    if (offset % 3600 != 0) {
        put_field(out, ':', llabs(offset) / 60 % 60);
    }
    if (offset % 60 != 0) {
        put_field(out, ':', llabs(offset) % 60);
    }
}

/* 'value' is from 0 to 99. */
static inline void put_pair(uint8_t *text, uint32_t value, char after)
{
    text[0] = (uint8_t)('0' + (value / 10));
    text[1] = (uint8_t)('0' + (value % 10));
    text[2] = (uint8_t)after;
}

/* Fast path without 128-bit arithmetic, for a usual timestamp with a four-digit year. */
static void print_recent(const struct sql_context *c, bool has_zone, int64_t nanos, struct buf *out)
{
    const struct time_zone *zone = has_zone ? c->settings->zone : NULL;
    int64_t offset = zone != NULL ? time_zone_offset(zone, nanos / SQL_SECOND) : 0;
    uint64_t seconds = (uint64_t)((nanos / SQL_SECOND) + offset);
    uint32_t clock = (uint32_t)(seconds % CALENDAR_DAY_S);
    struct calendar_date date = calendar_date_of((int64_t)(seconds / CALENDAR_DAY_S));
    uint8_t *text = buf_extend(out, sizeof "2000-01-01 00:00:00");
    put_pair(text, (uint32_t)date.year / 100, 0);
    put_pair(text + 2, (uint32_t)date.year % 100, '-');
    put_pair(text + 5, date.month, '-');
    put_pair(text + 8, date.day, ' ');
    put_pair(text + 11, clock / 3600, ':');
    put_pair(text + 14, clock / 60 % 60, ':');
    put_pair(text + 17, clock % 60, 0);
    out->size--;
    print_fraction(c, nanos % SQL_SECOND, out);
    if (has_zone) {
        print_offset(offset, out);
    }
}

void sql_time_print(const struct sql_context *c, enum sql_type type, int64_t value, struct buf *out)
{
    if (!sql_time_is_finite(value)) {
        buf_put_bytes(out, bytes_str(value < 0 ? "-infinity" : "infinity"));
        return;
    }
    if (type == SQL_TIME) {
        print_clock(c, value / SQL_SECOND, value % SQL_SECOND, out);
        return;
    }
    if (type != SQL_DATE && value >= 365 * SQL_DAY && value < SQL_TIME_EXACT) {
        print_recent(c, type == SQL_TIMESTAMPTZ, value, out);
        return;
    }
    sql_wide nanos = type == SQL_DATE ? (sql_wide)value * SQL_DAY : sql_time_nanos(value);
    sql_wide local = type == SQL_TIMESTAMPTZ ? sql_to_local(c->settings->zone, nanos) : nanos;
    struct sql_civil civil = sql_civil_of(local);
    put_digits(out, (uint64_t)(civil.year > 0 ? civil.year : 1 - civil.year), 4);
    put_field(out, '-', civil.month);
    put_field(out, '-', civil.day);
    if (type != SQL_DATE) {
        buf_put_u8(out, ' ');
        print_clock(c, civil.time / SQL_SECOND, civil.time % SQL_SECOND, out);
    }
    if (type == SQL_TIMESTAMPTZ) {
        print_offset((int64_t)(local - nanos) / SQL_SECOND, out);
    }
    if (civil.year <= 0) {
        buf_put_bytes(out, bytes_str(" BC"));
    }
}

/* IntervalStyle postgres: 1 year 2 mons -3 days +04:05:06.7 */
static void print_interval_plain(const struct sql_context *c, const struct sql_interval *interval,
                                 struct buf *out)
{
    static const char *const units[] = {"year", "mon", "day"};
    const int32_t counts[] = {interval->months / 12, interval->months % 12, interval->days};
    const char *separator = "";
    bool after_negative = false;
    for (size_t i = 0; i < SQL_COUNT(units); i++) {
        if (counts[i] == 0) {
            continue;
        }
        buf_printf(out, "%s%s%d %s%s", separator, after_negative && counts[i] > 0 ? "+" : "",
                   counts[i], units[i], counts[i] == 1 ? "" : "s");
        after_negative = counts[i] < 0;
        separator = " ";
    }
    sql_wide nanos = sql_interval_nanos(interval);
    if (nanos == 0 && separator[0] != 0) {
        return;
    }
    buf_put_bytes(out, bytes_str(separator));
    if (nanos < 0 || after_negative) {
        buf_put_u8(out, nanos < 0 ? '-' : '+');
    }
    if (nanos < 0) {
        nanos = -nanos;
    }
    print_clock(c, (int64_t)(nanos / SQL_SECOND), (int64_t)(nanos % SQL_SECOND), out);
}

enum { YEARS, MONTHS, DAYS, HOURS, MINUTES, SECONDS, FIELD_COUNT };

/* Splits an interval into fields. fields[SECONDS] is in nanoseconds, without the digits that are
 * not printed. */
static void split_interval(const struct sql_context *c, const struct sql_interval *interval,
                           int64_t fields[FIELD_COUNT])
{
    fields[YEARS] = interval->months / 12;
    fields[MONTHS] = interval->months % 12;
    fields[DAYS] = interval->days;
    fields[HOURS] = interval->micros / (SQL_HOUR / 1000);
    fields[MINUTES] = interval->micros / (SQL_MINUTE / 1000) % 60;
    fields[SECONDS] =
        (interval->micros % (SQL_MINUTE / 1000) * 1000) + (c->all_digits ? interval->nanos : 0);
}

static void print_amount(const struct sql_context *c, size_t field, int64_t amount, struct buf *out)
{
    int64_t unit = field == SECONDS ? SQL_SECOND : 1;
    buf_put(out, "-", amount < 0 ? 1 : 0);
    put_digits(out, (uint64_t)(llabs(amount) / unit), 1);
    print_fraction(c, llabs(amount) % unit, out);
}

/* IntervalStyle iso_8601: P1Y2M-3DT4H5M6.7S */
static void print_interval_iso(const struct sql_context *c, const int64_t *fields, struct buf *out)
{
    size_t start = out->size;
    bool has_time = fields[HOURS] != 0 || fields[MINUTES] != 0 || fields[SECONDS] != 0;
    buf_put_u8(out, 'P');
    for (size_t i = 0; i < FIELD_COUNT; i++) {
        buf_put(out, "T", i == HOURS && has_time ? 1 : 0);
        if (fields[i] != 0) {
            print_amount(c, i, fields[i], out);
            buf_put_u8(out, (uint8_t)"YMDHMS"[i]);
        }
    }
    buf_put_bytes(out, bytes_str(out->size == start + 1 ? "T0S" : ""));
}

/* IntervalStyle postgres_verbose: @ 1 year 2 mons -3 days 4 hours 5 mins 6.7 secs ago */
static void print_interval_verbose(const struct sql_context *c, const int64_t *fields,
                                   struct buf *out)
{
    static const char *const units[] = {"year", "mon", "day", "hour", "min", "sec"};
    int64_t sign = 0; /* the sign of the first nonzero field */
    buf_put_u8(out, '@');
    for (size_t i = 0; i < FIELD_COUNT; i++) {
        if (fields[i] == 0) {
            continue;
        }
        if (sign == 0) {
            sign = (fields[i] > 0) - (fields[i] < 0);
        }
        bool is_one = i == SECONDS ? llabs(fields[i]) == SQL_SECOND : sign * fields[i] == 1;
        buf_put_u8(out, ' ');
        print_amount(c, i, sign * fields[i], out);
        buf_printf(out, " %s%s", units[i], is_one ? "" : "s");
    }
    buf_printf(out, "%s%s", sign == 0 ? " 0" : "", sign < 0 ? " ago" : "");
}

/* IntervalStyle sql_standard: -1-2 or -3 4:05:06.7. An interval that fits neither form gets a sign
 * before each of its months, days and time. */
static void print_interval_standard(const struct sql_context *c, const int64_t *fields,
                                    struct buf *out)
{
    /* Only the sign matters: the OR is zero or has the fields' common sign. */
    int64_t months = fields[YEARS] | fields[MONTHS];
    int64_t days = fields[DAYS];
    int64_t time = fields[HOURS] | fields[MINUTES] | fields[SECONDS];
    bool mixed =
        (months != 0 && (days | time) != 0) || (days < 0 && time > 0) || (days > 0 && time < 0);
    const char *plus = mixed ? "+" : "";
    if ((months | days | time) == 0) {
        buf_put_u8(out, '0');
    }
    if (mixed || months != 0) {
        buf_printf(out, "%s%lld-%lld%s", months < 0 ? "-" : plus, llabs(fields[YEARS]),
                   llabs(fields[MONTHS]), mixed ? " " : "");
    }
    if (mixed || days != 0) {
        buf_printf(out, "%s%lld ", days < 0 ? "-" : plus, llabs(days));
    }
    if ((days | time) != 0) {
        buf_printf(out, "%s%lld", time < 0 && (mixed || days == 0) ? "-" : plus,
                   llabs(fields[HOURS]));
        put_field(out, ':', llabs(fields[MINUTES]));
        put_field(out, ':', llabs(fields[SECONDS]) / SQL_SECOND);
        print_fraction(c, llabs(fields[SECONDS]) % SQL_SECOND, out);
    }
}

void sql_interval_print(const struct sql_context *c, const struct sql_interval *interval,
                        struct buf *out)
{
    enum sql_interval_style style = c->settings->interval_style;
    if (style == SQL_INTERVAL_POSTGRES) {
        print_interval_plain(c, interval, out);
        return;
    }
    int64_t fields[FIELD_COUNT];
    split_interval(c, interval, fields);
    if (style == SQL_INTERVAL_ISO_8601) {
        print_interval_iso(c, fields, out);
    } else if (style == SQL_INTERVAL_VERBOSE) {
        print_interval_verbose(c, fields, out);
    } else {
        print_interval_standard(c, fields, out);
    }
}
