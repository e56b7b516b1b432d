/* SPDX-License-Identifier: Apache-2.0 */
/* Runs an inner join as a semi join, which stops at a row's first partner.
 *
 * That is possible if the join outputs columns of only one input, and if its readers ignore how often
 * a row occurs. IN, EXISTS, DISTINCT and count(DISTINCT) are such readers, also through WITH. */
#ifndef TIDEMARK_SQL_PLANNER_JOINS_SEMI_JOINS_H
#define TIDEMARK_SQL_PLANNER_JOINS_SEMI_JOINS_H

#include "sql/planner/sql_plan.h"

/* Call it after the unused columns are removed. */
void sql_find_semi_joins(struct sql_program *p);

#endif
