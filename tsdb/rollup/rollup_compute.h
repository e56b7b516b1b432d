/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the buckets of a materialized view for one series at a time, as the words that its store
 * has (tsdb/catalog/rollup_definition.h). One thread at a time. The tsdb view must outlive it. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_COMPUTE_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_COMPUTE_H

#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/rollup/rollup_stored.h"

struct rollup_compute;

/* The buckets of a state view for the sum of some series. */
struct rollup_task {
    const struct tsdb_view *tsdb_view;
    const struct table *view;
    uint64_t through_id;
    const struct series *const *series;
    size_t series_count;
    struct time_range times;
};

/* SQL's executor, which computes the buckets of state views. One thread at a time. */
struct rollup_engine {
    /* Gives the buckets that have rows, by ascending start. They are valid until the next task. ERR_INVALID: an expression fails for these rows. */
    enum err_code (*run)(struct rollup_engine *engine, const struct rollup_task *task,
                         const struct rollup_bucket **buckets, size_t *count, struct err *e);
    bool hides_series; /* errors name no tags, because their reader may not read the table */
};

/* Reads through the materialized view 'through_id': the view itself for its content, or its parent
 * for a refresh. 0: only the rows. The engine must outlive it. It may be NULL unless the view has states. */
struct rollup_compute *rollup_compute_open(const struct tsdb_view *v, const struct table *view,
                                           uint64_t through_id, struct rollup_engine *engine);
void rollup_compute_close(struct rollup_compute *c); /* NULL is fine */

/* Computes the whole buckets from 'from' on. It stops before 'until' when it has many or has read
 * much, but not before it has one. *reached: the last time that it has covered. ERR_CORRUPT,
 * ERR_IO: a block cannot be read. ERR_INVALID: a bucket of a state view has no value, or is too large.
 * That bucket is the first with rows, *reached is its last time, and the text names the series. */
MUST_CHECK enum err_code rollup_compute_run(struct rollup_compute *c, const struct series *s,
                                            int64_t from, int64_t until, int64_t *reached,
                                            struct err *e);

/* The same for the sum of several series. *reached is 'until' at first. ERR_FULL: they have too many
 * buckets. */
MUST_CHECK enum err_code rollup_compute_run_merged(struct rollup_compute *c,
                                                   const struct series *const *series, size_t count,
                                                   int64_t from, int64_t *reached, struct err *e);

/* The buckets of the last run that have rows, by ascending start. */
size_t rollup_compute_count(const struct rollup_compute *c);
int64_t rollup_compute_start(const struct rollup_compute *c, size_t i);
const uint64_t *rollup_compute_words(struct rollup_compute *c, size_t i); /* until the next call */

/* Appends bucket i to a run (rollup_words.h). */
void rollup_compute_put(struct rollup_compute *c, size_t i, struct buf *run, int64_t *before);
uint64_t rollup_compute_work(const struct rollup_compute *c); /* as series_reader_work() */

#endif
