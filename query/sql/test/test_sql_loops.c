/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/types/sql_loops.h"

#include <math.h>

#include "base/cpu.h"
#include "testkit/test.h"

static const double reals[] = {0,     -0.0,   0.5,    -0.5,  1.5,      2.5,       -2.5, 7,
                               1e300, 1e-300, 0x1p51, -3e18, HUGE_VAL, -HUGE_VAL, NAN};

/* Every pair of them. The number is odd, so each loop also has a rest. */
enum { KINDS = SQL_COUNT(reals), COUNT = KINDS * KINDS };

static union sql_value a[COUNT], b[COUNT], out[COUNT];

/* for (int round = 0; begin(round); round++) runs with and without vector instructions. */
static bool begin(int round)
{
    for (size_t i = 0; i < COUNT; i++) {
        a[i].real = reals[i / KINDS];
        b[i].real = reals[i % KINDS];
    }
    cpu_allow_vectors(round > 0);
    return round < 2;
}

static bool is_same(double x, double y)
{
    return isnan(x) ? isnan(y) : sql_real(x).integer == sql_real(y).integer;
}

TEST(sql_loops, comparisons_agree_with_the_order_of_sql)
{
    for (int round = 0; begin(round); round++) {
        for (unsigned holds = 1; holds < 7; holds++) {
            sql_loop_compare_reals(holds, a, b, COUNT, out);
            for (size_t i = 0; i < COUNT; i++) {
                EXPECT_INT(out[i].integer, holds >> (1 + sql_compare(SQL_FLOAT8, a[i], b[i])) & 1);
            }
            sql_loop_compare_integers(holds, a, b, COUNT, out);
            for (size_t i = 0; i < COUNT; i++) {
                EXPECT_INT(out[i].integer, holds >> (1 + sql_compare(SQL_INT8, a[i], b[i])) & 1);
            }
        }
    }
}

TEST(sql_loops, one_doubtful_result_is_found_at_any_position)
{
    enum { LENGTH = 19 };
    for (int round = 0; begin(round); round++) {
        for (size_t at = 0; at < LENGTH; at++) {
            sql_loop_fill(sql_real(0), LENGTH, a);
            sql_loop_fill(sql_real(1e300), LENGTH, b);
            EXPECT(!sql_loop_compute('/', a, b, LENGTH, out));
            a[at].real = 1e-300;
            EXPECT(sql_loop_compute('/', a, b, LENGTH, out));
            EXPECT(!sql_loop_compute('-', a, b, LENGTH, out));
            EXPECT(out[at].real == -1e300);
            a[at].real = 1e300;
            EXPECT(sql_loop_compute('*', a, b, LENGTH, out));
            a[at].real = NAN;
            EXPECT(sql_loop_compute('+', a, b, LENGTH, out));
        }
    }
}

TEST(sql_loops, rounding_is_that_of_the_c_library)
{
    double (*const expected[])(double) = {floor, ceil, rint, trunc};
    for (int round = 0; begin(round); round++) {
        for (enum sql_real_rounding how = SQL_REAL_DOWN; how <= SQL_REAL_TO_ZERO; how++) {
            sql_loop_round_reals(how, b, COUNT, out);
            for (size_t i = 0; i < COUNT; i++) {
                EXPECT(is_same(out[i].real, expected[how](b[i].real)));
            }
        }
    }
}

TEST(sql_loops, a_conversion_is_exact_or_refused)
{
    static const int64_t edge = INT64_C(1) << 51;
    for (int round = 0; begin(round); round++) {
        for (size_t i = 0; i < KINDS; i++) {
            bool fits = fabs(reals[i]) <= 0x1p51;
            EXPECT(sql_loop_to_integers(a + (i * KINDS), edge, KINDS, out) == fits);
            EXPECT(!fits || out[0].integer == llrint(reals[i]));
        }
        const int64_t integers[] = {0, -1, edge - 1, -edge, edge, -edge - 1, INT64_MIN, INT64_MAX};
        for (size_t i = 0; i < SQL_COUNT(integers); i++) {
            sql_loop_fill(sql_integer(integers[i]), KINDS, a);
            EXPECT(sql_loop_to_reals(a, KINDS, out) == (i < 4));
            EXPECT(i >= 4 || is_same(out[0].real, (double)integers[i]));
        }
        uint64_t words[] = {0, 1, 2, 3, 99, 5, 6, 7, 8};
        EXPECT(sql_loop_scale(words, 100, 1000, SQL_COUNT(words), out));
        EXPECT_INT(out[4].integer, 99000);
        EXPECT(!sql_loop_scale(words, 99, 1000, SQL_COUNT(words), out));
        words[1] = UINT64_MAX;
        EXPECT(!sql_loop_scale(words, 100, 1000, SQL_COUNT(words), out));
    }
}

TEST(sql_loops, deviations_survive_a_large_mean_and_are_zero_for_equal_values)
{
    for (int round = 0; begin(round); round++) {
        for (size_t i = 0; i < 101; i++) {
            a[i].real = 1e12 + (double)i;
            b[i].real = 0.1;
        }
        struct sql_deviations d = sql_loop_deviations(a, b, 101);
        EXPECT(d.sum[0] == 101e12 + 5050);
        EXPECT(d.squares[0] == 85850);
        EXPECT(d.squares[1] == 0);
        EXPECT(d.products == 0);
        EXPECT(sql_loop_deviations(a, a, 101).products == 85850);
    }
}
