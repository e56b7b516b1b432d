/* SPDX-License-Identifier: Apache-2.0 */
/* What InfluxQL must know about the history of KEEP, which SQL reads for it. Times are in
 * nanoseconds. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_HISTORY_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_HISTORY_H

#include "influxql/influxql_plan.h"
#include "tsdb/rollup/history_read.h"

struct influxql_history {
    struct history_spans spans;
    int64_t unit_ns;
    int64_t boundary; /* the first time of the rows */
};

/* Returns NULL unless the history has times from 'from' on, and the session reads it. */
const struct influxql_history *
influxql_history_of(struct influxql_run *run, const struct influxql_measurement *m, int64_t from);
/* The same for the first measurement of that name with history, also in subqueries. */
const struct influxql_history *influxql_history_below(struct influxql_run *run,
                                                      const struct influxql_plan *plan,
                                                      const char *source, int64_t from);
/* The buckets of span 'index'. Their origin is the end of the span. */
struct bucket_scale influxql_history_scale(const struct influxql_history *h, size_t index);
/* The time at which a point of 'time' counts: the start of its frozen bucket, or 'time'. */
int64_t influxql_history_start(const struct influxql_history *h, int64_t time);

void influxql_warn_of_nan(struct sql_context *c, const char *measurement);
/* Takes the remarks of the context, and appends them to the text in 'message', warnings first.
 * Returns whether there is a warning. */
bool influxql_take_remarks(struct sql_context *c, bool wants_advice, char *message, size_t size);

#endif
