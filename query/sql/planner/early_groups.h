/* SPDX-License-Identifier: Apache-2.0 */
/* Eager aggregation: groups the rows of a large input before joins add texts to them.
 *
 *   GROUP BY name, brand          GROUP BY name, brand
 *     sales JOIN products   ──►     (sales GROUP BY product) JOIN products
 *
 * The lower aggregation groups by every column of its input that the joins or the keys read. So the
 * joins keep, drop or repeat a partial result as they would each of its rows, and no key has to be
 * unique. The texts are then hashed once for each partial result. */
#ifndef TIDEMARK_SQL_PLANNER_EARLY_GROUPS_H
#define TIDEMARK_SQL_PLANNER_EARLY_GROUPS_H

#include "sql/planner/sql_plan.h"

/* Splits the aggregation if that is expected to pay. Call it after the joins below are ordered. */
void sql_group_early(struct sql_program *p, struct sql_plan *aggregation);

#endif
