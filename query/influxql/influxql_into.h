/* SPDX-License-Identifier: Apache-2.0 */
/* SELECT INTO. It reads one snapshot, and stores its result in batches of line protocol. So it is
 * not atomic, and its rows are treated like those of any collector. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_INTO_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_INTO_H

#include "influxql/influxql_hooks.h"
#include "influxql/influxql_select.h"

/* Returns the database that gets the rows. Fails and returns NULL if it or a right is missing, or
 * if the result would overwrite its source under the name of another policy. */
const char *influxql_into_database(struct influxql_run *run, const struct influxql_plan *plan);
/* The measurement that gets the result for the measurement 'source'. */
const char *influxql_into_name(const struct influxql_plan *plan, const char *source);
/* Stores the result for one measurement. A row that cannot be stored counts as refused. */
void influxql_into_store(const struct influxql_select *s, const char *database,
                         struct influxql_written *sum);
/* Runs the whole statement. It fails at its end if a row was refused. */
void influxql_into_run(struct influxql_run *run, struct influxql_written *sum);

/* --- influxql_overwrite.c --- */

/* Whether storing the result in its source 'm' would change a field that the plan selects. */
bool influxql_overwrites(const struct influxql_plan *plan, const struct influxql_measurement *m);

#endif
