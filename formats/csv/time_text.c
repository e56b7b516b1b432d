/* SPDX-License-Identifier: Apache-2.0 */
/* Converts epoch numbers, spreadsheet serials and calendar dates to timestamps of a given
 * precision, with time zones and overflow checks. */
#include "csv/time_text.h"

#include <stdbool.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/text/utc_text.h"
#include "csv/value_text.h"

enum {
    PRECISION_MAX = 9,
    SERIAL_OF_1970 = 25569,
    SERIAL_MIN = 61,      /* 1900-03-01: spreadsheets disagree about earlier days */
    SERIAL_MAX = 2958465, /* 9999-12-31 */
    NANOS = 1000 * 1000 * 1000,
    DATE_SIZE = sizeof "0000-01-01T00:00:00.000",
};

static const int64_t scales[PRECISION_MAX + 1] = {
    1, 10, 100, 1000, 10000, 100000, 1000000, 10000000, 100000000, 1000000000,
};

/* --- from text to a time --- */

static enum err_code scale(int64_t seconds, uint32_t nanos, unsigned precision, int64_t *out,
                           struct err *e)
{
    int64_t unit = NANOS / scales[precision]; /* nanoseconds of one unit */
    if (nanos % unit != 0) {
        return err_set(e, ERR_RANGE, "finer than the table's precision (%u digits of a second)",
                       precision);
    }
    int64_t rest = nanos / unit;
    /* Round the seconds toward zero, or the earliest times would overflow. */
    if (seconds < 0 && rest > 0) {
        seconds++;
        rest -= scales[precision];
    }
    int64_t v = 0;
    if (__builtin_mul_overflow(seconds, scales[precision], &v) ||
        __builtin_add_overflow(v, rest, &v)) {
        return err_set(e, ERR_RANGE, "further from 1970 than the table can hold");
    }
    *out = v;
    return ERR_OK;
}

/* Converts *seconds from local time to UTC. */
static enum err_code from_local(const struct time_format *format, int64_t *seconds, struct err *e)
{
    struct time_zone_utc utc = time_zone_to_utc(format->zone, *seconds);
    if (utc.match != TIME_ZONE_UNIQUE && format->choice == TIME_CHOICE_REFUSE) {
        return err_set(e, ERR_STATE, "this local time %s in %s, because the clocks %s",
                       utc.match == TIME_ZONE_SKIPPED ? "does not exist" : "occurs twice",
                       time_zone_name(format->zone),
                       utc.match == TIME_ZONE_SKIPPED ? "went forward" : "went back");
    }
    bool before = (utc.before_s < utc.after_s) == (format->choice == TIME_CHOICE_EARLIER);
    *seconds = before ? utc.before_s : utc.after_s;
    return ERR_OK;
}

static enum err_code from_moment(const struct time_format *format, const struct time_moment *m,
                                 unsigned precision, int64_t *out, struct err *e)
{
    if (m->date.day > 28 && m->date.day > calendar_month_days(m->date.year, m->date.month)) {
        return err_set(e, ERR_INVALID, "that month has no day %u", m->date.day);
    }
    int64_t seconds = calendar_days(m->date) * CALENDAR_DAY_S + (int64_t)m->hour * 3600 +
                      (int64_t)m->minute * 60 + (int64_t)m->second - m->offset_s;
    if (format->zone != NULL && !m->has_offset && from_local(format, &seconds, e) != ERR_OK) {
        return ERR_STATE;
    }
    return scale(seconds, m->nanos, precision, out, e);
}

/* Returns the fractional digits of an epoch unit: 0, 3, 6 or 9. */
static unsigned kind_digits(enum time_kind kind)
{
    CHECK(kind >= TIME_EPOCH_S);
    CHECK(kind <= TIME_EPOCH_NS);
    return (unsigned)(kind - TIME_EPOCH_S) * 3;
}

/* Infers an epoch time's unit from its magnitude: the coarsest unit that puts it before the year
 * 5138. */
static enum time_kind guess_epoch(int64_t v)
{
    uint64_t size = v < 0 ? 0 - (uint64_t)v : (uint64_t)v;
    if (size < UINT64_C(100000000000)) {
        return TIME_EPOCH_S;
    }
    if (size < UINT64_C(100000000000000)) {
        return TIME_EPOCH_MS;
    }
    return size < UINT64_C(100000000000000000) ? TIME_EPOCH_US : TIME_EPOCH_NS;
}

/* 'fraction' is in nanoseconds, less than one unit of 'kind', and has the number's sign. */
static enum err_code from_epoch(int64_t v, int64_t fraction, enum time_kind kind,
                                unsigned precision, int64_t *out, struct err *e)
{
    int64_t per_second = scales[kind_digits(kind)];
    int64_t seconds = calendar_floor_div(v, per_second);
    int64_t nanos = calendar_floor_rest(v, per_second) * (NANOS / per_second) + fraction;
    if (nanos < 0 && seconds > INT64_MIN) {
        nanos += NANOS;
        seconds--;
    }
    return scale(seconds, (uint32_t)nanos, precision, out, e);
}

static bool is_whole_number(struct bytes text)
{
    size_t first = text.size > 0 && text.data[0] == '-' ? 1 : 0;
    for (size_t i = first; i < text.size; i++) {
        if (!ascii_is_digit(text.data[i])) {
            return false;
        }
    }
    return text.size > first;
}

static enum err_code bad_time(struct bytes text, const char *what, struct err *e)
{
    int shown = text.size > 40 ? 40 : (int)text.size;
    return err_set(e, ERR_INVALID, "'%.*s' is not %s", shown, (const char *)text.data, what);
}

/* Splits "12.5" or "12,5" at its decimal mark. False: the text is no such number. */
static bool split_number(struct bytes text, struct bytes *whole, struct bytes *fraction)
{
    size_t mark = 0;
    while (mark < text.size && text.data[mark] != '.' && text.data[mark] != ',') {
        mark++;
    }
    *whole = bytes_of(text.data, mark);
    *fraction = (struct bytes){0};
    if (mark < text.size) {
        *fraction = bytes_of(text.data + mark + 1, text.size - mark - 1);
    }
    return is_whole_number(*whole) &&
           (mark == text.size || (is_whole_number(*fraction) && fraction->data[0] != '-'));
}

/* The first 'count' digits as a number, padded with zeros. False: a later digit is not zero. */
static bool read_fraction(struct bytes fraction, size_t count, int64_t *out)
{
    bool exact = true;
    *out = 0;
    for (size_t i = 0; i < count; i++) {
        *out = *out * 10 + (i < fraction.size ? fraction.data[i] - '0' : 0);
    }
    for (size_t i = count; i < fraction.size; i++) {
        exact = exact && fraction.data[i] == '0';
    }
    return exact;
}

/* Parses a spreadsheet's serial date. A fraction of a day is rarely exact. It means the whole
 * second that rounds to the digits written, if there is one, and otherwise the nearest
 * millisecond. */
static bool read_serial(struct bytes text, struct time_moment *out)
{
    enum { DIGITS = 11 };
    const int64_t one = INT64_C(100000000000);
    struct bytes whole;
    struct bytes fraction;
    int64_t days = 0;
    int64_t part = 0;
    if (!split_number(text, &whole, &fraction) || !value_text_int64(whole, &days) ||
        days < SERIAL_MIN || days > SERIAL_MAX) {
        return false;
    }
    (void)read_fraction(fraction, DIGITS, &part);
    int64_t step = 1; /* the weight of the last digit written */
    for (size_t i = fraction.size; i < DIGITS; i++) {
        step *= 10;
    }
    int64_t exact = part * CALENDAR_DAY_S; /* seconds of the day, scaled by 'one' */
    int64_t seconds = (exact + one / 2) / one;
    int64_t distance = exact > seconds * one ? exact - seconds * one : seconds * one - exact;
    int64_t ms = 2 * distance <= step * CALENDAR_DAY_S ? seconds * 1000
                                                       : (exact + one / 2000) / (one / 1000);
    *out = (struct time_moment){
        .date = calendar_date_of(days - SERIAL_OF_1970),
        .hour = (unsigned)(ms / 3600000),
        .minute = (unsigned)(ms / 60000 % 60),
        .second = (unsigned)(ms / 1000 % 60),
        .nanos = (uint32_t)(ms % 1000 * 1000000),
        .digits = 3,
    };
    return true;
}

static bool read_moment(const struct time_format *format, struct bytes text,
                        struct time_moment *out)
{
    if (format->kind == TIME_AUTO || format->kind == TIME_RFC3339) {
        return time_moment_rfc3339(text, out);
    }
    if (format->kind == TIME_PATTERN) {
        return time_moment_pattern(format->pattern, text, out);
    }
    if (format->kind == TIME_SERIAL) {
        return read_serial(text, out);
    }
    return time_moment_written((enum time_order)(format->kind - TIME_YMD), text, out, NULL);
}

/* Whether an integer could be a date without separators, with or without a time of day. As epoch
 * seconds, 20260101 would fall in August 1970. 'date' gets the unambiguous spelling. */
static bool may_be_date(const struct time_format *format, struct bytes text, char date[DATE_SIZE])
{
    static const uint8_t places[] = {0, 1, 2, 3, 5, 6, 8, 9, 11, 12, 14, 15, 17, 18, 20, 21, 22};
    size_t count = text.size;
    bool short_date = format->short_dates && (count == 4 || count == 6);
    if (!short_date && count != 8 && count != 12 && count != 14 && count != 17) {
        return false;
    }
    memcpy(date, "0000-01-01T00:00:00.000", DATE_SIZE);
    for (size_t i = 0; i < count; i++) {
        date[places[i]] = (char)text.data[i];
    }
    date[count <= 8 ? strlen("0000-01-01") : places[count - 1] + 1U] = '\0';
    struct time_moment m;
    return time_moment_rfc3339(bytes_str(date), &m) && m.date.year >= 1900 && m.date.year < 3000;
}

static enum err_code parse_epoch(const struct time_format *format, struct bytes text,
                                 unsigned precision, int64_t *out, struct err *e)
{
    int64_t v = 0;
    char date[DATE_SIZE];
    struct bytes whole = text;
    struct bytes fraction = {0};
    if (!value_text_int64(text, &v)) {
        if (!split_number(text, &whole, &fraction)) {
            return bad_time(text, "a number", e);
        }
        if (!value_text_int64(whole, &v)) {
            return err_set(e, ERR_RANGE, "further from 1970 than a number can say");
        }
    }
    enum time_kind kind = format->kind == TIME_AUTO ? guess_epoch(v) : format->kind;
    if (format->kind == TIME_AUTO && may_be_date(format, text, date)) {
        char time[UTC_TEXT_SIZE];
        return err_set(e, ERR_INVALID,
                       "'%.*s' may be a date or a time since 1970: write %s, or %s%s",
                       (int)text.size, (const char *)text.data, date,
                       utc_text_print(v, kind_digits(kind), time),
                       format->short_dates ? "" : "; --time-format says it for a whole file");
    }
    int64_t nanos = 0;
    if (fraction.size > 0 && !read_fraction(fraction, PRECISION_MAX - kind_digits(kind), &nanos)) {
        return err_set(e, ERR_RANGE, "finer than a nanosecond");
    }
    return from_epoch(v, text.data[0] == '-' ? -nanos : nanos, kind, precision, out, e);
}

static bool is_epoch(const struct time_format *format, struct bytes text)
{
    return format->kind == TIME_AUTO ? is_whole_number(text) : format->kind <= TIME_EPOCH_NS;
}

enum err_code time_text_parse(const struct time_format *format, struct bytes text,
                              unsigned precision, int64_t *out, struct err *e)
{
    CHECK(precision <= PRECISION_MAX);
    struct time_moment m;
    if (is_epoch(format, text)) {
        return parse_epoch(format, text, precision, out, e);
    }
    return read_moment(format, text, &m) ? from_moment(format, &m, precision, out, e)
                                         : bad_time(text, "a time of the expected form", e);
}

unsigned time_text_digits(const struct time_format *format, struct bytes text)
{
    struct time_moment m;
    int64_t v = 0;
    if (is_epoch(format, text)) {
        bool guess = format->kind == TIME_AUTO;
        if (guess && !value_text_int64(text, &v)) {
            return 0; /* not a valid time */
        }
        struct bytes whole;
        struct bytes fraction;
        size_t digits = kind_digits(guess ? guess_epoch(v) : format->kind);
        digits += split_number(text, &whole, &fraction) ? (fraction.size + 2) / 3 * 3 : 0;
        return digits < PRECISION_MAX ? (unsigned)digits : PRECISION_MAX;
    }
    return read_moment(format, text, &m) ? (m.digits + 2) / 3 * 3 : 0;
}

enum time_kind time_text_unit(const struct time_format *format, struct bytes text)
{
    int64_t v = 0;
    bool guess = format->kind == TIME_AUTO && is_whole_number(text);
    return guess && value_text_int64(text, &v) && v != 0 ? guess_epoch(v) : TIME_AUTO;
}

/* --- formats --- */

static bool pattern_is_usable(const char *pattern)
{
    bool some = false;
    for (const char *p = pattern; *p != '\0'; p++) {
        if (*p != '%') {
            continue;
        }
        p++;
        if (*p == '\0' || strchr(TIME_MOMENT_DIRECTIVES, *p) == NULL) {
            return false;
        }
        some = some || *p != '%';
    }
    return some;
}

static const char *const names[] = {
    [TIME_AUTO] = "auto",         [TIME_EPOCH_S] = "epoch_s",   [TIME_EPOCH_MS] = "epoch_ms",
    [TIME_EPOCH_US] = "epoch_us", [TIME_EPOCH_NS] = "epoch_ns", [TIME_RFC3339] = "rfc3339",
    [TIME_YMD] = "ymd",           [TIME_DMY] = "dmy",           [TIME_MDY] = "mdy",
    [TIME_SERIAL] = "serial",
};

const char *time_text_format_name(const struct time_format *format)
{
    return format->kind == TIME_PATTERN ? format->pattern : names[format->kind];
}

enum err_code time_text_format(const char *text, struct time_format *out, struct err *e)
{
    *out = (struct time_format){0};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(text, names[i]) == 0) {
            out->kind = (enum time_kind)i;
            return ERR_OK;
        }
    }
    if (strlen(text) >= TIME_TEXT_PATTERN_SIZE || !pattern_is_usable(text)) {
        return err_set(
            e, ERR_INVALID,
            "'%s' is not a time format: use auto, epoch_s, epoch_ms, epoch_us, epoch_ns, "
            "rfc3339, ymd, dmy, mdy, serial, or a pattern of %%Y %%y %%m %%b %%d %%j %%a "
            "%%H %%I %%p %%M %%S %%f %%z %%Z %%F %%T",
            text);
    }
    if (strstr(text, "%I") != NULL && strstr(text, "%p") == NULL) {
        return err_set(e, ERR_INVALID, "'%s' has a 12-hour clock (%%I) without AM or PM (%%p)",
                       text);
    }
    out->kind = TIME_PATTERN;
    memcpy(out->pattern, text, strlen(text) + 1);
    return ERR_OK;
}

enum err_code time_text_open_zone(struct io *io, const char *name, struct time_zone **out,
                                  struct err *e)
{
    struct time_moment m;
    if (time_moment_pattern("%z", bytes_str(name), &m)) {
        *out = time_zone_fixed(name, m.offset_s);
        return ERR_OK;
    }
    return time_zone_open(io, name, out, e);
}
