/* SPDX-License-Identifier: Apache-2.0 */
/* Converts native histograms to and from the Histogram message of Prometheus remote write 1 and 2,
 * and of remote read. */
#ifndef TIDEMARK_TSDB_METRICS_REMOTE_HISTOGRAM_H
#define TIDEMARK_TSDB_METRICS_REMOTE_HISTOGRAM_H

#include "tsdb/metrics/metric_histogram.h"

/* Limit for positive and for negative buckets; more would not fit in a column value. */
enum { REMOTE_HISTOGRAM_BUCKETS_MAX = 65536 };

/* Decodes a Histogram message into 'h', and reduces a resolution that is too high. The result may
 * fail metric_histogram_check(). ERR_CORRUPT, without a text: the message is malformed.
 * ERR_INVALID: its buckets contradict its spans, or are too many. */
MUST_CHECK enum err_code remote_histogram_read(struct bytes message, struct metric_histogram *h,
                                               int64_t *time_ms, struct err *e);
/* Appends the fields of a Histogram message. */
void remote_histogram_put(struct buf *out, const struct metric_histogram *h, int64_t time_ms);

#endif
