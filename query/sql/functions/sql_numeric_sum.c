/* SPDX-License-Identifier: Apache-2.0 */
/* The slow paths of the running numeric sum: overflow into arbitrary precision, merging and the
 * final total. */
#include "sql/functions/sql_numeric_sum.h"

#include "sql/functions/sql_space.h"
#include "sql/types/numeric_wide.h"
#include "sql/types/sql_loops.h"

enum { VECTOR_COUNT_MIN = 16 };

/* The sum of two parts. Most long numbers, such as quotients, fit the first, which is much faster. */
struct sql_long_sum {
    sql_wide coefficient;
    int32_t scale;
    union sql_value rest; /* 0: none */
    struct sql_space space;
};

/* Multiplies by 10^digits. Returns false if the result would have more than 36 digits. */
static inline bool shift_up(sql_wide *coefficient, int32_t digits)
{
    if (digits > WIDE_DIGITS_MAX) {
        return *coefficient == 0;
    }
    sql_wide end = (sql_wide)wide_powers[WIDE_DIGITS_MAX - digits];
    if (*coefficient <= -end || *coefficient >= end) {
        return false;
    }
    *coefficient *= (sql_wide)wide_powers[digits];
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

static inline bool try_add(struct sql_long_sum *s, const struct sql_numeric *number)
{
    struct wide_number n;
    if (!wide_unpack(number, &n)) {
        return false;
    }
    sql_wide coefficient = n.negative ? -(sql_wide)n.size : (sql_wide)n.size;
    sql_wide total = 0;
    if (n.scale != s->scale || __builtin_add_overflow(s->coefficient, coefficient, &total)) {
        return add_wide(s, coefficient, n.scale);
    }
    s->coefficient = total;
    return true;
}

static struct sql_long_sum *long_sum_of(struct sql_call *call, struct sql_numeric_sum *s)
{
    if (s->earlier == NULL) {
        s->earlier = sql_take(call->arena, sizeof *s->earlier);
        *s->earlier = (struct sql_long_sum){0};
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

bool sql_numeric_sum_try_long(struct sql_call *call, struct sql_numeric_sum *s,
                              union sql_value number)
{
    if (s->earlier == NULL) {
        if (sql_numeric_is_short(number.numeric)) {
            return false;
        }
        long_sum_of(call, s)->scale = sql_long_numeric(number.numeric)->scale;
    }
    return try_add(s->earlier, number.numeric);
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
    bool has_recent = s->recent.integer == 0 || try_add(&sum, recent);
    const struct sql_numeric *total = sql_numeric_of(a, sum.coefficient, sum.scale);
    total = has_recent ? total : sql_numeric_add(a, total, recent);
    return sum.rest.integer != 0 ? sql_numeric_add(a, total, sum.rest.numeric) : total;
}
