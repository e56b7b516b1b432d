/* SPDX-License-Identifier: Apache-2.0 */
/* Derives costs from row estimates. A node costs as much as its inputs, and a fixed amount for each
 * row that it outputs. The startup cost is the part that comes before its first row. */
#include "sql/executor/explain_costs.h"

#include <math.h>

/* PostgreSQL's cpu_operator_cost. It is below the cost of a row there, so that PostgreSQL prefers
 * to push work down. */
#define ROW_COST 0.0025

enum { VARIABLE_WIDTH = 32 }; /* assumed bytes of a value whose type has no fixed size */

struct costs {
    double startup;
    double total;
};

static struct costs costs_of(const struct sql_plan *plan)
{
    if (plan == NULL) {
        return (struct costs){0};
    }
    struct costs left = costs_of(plan->left);
    struct costs right = costs_of(plan->kind == SQL_PLAN_WITH ? plan->shared->plan : plan->right);
    if (plan->kind == SQL_PLAN_PROJECT) {
        return left;
    }
    if (plan->kind == SQL_PLAN_LIMIT && plan->left != NULL && plan->rows < plan->left->rows) {
        double share = plan->rows / plan->left->rows;
        return (struct costs){left.startup, left.startup + (share * (left.total - left.startup))};
    }
    bool reads_all_first = plan->kind == SQL_PLAN_SORT || plan->kind == SQL_PLAN_AGGREGATE;
    return (struct costs){(reads_all_first ? left.total : left.startup) + right.total,
                          left.total + right.total + (ROW_COST * plan->rows)};
}

void sql_print_costs(const struct sql_plan *plan, struct buf *out)
{
    int width = 0;
    for (uint32_t i = 0; i < plan->columns.count; i++) {
        int size = sql_type_size(sql_expr_at(plan->columns, i)->type);
        width += size > 0 ? size : VARIABLE_WIDTH;
    }
    struct costs costs = costs_of(plan);
    /* The first row comes with a whole batch, so it is cheaper under a small LIMIT. */
    costs.startup =
        fmin(costs.total, costs.startup + (ROW_COST * fmin(plan->rows, SQL_LIMIT_BATCH_ROWS)));
    buf_printf(out, "  (cost=%.2f..%.2f rows=%.0f width=%d)", costs.startup, costs.total,
               fmax(plan->rows, 1), width);
}
