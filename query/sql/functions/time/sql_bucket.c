/* SPDX-License-Identifier: Apache-2.0 */
/* Implements time_bucket(), date_bin() and date_trunc(), including buckets that span a clock change
 * in a time zone. */
#include "sql/functions/time/sql_bucket.h"

#include "sql/functions/sql_cast.h"
#include "sql/functions/time/sql_time_unit.h"
#include "sql/types/sql_text.h"
#include "sql/types/sql_zone.h"

/* Values of sql_function.variant: the kind of bucketing function and its argument order. */
enum form { WIDTH_FIRST, TIME_FIRST, BIN, TRUNCATE };

#define MONDAY_2000_01_03 ((sql_wide)10959 * SQL_DAY)

static int64_t month_of(sql_wide local)
{
    struct sql_civil civil = sql_civil_of(local);
    return (civil.year * 12) + civil.month - 1;
}

static sql_wide start_of_month(int64_t month)
{
    int64_t year = (int64_t)sql_floor_divide(month, 12);
    return (sql_wide)sql_days_of(year, (int)(month - (year * 12)) + 1, 1) * SQL_DAY;
}

/* The bucket of a local time: from range[0] to before range[1]. */
static void local_range(const struct sql_bucket *b, sql_wide local, sql_wide range[2])
{
    if (b->months == 0) {
        range[0] = b->origin + (sql_floor_divide(local - b->origin, b->width) * b->width);
        range[1] = range[0] + b->width;
        return;
    }
    int64_t count =
        (int64_t)sql_floor_divide(month_of(local - b->origin) - b->month_origin, b->months);
    int64_t month = b->month_origin + (count * b->months);
    range[0] = start_of_month(month) + b->origin;
    range[1] = start_of_month(month + b->months) + b->origin;
}

/* A period in which a time zone has a constant UTC offset. All fields are in nanoseconds. */
struct period {
    sql_wide start;
    sql_wide end;
    sql_wide offset;
};

static struct period period_at(const struct time_zone *zone, sql_wide utc)
{
    struct time_zone_period p =
        time_zone_period_at(zone, (int64_t)sql_floor_divide(utc, SQL_SECOND));
    return (struct period){(sql_wide)p.start_s * SQL_SECOND, (sql_wide)p.end_s * SQL_SECOND,
                           (sql_wide)p.offset_s * SQL_SECOND};
}

/* Whether the clocks jump to or over the start of a bucket when one period follows another. */
static bool change_starts_bucket(const struct sql_bucket *b, struct period before,
                                 struct period after)
{
    sql_wide range[2];
    local_range(b, after.start + after.offset, range);
    return range[0] == after.start + after.offset || range[0] >= after.start + before.offset;
}

/* The range in UTC of a bucket of less than a day. */
static void short_range(const struct sql_bucket *b, sql_wide utc, sql_wide range[2])
{
    struct period first = period_at(b->zone, utc);
    struct period last = first;
    sql_wide local[2];
    local_range(b, utc + first.offset, local);
    range[0] = local[0] - first.offset;
    range[1] = local[1] - first.offset;
    while (range[0] < first.start) {
        struct period before = period_at(b->zone, first.start - 1);
        if (change_starts_bucket(b, before, first)) {
            range[0] = first.start;
            break;
        }
        first = before;
        local_range(b, first.end - 1 + first.offset, local);
        range[0] = local[0] - first.offset;
    }
    while (range[1] >= last.end) {
        struct period after = period_at(b->zone, last.end);
        if (change_starts_bucket(b, last, after)) {
            range[1] = last.end;
            break;
        }
        last = after;
        local_range(b, last.start + last.offset, local);
        range[1] = local[1] - last.offset;
    }
}

/* The first time at which the clocks show a local time, or jump over it. */
static sql_wide time_of_reaching(const struct time_zone *zone, sql_wide local)
{
    int64_t seconds = (int64_t)sql_floor_divide(local, SQL_SECOND);
    struct time_zone_utc utc = time_zone_to_utc(zone, seconds);
    return utc.match == TIME_ZONE_SKIPPED
               ? (sql_wide)time_zone_period_at(zone, utc.before_s).start_s * SQL_SECOND
               : local + ((sql_wide)(utc.before_s - seconds) * SQL_SECOND);
}

/* The range in UTC of a bucket of a day or more. */
static void long_range(const struct sql_bucket *b, sql_wide utc, sql_wide range[2])
{
    sql_wide local[2];
    local_range(b, sql_to_local(b->zone, utc), local);
    range[0] = time_of_reaching(b->zone, local[0]);
    range[1] = time_of_reaching(b->zone, local[1]);
    while (range[1] <= utc) { /* the clocks went back after the next bucket had started */
        local_range(b, local[1], local);
        range[0] = range[1];
        range[1] = time_of_reaching(b->zone, local[1]);
    }
}

static inline void utc_range(const struct sql_bucket *b, sql_wide utc, sql_wide range[2])
{
    if (b->zone == NULL) {
        local_range(b, utc, range);
    } else if (b->months == 0 && b->width < SQL_DAY) {
        short_range(b, utc, range);
    } else {
        long_range(b, utc, range);
    }
}

void sql_bucket_range(const struct sql_bucket *b, sql_wide utc, sql_wide range[2])
{
    utc_range(b, utc, range);
}

int64_t sql_bucket_next(struct sql_context *c, const struct sql_bucket *b, int64_t code)
{
    sql_wide range[2];
    utc_range(b, sql_time_nanos(code), range);
    return sql_time_make(c, range[1]);
}

static const struct time_zone *unless_utc(const struct time_zone *zone)
{
    return zone != NULL && time_zone_is_fixed(zone) && time_zone_offset(zone, 0) == 0 ? NULL : zone;
}

static bool describe_truncation(struct sql_context *c, const struct sql_function *f,
                                const union sql_value *args, struct sql_bucket *b)
{
    if (f->result == SQL_TIMESTAMPTZ) {
        b->zone = unless_utc(f->args[2] == SQL_TEXT ? sql_zone_find(c, *args[2].text)
                                                    : c->settings->zone);
    }
    enum sql_time_unit unit = sql_time_unit_of(*args[0].text);
    if (unit > SQL_UNIT_MILLENNIUM) {
        return sql_time_unit_fail(c, *args[0].text, f->result, unit < SQL_UNIT_EPOCH);
    }
    if (unit <= SQL_UNIT_WEEK) {
        b->width = sql_time_unit_length(unit);
        b->origin = MONDAY_2000_01_03;
    } else {
        b->months = sql_time_unit_length(unit);
        b->month_origin = unit >= SQL_UNIT_CENTURY ? 12 : 0;
    }
    return !sql_failed(c);
}

static bool describe_width(struct sql_context *c, const struct sql_function *f,
                           const struct sql_interval *width, struct sql_bucket *b)
{
    b->months = width->months;
    b->width = sql_interval_span(width) - ((sql_wide)width->months * 30 * SQL_DAY);
    if (b->months != 0 && f->variant == BIN) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "timestamps cannot be binned into intervals containing months or years");
        sql_hint(c, "Use time_bucket() or date_trunc().");
    } else if (b->months != 0 && b->width != 0) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "a bucket of months cannot also have days or a time");
    } else if (b->months <= 0 && b->width <= 0) {
        sql_fail(c,
                 f->variant == BIN ? SQLSTATE_DATETIME_FIELD_OVERFLOW
                                   : SQLSTATE_INVALID_PARAMETER_VALUE,
                 "the width of a bucket must be greater than zero");
    }
    return !sql_failed(c);
}

/* Reads the optional zone, offset and origin. These follow the width and the time, and are
 * recognized by their types. */
static bool describe_options(struct sql_context *c, const struct sql_function *f,
                             const union sql_value *args, struct sql_bucket *b)
{
    static const struct sql_interval none = {0};
    const struct sql_interval *offset = &none;
    sql_wide origin = MONDAY_2000_01_03;
    for (size_t i = 2; i < sql_function_arity(f); i++) {
        if (f->args[i] == SQL_TEXT) {
            b->zone = unless_utc(sql_zone_find(c, *args[i].text));
        } else if (f->args[i] == SQL_INTERVAL) {
            offset = args[i].interval;
        } else if (sql_time_is_finite(args[i].integer)) {
            origin = f->args[i] == SQL_DATE
                         ? (sql_wide)args[i].integer * SQL_DAY
                         : sql_to_local(b->zone, sql_time_nanos(args[i].integer));
        } else if (f->variant == BIN) {
            sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW, "origin out of range");
        }
    }
    b->origin = sql_interval_span(offset) - ((sql_wide)offset->months * 30 * SQL_DAY);
    if (b->months > 0) {
        b->month_origin = month_of(origin) + offset->months;
    } else if (offset->months == 0) {
        b->origin += origin;
    } else {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "an offset of months needs a bucket of months");
    }
    return !sql_failed(c);
}

bool sql_bucket_of_call(struct sql_context *c, const struct sql_function *f,
                        const union sql_value *args, struct sql_bucket *out)
{
    *out = (struct sql_bucket){0};
    if (f->variant == TRUNCATE) {
        return describe_truncation(c, f, args, out);
    }
    return describe_width(c, f, args[f->variant == TIME_FIRST ? 1 : 0].interval, out) &&
           describe_options(c, f, args, out);
}

/* Times mostly come in order, so most are in the bucket of the time before them. */
static void bucket_times(struct sql_context *c, const struct sql_bucket *b,
                         const union sql_value *times, size_t count, union sql_value *results)
{
    int64_t start = 0;
    int64_t end = 0;
    for (size_t i = 0; i < count; i++) {
        int64_t code = times[i].integer;
        if (code < start || code >= end) {
            start = end = code;
            if (sql_time_is_finite(code)) {
                sql_wide range[2];
                utc_range(b, sql_time_nanos(code), range);
                start = sql_time_make(c, range[0]);
                end = sql_time_clamp(range[1]);
            }
        }
        results[i].integer = start;
    }
}

/* Implements date_trunc() in a time zone. As in PostgreSQL, for units below a day the result keeps
 * the UTC offset of the input time. */
static void truncate_in_zone(struct sql_context *c, const struct sql_bucket *b,
                             const union sql_value *times, size_t count, union sql_value *results)
{
    sql_wide range[2] = {0, 0};
    sql_wide offset = 0;
    int64_t start = 0;
    for (size_t i = 0; i < count; i++) {
        int64_t code = times[i].integer;
        if (!sql_time_is_finite(code)) {
            results[i].integer = code;
            continue;
        }
        sql_wide utc = sql_time_nanos(code);
        sql_wide local = sql_to_local(b->zone, utc);
        if (local < range[0] || local >= range[1] || local - utc != offset) {
            local_range(b, local, range);
            offset = local - utc;
            start = sql_time_make(c, b->months == 0 && b->width < SQL_DAY
                                         ? range[0] - offset
                                         : sql_to_utc(b->zone, range[0]));
        }
        results[i].integer = start;
    }
}

static bool bucket_kernel(struct sql_call *call, const union sql_value *const *args, size_t count,
                          union sql_value *results)
{
    size_t time_index = call->function->variant == TIME_FIRST ? 0 : 1;
    for (size_t first = 0, end = 0; first < count; first = end) {
        union sql_value row[SQL_SIGNATURE_SIZE] = {{0}};
        end = count;
        for (size_t i = 0; i < call->count; i++) {
            row[i] = args[i][first];
            if (i != time_index) {
                end = sql_run_end(args[i], first, end);
            }
        }
        struct sql_bucket b;
        if (!sql_bucket_of_call(call->context, call->function, row, &b)) {
            return false;
        }
        (b.zone != NULL && call->function->variant == TRUNCATE ? truncate_in_zone : bucket_times)(
            call->context, &b, args[time_index] + first, end - first, results + first);
    }
    return !sql_failed(call->context);
}

int sql_bucket_time_argument(const struct sql_function *f)
{
    if (f->kernel != bucket_kernel) {
        return -1;
    }
    return f->variant == TIME_FIRST ? 0 : 1;
}

static bool bucket_date(struct sql_call *call)
{
    struct sql_bucket b;
    if (!sql_bucket_of_call(call->context, call->function, call->args, &b)) {
        return false;
    }
    if (b.width % SQL_DAY != 0 && call->function != &sql_gap_date_function) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "a bucket of dates must have whole days");
    }
    int64_t date = call->args[1].integer;
    if (!sql_time_is_finite(date)) {
        return sql_return_integer(call, date);
    }
    sql_wide range[2];
    local_range(&b, (sql_wide)date * SQL_DAY, range);
    return sql_return_integer(call,
                              sql_date_make(call->context, sql_floor_divide(range[0], SQL_DAY)));
}

/* A UUID of version 7 begins with 48 bits of milliseconds since 1970 (RFC 9562). */
static bool bucket_uuid(struct sql_call *call)
{
    enum { TIME_SIZE = 6, VERSION = 7, MS_NANOS = 1000000 };
    const uint8_t *uuid = call->args[1].text->data;
    struct sql_bucket b;
    if (uuid[TIME_SIZE] >> 4 != VERSION) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "time_bucket() needs a UUID of version 7, which has a time");
    }
    if (!sql_bucket_of_call(call->context, call->function, call->args, &b)) {
        return false;
    }
    sql_wide ms = 0;
    for (size_t i = 0; i < TIME_SIZE; i++) {
        ms = (ms * 256) + uuid[i];
    }
    sql_wide range[2];
    utc_range(&b, ms * MS_NANOS, range);
    return sql_return_integer(call, sql_time_make(call->context, range[0]));
}

static bool bucket_integer(struct sql_call *call)
{
    int64_t width = call->args[0].integer;
    if (width <= 0) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the width of a bucket must be greater than zero");
    }
    sql_wide offset = call->args[2].integer;
    sql_wide start = offset + (sql_floor_divide(call->args[1].integer - offset, width) * width);
    return (start >= INT64_MIN ||
            sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "bigint out of range")) &&
           sql_check_integer(call->context, call->result_type, (int64_t)start) &&
           sql_return_integer(call, (int64_t)start);
}

bool sql_is_count_bucket(const struct sql_function *f)
{
    return f->call == bucket_integer || f->call == bucket_date;
}

/* Converts a bound of gap filling to the type of the buckets, and adds the second argument, which
 * counts nanoseconds for a timestamp. As in TimescaleDB, a bound of dates loses its time of day.
 * A bound that the type cannot hold is null, because it limits nothing. */
static bool gap_bound(struct sql_call *call)
{
    enum sql_type type = call->result_type;
    union sql_value value = call->args[0];
    if (type > SQL_INT8 && !sql_cast(call->arena, call->types[0], type, &value)) {
        return false;
    }
    int64_t bound = value.integer;
    int64_t step = call->args[1].integer;
    if (!sql_time_is_finite(bound)) {
        call->result_null = true;
        return true;
    }
    bool is_timestamp = type == SQL_TIMESTAMP || type == SQL_TIMESTAMPTZ;
    bound = is_timestamp ? sql_time_clamp(sql_time_nanos(bound) + step) : bound + step;
    call->result_null = type == SQL_INT4 && (bound < INT32_MIN || bound > INT32_MAX);
    call->result.integer = bound;
    return true;
}

static bool truncate_interval(struct sql_call *call)
{
    const struct sql_interval *i = call->args[1].interval;
    enum sql_time_unit unit = sql_time_unit_of(sql_text_arg(call, 0));
    if (unit > SQL_UNIT_MILLENNIUM || unit == SQL_UNIT_WEEK) {
        return sql_time_unit_fail(call->context, sql_text_arg(call, 0), SQL_INTERVAL,
                                  unit < SQL_UNIT_EPOCH);
    }
    int64_t length = sql_time_unit_length(unit);
    call->result = sql_interval_value(
        call->arena,
        sql_interval_make(call->context,
                          unit > SQL_UNIT_DAY ? i->months / length * length : i->months,
                          unit > SQL_UNIT_DAY ? 0 : i->days,
                          unit >= SQL_UNIT_DAY ? 0 : sql_interval_nanos(i) / length * length));
    return true;
}

#define KERNEL(form) .variant = (form), .kernel = bucket_kernel
#define TIME_BUCKET(type, ...)                                                                     \
    {"time_bucket", type, {SQL_INTERVAL, type}, __VA_ARGS__, .parameters = "bucket_width,ts"},     \
        {"time_bucket",                                                                            \
         type,                                                                                     \
         {SQL_INTERVAL, type, type},                                                               \
         __VA_ARGS__,                                                                              \
         .parameters = "bucket_width,ts,origin"},                                                  \
        {"time_bucket",                                                                            \
         type,                                                                                     \
         {SQL_INTERVAL, type, SQL_INTERVAL},                                                       \
         __VA_ARGS__,                                                                              \
         .parameters = "bucket_width,ts,offset"}
#define TIMESTAMPS(type)                                                                           \
    TIME_BUCKET(type, KERNEL(WIDTH_FIRST)),                                                        \
        {"time_bucket", type, {type, SQL_INTERVAL}, KERNEL(TIME_FIRST)},                           \
        {"date_bin", type, {SQL_INTERVAL, type, type}, KERNEL(BIN)},                               \
    {                                                                                              \
        "date_trunc", type, {SQL_TEXT, type}, KERNEL(TRUNCATE)                                     \
    }
#define INTEGERS(type)                                                                             \
    {"time_bucket",                                                                                \
     type,                                                                                         \
     {type, type, type},                                                                           \
     bucket_integer,                                                                               \
     .parameters = "bucket_width,ts,offset=0"}

#define OF_UUID(names, ...)                                                                        \
    {"time_bucket",                                                                                \
     SQL_TIMESTAMPTZ,                                                                              \
     {SQL_INTERVAL, __VA_ARGS__},                                                                  \
     bucket_uuid,                                                                                  \
     .parameters = "bucket_width,ts" names}

static const struct sql_function functions[] = {
    TIMESTAMPS(SQL_TIMESTAMPTZ),
    TIMESTAMPS(SQL_TIMESTAMP),
    TIME_BUCKET(SQL_DATE, .call = bucket_date),
    /* An infinite origin stands for the default. */
    {"time_bucket",
     SQL_TIMESTAMPTZ,
     {SQL_INTERVAL, SQL_TIMESTAMPTZ, SQL_TEXT, SQL_TIMESTAMPTZ, SQL_INTERVAL},
     KERNEL(WIDTH_FIRST),
     .parameters = "bucket_width,ts,timezone,origin=-infinity,offset=0"},
    INTEGERS(SQL_INT4),
    INTEGERS(SQL_INT8),
    OF_UUID("", SQL_UUID),
    OF_UUID(",origin", SQL_UUID, SQL_TIMESTAMPTZ),
    OF_UUID(",offset", SQL_UUID, SQL_INTERVAL),
    OF_UUID(",timezone,origin=-infinity,offset=0", SQL_UUID, SQL_TEXT, SQL_TIMESTAMPTZ,
            SQL_INTERVAL),
    {"date_trunc", SQL_TIMESTAMPTZ, {SQL_TEXT, SQL_TIMESTAMPTZ, SQL_TEXT}, KERNEL(TRUNCATE)},
    {"date_trunc", SQL_INTERVAL, {SQL_TEXT, SQL_INTERVAL}, .call = truncate_interval},
};

const struct sql_function_set sql_bucket_functions = {functions, SQL_COUNT(functions)};

const struct sql_function sql_gap_bound_function = {
    "gap bound", SQL_ANY, {SQL_ANY, SQL_INT4}, .call = gap_bound};
const struct sql_function sql_gap_date_function = {
    "time_bucket", SQL_DATE, {SQL_INTERVAL, SQL_DATE}, .call = bucket_date};
