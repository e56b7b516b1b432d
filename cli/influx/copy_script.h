/* SPDX-License-Identifier: Apache-2.0 */
/* The SQL script that replaces InfluxDB's retention policies and continuous queries. Its comments
 * name each of them, and each field that is stored under another name. */
#ifndef TIDEMARK_CLI_INFLUX_COPY_SCRIPT_H
#define TIDEMARK_CLI_INFLUX_COPY_SCRIPT_H

#include "cli/influx/copy_plan.h"

/* Appends the statements for the policy's target database. They are idempotent and can run in any
 * database. The views are created before the retention is set, so that they aggregate all rows. */
void copy_script_put(const struct copy_plan *plan, const struct copy_policy *policy,
                     struct buf *out);
/* Appends only the statements by which InfluxDB's clients find the policy under its name. */
void copy_script_put_names(const struct copy_plan *plan, const struct copy_policy *policy,
                           struct buf *out);

#endif
