/* SPDX-License-Identifier: Apache-2.0 */
/* A SELECT that is checked, with its wildcards expanded and its names resolved. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_PLAN_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_PLAN_H

#include "influxql/influxql_filter.h"
#include "sql/functions/time/sql_bucket.h"

struct influxql_plan {
    const struct influxql_statement *statement;
    struct sql_list measurements; /* struct influxql_measurement */
    struct sql_list subqueries;   /* struct influxql_plan */
    struct sql_list sources;      /* the sorted names of the measurements, also of the subqueries */
    struct influxql_filter filter;
    struct sql_list tags;     /* the sorted names in GROUP BY */
    struct sql_bucket bucket; /* of GROUP BY time(); without one, only the zone is set */
    const char *zone;         /* its name; may be NULL */
    bool descends;

    const char *time_name;
    struct sql_list column_names; /* without the time */
    struct sql_list columns;      /* struct influxql_expr */
    /* The slots from which the columns are evaluated: first the calls, then the names. */
    struct sql_list calls; /* struct influxql_expr: the outermost ones that read a series */
    struct sql_list names; /* struct influxql_expr: those outside these calls */
};

/* NULL after an error. */
const struct influxql_plan *influxql_plan_make(struct influxql_run *run,
                                               const struct influxql_statement *s);

/* Whether its only call is a selector, whose points then keep their times and their other columns. */
bool influxql_plan_selects_points(const struct influxql_plan *plan);

/* --- between influxql_plan.c and influxql_columns.c --- */

/* Sets the time's name, the columns and the slots. 'schema' has the sorted columns of the sources. */
void influxql_plan_columns(struct influxql_run *run, struct influxql_plan *plan,
                           struct sql_list schema, bool has_own_interval);

#endif
