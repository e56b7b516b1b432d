/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses how many buckets of a state view to compute at a time. It reads only the times of the rows
 * and the sizes of the stored buckets. One thread at a time. The tsdb view must outlive it. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_WINDOW_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_WINDOW_H

#include "tsdb/view.h"

struct rollup_window;

/* 'through_id' as in rollup_compute_open(). */
struct rollup_window *rollup_window_open(const struct tsdb_view *v, const struct table *view,
                                         uint64_t through_id);
void rollup_window_close(struct rollup_window *w); /* NULL is fine */
/* Sets the work limit of later windows. A window always has at least one bucket. */
void rollup_window_limit(struct rollup_window *w, uint64_t work_max);
/* Lowers *until to the end of a bucket if the series' data would exceed the work limit. Sets
 * *has_data if the series has a row or bucket up to then, and otherwise leaves it unchanged. Fails
 * like series_reader_next(). */
MUST_CHECK enum err_code rollup_window_narrow(struct rollup_window *w, const struct series *s,
                                              int64_t from, int64_t *until, bool *has_data,
                                              struct err *e);
/* Estimated cost of computing the windows, in rows. */
uint64_t rollup_window_work(const struct rollup_window *w);

#endif
