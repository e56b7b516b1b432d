/* SPDX-License-Identifier: Apache-2.0 */
/* A sum of finite doubles whose bits do not depend on the order of the values.
 *
 * Each value is cut into digits of 32 bits at fixed positions, of which digit 0 counts 2^-1074. The
 * digits of one position are added as integers, without a carry. Only the four positions at the
 * largest value are kept, so a value loses less than 2^-84 of the largest. The idea is from Demmel
 * and Nguyen, "Parallel Reproducible Summation", 2015.
 *
 *   stored:  the position of the second sum u8 | four sums, signed, the lowest first */
#ifndef TIDEMARK_SQL_FUNCTIONS_SUMMARIES_SQL_FIXED_SUM_H
#define TIDEMARK_SQL_FUNCTIONS_SUMMARIES_SQL_FIXED_SUM_H

#include "sql/functions/sql_state_format.h"

enum { SQL_FIXED_SUM_DIGITS = 4 };

/* A zeroed struct is an empty sum. */
struct sql_fixed_sum {
    sql_wide digits[SQL_FIXED_SUM_DIGITS];
    int position; /* the digit position that digits[1] represents */
};

void sql_fixed_sum_add(struct sql_fixed_sum *s, double value);
/* The sum divided by 'divisor'. It is infinite only if that quotient is too large. */
double sql_fixed_sum_divide(const struct sql_fixed_sum *s, double divisor);
void sql_fixed_sum_encode(const struct sql_fixed_sum *s, struct buf *out);
/* Adds a stored sum of at most 'count' values. */
void sql_fixed_sum_merge(struct sql_fixed_sum *s, struct cursor *in, int64_t count);

#endif
