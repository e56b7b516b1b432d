/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/types/sql_numeric.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "sql/core/sql_guard.h"

enum {
    BASE = SQL_NUMERIC_BASE,
    LIMB_DIGITS = 9,
    DIGITS_MAX = SQL_LIMIT_NUMERIC_DIGITS,
    /* A product or a scaled dividend has at most four times the digits of one side. */
    WORK_LIMBS = (4 * DIGITS_MAX / LIMB_DIGITS) + 8,
    QUOTIENT_DIGITS_MIN = 16,
    HASH_FACTOR = 1000000007,
    WIDE_DIGITS = 38, /* that a sql_wide holds */
};

/* A natural number under computation. */
struct work {
    uint32_t count;
    uint32_t limbs[WORK_LIMBS];
};

static const uint32_t powers[] = {1,      10,      100,      1000,      10000,
                                  100000, 1000000, 10000000, 100000000, BASE};

const int64_t sql_powers_of_ten[SQL_POWER_COUNT] = {1,
                                                    10,
                                                    100,
                                                    1000,
                                                    10000,
                                                    100000,
                                                    1000000,
                                                    10000000,
                                                    100000000,
                                                    1000000000,
                                                    10000000000,
                                                    100000000000,
                                                    1000000000000,
                                                    10000000000000,
                                                    100000000000000,
                                                    1000000000000000,
                                                    10000000000000000,
                                                    100000000000000000,
                                                    1000000000000000000};

/* --- the two forms --- */

static uint64_t short_size(const struct sql_numeric *x)
{
    int64_t coefficient = sql_short_coefficient(x);
    return (uint64_t)(coefficient < 0 ? -coefficient : coefficient);
}

enum sql_numeric_kind sql_numeric_kind(const struct sql_numeric *x)
{
    return sql_numeric_is_short(x) ? SQL_NUMERIC_FINITE : sql_long_numeric(x)->kind;
}

bool sql_numeric_is_negative(const struct sql_numeric *x)
{
    return sql_numeric_is_short(x) ? sql_short_coefficient(x) < 0 : sql_long_numeric(x)->negative;
}

int32_t sql_numeric_scale(const struct sql_numeric *x)
{
    return sql_numeric_is_short(x) ? sql_short_scale(x) : sql_long_numeric(x)->scale;
}

uint32_t sql_numeric_limb_count(const struct sql_numeric *x)
{
    if (!sql_numeric_is_short(x)) {
        return sql_long_numeric(x)->count;
    }
    return (uint32_t)(short_size(x) > 0) + (uint32_t)(short_size(x) >= BASE);
}

uint32_t sql_numeric_limb(const struct sql_numeric *x, uint32_t index)
{
    if (!sql_numeric_is_short(x)) {
        return sql_long_numeric(x)->limbs[index];
    }
    return (uint32_t)(index == 0 ? short_size(x) % BASE : short_size(x) / BASE);
}

/* --- natural numbers --- */

static void trim(struct work *w)
{
    while (w->count > 0 && w->limbs[w->count - 1] == 0) {
        w->count--;
    }
}

static void multiply_add(struct work *w, uint32_t factor, uint32_t addend)
{
    uint64_t carry = addend;
    for (uint32_t i = 0; i < w->count; i++) {
        carry += (uint64_t)w->limbs[i] * factor;
        w->limbs[i] = (uint32_t)(carry % BASE);
        carry /= BASE;
    }
    if (carry > 0) {
        CHECK(w->count < WORK_LIMBS);
        w->limbs[w->count++] = (uint32_t)carry;
    }
}

static uint32_t divide_small(struct work *w, uint32_t divisor)
{
    uint64_t rest = 0;
    for (uint32_t i = w->count; i-- > 0;) {
        rest = (rest * BASE) + w->limbs[i];
        w->limbs[i] = (uint32_t)(rest / divisor);
        rest %= divisor;
    }
    trim(w);
    return (uint32_t)rest;
}

static void shift_up(struct work *w, int32_t digits)
{
    for (; digits > 0; digits -= LIMB_DIGITS) {
        multiply_add(w, powers[digits < LIMB_DIGITS ? digits : LIMB_DIGITS], 0);
    }
}

/* Drops the last 'digits' digits, of which there is at least one. */
static void shift_down(struct work *w, int32_t digits, enum sql_rounding rounding, bool negative)
{
    bool inexact = false;
    for (digits--; digits > 0; digits -= LIMB_DIGITS) {
        inexact |= divide_small(w, powers[digits < LIMB_DIGITS ? digits : LIMB_DIGITS]) != 0;
    }
    uint32_t first_dropped = divide_small(w, 10);
    inexact |= first_dropped != 0;
    bool outward = rounding == (negative ? SQL_ROUND_FLOOR : SQL_ROUND_CEILING);
    if ((rounding == SQL_ROUND_HALF_AWAY && first_dropped >= 5) || (outward && inexact)) {
        multiply_add(w, 1, 1);
    }
}

static void load(struct work *w, const struct sql_numeric *x, int32_t scale)
{
    w->count = sql_numeric_limb_count(x);
    if (sql_numeric_is_short(x)) {
        w->limbs[0] = sql_numeric_limb(x, 0);
        w->limbs[1] = sql_numeric_limb(x, 1);
    } else {
        memcpy(w->limbs, sql_long_numeric(x)->limbs, w->count * sizeof *w->limbs);
    }
    shift_up(w, scale - sql_numeric_scale(x));
}

/* Of 'count' limbs, at least one, of which 'top' is the most significant. */
static int32_t digit_count(uint32_t top, uint32_t count)
{
    int32_t digits = 1;
    while (digits < LIMB_DIGITS && top >= powers[digits]) {
        digits++;
    }
    return digits + ((int32_t)(count - 1) * LIMB_DIGITS);
}

static const struct sql_numeric *special(struct sql_arena *a, double real)
{
    struct sql_long_numeric *x = sql_new(a, 1, sizeof *x);
    if (!isfinite(real)) {
        x->kind = isnan(real) ? SQL_NUMERIC_NAN : SQL_NUMERIC_INFINITE;
        x->negative = real < 0;
    }
    return (const void *)x;
}

static const struct sql_numeric *overflow(struct sql_arena *a)
{
    sql_fail(a->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
             "value overflows numeric format: at most %d digits are supported", DIGITS_MAX);
    return special(a, NAN);
}

static const struct sql_numeric *store(struct sql_arena *a, struct work *w, int32_t scale,
                                       bool negative)
{
    sql_charge((size_t)w->count * w->count); /* as of the product or quotient that it may be */
    if (scale > DIGITS_MAX) {
        shift_down(w, scale - DIGITS_MAX, SQL_ROUND_HALF_AWAY, negative);
        scale = DIGITS_MAX;
    }
    if (w->count > 0 && digit_count(w->limbs[w->count - 1], w->count) - scale > DIGITS_MAX) {
        return overflow(a);
    }
    if (w->count <= 2) {
        int64_t size =
            (w->count > 0 ? w->limbs[0] : 0) + (w->count > 1 ? (int64_t)w->limbs[1] * BASE : 0);
        const struct sql_numeric *x = sql_short_numeric(negative ? -size : size, scale);
        if (x != NULL) {
            return x;
        }
    }
    struct sql_long_numeric *x = sql_take(a, sizeof *x + (w->count * sizeof *x->limbs));
    x->kind = SQL_NUMERIC_FINITE;
    x->negative = negative && w->count > 0;
    x->scale = scale;
    x->count = w->count;
    memcpy(x->limbs, w->limbs, w->count * sizeof *x->limbs);
    return (const void *)x;
}

static int compare_works(const struct work *x, const struct work *y)
{
    if (x->count != y->count) {
        return x->count < y->count ? -1 : 1;
    }
    for (uint32_t i = x->count; i-- > 0;) {
        if (x->limbs[i] != y->limbs[i]) {
            return x->limbs[i] < y->limbs[i] ? -1 : 1;
        }
    }
    return 0;
}

/* Adds sign * y to x. The result must not be negative. */
static void add_work(struct work *x, const struct work *y, int64_t sign)
{
    int64_t carry = 0;
    uint32_t count = (x->count > y->count ? x->count : y->count) + 1;
    for (uint32_t i = 0; i < count; i++) {
        int64_t sum =
            carry + (i < x->count ? x->limbs[i] : 0) + (i < y->count ? sign * y->limbs[i] : 0);
        carry = sum < 0 ? -1 : sum / BASE;
        x->limbs[i] = (uint32_t)(sum - (carry * BASE));
    }
    x->count = count;
    trim(x);
}

/* The three leading limbs from position 'top' down, as an approximation. */
static double leading(const struct work *w, uint32_t top)
{
    double value = 0;
    for (uint32_t i = 0; i < 4; i++) {
        value = (value * (double)BASE) + (i <= top && top - i < w->count ? w->limbs[top - i] : 0);
    }
    return value;
}

/* Long division. x becomes the quotient. */
static void divide_work(struct work *x, const struct work *y, struct work *rest)
{
    rest->count = 0;
    if (y->count == 1) {
        multiply_add(rest, 1, divide_small(x, y->limbs[0]));
        return;
    }
    for (uint32_t i = x->count; i-- > 0;) {
        multiply_add(rest, BASE, x->limbs[i]);
        /* The estimate is never too large, and at most two too small. */
        double estimate = (leading(rest, y->count) / leading(y, y->count)) - 1;
        uint32_t digit = estimate > 0 ? (uint32_t)estimate : 0;
        struct work product;
        product.count = digit > 0 ? y->count : 0;
        memcpy(product.limbs, y->limbs, product.count * sizeof *y->limbs);
        multiply_add(&product, digit, 0);
        add_work(rest, &product, -1);
        for (; compare_works(rest, y) >= 0; digit++) {
            add_work(rest, y, -1);
        }
        x->limbs[i] = digit;
    }
    trim(x);
}

const struct sql_numeric *sql_numeric_of(struct sql_arena *a, sql_wide coefficient, int32_t scale)
{
    const struct sql_numeric *x =
        coefficient == (int64_t)coefficient ? sql_short_numeric((int64_t)coefficient, scale) : NULL;
    if (x != NULL) {
        return x;
    }
    struct work w;
    w.count = 0;
    sql_wide rest = coefficient < 0 ? -coefficient : coefficient;
    for (; rest > UINT64_MAX; rest /= BASE) {
        w.limbs[w.count++] = (uint32_t)(rest % BASE);
    }
    for (uint64_t low = (uint64_t)rest; low > 0; low /= BASE) {
        w.limbs[w.count++] = (uint32_t)(low % BASE);
    }
    return store(a, &w, scale, coefficient < 0);
}

const struct sql_numeric *sql_numeric_of_real(struct sql_arena *a, double real, int digits)
{
    if (!isfinite(real)) {
        return special(a, real);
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
        return special(a, NAN);
    }
    if (is_word(text, at, "infinity") || is_word(text, at, "inf")) {
        return special(a, negative ? -INFINITY : INFINITY);
    }
    struct work w;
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
            return overflow(a);
        }
        multiply_add(&w, 10, c - (uint32_t)'0');
        scale += point ? 1 : 0;
        any = true;
    }
    if (!any || !parse_exponent(text, at, &exponent)) {
        sql_fail(a->context, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                 "invalid input syntax for type numeric: \"%.*s\"", (int)text.size,
                 (const char *)text.data);
        return special(a, NAN);
    }
    scale -= exponent;
    if (scale < -DIGITS_MAX || scale > DIGITS_MAX) {
        return overflow(a);
    }
    shift_up(&w, (int32_t)-scale);
    return store(a, &w, scale > 0 ? (int32_t)scale : 0, negative);
}

const struct sql_numeric *sql_numeric_copy(struct sql_arena *a, const struct sql_numeric *x)
{
    size_t size = sql_numeric_size(x);
    return size == 0 ? x : memcpy(sql_take(a, size), x, size);
}

/* The digit of the coefficient that counts 10^position. */
static uint32_t digit_at(const struct sql_numeric *x, int32_t position)
{
    if (position < 0 || (uint32_t)position / LIMB_DIGITS >= sql_numeric_limb_count(x)) {
        return 0;
    }
    return sql_numeric_limb(x, (uint32_t)position / LIMB_DIGITS) / powers[position % LIMB_DIGITS] %
           10;
}

int32_t sql_numeric_magnitude(const struct sql_numeric *x)
{
    if (sql_numeric_is_short(x)) { /* 1233 / 4096 is just below the logarithm of 2 */
        int32_t digits = (64 - __builtin_clzll(short_size(x) | 1)) * 1233 / 4096;
        return digits + ((int64_t)short_size(x) >= sql_powers_of_ten[digits]) - sql_short_scale(x);
    }
    uint32_t count = sql_numeric_limb_count(x);
    return (count > 0 ? digit_count(sql_numeric_limb(x, count - 1), count) : 0) -
           sql_numeric_scale(x);
}

int32_t sql_numeric_least_scale(const struct sql_numeric *x)
{
    int32_t zeros = 0;
    while (zeros < sql_numeric_scale(x) && digit_at(x, zeros) == 0) {
        zeros++;
    }
    return sql_numeric_scale(x) - zeros;
}

static void print_short(const struct sql_numeric *x, struct buf *out)
{
    char text[SQL_SHORT_SCALE_MAX + sizeof "0."];
    size_t at = sizeof text;
    int32_t scale = sql_short_scale(x);
    uint64_t rest = short_size(x);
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
        buf_put_u8(out, (uint8_t)('0' + digit_at(x, i)));
        if (i == scale && i > 0) {
            buf_put_u8(out, '.');
        }
    }
}

/* The number if it is not finite, else its sign. IEEE arithmetic on these gives the result of an
 * operation with an operand that is not finite. */
static double stand_in(const struct sql_numeric *x)
{
    static const double values[] = {
        [SQL_NUMERIC_FINITE] = 1, [SQL_NUMERIC_INFINITE] = INFINITY, [SQL_NUMERIC_NAN] = NAN};
    if (sql_numeric_kind(x) == SQL_NUMERIC_FINITE && sql_numeric_limb_count(x) == 0) {
        return 0;
    }
    return sql_numeric_is_negative(x) ? -values[sql_numeric_kind(x)] : values[sql_numeric_kind(x)];
}

static bool both_finite(const struct sql_numeric *x, const struct sql_numeric *y)
{
    return sql_numeric_kind(x) == SQL_NUMERIC_FINITE && sql_numeric_kind(y) == SQL_NUMERIC_FINITE;
}

double sql_numeric_real(const struct sql_numeric *x)
{
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE || sql_numeric_limb_count(x) == 0) {
        return stand_in(x);
    }
    uint64_t low = sql_numeric_limb(x, 0) +
                   (sql_numeric_limb_count(x) > 1 ? (uint64_t)sql_numeric_limb(x, 1) * BASE : 0);
    if (sql_numeric_limb_count(x) <= 2 && low < UINT64_C(1) << 53 &&
        sql_numeric_scale(x) <= LIMB_DIGITS) {
        return stand_in(x) * (double)low / powers[sql_numeric_scale(x)];
    }
    struct buf text = {0};
    sql_numeric_print(x, &text);
    buf_put_u8(&text, 0);
    double real = strtod((const char *)text.data, NULL);
    buf_deinit(&text);
    return real;
}

bool sql_numeric_integer(const struct sql_numeric *x, int64_t *out)
{
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE || sql_numeric_magnitude(x) > 19) {
        return false;
    }
    struct work w;
    load(&w, x, sql_numeric_scale(x));
    if (sql_numeric_scale(x) > 0) {
        shift_down(&w, sql_numeric_scale(x), SQL_ROUND_HALF_AWAY, sql_numeric_is_negative(x));
    }
    sql_wide value = 0;
    for (uint32_t i = w.count; i-- > 0;) {
        value = (value * BASE) + w.limbs[i];
    }
    if (sql_numeric_is_negative(x)) {
        value = -value;
    }
    *out = (int64_t)value;
    return value >= INT64_MIN && value <= INT64_MAX;
}

static int32_t common_scale(const struct sql_numeric *x, const struct sql_numeric *y)
{
    return sql_numeric_scale(x) > sql_numeric_scale(y) ? sql_numeric_scale(x)
                                                       : sql_numeric_scale(y);
}

int sql_numeric_compare(const struct sql_numeric *x, const struct sql_numeric *y)
{
    int64_t a = 0;
    int64_t b = 0;
    if (sql_short_align(x, y, &a, &b) >= 0) {
        return (a > b) - (a < b);
    }
    if (sql_numeric_kind(x) == SQL_NUMERIC_NAN || sql_numeric_kind(y) == SQL_NUMERIC_NAN) {
        return (sql_numeric_kind(x) == SQL_NUMERIC_NAN) - (sql_numeric_kind(y) == SQL_NUMERIC_NAN);
    }
    if (!both_finite(x, y) || sql_numeric_is_negative(x) != sql_numeric_is_negative(y)) {
        return (stand_in(x) > stand_in(y)) - (stand_in(x) < stand_in(y));
    }
    struct work v;
    struct work w;
    load(&v, x, common_scale(x, y));
    load(&w, y, common_scale(x, y));
    return sql_numeric_is_negative(x) ? compare_works(&w, &v) : compare_works(&v, &w);
}

uint64_t sql_numeric_hash(const struct sql_numeric *x)
{
    /* The coefficient without its trailing zeros, which equal numbers share. */
    uint64_t hash = sql_numeric_is_negative(x) ? 1 : 0;
    if (sql_numeric_is_short(x)) {
        uint64_t rest = short_size(x);
        for (int32_t scale = sql_short_scale(x); scale > 0 && rest % 10 == 0; scale--) {
            rest /= 10;
        }
        for (; rest > 0; rest /= BASE) {
            hash = (hash * HASH_FACTOR) + (rest % BASE);
        }
        return hash;
    }
    struct work w;
    load(&w, x, sql_numeric_scale(x));
    int32_t zeros = sql_numeric_scale(x) - sql_numeric_least_scale(x);
    if (zeros > 0) {
        shift_down(&w, zeros, SQL_ROUND_TRUNCATE, false);
    }
    for (uint32_t i = 0; i < w.count; i++) {
        hash = (hash * HASH_FACTOR) + w.limbs[i];
    }
    return hash;
}

const struct sql_numeric *sql_numeric_negate(struct sql_arena *a, const struct sql_numeric *x)
{
    if (sql_numeric_is_short(x)) {
        return sql_numeric_of(a, -sql_short_coefficient(x), sql_short_scale(x));
    }
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        return special(a, -stand_in(x));
    }
    struct work w;
    load(&w, x, sql_numeric_scale(x));
    return store(a, &w, sql_numeric_scale(x), !sql_numeric_is_negative(x));
}

static const struct sql_numeric *add_signed(struct sql_arena *a, const struct sql_numeric *x,
                                            const struct sql_numeric *y, bool subtract)
{
    int64_t first = 0;
    int64_t second = 0;
    int32_t aligned = sql_short_align(x, y, &first, &second);
    if (aligned >= 0) {
        return sql_numeric_of(a, subtract ? (sql_wide)first - second : (sql_wide)first + second,
                              aligned);
    }
    if (!both_finite(x, y)) {
        return special(a, subtract ? stand_in(x) - stand_in(y) : stand_in(x) + stand_in(y));
    }
    int32_t scale = common_scale(x, y);
    bool y_negative = sql_numeric_is_negative(y) != subtract;
    struct work v;
    struct work w;
    load(&v, x, scale);
    load(&w, y, scale);
    if (sql_numeric_is_negative(x) == y_negative || compare_works(&v, &w) >= 0) {
        add_work(&v, &w, sql_numeric_is_negative(x) == y_negative ? 1 : -1);
        return store(a, &v, scale, sql_numeric_is_negative(x));
    }
    add_work(&w, &v, -1);
    return store(a, &w, scale, y_negative);
}

const struct sql_numeric *sql_numeric_add(struct sql_arena *a, const struct sql_numeric *x,
                                          const struct sql_numeric *y)
{
    return add_signed(a, x, y, false);
}

const struct sql_numeric *sql_numeric_subtract(struct sql_arena *a, const struct sql_numeric *x,
                                               const struct sql_numeric *y)
{
    return add_signed(a, x, y, true);
}

const struct sql_numeric *sql_numeric_multiply(struct sql_arena *a, const struct sql_numeric *x,
                                               const struct sql_numeric *y)
{
    if (sql_numeric_is_short(x) && sql_numeric_is_short(y)) {
        return sql_numeric_of(a, (sql_wide)sql_short_coefficient(x) * sql_short_coefficient(y),
                              sql_short_scale(x) + sql_short_scale(y));
    }
    if (!both_finite(x, y)) {
        return special(a, stand_in(x) * stand_in(y));
    }
    const uint32_t x_count = sql_numeric_limb_count(x);
    const uint32_t y_count = sql_numeric_limb_count(y);
    struct work w;
    w.count = x_count + y_count;
    memset(w.limbs, 0, w.count * sizeof *w.limbs);
    for (uint32_t i = 0; i < x_count; i++) {
        const uint64_t factor = sql_numeric_limb(x, i);
        uint64_t carry = 0;
        for (uint32_t j = 0; j < y_count; j++) {
            carry += (factor * sql_numeric_limb(y, j)) + w.limbs[i + j];
            w.limbs[i + j] = (uint32_t)(carry % BASE);
            carry /= BASE;
        }
        w.limbs[i + y_count] = (uint32_t)carry;
    }
    trim(&w);
    return store(a, &w, sql_numeric_scale(x) + sql_numeric_scale(y),
                 sql_numeric_is_negative(x) != sql_numeric_is_negative(y));
}

/* The position and the value of the first group of four digits that is not zero. Groups are
 * counted from the point. PostgreSQL derives the scale of a quotient from them. */
static int32_t leading_group(const struct sql_numeric *x, uint32_t *value)
{
    int32_t exponent = sql_numeric_limb_count(x) > 0 ? sql_numeric_magnitude(x) - 1 : 0;
    int32_t group = exponent >= 0 ? exponent / 4 : -((3 - exponent) / 4);
    int32_t position = (group * 4) + sql_numeric_scale(x);
    if (sql_numeric_is_short(x) && position >= 0 && position < SQL_POWER_COUNT) {
        *value = (uint32_t)((int64_t)short_size(x) / sql_powers_of_ten[position]);
        return group;
    }
    *value = 0;
    for (int32_t i = 3; i >= 0; i--) {
        *value = (*value * 10) + digit_at(x, position + i);
    }
    return group;
}

static bool check_divisor(struct sql_arena *a, const struct sql_numeric *x,
                          const struct sql_numeric *y)
{
    return sql_numeric_kind(x) == SQL_NUMERIC_NAN || stand_in(y) != 0 ||
           sql_fail(a->context, SQLSTATE_DIVISION_BY_ZERO, "division by zero");
}

/* NULL: a number is long, or the scaled dividend would be no sql_wide. The divisor is not zero. */
static const struct sql_numeric *divide_short(struct sql_arena *a, const struct sql_numeric *x,
                                              const struct sql_numeric *y, int32_t scale,
                                              enum sql_rounding rounding)
{
    int32_t shift = scale + sql_numeric_scale(y) - sql_numeric_scale(x);
    if (!sql_numeric_is_short(x) || !sql_numeric_is_short(y) || shift < 0 ||
        sql_numeric_magnitude(x) + sql_short_scale(x) + shift > WIDE_DIGITS) {
        return NULL;
    }
    sql_wide dividend = short_size(x);
    for (; shift > 0; shift -= SQL_POWER_COUNT - 1) {
        dividend *= sql_powers_of_ten[shift < SQL_POWER_COUNT ? shift : SQL_POWER_COUNT - 1];
    }
    if (rounding == SQL_ROUND_HALF_AWAY) {
        dividend += short_size(y) / 2;
    }
    sql_wide size = dividend / short_size(y);
    return sql_numeric_of(
        a, sql_numeric_is_negative(x) != sql_numeric_is_negative(y) ? -size : size, scale);
}

const struct sql_numeric *sql_numeric_divide_to(struct sql_arena *a, const struct sql_numeric *x,
                                                const struct sql_numeric *y, int32_t scale,
                                                enum sql_rounding rounding)
{
    if (!check_divisor(a, x, y) || sql_numeric_kind(x) == SQL_NUMERIC_NAN) {
        return special(a, NAN);
    }
    if (!both_finite(x, y)) {
        return special(a, stand_in(x) / stand_in(y));
    }
    scale = scale > DIGITS_MAX ? DIGITS_MAX : scale;
    const struct sql_numeric *quotient = divide_short(a, x, y, scale, rounding);
    if (quotient != NULL) {
        return quotient;
    }
    int32_t extra = sql_numeric_scale(x) > scale + sql_numeric_scale(y)
                        ? sql_numeric_scale(x) - scale - sql_numeric_scale(y)
                        : 1;
    struct work v;
    struct work w;
    struct work rest;
    load(&v, x, scale + sql_numeric_scale(y) + extra);
    load(&w, y, sql_numeric_scale(y));
    divide_work(&v, &w, &rest);
    shift_down(&v, extra, rounding, false);
    return store(a, &v, scale, sql_numeric_is_negative(x) != sql_numeric_is_negative(y));
}

const struct sql_numeric *sql_numeric_divide(struct sql_arena *a, const struct sql_numeric *x,
                                             const struct sql_numeric *y)
{
    uint32_t x_first = 0;
    uint32_t y_first = 0;
    int32_t groups = leading_group(x, &x_first) - leading_group(y, &y_first);
    int32_t scale = QUOTIENT_DIGITS_MIN - (4 * (groups - (x_first <= y_first ? 1 : 0)));
    scale = scale < common_scale(x, y) ? common_scale(x, y) : scale;
    return sql_numeric_divide_to(a, x, y, scale, SQL_ROUND_HALF_AWAY);
}

const struct sql_numeric *sql_numeric_modulo(struct sql_arena *a, const struct sql_numeric *x,
                                             const struct sql_numeric *y)
{
    if (!check_divisor(a, x, y) || sql_numeric_kind(x) != SQL_NUMERIC_FINITE ||
        sql_numeric_kind(y) == SQL_NUMERIC_NAN) {
        return special(a, NAN);
    }
    if (sql_numeric_kind(y) == SQL_NUMERIC_INFINITE) {
        return x;
    }
    struct work v;
    struct work w;
    struct work rest;
    load(&v, x, common_scale(x, y));
    load(&w, y, common_scale(x, y));
    divide_work(&v, &w, &rest);
    return store(a, &rest, common_scale(x, y), sql_numeric_is_negative(x));
}

/* Half away from zero, where both scales are from 0 up to before SQL_POWER_COUNT. */
static const struct sql_numeric *round_short(struct sql_arena *a, const struct sql_numeric *x,
                                             int32_t scale)
{
    int64_t n = sql_short_coefficient(x);
    int64_t unit = sql_powers_of_ten[abs(scale - sql_short_scale(x))];
    int64_t half = n < 0 ? -unit / 2 : unit / 2;
    return sql_numeric_of(a, scale > sql_short_scale(x) ? (sql_wide)n * unit : (n + half) / unit,
                          scale);
}

const struct sql_numeric *sql_numeric_round(struct sql_arena *a, const struct sql_numeric *x,
                                            int64_t scale, enum sql_rounding rounding)
{
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE ||
        (sql_numeric_is_short(x) && sql_short_scale(x) == scale)) {
        return x;
    }
    if (sql_numeric_is_short(x) && rounding == SQL_ROUND_HALF_AWAY && scale >= 0 &&
        scale < SQL_POWER_COUNT && sql_short_scale(x) < SQL_POWER_COUNT) {
        return round_short(a, x, (int32_t)scale);
    }
    scale = scale > DIGITS_MAX ? DIGITS_MAX : scale;
    int32_t kept = scale < -DIGITS_MAX - 1 ? -DIGITS_MAX - 1 : (int32_t)scale;
    struct work w;
    load(&w, x, kept);
    if (kept < sql_numeric_scale(x)) {
        shift_down(&w, sql_numeric_scale(x) - kept, rounding, sql_numeric_is_negative(x));
    }
    shift_up(&w, -kept);
    return store(a, &w, kept > 0 ? kept : 0, sql_numeric_is_negative(x));
}
