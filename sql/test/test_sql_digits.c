/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/types/sql_digits.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/random.h"
#include "testkit/test.h"

static void expect_integer(int64_t integer)
{
    uint8_t text[SQL_DIGITS_SIZE];
    char want[SQL_DIGITS_SIZE];
    text[sql_digits_of_integer(integer, text)] = 0;
    (void)snprintf(want, sizeof want, "%" PRId64, integer);
    EXPECT_STR((const char *)text, want);
}

TEST(sql_digits, integers_are_those_of_printf)
{
    struct random r = random_seeded(1);
    expect_integer(INT64_MIN);
    expect_integer(INT64_MAX);
    for (int64_t power = 1; power < INT64_MAX / 10; power *= 10) {
        expect_integer(power);
        expect_integer(1 - power);
    }
    for (int i = 0; i < 5000; i++) {
        expect_integer((int64_t)(random_u64(&r) >> (i % 64)));
    }
}

/* The text reads back as the value, and printf() finds none that is shorter or nearer. */
static void expect_shortest(double real)
{
    uint8_t text[SQL_DIGITS_SIZE];
    char want[2 * SQL_DIGITS_SIZE];
    size_t size = sql_digits_of_real(real, text);
    text[size] = 0;
    for (int digits = 15; digits <= 17; digits++) {
        (void)snprintf(want, sizeof want, "%.*g", digits, real);
        if (strtod(want, NULL) == real) {
            break;
        }
    }
    EXPECT(strtod((const char *)text, NULL) == real);
    if (size >= strlen(want)) {
        EXPECT_STR((const char *)text, want);
    }
}

TEST(sql_digits, floats_have_their_shortest_text)
{
    struct random r = random_seeded(2);
    for (int exponent = -13; exponent <= 49; exponent++) {
        expect_shortest(ldexp(1, exponent));
        expect_shortest(nextafter(ldexp(1, exponent), 0));
    }
    for (int i = 0; i < (test_is_full() ? 2000000 : 10000); i++) {
        double fraction = 1 + ldexp((double)(random_u64(&r) >> 12), -52);
        expect_shortest(ldexp(fraction, (int)random_below(&r, 62) - 13));
        expect_shortest(-(double)random_below(&r, UINT64_C(1) << (i % 40)) / pow(10, i % 5));
    }
}

TEST(sql_digits, floats_with_an_exponent_are_left_to_the_caller)
{
    static const double values[] = {9.9e-5, -1e15, INFINITY, NAN};
    uint8_t text[SQL_DIGITS_SIZE];
    for (size_t i = 0; i < sizeof values / sizeof *values; i++) {
        EXPECT_UINT(sql_digits_of_real(values[i], text), 0);
    }
}
