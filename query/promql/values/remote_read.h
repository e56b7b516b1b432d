/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of Prometheus's remote read.
 *
 *   ReadRequest:   query (period, matcher ...) ...
 *   ReadResponse:  result (series (label ..., sample or histogram ...) ...) ...
 *
 * A client that prefers chunks gets frames instead of a ReadResponse:
 *
 *   frame:  size varint | crc32c u32, big-endian | ChunkedReadResponse (series, query index)
 *
 * A result or a series is begun with wire_begin() and the field number below. */
#ifndef TIDEMARK_PROMQL_VALUES_REMOTE_READ_H
#define TIDEMARK_PROMQL_VALUES_REMOTE_READ_H

#include "tsdb/metrics/metric_histogram.h"
#include "tsdb/metrics/metric_labels.h"

enum { REMOTE_READ_RESULT = 1, REMOTE_READ_SERIES = 1, REMOTE_READ_QUERY_INDEX = 2 };

struct remote_query {
    int64_t from_ms; /* both ends are included */
    int64_t to_ms;
    struct cursor matchers; /* the message that has them */
    uint32_t matchers_field;
};

struct remote_matcher {
    struct metric_label label; /* UTF-8 without zero bytes */
    const char *symbol;        /* =, !=, =~ or !~ */
};

/* ERR_INVALID: the request is malformed, or accepts no known response type. */
MUST_CHECK enum err_code remote_read_check(struct bytes request, struct err *e);
bool remote_read_prefers_chunks(struct bytes request);
/* These iterate over a request that has passed remote_read_check(). They return false at the
 * end. */
bool remote_read_next_query(struct cursor *request, struct remote_query *out);
bool remote_read_next_matcher(struct remote_query *q, struct remote_matcher *out);

void remote_read_put_label(struct buf *series, struct metric_label label);
/* Appends a sample. 'h' is its histogram, or NULL for a float sample. */
void remote_read_put_sample(struct buf *series, int64_t time_ms, double value,
                            const struct metric_histogram *h);
void remote_read_put_frame(struct buf *out, struct bytes message);

#endif
