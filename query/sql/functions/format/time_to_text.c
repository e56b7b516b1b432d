/* SPDX-License-Identifier: Apache-2.0 */
/* to_char() of timestamps and intervals. Names are in English. */
#include <inttypes.h>
#include <stdlib.h>

#include "sql/functions/format/sql_template.h"
#include "sql/functions/sql_function.h"
#include "sql/types/sql_time.h"

/* A timestamp or an interval, split into fields. The fields of an interval may be zero or
 * negative. */
struct moment {
    bool is_interval;
    int64_t year;
    int64_t month;
    int64_t day;
    int64_t micros; /* time of day, or the time part of an interval */
    int64_t days;   /* since 1970 */
    int64_t day_of_year;
    int64_t offset; /* UTC offset in seconds, positive to the east */
    const char *zone;
};

static int64_t shown_year(const struct moment *m, int64_t year, int digits)
{
    static const int64_t limits[] = {10, 100, 1000};
    year = m->is_interval || year > 0 ? year : 1 - year;
    return digits < 4 ? year % limits[digits - 1] : year;
}

static int64_t clock_field(const struct moment *m, const struct sql_keyword *k)
{
    static const int64_t units[] = {100000, 10000, 1000, 100, 10, 1};
    int64_t seconds = m->micros / 1000000;
    const int64_t fields[] = {
        [SQL_KEY_HOUR24] = seconds / 3600,
        [SQL_KEY_HOUR12] = seconds / 3600 % 12 == 0 ? 12 : seconds / 3600 % 12,
        [SQL_KEY_MINUTE] = seconds / 60 % 60,
        [SQL_KEY_SECOND] = seconds % 60,
        [SQL_KEY_FRACTION] = m->micros % 1000000 / units[k->digits - 1],
        [SQL_KEY_SECOND_OF_DAY] = seconds,
    };
    return fields[k->id];
}

static int64_t date_field(const struct moment *m, const struct sql_keyword *k)
{
    struct sql_week week = k->id >= SQL_KEY_ISO_YEAR ? sql_week_of(m->days) : (struct sql_week){0};
    int64_t century = m->year > 0 ? ((m->year - 1) / 100) + 1 : (m->year / 100) - 1;
    const int64_t fields[] = {
        [SQL_KEY_ZONE_MINUTE] = llabs(m->offset) / 60 % 60,
        [SQL_KEY_CENTURY] = m->is_interval ? m->year / 100 : century,
        [SQL_KEY_QUARTER] = ((m->month - 1) / 3) + 1,
        [SQL_KEY_JULIAN] = m->days + SQL_JULIAN_1970,
        [SQL_KEY_YEAR] = shown_year(m, m->year, k->digits),
        [SQL_KEY_MONTH] = m->month,
        [SQL_KEY_DAY] = m->day,
        [SQL_KEY_DAY_OF_YEAR] = m->day_of_year,
        [SQL_KEY_WEEKDAY] = (sql_weekday_of(m->days) % 7) + 1,
        [SQL_KEY_WEEK] = ((m->day_of_year - 1) / 7) + 1,
        [SQL_KEY_WEEK_OF_MONTH] = ((m->day - 1) / 7) + 1,
        [SQL_KEY_ISO_YEAR] = shown_year(m, week.year, k->digits),
        [SQL_KEY_ISO_WEEK] = week.number,
        [SQL_KEY_ISO_WEEKDAY] = sql_weekday_of(m->days),
        [SQL_KEY_ISO_DAY_OF_YEAR] = ((week.number - 1) * 7) + sql_weekday_of(m->days),
    };
    return fields[k->id];
}

static void put_number(const struct moment *m, const struct sql_template_item *item,
                       struct buf *out)
{
    const struct sql_keyword *k = item->keyword;
    size_t start = out->size;
    if (k->id == SQL_KEY_YEAR_WITH_COMMA) {
        int64_t year = shown_year(m, m->year, 4);
        buf_printf(out, "%" PRId64 ",%03" PRId64, year / 1000, year % 1000);
    } else {
        int64_t value = k->id < SQL_KEY_ZONE ? clock_field(m, k) : date_field(m, k);
        bool always_padded = k->id == SQL_KEY_FRACTION || k->id == SQL_KEY_ZONE_MINUTE;
        bool sign_is_extra = k->id < SQL_KEY_FRACTION || k->id == SQL_KEY_YEAR ||
                             k->id == SQL_KEY_MONTH || k->id == SQL_KEY_CENTURY;
        int width = k->digits + (sign_is_extra && value < 0 ? 1 : 0);
        bool padded = always_padded || (!item->compact && k->id != SQL_KEY_SECOND_OF_DAY);
        buf_printf(out, "%0*" PRId64, padded ? width : 0, value);
    }
    if (item->ordinal != 0) {
        sql_template_put_ordinal(out, bytes_of(out->data + start, out->size - start),
                                 item->ordinal == 'T' ? SQL_CASE_UPPER : SQL_CASE_LOWER);
    }
}

static void put_word(const struct moment *m, const struct sql_template_item *item, struct buf *out)
{
    const struct sql_keyword *k = item->keyword;
    /* An interval's negative months count back from December. */
    int64_t month = m->month > 0 ? m->month - 1 : (m->month + 12) % 12;
    const int64_t indexes[] = {
        [SQL_KEY_MERIDIEM] = m->micros / 3600000000 % 24 >= 12,
        [SQL_KEY_ERA] = m->year <= 0,
        [SQL_KEY_DAY_NAME] = sql_weekday_of(m->days) % 7,
        [SQL_KEY_MONTH_NAME] = month,
        [SQL_KEY_ROMAN_MONTH] = m->month == 0 && m->year > 0 ? 11 : month,
    };
    size_t size = 0;
    const char *word = sql_template_word(k, (size_t)indexes[k->id], &size);
    sql_template_put_word(out, bytes_of(word, size), item->letter_case);
    size_t width = strcmp(k->name, "MONTH") == 0 || strcmp(k->name, "DAY") == 0 ? 9 : 0;
    if (item->translated) {
        width = 0;
    }
    if (k->id == SQL_KEY_ROMAN_MONTH) {
        width = 4;
    }
    for (; !item->compact && size < width; size++) {
        buf_put_u8(out, ' ');
    }
}

static void put_offset(const struct moment *m, const struct sql_template_item *item,
                       struct buf *out)
{
    int minutes = (int)(llabs(m->offset) / 60);
    bool whole = item->keyword->id == SQL_KEY_OFFSET;
    buf_printf(out, "%c%0*d", m->offset < 0 ? '-' : '+', whole && item->compact ? 0 : 2,
               minutes / 60);
    if (whole && llabs(m->offset) % 3600 != 0) {
        buf_printf(out, ":%02d", minutes % 60);
    }
}

static bool needs_date(int id)
{
    return (id >= SQL_KEY_ZONE && id <= SQL_KEY_ERA) || id == SQL_KEY_DAY_NAME ||
           id == SQL_KEY_MONTH_NAME || id == SQL_KEY_WEEKDAY || id == SQL_KEY_JULIAN ||
           id >= SQL_KEY_ISO_YEAR;
}

static void put_keyword(const struct moment *m, const struct sql_template_item *item,
                        struct buf *out)
{
    int id = item->keyword->id;
    if (id == SQL_KEY_FIXED ||
        (m->month == 0 && (id == SQL_KEY_QUARTER || (id == SQL_KEY_ROMAN_MONTH && m->year == 0)))) {
        return;
    }
    if (id == SQL_KEY_ZONE) {
        sql_template_put_word(out, bytes_str(m->zone), item->letter_case);
    } else if (id == SQL_KEY_OFFSET || id == SQL_KEY_ZONE_HOUR) {
        put_offset(m, item, out);
    } else {
        (item->keyword->digits > 0 ? put_number : put_word)(m, item, out);
    }
}

static bool format_moment(struct sql_call *call, const struct moment *m)
{
    struct sql_template t = {.text = sql_text_arg(call, 1)};
    struct sql_template_item item;
    struct buf out = {0};
    while (out.size <= SQL_LIMIT_VALUE_SIZE && sql_template_next_of_time(&t, &item)) {
        if (item.keyword == NULL) {
            buf_put_bytes(&out, item.character);
        } else if (m->is_interval && needs_date(item.keyword->id)) {
            sql_fail(call->context, SQLSTATE_INVALID_DATETIME_FORMAT, "an interval has no field %s",
                     item.keyword->name);
            break;
        } else {
            put_keyword(m, &item, &out);
        }
    }
    call->result_null = t.text.size == 0;
    return sql_return_buf(call, &out);
}

static bool format_timestamp(struct sql_call *call)
{
    if (!sql_time_is_finite(call->args[0].integer)) {
        return sql_return_null(call);
    }
    bool zoned = call->types[0] == SQL_TIMESTAMPTZ;
    const struct time_zone *zone = zoned ? call->context->settings->zone : NULL;
    sql_wide utc = sql_time_nanos(call->args[0].integer);
    sql_wide local = sql_to_local(zone, utc);
    struct sql_civil civil = sql_civil_of(local);
    struct moment m = {.year = civil.year,
                       .month = civil.month,
                       .day = civil.day,
                       .micros = civil.time / 1000,
                       .days = (int64_t)sql_floor_divide(local, SQL_DAY),
                       .offset = (int64_t)(local - utc) / SQL_SECOND,
                       .zone = zoned ? "UTC" : ""};
    m.day_of_year = m.days - sql_days_of(civil.year, 1, 1) + 1;
    struct time_zone_label label;
    if (zone != NULL) {
        label = time_zone_label(zone, (int64_t)sql_floor_divide(utc, SQL_SECOND));
        m.zone = label.abbreviation;
    }
    return format_moment(call, &m);
}

static bool format_interval(struct sql_call *call)
{
    const struct sql_interval *i = call->args[0].interval;
    struct moment m = {.is_interval = true,
                       .year = i->months / 12,
                       .month = i->months % 12,
                       .day = i->days,
                       .micros = i->micros,
                       .day_of_year = ((int64_t)i->months * 30) + i->days,
                       .zone = ""};
    return format_moment(call, &m);
}

static const struct sql_function functions[] = {
    {"to_char", SQL_TEXT, {SQL_TIMESTAMPTZ, SQL_TEXT}, .call = format_timestamp},
    {"to_char", SQL_TEXT, {SQL_TIMESTAMP, SQL_TEXT}, .call = format_timestamp},
    {"to_char", SQL_TEXT, {SQL_INTERVAL, SQL_TEXT}, .call = format_interval},
};

const struct sql_function_set sql_time_format_functions = {functions, SQL_COUNT(functions)};
