/* SPDX-License-Identifier: Apache-2.0 */
/* A running sum of numerics, for the state of an aggregate.
 *
 * It adds in one machine word. Only when that overflows, or a number is long, does it use memory of
 * the call's arena. The result has the largest scale of the numbers, as in PostgreSQL. */
#ifndef TIDEMARK_SQL_FUNCTIONS_SQL_NUMERIC_SUM_H
#define TIDEMARK_SQL_FUNCTIONS_SQL_NUMERIC_SUM_H

#include "sql/functions/sql_function.h"
#include "sql/types/sql_numeric.h"

struct sql_long_sum;

/* Starts zeroed, and may be moved in memory. */
struct sql_numeric_sum {
    union sql_value recent;       /* partial sum as an inline (short) numeric; 0: none */
    struct sql_long_sum *earlier; /* the rest of the sum, in arbitrary precision; may be NULL */
};

/* The fast path: adds within one machine word. Returns false, without adding, if the number is not
 * short, has another scale, or would overflow the word. */
static inline bool sql_numeric_sum_try(struct sql_numeric_sum *s, union sql_value number)
{
    int64_t total = 0;
    if (((s->recent.integer ^ number.integer) & SQL_SHORT_TAG_MASK) != 0 ||
        !sql_numeric_is_short(number.numeric) ||
        __builtin_add_overflow(s->recent.integer, number.integer & ~(int64_t)SQL_SHORT_TAG_MASK,
                               &total)) {
        return false;
    }
    s->recent.integer = total;
    return true;
}

/* The fast path for a long number or a long sum. Returns false, without adding, if both are short or
 * 128 bits are too few. */
bool sql_numeric_sum_try_long(struct sql_call *call, struct sql_numeric_sum *s,
                              union sql_value number);
/* These two return false after an error. */
bool sql_numeric_sum_add(struct sql_call *call, struct sql_numeric_sum *s,
                         const union sql_value *numbers, size_t count);
bool sql_numeric_sum_merge(struct sql_call *call, struct sql_numeric_sum *s,
                           const struct sql_numeric_sum *other);
/* Returns the total, which does not point into 's'. */
const struct sql_numeric *sql_numeric_sum_total(struct sql_arena *a,
                                                const struct sql_numeric_sum *s);

#endif
