/* SPDX-License-Identifier: Apache-2.0 */
/* Makes functions with side effects (SQL_EFFECTS) run as often and in the same order as in
 * PostgreSQL.
 *
 * PostgreSQL takes one row at a time through the plan, and evaluates a node's expressions from left
 * to right. Our operators evaluate one expression for a whole batch, which gives the same order if
 * the batch has one row. So in a program with effects, the input of each node that calls a volatile
 * function or an observer (a function that sees side effects, such as currval()) is paced: it hands
 * on one row at a time, and only when that row is needed. The nodes below keep their batches.
 * Batches stay everywhere if nobody could see the difference: the program has a single call with
 * effects, that call has a vectorized kernel, and there is no observer. A paced node then hands on
 * as many rows as its reader is sure to need.
 *
 * The rewriting of the plan must not change which rows reach such a call. It keeps unread columns
 * with effects, and the push-down stops at nodes with effects. binder/bind_effects.c has the rules
 * that depend on the form of a query. A program without effects is not affected by any of this. */
#ifndef TIDEMARK_SQL_PLANNER_EFFECTS_H
#define TIDEMARK_SQL_PLANNER_EFFECTS_H

#include "sql/planner/sql_plan.h"

/* Whether an expression with these traits has a side effect each time it is evaluated. */
static inline bool sql_acts_by_row(unsigned traits)
{
    return (traits & SQL_HAS_EFFECT) != 0 && (traits & SQL_HAS_VOLATILE) != 0;
}

/* Whether a plan node has an expression with a side effect per row. sql_tree_acts() also checks the
 * nodes below it. */
bool sql_node_acts(const struct sql_plan *plan);
bool sql_tree_acts(const struct sql_program *p, struct sql_plan *plan);
/* SQL_HAS_EFFECT and SQL_HAS_OBSERVER of a node and all below it. */
uint16_t sql_tree_effects(const struct sql_program *p, struct sql_plan *plan);
/* Orders the conditions, and sets 'is_paced' and 'goes_by_row'. Call it when the plan is final. */
void sql_pace_effects(struct sql_program *p);

#endif
