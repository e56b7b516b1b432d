/* SPDX-License-Identifier: Apache-2.0 */
/* A strand: the times of one series, or its values of one column, mostly in a bundle (bundle.h).
 * Unlike the other encodings, it has a head of a few bits, and prefers size to the speed of decoding.
 *
 *   times:      count: number | wholes
 *   values:     has nulls: 1 bit | if so, wholes: 1 for each null and 0 for each value
 *               | wholes or reals of the values, if there are any
 *   reals:      exponent: 5 bits | wholes: m | wholes: corrections
 *               A word is that of the decimal m / 10^exponent (decimal.h) plus its correction.
 *               So sums of decimals stay small in spite of their rounding errors.
 *          or   31: 5 bits | wholes: the words
 *   wholes:     first: zigzag number | factor: number | unless that is 0: order: 2 bits
 *               | of order 3, slope: zigzag number | residuals
 *               The n - 1 residuals are multiplied by the factor. They then are the distances from
 *               the first word (order 0), the differences (1), the differences of those (2), or the
 *               distances from a line through the first word that rises by slope * factor (3).
 *   residuals:  1 | coded (coded_numbers.h)
 *          or   0 | least: zigzag number | width: 7 bits | padding | slots (packing.h)
 *
 * The fields are those of bit_stream.h. Every word survives a round trip, and the bytes depend only
 * on the words. The decoders are safe on untrusted input. Any thread. */
#ifndef TIDEMARK_TSDB_CODEC_STRAND_H
#define TIDEMARK_TSDB_CODEC_STRAND_H

#include "base/bytes.h"
#include "tsdb/codec/encoding.h"

/* A run of values of a column that is not a string column, represented as in rows.h. */
struct strand_values {
    enum encoding_kind kind;
    size_t count; /* 1 to LIMIT_BLOCK_ROWS_MAX */
    uint64_t *words;
    uint8_t *nulls;
};

void strand_put_times(struct buf *out, const int64_t *times, size_t count);
void strand_put_values(struct buf *out, const struct strand_values *v);
/* Encodes only the numbers, without a count or null flags, for a column of an ordinary block. */
void strand_put_words(struct buf *out, enum encoding_kind kind, const uint64_t *words, size_t n);

/* Returns the number of times in a strand, or 0 if the strand is malformed. */
size_t strand_count_times(struct bytes strand);
/* These decoders return false if the strand is malformed. They check neither the order of times nor
 * the value range of a type. */
bool strand_get_times(struct bytes strand, int64_t *times);
bool strand_get_values(struct bytes strand, const struct strand_values *v);
bool strand_get_words(struct bytes strand, enum encoding_kind kind, uint64_t *words, size_t n);

#endif
