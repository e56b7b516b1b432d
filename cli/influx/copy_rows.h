/* SPDX-License-Identifier: Apache-2.0 */
/* Copies the rows of one table, from old to new, in steps.
 *
 * A step is one query over a range of time, whose width adapts to the density of the data. Its rows
 * are sent while they arrive, so the width does not affect the memory. The state is saved when a
 * step is acknowledged. An interrupted step is repeated, and its rows then replace themselves. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_ROWS_H
#define TIDEMARK_CLI_INFLUX_COPY_ROWS_H

#include "cli/import/import_sender.h"
#include "cli/influx/copy_plan.h"
#include "cli/influx/copy_state.h"

/* What the tables of one run share. */
struct copy_run {
    struct cli *cli;
    struct copy_source source;
    struct copy_state state;
    struct copy_range range;
    uint64_t step_values; /* that a step should have */
    struct import_sender *sender;
    struct import_report report; /* its size is COPY_TABLE_SHARE for each table */
    uint64_t line_count;         /* of this run, including the refused ones */
    uint64_t mangled_count;      /* as in struct copy_line */
};

enum { COPY_TABLE_SHARE = 1000 };

/* Before the policy's rows are copied. Links its target if the plan says so. Fits the fields that have
 * several types to the columns that collectors have created, and may widen such a column. */
MUST_CHECK enum err_code copy_target_prepare(struct copy_run *run, const struct copy_plan *plan,
                                             struct copy_policy *policy, struct err *e);

/* The table's key in the state. */
uint64_t copy_rows_key(const struct copy_run *run, const struct copy_policy *policy,
                       const struct copy_table *table);
/* Continues where the state says. ERR_INVALID also if too many rows are refused. */
MUST_CHECK enum err_code copy_rows(struct copy_run *run, const struct copy_policy *policy,
                                   const struct copy_table *table, struct err *e);

#endif
