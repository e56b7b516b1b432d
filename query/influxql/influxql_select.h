/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the plan of a SELECT for one measurement name at a time.
 *
 *   table or subqueries ──► rows ─────────────────────────────► columns ──► sink
 *             └───────────► a stream for each call ──► rows ──────▲
 *
 * The rows of a table pass through without being buffered. Streams and the rows of subqueries are
 * held in the statement's memory. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_SELECT_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_SELECT_H

#include "influxql/influxql_table.h"

struct influxql_select {
    struct influxql_run *run;
    const struct influxql_plan *plan;
    const char *source; /* the measurement name being read, one of plan->sources */
    /* The plan's time range and GROUP BY tags, combined with those of the outer queries: */
    struct influxql_range range;
    struct sql_list tags;
    /* In a subquery, the time range of the outermost query, which bounds every read. Otherwise
     * NULL. */
    const struct influxql_range *outermost;
};

/* The sink gets a value for each column of the plan. */
void influxql_select_run(const struct influxql_select *s, struct influxql_sink sink);

/* --- influxql_source.c --- */

/* Returns the table that the SELECT reads, or NULL if its source is not a single table. */
const struct influxql_measurement *influxql_source_table(const struct influxql_select *s);
/* Reads all tables and subqueries for the measurement name s->source as one merged input. */
void influxql_source_read(const struct influxql_select *s, const struct influxql_read *read,
                          struct influxql_sink sink);

/* --- influxql_calls.c --- */

struct influxql_stream;

/* Returns a stream for each call of the plan. Only the first 'limit' points of a series are needed,
 * unless that is 0. */
struct influxql_stream *influxql_compute_calls(const struct influxql_select *s, uint64_t limit);

#endif
