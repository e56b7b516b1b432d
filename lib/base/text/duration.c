/* SPDX-License-Identifier: Apache-2.0 */
/* The table of time units, and a parser that sums nanoseconds and rounds to milliseconds. */
#include "base/text/duration.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/extended.h"
#include "base/text/ascii.h"

__extension__ typedef unsigned __int128 wide;

#define MS UINT64_C(1000000)
#define DAY (86400000 * MS)

enum { NUMBER_SIZE_MAX = 127, MINUTES = 2, MILLISECONDS = 4 };

/* A number below 2^UNDERFLOW_POWER is 0. An exponent beyond EXPONENT_MAX changes no result. */
enum { UNDERFLOW_POWER = -16446, EXPONENT_MAX = 20000 };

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

/* Returns the magnitude of a finite number that strtod() has accepted. The result of strtod() itself
 * cannot hold every integer of 64 bits. */
static struct extended read_magnitude(const char *text)
{
    const char *x = strpbrk(text, "xX");
    int base = x != NULL ? 16 : 10;
    const char *p = x != NULL ? x + 1 : text + strcspn(text, ".0123456789");
    const char *end = p + strcspn(p, x != NULL ? "pP" : "eE");
    extended_integer digits = 0;
    int32_t places = 0; /* the text before the exponent is digits * base^places */
    for (bool is_fraction = false; p < end; p++) {
        if (*p == '.') {
            is_fraction = true;
            continue;
        }
        if (digits < (extended_integer)1 << 120) {
            digits = (digits * base) + strtol((char[]){*p, '\0'}, NULL, base);
        } else {
            places++;
        }
        places -= is_fraction ? 1 : 0;
    }
    if (digits == 0) {
        return (struct extended){0};
    }
    for (; digits % base == 0; digits /= base) {
        places++;
    }
    double written = *end != '\0' ? strtod(end + 1, NULL) : 0;
    int32_t exponent = (int32_t)fmax(-EXPONENT_MAX, fmin(written, EXPONENT_MAX));
    struct extended number = extended_of_integer(digits);
    if (x == NULL) {
        return extended_scale(number, places + exponent);
    }
    number.exponent += (4 * places) + exponent;
    return number;
}

/* Consumes a number from 0 to UINT64_MAX in any form of strtod(), as in PostgreSQL. */
static bool take_number(struct cursor *in, struct extended *number)
{
    char copy[NUMBER_SIZE_MAX + 1] = "";
    char *end = NULL;
    memcpy(copy, in->data, in->size < NUMBER_SIZE_MAX ? in->size : NUMBER_SIZE_MAX);
    double rough = strtod(copy, &end);
    (void)cursor_take(in, (size_t)(end - copy));
    skip_spaces(in);
    if (end == copy || !isfinite(rough)) {
        return false;
    }
    *end = '\0';
    *number = read_magnitude(copy);
    if (number->exponent + 64 <= UNDERFLOW_POWER) {
        *number = (struct extended){0};
    }
    return number->significand == 0 || (!signbit(rough) && number->exponent <= 0);
}

/* Returns number * ns, rounded. The integer part of the number is multiplied exactly. */
static wide multiply(struct extended number, uint64_t ns)
{
    extended_integer whole = 0;
    extended_integer rest = 0;
    bool fits = extended_to_integer(number, EXTENDED_TOWARD_ZERO, &whole);
    CHECK(fits);
    struct extended fraction = extended_add(number, extended_of_integer(-whole));
    fits = extended_to_integer(extended_multiply(fraction, extended_of_integer(ns)),
                               EXTENDED_TIES_AWAY, &rest);
    CHECK(fits);
    return (wide)((whole * ns) + rest);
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
        struct extended number = {0};
        if (in.size == 0 || !take_number(&in, &number)) {
            return false;
        }
        uint64_t ns = take_unit(&in, rules.capital_m);
        bool more = in.size > 0 && ascii_is_digit(in.data[0]);
        if (ns == 0 && (!first || more || (rules.bare_unit == NULL && number.significand > 0))) {
            return false;
        }
        if (ns == 0 && number.significand > 0) {
            ns = unit_ns(bytes_str(rules.bare_unit));
        }
        sum += multiply(number, ns);
        /* Stay above 0, which often means "no limit". */
        sum += sum == 0 && number.significand > 0 ? 1 : 0;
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
    struct extended number = {0};
    while (in.size > 0 && take_number(&in, &number)) {
        if (take_unit(&in, false) == 0 && take_unit(&in, true) != 0 && number.significand > 0) {
            char shown[SHOWN_MAX];
            (void)snprintf(shown, sizeof shown, "%.10g", extended_to_double(number));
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
