/* SPDX-License-Identifier: Apache-2.0 */
/* The statistics of one column in a block: minimum, maximum, first, last and sum. Scans use
 * them to skip or aggregate a block without decoding it. To save space, values are stored as
 * offsets from the minimum.
 *
 *   integer  min zigzag varint | max, first, last minus min: varints
 *            | sum of (each value minus min): low varint, high varint
 *   double,  exponent u8 | min zigzag varint | max, first, last minus min: varints
 *   float    | sum zigzag varint | fix zigzag varint
 *            The integers m of the decimals m / 10^exponent. 'fix' is the word of the sum
 *            minus the word of its decimal.
 *     or     255 u8 | min, max, first, last, sum: u64
 *   string, bytes   nothing
 *
 * The statistics cover the values that are not null, in row order. Minimum and maximum skip
 * NaN, and are NaN only if all values are. The sum does not skip NaN. Such a NaN is always
 * stored as 7ff8000000000000 (float: 7fc00000), so that all machines write the same bytes. */
#ifndef TIDEMARK_TSDB_CODEC_BLOCK_STATISTICS_H
#define TIDEMARK_TSDB_CODEC_BLOCK_STATISTICS_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "tsdb/core/value.h"

struct block_statistics {
    uint64_t least, greatest, first, last; /* values as 64-bit words (rows.h) */
    /* DOUBLE, FLOAT: the bits of the sum as a double. Integers: its low 64 bits. */
    uint64_t sum_low;
    uint64_t sum_high; /* integers: the high 64 bits of the 128-bit sum */
};

/* Computes the statistics of n > 0 values. They are all zero for strings. */
void block_statistics_of(enum value_type type, const uint64_t *words, size_t n,
                         struct block_statistics *out);
void block_statistics_put(struct buf *out, enum value_type type, const struct block_statistics *s,
                          size_t n);
/* Decodes the statistics of n values. Safe on untrusted input. */
void block_statistics_get(struct cursor *c, enum value_type type, size_t n,
                          struct block_statistics *out);

#endif
