/* SPDX-License-Identifier: Apache-2.0 */
/* The slow paths of the running numeric sum: overflow into arbitrary precision, merging and the
 * final total. */
#include "sql/functions/sql_numeric_sum.h"

#include "sql/functions/sql_space.h"
#include "sql/types/sql_loops.h"

enum { VECTOR_COUNT_MIN = 16 };

struct sql_long_sum {
    union sql_value total;
    struct sql_space space;
};

static void add_to_earlier(struct sql_call *call, struct sql_numeric_sum *s,
                           struct sql_arena *scratch, union sql_value number)
{
    if (s->earlier == NULL) {
        s->earlier = sql_new(call->arena, 1, sizeof *s->earlier);
    } else {
        number.numeric = sql_numeric_add(scratch, s->earlier->total.numeric, number.numeric);
    }
    s->earlier->total = sql_space_keep(call, &s->earlier->space, SQL_NUMERIC, number);
}

bool sql_numeric_sum_add(struct sql_call *call, struct sql_numeric_sum *s,
                         const union sql_value *numbers, size_t count)
{
    struct sql_arena scratch = {.context = call->context};
    struct sql_numeric_sum sum = *s;
    union sql_value total;
    if (count >= VECTOR_COUNT_MIN && sql_loop_add_numerics(numbers, count, &total)) {
        numbers = &total;
        count = 1;
    }
    for (size_t i = 0; i < count; i++) {
        union sql_value number = numbers[i];
        if (sql_numeric_sum_try(&sum, number)) {
            continue;
        }
        if (sum.recent.integer != 0 && sql_numeric_is_short(number.numeric)) {
            number.numeric = sql_numeric_add(&scratch, sum.recent.numeric, number.numeric);
            sum.recent.integer = 0;
        }
        if (sql_numeric_is_short(number.numeric)) {
            sum.recent = number;
        } else {
            add_to_earlier(call, &sum, &scratch, number);
            sql_arena_reset(&scratch);
        }
    }
    *s = sum;
    sql_arena_deinit(&scratch);
    return !sql_failed(call->context);
}

bool sql_numeric_sum_merge(struct sql_call *call, struct sql_numeric_sum *s,
                           const struct sql_numeric_sum *other)
{
    return (other->recent.integer == 0 || sql_numeric_sum_add(call, s, &other->recent, 1)) &&
           (other->earlier == NULL || sql_numeric_sum_add(call, s, &other->earlier->total, 1));
}

const struct sql_numeric *sql_numeric_sum_total(struct sql_arena *a,
                                                const struct sql_numeric_sum *s)
{
    const struct sql_numeric *recent =
        s->recent.integer != 0 ? s->recent.numeric : sql_short_numeric(0, 0);
    return s->earlier != NULL ? sql_numeric_add(a, s->earlier->total.numeric, recent) : recent;
}
