/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates a part of a condition ahead of time, on rows for which the query may never need it. */
#ifndef TIDEMARK_SQL_EXECUTOR_TRIAL_H
#define TIDEMARK_SQL_EXECUTOR_TRIAL_H

#include "sql/executor/executor.h"

/* Evaluates 'e' for the current batch. Returns false if that fails. An error that a value has
 * caused is then withdrawn: the condition raises it again if the query needs that value. */
bool sql_try_eval(struct sql_operator *op, const struct sql_expr *e, size_t count,
                  struct sql_vector *out);

#endif
