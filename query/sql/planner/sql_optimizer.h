/* SPDX-License-Identifier: Apache-2.0 */
/* Rewrites a bound plan without changing its result.
 *
 * Conditions move down to the scans, equalities become the keys of hash joins, queries of WITH
 * that are read once are inlined, and unread columns are removed. push_down.h says what the scans
 * then take over, and joins/join_planning.h how joins are ordered and subqueries unnested. */
#ifndef TIDEMARK_SQL_PLANNER_SQL_OPTIMIZER_H
#define TIDEMARK_SQL_PLANNER_SQL_OPTIMIZER_H

#include "sql/planner/sql_plan.h"

void sql_optimize(struct sql_program *p);

#endif
