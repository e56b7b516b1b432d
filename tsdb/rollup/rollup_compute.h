/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the buckets of a materialized view for one series at a time, as the words that its store
 * has (tsdb/catalog/rollup_definition.h). One thread at a time. The tsdb view must outlive it. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_COMPUTE_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_COMPUTE_H

#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/rollup/rollup_stored.h"

struct bucket_words;
struct rollup_compute;
struct rollup_gap;

/* A request to compute the buckets of a state view over the combined rows of some series. */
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
    /* Omit tags from errors, because the user who sees them may lack the right to read the
     * table. */
    bool hides_series;
};

/* Opens a computation that may use the stored buckets of view 'through_id'. Pass the view itself to
 * get its content, its parent for a refresh, or 0 to read only rows. 'engine' must outlive the
 * result, and may be NULL except for a state view. */
struct rollup_compute *rollup_compute_open(const struct tsdb_view *v, const struct table *view,
                                           uint64_t through_id, struct rollup_engine *engine);
void rollup_compute_close(struct rollup_compute *c); /* NULL is fine */

/* Computes a series' complete buckets from time 'from' on, and sets *reached to the last time
 * covered. It stops before 'until' after many buckets or much reading, but computes at least one
 * bucket.
 *
 * ERR_CORRUPT, ERR_IO: a block cannot be read. ERR_INVALID: the first bucket with rows of a state
 * view cannot be evaluated, or is too large. *reached is then that bucket's last time, and the
 * message names the series. */
MUST_CHECK enum err_code rollup_compute_run(struct rollup_compute *c, const struct series *s,
                                            int64_t from, int64_t until, int64_t *reached,
                                            struct err *e);

/* Like rollup_compute_run(), but merges several series. On entry, *reached is the last wanted time.
 * ERR_FULL: there are too many buckets. */
MUST_CHECK enum err_code rollup_compute_run_merged(struct rollup_compute *c,
                                                   const struct series *const *series, size_t count,
                                                   int64_t from, int64_t *reached, struct err *e);

/* The buckets of the last run that have rows, by ascending start. */
size_t rollup_compute_count(const struct rollup_compute *c);
int64_t rollup_compute_start(const struct rollup_compute *c, size_t i);
/* Valid until the next call. */
const uint64_t *rollup_compute_words(struct rollup_compute *c, size_t i);

/* The strings that belong to the words of the last call, one after the other. */
struct bytes rollup_compute_strings(const struct rollup_compute *c);

/* All of bucket i, which is valid like its words. */
struct bucket_words rollup_compute_bucket(struct rollup_compute *c, size_t i);
/* Appends bucket i to a run (rollup_words.h). */
void rollup_compute_put(struct rollup_compute *c, size_t i, struct buf *run, int64_t *before);
/* Takes a gap that the buckets computed so far have by their late rows. False: none is left. */
bool rollup_compute_take_gap(struct rollup_compute *c, struct rollup_gap *out);
/* In the units of series_reader_work(). */
uint64_t rollup_compute_work(const struct rollup_compute *c);

#endif
