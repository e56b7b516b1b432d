/* SPDX-License-Identifier: Apache-2.0 */
/* The costs that EXPLAIN prints under the setting fdw_compatibility. They are derived from the row
 * estimates, in PostgreSQL's unit. Tidemark's planner does not use them. */
#ifndef TIDEMARK_SQL_EXECUTOR_EXPLAIN_COSTS_H
#define TIDEMARK_SQL_EXECUTOR_EXPLAIN_COSTS_H

#include "sql/planner/sql_plan.h"

/* Appends "  (cost=STARTUP..TOTAL rows=N width=BYTES)". The plan must have its estimates. */
void sql_print_costs(const struct sql_plan *plan, struct buf *out);

#endif
