/* SPDX-License-Identifier: Apache-2.0 */
/* to_timestamp() and to_date() of a text with a template. They are as lenient as PostgreSQL's: blanks
 * around a field are skipped, any separator matches any other, and the text may end early. */
#include <ctype.h>

#include "base/text/ascii.h"
#include "sql/functions/format/sql_template.h"
#include "sql/functions/sql_cast.h"
#include "sql/functions/sql_function.h"
#include "sql/functions/text/sql_chars.h"
#include "sql/types/sql_skipped_times.h"
#include "sql/types/sql_time.h"

enum calendar { NO_CALENDAR, GREGORIAN, ISO_WEEKS };

struct reader {
    struct sql_context *context;
    struct bytes text;
    size_t at;
    struct sql_template template;
    bool fixed;      /* FX mode: each template character consumes exactly one input character */
    int64_t skipped; /* blanks and separators that the template has not accounted for */

    int64_t fields[SQL_KEY_ISO_YEAR]; /* by keyword; 0: not given */
    int64_t millis;
    enum calendar calendar;
    bool twelve_hours;
    int year_digits;
    int precision; /* fractional digits given by FF1 to FF6; 0: none */
    int zone_sign; /* 0: the text has no offset */
};

static uint8_t peek(const struct reader *r)
{
    return r->at < r->text.size ? r->text.data[r->at] : 0;
}

static bool is_separator(uint8_t c)
{
    return ascii_is_space(c) || ispunct(c);
}

static void skip_character(struct reader *r)
{
    if (r->at < r->text.size) {
        r->at = sql_char_end(r->text, r->at);
    }
}

static int64_t skip_blanks(struct reader *r)
{
    size_t start = r->at;
    while (ascii_is_space(peek(r))) {
        r->at++;
    }
    return (int64_t)(r->at - start);
}

static void fail_field(struct reader *r, const struct sql_keyword *k, size_t at)
{
    struct bytes rest = sql_part(r->text, at, r->text.size);
    sql_fail(r->context, SQLSTATE_INVALID_DATETIME_FORMAT, "invalid value \"%.*s\" for \"%s\"",
             (int)sql_char_offset(rest, 12), (const char *)rest.data, k->name);
}

static void set_field(struct reader *r, const struct sql_keyword *k, int64_t *field, int64_t value)
{
    if (*field != 0 && *field != value) {
        sql_fail(r->context, SQLSTATE_INVALID_DATETIME_FORMAT,
                 "conflicting values for \"%s\" field in formatting string", k->name);
    }
    *field = value;
}

/* Whether a numeric field must be read with a fixed width, because more digits follow it without a
 * separator. */
static bool has_fixed_width(const struct reader *r, const struct sql_template_item *item)
{
    struct sql_template ahead = r->template;
    struct sql_template_item next;
    if (item->compact || item->ordinal != 0 || !sql_template_next_of_time(&ahead, &next)) {
        return false;
    }
    return next.keyword != NULL ? next.keyword->digits > 0 && next.keyword->id != SQL_KEY_ZONE_HOUR
                                : ascii_is_digit(next.character.data[0]);
}

/* Reads a signed number of at most 'width' characters, or of any length if 'width' is 0. */
static int64_t read_number(struct reader *r, const struct sql_keyword *k, size_t width)
{
    skip_blanks(r);
    size_t start = r->at;
    bool negative = peek(r) == '-';
    r->at += negative || peek(r) == '+' ? 1 : 0;
    size_t first_digit = r->at;
    int64_t value = 0;
    for (; ascii_is_digit(peek(r)) && (width == 0 || r->at - start < width); r->at++) {
        value = (value * 10) + (peek(r) - '0');
        if (value > INT32_MAX) {
            sql_fail(r->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                     "value for \"%s\" in source string is out of range", k->name);
            return 0;
        }
    }
    if (r->at == first_digit || r->at - start < width) {
        fail_field(r, k, start);
    }
    return negative ? -value : value;
}

/* Reads the longest of the keyword's words that matches the input, and returns its index. */
static int64_t read_word(struct reader *r, const struct sql_keyword *k)
{
    size_t best = 0;
    size_t best_size = 0;
    size_t size = 0;
    const char *word = NULL;
    for (size_t i = 0; (word = sql_template_word(k, i, &size)) != NULL; i++) {
        size_t same = 0;
        while (same < size && r->at + same < r->text.size &&
               sql_char_upper(r->text.data[r->at + same]) == word[same]) {
            same++;
        }
        if (same == size && size > best_size) {
            best = i;
            best_size = size;
        }
    }
    if (best_size == 0) {
        fail_field(r, k, r->at);
    }
    r->at += best_size;
    return (int64_t)best;
}

static void read_zone_sign(struct reader *r)
{
    uint8_t c = peek(r);
    if (c == '+' || c == '-' || c == ' ') {
        r->at++;
    } else if (r->skipped > 0 && r->at > 0) {
        c = r->text.data[r->at - 1]; /* a minus sign may already have been skipped as a separator */
    }
    r->zone_sign = c == '-' ? -1 : 1;
}

/* Expands a year of fewer than four digits to the matching year nearest to 2020. */
static int64_t full_year(int64_t year)
{
    if (year < 100) {
        return year + (year < 70 ? 2000 : 1900);
    }
    return year + (year < 520 ? 2000 : 1000);
}

/* Reads the number of a keyword, in the unit of its field. */
static int64_t read_field(struct reader *r, const struct sql_template_item *item)
{
    const struct sql_keyword *k = item->keyword;
    size_t start = r->at;
    if (k->id == SQL_KEY_YEAR_WITH_COMMA) {
        int64_t thousands = read_number(r, k, 0);
        if (peek(r) != ',') {
            fail_field(r, k, start);
        }
        skip_character(r);
        r->year_digits = 4;
        return (thousands * 1000) + read_number(r, k, 3);
    }
    int64_t value = read_number(r, k, has_fixed_width(r, item) ? (size_t)k->digits : 0);
    size_t size = r->at - start;
    if (k->id == SQL_KEY_YEAR || k->id == SQL_KEY_ISO_YEAR) {
        r->year_digits = k->digits;
        return k->digits < 4 && size < 4 ? full_year(value) : value;
    }
    for (; k->id == SQL_KEY_FRACTION && size < (k->name[0] == 'M' ? 3U : 6U); size++) {
        value *= 10;
    }
    return k->id == SQL_KEY_ISO_WEEKDAY ? (value >= 7 ? 1 : value + 1) : value;
}

/* Returns the field in which a keyword's value is stored. Several keywords share a field. */
static int64_t *field_of(struct reader *r, const struct sql_keyword *k)
{
    static const int same[][2] = {
        {SQL_KEY_HOUR12, SQL_KEY_HOUR24},
        {SQL_KEY_DAY_NAME, SQL_KEY_WEEKDAY},
        {SQL_KEY_YEAR_WITH_COMMA, SQL_KEY_YEAR},
        {SQL_KEY_MONTH_NAME, SQL_KEY_MONTH},
        {SQL_KEY_ROMAN_MONTH, SQL_KEY_MONTH},
        {SQL_KEY_ISO_YEAR, SQL_KEY_YEAR},
        {SQL_KEY_ISO_WEEK, SQL_KEY_WEEK},
        {SQL_KEY_ISO_WEEKDAY, SQL_KEY_WEEKDAY},
        {SQL_KEY_ISO_DAY_OF_YEAR, SQL_KEY_DAY_OF_YEAR},
    };
    for (size_t i = 0; i < SQL_COUNT(same); i++) {
        if (same[i][0] == k->id) {
            return &r->fields[same[i][1]];
        }
    }
    return k->id == SQL_KEY_FRACTION && k->name[0] == 'M' ? &r->millis : &r->fields[k->id];
}

static void note_keyword(struct reader *r, const struct sql_keyword *k)
{
    if (k->id >= SQL_KEY_YEAR) {
        enum calendar calendar = k->id >= SQL_KEY_ISO_YEAR ? ISO_WEEKS : GREGORIAN;
        if (r->calendar != NO_CALENDAR && r->calendar != calendar) {
            sql_fail(r->context, SQLSTATE_INVALID_DATETIME_FORMAT,
                     "a template cannot mix Gregorian and ISO week dates");
        }
        r->calendar = calendar;
    }
    if (k->id == SQL_KEY_ZONE || k->id == SQL_KEY_OFFSET) {
        sql_fail(r->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "formatting field \"%s\" is only supported in to_char", k->name);
        sql_hint(r->context, "Use TZH and TZM.");
    }
    r->twelve_hours |= k->id == SQL_KEY_HOUR12 || k->id == SQL_KEY_MERIDIEM;
    if (k->id == SQL_KEY_FRACTION && k->name[0] == 'F') {
        r->precision = k->digits;
    }
    if (k->id == SQL_KEY_ZONE_MINUTE && r->zone_sign == 0) {
        r->zone_sign = 1;
    }
}

static void read_keyword(struct reader *r, const struct sql_template_item *item)
{
    const struct sql_keyword *k = item->keyword;
    r->skipped += r->fixed ? 0 : skip_blanks(r);
    note_keyword(r, k);
    if (k->id == SQL_KEY_ZONE_HOUR) {
        read_zone_sign(r);
    }
    int64_t first_word = k->id == SQL_KEY_MERIDIEM || k->id == SQL_KEY_ERA ? 0 : 1;
    set_field(r, k, field_of(r, k),
              k->digits > 0 ? read_field(r, item) : read_word(r, k) + first_word);
    if (item->ordinal != 0 && k->digits > 0) {
        skip_character(r);
        skip_character(r);
    }
    if (!r->fixed) {
        r->skipped = skip_blanks(r);
    }
}

static void read_text(struct reader *r)
{
    struct sql_template_item item;
    for (bool first = true; r->at < r->text.size && !sql_failed(r->context) &&
                            sql_template_next_of_time(&r->template, &item);
         first = false) {
        if (item.keyword != NULL) {
            r->fixed |= item.keyword->id == SQL_KEY_FIXED;
            if (item.keyword->id != SQL_KEY_FIXED) {
                read_keyword(r, &item);
            }
            continue;
        }
        r->skipped += first ? skip_blanks(r) : 0;
        bool separates = !item.quoted && is_separator(item.character.data[0]);
        if (r->fixed || (separates ? is_separator(peek(r)) : r->skipped <= 0)) {
            skip_character(r);
        } else {
            r->skipped--;
        }
    }
}

/* The astronomical year: 0 is 1 BC. */
static int64_t year_of(const struct reader *r)
{
    int64_t sign = r->fields[SQL_KEY_ERA] != 0 ? -1 : 1;
    int64_t year = r->fields[SQL_KEY_YEAR];
    int64_t century = r->fields[SQL_KEY_CENTURY];
    if (century != 0 && (year == 0 || r->year_digits <= 2)) {
        sign *= century < 0 ? -1 : 1;
        int64_t in_century = year % 100 != 0 ? year % 100 : 100;
        if (year == 0 && sign > 0) {
            in_century = 1;
        }
        year = (((century < 0 ? -century : century) - 1) * 100) + in_century;
    }
    year *= sign;
    return year < 0 ? year + 1 : year;
}

static bool fail_range(struct reader *r)
{
    return sql_fail(r->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                    "date/time field value out of range: \"%.*s\"", (int)r->text.size,
                    (const char *)r->text.data);
}

static int64_t first_monday(int64_t year)
{
    int64_t fourth = sql_days_of(year, 1, 4);
    return fourth - sql_weekday_of(fourth) + 1;
}

static struct sql_civil civil_of_days(int64_t days)
{
    return sql_civil_of((sql_wide)days * SQL_DAY);
}

/* A day of the year supplies the month and the day where they are not given. */
static void apply_day_of_year(struct reader *r, struct sql_civil *date, int64_t day)
{
    if (date->year == 0 && r->fields[SQL_KEY_ERA] == 0) {
        sql_fail(r->context, SQLSTATE_INVALID_DATETIME_FORMAT,
                 "cannot calculate day of year without year information");
    }
    if (r->calendar == ISO_WEEKS) {
        *date = civil_of_days(first_monday(date->year) + day - 1);
        return;
    }
    struct sql_civil found = civil_of_days(sql_days_of(date->year, 1, 1) + day - 1);
    if (found.year != date->year) {
        fail_range(r);
    }
    if (date->month <= 1) {
        date->month = found.month;
    }
    if (date->day <= 1) {
        date->day = found.day;
    }
}

static int64_t days_of(struct reader *r)
{
    const int64_t *f = r->fields;
    struct sql_civil date = {year_of(r), 1, 1, 0};
    int64_t day_of_year = f[SQL_KEY_DAY_OF_YEAR];
    int64_t day =
        f[SQL_KEY_WEEK_OF_MONTH] != 0 ? (f[SQL_KEY_WEEK_OF_MONTH] * 7) - 6 : f[SQL_KEY_DAY];
    if (f[SQL_KEY_JULIAN] != 0) {
        date = civil_of_days(f[SQL_KEY_JULIAN] - SQL_JULIAN_1970);
    }
    if (f[SQL_KEY_WEEK] != 0 && r->calendar == ISO_WEEKS) {
        int64_t after_monday = f[SQL_KEY_WEEKDAY] != 0 ? (f[SQL_KEY_WEEKDAY] + 5) % 7 : 0;
        date = civil_of_days(first_monday(date.year) + ((f[SQL_KEY_WEEK] - 1) * 7) + after_monday);
    } else if (f[SQL_KEY_WEEK] != 0) {
        day_of_year = (f[SQL_KEY_WEEK] * 7) - 6;
    }
    if (day < 0 || day > 31 || f[SQL_KEY_MONTH] < 0 || f[SQL_KEY_MONTH] > 12) {
        fail_range(r);
        return 0;
    }
    if (day != 0) {
        date.day = (int)day;
    }
    if (f[SQL_KEY_MONTH] != 0) {
        date.month = (int)f[SQL_KEY_MONTH];
    }
    if (day_of_year != 0 && (date.month <= 1 || date.day <= 1)) {
        apply_day_of_year(r, &date, day_of_year);
    }
    if (date.day > sql_days_in_month(date.year, date.month)) {
        fail_range(r);
    }
    return sql_date_make(r->context, sql_days_of(date.year, date.month, date.day));
}

static int64_t nanos_of(struct reader *r)
{
    const int64_t *f = r->fields;
    int64_t of_day = f[SQL_KEY_SECOND_OF_DAY];
    int64_t hour = f[SQL_KEY_HOUR24] != 0 ? f[SQL_KEY_HOUR24] : of_day / 3600;
    int64_t minute = f[SQL_KEY_MINUTE] != 0 ? f[SQL_KEY_MINUTE] : of_day / 60 % 60;
    int64_t second = f[SQL_KEY_SECOND] != 0 ? f[SQL_KEY_SECOND] : of_day % 60;
    int64_t micros = (r->millis * 1000) + f[SQL_KEY_FRACTION];
    if (r->twelve_hours && (hour < 1 || hour > 12)) {
        sql_fail(r->context, SQLSTATE_INVALID_DATETIME_FORMAT,
                 "hour \"%d\" is invalid for the 12-hour clock", (int)hour);
        sql_hint(r->context, "Use HH24, or give an hour between 1 and 12.");
    }
    if (r->twelve_hours) {
        hour = (hour % 12) + (12 * f[SQL_KEY_MERIDIEM]);
    }
    if (hour < 0 || hour > 23 || minute < 0 || minute > 59 || second < 0 || second > 59 ||
        micros < 0 || micros > 999999) {
        fail_range(r);
        return 0;
    }
    return (hour * SQL_HOUR) + (minute * SQL_MINUTE) + (second * SQL_SECOND) + (micros * 1000);
}

static bool parse(struct sql_call *call)
{
    struct sql_context *c = call->context;
    struct reader r = {
        .context = c, .text = sql_text_arg(call, 0), .template = {.text = sql_text_arg(call, 1)}};
    read_text(&r);
    int64_t nanos = nanos_of(&r);
    int64_t days = days_of(&r);
    int64_t hours = r.fields[SQL_KEY_ZONE_HOUR];
    int64_t minutes = r.fields[SQL_KEY_ZONE_MINUTE];
    if (hours < 0 || hours > 15 || minutes < 0 || minutes > 59) {
        return sql_fail(c, SQLSTATE_INVALID_TIME_ZONE_DISPLACEMENT_VALUE,
                        "time zone displacement out of range: \"%.*s\"", (int)r.text.size,
                        (const char *)r.text.data);
    }
    if (call->result_type == SQL_DATE) {
        return sql_return_integer(call, days);
    }
    sql_wide local = ((sql_wide)days * SQL_DAY) + nanos;
    int64_t offset = r.zone_sign * ((hours * SQL_HOUR) + (minutes * SQL_MINUTE));
    call->result.integer =
        sql_time_make(c, r.zone_sign != 0 ? local - offset : sql_session_to_utc(c, local));
    return !sql_failed(c) && sql_apply_modifier(call->arena, SQL_TIMESTAMPTZ,
                                                r.precision > 0 ? r.precision : -1, &call->result);
}

static const struct sql_function functions[] = {
    {"to_timestamp", SQL_TIMESTAMPTZ, {SQL_TEXT, SQL_TEXT}, .call = parse},
    {"to_date", SQL_DATE, {SQL_TEXT, SQL_TEXT}, .call = parse},
};

const struct sql_function_set sql_time_parse_functions = {functions, SQL_COUNT(functions)};
