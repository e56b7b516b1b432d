/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a correlated subquery from reading a whole table for each outer row.
 *
 * Once a scan, or a filter above one, has run many times, its rows are read once more without the
 * correlated conditions. They are stored and indexed (match_index.h), and later runs look up their
 * rows. Those runs give the same rows in the same order, so the steps above may be of any kind.
 *
 * A scan stays as it is if an index, a tag or the time finds its rows, or if they do not fit. */
#ifndef TIDEMARK_SQL_EXECUTOR_REPEATED_SCAN_H
#define TIDEMARK_SQL_EXECUTOR_REPEATED_SCAN_H

#include "sql/executor/executor.h"

/* Runs a node of kind SQL_PLAN_SUPPLIED that has a table. */
extern const struct sql_operator_type sql_repeated_scan_operator;

/* Returns the node to open for the next run of 'plan': itself, or one that looks up its rows. */
const struct sql_plan *sql_plan_for_run(struct sql_run *run, const struct sql_plan *plan);

#endif
