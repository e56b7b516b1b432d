/* SPDX-License-Identifier: Apache-2.0 */
/* Copies buckets into a view that may have its own, one series at a time.
 *
 *   source ──► converter ──► merge ──► writer
 *                              ▲
 *                             own
 *
 * The session's thread. */
#ifndef TIDEMARK_SQL_DML_BUCKETS_BUCKET_COPY_H
#define TIDEMARK_SQL_DML_BUCKETS_BUCKET_COPY_H

#include "sql/dml/buckets/bucket_walk.h"
#include "sql/dml/buckets/bucket_writer.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/rollup/bucket_merge.h"

struct bucket_copy {
    struct bucket_walk *source;
    struct bucket_converter *converter;
    struct bucket_walk own; /* over the writer's view */
    struct bucket_merge merge;
    struct bucket_writer writer;
    /* The view's own buckets are written too, because a load removes those that it freezes. */
    bool raises_boundary;
    uint64_t present_count; /* the buckets of the source that have contributed nothing */
};

/* Both walks and the writer must have begun the series. The caller reports a failure of the source,
 * and all others fail the statement. */
void bucket_copy_series(struct bucket_copy *k);
/* Ends the writer, and deinitializes 'own' and 'merge'. */
void bucket_copy_end(struct bucket_copy *k);

/* --- bucket_overlap.c --- */

/* Finds rows that a view and a level of history may count under different series.
 *
 * LOAD FROZEN puts the totals of many series into one, whose other tags are null. A copy compares
 * only buckets of the same series, so it would add those totals to their parts. */
struct bucket_overlap {
    struct sql_context *context;
    const struct tsdb_view *snapshot;
    const struct table *table;
    const struct table *level;
    const struct table *view; /* with the width and origin of the level */
    int64_t frozen;           /* the end of the view's frozen buckets */
    struct time_range times;
};

/* Returns the start of a bucket in which the view has more rows of one series, and the level has more of another that differs only by null tags. Returns BUCKET_WALK_END if there is none. A failed read sets the context's error. */
int64_t bucket_overlap_find(const struct bucket_overlap *o);

#endif
