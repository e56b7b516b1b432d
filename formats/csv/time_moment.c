/* SPDX-License-Identifier: Apache-2.0 */
/* Three parsers from text to calendar fields: RFC 3339, strptime-style patterns, and common written
 * forms. */
#include "csv/time_moment.h"

#include <strings.h>

#include "base/text/ascii.h"

enum { FRACTION_DIGITS_MAX = 9, YEAR_DIGITS_MAX = 9, CENTURY_PIVOT = 69 };

enum half_day { HALF_NONE, HALF_AM, HALF_PM };

struct reader {
    const uint8_t *text;
    size_t size;
    size_t at;
    enum half_day half;
    unsigned day_of_year; /* from 1; 0: not given */
    char *pattern;        /* receives a pattern that describes the text; may be NULL */
    size_t pattern_size;
};

/* One of the three parts of a written date. */
struct token {
    unsigned value;
    size_t digits; /* number of digits; 0: the token is a month name */
    size_t place;  /* offset of the token's directive letter in the pattern */
};

static const struct time_moment epoch = {.date = {1970, 1, 1}};

static const char *const months[] = {
    "january", "february", "march",     "april",   "may",      "june",
    "july",    "august",   "september", "october", "november", "december",
};
static const char *const weekdays[] = {
    "sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday",
};

/* --- pieces --- */

static inline uint8_t peek(const struct reader *r, size_t ahead)
{
    return r->at + ahead < r->size ? r->text[r->at + ahead] : 0;
}

static inline bool take(struct reader *r, char c)
{
    if (r->at < r->size && r->text[r->at] == (uint8_t)c) {
        r->at++;
        return true;
    }
    return false;
}

static bool take_word(struct reader *r, const char *word)
{
    size_t size = strlen(word);
    if (r->size - r->at < size || strncasecmp((const char *)r->text + r->at, word, size) != 0) {
        return false;
    }
    r->at += size;
    return true;
}

/* Consumes a blank or a no-break space, which newer locale data puts before AM and PM. */
static bool take_blank(struct reader *r)
{
    return take(r, ' ') ||
           (peek(r, 0) >= 0x80 && (take_word(r, "\xc2\xa0") || take_word(r, "\xe2\x80\xaf")));
}

static size_t digits_ahead(const struct reader *r)
{
    size_t count = 0;
    while (ascii_is_digit(peek(r, count))) {
        count++;
    }
    return count;
}

/* Reads a number of 'min' to 'max' digits. */
static inline bool take_number(struct reader *r, size_t min, size_t max, unsigned *out)
{
    unsigned v = 0;
    size_t count = 0;
    while (count < max && ascii_is_digit(peek(r, 0))) {
        v = v * 10 + (unsigned)(r->text[r->at++] - '0');
        count++;
    }
    *out = v;
    return count >= min;
}

/* Reads a number of 'min' to two digits, which must lie in low..high. */
static inline bool take_part(struct reader *r, size_t min, unsigned low, unsigned high,
                             unsigned *out)
{
    return take_number(r, min, 2, out) && *out >= low && *out <= high;
}

static bool take_year(struct reader *r, struct time_moment *m)
{
    bool negative = take(r, '-');
    bool has_sign = negative || take(r, '+');
    unsigned year = 0;
    bool good = take_number(r, has_sign ? 5 : 4, has_sign ? YEAR_DIGITS_MAX : 4, &year);
    m->date.year = negative ? -(int64_t)year : year;
    return good;
}

static int64_t full_year(unsigned short_year)
{
    return short_year + (short_year < CENTURY_PIVOT ? 2000 : 1900);
}

static bool take_date(struct reader *r, size_t min, struct time_moment *m)
{
    return take_year(r, m) && take(r, '-') && take_part(r, min, 1, 12, &m->date.month) &&
           take(r, '-') && take_part(r, min, 1, 31, &m->date.day);
}

/* Reads fractional seconds. Digits after the ninth must be zero. */
static bool take_fraction(struct reader *r, struct time_moment *m)
{
    uint32_t unit = 1000 * 1000 * 1000;
    unsigned count = 0;
    m->nanos = 0;
    while (ascii_is_digit(peek(r, 0))) {
        uint32_t digit = (uint32_t)(r->text[r->at++] - '0');
        unit /= 10;
        if (unit == 0 && digit != 0) {
            return false;
        }
        m->nanos += digit * unit;
        count++;
    }
    m->digits = count < FRACTION_DIGITS_MAX ? count : FRACTION_DIGITS_MAX;
    return count > 0;
}

static bool take_offset(struct reader *r, struct time_moment *m)
{
    m->has_offset = true;
    if (take(r, 'Z') || take(r, 'z')) {
        return true;
    }
    bool west = take(r, '-');
    unsigned hour = 0;
    unsigned minute = 0;
    if ((!west && !take(r, '+')) || !take_part(r, 2, 0, 23, &hour)) {
        return false;
    }
    if ((take(r, ':') || ascii_is_digit(peek(r, 0))) && !take_part(r, 2, 0, 59, &minute)) {
        return false;
    }
    int offset = (int)(hour * 3600 + minute * 60);
    m->offset_s = west ? -offset : offset;
    return true;
}

/* Consumes "UTC" or "GMT". Other zone abbreviations are ambiguous: CST, for example, names several
 * zones. */
static bool take_utc(struct reader *r, struct time_moment *m)
{
    bool found = take_word(r, "utc") || take_word(r, "gmt");
    m->has_offset = m->has_offset || found;
    return found;
}

/* Reads a month or weekday name in full, or its first three letters ("Sept" too). *out counts from
 * 1. */
static bool take_name(struct reader *r, const char *const *names, unsigned count, unsigned *out)
{
    if (!ascii_is_letter(peek(r, 0)) || r->size - r->at < 3) {
        return false;
    }
    for (unsigned i = 0; i < count; i++) {
        if (strncasecmp((const char *)r->text + r->at, names[i], 3) == 0) {
            if (!take_word(r, names[i]) && !take_word(r, "sept")) {
                r->at += 3;
            }
            *out = i + 1;
            return true;
        }
    }
    return false;
}

static bool take_half_day(struct reader *r)
{
    if (take_word(r, "am") || take_word(r, "a.m.")) {
        r->half = HALF_AM;
    } else if (take_word(r, "pm") || take_word(r, "p.m.")) {
        r->half = HALF_PM;
    }
    return r->half != HALF_NONE;
}

/* Checks that all text was read, and applies AM/PM and the day of the year. */
static bool finish(const struct reader *r, struct time_moment *m)
{
    if (r->at != r->size || (r->half != HALF_NONE && m->hour > 12)) {
        return false;
    }
    if (r->half != HALF_NONE) {
        m->hour = m->hour % 12 + (r->half == HALF_PM ? 12 : 0);
    }
    if (r->day_of_year > 0) {
        int64_t year = m->date.year;
        m->date = calendar_date_of(calendar_days((struct calendar_date){year, 1, 1}) +
                                   r->day_of_year - 1);
        return m->date.year == year;
    }
    return m->hour < 24 || (m->minute == 0 && m->second == 0 && m->nanos == 0);
}

/* --- RFC 3339 --- */

bool time_moment_rfc3339(struct bytes text, struct time_moment *out)
{
    struct reader reader = {.text = text.data, .size = text.size};
    struct reader *r = &reader;
    *out = epoch;
    if (!take_date(r, 2, out)) {
        return false;
    }
    if (r->at == r->size) {
        return true;
    }
    if (!take(r, 'T') && !take(r, 't') && !take(r, ' ')) {
        return false;
    }
    if (!take_part(r, 2, 0, 23, &out->hour) || !take(r, ':') ||
        !take_part(r, 2, 0, 59, &out->minute)) {
        return false;
    }
    if (take(r, ':') &&
        (!take_part(r, 2, 0, 60, &out->second) || (take(r, '.') && !take_fraction(r, out)))) {
        return false;
    }
    (void)take(r, ' '); /* allow a blank before the offset: "14:30:00 +0100" */
    return r->at == r->size || (take_offset(r, out) && r->at == r->size);
}

/* --- patterns --- */

/* 'min' is the number of digits that a two-digit field must have. */
static bool take_directive(struct reader *r, char directive, size_t min, struct time_moment *m)
{
    unsigned number = 0;
    switch (directive) {
    case 'Y':
        return take_year(r, m);
    case 'y':
        if (!take_part(r, 2, 0, 99, &number)) {
            return false;
        }
        m->date.year = full_year(number);
        return true;
    case 'm':
        return take_part(r, min, 1, 12, &m->date.month);
    case 'b':
    case 'B':
        return take_name(r, months, 12, &m->date.month);
    case 'e':
        (void)take(r, ' ');
        return take_part(r, 1, 1, 31, &m->date.day);
    case 'd':
        return take_part(r, min, 1, 31, &m->date.day);
    case 'j':
        return take_number(r, min == 1 ? 1 : 3, 3, &r->day_of_year) && r->day_of_year > 0;
    case 'a':
    case 'A':
        return take_name(r, weekdays, 7, &number);
    case 'H':
        return take_part(r, min, 0, 24, &m->hour);
    case 'I':
        return take_part(r, min, 0, 12, &m->hour);
    case 'M':
        return take_part(r, min, 0, 59, &m->minute);
    case 'S':
        return take_part(r, min, 0, 60, &m->second);
    case 'f':
        return take_fraction(r, m);
    case 'p':
        return take_half_day(r);
    case 'z':
        return take_offset(r, m);
    case 'Z':
        return take_utc(r, m);
    case 'F':
        return take_date(r, min, m);
    case 'T':
        return take_part(r, min, 0, 24, &m->hour) && take(r, ':') &&
               take_part(r, min, 0, 59, &m->minute) && take(r, ':') &&
               take_part(r, min, 0, 60, &m->second);
    default:
        return directive == '%' && take(r, '%');
    }
}

static bool is_number_directive(const char *p)
{
    return p[0] == '%' && p[1] != '\0' && strchr("YymdejHIMSfFT", p[1]) != NULL;
}

bool time_moment_pattern(const char *pattern, struct bytes text, struct time_moment *out)
{
    struct reader r = {.text = text.data, .size = text.size};
    *out = epoch;
    for (const char *p = pattern; *p != '\0'; p++) {
        if (*p != '%') {
            if (!(*p == ' ' ? take_blank(&r) : take(&r, *p))) {
                return false;
            }
            continue;
        }
        p++;
        bool touches = *p == '\0' || is_number_directive(p + 1) ||
                       (r.at > 0 && ascii_is_digit(r.text[r.at - 1]));
        if (!take_directive(&r, *p, touches ? 2 : 1, out)) {
            return false;
        }
    }
    return finish(&r, out);
}

/* --- written forms --- */

static void describe(struct reader *r, const char *piece)
{
    for (; r->pattern != NULL && *piece != '\0'; piece++) {
        if (r->pattern_size + 1 < TIME_MOMENT_PATTERN_SIZE) {
            r->pattern[r->pattern_size++] = *piece;
            r->pattern[r->pattern_size] = '\0';
        }
    }
}

static void redescribe(const struct reader *r, size_t place, char letter)
{
    if (place < r->pattern_size) {
        r->pattern[place] = letter;
    }
}

/* Consumes at most one of the separators in 'signs', then any blanks. Returns false if nothing was
 * consumed. */
static bool take_gap(struct reader *r, const char *signs)
{
    size_t start = r->at;
    char sign[2] = {(char)peek(r, 0), '\0'};
    if (sign[0] != '\0' && strchr(signs, sign[0]) != NULL) {
        r->at++;
        describe(r, sign);
    }
    while (take_blank(r)) {
        describe(r, " ");
    }
    return r->at > start;
}

static bool take_token(struct reader *r, struct token *t)
{
    describe(r, "%b");
    *t = (struct token){.digits = digits_ahead(r), .place = r->pattern_size - 1};
    if (t->digits == 0) {
        return take_name(r, months, 12, &t->value);
    }
    return t->digits != 3 && t->digits <= 4 && take_number(r, 1, 4, &t->value);
}

static bool set_date(const struct reader *r, const struct token *year, const struct token *month,
                     const struct token *day, struct time_moment *m)
{
    m->date.year = year->digits == 2 ? full_year(year->value) : year->value;
    m->date.month = month->value;
    m->date.day = day->value;
    m->has_month_name = month->digits == 0;
    redescribe(r, year->place, year->digits == 2 ? 'y' : 'Y');
    redescribe(r, month->place, m->has_month_name ? 'b' : 'm');
    redescribe(r, day->place, 'd');
    return year->digits >= 2 && month->digits <= 2 && month->value >= 1 && month->value <= 12 &&
           day->digits >= 1 && day->digits <= 2 && day->value >= 1 && day->value <= 31;
}

static bool order_date(const struct reader *r, enum time_order order, const struct token t[3],
                       struct time_moment *m)
{
    if (t[0].digits == 4) {
        order = TIME_ORDER_YMD;
    } else if (t[0].digits == 0) {
        order = TIME_ORDER_MDY;
    } else if (t[1].digits == 0) {
        order = order == TIME_ORDER_YMD && t[2].digits <= 2 ? order : TIME_ORDER_DMY;
    } else {
        m->order_matters = true;
    }
    if (order == TIME_ORDER_YMD) {
        return set_date(r, &t[0], &t[1], &t[2], m);
    }
    return order == TIME_ORDER_DMY ? set_date(r, &t[2], &t[1], &t[0], m)
                                   : set_date(r, &t[2], &t[0], &t[1], m);
}

/* Reads a time of day without separators: 1030 or 103000. */
static bool take_compact_clock(struct reader *r, size_t digits, struct time_moment *m)
{
    describe(r, digits == 6 ? "%H%M%S" : "%H%M");
    return take_part(r, 2, 0, 24, &m->hour) && take_part(r, 2, 0, 59, &m->minute) &&
           (digits == 4 || take_part(r, 2, 0, 60, &m->second));
}

/* Returns the separator in a time of day. Some locales write 18.30.00. A point counts only with
 * seconds, because 18.30 is a number. */
static char clock_sign(const struct reader *r, size_t digits)
{
    return peek(r, digits) == '.' && peek(r, digits + 3) == '.' ? '.' : ':';
}

/* Reads the minutes and any seconds after the hour. */
static bool take_minutes(struct reader *r, char sign, bool *seconds, struct time_moment *m)
{
    describe(r, sign == ':' ? ":%M" : ".%M");
    if (!take_part(r, 1, 0, 59, &m->minute)) {
        return false;
    }
    *seconds = take(r, sign);
    if (*seconds) {
        describe(r, sign == ':' ? ":%S" : ".%S");
    }
    return !*seconds || take_part(r, 1, 0, 60, &m->second);
}

static bool take_clock(struct reader *r, struct time_moment *m)
{
    size_t digits = digits_ahead(r);
    char sign = clock_sign(r, digits);
    size_t hour_place = r->pattern_size + 1;
    bool compact = digits == 4 || digits == 6;
    if (compact ? !take_compact_clock(r, digits, m) : !take_part(r, 1, 0, 24, &m->hour)) {
        return false;
    }
    describe(r, compact ? "" : "%H");
    bool minutes = !compact && take(r, sign);
    bool seconds = digits == 6;
    if (minutes && !take_minutes(r, sign, &seconds, m)) {
        return false;
    }
    if (seconds && ascii_is_digit(peek(r, 1)) && take_gap(r, ".,")) {
        describe(r, "%f");
        if (!take_fraction(r, m)) {
            return false;
        }
    }
    (void)take_gap(r, "");
    if (take_half_day(r)) {
        redescribe(r, hour_place, 'I');
        describe(r, "%p");
        (void)take_gap(r, "");
    }
    return compact || minutes || r->half != HALF_NONE;
}

/* Reads an optional zone: "Z", "+01:00", "UTC", "GMT+0100" or "+0000 UTC". */
static bool take_zone(struct reader *r, struct time_moment *m)
{
    describe(r, take_utc(r, m) ? "%Z" : "");
    uint8_t c = peek(r, 0);
    if (c == '+' || c == '-' || c == 'Z' || c == 'z') {
        describe(r, "%z");
        if (!take_offset(r, m)) {
            return false;
        }
    }
    if (take_gap(r, "")) {
        describe(r, take_utc(r, m) ? "%Z" : "");
    }
    return true;
}

static bool take_clock_after_date(struct reader *r, struct time_moment *m)
{
    return r->at == r->size || (take_gap(r, "Tt,:_") && take_clock(r, m) && take_zone(r, m));
}

/* Reads a date without separators: 20260314, 202603141000, 20260314100000 or 20260314T100000Z. */
static bool take_compact(struct reader *r, size_t digits, struct time_moment *m)
{
    unsigned year = 0;
    describe(r, "%Y%m%d");
    bool good = take_number(r, 4, 4, &year) && year >= 1900 && year < 2200 &&
                take_part(r, 2, 1, 12, &m->date.month) && take_part(r, 2, 1, 31, &m->date.day);
    m->date.year = year;
    return good &&
           (digits == 8 ? take_clock_after_date(r, m) : take_clock(r, m) && take_zone(r, m));
}

static bool take_written(struct reader *r, enum time_order order, struct time_moment *m)
{
    size_t digits = digits_ahead(r);
    if (digits == 8 || digits == 12 || digits == 14) {
        return take_compact(r, digits, m);
    }
    struct token t[3];
    if (!take_token(r, &t[0])) {
        return false;
    }
    uint8_t sign = peek(r, 0);
    bool gap = take_gap(r, "/.-");
    if (!take_token(r, &t[1])) {
        return false;
    }
    bool named = t[0].digits == 0 || t[1].digits == 0;
    if (r->at == r->size) { /* only a year and month: 2026-03, Mar 2026 */
        struct token first = {.value = 1, .digits = 1, .place = SIZE_MAX};
        size_t year = t[0].digits == 4 ? 0 : 1;
        return t[year].digits == 4 && (named || (t[1 - year].digits == 2 && sign != '.')) &&
               set_date(r, &t[year], &t[1 - year], &first, m);
    }
    if (!named && (!gap || peek(r, 0) != sign)) {
        return false;
    }
    (void)take_gap(r, "/.-,");
    if (t[0].digits == 0 && peek(r, digits_ahead(r)) == ':' && digits_ahead(r) <= 2) {
        /* As date(1) prints it: Mar 14 10:00:00 UTC 2026. */
        return take_clock(r, m) && take_zone(r, m) && take_token(r, &t[2]) && t[2].digits == 4 &&
               order_date(r, order, t, m);
    }
    return take_token(r, &t[2]) && order_date(r, order, t, m) && take_clock_after_date(r, m);
}

bool time_moment_written(enum time_order order, struct bytes text, struct time_moment *out,
                         char pattern[TIME_MOMENT_PATTERN_SIZE])
{
    struct reader r = {.text = text.data, .size = text.size, .pattern = pattern};
    unsigned weekday = 0;
    *out = epoch;
    if (pattern != NULL) {
        pattern[0] = '\0';
    }
    if (take_name(&r, weekdays, 7, &weekday)) {
        describe(&r, "%a");
        (void)take_gap(&r, ",");
    }
    return take_written(&r, order, out) && finish(&r, out);
}

bool time_moment_is_clock(struct bytes text)
{
    struct reader r = {.text = text.data, .size = text.size};
    struct time_moment m = epoch;
    return digits_ahead(&r) <= 2 && take_clock(&r, &m) && take_zone(&r, &m) && finish(&r, &m);
}
