/* SPDX-License-Identifier: Apache-2.0 */
/* A native histogram of Prometheus, and its bytes in the column 'buckets'. Its count and its sum
 * have columns of their own.
 *
 *   buckets:  format u8 (1) | flags u8 | schema signed | [zero threshold f64] | zero count |
 *             side (positive) | side (negative) | bound count varint | bound ...
 *   flags:    bits 0-1 the reset hint; 2 is_float; 3 counts are f64; 4-5 the zero threshold, which
 *             is 0, 2^-128, or follows
 *   side:     run ... | 0
 *   run:      length varint | distance from the end of the last run, signed | count ...
 *   count:    f64, or signed: the difference from the count before it
 *   bound:    varint: 1 + thousandths, or 0 and then f64
 *
 * 'signed' is a zigzag varint. */
#ifndef TIDEMARK_TSDB_METRICS_METRIC_HISTOGRAM_H
#define TIDEMARK_TSDB_METRICS_METRIC_HISTOGRAM_H

#include "base/bytes.h"

enum {
    METRIC_SCHEMA_MIN = -4,
    METRIC_SCHEMA_MAX = 8,
    METRIC_SCHEMA_CUSTOM = -53,
};

/* The values match the Prometheus remote write protocol. */
enum metric_reset_hint {
    METRIC_RESET_UNKNOWN,
    METRIC_RESET_YES,
    METRIC_RESET_NO,
    METRIC_RESET_GAUGE,
};

/* With an exponential schema, the bucket ends at 2^(index / 2^schema), or at the negative of that.
 * With custom buckets it ends at bounds[index], and the last one at infinity. */
struct metric_bucket {
    int32_t index;
    double count; /* not cumulative; may be zero */
};

struct metric_buckets {
    struct metric_bucket *items; /* by rising index */
    size_t count;
    size_t capacity;
};

/* Starts as {0}. It owns its arrays, and keeps their memory for the next histogram. */
struct metric_histogram {
    int32_t schema;
    enum metric_reset_hint reset_hint;
    /* The sender gave the counts as floats, and remote read returns them as floats. */
    bool is_float;
    double count;
    double sum;
    double zero_threshold;
    double zero_count;
    struct metric_buckets positive;
    struct metric_buckets negative;
    double *bounds; /* ascending upper bounds of custom buckets */
    size_t bound_count;
    size_t bound_capacity;
};

void metric_histogram_deinit(struct metric_histogram *h);
/* Clears the histogram but keeps its arrays. */
void metric_histogram_reset(struct metric_histogram *h);
void metric_buckets_add(struct metric_buckets *b, int32_t index, double count);
void metric_histogram_add_bound(struct metric_histogram *h, double bound);
/* Lowers the resolution of an exponential histogram to 'schema' by merging adjacent buckets. */
void metric_histogram_reduce(struct metric_histogram *h, int32_t schema);

/* ERR_INVALID: the schema is unknown, or the buckets and bounds do not fit it. */
MUST_CHECK enum err_code metric_histogram_check(const struct metric_histogram *h, struct err *e);

/* Appends the encoding for the column 'buckets'. The histogram must pass
 * metric_histogram_check(). */
void metric_histogram_encode(const struct metric_histogram *h, struct buf *out);
/* Decodes the column values of a row into 'h'. Returns ERR_INVALID unless the result passes
 * metric_histogram_check(). */
MUST_CHECK enum err_code metric_histogram_decode(struct metric_histogram *h, double count,
                                                 double sum, struct bytes buckets, struct err *e);

#endif
