/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a measurement through SQL queries, so that push-down, materialized views, tiering, limits and
 * rights apply. In an EXPLAIN each query adds its plan to the explanation, and has no rows. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_TABLE_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_TABLE_H

#include "influxql/influxql_plan.h"

/* Receives rows series by series, in time order within each series. The arguments of a callback are
 * valid only during the call. */
struct influxql_sink {
    void *self;
    /* Starts a series, which may have no rows. */
    void (*series)(void *self, const struct bytes *tags);
    void (*row)(void *self, int64_t time, const struct influxql_value *values);
};

struct influxql_read {
    struct influxql_filter filter;
    struct sql_list tags; /* the names that divide the rows into series */
    bool descends;        /* descending order of both series and times */
    /* struct influxql_expr. Each is a name, or for influxql_table_aggregate() a call. */
    struct sql_list values;
    /* A row is returned only if it has a non-null field among this many leading 'values'. */
    uint32_t required_count;
    uint64_t limit; /* rows needed per series, beyond which rows may be omitted; 0: no limit */
    /* The call that gets the rows, or NULL. For min(), max(), first() and last() with no other
     * values than tags, the history gives the rows among which the call chooses. */
    const struct influxql_expr *selector;
    const struct influxql_plan *plan; /* has the intervals of 'selector' */
};

void influxql_table_read(struct influxql_run *run, const struct influxql_measurement *m,
                         const struct influxql_read *read, struct influxql_sink sink);

/* Whether SQL can compute this call for the plan's filter and buckets. */
bool influxql_table_can_aggregate(struct influxql_run *run, const struct influxql_measurement *m,
                                  const struct influxql_plan *plan,
                                  const struct influxql_expr *call);
/* Aggregates in SQL, and sends the sink one row for each non-empty bucket. A call without input
 * values is null. Without GROUP BY time(), the row's time is 0, or the time of the point that
 * first() or last() selects. */
void influxql_table_aggregate(struct influxql_run *run, const struct influxql_measurement *m,
                              const struct influxql_plan *plan, const struct influxql_read *read,
                              struct influxql_sink sink);

/* Returns the distinct combinations of tag values in ascending order, each an array of struct
 * bytes. 'of_series' is as for influxql_filter_print(). If it is false, a filter that SQL cannot
 * express is an error. */
struct sql_list influxql_table_series(struct influxql_run *run,
                                      const struct influxql_measurement *m,
                                      const struct influxql_filter *filter, struct sql_list tags,
                                      bool of_series);

int influxql_compare_tags(const struct bytes *a, const struct bytes *b, size_t count);
struct bytes *influxql_keep_tags(struct sql_arena *a, const struct bytes *tags, size_t count);

#endif
