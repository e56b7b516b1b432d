/* SPDX-License-Identifier: Apache-2.0 */
/* Internal declarations of the type numeric. The functions that run for each digit are inline. */
#ifndef TIDEMARK_SQL_TYPES_NUMERIC_PARTS_H
#define TIDEMARK_SQL_TYPES_NUMERIC_PARTS_H

#include "base/check.h"
#include "sql/types/sql_numeric.h"

enum {
    BASE = SQL_NUMERIC_BASE,
    LIMB_DIGITS = 9,
    DIGITS_MAX = SQL_LIMIT_NUMERIC_DIGITS,
    /* A product or a scaled dividend has at most 4 * DIGITS_MAX digits. */
    LIMB_COUNT_MAX = (4 * DIGITS_MAX / LIMB_DIGITS) + 8,
};

/* A non-negative integer in base 10^9, as working storage for arithmetic. */
struct limbs {
    uint32_t count;
    uint32_t limbs[LIMB_COUNT_MAX];
};

static const uint32_t limb_powers[] = {1,      10,      100,      1000,      10000,
                                       100000, 1000000, 10000000, 100000000, BASE};

static inline uint64_t sql_short_size(const struct sql_numeric *x)
{
    int64_t coefficient = sql_short_coefficient(x);
    return (uint64_t)(coefficient < 0 ? -coefficient : coefficient);
}

static inline void limbs_trim(struct limbs *w)
{
    while (w->count > 0 && w->limbs[w->count - 1] == 0) {
        w->count--;
    }
}

static inline void limbs_multiply_add(struct limbs *w, uint32_t factor, uint32_t addend)
{
    uint64_t carry = addend;
    for (uint32_t i = 0; i < w->count; i++) {
        carry += (uint64_t)w->limbs[i] * factor;
        w->limbs[i] = (uint32_t)(carry % BASE);
        carry /= BASE;
    }
    if (carry > 0) {
        CHECK(w->count < LIMB_COUNT_MAX);
        w->limbs[w->count++] = (uint32_t)carry;
    }
}

/* Returns the number of decimal digits in 'count' limbs (at least one), of which 'top' is the most
 * significant. */
static inline int32_t limbs_digit_count(uint32_t top, uint32_t count)
{
    /* 1233 / 4096 is just below log10(2). */
    int32_t digits = (32 - __builtin_clz(top | 1)) * 1233 / 4096;
    digits += (top | 1) >= limb_powers[digits] ? 1 : 0;
    return digits + ((int32_t)(count - 1) * LIMB_DIGITS);
}

/* Returns the coefficient's decimal digit with the weight 10^position. */
static inline uint32_t sql_numeric_digit(const struct sql_numeric *x, int32_t position)
{
    if (position < 0 || (uint32_t)position / LIMB_DIGITS >= sql_numeric_limb_count(x)) {
        return 0;
    }
    return sql_numeric_limb(x, (uint32_t)position / LIMB_DIGITS) /
           limb_powers[position % LIMB_DIGITS] % 10;
}

/* --- numeric_limbs.c --- */

void limbs_shift_up(struct limbs *w, int32_t digits);
/* Divides by 10^digits and rounds. 'digits' must be at least 1. */
void limbs_shift_down(struct limbs *w, int32_t digits, enum sql_rounding rounding, bool negative);
int limbs_compare(const struct limbs *x, const struct limbs *y);
/* Adds sign * y to x. The result must not be negative. */
void limbs_add(struct limbs *x, const struct limbs *y, int64_t sign);
/* Long division. x becomes the quotient. */
void limbs_divide(struct limbs *x, const struct limbs *y, struct limbs *rest);

/* --- sql_numeric.c --- */

/* Converts NaN or an infinity to numeric. A finite 'real' gives zero. */
const struct sql_numeric *sql_numeric_special(struct sql_arena *a, double real);
/* Fails with 22003. */
const struct sql_numeric *sql_numeric_overflow(struct sql_arena *a);
/* Builds a numeric with the coefficient 'w', which it may modify. */
const struct sql_numeric *sql_numeric_of_limbs(struct sql_arena *a, struct limbs *w, int32_t scale,
                                               bool negative);

#endif
