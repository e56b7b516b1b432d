/* SPDX-License-Identifier: Apache-2.0 */
/* Tables and views as InfluxQL sees them: with a time, tags and fields.
 * docs/reference/influxql.md has the rules. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_MEASUREMENT_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_MEASUREMENT_H

#include "influxql/influxql_value.h"
#include "sql/session/sql_statement_kind.h"

struct database;
struct table;

/* One running statement. All its work runs under a guard (sql_guard.h), and errors are reported
 * through the context. */
struct influxql_run {
    struct sql_context *context;
    struct sql_arena *arena;
    struct tsdb_view *view;
    const char *database; /* the request's default database; it and 'policy' may be NULL */
    const char *policy;
    int64_t now;    /* the nanoseconds of now(); 0: the start of the transaction */
    bool reads_now; /* set by the planner */
    const struct influxql_statement *statement;
    struct sql_list explanation; /* the output lines of EXPLAIN so far */
};

struct influxql_column {
    const char *name;
    enum influxql_type type;
    bool can_group; /* the column is a tag, or may be used as a tag */
    bool not_null;
    const char *sql; /* the quoted SQL name of the column */
    enum sql_type sql_type;
};

struct influxql_measurement {
    const struct table *table;
    const char *name;
    const char *sql;         /* the qualified SQL name of the table */
    struct sql_list columns; /* struct influxql_column, sorted by name, without the time column */
    const struct influxql_column *time; /* NULL: all rows have the time 0 */
    int64_t unit_ns; /* nanoseconds per unit of a date or integer time column; otherwise 0 */
};

/* Adds the measurements of a source other than a subquery to 'out', which stays sorted by name and
 * free of duplicates. A source with neither name nor pattern matches all measurements. If the user
 * has none of 'rights' on a measurement, a pattern skips it and an explicit name fails. If no
 * retention policy is given, SELECT uses the default policy and other statements use all
 * policies. */
void influxql_find_measurements(struct influxql_run *run, const struct influxql_source *source,
                                unsigned rights, struct sql_list *out);
/* Calls influxql_find_measurements() for all sources of the running statement, which must not be a
 * SELECT. */
struct sql_list influxql_statement_measurements(struct influxql_run *run, unsigned rights);
/* Returns the database that holds the target of INTO, or NULL after an error. */
const struct database *influxql_find_target(struct influxql_run *run,
                                            const struct influxql_source *target);
/* Returns NULL if there is no such column. */
const struct influxql_column *influxql_find_column(const struct influxql_measurement *m,
                                                   const char *name, bool as_tag);

/* Sorts columns by name and type. Keeps only the first field and the first tag of each name. */
void influxql_sort_columns(struct sql_list *columns);
/* Sorts texts, and drops repeated ones. */
void influxql_sort_names(struct sql_list *names);
/* Compiles a regular expression. Returns NULL after an error. */
struct sql_regex *influxql_compile(struct sql_context *c, const char *pattern);
bool influxql_matches(struct sql_regex *regex, const char *name); /* false for NULL */

#endif
