/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the values of each column in InfluxDB and in the cluster. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_COUNTS_H
#define TIDEMARK_CLI_INFLUX_COPY_COUNTS_H

#include "cli/influx/copy_rows.h"
#include "cli/sql/sql_connection.h"

/* Sets source_count and target_count of every column in the policy's tables, for the run's time
 * range. A missing table or column counts as 0. Columns with is_remainder are skipped, because
 * InfluxDB cannot count them. */
MUST_CHECK enum err_code copy_counts_take(struct copy_run *run, struct copy_policy *policy,
                                          struct err *e);
/* Like copy_counts_take() for one table, over an open connection to its database. */
MUST_CHECK enum err_code copy_counts_take_table(struct copy_run *run, struct sql_connection *c,
                                                const struct copy_policy *policy,
                                                struct copy_table *t, struct err *e);

#endif
