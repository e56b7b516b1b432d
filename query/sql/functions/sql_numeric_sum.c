/* SPDX-License-Identifier: Apache-2.0 */
/* The slow paths of the running numeric sum: overflow into arbitrary precision, merging and the
 * final total. */
#include "sql/functions/sql_numeric_sum.h"

#include "sql/functions/sql_space.h"
#include "sql/types/sql_loops.h"

enum { VECTOR_COUNT_MIN = 16, WIDE_LIMBS_MAX = 4 };

/* The sum of two parts. Most long numbers, such as quotients, fit the first, which is much faster. */
struct sql_long_sum {
    sql_wide coefficient;
    int32_t scale;
    union sql_value rest; /* 0: none */
    struct sql_space space;
};

/* Multiplies by 10^digits. Returns false if the result would have more than 36 digits. */
static bool shift_up(sql_wide *coefficient, int32_t digits)
{
    enum { LAST = SQL_POWER_COUNT - 1 };
    if (digits > LAST) {
        return *coefficient == 0;
    }
    sql_wide end = (sql_wide)sql_powers_of_ten[LAST] * sql_powers_of_ten[LAST - digits];
    if (*coefficient <= -end || *coefficient >= end) {
        return false;
    }
    *coefficient *= sql_powers_of_ten[digits];
    return true;
}

/* Adds a number to the first part. Returns false, without adding, if it does not fit. */
static bool add_wide(struct sql_long_sum *s, sql_wide coefficient, int32_t scale)
{
    int32_t common = scale > s->scale ? scale : s->scale;
    sql_wide total = s->coefficient;
    if (!shift_up(&total, common - s->scale) || !shift_up(&coefficient, common - scale)) {
        return false;
    }
    s->coefficient = total + coefficient;
    s->scale = common;
    return true;
}

static bool try_add(struct sql_long_sum *s, const struct sql_numeric *number)
{
    if (sql_numeric_is_short(number)) {
        return add_wide(s, sql_short_coefficient(number), sql_short_scale(number));
    }
    const struct sql_long_numeric *x = sql_long_numeric(number);
    if (x->kind != SQL_NUMERIC_FINITE || x->count > WIDE_LIMBS_MAX) {
        return false;
    }
    sql_wide size = 0;
    for (uint32_t i = x->count; i-- > 0;) {
        size = (size * SQL_NUMERIC_BASE) + x->limbs[i];
    }
    return add_wide(s, x->negative ? -size : size, x->scale);
}

static struct sql_long_sum *long_sum_of(struct sql_call *call, struct sql_numeric_sum *s)
{
    if (s->earlier == NULL) {
        s->earlier = sql_new(call->arena, 1, sizeof *s->earlier);
    }
    return s->earlier;
}

static void add_to_long_sum(struct sql_call *call, struct sql_long_sum *s,
                            struct sql_arena *scratch, union sql_value number)
{
    if (try_add(s, number.numeric)) {
        return;
    }
    if (s->rest.integer != 0) {
        number.numeric = sql_numeric_add(scratch, s->rest.numeric, number.numeric);
    }
    s->rest = sql_space_keep(call, &s->space, SQL_NUMERIC, number);
    sql_arena_reset(scratch);
}

/* Returns the sum of 'recent', which may be 0 for none, and a number. Returns NULL if it is long. */
static const struct sql_numeric *add_short(union sql_value recent, const struct sql_numeric *number)
{
    if (recent.integer == 0) {
        return sql_numeric_is_short(number) ? number : NULL;
    }
    int64_t a = 0;
    int64_t b = 0;
    int32_t scale = sql_short_align(recent.numeric, number, &a, &b);
    return scale >= 0 && !__builtin_add_overflow(a, b, &a) ? sql_short_numeric(a, scale) : NULL;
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
        const struct sql_numeric *recent = add_short(sum.recent, number.numeric);
        if (recent != NULL) {
            sum.recent.numeric = recent;
        } else if (sql_numeric_is_short(number.numeric)) {
            add_to_long_sum(call, long_sum_of(call, &sum), &scratch, sum.recent);
            sum.recent = number;
        } else {
            add_to_long_sum(call, long_sum_of(call, &sum), &scratch, number);
        }
    }
    *s = sum;
    sql_arena_deinit(&scratch);
    return !sql_failed(call->context);
}

bool sql_numeric_sum_merge(struct sql_call *call, struct sql_numeric_sum *s,
                           const struct sql_numeric_sum *other)
{
    const struct sql_long_sum *more = other->earlier;
    if (more == NULL && sql_numeric_sum_try(s, other->recent)) {
        return true;
    }
    if (more != NULL && !add_wide(long_sum_of(call, s), more->coefficient, more->scale)) {
        struct sql_arena scratch = {.context = call->context};
        union sql_value part = {.numeric =
                                    sql_numeric_of(&scratch, more->coefficient, more->scale)};
        add_to_long_sum(call, s->earlier, &scratch, part);
        sql_arena_deinit(&scratch);
    }
    return (other->recent.integer == 0 || sql_numeric_sum_add(call, s, &other->recent, 1)) &&
           (more == NULL || more->rest.integer == 0 ||
            sql_numeric_sum_add(call, s, &more->rest, 1)) &&
           !sql_failed(call->context);
}

const struct sql_numeric *sql_numeric_sum_total(struct sql_arena *a,
                                                const struct sql_numeric_sum *s)
{
    const struct sql_numeric *recent =
        s->recent.integer != 0 ? s->recent.numeric : sql_short_numeric(0, 0);
    if (s->earlier == NULL) {
        return recent;
    }
    struct sql_long_sum sum = *s->earlier;
    bool has_recent = try_add(&sum, recent);
    const struct sql_numeric *total = sql_numeric_of(a, sum.coefficient, sum.scale);
    total = has_recent ? total : sql_numeric_add(a, total, recent);
    return sum.rest.integer != 0 ? sql_numeric_add(a, total, sum.rest.numeric) : total;
}
