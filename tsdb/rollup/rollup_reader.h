/* SPDX-License-Identifier: Apache-2.0 */
/* Reads exact aggregates through materialized views. It adds one series at a time to the buckets of
 * a partial scan: from stored buckets where the request's plan (rollup_plan.h) has clean ones, and
 * from the rows elsewhere.
 *
 *   rollup_reader_begin() ── rollup_reader_read() until it is done ── again
 *
 * It reads by ascending time. One thread at a time. The view and the request must outlive it. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_READER_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_READER_H

#include "tsdb/query/buckets.h"
#include "tsdb/query/scan_request.h"
#include "tsdb/view.h"

struct rollup_coverage;
struct rollup_reader;

/* A request without a plan reads only rows. */
struct rollup_reader *rollup_reader_new(const struct tsdb_view *v, const struct scan_request *r);
void rollup_reader_close(struct rollup_reader *r); /* NULL is fine */

/* Starts reading a series in the inclusive time range. */
void rollup_reader_begin(struct rollup_reader *r, const struct series *s, int64_t from,
                         int64_t until);

/* Adds a batch of rows or stored buckets to the buckets of 'group' in 'out'. ERR_FULL: there are
 * too many buckets. ERR_CORRUPT, ERR_IO: a block cannot be read. */
MUST_CHECK enum err_code rollup_reader_read(struct rollup_reader *r, struct buckets *out,
                                            size_t group, bool *done, struct err *e);

/* The buckets read so far whose late rows are in doubt (late_join.h). */
struct rollup_coverage *rollup_reader_doubts(struct rollup_reader *r);
/* In the units of series_reader_work(). */
uint64_t rollup_reader_work(const struct rollup_reader *r);

#endif
