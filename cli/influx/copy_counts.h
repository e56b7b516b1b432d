/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the values of each column in InfluxDB and in the cluster. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_COUNTS_H
#define TIDEMARK_CLI_INFLUX_COPY_COUNTS_H

#include "cli/influx/copy_rows.h"
#include "cli/sql/sql_connection.h"

/* Sets the two counts of every column of the policy's tables, for the range of the run. A missing
 * table or column has no values. Columns of remainders are not counted, as InfluxDB cannot. */
MUST_CHECK enum err_code copy_counts_take(struct copy_run *run, struct copy_policy *policy,
                                          struct err *e);
/* The same for one table, over an open connection to its database. */
MUST_CHECK enum err_code copy_counts_take_table(struct copy_run *run, struct sql_connection *c,
                                                const struct copy_policy *policy,
                                                struct copy_table *t, struct err *e);

#endif
