/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the columns that the keys of an aggregation determine through a primary key.
 *
 * In GROUP BY id, name, all rows of an id have the same name. So the name is taken from the first row
 * of each group, and is neither hashed nor compared.
 *
 * An old snapshot can show a deleted row beside the transaction's own row with the same key. The two
 * then form one group, as in PostgreSQL. */
#ifndef TIDEMARK_SQL_PLANNER_DEPENDENT_KEYS_H
#define TIDEMARK_SQL_PLANNER_DEPENDENT_KEYS_H

#include "sql/planner/sql_plan.h"

/* The aggregate that takes the place of a dependent key. */
extern const struct sql_function sql_dependent_value;

/* Whether the column is of a stored table in 'from' whose primary key is among the keys. */
bool sql_depends_on_keys(struct sql_list keys, const struct sql_plan *from,
                         const struct sql_expr *column);
/* Turns the dependent texts among the keys into aggregates. Call it after the last estimate. */
void sql_drop_dependent_keys(struct sql_program *p, struct sql_plan *aggregation);

#endif
