/* SPDX-License-Identifier: Apache-2.0 */
/* Reconstructs a checksummed range of a file from copies that are all corrupt,
 * but in different places.
 *
 * One checksum may cover many disk pages, so it does not tell which pages are
 * wrong. The range is cut into pieces at multiples of a power of two in the
 * file, from 1 MiB down to one sector. Each piece starts as its most likely
 * version: the bytewise majority, else a copy that is not one repeated byte.
 * Other combinations of versions are then tried until the checksum matches.
 *
 * That search is limited to about a million combinations, which is 12 pieces
 * that differ in three copies. If it fails, the other versions of each single
 * page and of each pair of pages are tried, over the whole range. Under a CRC
 * that takes a few passes over the range and one sort.
 *
 * A 32-bit checksum can match by chance in such a search, so the caller must
 * verify the finished file by other means. */
#ifndef TIDEMARK_TSDB_REPAIR_COPY_MERGE_H
#define TIDEMARK_TSDB_REPAIR_COPY_MERGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

enum { COPY_MERGE_COPIES_MAX = 8 };

struct checked_range {
    uint64_t offset; /* offset in the file */
    size_t size;
    /* Returns 0 if 'content' is what was written. */
    uint32_t (*mismatch)(const void *context, struct bytes content);
    const void *context;
    /* 'mismatch' is the XOR of a computed and an expected CRC-32C. The CRC covers
     * the range to its end, except perhaps for a header within the first 512 bytes.
     * The effect of each version is then computed once. Other functions are called
     * for each combination, so fewer combinations are searched. */
    bool is_crc;
};

/* Each copy and 'out' have range->size bytes, and 'out' overlaps no copy.
 * Returns false if no combination matches; 'out' is then undefined. */
bool copy_merge(const struct checked_range *range, const uint8_t *const *copies, size_t count,
                uint8_t *out);

#endif
