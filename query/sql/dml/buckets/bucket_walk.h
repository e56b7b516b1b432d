/* SPDX-License-Identifier: Apache-2.0 */
/* Steps through the buckets of a materialized view for one series at a time. One thread. */
#ifndef TIDEMARK_SQL_DML_BUCKETS_BUCKET_WALK_H
#define TIDEMARK_SQL_DML_BUCKETS_BUCKET_WALK_H

#include "sql/core/sql_context.h"
#include "tsdb/rollup/rollup_compute.h"
#include "tsdb/rollup/rollup_words.h"

#define BUCKET_WALK_END INT64_MAX

struct bucket_walk {
    struct err failure; /* the first error of reading, which ends the walk */
    int64_t invalid;    /* the last time of the series' last skipped bucket; INT64_MIN: none */

    /* The remaining fields are private. */
    struct sql_context *context;
    struct rollup_engine *engine;
    const struct series *series;
    struct time_range rest;
    struct rollup_compute *compute;
    size_t at; /* the current bucket in 'compute' */
    size_t count;
};

/* The arguments are as for rollup_compute_open(). */
void bucket_walk_init(struct bucket_walk *w, struct sql_context *c, const struct tsdb_view *v,
                      const struct table *view, uint64_t through_id);
void bucket_walk_deinit(struct bucket_walk *w); /* accepts a zeroed struct */
/* A NULL series has no buckets. times.last is below INT64_MAX. */
void bucket_walk_begin(struct bucket_walk *w, const struct series *s, struct time_range times);
/* Moves to the first bucket that starts at or after 'time', and returns its start. It skips those
 * whose expressions fail. A cancel ends the walk too. */
int64_t bucket_walk_seek(struct bucket_walk *w, int64_t time);
/* The bucket that the last seek has found. It is valid until the next call. */
struct bucket_words bucket_walk_current(struct bucket_walk *w);
/* Fails the statement if the walk has failed. Accepts a zeroed struct. */
void bucket_walk_check(const struct bucket_walk *w);

#endif
