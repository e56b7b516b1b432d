/* SPDX-License-Identifier: Apache-2.0 */
/* The points of one call, series by series in the order of the query, and the steps that make them:
 *
 *   rows ──► reducer ──► fill ──► transformations
 *
 * A step that takes a stream replaces its points. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_STREAM_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_STREAM_H

#include "influxql/influxql_table.h"

enum { INFLUXQL_LIMIT_BUCKETS = 10 * 1000 * 1000 }; /* that fill() gives one series */

struct influxql_point {
    int64_t time;
    struct influxql_value value;
    const struct influxql_value *others; /* of a selector: the plan's names in its row; or NULL */
};

/* Starts as {.context = c}. The texts, tags and other values of its points live in the run's arena. */
struct influxql_points {
    struct sql_context *context;
    struct influxql_point *items;
    size_t count;
    size_t capacity;
};

void influxql_points_add(struct influxql_points *points, struct influxql_point point);
void influxql_points_deinit(struct influxql_points *points);

struct influxql_series {
    const struct bytes *tags;
    size_t first; /* in the points of the stream */
    size_t end;
};

/* Starts as {.points.context = c}. */
struct influxql_stream {
    struct influxql_points points;
    struct sql_list series; /* struct influxql_series; none is empty */
};

/* Begins a series if 'tags' is not the pointer that the last point had. */
void influxql_stream_add(struct sql_arena *a, struct influxql_stream *stream,
                         const struct bytes *tags, struct influxql_point point);

/* The bucket of a time. Without GROUP BY time() it is the range, and an open one starts at 0. */
struct influxql_range influxql_bucket_of(const struct influxql_plan *plan,
                                         struct influxql_range range, int64_t time);

/* Adds the buckets of the range that a series lacks. If 'limit' is not 0, a series ends after so
 * many points. */
void influxql_fill(struct influxql_run *run, const struct influxql_plan *plan,
                   const struct influxql_expr *call, struct influxql_range range, uint64_t limit,
                   struct influxql_stream *stream);
/* Also for integral(). */
void influxql_transform(struct influxql_run *run, const struct influxql_plan *plan,
                        const struct influxql_expr *call, struct influxql_range range,
                        struct influxql_stream *stream);

struct influxql_reduction {
    const struct influxql_plan *plan;
    const struct influxql_expr *call; /* NULL: every point stays */
    struct influxql_range range;
    size_t tag_count;
    size_t other_count; /* of the values of a row after the input */
    struct influxql_stream *out;
};

/* Returns a sink that applies the call to each bucket. It holds one bucket's points at most. */
struct influxql_sink influxql_reducer_open(struct influxql_run *run,
                                           const struct influxql_reduction *reduction);
void influxql_reducer_close(struct influxql_sink reducer);

#endif
