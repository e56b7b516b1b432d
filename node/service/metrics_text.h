/* SPDX-License-Identifier: Apache-2.0 */
/* Writes metrics in the Prometheus text format, version 0.0.4:
 *
 *   # HELP tidemark_log_records_total Records written.
 *   # TYPE tidemark_log_records_total counter
 *   tidemark_log_records_total{log="raft"} 42
 *
 * A metric family has the two comment lines, and then one sample for each label. Values are in
 * base units: seconds and bytes. */
#ifndef TIDEMARK_NODE_SERVICE_METRICS_TEXT_H
#define TIDEMARK_NODE_SERVICE_METRICS_TEXT_H

#include "base/bytes.h"

#define METRICS_TEXT_TYPE "text/plain; version=0.0.4; charset=utf-8"

enum metrics_type { METRICS_GAUGE, METRICS_COUNTER, METRICS_HISTOGRAM };

/* The label of a sample. A NULL name means no label. */
struct metrics_label {
    const char *name, *value;
};

/* A histogram of durations in microseconds. Bucket i counts those below 2^i, and the last bucket
 * counts the rest. */
struct metrics_times {
    const uint64_t *buckets;
    size_t bucket_count;
    uint64_t us; /* sum of all durations */
};

void metrics_text_family(struct buf *out, const char *name, enum metrics_type type,
                         const char *help);
void metrics_text_uint(struct buf *out, const char *name, struct metrics_label label, uint64_t v);
/* Like metrics_text_uint(), with one or more labels. */
void metrics_text_labelled(struct buf *out, const char *name, const struct metrics_label *labels,
                           size_t count, uint64_t v);
/* Writes a sample given in microseconds as seconds. */
void metrics_text_us(struct buf *out, const char *name, struct metrics_label label, uint64_t us);
/* All samples of a histogram, in seconds. */
void metrics_text_times(struct buf *out, const char *name, struct metrics_label label,
                        const struct metrics_times *t);

#endif
