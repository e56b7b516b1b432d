/* SPDX-License-Identifier: Apache-2.0 */
/* A stream holds the result points of one function call, series by series in query order. These
 * steps produce it:
 *
 *   rows ──► reducer ──► fill ──► transformations
 *
 * A step that takes a stream replaces its points. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_STREAM_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_STREAM_H

#include "influxql/influxql_table.h"

/* The most buckets that fill() may produce for one series. */
enum { INFLUXQL_LIMIT_BUCKETS = 10 * 1000 * 1000 };

struct influxql_history;

struct influxql_point {
    int64_t time;
    struct influxql_value value;
    /* For a selector, the values of plan->names in the selected row; or NULL. */
    const struct influxql_value *others;
};

/* A growable array of points. Initialize it as {.context = c}. The strings, tags and other values
 * of the points live in the run's arena. */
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
    size_t first; /* index of the series' first point in the stream */
    size_t end;
};

/* Initialize it as {.points.context = c}. */
struct influxql_stream {
    struct influxql_points points;
    struct sql_list series;                 /* struct influxql_series; none is empty */
    const struct influxql_history *history; /* of the source, for fill(); may be NULL */
};

/* Appends a point. Starts a new series if the pointer 'tags' differs from that of the previous
 * point. */
void influxql_stream_add(struct sql_arena *a, struct influxql_stream *stream,
                         const struct bytes *tags, struct influxql_point point);

/* Returns the bucket that contains 'time'. Without GROUP BY time(), the bucket is all of 'range',
 * and starts at 0 if the range has no lower bound. */
struct influxql_range influxql_bucket_of(const struct influxql_plan *plan,
                                         struct influxql_range range, int64_t time);

/* Adds the buckets of the range that a series lacks. If 'limit' is not 0, a series ends after so
 * many points. */
void influxql_fill(struct influxql_run *run, const struct influxql_plan *plan,
                   const struct influxql_expr *call, struct influxql_range range, uint64_t limit,
                   struct influxql_stream *stream);
/* Applies a transformation, such as derivative(), to each series of the stream. Also computes
 * integral(). */
void influxql_transform(struct influxql_run *run, const struct influxql_plan *plan,
                        const struct influxql_expr *call, struct influxql_range range,
                        struct influxql_stream *stream);

struct influxql_reduction {
    const struct influxql_plan *plan;
    const struct influxql_expr *call; /* NULL: all points are passed through */
    struct influxql_range range;
    size_t tag_count;
    size_t other_count; /* the number of values in a row after the call's input */
    struct influxql_stream *out;
};

/* Returns a sink that applies the call to each bucket. It holds one bucket's points at most. */
struct influxql_sink influxql_reducer_open(struct influxql_run *run,
                                           const struct influxql_reduction *reduction);
void influxql_reducer_close(struct influxql_sink reducer);

#endif
