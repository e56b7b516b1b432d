/* SPDX-License-Identifier: Apache-2.0 */
/* Arithmetic, comparison and rounding of the type numeric. Short numbers use machine integers where
 * possible, and the rest use base-10^9 limbs. */
#include "sql/types/sql_numeric.h"

#include <math.h>
#include <stdlib.h>

#include "sql/core/sql_guard.h"
#include "sql/types/numeric_parts.h"

enum {
    QUOTIENT_DIGITS_MIN = 16,
    HASH_FACTOR = 1000000007,
    WIDE_DIGITS = 38, /* decimal digits that a sql_wide can hold */
};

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

/* --- the short and long forms --- */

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
    return (uint32_t)(sql_short_size(x) > 0) + (uint32_t)(sql_short_size(x) >= BASE);
}

uint32_t sql_numeric_limb(const struct sql_numeric *x, uint32_t index)
{
    if (!sql_numeric_is_short(x)) {
        return sql_long_numeric(x)->limbs[index];
    }
    return (uint32_t)(index == 0 ? sql_short_size(x) % BASE : sql_short_size(x) / BASE);
}

static void load(struct limbs *w, const struct sql_numeric *x, int32_t scale)
{
    w->count = sql_numeric_limb_count(x);
    if (sql_numeric_is_short(x)) {
        w->limbs[0] = sql_numeric_limb(x, 0);
        w->limbs[1] = sql_numeric_limb(x, 1);
    } else {
        memcpy(w->limbs, sql_long_numeric(x)->limbs, w->count * sizeof *w->limbs);
    }
    limbs_shift_up(w, scale - sql_numeric_scale(x));
}

const struct sql_numeric *sql_numeric_special(struct sql_arena *a, double real)
{
    struct sql_long_numeric *x = sql_new(a, 1, sizeof *x);
    if (!isfinite(real)) {
        x->kind = isnan(real) ? SQL_NUMERIC_NAN : SQL_NUMERIC_INFINITE;
        x->negative = real < 0;
    }
    return (const void *)x;
}

const struct sql_numeric *sql_numeric_overflow(struct sql_arena *a)
{
    sql_fail(a->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
             "value overflows numeric format: at most %d digits are supported", DIGITS_MAX);
    return sql_numeric_special(a, NAN);
}

const struct sql_numeric *sql_numeric_of_limbs(struct sql_arena *a, struct limbs *w, int32_t scale,
                                               bool negative)
{
    /* Charge quadratic work, because 'w' may come from a multiplication or division. */
    sql_charge((size_t)w->count * w->count);
    if (scale > DIGITS_MAX) {
        limbs_shift_down(w, scale - DIGITS_MAX, SQL_ROUND_HALF_AWAY, negative);
        scale = DIGITS_MAX;
    }
    if (w->count > 0 && limbs_digit_count(w->limbs[w->count - 1], w->count) - scale > DIGITS_MAX) {
        return sql_numeric_overflow(a);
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

const struct sql_numeric *sql_numeric_of(struct sql_arena *a, sql_wide coefficient, int32_t scale)
{
    const struct sql_numeric *x =
        coefficient == (int64_t)coefficient ? sql_short_numeric((int64_t)coefficient, scale) : NULL;
    if (x != NULL) {
        return x;
    }
    struct limbs w;
    w.count = 0;
    sql_wide rest = coefficient < 0 ? -coefficient : coefficient;
    for (; rest > UINT64_MAX; rest /= BASE) {
        w.limbs[w.count++] = (uint32_t)(rest % BASE);
    }
    for (uint64_t low = (uint64_t)rest; low > 0; low /= BASE) {
        w.limbs[w.count++] = (uint32_t)(low % BASE);
    }
    return sql_numeric_of_limbs(a, &w, scale, coefficient < 0);
}

const struct sql_numeric *sql_numeric_copy(struct sql_arena *a, const struct sql_numeric *x)
{
    size_t size = sql_numeric_size(x);
    return size == 0 ? x : memcpy(sql_take(a, size), x, size);
}

/* --- properties and conversions --- */

int32_t sql_numeric_magnitude(const struct sql_numeric *x)
{
    if (sql_numeric_is_short(x)) { /* 1233 / 4096 is just below log10(2) */
        int32_t digits = (64 - __builtin_clzll(sql_short_size(x) | 1)) * 1233 / 4096;
        return digits + ((int64_t)sql_short_size(x) >= sql_powers_of_ten[digits]) -
               sql_short_scale(x);
    }
    uint32_t count = sql_numeric_limb_count(x);
    return (count > 0 ? limbs_digit_count(sql_numeric_limb(x, count - 1), count) : 0) -
           sql_numeric_scale(x);
}

int32_t sql_numeric_least_scale(const struct sql_numeric *x)
{
    int32_t zeros = 0;
    while (zeros < sql_numeric_scale(x) && sql_numeric_digit(x, zeros) == 0) {
        zeros++;
    }
    return sql_numeric_scale(x) - zeros;
}

/* Returns NaN or an infinity as a double, and a finite number as its sign. IEEE arithmetic on these
 * gives the result of an operation with a non-finite operand. */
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
        return stand_in(x) * (double)low / limb_powers[sql_numeric_scale(x)];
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
    struct limbs w;
    load(&w, x, sql_numeric_scale(x));
    if (sql_numeric_scale(x) > 0) {
        limbs_shift_down(&w, sql_numeric_scale(x), SQL_ROUND_HALF_AWAY, sql_numeric_is_negative(x));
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
    struct limbs v;
    struct limbs w;
    load(&v, x, common_scale(x, y));
    load(&w, y, common_scale(x, y));
    return sql_numeric_is_negative(x) ? limbs_compare(&w, &v) : limbs_compare(&v, &w);
}

uint64_t sql_numeric_hash(const struct sql_numeric *x)
{
    /* Hash the coefficient without trailing zeros, so that 1.0 and 1.00 hash alike. */
    uint64_t hash = sql_numeric_is_negative(x) ? 1 : 0;
    if (sql_numeric_is_short(x)) {
        uint64_t rest = sql_short_size(x);
        for (int32_t scale = sql_short_scale(x); scale > 0 && rest % 10 == 0; scale--) {
            rest /= 10;
        }
        for (; rest > 0; rest /= BASE) {
            hash = (hash * HASH_FACTOR) + (rest % BASE);
        }
        return hash;
    }
    struct limbs w;
    load(&w, x, sql_numeric_scale(x));
    int32_t zeros = sql_numeric_scale(x) - sql_numeric_least_scale(x);
    if (zeros > 0) {
        limbs_shift_down(&w, zeros, SQL_ROUND_TRUNCATE, false);
    }
    for (uint32_t i = 0; i < w.count; i++) {
        hash = (hash * HASH_FACTOR) + w.limbs[i];
    }
    return hash;
}

/* --- arithmetic --- */

const struct sql_numeric *sql_numeric_negate(struct sql_arena *a, const struct sql_numeric *x)
{
    if (sql_numeric_is_short(x)) {
        return sql_numeric_of(a, -sql_short_coefficient(x), sql_short_scale(x));
    }
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        return sql_numeric_special(a, -stand_in(x));
    }
    struct limbs w;
    load(&w, x, sql_numeric_scale(x));
    return sql_numeric_of_limbs(a, &w, sql_numeric_scale(x), !sql_numeric_is_negative(x));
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
        return sql_numeric_special(a, subtract ? stand_in(x) - stand_in(y)
                                               : stand_in(x) + stand_in(y));
    }
    int32_t scale = common_scale(x, y);
    bool y_negative = sql_numeric_is_negative(y) != subtract;
    struct limbs v;
    struct limbs w;
    load(&v, x, scale);
    load(&w, y, scale);
    if (sql_numeric_is_negative(x) == y_negative || limbs_compare(&v, &w) >= 0) {
        limbs_add(&v, &w, sql_numeric_is_negative(x) == y_negative ? 1 : -1);
        return sql_numeric_of_limbs(a, &v, scale, sql_numeric_is_negative(x));
    }
    limbs_add(&w, &v, -1);
    return sql_numeric_of_limbs(a, &w, scale, y_negative);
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
        return sql_numeric_special(a, stand_in(x) * stand_in(y));
    }
    const uint32_t x_count = sql_numeric_limb_count(x);
    const uint32_t y_count = sql_numeric_limb_count(y);
    struct limbs w;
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
    limbs_trim(&w);
    return sql_numeric_of_limbs(a, &w, sql_numeric_scale(x) + sql_numeric_scale(y),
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
        *value = (uint32_t)((int64_t)sql_short_size(x) / sql_powers_of_ten[position]);
        return group;
    }
    *value = 0;
    for (int32_t i = 3; i >= 0; i--) {
        *value = (*value * 10) + sql_numeric_digit(x, position + i);
    }
    return group;
}

static bool check_divisor(struct sql_arena *a, const struct sql_numeric *x,
                          const struct sql_numeric *y)
{
    return sql_numeric_kind(x) == SQL_NUMERIC_NAN || stand_in(y) != 0 ||
           sql_fail(a->context, SQLSTATE_DIVISION_BY_ZERO, "division by zero");
}

/* Fast path that divides in 128 bits. Returns NULL if an operand is in the long form or the scaled
 * dividend would overflow. The divisor must not be zero. */
static const struct sql_numeric *divide_short(struct sql_arena *a, const struct sql_numeric *x,
                                              const struct sql_numeric *y, int32_t scale,
                                              enum sql_rounding rounding)
{
    int32_t shift = scale + sql_numeric_scale(y) - sql_numeric_scale(x);
    if (!sql_numeric_is_short(x) || !sql_numeric_is_short(y) || shift < 0 ||
        sql_numeric_magnitude(x) + sql_short_scale(x) + shift > WIDE_DIGITS) {
        return NULL;
    }
    sql_wide dividend = sql_short_size(x);
    for (; shift > 0; shift -= SQL_POWER_COUNT - 1) {
        dividend *= sql_powers_of_ten[shift < SQL_POWER_COUNT ? shift : SQL_POWER_COUNT - 1];
    }
    if (rounding == SQL_ROUND_HALF_AWAY) {
        dividend += sql_short_size(y) / 2;
    }
    sql_wide size = dividend / sql_short_size(y);
    return sql_numeric_of(
        a, sql_numeric_is_negative(x) != sql_numeric_is_negative(y) ? -size : size, scale);
}

const struct sql_numeric *sql_numeric_divide_to(struct sql_arena *a, const struct sql_numeric *x,
                                                const struct sql_numeric *y, int32_t scale,
                                                enum sql_rounding rounding)
{
    if (!check_divisor(a, x, y) || sql_numeric_kind(x) == SQL_NUMERIC_NAN) {
        return sql_numeric_special(a, NAN);
    }
    if (!both_finite(x, y)) {
        return sql_numeric_special(a, stand_in(x) / stand_in(y));
    }
    scale = scale > DIGITS_MAX ? DIGITS_MAX : scale;
    const struct sql_numeric *quotient = divide_short(a, x, y, scale, rounding);
    if (quotient != NULL) {
        return quotient;
    }
    int32_t extra = sql_numeric_scale(x) > scale + sql_numeric_scale(y)
                        ? sql_numeric_scale(x) - scale - sql_numeric_scale(y)
                        : 1;
    struct limbs v;
    struct limbs w;
    struct limbs rest;
    load(&v, x, scale + sql_numeric_scale(y) + extra);
    load(&w, y, sql_numeric_scale(y));
    limbs_divide(&v, &w, &rest);
    limbs_shift_down(&v, extra, rounding, false);
    return sql_numeric_of_limbs(a, &v, scale,
                                sql_numeric_is_negative(x) != sql_numeric_is_negative(y));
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
        return sql_numeric_special(a, NAN);
    }
    if (sql_numeric_kind(y) == SQL_NUMERIC_INFINITE) {
        return x;
    }
    struct limbs v;
    struct limbs w;
    struct limbs rest;
    load(&v, x, common_scale(x, y));
    load(&w, y, common_scale(x, y));
    limbs_divide(&v, &w, &rest);
    return sql_numeric_of_limbs(a, &rest, common_scale(x, y), sql_numeric_is_negative(x));
}

/* Rounds a short numeric half away from zero. Both scales must be in [0, SQL_POWER_COUNT). */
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
    struct limbs w;
    load(&w, x, kept);
    if (kept < sql_numeric_scale(x)) {
        limbs_shift_down(&w, sql_numeric_scale(x) - kept, rounding, sql_numeric_is_negative(x));
    }
    limbs_shift_up(&w, -kept);
    return sql_numeric_of_limbs(a, &w, kept > 0 ? kept : 0, sql_numeric_is_negative(x));
}
