/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/functions/summaries/sql_fixed_sum.h"

#include <float.h>
#include <math.h>

#include "base/random.h"
#include "sql/test/sql_fixture.h"

static double sum_of(const double *values, size_t count, double divisor)
{
    struct sql_fixed_sum s = {0};
    for (size_t i = 0; i < count; i++) {
        sql_fixed_sum_add(&s, values[i]);
    }
    return sql_fixed_sum_divide(&s, divisor);
}

TEST(sql_fixed_sum, one_value_of_any_size_is_exact)
{
    for (int exponent = -1074; exponent <= 1023; exponent++) {
        double value = ldexp(exponent % 2 == 0 ? 2 - DBL_EPSILON : -1.1, exponent);
        EXPECT(sum_of(&value, 1, 1) == value);
    }
}

TEST(sql_fixed_sum, large_values_that_cancel_leave_the_small_one)
{
    EXPECT(sum_of((double[]){1e17, -1, -1e17}, 3, 1) == -1);
    EXPECT(sum_of((double[]){DBL_MAX, DBL_MAX}, 2, 2) == DBL_MAX);
    EXPECT(isinf(sum_of((double[]){DBL_MAX, DBL_MAX}, 2, 1)));
}

TEST(sql_fixed_sum, neither_order_nor_merging_changes_a_bit)
{
    enum { COUNT = 50 };
    for (uint64_t seed = 1; seed <= 200; seed++) {
        test_context("seed %d", (int)seed);
        struct random r = random_seeded(seed);
        double values[COUNT];
        for (size_t i = 0; i < COUNT; i++) {
            values[i] = ldexp((double)(int64_t)random_u64(&r), (int)random_below(&r, seed) - 99);
        }
        struct sql_fixed_sum merged = {0};
        for (size_t end = COUNT; end > 0; end -= 2) {
            struct sql_fixed_sum pair = {0};
            struct buf stored = {0};
            sql_fixed_sum_add(&pair, values[end - 1]);
            sql_fixed_sum_add(&pair, values[end - 2]);
            sql_fixed_sum_encode(&pair, &stored);
            struct cursor in = cursor_of(buf_bytes(&stored));
            sql_fixed_sum_merge(&merged, &in, 2);
            EXPECT(cursor_done(&in));
            buf_deinit(&stored);
        }
        EXPECT(sql_fixed_sum_divide(&merged, 1) == sum_of(values, COUNT, 1));
    }
}
