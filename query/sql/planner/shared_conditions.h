/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows of a WITH query that none of its readers wants, so that it need not compute them.
 *
 *   one reader:  year = 2021 AND total > 0
 *   the other:   year = 2022                  ──►   the query:  year = 2021 OR year = 2022
 *
 * Each column gets a condition of its own, which can move down to the table that has the column.
 * The readers keep their conditions. */
#ifndef TIDEMARK_SQL_PLANNER_SHARED_CONDITIONS_H
#define TIDEMARK_SQL_PLANNER_SHARED_CONDITIONS_H

#include "sql/planner/sql_plan.h"

/* Returns conditions on the output of with->shared->plan. Call it after conditions have been pushed
 * down in with->left, which has all readers. */
struct sql_list sql_shared_conditions(struct sql_program *p, struct sql_plan *with);

/* Whether 'e' has one result for equal values of its columns. 1.0 equals 1.00, and 1 day equals 24
 * hours. Below a grouping, a condition that tells them apart would split a group. */
bool sql_respects_equality(const struct sql_expr *e);

#endif
