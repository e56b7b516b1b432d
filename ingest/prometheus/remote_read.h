/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of Prometheus's remote read, with the response type SAMPLES.
 *
 *   ReadRequest:   query (period, matcher ...) ...
 *   ReadResponse:  result (series (label ..., sample or histogram ...) ...) ...
 *
 * A result or a series is begun with wire_begin() and the field number below. */
#ifndef TIDEMARK_TSDB_METRICS_REMOTE_READ_H
#define TIDEMARK_TSDB_METRICS_REMOTE_READ_H

#include "tsdb/metrics/metric_histogram.h"
#include "tsdb/metrics/metric_labels.h"

enum { REMOTE_READ_RESULT = 1, REMOTE_READ_SERIES = 1 };

struct remote_query {
    int64_t from_ms; /* both ends are included */
    int64_t to_ms;
    struct cursor matchers;
};

struct remote_matcher {
    struct metric_label label; /* UTF-8 without zero bytes */
    const char *symbol;        /* =, !=, =~ or !~ */
};

/* ERR_INVALID: the request is malformed, or does not accept samples. */
MUST_CHECK enum err_code remote_read_check(struct bytes request, struct err *e);
/* These iterate over a request that has passed remote_read_check(). They return false at the
 * end. */
bool remote_read_next_query(struct cursor *request, struct remote_query *out);
bool remote_read_next_matcher(struct remote_query *q, struct remote_matcher *out);

void remote_read_put_label(struct buf *series, struct metric_label label);
/* Appends a sample. 'h' is its histogram, or NULL for a float sample. */
void remote_read_put_sample(struct buf *series, int64_t time_ms, double value,
                            const struct metric_histogram *h);

#endif
