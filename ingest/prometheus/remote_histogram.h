/* SPDX-License-Identifier: Apache-2.0 */
/* A native histogram as the message Histogram of remote write 1 and 2, and of remote read. */
#ifndef TIDEMARK_TSDB_METRICS_REMOTE_HISTOGRAM_H
#define TIDEMARK_TSDB_METRICS_REMOTE_HISTOGRAM_H

#include "tsdb/metrics/metric_histogram.h"

enum { REMOTE_HISTOGRAM_BUCKETS_MAX = 65536 }; /* of one side; no more would fit in a value */

/* Replaces 'h', and lowers a schema that is too fine. The result may fail metric_histogram_check().
 * ERR_CORRUPT, without a text: the message is malformed. ERR_INVALID: its buckets contradict its
 * spans, or are too many. */
MUST_CHECK enum err_code remote_histogram_read(struct bytes message, struct metric_histogram *h,
                                               int64_t *time_ms, struct err *e);
/* Appends the fields of the message. */
void remote_histogram_put(struct buf *out, const struct metric_histogram *h, int64_t time_ms);

#endif
