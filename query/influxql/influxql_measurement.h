/* SPDX-License-Identifier: Apache-2.0 */
/* Tables and views as InfluxQL sees them: with a time, tags and fields.
 * docs/reference/influxql.md has the rules. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_MEASUREMENT_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_MEASUREMENT_H

#include "influxql/influxql_value.h"
#include "sql/session/sql_statement_kind.h"

struct table;

/* One running statement. All its work is under a guard, and fails through the context. */
struct influxql_run {
    struct sql_context *context;
    struct sql_arena *arena;
    struct tsdb_view *view;
    const char *database; /* of the request; may be NULL, as may the policy */
    const char *policy;
    const struct influxql_statement *statement;
    struct sql_list explanation; /* of an EXPLAIN: the lines so far */
};

struct influxql_column {
    const char *name;
    enum influxql_type type;
    bool can_group; /* it is a tag, or may be used as one */
    bool not_null;
    const char *sql; /* its quoted name in the table */
    enum sql_type sql_type;
};

struct influxql_measurement {
    const struct table *table;
    const char *name;
    const char *sql;                    /* its qualified name */
    struct sql_list columns;            /* struct influxql_column, without the time, by name */
    const struct influxql_column *time; /* NULL: all rows have the time 0 */
    int64_t unit_ns;                    /* of a time that is a date or an integer; else 0 */
};

/* Adds the measurements of a source other than a subquery, and keeps the list sorted by name and
 * without duplicates. A source without a name and a pattern has all. A pattern skips those that
 * the user has none of 'rights' on, and a name fails for them. Without a retention policy, a
 * SELECT means the default one, and the other statements mean all. */
void influxql_find_measurements(struct influxql_run *run, const struct influxql_source *source,
                                unsigned rights, struct sql_list *out);
/* The same for all sources of the running statement, which is no SELECT. */
struct sql_list influxql_statement_measurements(struct influxql_run *run, unsigned rights);
/* NULL: there is none. */
const struct influxql_column *influxql_find_column(const struct influxql_measurement *m,
                                                   const char *name, bool as_tag);

/* Sorts columns by name and type. Of the fields of one name, and of the tags, only the first stays. */
void influxql_sort_columns(struct sql_list *columns);
/* Sorts texts, and drops repeated ones. */
void influxql_sort_names(struct sql_list *names);
/* NULL after an error. */
struct sql_regex *influxql_compile(struct sql_context *c, const char *pattern);
bool influxql_matches(struct sql_regex *regex, const char *name); /* false for NULL */

#endif
