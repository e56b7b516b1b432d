/* SPDX-License-Identifier: Apache-2.0 */
/* Computes many sums of an integer column plus a constant from four aggregates of that column.
 *
 *   sum(x + 7)   ──►   sum(x) + 7 * count(x)
 *
 * The addition overflows for some row exactly if it does for min(x) or max(x). So the plan also
 * evaluates it for those two, and fails as the original would. */
#ifndef TIDEMARK_SQL_PLANNER_SHIFTED_SUMS_H
#define TIDEMARK_SQL_PLANNER_SHIFTED_SUMS_H

#include "sql/planner/sql_plan.h"

/* May turn the aggregation into a projection of a new one. Returns the node that now aggregates. */
struct sql_plan *sql_share_shifted_sums(struct sql_program *p, struct sql_plan *plan);

#endif
