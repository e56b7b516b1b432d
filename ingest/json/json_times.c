/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the times of JSON records, and rounds them for their table. */
#include "base/text/ascii.h"
#include "base/text/calendar.h"
#include "base/text/json_reader.h"
#include "base/text/utc_text.h"
#include "csv/csv_name.h"
#include "ingest/json/json_parts.h"

enum { NANOSECOND_DIGITS = 9, MICROSECOND_NS = 1000, DATE_DIGITS = 8 };

static size_t skip_digits(struct bytes text, size_t at)
{
    while (at < text.size && ascii_is_digit(text.data[at])) {
        at++;
    }
    return at;
}

/* As time_text_parse(), but it rounds a fraction that is finer than a nanosecond. */
static enum err_code parse(struct json_values *v, const struct time_format *format,
                           struct bytes text, int64_t *time_ns)
{
    enum err_code code = time_text_parse(format, text, NANOSECOND_DIGITS, time_ns, NULL);
    const uint8_t *point =
        code == ERR_OK || text.size == 0 ? NULL : memchr(text.data, '.', text.size);
    if (point == NULL) {
        return code;
    }
    bool is_epoch = format->kind <= TIME_EPOCH_NS;
    size_t start = (size_t)(point - text.data) + 1;
    size_t cut =
        start + (is_epoch ? 3 * (size_t)(TIME_EPOCH_NS - format->kind) : NANOSECOND_DIGITS);
    size_t end = skip_digits(text, start);
    if (cut >= end) {
        return code;
    }
    buf_reset(&v->scratch);
    buf_put(&v->scratch, text.data, cut == start ? start - 1 : cut);
    buf_put(&v->scratch, text.data + end, text.size - end);
    code = time_text_parse(format, buf_bytes(&v->scratch), NANOSECOND_DIGITS, time_ns, NULL);
    if (code == ERR_OK && text.data[cut] >= '5' &&
        __builtin_add_overflow(*time_ns, is_epoch && text.data[0] == '-' ? -1 : 1, time_ns)) {
        return ERR_RANGE;
    }
    return code;
}

static enum err_code read_epoch(struct json_values *v, struct bytes number, enum json_kind kind,
                                int64_t *time_ns)
{
    struct time_format *format = &v->time_format;
    enum time_kind named = format->kind;
    struct bytes whole = number;
    if (kind != JSON_KIND_WHOLE) {
        number = json_values_write_out(v, number);
        whole = bytes_of(number.data, skip_digits(number, 1));
    }
    if (named == TIME_AUTO) {
        enum time_kind unit = time_text_unit(format, whole);
        format->kind = unit == TIME_AUTO ? TIME_EPOCH_S : unit;
    }
    enum err_code code = parse(v, format, number, time_ns);
    format->kind = named;
    return code;
}

static enum err_code read_date(struct json_values *v, enum time_kind kind, struct bytes text,
                               int64_t *time_ns)
{
    struct time_format format = {
        .kind = kind, .zone = v->time_format.zone, .choice = v->options.clock_change};
    if (kind == TIME_PATTERN) {
        memcpy(format.pattern, v->date_format.pattern, sizeof format.pattern);
    }
    enum err_code code = parse(v, &format, text, time_ns);
    if (code != ERR_STATE) {
        return code;
    }
    int64_t earlier_ns = 0;
    format.choice = TIME_CHOICE_EARLIER;
    code = parse(v, &format, text, &earlier_ns);
    format.choice = TIME_CHOICE_LATER;
    if (code != ERR_OK || parse(v, &format, text, time_ns) != ERR_OK) {
        return ERR_RANGE;
    }
    if (!v->options.takes_nearest) {
        return ERR_STATE;
    }
    if (v->arrival_ns < earlier_ns + ((*time_ns - earlier_ns) / 2)) {
        *time_ns = earlier_ns;
    }
    return ERR_OK;
}

/* Whether 'text' looks like an ISO 8601 date without dashes. Read as an epoch number, a date in
 * 19xx or 20xx would fall in 1970 or 1976, or be out of range. Ten digits are epoch seconds. If the
 * request names a unit, every digit string is an epoch number. */
static bool may_be_basic_date(const struct json_values *v, struct bytes text)
{
    size_t count = skip_digits(text, 0);
    if (count < text.size) {
        return count == DATE_DIGITS && text.data[count] == 'T';
    }
    return v->time_format.kind == TIME_AUTO &&
           (count == DATE_DIGITS || count == DATE_DIGITS + 4 || count == DATE_DIGITS + 6) &&
           (ascii_starts_with(text, "19") || ascii_starts_with(text, "20"));
}

/* Reads the other common spellings. Each record stands alone, so its text must show the order of day
 * and month. ERR_EXISTS: it does not. */
static enum err_code read_written(struct json_values *v, struct bytes text, int64_t *time_ns)
{
    enum err_code found = ERR_INVALID;
    for (enum time_kind kind = TIME_YMD; kind <= TIME_MDY; kind++) {
        int64_t reading_ns = 0;
        enum err_code code = read_date(v, kind, text, &reading_ns);
        if (code == ERR_INVALID) {
            continue;
        }
        if (found != ERR_INVALID && reading_ns != *time_ns) {
            return ERR_EXISTS;
        }
        found = code;
        *time_ns = reading_ns;
    }
    return found;
}

static enum err_code read_string(struct json_values *v, struct bytes text, int64_t *time_ns)
{
    enum json_kind kind = JSON_KIND_WHOLE;
    enum err_code code =
        may_be_basic_date(v, text) ? read_date(v, TIME_YMD, text, time_ns) : ERR_INVALID;
    if (code != ERR_INVALID) {
        return code;
    }
    if (json_stream_is_number(text, &kind)) {
        return read_epoch(v, text, kind, time_ns);
    }
    code = read_date(v, TIME_RFC3339, text, time_ns);
    return code == ERR_INVALID && v->date_format.kind == TIME_AUTO ? read_written(v, text, time_ns)
                                                                   : code;
}

static enum err_code refuse_format(const struct json_values *v, const struct json_member *m,
                                   struct err *e)
{
    return err_set(e, ERR_INVALID, "%s does not have the time format %s",
                   csv_name_shown(m->value).text, time_text_format_name(&v->date_format));
}

enum err_code json_times_read_day(struct json_values *v, const struct json_member *m,
                                  struct bytes *out, struct err *e)
{
    const struct time_format *format = &v->date_format;
    struct bytes text = {0};
    enum err_code code = json_values_text(v, m, &text, e);
    if (code != ERR_OK) {
        return code;
    }
    text = json_reader_trim(text);
    int64_t time_ms = 0;
    char printed[UTC_TEXT_SIZE];
    if (format->kind == TIME_SERIAL && time_text_parse(format, text, 3, &time_ms, NULL) == ERR_OK) {
        text = bytes_str(utc_text_print(time_ms, 3, printed));
    }
    struct time_moment day;
    bool has_format =
        format->kind == TIME_PATTERN
            ? time_moment_pattern(format->pattern, text, &day)
            : format->kind != TIME_SERIAL &&
                  time_moment_written((enum time_order)(format->kind - TIME_YMD), text, &day, NULL);
    if (!has_format && !time_moment_rfc3339(text, &day)) {
        return refuse_format(v, m, e);
    }
    buf_reset(&v->scratch);
    buf_printf(&v->scratch, "%04d-%02d-%02d", (int)day.date.year, (int)day.date.month,
               (int)day.date.day);
    *out = arena_copy(&v->arena, buf_bytes(&v->scratch));
    return ERR_OK;
}

enum err_code json_times_read(struct json_values *v, const struct json_member *m, int64_t *time_ns,
                              struct err *e)
{
    struct bytes text = {0};
    enum err_code code = json_values_text(v, m, &text, e);
    if (code != ERR_OK) {
        return code;
    }
    text = json_reader_trim(text);
    if (json_times_have_format(v)) {
        code = read_date(v, v->date_format.kind, text, time_ns);
        code = code == ERR_INVALID ? read_date(v, TIME_RFC3339, text, time_ns) : code;
        if (code == ERR_INVALID) {
            return refuse_format(v, m, e);
        }
    } else {
        code = json_kind_is_number(m->kind) ? read_epoch(v, text, m->kind, time_ns)
                                            : read_string(v, text, time_ns);
    }
    if (code == ERR_EXISTS) {
        return err_set(e, ERR_INVALID,
                       "%s does not show the order of day and month: set time_format "
                       "(--time-format) to dmy, mdy or ymd",
                       csv_name_shown(m->value).text);
    }
    if (code == ERR_OK) {
        return ERR_OK;
    }
    const char *why = code == ERR_STATE
                          ? "is skipped or repeated by a clock change: send an offset, or set "
                            "clock_change (--clock-change) to earlier, later or nearest"
                      : code == ERR_RANGE ? "is outside the years 1678 to 2261"
                                          : "is neither a time in ISO 8601 nor a number since 1970";
    if (code == ERR_RANGE && json_kind_is_string(m->kind) && skip_digits(text, 0) == text.size) {
        why = "is outside the years 1678 to 2261 as a number since 1970: write a date with dashes";
    }
    (void)err_set(e, ERR_INVALID, "%s %s", csv_name_shown(m->value).text, why);
    return code;
}

/* Rounding can give two rows the same key, so without round_time it goes only to microseconds. No
 * device distinguishes readings by less. */
enum err_code json_times_round(const struct json_options *o, int64_t unit_ns, int64_t *time_ns,
                               struct err *e)
{
    int64_t step_ns = o->rounds_time || unit_ns < MICROSECOND_NS ? unit_ns : MICROSECOND_NS;
    int64_t rest_ns = calendar_floor_rest(*time_ns, step_ns);
    if (__builtin_add_overflow(*time_ns, 2 * rest_ns >= step_ns ? step_ns - rest_ns : -rest_ns,
                               time_ns)) {
        return err_set(e, ERR_RANGE, "the time is outside the years 1678 to 2261");
    }
    return *time_ns % unit_ns == 0
               ? ERR_OK
               : err_set(e, ERR_INVALID,
                         "the time has more digits than the table's precision: set round_time "
                         "(--round-time), or use a table with timestamptz(6)");
}
