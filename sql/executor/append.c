/* SPDX-License-Identifier: Apache-2.0 */
/* UNION ALL: the rows of the left input, then those of the right. */
#include "sql/executor/executor.h"

static size_t append_next(struct sql_operator *op)
{
    size_t count = sql_pull_left(op);
    struct sql_list values = count > 0 ? op->plan->values : op->plan->right_values;
    count = count > 0 ? count : sql_pull_right(op);
    if (count > 0) {
        sql_emit_selected(op, op->plan->defined, sql_eval_all(op, values, count), NULL, count);
    }
    return count;
}

const struct sql_operator_type sql_append_operator = {sizeof(struct sql_operator), append_next,
                                                      NULL};
