/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows of a batch that repeat an earlier row bit for bit.
 *
 * A scan gives equal short texts one address (scan/scan_texts.c), and joins and filters keep it. So
 * work on texts that have few values needs to be done only for the first row of each. */
#ifndef TIDEMARK_SQL_EXECUTOR_REPEATS_H
#define TIDEMARK_SQL_EXECUTOR_REPEATS_H

#include "sql/executor/executor.h"

enum {
    SQL_REPEATS_ROWS_MIN = 64, /* smaller batches are not searched for repeats */
    SQL_REPEATS_FIRSTS_MAX = 512,
    SQL_REPEATS_WIDTH_MAX = 4,
};

struct sql_repeats {
    size_t count;
    uint32_t firsts[SQL_REPEATS_FIRSTS_MAX]; /* the first row of each distinct value, ascending */
    uint32_t places[SQL_LIMIT_BATCH_ROWS];   /* for each row: the index in 'firsts' of its value */
};

/* Finds the repeated rows of one or more vectors with at most one batch of rows. Returns false if
 * too few rows repeat. */
bool sql_find_repeats(const struct sql_vector *vectors, size_t width, size_t count,
                      struct sql_repeats *out);
/* Evaluates an expression over a few text columns once for each distinct combination of their
 * values. Returns false for any other expression, or if too few rows repeat. */
bool sql_eval_repeats(struct sql_operator *op, const struct sql_expr *e, struct sql_selection s,
                      struct sql_vector *out);
/* Like sql_eval_repeats(), for an expression over one date column, with results cached across
 * batches. Defined in day_results.c. */
bool sql_eval_by_day(struct sql_operator *op, const struct sql_expr *e, struct sql_selection s,
                     struct sql_vector *out);

#endif
