/* SPDX-License-Identifier: Apache-2.0 */
/* Canonical Huffman codes for small alphabets.
 *
 * The lengths define a code: shorter codes come first, and those of one length follow the order of
 * their symbols. The lengths depend only on the counts, so they are the same on every machine. */
#ifndef TIDEMARK_TSDB_CODEC_PREFIX_CODE_H
#define TIDEMARK_TSDB_CODEC_PREFIX_CODE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { PREFIX_SYMBOLS_MAX = 256, PREFIX_LENGTH_MAX = 10 };

/* Computes the code lengths of n > 0 symbols from their counts, which must be at least 1. A sole
 * symbol gets length 0. */
void prefix_code_lengths(const uint16_t *counts, size_t n, uint8_t *lengths);
/* The code of each symbol, with its first bit lowest. False: a length is above the limit, or not
 * every string of bits begins with exactly one code. */
bool prefix_code_assign(const uint8_t *lengths, size_t n, uint16_t *codes);

#endif
