/* SPDX-License-Identifier: Apache-2.0 */
/* The plan of an InfluxQL SELECT: the checked statement, with wildcards expanded and names
 * resolved. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_PLAN_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_PLAN_H

#include "influxql/influxql_filter.h"
#include "sql/functions/time/sql_bucket.h"

struct influxql_plan {
    const struct influxql_statement *statement;
    struct sql_list measurements; /* struct influxql_measurement */
    struct sql_list subqueries;   /* struct influxql_plan */
    /* The sorted names of all measurements read, including those in subqueries. */
    struct sql_list sources;
    struct influxql_filter filter;
    struct sql_list tags; /* the sorted names in GROUP BY */
    /* The buckets of GROUP BY time(); without that clause, only the zone is set. */
    struct sql_bucket bucket;
    const char *zone; /* the name of the time zone; may be NULL */
    bool descends;

    const char *time_name;
    struct sql_list column_names; /* excludes the time column */
    struct sql_list columns;      /* struct influxql_expr */
    /* The output columns are evaluated from an input row. Its slots hold the values of 'calls',
     * then those of 'names'. */
    /* Struct influxql_expr: the outermost aggregate, selector and transformation calls. */
    struct sql_list calls;
    struct sql_list names; /* struct influxql_expr: the fields and tags used outside 'calls' */
};

/* NULL after an error. */
const struct influxql_plan *influxql_plan_make(struct influxql_run *run,
                                               const struct influxql_statement *s);

/* Whether the plan's only call is a selector, such as max(). The selected points then keep their
 * own times and other columns. */
bool influxql_plan_selects_points(const struct influxql_plan *plan);

/* --- between influxql_plan.c and influxql_columns.c --- */

/* Plans the select list: sets the time column's name, the output columns and the input slots.
 * 'schema' holds the sorted columns of the sources. */
void influxql_plan_columns(struct influxql_run *run, struct influxql_plan *plan,
                           struct sql_list schema, bool has_own_interval);

#endif
