/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the starts of a data directory, for the metric tidemark_starts_total. The start counter
 * of the hard state cannot do that, because every checkpoint raises it too.
 *
 *   file "starts":  count u64 | crc32c u32      little-endian
 *
 * Only monitoring reads the count. So the file is never synced, and no failure is reported. */
#ifndef TIDEMARK_NODE_DISK_START_COUNT_H
#define TIDEMARK_NODE_DISK_START_COUNT_H

#include "io/io.h"

/* Counts one start, and returns the total. Without an intact file, the total is 'fallback'.
 * The caller holds the directory's lock. */
uint64_t start_count_raise(struct io *io, const char *dir, uint64_t fallback);

#endif
