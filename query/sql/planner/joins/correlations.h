/* SPDX-License-Identifier: Apache-2.0 */
/* Decorrelation: pulls the conditions that read the outer row out of a subquery's plan, so that the
 * plan can run once and be joined on them.
 *
 * Conditions are pulled up through filters, inner joins, the preserved input of a left join, sorts
 * and projections. An equality also passes through a grouping, which gets its inner operand as an
 * extra key. */
#ifndef TIDEMARK_SQL_PLANNER_JOINS_CORRELATIONS_H
#define TIDEMARK_SQL_PLANNER_JOINS_CORRELATIONS_H

#include "sql/planner/joins/join_planning.h"

/* The conditions pulled out of a subquery, as expressions over its plan's columns and the outer
 * row. */
struct sql_lifted {
    struct sql_list inner_keys;
    struct sql_list outer_keys; /* outer_keys[i] = inner_keys[i] */
    struct sql_list of_outer;   /* conditions that read only the outer row */
    struct sql_list others;
};

/* A dry run of sql_lift() on 'plan', a subtree of the plan of 'subquery'. The conditions in *out
 * still refer to their original columns. Returns false if something that cannot be pulled up reads
 * the outer row. */
bool sql_can_lift(struct sql_program *p, const struct sql_expr *subquery, struct sql_plan *plan,
                  struct sql_lifted *out);
/* Removes the correlated conditions from 'plan' and returns them. */
struct sql_lifted sql_lift(struct sql_program *p, const struct sql_expr *subquery,
                           struct sql_plan *plan);
/* Like sql_plan_may_fail(), but ignores the conditions that become the 'others' of sql_lift(). A
 * join evaluates those only on pairs on which the subquery would, if it ran for every outer row. */
bool sql_may_fail_outside_pairs(const struct sql_expr *subquery, const struct sql_plan *plan);

bool sql_reads_outer_row(const struct sql_expr *subquery, const struct sql_expr *e);
/* Returns 'e' with the subquery's correlation slots replaced by their outer expressions. Returns
 * NULL if a nested subquery reads a slot. */
struct sql_expr *sql_with_outer_row(struct sql_program *p, const struct sql_expr *subquery,
                                    struct sql_expr *e);
/* Makes a projection or a grouping output a value over its input. Returns the new column. */
struct sql_expr *sql_output_value(struct sql_program *p, struct sql_plan *plan,
                                  struct sql_expr *value);

#endif
