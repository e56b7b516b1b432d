/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the conditions that read the outer row out of the plan of a subquery, so that the plan can
 * run once and be joined on them.
 *
 * They rise through filters, inner joins, the kept input of a left join, sorts and projections. An
 * equality also rises through a grouping, which gets its inner operand as one more key. */
#ifndef TIDEMARK_SQL_PLANNER_JOINS_CORRELATIONS_H
#define TIDEMARK_SQL_PLANNER_JOINS_CORRELATIONS_H

#include "sql/planner/joins/join_planning.h"

/* All are expressions over the lifted plan's columns and the columns of the outer row. */
struct sql_lifted {
    struct sql_list inner_keys;
    struct sql_list outer_keys; /* outer_keys[i] = inner_keys[i] */
    struct sql_list of_outer;   /* conditions without a column of the plan */
    struct sql_list others;
};

/* 'subquery' is the expression, and 'plan' a part of its plan. This finds what sql_lift() would give,
 * but over the columns where the conditions are now. False: something else reads the outer row. */
bool sql_can_lift(struct sql_program *p, const struct sql_expr *subquery, struct sql_plan *plan,
                  struct sql_lifted *out);
/* Changes the plan. */
struct sql_lifted sql_lift(struct sql_program *p, const struct sql_expr *subquery,
                           struct sql_plan *plan);

bool sql_reads_outer_row(const struct sql_expr *subquery, const struct sql_expr *e);
/* With the arguments of the subquery in place of its slots. NULL: a subquery in it reads one. */
struct sql_expr *sql_with_outer_row(struct sql_program *p, const struct sql_expr *subquery,
                                    struct sql_expr *e);
/* Makes a projection or a grouping output a value over its input. Returns the new column. */
struct sql_expr *sql_output_value(struct sql_program *p, struct sql_plan *plan,
                                  struct sql_expr *value);

#endif
