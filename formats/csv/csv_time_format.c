/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the time format of a CSV file by trying numeric formats and each order of day, month and
 * year on the sample. */
#include "csv/csv_time_format.h"

#include <inttypes.h>

#include "base/text/ascii.h"
#include "base/text/utc_text.h"
#include "csv/csv_name.h"
#include "csv/value_text.h"

enum {
    SERIAL_1970 = 25569,
    SERIAL_2100 = 73051,
    SERIAL_DECIMALS = 5, /* decimals that a fraction of a day needs to resolve one second */
};

static const struct time_format automatic = {.kind = TIME_AUTO};

/* The part of a number before its decimal mark. False: the text is no plain number. */
static bool read_number(struct bytes text, struct bytes *whole, size_t *decimals)
{
    size_t mark = text.size;
    size_t first = text.size > 0 && text.data[0] == '-' ? 1 : 0;
    for (size_t i = first; i < text.size; i++) {
        uint8_t c = text.data[i];
        if ((c == '.' || c == ',') && mark == text.size && i + 1 < text.size) {
            mark = i;
        } else if (!ascii_is_digit(c)) {
            return false;
        }
    }
    *whole = bytes_of(text.data, mark);
    *decimals = mark == text.size ? 0 : text.size - mark - 1;
    return mark > first;
}

static bool is_recent_epoch(struct bytes whole)
{
    int64_t v = 0;
    if (!value_text_int64(whole, &v)) {
        return false;
    }
    while (v >= INT64_C(100000000000)) {
        v /= 1000;
    }
    return v >= INT64_C(631152000) && v < INT64_C(4102444800);
}

static bool is_written(enum time_order order, struct bytes text, struct time_moment *m)
{
    return time_moment_written(order, text, m, NULL) &&
           m->date.day <= calendar_month_days(m->date.year, m->date.month);
}

static bool is_date(struct bytes text, struct time_moment *m)
{
    return time_moment_rfc3339(text, m) || is_written(TIME_ORDER_DMY, text, m) ||
           is_written(TIME_ORDER_MDY, text, m) || is_written(TIME_ORDER_YMD, text, m);
}

/* Whether the text has the format's form, even if the table cannot hold the time. */
static bool has_form(const struct time_format *format, struct bytes text)
{
    int64_t time = 0;
    return time_text_parse(format, text, 9, &time, NULL) != ERR_INVALID;
}

enum csv_time_look csv_time_format_look(const struct time_format *given, struct bytes text)
{
    struct time_moment m;
    struct bytes whole;
    size_t decimals = 0;
    if (given->kind > TIME_EPOCH_NS && has_form(given, text)) {
        return CSV_LOOKS_DATE;
    }
    if (given->kind == TIME_AUTO && is_date(text, &m)) {
        return CSV_LOOKS_DATE;
    }
    if (read_number(text, &whole, &decimals)) {
        bool may_be = given->kind <= TIME_EPOCH_NS;
        return may_be && is_recent_epoch(whole) ? CSV_LOOKS_EPOCH : CSV_LOOKS_NUMBER;
    }
    return time_moment_is_clock(text) ? CSV_LOOKS_CLOCK : CSV_LOOKS_OTHER;
}

/* --- numbers --- */

struct numbers {
    size_t count;
    size_t recent, serials, years;
    size_t dates;      /* numbers that look like 20260314 or 20260314100000 */
    size_t date_hours; /* numbers that look like a date and hour: 2026031410 */
    size_t decimals_max;
    enum time_kind unit; /* unit of the first plausible epoch time */
    struct bytes example;
    uint64_t line;
};

static void count_number(struct numbers *n, struct bytes text, uint64_t line)
{
    struct bytes whole;
    struct time_moment m;
    size_t decimals = 0;
    int64_t v = 0;
    if (!read_number(text, &whole, &decimals) || !value_text_int64(whole, &v)) {
        return;
    }
    if (n->count++ == 0) {
        n->example = text;
        n->line = line;
    }
    if (is_recent_epoch(whole) && n->recent++ == 0) {
        n->unit = time_text_unit(&automatic, whole);
    }
    n->serials += v >= SERIAL_1970 && v < SERIAL_2100;
    n->years += v >= 1900 && v <= 2100;
    n->dates += n->dates + 1 == n->count && is_written(TIME_ORDER_YMD, text, &m);
    n->date_hours += n->date_hours + 1 == n->count && text.size == 10 && v >= 1900000000 &&
                     v < 2100000000 && time_moment_pattern("%Y%m%d%H", text, &m);
    n->decimals_max = decimals > n->decimals_max ? decimals : n->decimals_max;
}

static enum err_code refuse_number(const struct numbers *n, const char *name, const char *reading,
                                   const char *format, struct err *e)
{
    return err_set(e, ERR_INVALID,
                   "line %" PRIu64 ": the time '%s' in field '%s' may be %s or seconds since 1970: "
                   "choose with --time-format %s or --time-format epoch_s",
                   n->line, csv_name_shown(n->example).text, csv_name_shown(bytes_str(name)).text,
                   reading, format);
}

static enum err_code choose_for_numbers(struct csv_time *t, const char *name,
                                        const struct numbers *n, struct err *e)
{
    bool says_epoch = csv_name_is_in("ts,timestamp,epoch", bytes_str(name));
    bool serials = n->serials == n->count;
    if (n->dates == n->count) {
        t->format.kind = TIME_YMD;
    } else if (n->date_hours == n->count) {
        return refuse_number(n, name, "a date with an hour", "%Y%m%d%H", e);
    } else if (serials && n->decimals_max >= SERIAL_DECIMALS) {
        t->format.kind = TIME_SERIAL;
    } else if (serials && (n->decimals_max > 0 || !says_epoch)) {
        return refuse_number(n, name, "a spreadsheet's serial number", "serial", e);
    } else if (n->years == n->count && n->decimals_max == 0 && !says_epoch) {
        return refuse_number(n, name, "a year", "%Y", e);
    } else if (n->decimals_max > 0 && 2 * n->recent > n->count) {
        t->format.kind = n->unit;
    } else if (n->decimals_max > 0) {
        return refuse_number(n, name, "milliseconds", "epoch_ms", e);
    }
    return ERR_OK;
}

/* --- dates --- */

/* The result of parsing the sample with one order of day, month and year. */
struct reading {
    size_t count;
    size_t open; /* rows in which the order matters */
    bool has_month_name;
    struct calendar_date first;
    bool same_day; /* all rows have the same day and month as the first row */
    bool same_year;
    size_t row_first; /* the first row that parses in this order */
};

static struct reading read_in_order(const struct csv_time *t, const struct csv_sample *sample,
                                    enum time_order order)
{
    struct reading r = {.same_day = true, .same_year = true};
    for (size_t i = 0; i < sample->count; i++) {
        char joined[CSV_TIME_TEXT_SIZE];
        struct time_moment m;
        if (!is_written(order, csv_time_text(t, &sample->records[i], joined), &m)) {
            continue;
        }
        if (r.count++ == 0) {
            r.first = m.date;
            r.row_first = i;
        }
        r.open += m.order_matters;
        r.has_month_name = r.has_month_name || m.has_month_name;
        r.same_day = r.same_day && m.date.day == r.first.day && m.date.month == r.first.month;
        r.same_year = r.same_year && m.date.year == r.first.year;
    }
    return r;
}

/* Whether a date order is implausible because only the year varies. 14/03/26, 15/03/26 and 16/03/26
 * are hardly March 26 of three years. Real yearly data is dated at the start or end of a month. */
static bool is_far_fetched(const struct reading *r)
{
    return r->same_day && !r->same_year && r->first.day > 1 && r->first.day < 28;
}

/* The first row that 'a' reads, and that 'b' reads differently or not at all. */
static size_t find_difference(const struct csv_time *t, const struct csv_sample *sample,
                              enum time_order a, enum time_order b)
{
    for (size_t i = 0; i < sample->count; i++) {
        char joined[CSV_TIME_TEXT_SIZE];
        struct bytes text = csv_time_text(t, &sample->records[i], joined);
        struct time_moment m[2];
        if (is_written(a, text, &m[0]) &&
            (!is_written(b, text, &m[1]) || calendar_days(m[0].date) != calendar_days(m[1].date))) {
            return i;
        }
    }
    return CSV_NO_FIELD;
}

static enum err_code refuse_orders(const struct csv_time *t, const struct csv_sample *sample,
                                   const enum time_order orders[2], const size_t rows[2],
                                   struct err *e)
{
    static const char *const names[] = {"ymd", "dmy", "mdy"};
    static const char *const firsts[] = {"year", "day", "month"};
    char patterns[2][TIME_MOMENT_PATTERN_SIZE];
    struct csv_shown shown[2];
    for (size_t i = 0; i < 2; i++) {
        char joined[CSV_TIME_TEXT_SIZE];
        struct time_moment m;
        struct bytes text = csv_time_text(t, &sample->records[rows[i]], joined);
        (void)time_moment_written(orders[i], text, &m, patterns[i]);
        shown[i] = csv_name_shown(text);
    }
    struct buf text = {0};
    buf_printf(&text, "line %" PRIu64 ": the date '%s' ", sample->records[rows[0]].line,
               shown[0].text);
    if (rows[0] == rows[1]) {
        buf_printf(&text, "may have the %s or the %s first", firsts[orders[0]], firsts[orders[1]]);
    } else {
        buf_printf(&text, "has the %s first, but '%s' on line %" PRIu64 " has the %s first",
                   firsts[orders[0]], shown[1].text, sample->records[rows[1]].line,
                   firsts[orders[1]]);
    }
    buf_printf(&text, ": choose with --time-format %s or --time-format %s", names[orders[0]],
               names[orders[1]]);
    if (t->count == 1) {
        buf_printf(&text, " (as patterns: '%s' or '%s')", patterns[0], patterns[1]);
    }
    (void)err_set(e, ERR_INVALID, "%.*s", (int)text.size, (const char *)text.data);
    buf_deinit(&text);
    return ERR_INVALID;
}

/* Refuses the file if 'other' is as good an order as 'best', or reads rows that 'best' cannot. */
static enum err_code check_rival(const struct csv_time *t, const struct csv_sample *sample,
                                 const struct reading *readings, enum time_order best,
                                 enum time_order other, struct err *e)
{
    const struct reading *r = &readings[other];
    if (r->open == 0) {
        return ERR_OK;
    }
    enum time_order orders[2] = {best, other};
    if (r->count == readings[best].count) {
        size_t row = find_difference(t, sample, best, other);
        if (row == CSV_NO_FIELD && sample->complete) {
            return ERR_OK; /* both orders agree on all rows, as on 01/01/2026 */
        }
        size_t rows[2] = {row == CSV_NO_FIELD ? r->row_first : row, r->row_first};
        char joined[CSV_TIME_TEXT_SIZE];
        struct time_moment m;
        if (is_written(other, csv_time_text(t, &sample->records[rows[0]], joined), &m)) {
            rows[1] = rows[0];
        }
        return refuse_orders(t, sample, orders, rows, e);
    }
    /* For each order, a row that only it can parse. */
    size_t rows[2] = {CSV_NO_FIELD, CSV_NO_FIELD};
    for (size_t i = sample->count; i-- > 0;) {
        char joined[CSV_TIME_TEXT_SIZE];
        struct bytes text = csv_time_text(t, &sample->records[i], joined);
        struct time_moment m;
        bool by_best = is_written(best, text, &m);
        if (by_best != is_written(other, text, &m)) {
            rows[by_best ? 0 : 1] = i;
        }
    }
    return rows[0] == CSV_NO_FIELD || rows[1] == CSV_NO_FIELD
               ? ERR_OK
               : refuse_orders(t, sample, orders, rows, e);
}

static enum err_code choose_for_dates(struct csv_time *t, const struct csv_sample *sample,
                                      size_t automatic_count, struct err *e)
{
    struct reading readings[TIME_ORDER_COUNT];
    bool other_is_plausible = false;
    for (enum time_order order = 0; order < TIME_ORDER_COUNT; order++) {
        readings[order] = read_in_order(t, sample, order);
    }
    struct reading *ymd = &readings[TIME_ORDER_YMD];
    for (enum time_order order = TIME_ORDER_DMY; order < TIME_ORDER_COUNT; order++) {
        other_is_plausible = other_is_plausible || (readings[order].count >= ymd->count &&
                                                    !is_far_fetched(&readings[order]));
    }
    if (ymd->has_month_name || (ymd->open > 0 && is_far_fetched(ymd) && other_is_plausible)) {
        *ymd = (struct reading){0}; /* 14-Mar-26 has the day first */
    }
    enum time_order best = TIME_ORDER_YMD;
    for (enum time_order order = TIME_ORDER_DMY; order < TIME_ORDER_COUNT; order++) {
        if (is_far_fetched(&readings[order]) && ymd->open > 0 && !is_far_fetched(ymd) &&
            ymd->count >= readings[order].count) {
            readings[order] = (struct reading){0};
        }
        if (readings[order].count > readings[best].count) {
            best = order;
        }
    }
    if (readings[best].count <= automatic_count) {
        return ERR_OK;
    }
    t->format.kind = (enum time_kind)(TIME_YMD + (int)best);
    enum err_code code = ERR_OK;
    for (enum time_order other = 0; other < TIME_ORDER_COUNT && code == ERR_OK; other++) {
        code = other == best ? ERR_OK : check_rival(t, sample, readings, best, other, e);
    }
    return code;
}

static enum err_code choose_format(struct csv_time *t, const char *name,
                                   const struct csv_sample *sample, struct err *e)
{
    struct numbers n = {0};
    size_t standard = 0;
    for (size_t i = 0; i < sample->count; i++) {
        char joined[CSV_TIME_TEXT_SIZE];
        struct time_moment m;
        struct bytes text = csv_time_text(t, &sample->records[i], joined);
        if (time_moment_rfc3339(text, &m)) {
            standard++;
        } else if (t->count == 1) {
            count_number(&n, text, sample->records[i].line);
        }
    }
    if (2 * n.count > sample->count) {
        return choose_for_numbers(t, name, &n, e);
    }
    return standard == sample->count ? ERR_OK : choose_for_dates(t, sample, standard + n.count, e);
}

/* --- the sample in the chosen format --- */

struct check {
    struct csv_time *time;
    bool sets_precision;
    uint64_t unclear; /* times that a clock change skips or repeats */
    struct err first_unclear, first_unread;
};

static bool has_time(const struct csv_record *row, void *context)
{
    struct check *c = context;
    struct csv_time *t = c->time;
    char joined[CSV_TIME_TEXT_SIZE];
    struct bytes text = csv_time_text(t, row, joined);
    unsigned digits = time_text_digits(&t->format, text);
    int64_t time = 0;
    enum err_code code = time_text_parse(&t->format, text, digits, &time, NULL);
    if (code != ERR_INVALID && code != ERR_RANGE && c->sets_precision && digits > t->precision) {
        /* Out-of-range times, such as the year 9999 in nanoseconds, do not raise the precision. */
        t->precision = digits;
    }
    struct err *why = code == ERR_INVALID ? &c->first_unread : NULL;
    if (code == ERR_STATE && !t->by_order) {
        c->unclear++;
        why = &c->first_unclear;
    }
    if (why != NULL && why->code == ERR_OK) {
        struct csv_time_state state = {0};
        (void)!csv_time_read(t, &state, row, 0, &time, why);
        (void)err_wrap(why, "line %" PRIu64, row->line);
        csv_time_state_deinit(&state);
    }
    return code != ERR_INVALID;
}

static void describe(const struct csv_time *t, const struct csv_record *row, struct buf *about)
{
    char joined[CSV_TIME_TEXT_SIZE];
    char pattern[TIME_MOMENT_PATTERN_SIZE];
    struct time_moment m;
    struct bytes text = csv_time_text(t, row, joined);
    struct time_format shown = t->format;
    if (shown.kind == TIME_AUTO) {
        shown.kind = time_text_unit(&automatic, text);
        if (time_moment_rfc3339(text, &m)) {
            shown.kind = TIME_RFC3339;
        }
    }
    bool written = shown.kind >= TIME_YMD && shown.kind <= TIME_MDY &&
                   time_moment_written((enum time_order)(shown.kind - TIME_YMD), text, &m, pattern);
    buf_printf(about, "format %s",
               written && m.has_month_name ? pattern : time_text_format_name(&shown));
    if (written && !m.has_month_name) {
        buf_printf(about, " (%s)", pattern);
    }
    if (shown.kind > TIME_EPOCH_NS) {
        const char *zone = shown.zone == NULL ? "UTC" : time_zone_name(shown.zone);
        bool own = shown.kind == TIME_PATTERN ? time_moment_pattern(shown.pattern, text, &m)
                                              : is_date(text, &m);
        buf_printf(about, ", zone %s", own && m.has_offset ? "as written" : zone);
    }
    int64_t time = 0;
    char printed[UTC_TEXT_SIZE];
    if (time_text_parse(&t->format, text, t->precision, &time, NULL) == ERR_OK) {
        buf_printf(about, "; '%s' is %s", csv_name_shown(text).text,
                   utc_text_print(time, t->precision, printed));
    }
}

enum err_code csv_time_format_detect(struct csv_time *t, const char *name,
                                     struct csv_sample *sample, const struct csv_options *options,
                                     struct buf *about, struct err *e)
{
    t->precision = options->precision == 0 ? 3 : options->precision;
    if (sample->count == 0) {
        buf_printf(about, "format %s", time_text_format_name(&t->format));
        return ERR_OK;
    }
    enum err_code code = t->format.kind == TIME_AUTO ? choose_format(t, name, sample, e) : ERR_OK;
    if (code != ERR_OK) {
        return code;
    }
    struct check c = {.time = t, .sets_precision = options->precision == 0};
    csv_sample_filter(sample, has_time, &c);
    if (sample->count == 0) {
        return err_set(e, ERR_INVALID,
                       "%s; no row has a readable time in '%s': describe the times with "
                       "--time-format, or name another field with --time-column",
                       c.first_unread.text, csv_name_shown(bytes_str(name)).text);
    }
    if (c.unclear > options->rejects_max) {
        return err_set(e, ERR_INVALID, "%s", c.first_unclear.text);
    }
    describe(t, &sample->records[0], about);
    return ERR_OK;
}
