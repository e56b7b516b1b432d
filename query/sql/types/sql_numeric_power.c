/* SPDX-License-Identifier: Apache-2.0 */
/* Square roots, exponentials, logarithms and powers of numeric. Each function computes with guard
 * digits in a scratch arena, and rounds at the end. */
#include "sql/types/sql_numeric_power.h"

#include <float.h>
#include <math.h>

#include "sql/types/numeric_wide.h"

enum {
    DIGITS_MAX = SQL_LIMIT_NUMERIC_DIGITS,
    SIGNIFICANT_DIGITS = 16,
    GUARD_DIGITS = 12,
    EXACT_ROOT_BITS = 50,         /* a double gives such a root with an error below one half */
    SMALL_SQUARE_DIGITS_MAX = 48, /* see small_root() */
    /* A safety limit on series terms and iterations, which converge much earlier. */
    ROUNDS_MAX = 2 * DIGITS_MAX,
};

static int32_t larger(int32_t a, int32_t b)
{
    return a > b ? a : b;
}

/* Returns the scale for a result of about 10^exponent. */
static int32_t result_scale(double exponent, int32_t scale_min)
{
    int32_t scale = SIGNIFICANT_DIGITS - (int32_t)fmax(fmin(exponent, DIGITS_MAX), -DIGITS_MAX);
    scale = larger(scale, scale_min);
    return scale < DIGITS_MAX ? scale : DIGITS_MAX;
}

static const struct sql_numeric *integer(struct sql_arena *a, int64_t value)
{
    return sql_numeric_of(a, value, 0);
}

static const struct sql_numeric *of_real(struct sql_arena *a, double real)
{
    return sql_numeric_of_real(a, real, DBL_DIG);
}

static const struct sql_numeric *to_scale(struct sql_arena *a, const struct sql_numeric *x,
                                          int32_t scale)
{
    return sql_numeric_round(a, x, scale, SQL_ROUND_HALF_AWAY);
}

static const struct sql_numeric *divide(struct sql_arena *a, const struct sql_numeric *x,
                                        const struct sql_numeric *y, int32_t scale)
{
    return sql_numeric_divide_to(a, x, y, scale, SQL_ROUND_HALF_AWAY);
}

/* The product, with about 'digits' significant digits. */
static const struct sql_numeric *multiply(struct sql_arena *a, const struct sql_numeric *x,
                                          const struct sql_numeric *y, int32_t digits)
{
    const struct sql_numeric *product = sql_numeric_multiply(a, x, y);
    int32_t scale = larger(digits - sql_numeric_magnitude(product), 0);
    return scale < sql_numeric_scale(product) ? to_scale(a, product, scale) : product;
}

/* Rounds 'x', copies it to arena 'a', and frees 'scratch'. */
static const struct sql_numeric *finish(struct sql_arena *a, struct sql_arena *scratch,
                                        const struct sql_numeric *x, int32_t scale)
{
    x = sql_numeric_copy(a, to_scale(scratch, x, scale));
    sql_arena_deinit(scratch);
    /* Check for cancellation, because a batch of long numbers is slow. */
    (void)sql_continue(a->context);
    return x;
}

static bool is_zero(const struct sql_numeric *x)
{
    return sql_numeric_kind(x) == SQL_NUMERIC_FINITE && sql_numeric_limb_count(x) == 0;
}

static bool goes_on(const struct sql_arena *a, int round)
{
    return round < ROUNDS_MAX && !sql_failed(a->context);
}

/* Estimates ln(abs(x)) for a nonzero x. */
static double estimate_ln(struct sql_arena *a, const struct sql_numeric *x)
{
    double size = fabs(sql_numeric_real(x));
    if (size >= 0.9 && size <= 1.1) {
        double rest = sql_numeric_real(
            sql_numeric_add(a, x, integer(a, sql_numeric_is_negative(x) ? 1 : -1)));
        return log1p(sql_numeric_is_negative(x) ? -rest : rest);
    }
    return isnormal(size) ? log(size) : (sql_numeric_magnitude(x) - 0.5) * M_LN10;
}

/* Returns the decimal exponent of the leading digit of ln(x), for a positive x. */
static int32_t exponent_of_ln(struct sql_arena *a, const struct sql_numeric *x)
{
    double real = sql_numeric_real(x);
    if (real < 0.9 || real > 1.1) {
        return (int32_t)log10(fabs(estimate_ln(a, x)));
    }
    const struct sql_numeric *rest = sql_numeric_subtract(a, x, integer(a, 1));
    return is_zero(rest) ? 0 : sql_numeric_magnitude(rest) - 1;
}

/* Computes the square root by Newton's method. */
static const struct sql_numeric *root(struct sql_arena *a, const struct sql_numeric *x,
                                      int32_t scale)
{
    if (is_zero(x)) {
        return x;
    }
    double real = sql_numeric_real(x);
    const struct sql_numeric *half = sql_numeric_of(a, 5, 1);
    const struct sql_numeric *y = of_real(a, isnormal(real) ? sqrt(real) : 1);
    for (int round = 0; goes_on(a, round); round++) {
        const struct sql_numeric *step = to_scale(
            a, sql_numeric_multiply(a, sql_numeric_subtract(a, divide(a, x, y, scale), y), half),
            scale);
        y = sql_numeric_add(a, y, step);
        if (sql_numeric_magnitude(step) <= 1 - sql_numeric_scale(step)) {
            break;
        }
    }
    return y;
}

/* Computes exp(x). It halves x until the Taylor series converges quickly, and then squares the sum
 * once per halving. */
static const struct sql_numeric *exponential(struct sql_arena *a, const struct sql_numeric *x,
                                             int32_t digits)
{
    int halvings = 0;
    (void)frexp(sql_numeric_real(x) * 128, &halvings);
    halvings = larger(halvings, 0);
    digits += halvings / 3;
    x = divide(a, x, integer(a, INT64_C(1) << halvings), digits);
    const struct sql_numeric *term = x;
    const struct sql_numeric *sum = integer(a, 1);
    for (int n = 2; !is_zero(term) && goes_on(a, n); n++) {
        sum = sql_numeric_add(a, sum, term);
        term = divide(a, sql_numeric_multiply(a, term, x), integer(a, n), digits);
    }
    for (; halvings > 0; halvings--) {
        sum = multiply(a, sum, sum, digits);
    }
    return sum;
}

/* Takes roots until x is near 1. Then ln x = 2 (z + z^3/3 + z^5/5 + ...), z = (x - 1) / (x + 1). */
static const struct sql_numeric *logarithm(struct sql_arena *a, const struct sql_numeric *x,
                                           int32_t scale)
{
    const struct sql_numeric *one = integer(a, 1);
    int64_t factor = 2;
    for (; fabs(sql_numeric_real(x) - 1) > 0.1 && !sql_failed(a->context); factor *= 2) {
        x = root(a, x, larger(scale - (sql_numeric_magnitude(x) / 2), 0));
    }
    const struct sql_numeric *odd_power =
        divide(a, sql_numeric_subtract(a, x, one), sql_numeric_add(a, x, one), scale);
    const struct sql_numeric *square = multiply(a, odd_power, odd_power, scale);
    const struct sql_numeric *sum = integer(a, 0);
    for (int n = 1; !is_zero(odd_power) && goes_on(a, n); n += 2) {
        sum = sql_numeric_add(a, sum, divide(a, odd_power, integer(a, n), scale));
        odd_power = to_scale(a, sql_numeric_multiply(a, odd_power, square), scale);
    }
    return sql_numeric_multiply(a, sum, integer(a, factor));
}

/* Returns the rounded square root of a positive number, or NULL if it has too many digits.
 *
 * A double gives 14 digits of the root. The square of that estimate differs from the number by less
 * than 2^127, so arithmetic modulo 2^128 finds the exact difference, which Newton's method removes. */
static const struct sql_numeric *small_root(struct sql_arena *a, const struct sql_numeric *x,
                                            int32_t scale)
{
    int32_t shift = (2 * scale) - sql_numeric_scale(x);
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE || is_zero(x) || sql_numeric_is_negative(x) ||
        shift < 0 || sql_numeric_magnitude(x) + (2 * scale) > SMALL_SQUARE_DIGITS_MAX) {
        return NULL;
    }
    unsigned_wide square = 0;
    double real = 0;
    for (uint32_t i = sql_numeric_limb_count(x); i-- > 0;) {
        square = (square * SQL_NUMERIC_BASE) + sql_numeric_limb(x, i);
        real = (real * (double)SQL_NUMERIC_BASE) + sql_numeric_limb(x, i);
    }
    for (; shift > 0; shift -= SQL_POWER_COUNT - 1) {
        int64_t factor = sql_powers_of_ten[shift < SQL_POWER_COUNT ? shift : SQL_POWER_COUNT - 1];
        square *= (uint64_t)factor;
        real *= (double)factor;
    }
    sql_wide y = (sql_wide)sqrt(real);
    y += (sql_wide)(square - ((unsigned_wide)y * (unsigned_wide)y)) / (2 * y);
    sql_wide rest = (sql_wide)(square - ((unsigned_wide)y * (unsigned_wide)y));
    /* Now y is off by at most one. It is the nearest integer if -y < rest <= y. */
    return sql_numeric_of(a, y + (rest > y ? 1 : 0) - (rest <= -y ? 1 : 0), scale);
}

/* Like small_root(), if the square fits 128 bits and so the root fits one word. */
static const struct sql_numeric *word_root(struct sql_arena *a, const struct sql_numeric *x,
                                           int32_t scale)
{
    struct wide_number n;
    if (!wide_unpack(x, &n) || n.negative) {
        return NULL;
    }
    int32_t shift = (2 * scale) - n.scale;
    if (shift < 0 || shift > WIDE_DIGITS_MAX || n.size == 0 ||
        n.size >= wide_powers[WIDE_DIGITS_MAX - shift]) {
        return NULL;
    }
    sql_wide square = (sql_wide)(n.size * wide_powers[shift]);
    int64_t y = (int64_t)sqrt(((double)(int64_t)(square >> 63) * 0x1p63) +
                              (double)(int64_t)(square & INT64_MAX));
    if (y >> EXACT_ROOT_BITS != 0) {
        y += (int64_t)((square - ((sql_wide)y * y)) >> 16) / (y >> 15);
    }
    sql_wide rest = square - ((sql_wide)y * y);
    return sql_numeric_of(a, y + (rest > y ? 1 : 0) - (rest <= -y ? 1 : 0), scale);
}

const struct sql_numeric *sql_numeric_root_to(struct sql_arena *a, const struct sql_numeric *x,
                                              int32_t scale)
{
    const struct sql_numeric *small = word_root(a, x, scale);
    small = small != NULL ? small : small_root(a, x, scale);
    if (small != NULL) {
        return small;
    }
    struct sql_arena scratch = {.context = a->context};
    const struct sql_numeric *y = root(&scratch, x, scale + GUARD_DIGITS);
    /* Avoid double rounding: the root may have been rounded up to exactly halfway between two
     * results. */
    if (sql_numeric_least_scale(y) == scale + 1 && 2 * (scale + 1) <= DIGITS_MAX) {
        y = to_scale(&scratch, y, scale + 1);
        if (sql_numeric_compare(sql_numeric_multiply(&scratch, y, y), x) > 0) {
            y = sql_numeric_subtract(&scratch, y, sql_numeric_of(&scratch, 1, scale + 1));
        }
    }
    return finish(a, &scratch, y, scale);
}

const struct sql_numeric *sql_numeric_root(struct sql_arena *a, const struct sql_numeric *x)
{
    if (sql_numeric_is_negative(x)) {
        sql_fail(a->context, SQLSTATE_INVALID_ARGUMENT_FOR_POWER_FUNCTION,
                 "cannot take square root of a negative number");
        return of_real(a, NAN);
    }
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        return x;
    }
    /* PostgreSQL derives the result's scale from the number of four-digit groups. */
    double groups = is_zero(x) ? 1 : ceil(sql_numeric_magnitude(x) / 4.0);
    return sql_numeric_root_to(a, x, result_scale((2 * groups) - 1, sql_numeric_scale(x)));
}

/* Fails unless a result near 10^exponent leaves room for its guard digits. */
static bool check_size(struct sql_arena *a, double exponent)
{
    return exponent < DIGITS_MAX - (2 * GUARD_DIGITS) ||
           sql_fail(a->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                    "value overflows numeric format: at most %d digits are supported", DIGITS_MAX);
}

/* The significant digits to compute for a result near 10^exponent. 0: it rounds to zero. */
static int32_t digits_needed(double exponent, int32_t scale)
{
    return exponent + scale < -2 ? 0 : (int32_t)exponent + scale + GUARD_DIGITS;
}

const struct sql_numeric *sql_numeric_exp(struct sql_arena *a, const struct sql_numeric *x)
{
    double exponent = sql_numeric_real(x) * M_LOG10E;
    if (sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        return of_real(a, exp(exponent));
    }
    int32_t scale = result_scale(exponent, sql_numeric_scale(x));
    if (!check_size(a, exponent) || digits_needed(exponent, scale) == 0) {
        return sql_numeric_of(a, 0, scale);
    }
    struct sql_arena scratch = {.context = a->context};
    return finish(a, &scratch, exponential(&scratch, x, digits_needed(exponent, scale)), scale);
}

static bool check_positive(struct sql_arena *a, const struct sql_numeric *x)
{
    return (!sql_numeric_is_negative(x) && !is_zero(x)) ||
           sql_fail(a->context, SQLSTATE_INVALID_ARGUMENT_FOR_LOGARITHM,
                    "cannot take logarithm of %s",
                    sql_numeric_is_negative(x) ? "a negative number" : "zero");
}

const struct sql_numeric *sql_numeric_ln(struct sql_arena *a, const struct sql_numeric *x)
{
    if (!check_positive(a, x) || sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        return x;
    }
    struct sql_arena scratch = {.context = a->context};
    int32_t scale = result_scale(exponent_of_ln(&scratch, x), sql_numeric_scale(x));
    return finish(a, &scratch, logarithm(&scratch, x, scale + GUARD_DIGITS), scale);
}

const struct sql_numeric *sql_numeric_log(struct sql_arena *a, const struct sql_numeric *base,
                                          const struct sql_numeric *x)
{
    if (sql_numeric_kind(base) == SQL_NUMERIC_NAN || sql_numeric_kind(x) == SQL_NUMERIC_NAN ||
        !check_positive(a, base) || !check_positive(a, x)) {
        return of_real(a, NAN);
    }
    if (sql_numeric_kind(base) != SQL_NUMERIC_FINITE || sql_numeric_kind(x) != SQL_NUMERIC_FINITE) {
        return of_real(a, (sql_numeric_kind(x) == SQL_NUMERIC_FINITE ? 1 : INFINITY) /
                              (sql_numeric_kind(base) == SQL_NUMERIC_FINITE ? 1 : INFINITY));
    }
    struct sql_arena s = {.context = a->context};
    int32_t below = exponent_of_ln(&s, base);
    int32_t above = exponent_of_ln(&s, x);
    int32_t scale =
        result_scale(above - below, larger(sql_numeric_scale(base), sql_numeric_scale(x)));
    int32_t digits = scale + above - below + GUARD_DIGITS;
    return finish(
        a, &s,
        divide(&s, logarithm(&s, x, digits - above), logarithm(&s, base, digits - below), scale),
        scale);
}

static const struct sql_numeric *integer_power(struct sql_arena *a, const struct sql_numeric *base,
                                               int64_t exponent, int32_t digits)
{
    if (exponent < 0) {
        base = divide(a, integer(a, 1), base, larger(digits + sql_numeric_magnitude(base), 0));
    }
    const struct sql_numeric *result = integer(a, 1);
    for (int64_t rest = exponent < 0 ? -exponent : exponent; rest > 0; rest /= 2) {
        if (rest % 2 != 0) {
            result = multiply(a, result, base, digits);
        }
        if (rest > 1) {
            base = multiply(a, base, base, digits);
        }
    }
    return result;
}

static bool is_multiple(struct sql_arena *a, const struct sql_numeric *x, int64_t divisor)
{
    return sql_numeric_kind(x) != SQL_NUMERIC_FINITE ||
           is_zero(sql_numeric_modulo(a, x, integer(a, divisor)));
}

static const struct sql_numeric *finite_power(struct sql_arena *a, const struct sql_numeric *base,
                                              const struct sql_numeric *exponent)
{
    struct sql_arena s = {.context = a->context};
    int64_t whole = 0;
    bool is_small_integer = is_multiple(&s, exponent, 1) && sql_numeric_integer(exponent, &whole) &&
                            whole == (int32_t)whole;
    if (is_zero(base)) {
        return finish(a, &s, integer(&s, is_zero(exponent)),
                      is_small_integer ? result_scale(0, sql_numeric_scale(base))
                                       : SIGNIFICANT_DIGITS);
    }
    double ln = estimate_ln(&s, base);
    double size = ln == 0 ? 0 : ln * sql_numeric_real(exponent) * M_LOG10E;
    int32_t scale =
        is_small_integer
            ? result_scale(0, sql_numeric_scale(base))
            : result_scale(size, larger(sql_numeric_scale(base), sql_numeric_scale(exponent)));
    int32_t digits = check_size(a, size) ? digits_needed(size, scale) : 0;
    if (digits == 0) {
        return finish(a, &s, integer(&s, 0), scale);
    }
    digits += larger(sql_numeric_magnitude(exponent), 0);
    if (is_small_integer) {
        return finish(a, &s, integer_power(&s, base, whole, digits), scale);
    }
    const struct sql_numeric *result =
        logarithm(&s, sql_numeric_is_negative(base) ? sql_numeric_negate(&s, base) : base, digits);
    result = exponential(&s, sql_numeric_multiply(&s, result, exponent), digits);
    bool negative = sql_numeric_is_negative(base) && !is_multiple(&s, exponent, 2);
    return finish(a, &s, negative ? sql_numeric_negate(&s, result) : result, scale);
}

const struct sql_numeric *sql_numeric_power(struct sql_arena *a, const struct sql_numeric *base,
                                            const struct sql_numeric *exponent)
{
    if (is_zero(base) && sql_numeric_is_negative(exponent)) {
        sql_fail(a->context, SQLSTATE_INVALID_ARGUMENT_FOR_POWER_FUNCTION,
                 "zero raised to a negative power is undefined");
    } else if (sql_numeric_is_negative(base) && !is_multiple(a, exponent, 1)) {
        sql_fail(a->context, SQLSTATE_INVALID_ARGUMENT_FOR_POWER_FUNCTION,
                 "a negative number raised to a non-integer power yields a complex result");
    } else if (sql_numeric_kind(base) == SQL_NUMERIC_FINITE &&
               sql_numeric_kind(exponent) == SQL_NUMERIC_FINITE) {
        return finite_power(a, base, exponent);
    }
    return of_real(a, pow(sql_numeric_real(base), sql_numeric_real(exponent)));
}
