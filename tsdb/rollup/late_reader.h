/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the store of a level of history as if its late rows had been absorbed (late_marks.h).
 *
 *   late_reader_begin() ── late_reader_next() until it is done ── again
 *
 * One thread at a time. All arguments of late_reader_open() must outlive the reader. */
#ifndef TIDEMARK_TSDB_ROLLUP_LATE_READER_H
#define TIDEMARK_TSDB_ROLLUP_LATE_READER_H

#include "tsdb/query/series_reader.h"
#include "tsdb/rollup/rollup_state.h"

struct late_reader;

/* 'store' reads the wanted words where there are no late rows. Each bucket that is in doubt
 * (late_join.h) is added to 'doubts'. Returns NULL if the view can have no late rows. */
struct late_reader *late_reader_open(const struct tsdb_view *v, const struct table *view,
                                     struct series_reader *store, struct rollup_coverage *doubts);
void late_reader_close(struct late_reader *r); /* NULL is fine */

/* Starts on the buckets of a source series that start in the inclusive range. */
void late_reader_begin(struct late_reader *r, const struct series *s, int64_t first, int64_t last);
/* Like series_reader_next() of 'store'. */
MUST_CHECK enum err_code late_reader_next(struct late_reader *r, struct rows *out, size_t max,
                                          bool *done, struct err *e);
/* In the units of series_reader_work(), without the work of 'store'. NULL is fine. */
uint64_t late_reader_work(const struct late_reader *r);

#endif
