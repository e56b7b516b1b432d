/* SPDX-License-Identifier: Apache-2.0 */
/* Checks that the executor can run an optimized plan.
 *
 * - Each node has the inputs, lists and calls that its kind needs.
 * - An expression reads only columns of its node's inputs, slots of an enclosing correlation, and
 *   rows of an enclosing WITH or recursion.
 * - Each value is read in the form in which it is stored (enum sql_storage).
 *
 * A violation is a bug of the binder or the optimizer, and fails the statement (sql_check.h). */
#ifndef TIDEMARK_SQL_PLANNER_SQL_PLAN_CHECK_H
#define TIDEMARK_SQL_PLANNER_SQL_PLAN_CHECK_H

#include "sql/planner/sql_plan.h"

/* Reports to the context of p->arena. Does nothing if that context has failed already. */
void sql_plan_check(struct sql_program *p, const enum sql_type *parameters, size_t parameter_count);

/* Whether a value of type 'given' can be read as one of type 'wanted'. */
bool sql_same_storage(enum sql_type given, enum sql_type wanted);

#endif
