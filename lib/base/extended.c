/* SPDX-License-Identifier: Apache-2.0 */
/* Floating-point arithmetic in integers.
 *
 * Each operation computes its result in 128 bits and rounds it once. A result that needs more bits
 * has its lowest bit set (the sticky bit), so that rounding cannot mistake it for a tie. */
#include "base/extended.h"

#include <float.h>
#include <math.h>
#include <stdlib.h>

#include "base/check.h"

__extension__ typedef unsigned __int128 wide;

enum { BITS = 64, EXACT_POWER_MAX = 27 /* 5^27 < 2^64 */ };

/* Returns n / 2^count. For a count of 128 or more, n must be below 2^127. */
static wide drop_bits(wide n, int32_t count, enum extended_rounding rounding)
{
    CHECK(count > 0);
    if (count >= 2 * BITS) {
        return 0;
    }
    wide kept = n >> count;
    wide rest = n - (kept << count);
    wide half = (wide)1 << (count - 1);
    if (rounding == EXTENDED_TOWARD_ZERO || rest < half) {
        return kept;
    }
    return kept + (rest > half || rounding == EXTENDED_TIES_AWAY ? 1 : kept & 1);
}

static struct extended normalize(wide n, int32_t exponent, bool is_negative)
{
    /* A second round follows if n is rounded up to 2^64. */
    while (n > UINT64_MAX) {
        int32_t excess = BITS - __builtin_clzll((uint64_t)(n >> BITS));
        n = drop_bits(n, excess, EXTENDED_TIES_TO_EVEN);
        exponent += excess;
    }
    if (n == 0) {
        return (struct extended){.is_negative = is_negative};
    }
    int32_t zeros = __builtin_clzll((uint64_t)n);
    return (struct extended){(uint64_t)n << zeros, exponent - zeros, is_negative};
}

struct extended extended_of_integer(extended_integer n)
{
    return normalize(n < 0 ? 0 - (wide)n : (wide)n, 0, n < 0);
}

struct extended extended_of_double(double finite)
{
    CHECK(isfinite(finite));
    int exponent = 0;
    double fraction = frexp(fabs(finite), &exponent);
    return normalize((uint64_t)ldexp(fraction, BITS), exponent - BITS, signbit(finite) != 0);
}

static bool has_larger_magnitude(struct extended a, struct extended b)
{
    if (a.significand == 0 || b.significand == 0 || a.exponent == b.exponent) {
        return a.significand > b.significand;
    }
    return a.exponent > b.exponent;
}

struct extended extended_add(struct extended a, struct extended b)
{
    bool a_is_larger = has_larger_magnitude(a, b);
    struct extended large = a_is_larger ? a : b;
    struct extended small = a_is_larger ? b : a;
    int32_t gap = small.significand == 0 ? 0 : large.exponent - small.exponent;
    if (gap >= 2 * BITS) {
        return large;
    }
    wide sum = (wide)large.significand << (BITS - 1);
    wide term = (wide)small.significand << (BITS - 1);
    term = (term >> gap) | ((term >> gap) << gap != term ? 1U : 0U);
    sum = a.is_negative == b.is_negative ? sum + term : sum - term;
    return normalize(sum, large.exponent - (BITS - 1),
                     large.is_negative && (sum != 0 || small.is_negative));
}

struct extended extended_multiply(struct extended a, struct extended b)
{
    return normalize((wide)a.significand * b.significand, a.exponent + b.exponent,
                     a.is_negative != b.is_negative);
}

static struct extended divide(struct extended a, struct extended b)
{
    enum { GUARD_BITS = 2 };
    CHECK(b.significand != 0);
    wide dividend = (wide)a.significand << BITS;
    wide rest = (dividend % b.significand) << GUARD_BITS;
    wide quotient = ((dividend / b.significand) << GUARD_BITS) | (rest / b.significand) |
                    (rest % b.significand != 0 ? 1U : 0U);
    return normalize(quotient, a.exponent - b.exponent - BITS - GUARD_BITS,
                     a.is_negative != b.is_negative);
}

struct extended extended_scale(struct extended a, int32_t power)
{
    for (int32_t left = abs(power); left > 0; left -= EXACT_POWER_MAX) {
        extended_integer n = 1;
        for (int32_t i = 0; i < left && i < EXACT_POWER_MAX; i++) {
            n *= 10;
        }
        struct extended factor = extended_of_integer(n);
        a = power < 0 ? divide(a, factor) : extended_multiply(a, factor);
    }
    return a;
}

bool extended_to_integer(struct extended a, enum extended_rounding rounding, extended_integer *out)
{
    if (a.exponent >= BITS) {
        return false;
    }
    wide n = a.exponent >= 0 ? (wide)a.significand << a.exponent
                             : drop_bits(a.significand, -a.exponent, rounding);
    *out = a.is_negative ? -(extended_integer)n : (extended_integer)n;
    return true;
}

/* Rounds to a type that has these properties of <float.h>. */
static double narrow(struct extended a, int32_t digits, int32_t exponent_min, double max)
{
    double magnitude = HUGE_VAL;
    if (!has_larger_magnitude(a, extended_of_double(max))) {
        /* A subnormal result has fewer digits. */
        int32_t last =
            (a.exponent + BITS > exponent_min ? a.exponent + BITS : exponent_min) - digits;
        wide kept = drop_bits(a.significand, last - a.exponent, EXTENDED_TIES_TO_EVEN);
        magnitude = ldexp((double)kept, last);
    }
    return a.is_negative ? -magnitude : magnitude;
}

double extended_to_double(struct extended a)
{
    return narrow(a, DBL_MANT_DIG, DBL_MIN_EXP, DBL_MAX);
}

float extended_to_float(struct extended a)
{
    return (float)narrow(a, FLT_MANT_DIG, FLT_MIN_EXP, (double)FLT_MAX);
}
