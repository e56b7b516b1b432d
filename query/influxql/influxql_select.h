/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the plan of a SELECT for one measurement name at a time.
 *
 *   table or subqueries ──► rows ─────────────────────────────► columns ──► sink
 *             └───────────► a stream for each call ──► rows ──────▲
 *
 * The rows of a table pass through without being held. Streams and the rows of subqueries are held
 * in the statement's memory. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_SELECT_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_SELECT_H

#include "influxql/influxql_table.h"

struct influxql_select {
    struct influxql_run *run;
    const struct influxql_plan *plan;
    const char *source; /* one of the plan's */
    /* Those of the plan, with what the outer queries add: */
    struct influxql_range range;
    struct sql_list tags;
    /* Of a subquery: the range that the outermost query reads, which no read exceeds. Else NULL. */
    const struct influxql_range *outermost;
};

/* The sink gets a value for each column of the plan. */
void influxql_select_run(const struct influxql_select *s, struct influxql_sink sink);

/* --- influxql_source.c --- */

/* NULL: the source is not just one table. */
const struct influxql_measurement *influxql_source_table(const struct influxql_select *s);
/* Reads the tables and subqueries of that name as one. */
void influxql_source_read(const struct influxql_select *s, const struct influxql_read *read,
                          struct influxql_sink sink);

/* --- influxql_calls.c --- */

struct influxql_stream;

/* Returns a stream for each call of the plan. Only the first 'limit' points of a series are needed,
 * unless that is 0. */
struct influxql_stream *influxql_compute_calls(const struct influxql_select *s, uint64_t limit);

#endif
