/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the table column that each result column comes from. Drivers use this to look up the
 * table's name and the column's constraints. */
#ifndef TIDEMARK_SQL_PLANNER_SQL_ORIGINS_H
#define TIDEMARK_SQL_PLANNER_SQL_ORIGINS_H

#include "sql/planner/sql_plan.h"

/* One origin for each output, in the program's arena. NULL after an error. The plan must not be
 * optimized yet. As in PostgreSQL, a column keeps its origin through subqueries, joins, WITH and
 * GROUP BY, and loses it in a set operation. */
const struct sql_origin *sql_origins_find(const struct sql_program *p);

#endif
