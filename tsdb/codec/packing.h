/* SPDX-License-Identifier: Apache-2.0 */
/* Patched bit packing (PFOR). Each word takes as many bits as most of the words need, and the
 * outliers are stored as exceptions.
 *
 *   packed:     base zigzag varint | width u8 | exceptions varint | exception ...
 *               | slots: n times 'width' bits, lowest bit first, padded with zeros
 *   exception:  distance from the previous exception varint | high bits zigzag varint
 *
 * A word is base + slot + (high << width), where high is 0 except for exceptions. The base is
 * the smallest word, or a value below the median if that needs fewer bits. Arithmetic is modulo
 * 2^64, so every word survives a round trip. */
#ifndef TIDEMARK_TSDB_CODEC_PACKING_H
#define TIDEMARK_TSDB_CODEC_PACKING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

struct packing {
    uint64_t base;
    unsigned width; /* 0..64 */
    size_t size;    /* approximate encoded bytes; the size of exceptions is estimated */
};

/* Returns the signed median of an evenly spaced sample of n > 0 words. */
uint64_t packing_median(const uint64_t *words, size_t n);
/* Chooses the base and width for packing n > 0 words. The result is the same on every machine. */
struct packing packing_plan(const uint64_t *words, size_t n);
void packing_put(struct buf *out, const struct packing *p, const uint64_t *words, size_t n);
/* Unpacks n words. Returns false if the data is malformed or has bytes left over. */
bool packing_get(struct bytes data, uint64_t *words, size_t n);

/* Plain bit packing of n values of 'width' bits. 'data' holds packing_bits_size() bytes. */
size_t packing_bits_size(size_t n, unsigned width);
void packing_put_bits(uint8_t *data, const uint64_t *values, size_t n, unsigned width);

#endif
