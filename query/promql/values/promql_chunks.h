/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes series for remote read and Thanos, in the chunks of Prometheus's storage
 * (tsdb/docs/format/chunks.md in its source).
 *
 * Floats and stale markers become XOR chunks. All histograms become chunks of float histograms. */
#ifndef TIDEMARK_PROMQL_VALUES_PROMQL_CHUNKS_H
#define TIDEMARK_PROMQL_VALUES_PROMQL_CHUNKS_H

#include "promql/values/promql_values.h"

/* The protobuf message that holds a chunk. */
enum promql_chunk_form {
    PROMQL_CHUNK_OF_PROMETHEUS, /* prometheus.Chunk */
    PROMQL_CHUNK_OF_THANOS,     /* thanos.AggrChunk */
};

/* Appends each label as field 1, which it is in every message for a series. */
void promql_put_labels(struct buf *out, struct bytes labels);
/* Appends the labels of *rest, and then chunks as field 2, until they reach 'size_goal' bytes.
 * Removes the encoded samples from *rest. */
void promql_put_chunks(struct sql_context *c, struct buf *out, struct promql_series *rest,
                       enum promql_chunk_form form, size_t size_goal);

#endif
