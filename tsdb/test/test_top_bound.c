/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/unordered/top_bound.h"

#include <math.h>

#include "testkit/test.h"

/* Returns a bit for each of the values that stays. */
static unsigned add_reals(struct top_bound *t, const double values[3])
{
    uint64_t words[3];
    uint16_t kept[3];
    struct flat_column c;
    memcpy(words, values, sizeof words);
    flat_column_init(&c, &(struct rows){.count = 3},
                     &(struct rows_column){.type = VALUE_DOUBLE, .words = words});
    unsigned bits = 0;
    for (size_t i = top_bound_add(t, &c, (struct flat_rows){.count = 3}, kept); i-- > 0;) {
        bits |= 1U << kept[i];
    }
    flat_column_deinit(&c);
    return bits;
}

TEST(top_bound, ties_stay_and_floats_have_the_order_of_sql)
{
    struct top_bound t;
    top_bound_init(&t, (struct query_top){.count = 2, .is_descending = true}, VALUE_DOUBLE);
    EXPECT_UINT(add_reals(&t, (double[]){-3, -1, -2}), 6);
    EXPECT_UINT(add_reals(&t, (double[]){0.0, 0.0, -0.0}), 7);
    EXPECT_UINT(add_reals(&t, (double[]){-1, -HUGE_VAL, -5}), 0);
    EXPECT_UINT(add_reals(&t, (double[]){-(double)NAN, HUGE_VAL, (double)NAN}), 5);
    top_bound_deinit(&t);
}
