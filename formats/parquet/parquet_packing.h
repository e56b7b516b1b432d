/* SPDX-License-Identifier: Apache-2.0 */
/* Parquet's encodings of integers. Bits are packed from the lowest bit of each byte upward. */
#ifndef TIDEMARK_PARQUET_PARQUET_PACKING_H
#define TIDEMARK_PARQUET_PARQUET_PACKING_H

#include "base/bytes.h"

struct parquet_words {
    const uint64_t *items;
    size_t count;
};

/* The bits that a value needs: 0 to 64. */
unsigned parquet_width_of(uint64_t value);

/* Appends 'width' bits of each word, and fills the last byte with zeros. All higher bits of the
 * words must be zero. */
void parquet_pack_bits(struct parquet_words words, unsigned width, struct buf *out);

/* Appends Parquet's RLE encoding, without a length prefix. The width is from 1 to 32.
 *
 *   equal values:  count << 1 varint | the value, in whole bytes
 *   others:        groups << 1 | 1 varint | groups of 8 packed values */
void parquet_pack_runs(struct parquet_words words, unsigned width, struct buf *out);
/* Appends one RLE run of 'count' copies of 'word'. */
void parquet_pack_run(uint64_t word, size_t count, unsigned width, struct buf *out);

/* The encoding DELTA_BINARY_PACKED of at least one signed integer of 32 or 64 bits. Differences wrap
 * around at that width.
 *
 *   header:  128 varint | 4 varint | count varint | first value zigzag
 *   block:   least difference zigzag | 4 widths u8 | 4 x 32 packed differences above the least */
void parquet_pack_deltas(struct parquet_words words, unsigned width, struct buf *out);

#endif
