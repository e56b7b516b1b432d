/* SPDX-License-Identifier: Apache-2.0 */
/* A continuous query is a SELECT INTO whose time range moves with the clock (decision 64). This
 * module chooses the range as InfluxDB does, and computes it. node/rules/ stores the queries and
 * their progress.
 *
 * Times are nanoseconds since 1970. All functions run under a guard, and fail through its context. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_CONTINUOUS_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_CONTINUOUS_H

#include "influxql/influxql_into.h"

struct influxql_answer;

struct influxql_progress {
    int64_t last; /* the time that the last run stood for; 0: there was none */
    int64_t due;  /* of the next run */
};

/* One statement, which does the work of one or more runs. */
struct influxql_step {
    /* Set by the caller, who zeroes the rest: */
    const char *database;
    const char *body; /* from RESAMPLE or BEGIN on */
    int64_t now;      /* not before progress.due */
    uint32_t runs_max;
    struct influxql_progress progress; /* the step advances it */

    struct influxql_range range;
    struct influxql_written written;
    struct err gap; /* why some results of the range are missing for good */
};

/* Parses and checks a query, and sets run->statement. Returns NULL after an error. */
const struct influxql_plan *influxql_continuous_plan(struct influxql_run *run, const char *body);
/* The nanoseconds between two runs. */
int64_t influxql_continuous_period(const struct influxql_plan *plan);
/* For sql_language_run(), with a struct influxql_step. */
void influxql_continuous_step(struct sql_execution *x, void *step);

/* --- the statements --- */

/* Returns the SQL for CREATE or DROP CONTINUOUS QUERY. */
char *influxql_continuous_sql(struct sql_arena *a, const struct influxql_statement *s);
/* Runs SHOW CONTINUOUS QUERIES. Returns a warning about those that do not work, or "". */
const char *influxql_continuous_show(struct sql_execution *x, struct influxql_answer *answer);

#endif
