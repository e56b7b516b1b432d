/* SPDX-License-Identifier: Apache-2.0 */
#include "base/extended.h"

#include <float.h>
#include <math.h>

#include "base/random.h"
#include "testkit/test.h"

TEST(extended, has_64_bits_of_precision_on_every_processor)
{
    extended_integer n = 0;
    struct extended sum = extended_add(extended_of_integer(UINT64_MAX), extended_of_integer(2));
    EXPECT(extended_to_integer(sum, EXTENDED_TOWARD_ZERO, &n));
    EXPECT(n - 1 == UINT64_MAX);
    EXPECT_UINT(extended_scale(extended_of_integer(1), -1).significand, 0xcccccccccccccccd);
}

#if LDBL_MANT_DIG == 64
static long double native(struct extended a)
{
    return ldexpl((long double)a.significand, a.exponent) * (a.is_negative ? -1 : 1);
}

static bool same(long double a, long double b)
{
    return a == b && (signbit(a) != 0) == (signbit(b) != 0);
}

/* Runs of zeros and of ones provoke ties and carries. */
static struct extended draw(struct random *r)
{
    uint64_t bits = random_u64(r);
    bits >>= random_below(r, 64);
    struct extended a = extended_of_integer(random_chance(r, 1, 3) ? ~bits : bits);
    uint64_t spread = random_chance(r, 1, 4) ? 1200 : 70;
    a.exponent += a.significand == 0 ? 0 : (int32_t)random_below(r, 2 * spread) - (int32_t)spread;
    a.is_negative = random_chance(r, 1, 2);
    return a;
}

static void check_integer(struct extended a, enum extended_rounding rounding, long double want)
{
    extended_integer n = 0;
    bool fits = extended_to_integer(a, rounding, &n);
    REQUIRE(fits == (fabsl(want) < 0x1p127L));
    REQUIRE(!fits || n == (extended_integer)want);
}

static void check_conversions(struct extended a)
{
    long double x = native(a);
    check_integer(a, EXTENDED_TIES_TO_EVEN, rintl(x));
    check_integer(a, EXTENDED_TIES_AWAY, roundl(x));
    check_integer(a, EXTENDED_TOWARD_ZERO, truncl(x));
    double real = extended_to_double(a);
    float single = extended_to_float(a);
    REQUIRE(fabsl(x) > DBL_MAX ? isinf(real) != 0 : same(real, (double)x));
    REQUIRE(fabsl(x) > FLT_MAX ? isinf(single) != 0 : same(single, (float)x));
    REQUIRE(isinf(real) || same(native(extended_of_double(real)), real));
}

TEST(extended, equals_the_long_double_of_x86)
{
    struct random r = random_seeded(1);
    for (int32_t i = 0; i < 200000; i++) {
        test_context("round %d", i);
        struct extended a = draw(&r);
        struct extended b = draw(&r);
        int32_t power = i % 28;
        REQUIRE(same(native(extended_add(a, b)), native(a) + native(b)));
        REQUIRE(same(native(extended_multiply(a, b)), native(a) * native(b)));
        REQUIRE(same(native(extended_scale(a, power)), native(a) * powl(10, power)));
        REQUIRE(same(native(extended_scale(a, -power)), native(a) / powl(10, power)));
        check_conversions(a);
    }
}
#endif
