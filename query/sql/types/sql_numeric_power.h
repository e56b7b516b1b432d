/* SPDX-License-Identifier: Apache-2.0 */
/* Roots, powers and logarithms of numeric, with PostgreSQL's errors and its rules for the scale of
 * a result, which has at least 16 significant digits. Failures are as in sql_numeric.h. */
#ifndef TIDEMARK_SQL_TYPES_SQL_NUMERIC_POWER_H
#define TIDEMARK_SQL_TYPES_SQL_NUMERIC_POWER_H

#include "sql/types/sql_numeric.h"

/* The square root of a finite number that is not negative, rounded to 'scale'. */
const struct sql_numeric *sql_numeric_root_to(struct sql_arena *a, const struct sql_numeric *x,
                                              int32_t scale);
const struct sql_numeric *sql_numeric_root(struct sql_arena *a, const struct sql_numeric *x);
const struct sql_numeric *sql_numeric_exp(struct sql_arena *a, const struct sql_numeric *x);
const struct sql_numeric *sql_numeric_ln(struct sql_arena *a, const struct sql_numeric *x);
const struct sql_numeric *sql_numeric_log(struct sql_arena *a, const struct sql_numeric *base,
                                          const struct sql_numeric *x);
const struct sql_numeric *sql_numeric_power(struct sql_arena *a, const struct sql_numeric *base,
                                            const struct sql_numeric *exponent);

#endif
