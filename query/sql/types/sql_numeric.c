/* SPDX-License-Identifier: Apache-2.0 */
/* Arithmetic, comparison and rounding of the type numeric. Short numbers use machine integers where
 * possible, and the rest use base-10^9 limbs. */
#include "sql/types/sql_numeric.h"

#include <math.h>
#include <stdlib.h>

#include "sql/core/sql_guard.h"
#include "sql/types/numeric_parts.h"
#include "sql/types/numeric_wide.h"

enum {
    QUOTIENT_DIGITS_MIN = 16,
    GROUP_BASE = 10000,
    HASH_FACTOR = 1000000007,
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

#define THREE_POWERS(first) (first), (first) * 10, (first) * 100
#define NINE_POWERS(first)                                                                         \
    THREE_POWERS(first), THREE_POWERS((first) * 1000), THREE_POWERS((first) * 1000000)
#define WIDE_BASE ((unsigned_wide)BASE)

const unsigned_wide wide_powers[WIDE_DIGITS_MAX + 1] = {
    NINE_POWERS((unsigned_wide)1),    NINE_POWERS(WIDE_BASE),
    NINE_POWERS(WIDE_BASE *BASE),     NINE_POWERS(WIDE_BASE *BASE *BASE),
    (WIDE_BASE * BASE * BASE * BASE),
};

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

/* The number must have at most WIDE_DIGITS_MAX digits, and a scale of at most DIGITS_MAX. */
__attribute__((always_inline)) static inline const struct sql_numeric *pack(struct sql_arena *a,
                                                                            struct wide_number n)
{
    static const uint64_t two_limbs = (uint64_t)BASE * BASE;
    if (n.size < SQL_SHORT_END && n.scale <= SQL_SHORT_SCALE_MAX) {
        return sql_short_numeric(n.negative ? -(int64_t)n.size : (int64_t)n.size, n.scale);
    }
    /* 10^18 is a multiple of 2^18. Dividing one word by a constant is only a multiplication. */
    uint64_t high = n.size >> (64 + 18) == 0 ? (uint64_t)(n.size >> 18) / (two_limbs >> 18)
                                             : (uint64_t)(n.size / two_limbs);
    uint64_t low = (uint64_t)n.size - (high * two_limbs);
    struct sql_long_numeric *x = sql_take(a, sizeof *x + (WIDE_LIMBS_MAX * sizeof *x->limbs));
    x->kind = SQL_NUMERIC_FINITE;
    x->negative = n.negative && n.size > 0;
    x->scale = n.scale;
    x->count = (uint32_t)((n.size > 0) + (n.size >= BASE) + (high > 0) + (high >= BASE));
    x->limbs[0] = (uint32_t)(low % BASE);
    x->limbs[1] = (uint32_t)(low / BASE);
    x->limbs[2] = (uint32_t)(high % BASE);
    x->limbs[3] = (uint32_t)(high / BASE);
    return (const void *)x;
}

const struct sql_numeric *sql_numeric_of(struct sql_arena *a, sql_wide coefficient, int32_t scale)
{
    const struct sql_numeric *x =
        coefficient == (int64_t)coefficient ? sql_short_numeric((int64_t)coefficient, scale) : NULL;
    if (x != NULL) {
        return x;
    }
    unsigned_wide size = coefficient < 0 ? -(unsigned_wide)coefficient : (unsigned_wide)coefficient;
    if (size < wide_powers[WIDE_DIGITS_MAX] && scale >= 0 && scale <= DIGITS_MAX) {
        return pack(a, (struct wide_number){size, scale, coefficient < 0});
    }
    struct limbs w;
    for (w.count = 0; size > 0; size /= BASE) {
        w.limbs[w.count++] = (uint32_t)(size % BASE);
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

static int compare_limbs(const struct sql_numeric *x, const struct sql_numeric *y)
{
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

/* Returns the size of a number at a scale that is at least its own. If that overflows, the result is
 * above every size. */
static inline unsigned_wide size_at(struct wide_number n, int32_t scale)
{
    int32_t shift = scale - n.scale < WIDE_DIGITS_MAX ? scale - n.scale : WIDE_DIGITS_MAX;
    unsigned_wide size = 0;
    return __builtin_mul_overflow(n.size, wide_powers[shift], &size) ? ~(unsigned_wide)0 : size;
}

int sql_numeric_compare(const struct sql_numeric *x, const struct sql_numeric *y)
{
    int64_t a = 0;
    int64_t b = 0;
    if (sql_short_align(x, y, &a, &b) >= 0) {
        return (a > b) - (a < b);
    }
    struct wide_number v;
    struct wide_number w;
    if (!wide_unpack(x, &v) || !wide_unpack(y, &w)) {
        return compare_limbs(x, y);
    }
    if (v.scale < w.scale) {
        v.size = size_at(v, w.scale);
    } else {
        w.size = size_at(w, v.scale);
    }
    int order = v.negative != w.negative ? 1 : (v.size > w.size) - (v.size < w.size);
    return v.negative ? -order : order;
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

/* The first group of four digits that is not zero. Groups are counted from the point. */
struct leading_group {
    int32_t position;
    uint32_t value;
};

static struct leading_group leading_group_of(const struct sql_numeric *x)
{
    int32_t exponent = sql_numeric_limb_count(x) > 0 ? sql_numeric_magnitude(x) - 1 : 0;
    struct leading_group g = {.position = exponent >> 2};
    for (int32_t i = 3; i >= 0; i--) {
        g.value =
            (g.value * 10) + sql_numeric_digit(x, (g.position * 4) + sql_numeric_scale(x) + i);
    }
    return g;
}

__attribute__((always_inline)) static inline struct leading_group
leading_group_of_wide(struct wide_number n)
{
    if (n.size == 0) {
        return (struct leading_group){0};
    }
    int32_t position = (wide_digit_count(n.size) - n.scale - 1) >> 2;
    int32_t below = (position * 4) + n.scale;
    return (struct leading_group){position,
                                  (uint32_t)(below > 0 ? wide_quotient(n.size, wide_powers[below])
                                                       : n.size * wide_powers[-below])};
}

static inline struct leading_group leading_group_of_short(const struct sql_numeric *x)
{
    /* Pad the fraction to whole groups. That cannot overflow for a number that divide_short() takes. */
    int32_t padding = -sql_short_scale(x) & 3;
    uint64_t value = sql_short_size(x) * (uint64_t)sql_powers_of_ten[padding];
    int32_t position = value > 0 ? -(sql_short_scale(x) + padding) / 4 : 0;
    for (; value >= GROUP_BASE; value /= GROUP_BASE) {
        position++;
    }
    return (struct leading_group){position, (uint32_t)value};
}

/* PostgreSQL's rule for the scale of a quotient. */
static inline int32_t quotient_scale(struct leading_group x, struct leading_group y,
                                     int32_t scale_min)
{
    int32_t scale =
        QUOTIENT_DIGITS_MIN - (4 * (x.position - y.position - (x.value <= y.value ? 1 : 0)));
    return scale < scale_min ? scale_min : scale;
}

static bool check_divisor(struct sql_arena *a, const struct sql_numeric *x,
                          const struct sql_numeric *y)
{
    return sql_numeric_kind(x) == SQL_NUMERIC_NAN || stand_in(y) != 0 ||
           sql_fail(a->context, SQLSTATE_DIVISION_BY_ZERO, "division by zero");
}

/* Fast path that divides in 128 bits. A dividend that would overflow is scaled in several steps, as
 * in long division. Returns NULL if the divisor is zero or the numbers are too long. */
__attribute__((always_inline)) static inline const struct sql_numeric *
divide_wide(struct sql_arena *a, struct wide_number x, struct wide_number y, int32_t scale,
            enum sql_rounding rounding)
{
    int32_t shift = scale + y.scale - x.scale;
    int32_t x_digits = wide_digit_count(x.size);
    int32_t y_digits = wide_digit_count(y.size);
    if (y.size == 0 || y_digits == WIDE_DIGITS_MAX || shift < 0 || scale > DIGITS_MAX ||
        x_digits + shift - y_digits + 1 >= WIDE_DIGITS_MAX) {
        return NULL;
    }
    unsigned_wide size = 0;
    unsigned_wide rest = x.size;
    int32_t step_max = WIDE_DIGITS_MAX - x_digits;
    do {
        int32_t step = shift < step_max ? shift : step_max;
        rest *= wide_powers[step];
        unsigned_wide part = wide_quotient(rest, y.size);
        rest -= part * y.size;
        size = (size * wide_powers[step]) + part;
        shift -= step;
        step_max = WIDE_DIGITS_MAX - y_digits;
    } while (shift > 0);
    size += rounding == SQL_ROUND_HALF_AWAY && 2 * rest >= y.size ? 1U : 0U;
    return pack(a, (struct wide_number){size, scale, x.negative != y.negative});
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
    struct wide_number dividend;
    struct wide_number divisor;
    const struct sql_numeric *quotient = wide_unpack(x, &dividend) && wide_unpack(y, &divisor)
                                             ? divide_wide(a, dividend, divisor, scale, rounding)
                                             : NULL;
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

__attribute__((noinline)) static const struct sql_numeric *
divide_long(struct sql_arena *a, const struct sql_numeric *x, const struct sql_numeric *y)
{
    struct wide_number v;
    struct wide_number w;
    if (wide_unpack(x, &v) && wide_unpack(y, &w)) {
        int32_t scale = quotient_scale(leading_group_of_wide(v), leading_group_of_wide(w),
                                       v.scale > w.scale ? v.scale : w.scale);
        const struct sql_numeric *quotient = divide_wide(a, v, w, scale, SQL_ROUND_HALF_AWAY);
        if (quotient != NULL) {
            return quotient;
        }
    }
    int32_t scale = quotient_scale(leading_group_of(x), leading_group_of(y), common_scale(x, y));
    return sql_numeric_divide_to(a, x, y, scale, SQL_ROUND_HALF_AWAY);
}

/* Amounts and counts need only one machine division. Returns NULL for other numbers. */
static inline const struct sql_numeric *
divide_short(struct sql_arena *a, const struct sql_numeric *x, const struct sql_numeric *y)
{
    enum { SIZE_BITS = 54 };
    uint64_t divisor = sql_short_size(y);
    if (!sql_numeric_is_short(x) || !sql_numeric_is_short(y) || divisor == 0 ||
        (sql_short_size(x) | divisor) >> SIZE_BITS != 0) {
        return NULL;
    }
    int32_t scale = quotient_scale(leading_group_of_short(x), leading_group_of_short(y),
                                   sql_short_scale(x) > sql_short_scale(y) ? sql_short_scale(x)
                                                                           : sql_short_scale(y));
    int32_t shift = scale + sql_short_scale(y) - sql_short_scale(x);
    if (shift > WIDE_DIGITS_MAX || sql_short_size(x) >= wide_powers[WIDE_DIGITS_MAX - shift]) {
        return NULL;
    }
    unsigned_wide size = ((sql_short_size(x) * wide_powers[shift]) + (divisor / 2)) / divisor;
    return pack(a, (struct wide_number){size, scale,
                                        (sql_short_coefficient(x) ^ sql_short_coefficient(y)) < 0});
}

const struct sql_numeric *sql_numeric_divide(struct sql_arena *a, const struct sql_numeric *x,
                                             const struct sql_numeric *y)
{
    const struct sql_numeric *quotient = divide_short(a, x, y);
    return quotient != NULL ? quotient : divide_long(a, x, y);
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
