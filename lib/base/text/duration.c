/* SPDX-License-Identifier: Apache-2.0 */
/* The table of time units, and a parser that sums nanoseconds and rounds to milliseconds. */
#include "base/text/duration.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/text/ascii.h"

__extension__ typedef unsigned __int128 wide;

#define MS UINT64_C(1000000)
#define DAY (86400000 * MS)

enum { NUMBER_SIZE_MAX = 127, MINUTES = 2, MILLISECONDS = 4 };

/* Printing uses only the entries up to MILLISECONDS. */
static const struct {
    const char *name;
    const char *word; /* the plural is accepted too */
    uint64_t ns;
} units[] = {
    {"d", "day", DAY},
    {"h", "hour", 3600000 * MS},
    [MINUTES] = {"m", "minute", 60000 * MS},
    {"s", "second", 1000 * MS},
    [MILLISECONDS] = {"ms", "millisecond", MS},
    {"min", "minute", 60000 * MS},
    {"w", "week", 7 * DAY},
    {"mon", "month", 30 * DAY},
    {"y", "year", 365 * DAY},
    {"us", "microsecond", 1000},
    {"u", "microsecond", 1000},
    {"\xc2\xb5", "\xc2\xb5", 1000},
    {"ns", "nanosecond", 1},
};

/* Returns 0 for an unknown unit. */
static uint64_t unit_ns(struct bytes name)
{
    bool plural = name.size > 1 && ascii_lower(name.data[name.size - 1]) == 's';
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (ascii_is_word(name, units[i].name) ||
            ascii_is_word(bytes_of(name.data, name.size - (plural ? 1 : 0)), units[i].word)) {
            return units[i].ns;
        }
    }
    return 0;
}

static void skip_spaces(struct cursor *in)
{
    while (in->size > 0 && ascii_is_space(in->data[0])) {
        (void)cursor_u8(in);
    }
}

/* Any form of strtod(), as in PostgreSQL. A long double holds every integer of 64 bits. */
static bool take_number(struct cursor *in, long double *number)
{
    char copy[NUMBER_SIZE_MAX + 1] = "";
    char *end = NULL;
    memcpy(copy, in->data, in->size < NUMBER_SIZE_MAX ? in->size : NUMBER_SIZE_MAX);
    *number = strtold(copy, &end);
    (void)cursor_take(in, (size_t)(end - copy));
    skip_spaces(in);
    return end > copy && *number >= 0 && *number <= (long double)UINT64_MAX;
}

/* Consumes a unit and returns its nanoseconds. Returns 0 if no valid unit follows. */
static uint64_t take_unit(struct cursor *in, bool capital_m)
{
    size_t size = 0;
    while (size < in->size && (ascii_is_letter(in->data[size]) || in->data[size] >= 0x80)) {
        size++;
    }
    bool refused = size == 0 || (size == 1 && in->data[0] == 'M' && !capital_m);
    uint64_t ns = refused ? 0 : unit_ns(bytes_of(in->data, size));
    (void)cursor_take(in, ns > 0 ? size : 0);
    skip_spaces(in);
    return ns;
}

bool duration_take(struct bytes *text, struct duration_rules rules, uint64_t *ms)
{
    struct cursor in = cursor_of(*text);
    wide sum = 0;
    wide total_ms = 0;
    do {
        bool first = in.size == text->size;
        long double number = 0;
        if (in.size == 0 || !take_number(&in, &number)) {
            return false;
        }
        uint64_t ns = take_unit(&in, rules.capital_m);
        bool more = in.size > 0 && ascii_is_digit(in.data[0]);
        if (ns == 0 && (!first || more || (rules.bare_unit == NULL && number > 0))) {
            return false;
        }
        if (ns == 0 && number > 0) {
            ns = unit_ns(bytes_str(rules.bare_unit));
        }
        uint64_t whole = (uint64_t)number;
        sum += ((wide)whole * ns) + (uint64_t)llroundl((number - whole) * ns);
        sum += sum == 0 && number > 0 ? 1 : 0; /* stay above 0, which often means "no limit" */
        total_ms = (sum + (rules.nearest ? MS / 2 : MS - 1)) / MS;
        if (total_ms > rules.ms_max) {
            return false;
        }
    } while (in.size > 0 && ascii_is_digit(in.data[0]));
    *ms = (uint64_t)total_ms;
    *text = bytes_of(in.data, in.size);
    return true;
}

bool duration_parse(const char *text, struct duration_rules rules, uint64_t *ms)
{
    struct bytes rest = bytes_str(text);
    uint64_t taken = 0;
    bool good = duration_take(&rest, rules, &taken) && rest.size == 0;
    if (good) {
        *ms = taken;
    }
    return good;
}

bool duration_warn_of_capital_m(struct bytes text, char warning[DURATION_WARNING_SIZE])
{
    enum { SHOWN_MAX = 20 };
    const struct duration_rules rules = {.ms_max = UINT64_MAX, .capital_m = true};
    struct bytes rest = text;
    uint64_t ms = 0;
    if (!duration_take(&rest, rules, &ms) || rest.size > 0) {
        return false;
    }
    struct cursor in = cursor_of(text);
    long double number = 0;
    while (in.size > 0 && take_number(&in, &number)) {
        if (take_unit(&in, false) == 0 && take_unit(&in, true) != 0 && number > 0) {
            char shown[SHOWN_MAX];
            (void)snprintf(shown, sizeof shown, "%.10Lg", number);
            (void)snprintf(warning, DURATION_WARNING_SIZE,
                           "%sM means minutes, not months. Write %smon for months, or %smin for "
                           "minutes",
                           shown, shown, shown);
            return true;
        }
    }
    return false;
}

static const char *print(uint64_t ms, bool postgres, char dst[DURATION_TEXT_SIZE])
{
    size_t i = ms > 0 ? 0 : MILLISECONDS;
    while (ms % (units[i].ns / MS) != 0) {
        i++;
    }
    const char *name = postgres && i == MINUTES ? "min" : units[i].name;
    (void)snprintf(dst, DURATION_TEXT_SIZE, "%" PRIu64 "%s", ms / (units[i].ns / MS),
                   postgres && ms == 0 ? "" : name);
    return dst;
}

const char *duration_print(uint64_t ms, char dst[DURATION_TEXT_SIZE])
{
    return print(ms, false, dst);
}

const char *duration_print_postgres(uint64_t ms, char dst[DURATION_TEXT_SIZE])
{
    return print(ms, true, dst);
}
