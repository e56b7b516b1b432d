/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes float samples as write requests (tidemark.v1.WriteRequest) for the usual table 'samples'.
 *
 * It does the work of a batch (ingest/lines/line_batch.h) without looking up names and series. A
 * sender usually has one sample for each series, so only consecutive rows share their tags. */
#ifndef TIDEMARK_TSDB_METRICS_SAMPLE_REQUESTS_H
#define TIDEMARK_TSDB_METRICS_SAMPLE_REQUESTS_H

#include "ingest/metrics/metric_write.h"
#include "tsdb/catalog/table.h"

/* Returns whether the table has the default schema and can hold all rows. If so, sets *latest_ms to
 * the latest time of the rows. */
bool sample_requests_fit(const struct table *t, const struct metric_write_rows *rows,
                         int64_t *latest_ms);
/* Appends a request with rows from 'first' on, and returns their number. It has at least one row,
 * and otherwise about 'size_max' bytes at most. */
size_t sample_requests_put(const struct table *t, const struct metric_write_rows *rows,
                           size_t first, size_t size_max, struct buf *out);

#endif
