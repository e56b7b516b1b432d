/* SPDX-License-Identifier: Apache-2.0 */
/* Go's times and durations: their functions, methods and texts. Every time is in UTC. */
#include <inttypes.h>

#include "base/text/ascii.h"
#include "base/text/utc_text.h"
#include "promql/syntax/promql_syntax.h"
#include "promql/templates/template_parts.h"

#define SECOND_NS INT64_C(1000000000)
#define DAY_NS (86400 * SECOND_NS)

static bool to_nanoseconds(double seconds, int64_t *out)
{
    bool fits = fabs(seconds * 1e9) < 0x1p63;
    *out = fits ? (int64_t)(seconds * 1e9) : 0;
    return fits;
}

bool template_time_of(double seconds, struct template_value *out)
{
    *out = template_integer(TEMPLATE_TIME, 0);
    bool fits = to_nanoseconds(seconds, &out->integer);
    out->integer -= out->integer % 1000000; /* Prometheus keeps milliseconds */
    return fits;
}

static int64_t divide_down(int64_t ns, int64_t unit)
{
    return (ns / unit) - (ns % unit < 0);
}

/* --- layouts, which show how Mon Jan 2 15:04:05 MST 2006 would be printed --- */

struct moment {
    char text[UTC_TEXT_SIZE]; /* 2006-01-02T15:04:05.000000000Z */
    int64_t days;             /* since 1970 */
};

enum { AT_MONTH = 5, AT_DAY = 8, AT_HOUR = 11, AT_MINUTE = 14, AT_SECOND = 17, AT_FRACTION = 20 };

static int number_at(const struct moment *m, size_t at)
{
    return ((m->text[at] - '0') * 10) + m->text[at + 1] - '0';
}

static bool put_name(struct bytes *layout, const struct moment *m, struct buf *out)
{
    static const char *const days[] = {"Thursday", "Friday",  "Saturday", "Sunday",
                                       "Monday",   "Tuesday", "Wednesday"};
    static const char *const months[] = {"January",   "February", "March",    "April",
                                         "May",       "June",     "July",     "August",
                                         "September", "October",  "November", "December"};
    struct bytes rest = *layout;
    bool is_month = bytes_take_prefix(&rest, "Jan");
    if (!is_month && !bytes_take_prefix(&rest, "Mon")) {
        return false;
    }
    bool is_long = bytes_take_prefix(&rest, is_month ? "uary" : "day");
    if (!is_long && rest.size > 0 && ascii_is_lower(rest.data[0])) {
        return false;
    }
    buf_printf(out, "%.*s", is_long ? 9 : 3,
               is_month ? months[number_at(m, AT_MONTH) - 1] : days[((m->days % 7) + 7) % 7]);
    *layout = rest;
    return true;
}

static bool put_word(struct bytes *layout, const struct moment *m, struct buf *out)
{
    /* A word, and its text before and after noon. */
    static const char *const words[][3] = {
        {"PM", "AM", "PM"},      {"pm", "am", "pm"},    {"MST", "UTC", "UTC"},
        {"Z07:00:00", "Z", "Z"}, {"Z070000", "Z", "Z"}, {"Z07:00", "Z", "Z"},
        {"Z0700", "Z", "Z"},     {"Z07", "Z", "Z"},     {"-07", "+00", "+00"}};
    for (size_t i = 0; i < SQL_COUNT(words); i++) {
        if (bytes_take_prefix(layout, words[i][0])) {
            buf_printf(out, "%s", words[i][number_at(m, AT_HOUR) < 12 ? 1 : 2]);
            return true;
        }
    }
    return false;
}

static int day_of_year(const struct moment *m)
{
    static const int before[] = {0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334};
    int month = number_at(m, AT_MONTH);
    bool is_leap = number_at(m, number_at(m, 2) == 0 ? 0 : 2) % 4 == 0;
    return before[month - 1] + (is_leap && month > 2) + number_at(m, AT_DAY);
}

static bool put_number(struct bytes *layout, const struct moment *m, struct buf *out)
{
    int year = (number_at(m, 0) * 100) + number_at(m, 2);
    int hour = ((number_at(m, AT_HOUR) + 11) % 12) + 1;
    const struct {
        const char *word;
        int value;
    } numbers[] = {{"2006", year},
                   {"002", day_of_year(m)},
                   {"__2", day_of_year(m)},
                   {"_2", number_at(m, AT_DAY)},
                   {"15", number_at(m, AT_HOUR)},
                   {"01", number_at(m, AT_MONTH)},
                   {"02", number_at(m, AT_DAY)},
                   {"03", hour},
                   {"04", number_at(m, AT_MINUTE)},
                   {"05", number_at(m, AT_SECOND)},
                   {"06", year % 100},
                   {"1", number_at(m, AT_MONTH)},
                   {"2", number_at(m, AT_DAY)},
                   {"3", hour},
                   {"4", number_at(m, AT_MINUTE)},
                   {"5", number_at(m, AT_SECOND)}};
    if (bytes_take_prefix(layout, "_2006")) {
        buf_printf(out, "_%d", year);
        return true;
    }
    for (size_t i = 0; i < SQL_COUNT(numbers); i++) {
        const char *word = numbers[i].word;
        if (bytes_take_prefix(layout, word)) {
            buf_printf(out, word[0] == '_' ? "%*d" : "%0*d", (int)strlen(word), numbers[i].value);
            return true;
        }
    }
    return false;
}

/* .000 has that many digits of the second, and .999 drops their final zeros. */
static bool put_fraction(struct bytes *layout, const struct moment *m, struct buf *out)
{
    const uint8_t *p = layout->data;
    if (layout->size < 2 || (p[0] != '.' && p[0] != ',') || (p[1] != '0' && p[1] != '9')) {
        return false;
    }
    size_t end = 1;
    while (end < layout->size && p[end] == p[1]) {
        end++;
    }
    if (end < layout->size && ascii_is_digit(p[end])) {
        return false;
    }
    size_t count = end - 1 < 9 ? end - 1 : 9;
    while (p[1] == '9' && count > 0 && m->text[AT_FRACTION + count - 1] == '0') {
        count--;
    }
    buf_put(out, p, count > 0);
    buf_put(out, m->text + AT_FRACTION, count);
    *layout = sql_part(*layout, end, layout->size);
    return true;
}

static void put_by_layout(int64_t ns, struct bytes layout, struct buf *out)
{
    struct moment m = {.days = divide_down(ns, DAY_NS)};
    (void)utc_text_print(ns, 9, m.text);
    while (layout.size > 0) {
        sql_charge(TEMPLATE_WORK_STEP);
        if (!put_name(&layout, &m, out) && !put_word(&layout, &m, out) &&
            !put_number(&layout, &m, out) && !put_fraction(&layout, &m, out)) {
            buf_put_u8(out, layout.data[0]);
            layout = sql_part(layout, 1, layout.size);
        }
    }
}

void template_put_time(int64_t ns, struct buf *out)
{
    put_by_layout(ns, bytes_str("2006-01-02 15:04:05.999999999 -0700 MST"), out);
}

/* --- durations --- */

static void put_in_unit(uint64_t ns, uint64_t unit, const char *name, struct buf *out)
{
    buf_printf(out, "%" PRIu64 "%s", ns / unit, ns % unit != 0 ? "." : "");
    for (ns %= unit; ns != 0; ns %= unit) {
        unit /= 10;
        buf_put_u8(out, (uint8_t)('0' + (ns / unit)));
    }
    buf_printf(out, "%s", name);
}

void template_put_duration(int64_t ns, struct buf *out)
{
    const uint64_t minute = 60 * SECOND_NS;
    uint64_t size = ns < 0 ? 0 - (uint64_t)ns : (uint64_t)ns;
    buf_put(out, "-", ns < 0);
    if (size >= 60 * minute) {
        buf_printf(out, "%" PRIu64 "h", size / minute / 60);
    }
    if (size >= minute) {
        buf_printf(out, "%" PRIu64 "m", size / minute % 60);
    }
    if (size == 0 || size >= SECOND_NS) {
        put_in_unit(size % minute, SECOND_NS, "s", out);
    } else if (size >= 1000000) {
        put_in_unit(size, 1000000, "ms", out);
    } else {
        put_in_unit(size, size >= 1000 ? 1000 : 1, size >= 1000 ? "µs" : "ns", out);
    }
}

/* --- functions --- */

static struct template_value run_convert(const struct template_call *c)
{
    struct template_value v = template_integer(TEMPLATE_DURATION, 0);
    double seconds = 0;
    if (template_to_number(c->args[0], &seconds) &&
        (c->variant == TEMPLATE_TIME ? template_time_of(seconds, &v)
                                     : to_nanoseconds(seconds, &v.integer))) {
        return v;
    }
    if (c->x->batch->is_trial && c->x->has_guessed) {
        return template_integer((enum template_type)c->variant, 0); /* to check the methods */
    }
    return template_fail(c->x, TEMPLATE_FAILED,
                         "the value is no number of seconds within 292 years");
}

static struct template_value run_now(const struct template_call *c)
{
    return template_float((double)c->x->batch->time_ms / 1000);
}

static struct template_value run_parse(const struct template_call *c)
{
    struct bytes text = c->args[0].text;
    bool is_negative = bytes_take_prefix(&text, "-");
    int64_t ms = 0;
    if (!template_is(text, "0") && !promql_read_duration(text, &ms)) {
        return template_fail(c->x, TEMPLATE_FAILED, "the text is no duration such as 1h30m");
    }
    return template_float((double)(is_negative ? -ms : ms) / 1000);
}

const struct template_function template_times[] = {
    {"toTime", "?", run_convert, TEMPLATE_TIME},
    {"toDuration", "?", run_convert, TEMPLATE_DURATION},
    {"now", "", run_now, 0},
    {"parseDuration", "s", run_parse, 0},
    {0},
};

/* --- methods --- */

static struct template_value run_same(const struct template_call *c)
{
    return c->args[0];
}

static struct template_value run_text(const struct template_call *c)
{
    if (c->count == 2) {
        put_by_layout(c->args[0].integer, c->args[1].text, &c->x->text);
    } else {
        template_print(c->x, c->args[0], &c->x->text);
    }
    return template_keep(c->x);
}

static struct template_value run_unix(const struct template_call *c)
{
    return template_integer(TEMPLATE_INT, divide_down(c->args[0].integer, c->variant));
}

static struct template_value run_count(const struct template_call *c)
{
    return template_float((double)c->args[0].integer / 1e9 / c->variant);
}

/* A constant such as -3600000000000 is a duration too. */
static struct template_value run_add(const struct template_call *c)
{
    struct template_value v = c->args[0];
    if (c->args[1].type != TEMPLATE_DURATION && c->args[1].type != TEMPLATE_INT) {
        return template_fail(c->x, TEMPLATE_MISUSED, "Add needs a duration or its nanoseconds");
    }
    if (__builtin_add_overflow(v.integer, c->args[1].integer, &v.integer)) {
        return template_fail(c->x, TEMPLATE_FAILED, "the time is more than 292 years from 1970");
    }
    return v;
}

const struct template_function template_methods[] = {
    {"Format", "ts", run_text, 0},       {"String", "t", run_text, 0},
    {"UTC", "t", run_same, 0},           {"Add", "t?", run_add, 0},
    {"Unix", "t", run_unix, 1000000000}, {"UnixMilli", "t", run_unix, 1000000},
    {"UnixNano", "t", run_unix, 1},      {"String", "d", run_text, 0},
    {"Seconds", "d", run_count, 1},      {"Minutes", "d", run_count, 60},
    {"Hours", "d", run_count, 3600},     {0},
};
