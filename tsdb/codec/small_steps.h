/* SPDX-License-Identifier: Apache-2.0 */
/* An encoding for integers that mostly change by nearly the same amount, as slow gauges and steady
 * counters do. A difference within 1 of the usual one takes two bits, and only the others take
 * more. Bit packing would give all of them the width of the larger ones.
 *
 *   steps:  first zigzag varint | usual zigzag varint | large count varint
 *           | codes: 2 bits for each of n - 1 differences, lowest bits first, padded with zeros
 *           | packed (packing.h), unless the count is 0
 *   code:   0, 1, 2: the usual difference minus 1, plus 0, plus 1. 3: the next large one.
 *
 * A large difference is packed as the zigzag of its distance from the usual one. At most a quarter
 * of the differences are large. Arithmetic is modulo 2^64. */
#ifndef TIDEMARK_TSDB_CODEC_SMALL_STEPS_H
#define TIDEMARK_TSDB_CODEC_SMALL_STEPS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

/* Appends the n words that begin with 'first' and have these n - 1 differences, if that takes at
 * most 'size_max' bytes and decodes as fast as bit packing. False: nothing is appended. */
bool small_steps_put(struct buf *out, uint64_t first, const uint64_t *deltas, size_t n,
                     size_t size_max);
/* Decodes n words. Returns false if the data is malformed or has bytes left over. */
bool small_steps_get(struct bytes data, uint64_t *words, size_t n);

#endif
