/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a measurement through SQL queries, so that push-down, materialized views, tiering, limits and
 * rights apply. In an EXPLAIN each query adds its plan to the explanation, and has no rows. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_TABLE_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_TABLE_H

#include "influxql/influxql_plan.h"

/* Takes rows series by series, and by time within each. What it gets is valid for the call. */
struct influxql_sink {
    void *self;
    void (*series)(void *self, const struct bytes *tags); /* perhaps no row follows */
    void (*row)(void *self, int64_t time, const struct influxql_value *values);
};

struct influxql_read {
    struct influxql_filter filter;
    struct sql_list tags; /* the names that divide the rows into series */
    bool descends;        /* both the series and the times */
    /* struct influxql_expr. Each is a name, or for influxql_table_aggregate() a call. */
    struct sql_list values;
    uint32_t required_count; /* a row has a field among that many first values */
    uint64_t limit;          /* more rows of a series may be left out; 0: none */
};

void influxql_table_read(struct influxql_run *run, const struct influxql_measurement *m,
                         const struct influxql_read *read, struct influxql_sink sink);

/* Whether SQL can compute this call for the plan's filter and buckets. */
bool influxql_table_can_aggregate(struct influxql_run *run, const struct influxql_measurement *m,
                                  const struct influxql_plan *plan,
                                  const struct influxql_expr *call);
/* Gives a row for each bucket that has rows. A call without input is null. Without buckets the time
 * is 0, or that of the point which the plan selects with first() or last(). */
void influxql_table_aggregate(struct influxql_run *run, const struct influxql_measurement *m,
                              const struct influxql_plan *plan, const struct influxql_read *read,
                              struct influxql_sink sink);

/* The distinct values of the tags in ascending order, each an array of struct bytes. 'of_series' is
 * as for influxql_filter_print(). Without it, a filter that SQL cannot express fails. */
struct sql_list influxql_table_series(struct influxql_run *run,
                                      const struct influxql_measurement *m,
                                      const struct influxql_filter *filter, struct sql_list tags,
                                      bool of_series);

int influxql_compare_tags(const struct bytes *a, const struct bytes *b, size_t count);
struct bytes *influxql_keep_tags(struct sql_arena *a, const struct bytes *tags, size_t count);

#endif
