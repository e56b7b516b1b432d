/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes a scan's batch as a tidemark.v1.ScanResponse. Any thread. */
#ifndef TIDEMARK_TSDB_QUERY_SCAN_RESPONSE_H
#define TIDEMARK_TSDB_QUERY_SCAN_RESPONSE_H

#include "tsdb/query/scan_batch.h"

/* Appends the message to 'out'. It is empty for a batch without rows that is neither the
 * first nor the last. */
void scan_response_encode(const struct scan_batch *batch, struct buf *out);

#endif
