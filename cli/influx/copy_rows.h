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

/* The state of one run of the copy, shared by all tables. */
struct copy_run {
    struct cli *cli;
    struct copy_source source;
    struct copy_state state;
    struct copy_range range;
    uint64_t step_values; /* target number of values per query */
    struct import_sender *sender;
    struct import_report report; /* its progress counts COPY_TABLE_SHARE units per table */
    uint64_t line_count;         /* lines produced in this run, including rejected lines */
    uint64_t mangled_count;      /* lines in which InfluxDB has replaced bytes that are not UTF-8 */
};

enum { COPY_TABLE_SHARE = 1000 };

/* Prepares a policy's target database before the copy, and links it if the plan says so. Fields
 * with several types are matched to the columns that metric collectors have already created, which
 * may widen such a column. */
MUST_CHECK enum err_code copy_target_prepare(struct copy_run *run, const struct copy_plan *plan,
                                             struct copy_policy *policy, struct err *e);

/* Returns the table's key in the resume file (copy_state.h). */
uint64_t copy_rows_key(const struct copy_run *run, const struct copy_policy *policy,
                       const struct copy_table *table);
/* Copies a table, resuming at the saved position. Too many rejected rows give ERR_INVALID. */
MUST_CHECK enum err_code copy_rows(struct copy_run *run, const struct copy_policy *policy,
                                   const struct copy_table *table, struct err *e);

#endif
