/* SPDX-License-Identifier: Apache-2.0 */
/* Prints and parses stored numbers and times without losing a bit, for EXPORT and IMPORT. */
#include "sql/transfer/exact_text.h"

#include <float.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "base/text/calendar.h"
#include "base/text/digits.h"
#include "csv/value_text.h"
#include "proto/number_text.h"
#include "sql/types/sql_time.h"

#define DOUBLE_NAN UINT64_C(0x7ff8000000000000)
#define FLOAT_NAN UINT64_C(0x7fc00000)
#define NAN_PREFIX "NaN(0x"

enum { DAY_OF_YEAR_1 = -719162, DAY_OF_YEAR_10000 = 2932897 };

static const char *const time_units[] = {"ms", "us", "ns"};

static size_t put_text(const char *text, uint8_t *out)
{
    struct bytes bytes = bytes_str(text);
    memcpy(out, bytes.data, bytes.size);
    return bytes.size;
}

static double real_of(enum value_type type, uint64_t word)
{
    double real = 0;
    word = value_widen(type, VALUE_DOUBLE, word);
    memcpy(&real, &word, sizeof real);
    return real;
}

/* Rounding a decimal to a double and then to a float gives the nearest float, unless the double
 * lies exactly between two floats. */
static bool narrows_safely(double real)
{
    uint64_t bits = 0;
    memcpy(&bits, &real, sizeof bits);
    return (bits & 0x1fffffff) != 0x10000000 && fabs(real) >= FLT_MIN && fabs(real) <= FLT_MAX;
}

static size_t print_real(enum value_type type, uint64_t word, uint8_t *out)
{
    bool narrow = type == VALUE_FLOAT;
    double real = real_of(type, word);
    if (isnan(real) && word != (narrow ? FLOAT_NAN : DOUBLE_NAN)) {
        return (size_t)snprintf((char *)out, EXACT_TEXT_SIZE, NAN_PREFIX "%" PRIx64 ")", word);
    }
    return digits_of_real(real, narrow, DIGITS_EXPORT, out);
}

static void set_date(struct exact_printer *p, int64_t day)
{
    struct calendar_date date = calendar_date_of(day);
    put_text("0000-00-00 ", p->date);
    digits_put_fixed(p->date, (uint64_t)date.year, 4);
    digits_put_fixed(p->date + 5, date.month, 2);
    digits_put_fixed(p->date + 8, date.day, 2);
    p->day = day;
}

/* Prints a time as 2024-01-02 03:04:05.678+00:00. Inlined, so that the divisors are constants. */
static inline size_t print_time(struct exact_printer *p, int64_t time, uint32_t precision,
                                int64_t per_second, uint8_t *out)
{
    int64_t per_day = per_second * CALENDAR_DAY_S;
    int64_t rest = time % per_day;
    int64_t day = (time / per_day) - (rest < 0 ? 1 : 0);
    if (day < DAY_OF_YEAR_1 || day >= DAY_OF_YEAR_10000 || time < -SQL_TIME_EXACT ||
        time > SQL_TIME_EXACT) {
        size_t size = digits_of_integer(time, out);
        return size + put_text(time_units[(precision / 3) - 1], out + size);
    }
    if (day != p->day || p->date[0] == 0) {
        set_date(p, day);
    }
    rest += rest < 0 ? per_day : 0;
    uint32_t second = (uint32_t)(rest / per_second);
    memcpy(out, p->date, EXACT_DATE_SIZE);
    uint8_t *clock = out + EXACT_DATE_SIZE;
    size_t size = put_text("00:00:00.", clock);
    digits_put_fixed(clock, second / 3600, 2);
    digits_put_fixed(clock + 3, second / 60 % 60, 2);
    digits_put_fixed(clock + 6, second % 60, 2);
    digits_put_fixed(clock + size, (uint32_t)(rest % per_second), precision);
    size += precision;
    return EXACT_DATE_SIZE + size + put_text("+00:00", clock + size);
}

size_t exact_text_print(struct exact_printer *p, enum value_type type, uint64_t word,
                        uint8_t out[EXACT_TEXT_SIZE])
{
    if (value_is_real(type)) {
        return print_real(type, word, out);
    }
    if (type == VALUE_TIMESTAMP) {
        if (p->precision == 3) {
            return print_time(p, (int64_t)word, 3, 1000, out);
        }
        return p->precision == 6 ? print_time(p, (int64_t)word, 6, 1000000, out)
                                 : print_time(p, (int64_t)word, 9, 1000000000, out);
    }
    if (type == VALUE_BOOL) {
        return word != 0 ? put_text("true", out) : put_text("false", out);
    }
    return value_is_unsigned(type) ? digits_of_unsigned(word, out)
                                   : digits_of_integer((int64_t)word, out);
}

static bool read_nan(enum value_type type, struct bytes text, uint64_t *word)
{
    size_t start = strlen(NAN_PREFIX);
    return text.size > start && memcmp(text.data, NAN_PREFIX, start) == 0 &&
           value_text_hex64(bytes_of(text.data + start, text.size - start - 1), word) &&
           value_word_is_valid(type, *word) && isnan(real_of(type, *word));
}

static bool read_float(struct bytes text, uint64_t *word)
{
    struct number n = number_read(text);
    double real = real_of(VALUE_DOUBLE, n.word);
    if (n.type != NUMBER_FLOAT || n.size != text.size || !narrows_safely(real)) {
        return false;
    }
    float narrow = (float)real;
    uint32_t bits = 0;
    memcpy(&bits, &narrow, sizeof bits);
    *word = bits;
    return true;
}

/* Parses a time such as 1700000000000ms. It must convert to the table's unit exactly. */
static bool read_counted_time(uint32_t precision, struct bytes text, uint64_t *word)
{
    int64_t count = 0;
    uint32_t unit = 0;
    if (text.size < 3 || !value_text_int64(bytes_of(text.data, text.size - 2), &count)) {
        return false;
    }
    while (unit < 3 && memcmp(text.data + text.size - 2, time_units[unit], 2) != 0) {
        unit++;
    }
    bool exact = unit < 3;
    for (uint32_t digits = 3 * (unit + 1); digits < precision; digits += 3) {
        exact &= !__builtin_mul_overflow(count, 1000, &count);
    }
    for (uint32_t digits = 3 * (unit + 1); digits > precision; digits -= 3) {
        exact &= count % 1000 == 0;
        count /= 1000;
    }
    *word = (uint64_t)count;
    return exact;
}

bool exact_text_read(enum value_type type, uint32_t precision, struct bytes text, uint64_t *word)
{
    uint8_t last = text.size > 0 ? text.data[text.size - 1] : 0;
    if (last == ')') {
        return value_is_real(type) && read_nan(type, text, word);
    }
    if (type == VALUE_TIMESTAMP) {
        return last == 's' && read_counted_time(precision, text, word);
    }
    return last != 0 && ((type == VALUE_FLOAT && read_float(text, word)) ||
                         (value_is_unsigned(type) && value_text_uint64(text, word) &&
                          value_word_is_valid(type, *word)));
}
