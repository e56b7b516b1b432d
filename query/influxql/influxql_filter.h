/* SPDX-License-Identifier: Apache-2.0 */
/* Splits a WHERE clause into a time range and a condition on the other columns, and prints both as
 * SQL.
 *
 * As in InfluxDB, every comparison of the time narrows the range, even one under an OR. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_FILTER_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_FILTER_H

#include "influxql/influxql_measurement.h"

/* An inclusive time range in nanoseconds since 1970. INT64_MIN and INT64_MAX mean unbounded. */
struct influxql_range {
    int64_t first;
    int64_t last;
};

static inline struct influxql_range influxql_overlap(struct influxql_range a,
                                                     struct influxql_range b)
{
    return (struct influxql_range){a.first > b.first ? a.first : b.first,
                                   a.last < b.last ? a.last : b.last};
}

struct influxql_filter {
    struct influxql_range range;
    struct influxql_expr *condition; /* may be NULL */
    struct sql_list names; /* struct influxql_expr: the names in the condition, indexed by slot */
};

/* 'where' may be NULL. 'schema' has the sorted columns of the sources. Local times are in 'zone'. */
struct influxql_filter influxql_filter_make(struct influxql_run *run,
                                            const struct influxql_expr *where,
                                            struct sql_list schema, const struct time_zone *zone);
/* Builds the filter of the running SHOW, DELETE or DROP SERIES. Fails if the condition refers to a
 * field. */
struct influxql_filter influxql_tag_filter(struct influxql_run *run,
                                           const struct influxql_measurement *m);
/* Appends the filter as a SQL condition. Returns false if that condition accepts more rows than the
 * filter, so that the caller must recheck them. With 'of_series', the condition accepts every
 * series that could have a matching row, whatever its fields and times. */
bool influxql_filter_print(struct sql_arena *a, const struct influxql_filter *f,
                           const struct influxql_measurement *m, bool of_series, struct buf *out);

/* --- for the other parts of a statement --- */

/* Returns the type of 'name' with the given cast. A field hides a tag of the same name. */
enum influxql_type influxql_resolve(struct sql_list schema, const char *name,
                                    enum influxql_type cast);
/* Copies an expression node without its arguments. */
struct influxql_expr *influxql_copy_node(struct sql_arena *a, const struct influxql_expr *e);
/* Looks up the function of a call. Fails and returns NULL if it is unknown or the number of
 * arguments is wrong. */
const struct influxql_function *influxql_find_function(struct sql_context *c,
                                                       const struct influxql_expr *call);
/* Reads a time, a duration, or sums of them. Fails for anything else. */
int64_t influxql_read_time(struct influxql_run *run, const struct influxql_expr *e,
                           const struct time_zone *zone);
/* The SQL for the text of a tag, which is never null. */
const char *influxql_tag_sql(struct sql_arena *a, const struct influxql_column *column);

#endif
