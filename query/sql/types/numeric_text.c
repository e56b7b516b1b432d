/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and prints the type numeric. */
#include <math.h>
#include <stdio.h>

#include "base/text/ascii.h"
#include "sql/types/numeric_parts.h"

const struct sql_numeric *sql_numeric_of_real(struct sql_arena *a, double real, int digits)
{
    if (!isfinite(real)) {
        return sql_numeric_special(a, real);
    }
    char text[40];
    (void)snprintf(text, sizeof text, "%.*g", digits, real);
    return sql_numeric_parse(a, bytes_str(text));
}

static bool is_word(struct bytes text, size_t at, const char *word)
{
    return ascii_is_word(bytes_of(text.data + at, text.size - at), word);
}

static bool parse_exponent(struct bytes text, size_t at, int64_t *exponent)
{
    if (at == text.size) {
        return true;
    }
    if ((text.data[at] | 0x20) != 'e' || at + 1 == text.size) {
        return false;
    }
    at++;
    bool negative = text.data[at] == '-';
    at += negative || text.data[at] == '+' ? 1 : 0;
    size_t start = at;
    for (; at < text.size && ascii_is_digit(text.data[at]); at++) {
        if (*exponent < INT32_MAX) {
            *exponent = (*exponent * 10) + (text.data[at] - '0');
        }
    }
    if (negative) {
        *exponent = -*exponent;
    }
    return at == text.size && at > start;
}

const struct sql_numeric *sql_numeric_parse(struct sql_arena *a, struct bytes text)
{
    bool negative = text.size > 0 && text.data[0] == '-';
    size_t at = negative || (text.size > 0 && text.data[0] == '+') ? 1 : 0;
    if (is_word(text, 0, "nan")) {
        return sql_numeric_special(a, NAN);
    }
    if (is_word(text, at, "infinity") || is_word(text, at, "inf")) {
        return sql_numeric_special(a, negative ? -INFINITY : INFINITY);
    }
    struct limbs w;
    w.count = 0;
    int64_t scale = 0;
    int64_t exponent = 0;
    bool point = false;
    bool any = false;
    for (; at < text.size; at++) {
        uint8_t c = text.data[at];
        if (c == '.' && !point) {
            point = true;
            continue;
        }
        if (!ascii_is_digit(c)) {
            break;
        }
        if (w.count > (2 * DIGITS_MAX / LIMB_DIGITS) + 1) {
            return sql_numeric_overflow(a);
        }
        limbs_multiply_add(&w, 10, c - (uint32_t)'0');
        scale += point ? 1 : 0;
        any = true;
    }
    if (!any || !parse_exponent(text, at, &exponent)) {
        sql_fail(a->context, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                 "invalid input syntax for type numeric: \"%.*s\"", (int)text.size,
                 (const char *)text.data);
        return sql_numeric_special(a, NAN);
    }
    scale -= exponent;
    if (scale < -DIGITS_MAX || scale > DIGITS_MAX) {
        return sql_numeric_overflow(a);
    }
    limbs_shift_up(&w, (int32_t)-scale);
    return sql_numeric_of_limbs(a, &w, scale > 0 ? (int32_t)scale : 0, negative);
}

static void print_short(const struct sql_numeric *x, struct buf *out)
{
    char text[SQL_SHORT_SCALE_MAX + sizeof "0."];
    size_t at = sizeof text;
    int32_t scale = sql_short_scale(x);
    uint64_t rest = sql_short_size(x);
    for (int32_t i = 0; i <= scale || rest > 0; i++, rest /= 10) {
        if (i == scale && i > 0) {
            text[--at] = '.';
        }
        text[--at] = (char)('0' + (rest % 10));
    }
    buf_put(out, text + at, sizeof text - at);
}

void sql_numeric_print(const struct sql_numeric *x, struct buf *out)
{
    if (sql_numeric_is_negative(x)) {
        buf_put_u8(out, '-');
    }
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        buf_put_bytes(out, bytes_str(sql_numeric_kind(x) == SQL_NUMERIC_NAN ? "NaN" : "Infinity"));
        return;
    }
    if (sql_numeric_is_short(x)) {
        print_short(x, out);
        return;
    }
    int32_t scale = sql_numeric_scale(x);
    int32_t digits = sql_numeric_magnitude(x) + scale;
    for (int32_t i = digits > scale ? digits - 1 : scale; i >= 0; i--) {
        buf_put_u8(out, (uint8_t)('0' + sql_numeric_digit(x, i)));
        if (i == scale && i > 0) {
            buf_put_u8(out, '.');
        }
    }
}
