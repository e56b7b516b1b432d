/* SPDX-License-Identifier: Apache-2.0 */
/* InfluxQL, the query language of InfluxDB 1, for the route /query (decision 52).
 *
 *   text ──► statements ──► plan ──► SQL queries ──► series ──► answer
 *
 * No statement runs unless all were parsed. Each then runs by itself, up to the first that fails.
 * The statements that change databases and policies are the node's (proto/influx_query.h). */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_H

#include "sql/session/sql_language.h"

/* The argument of a call. Only the last may delete. */
enum influxql_sender { INFLUXQL_FROM_BROWSER, INFLUXQL_WITHOUT_POST, INFLUXQL_WITH_POST };

extern const struct sql_language influxql_language;

/* Whether the header Accept asks for CSV. */
bool influxql_wants_csv(const char *accept);

/* --- within this folder --- */

struct influxql_answer;
struct influxql_run;

void influxql_show(struct influxql_run *run, struct influxql_answer *answer);
/* Appends a SQL statement for each table that the running statement deletes from. */
void influxql_plan_deletes(struct influxql_run *run, struct sql_arena *a, struct sql_list *out);

#endif
