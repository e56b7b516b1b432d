/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows of a batch that repeat an earlier row bit for bit.
 *
 * A scan gives equal short texts one address (scan/scan_texts.c), and joins and filters keep it. So
 * work on texts that have few values needs to be done only for the first row of each. */
#ifndef TIDEMARK_SQL_EXECUTOR_REPEATS_H
#define TIDEMARK_SQL_EXECUTOR_REPEATS_H

#include "sql/executor/executor.h"

enum {
    SQL_REPEATS_ROWS_MIN = 64, /* fewer are not worth a search */
    SQL_REPEATS_FIRSTS_MAX = 256,
    SQL_REPEATS_WIDTH_MAX = 4,
};

struct sql_repeats {
    size_t count;
    uint32_t firsts[SQL_REPEATS_FIRSTS_MAX]; /* the rows that repeat none, ascending */
    uint32_t places[SQL_LIMIT_BATCH_ROWS];   /* by row: the position of its first row among those */
};

/* Of at least one vector, and at most a batch of rows. False: too few rows repeat. */
bool sql_find_repeats(const struct sql_vector *vectors, size_t width, size_t count,
                      struct sql_repeats *out);
/* Evaluates an expression of a few columns of text once for each of their values. False: it is
 * another expression, or too few rows repeat. */
bool sql_eval_repeats(struct sql_operator *op, const struct sql_expr *e, struct sql_selection s,
                      struct sql_vector *out);
/* In day_results.c: the same for a function of one column of dates, across batches. */
bool sql_eval_by_day(struct sql_operator *op, const struct sql_expr *e, struct sql_selection s,
                     struct sql_vector *out);

#endif
