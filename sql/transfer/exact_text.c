/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/transfer/exact_text.h"

#include <float.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "csv/value_text.h"
#include "proto/number_text.h"
#include "sql/types/sql_digits.h"
#include "sql/types/sql_time.h"

#define DOUBLE_NAN UINT64_C(0x7ff8000000000000)
#define FLOAT_NAN UINT64_C(0x7fc00000)
#define NAN_PREFIX "NaN(0x"

enum { DAY_OF_YEAR_1 = -719162, DAY_OF_YEAR_10000 = 2932897, DAY_SECONDS = 86400 };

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

/* Tries 6 to 9 digits. Returns 0 for a float that needs an exponent. */
static size_t print_plain_float(double real, uint8_t *out)
{
    double size = fabs(real);
    double scale = 1;
    if (size < 1e-4 || size >= 1e9) {
        return size == 0 ? sql_digits_of_real(real, out) : 0;
    }
    while (size * scale < 1e5) {
        scale *= 10;
    }
    for (int digits = FLT_DIG; digits <= FLT_DECIMAL_DIG; digits++) {
        double decimal = (double)(uint64_t)((size * scale) + 0.5) / scale;
        if ((float)decimal == (float)size && narrows_safely(decimal)) {
            return sql_digits_of_real(copysign(decimal, real), out);
        }
        scale *= 10;
    }
    return 0;
}

static size_t print_real(enum value_type type, uint64_t word, uint8_t *out)
{
    bool narrow = type == VALUE_FLOAT;
    double real = real_of(type, word);
    if (isnan(real)) {
        return word == (narrow ? FLOAT_NAN : DOUBLE_NAN)
                   ? put_text("NaN", out)
                   : (size_t)snprintf((char *)out, EXACT_TEXT_SIZE, NAN_PREFIX "%" PRIx64 ")",
                                      word);
    }
    if (isinf(real)) {
        return put_text(real < 0 ? "-Infinity" : "Infinity", out);
    }
    size_t size = narrow ? print_plain_float(real, out) : sql_digits_of_real(real, out);
    if (size > 0) {
        return size;
    }
    char *text = (char *)out;
    return strlen(narrow ? number_print_float((float)real, text) : number_print_double(real, text));
}

static inline void put_digits(uint8_t *out, uint32_t number, uint32_t count)
{
    for (; count > 0; number /= 10) {
        out[--count] = (uint8_t)('0' + (number % 10));
    }
}

static void set_date(struct exact_printer *p, int64_t day)
{
    struct sql_civil civil = sql_civil_of((sql_wide)day * SQL_DAY);
    put_text("0000-00-00 ", p->date);
    put_digits(p->date, (uint32_t)civil.year, 4);
    put_digits(p->date + 5, (uint32_t)civil.month, 2);
    put_digits(p->date + 8, (uint32_t)civil.day, 2);
    p->day = day;
}

/* 2024-01-02 03:04:05.678+00:00. Inlined, so that the divisors are constants. */
static inline size_t print_time(struct exact_printer *p, int64_t time, uint32_t precision,
                                int64_t per_second, uint8_t *out)
{
    int64_t per_day = per_second * DAY_SECONDS;
    int64_t rest = time % per_day;
    int64_t day = (time / per_day) - (rest < 0 ? 1 : 0);
    if (day < DAY_OF_YEAR_1 || day >= DAY_OF_YEAR_10000 || time < -SQL_TIME_EXACT ||
        time > SQL_TIME_EXACT) {
        size_t size = sql_digits_of_integer(time, out);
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
    put_digits(clock, second / 3600, 2);
    put_digits(clock + 3, second / 60 % 60, 2);
    put_digits(clock + 6, second % 60, 2);
    put_digits(clock + size, (uint32_t)(rest % per_second), precision);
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
    if (value_is_unsigned(type) && word > INT64_MAX) {
        size_t size = sql_digits_of_integer((int64_t)(word / 10), out);
        out[size] = (uint8_t)('0' + (word % 10));
        return size + 1;
    }
    return sql_digits_of_integer((int64_t)word, out);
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

/* A time in another unit than the table's must convert without a rest. */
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
