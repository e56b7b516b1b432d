/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes integers with a Huffman code (prefix_code.h) of their distances from a centre. Unlike bit
 * packing, it suits numbers that come in bursts, have very different sizes, or take a few values.
 *
 *   coded:   centre: zigzag number | entries - 1: 8 bits | entry ... | (code | extra bits) ...
 *   entry:   a 0 bit for the symbol after the previous one, or 1 | symbol: 8 bits
 *            | length of its code: 4 bits | of a literal, its distance: zigzag number
 *
 *   symbol      stands for                                       extra bits
 *   0 + k       2^k + extra times the centre                     k < 13
 *   13 + k      the distance 2^k + extra                         k < 64
 *   77 + k      the distance 1 - 2^(k + 1) + extra               k < 64
 *   141 ...     a literal: the distance in its entry             none
 *
 * The fields are those of bit_stream.h. Arithmetic is modulo 2^64. */
#ifndef TIDEMARK_TSDB_CODEC_CODED_NUMBERS_H
#define TIDEMARK_TSDB_CODEC_CODED_NUMBERS_H

#include "tsdb/codec/bit_stream.h"

/* Appends 1 to LIMIT_BLOCK_ROWS_MAX words. */
void coded_numbers_put(struct bit_writer *w, const uint64_t *words, size_t n, uint64_t centre);
/* Decodes n words. Returns false if the input is malformed. Safe on untrusted input. */
bool coded_numbers_get(struct bit_reader *r, uint64_t *words, size_t n);

#endif
