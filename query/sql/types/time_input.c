/* SPDX-License-Identifier: Apache-2.0 */
/* Reads dates, times, timestamps and intervals from text. */
#include <strings.h>

#include "base/text/ascii.h"
#include "sql/types/sql_skipped_times.h"
#include "sql/types/sql_time.h"
#include "sql/types/sql_zone.h"

struct reader {
    struct sql_context *context;
    struct bytes text;
    size_t at;
    bool bad;          /* the syntax is wrong */
    bool out_of_range; /* a field is outside its valid range */
};

struct date_number {
    int64_t value;
    size_t digits;
};

struct fields {
    struct date_number numbers[3]; /* the date's numbers, in input order */
    size_t number_count;
    int64_t named_month; /* 1 to 12 for a month given by name; 0: the month is in 'numbers' */
    int64_t time;
    bool only_time; /* the type needs no date */
    bool has_time;
    bool before_christ;
    enum { CLOCK_24, CLOCK_AM, CLOCK_PM } clock;
    bool summer_time; /* the word DST adds an hour to the offset */
    bool has_offset;
    int64_t offset; /* nanoseconds east of UTC */
    const struct time_zone *zone;
};

static uint8_t peek(const struct reader *r, size_t ahead)
{
    return r->at + ahead < r->text.size ? r->text.data[r->at + ahead] : 0;
}

static bool accept(struct reader *r, uint8_t c)
{
    bool found = r->at < r->text.size && ascii_lower(peek(r, 0)) == c;
    r->at += found ? 1 : 0;
    return found;
}

static bool more(struct reader *r)
{
    while (ascii_is_space(peek(r, 0)) || peek(r, 0) == ',') {
        r->at++;
    }
    return r->at < r->text.size && !r->bad;
}

static int64_t read_number(struct reader *r)
{
    int64_t value = 0;
    r->bad |= !ascii_is_digit(peek(r, 0));
    for (; ascii_is_digit(peek(r, 0)); r->at++) {
        r->out_of_range |= value >= INT64_MAX / 10;
        value = r->out_of_range ? 0 : (value * 10) + (peek(r, 0) - '0');
    }
    return value;
}

/* Reads an optional decimal fraction such as ".25" and returns it multiplied by 'one', a power of
 * ten. */
static inline int64_t read_fraction(struct reader *r, int64_t one)
{
    int64_t fraction = 0;
    if (!accept(r, '.')) {
        return 0;
    }
    for (int64_t unit = one / 10; ascii_is_digit(peek(r, 0)); unit /= 10, r->at++) {
        fraction += unit * (peek(r, 0) - '0');
    }
    return fraction;
}

static struct bytes read_word(struct reader *r)
{
    size_t start = r->at;
    while (ascii_is_letter(peek(r, 0))) {
        r->at++;
    }
    return bytes_of(r->text.data + start, r->at - start);
}

/* Whether a word is in a list of words, each of which has a blank before and after it. */
static bool is_in(struct bytes word, const char *list)
{
    for (const char *at = list; at[1] != 0; at = strchr(at + 1, ' ')) {
        if (strcspn(at + 1, " ") == word.size &&
            strncasecmp(at + 1, (const char *)word.data, word.size) == 0) {
            return true;
        }
    }
    return false;
}

/* Reads :MM[:SS[.fraction]] after the hours, or :SS.fraction after the minutes. Returns the total
 * in nanoseconds. */
static sql_wide read_clock(struct reader *r, int64_t hours)
{
    int64_t minutes = accept(r, ':') ? read_number(r) : 0;
    int64_t seconds = 0;
    if (accept(r, ':')) {
        seconds = read_number(r);
    } else if (peek(r, 0) == '.') {
        seconds = minutes;
        minutes = hours;
        hours = 0;
    }
    r->out_of_range |= minutes > 59 || seconds > 60;
    return ((sql_wide)hours * SQL_HOUR) + ((sql_wide)minutes * SQL_MINUTE) +
           ((sql_wide)seconds * SQL_SECOND) + read_fraction(r, SQL_SECOND);
}

static void set_time(struct reader *r, struct fields *f, sql_wide time)
{
    r->bad |= f->has_time;
    r->out_of_range |= time > SQL_DAY;
    f->has_time = true;
    f->time = r->out_of_range ? 0 : (int64_t)time;
}

/* Returns 1 to 12 for the name of a month, or 0 for any other word. */
static int64_t month_of(struct bytes word)
{
    static const char *const months[] = {" jan january ", " feb february ", " mar march ",
                                         " apr april ",   " may ",          " jun june ",
                                         " jul july ",    " aug august ",   " sep sept september ",
                                         " oct october ", " nov november ", " dec december "};
    for (size_t i = 0; i < SQL_COUNT(months); i++) {
        if (is_in(word, months[i])) {
            return (int64_t)i + 1;
        }
    }
    return 0;
}

static bool has_date(const struct fields *f)
{
    return f->number_count + (f->named_month > 0 ? 1 : 0) >= 3;
}

static inline void add_number(struct reader *r, struct fields *f, int64_t value, size_t digits)
{
    if (has_date(f)) {
        r->bad = true;
    } else {
        f->numbers[f->number_count++] = (struct date_number){value, digits};
    }
}

static void set_month(struct reader *r, struct fields *f, int64_t month)
{
    bool lacks_year =
        f->number_count == 2 && f->numbers[0].digits <= 2 && f->numbers[1].digits <= 2;
    r->bad |= month == 0 || f->named_month > 0 || has_date(f) || lacks_year;
    f->named_month = month;
}

/* Stores a date in a form that does not depend on the session's date order. */
static void set_date(struct reader *r, struct fields *f, struct sql_civil date, size_t year_digits)
{
    r->bad |= f->number_count > 0;
    set_month(r, f, date.month > 0 ? date.month : INT32_MAX);
    add_number(r, f, year_digits <= 2 ? date.year + (date.year < 70 ? 2000 : 1900) : date.year, 4);
    add_number(r, f, date.day, 2);
}

static bool is_date_separator(uint8_t c)
{
    return c == '-' || c == '/' || c == '.' || c == '_';
}

/* Turns a year and three digits, as in 2024.065, into the date of that day of the year. */
static void resolve_day_of_year(struct reader *r, struct fields *f)
{
    const struct date_number *n = f->numbers;
    if (f->number_count == 2 && f->named_month == 0 && n[0].digits > 2 && n[0].value <= INT32_MAX &&
        n[1].digits == 3 && n[1].value >= 1 && n[1].value <= 366) {
        int64_t days = sql_days_of(n[0].value, 1, 1) + n[1].value - 1;
        f->number_count = 0;
        set_date(r, f, sql_civil_of((sql_wide)days * SQL_DAY), 4);
    }
}

/* Reads a Julian day: the number after the J in J2460375 or J2460375.5. */
static void read_julian_day(struct reader *r, struct fields *f)
{
    (void)more(r);
    int64_t number = read_number(r);
    r->out_of_range |= number > INT32_MAX;
    struct sql_civil date =
        sql_civil_of(r->out_of_range ? 0 : (sql_wide)(number - SQL_JULIAN_1970) * SQL_DAY);
    f->before_christ = date.year < 1;
    if (f->before_christ) {
        date.year = 1 - date.year;
    }
    set_date(r, f, date, 4);
    if (peek(r, 0) == '.') {
        set_time(r, f, (sql_wide)read_fraction(r, SQL_SECOND) * (SQL_DAY / SQL_SECOND));
    }
}

/* Reads the second and third field of a date such as 2025-02-03, 3/2/25 or Feb-03-2025. */
static void read_rest_of_date(struct reader *r, struct fields *f)
{
    uint8_t separator = peek(r, 0);
    for (int i = 0; i < 2; i++) {
        if (peek(r, 0) != separator) {
            resolve_day_of_year(r, f);
            r->bad |= !has_date(f);
            return;
        }
        size_t start = ++r->at;
        if (ascii_is_letter(peek(r, 0))) {
            set_month(r, f, month_of(read_word(r)));
        } else {
            int64_t value = read_number(r);
            add_number(r, f, value, r->at - start);
        }
    }
}

static void read_numeric_field(struct reader *r, struct fields *f)
{
    size_t start = r->at;
    int64_t n = read_number(r);
    size_t digits = r->at - start;
    uint8_t next = peek(r, 0);
    bool starts_date = f->number_count == 0 && f->named_month == 0;
    bool wants_time = has_date(f) || (f->only_time && starts_date &&
                                      (digits == 6 || (next != '-' && next != '/')));
    if (next == ':') {
        set_time(r, f, read_clock(r, n));
    } else if (wants_time && (digits == 6 || digits == 4)) {
        n *= digits == 4 ? 100 : 1;
        r->out_of_range |= n / 100 % 100 > 59 || n % 100 > 60;
        set_time(r, f,
                 (n / 10000 * SQL_HOUR) + (n / 100 % 100 * SQL_MINUTE) + (n % 100 * SQL_SECOND) +
                     read_fraction(r, SQL_SECOND));
    } else if (starts_date && is_date_separator(next)) {
        add_number(r, f, n, digits);
        read_rest_of_date(r, f);
    } else if (starts_date && (digits == 9 || digits == 8 || digits == 6)) {
        set_date(r, f, (struct sql_civil){n / 10000, (int)(n / 100 % 100), (int)(n % 100), 0},
                 digits - 4);
    } else {
        add_number(r, f, n, digits);
        resolve_day_of_year(r, f);
    }
}

static void read_offset(struct reader *r, struct fields *f)
{
    bool west = r->text.data[r->at++] == '-';
    (void)more(r);
    size_t start = r->at;
    int64_t n = read_number(r);
    sql_wide offset = r->at - start > 2
                          ? ((sql_wide)(n / 100) * SQL_HOUR) + ((sql_wide)(n % 100) * SQL_MINUTE)
                          : read_clock(r, n);
    r->bad |= f->has_offset || f->zone != NULL;
    if (offset >= 16 * SQL_HOUR) {
        sql_fail(r->context, SQLSTATE_INVALID_TIME_ZONE_DISPLACEMENT_VALUE,
                 "time zone displacement out of range: \"%.*s\"", (int)r->text.size,
                 (const char *)r->text.data);
        offset = 0;
    }
    f->has_offset = true;
    f->offset = (int64_t)(west ? -offset : offset);
}

static void read_zone(struct reader *r, struct fields *f, size_t start)
{
    bool is_path = peek(r, 0) == '/';
    while (r->at < r->text.size && !ascii_is_space(peek(r, 0))) {
        r->at++;
    }
    r->bad |= f->has_offset || f->zone != NULL || sql_failed(r->context);
    if (r->bad) {
        return;
    }
    f->zone = sql_zone_find(r->context, bytes_of(r->text.data + start, r->at - start));
    if (f->zone == NULL && !is_path) {
        r->context->error = (struct sql_error){0};
        r->bad = true;
    }
}

static void set_relative_day(struct reader *r, struct fields *f, int days)
{
    const struct sql_settings *s = r->context->settings;
    struct sql_civil civil =
        sql_civil_of(sql_to_local(s->zone, sql_time_nanos(s->now)) + ((sql_wide)days * SQL_DAY));
    set_date(r, f, civil, 4);
}

static void read_word_field(struct reader *r, struct fields *f)
{
    size_t start = r->at;
    struct bytes word = read_word(r);
    if (is_in(word, " t at on ad mon monday tue tues tuesday wed weds wednesday thu thur thurs "
                    "thursday fri friday sat saturday sun sunday ")) {
        return;
    }
    if (is_in(word, " z ") && !f->has_offset) {
        f->has_offset = true;
        return;
    }
    if (month_of(word) > 0) {
        set_month(r, f, month_of(word));
        if (f->number_count == 0 && is_date_separator(peek(r, 0))) {
            read_rest_of_date(r, f);
        }
        return;
    }
    if (is_in(word, " am pm ")) {
        f->clock = is_in(word, " am ") ? CLOCK_AM : CLOCK_PM;
    } else if (is_in(word, " j jd julian ")) {
        read_julian_day(r, f);
    } else if (is_in(word, " allballs ")) {
        set_time(r, f, 0);
        f->has_offset = true;
    } else if (is_in(word, " dst ")) {
        f->summer_time = true;
    } else if (is_in(word, " bc ")) {
        f->before_christ = true;
    } else if (is_in(word, " today tomorrow yesterday ")) {
        set_relative_day(r, f, is_in(word, " tomorrow ") - is_in(word, " yesterday "));
    } else {
        read_zone(r, f, start);
    }
}

static bool report(struct reader *r, enum sql_type type)
{
    int size = (int)r->text.size;
    const char *text = (const char *)r->text.data;
    if (r->bad) {
        return sql_fail(r->context, SQLSTATE_INVALID_DATETIME_FORMAT,
                        "invalid input syntax for type %s: \"%.*s\"", sql_type_name(type), size,
                        text);
    }
    if (r->out_of_range) {
        return sql_fail(r->context,
                        type == SQL_INTERVAL ? SQLSTATE_INTERVAL_FIELD_OVERFLOW
                                             : SQLSTATE_DATETIME_FIELD_OVERFLOW,
                        "date/time field value out of range: \"%.*s\"", size, text);
    }
    return true;
}

static int64_t value_of_local(struct sql_context *c, enum sql_type type, sql_wide local)
{
    sql_wide days = sql_floor_divide(local, SQL_DAY);
    if (type == SQL_TIME) {
        return (int64_t)(local - (days * SQL_DAY));
    }
    return type == SQL_DATE ? sql_date_make(c, days) : sql_time_make(c, local);
}

/* Assigns the date's numbers to year, month and day. A first number of three digits or more is the
 * year. Otherwise the session's date order decides. */
static struct sql_civil date_of_fields(struct reader *r, const struct fields *f)
{
    enum sql_date_order order = r->context->settings->date_order;
    const struct date_number *n = f->numbers;
    bool named = f->named_month > 0;
    size_t last = named ? 1 : 2;
    bool year_first = n[0].digits > 2 || (order == SQL_DATE_YMD && (!named || n[1].digits <= 2));
    bool month_first = !named && !year_first && order == SQL_DATE_MDY;
    struct date_number year = n[year_first ? 0 : last];
    int64_t month = named ? f->named_month : n[month_first ? 0 : 1].value;
    int64_t day = year_first ? n[last].value : n[month_first ? 1 : 0].value;
    if (year.digits <= 2 && !f->before_christ) {
        year.value += year.value < 70 ? 2000 : 1900;
    }
    r->bad |= !has_date(f);
    r->out_of_range |= year.value < 1 || year.value > INT32_MAX || month < 1 || month > 12;
    if (f->before_christ) {
        year.value = 1 - year.value;
    }
    r->out_of_range =
        r->out_of_range || day < 1 || (day > 28 && day > sql_days_in_month(year.value, (int)month));
    return (struct sql_civil){year.value, (int)month, (int)day, 0};
}

static int64_t value_of_fields(struct reader *r, enum sql_type type, const struct fields *f)
{
    if (type == SQL_TIME) {
        r->bad |= !f->has_time || (f->number_count > 0 && !has_date(f));
        return report(r, type) ? f->time : 0;
    }
    bool time_is_good = !r->out_of_range;
    struct sql_civil civil = date_of_fields(r, f);
    if (!report(r, type)) {
        if (!r->bad && time_is_good && f->number_count == 3 && f->numbers[0].digits <= 2) {
            sql_hint(r->context, "DateStyle gives the order of day, month and year, as in "
                                 "SET DateStyle = 'ISO, DMY'.");
        }
        return 0;
    }
    civil.time = type == SQL_DATE ? 0 : f->time;
    sql_wide local = sql_civil_nanos(civil);
    if (type != SQL_TIMESTAMPTZ) {
        return value_of_local(r->context, type, local);
    }
    local -= f->summer_time ? SQL_HOUR : 0;
    if (f->has_offset) {
        return sql_time_make(r->context, local - f->offset);
    }
    return sql_time_make(r->context, f->zone != NULL ? sql_to_utc(f->zone, local)
                                                     : sql_session_to_utc(r->context, local));
}

static void read_fields(struct reader *r, struct fields *f)
{
    while (more(r)) {
        uint8_t next = peek(r, 0);
        if (ascii_is_digit(next)) {
            read_numeric_field(r, f);
        } else if (next == '+' || next == '-') {
            read_offset(r, f);
        } else if (ascii_is_letter(next)) {
            read_word_field(r, f);
        } else {
            /* Other punctuation only separates fields. */
            r->bad = next == '.' || next < ' ' || next > '~';
            r->at++;
        }
    }
}

int64_t sql_time_parse(struct sql_context *c, enum sql_type type, struct bytes text)
{
    if (text.size > 0 && !ascii_is_digit(text.data[0])) {
        if (type != SQL_TIME && is_in(text, " infinity +infinity -infinity epoch ")) {
            int64_t infinite = text.data[0] == '-' ? INT64_MIN : INT64_MAX;
            return is_in(text, " epoch ") ? 0 : infinite;
        }
        if (is_in(text, " now ")) {
            return type == SQL_TIMESTAMPTZ
                       ? c->settings->now
                       : value_of_local(
                             c, type,
                             sql_to_local(c->settings->zone, sql_time_nanos(c->settings->now)));
        }
    }
    struct reader r = {.context = c, .text = text};
    struct fields f = {.only_time = type == SQL_TIME};
    read_fields(&r, &f);
    if (f.clock != CLOCK_24) {
        r.out_of_range |= f.time >= 13 * SQL_HOUR;
        f.time = (f.time % (12 * SQL_HOUR)) + (f.clock == CLOCK_PM ? 12 * SQL_HOUR : 0);
    }
    r.bad |= f.summer_time && f.zone == NULL && !f.has_offset;
    return value_of_fields(&r, type, &f);
}

struct span {
    sql_wide months;
    sql_wide days;
    sql_wide nanos;
    unsigned given;  /* a bit for each unit, which may be given only once */
    bool lacks_unit; /* the last number was taken as days, because hours should follow */
};

/* Masks for span.given. CLOCK_UNITS covers seconds, minutes and hours. */
enum { CLOCK_UNITS = 7, HOUR_UNIT = 4, MONTH_UNIT = 32 };

#define AMOUNT_ONE INT64_C(1000000000000000000) /* amounts have 18 decimals */

static const struct unit {
    const char *names;
    int64_t months;
    int64_t days;
    int64_t nanos;
} units[] = {
    {" s sec secs second seconds ", 0, 0, SQL_SECOND},
    {" m min mins minute minutes ", 0, 0, SQL_MINUTE},
    {" h hr hrs hour hours ", 0, 0, SQL_HOUR},
    {" d day days ", 0, 1, 0},
    {" w week weeks ", 0, 7, 0},
    {" mon mons month months ", 1, 0, 0},
    {" y yr yrs year years ", 12, 0, 0},
    {" ms msec msecs millisecond milliseconds ", 0, 0, 1000000},
    {" us usec usecs microsecond microseconds ", 0, 0, 1000},
    {" ns nsec nsecs nanosecond nanoseconds ", 0, 0, 1},
    {" dec decs decade decades ", 120, 0, 0},
    {" c cent century centuries ", 1200, 0, 0},
    {" mil mils millennium millennia ", 12000, 0, 0},
};

/* As in PostgreSQL, a fraction of a minute or more is rounded to microseconds. */
static sql_wide nanos_of_amount(sql_wide amount, int64_t unit_ns)
{
    int64_t step = unit_ns > SQL_SECOND ? 1000 : 1;
    sql_wide steps = amount % AMOUNT_ONE * (unit_ns / step);
    if (step > 1) {
        steps += steps < 0 ? 1 - (AMOUNT_ONE / 2) : (AMOUNT_ONE / 2) - 1;
    }
    return (amount / AMOUNT_ONE * unit_ns) + (steps / AMOUNT_ONE * step);
}

static void mark_given(struct reader *r, struct span *s, unsigned bits)
{
    r->bad |= (s->given & bits) != 0 || (s->lacks_unit && (bits & HOUR_UNIT) == 0);
    s->given |= bits;
    s->lacks_unit = false;
}

static void add_amount(struct reader *r, struct span *s, sql_wide amount, struct bytes name)
{
    const struct unit *unit = units;
    while (unit < units + SQL_COUNT(units) && !is_in(name, unit->names)) {
        unit++;
    }
    if (unit == units + SQL_COUNT(units)) {
        r->bad = true;
        return;
    }
    mark_given(r, s, 1U << (unit - units));
    sql_wide months = amount % AMOUNT_ONE * unit->months;
    sql_wide days = amount % AMOUNT_ONE * unit->days;
    if (unit->months > 1) {
        months += months < 0 ? -AMOUNT_ONE / 2 : AMOUNT_ONE / 2;
    } else {
        days += months * 30;
    }
    s->months += (amount / AMOUNT_ONE * unit->months) + (months / AMOUNT_ONE);
    s->days += (amount / AMOUNT_ONE * unit->days) + (days / AMOUNT_ONE);
    s->nanos += nanos_of_amount(days % AMOUNT_ONE, SQL_DAY) + nanos_of_amount(amount, unit->nanos);
}

static sql_wide read_amount(struct reader *r, int *sign)
{
    *sign = !accept(r, '+') && accept(r, '-') ? -1 : 1;
    (void)more(r);
    sql_wide whole = peek(r, 0) == '.' ? 0 : read_number(r);
    return (whole * AMOUNT_ONE) + read_fraction(r, AMOUNT_ONE);
}

/* ISO 8601: P1Y2M3DT4H5M6S. */
static void read_designated(struct reader *r, struct span *s)
{
    bool in_time = false;
    r->bad |= !more(r);
    while (more(r)) {
        if (accept(r, 't')) {
            in_time = true;
            continue;
        }
        int sign = 1;
        sql_wide amount = read_amount(r, &sign);
        r->bad |= r->at >= r->text.size;
        if (r->bad) {
            return;
        }
        struct bytes name = bytes_of(r->text.data + r->at++, 1);
        r->bad |= !is_in(name, in_time ? " h m s " : " y m w d ");
        add_amount(r, s, sign * amount, !in_time && is_in(name, " m ") ? bytes_str("mon") : name);
    }
}

/* Reads one quantity of an interval. A number without a unit means seconds at the end of the text,
 * and days if hours follow. */
static void read_quantity(struct reader *r, struct span *s)
{
    int sign = 1;
    sql_wide amount = read_amount(r, &sign);
    if (peek(r, 0) == ':') {
        r->bad |= amount % AMOUNT_ONE != 0;
        mark_given(r, s, CLOCK_UNITS);
        s->nanos += sign * read_clock(r, (int64_t)(amount / AMOUNT_ONE));
    } else if (peek(r, 0) == '-' && ascii_is_digit(peek(r, 1))) {
        r->at++;
        int64_t months = read_number(r);
        r->bad |= amount % AMOUNT_ONE != 0;
        r->out_of_range |= months >= 12;
        mark_given(r, s, MONTH_UNIT);
        s->months += sign * ((amount / AMOUNT_ONE * 12) + months);
    } else {
        bool followed = more(r);
        struct bytes name = read_word(r);
        add_amount(r, s, sign * amount, name.size > 0 ? name : bytes_str(followed ? "d" : "s"));
        s->lacks_unit = name.size == 0 && followed;
    }
}

/* In the SQL standard, a minus at the start applies to all fields unless another has a sign. */
static bool has_common_minus(const struct reader *r)
{
    bool common =
        r->context->settings->interval_style == SQL_INTERVAL_STANDARD && peek(r, 0) == '-';
    for (size_t i = 1; common && r->at + i < r->text.size; i++) {
        common = (peek(r, i) != '-' && peek(r, i) != '+') || ascii_is_digit(peek(r, i - 1));
    }
    return common;
}

struct sql_interval sql_interval_parse(struct sql_context *c, struct bytes text)
{
    struct reader r = {.context = c, .text = text};
    struct span s = {0};
    (void)accept(&r, '@');
    r.bad = !more(&r) || text.size > 256;
    bool negated = has_common_minus(&r) && accept(&r, '-');
    if (!negated && accept(&r, 'p')) {
        read_designated(&r, &s);
    }
    bool ago = false;
    while (more(&r)) {
        if (ascii_is_letter(peek(&r, 0))) {
            r.bad |= !is_in(read_word(&r), " ago ");
            ago = true;
        } else {
            read_quantity(&r, &s);
        }
    }
    r.bad |= s.given == 0;
    if (negated != ago) {
        s = (struct span){.months = -s.months, .days = -s.days, .nanos = -s.nanos};
    }
    r.out_of_range |= s.months != (int32_t)s.months || s.days != (int32_t)s.days;
    return report(&r, SQL_INTERVAL)
               ? sql_interval_make(c, (int64_t)s.months, (int64_t)s.days, s.nanos)
               : (struct sql_interval){0};
}
