/* SPDX-License-Identifier: Apache-2.0 */
/* The encodings of one column's values in a block, without the nulls. The encoder tries several
 * and keeps the smallest. The choice depends only on the values.
 *
 *   PLAIN       word u64 ...                                  n words
 *   CONSTANT    word zigzag varint                            n equal words
 *   OFFSETS     packed                                        the words
 *   DELTAS      first zigzag varint | packed                  differences of the words
 *   DELTAS_2    first, first delta: zigzag varints | packed   differences of the differences
 *   SMALL_STEPS see small_steps.h                             differences, most in two bits
 *   REPEATS     count varint | blob of numbers | packed
 *               the distinct integers in order of appearance, then n positions among them
 *   DECIMAL     exponent u8 | exceptions varint | (gap varint | word u64) ... | numbers
 *               Doubles as m / 10^exponent. An exception (NaN, -0.0, too many digits) has
 *               its distance from the previous exception, and its word.
 *   DECIMAL_32  the same for floats
 *   XOR         first u64 | shift u8 | packed                 (word ^ previous word) >> shift
 *   STRAND      kind u8 | wholes or reals (strand.h)          only on request
 *   STRINGS     sizes blob of numbers | bytes ...             n strings
 *   DICTIONARY  count varint | sizes blob of numbers | bytes ... | numbers
 *               the distinct strings in order of appearance, then n positions among them
 *   COMPRESSED_STRINGS, COMPRESSED_DICTIONARY
 *               the same, with a blob of compressed_text.h in place of the bytes
 *
 *   packed      see packing.h
 *   numbers     encoding u8, PLAIN to DELTAS_2 or SMALL_STEPS | its bytes
 *
 * Arithmetic is modulo 2^64, so every word survives a round trip, including INT64_MIN and the
 * payload of a NaN. The decoders are safe on untrusted input. */
#ifndef TIDEMARK_TSDB_CODEC_ENCODING_H
#define TIDEMARK_TSDB_CODEC_ENCODING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/limits.h"
#include "tsdb/codec/decimal.h"
#include "tsdb/codec/encoding_set.h"

/* These numbers are stored in files. */
enum encoding {
    ENCODING_PLAIN = 0,
    ENCODING_CONSTANT = 1,
    ENCODING_OFFSETS = 2,
    ENCODING_DELTAS = 3,
    ENCODING_DELTAS_2 = 4,
    ENCODING_DECIMAL = 5,
    ENCODING_DECIMAL_32 = 6,
    ENCODING_XOR = 7,
    ENCODING_SMALL_STEPS = 8,
    ENCODING_STRAND = 9,
    ENCODING_REPEATS = 10,
    ENCODING_STRINGS = 16,
    ENCODING_DICTIONARY = 17,
    ENCODING_COMPRESSED_STRINGS = 18,
    ENCODING_COMPRESSED_DICTIONARY = 19,
};

/* The kind of values to encode. These numbers are stored in files. */
enum encoding_kind {
    ENCODING_OF_NUMBERS, /* integers */
    ENCODING_OF_DOUBLES,
    ENCODING_OF_FLOATS, /* 32 bits; the upper half of the word is 0 */
};

static inline enum encoding_kind encoding_kind_of(enum value_type type)
{
    if (type == VALUE_FLOAT) {
        return ENCODING_OF_FLOATS;
    }
    return type == VALUE_DOUBLE ? ENCODING_OF_DOUBLES : ENCODING_OF_NUMBERS;
}

static inline enum decimal_kind encoding_decimal_kind(enum encoding_kind kind)
{
    return kind == ENCODING_OF_FLOATS ? DECIMAL_FLOAT : DECIMAL_DOUBLE;
}

/* Encodes 1 to LIMIT_BLOCK_ROWS_MAX words, and returns the chosen encoding. */
enum encoding encoding_put_words(struct buf *out, const uint64_t *words, size_t n,
                                 enum encoding_kind kind, enum encoding_set set);
/* Like encoding_put_words(), but uses the strand encoding (strand.h), which is usually smaller and
 * slower to decode. It needs part version 6. */
enum encoding encoding_put_strand(struct buf *out, const uint64_t *words, size_t n,
                                  enum encoding_kind kind);
/* False: the bytes are not n words of that encoding. */
bool encoding_get_words(uint8_t encoding, struct bytes data, uint64_t *words, size_t n);

enum encoding encoding_put_strings(struct buf *out, const struct bytes *strings, size_t n,
                                   enum encoding_set set);
/* Decodes n strings, which point into 'data' or 'text', as with encoding_open_strings(). */
bool encoding_get_strings(uint8_t encoding, struct bytes data, struct buf *text,
                          struct bytes *strings, size_t n);

/* A parsed string column: a list of strings and, for a dictionary, each value's position in the
 * list. */
struct encoded_strings {
    struct bytes bytes; /* the concatenated strings */
    size_t count;
    bool has_places; /* a dictionary; otherwise the list has each of the n values */
    uint64_t sizes[LIMIT_BLOCK_ROWS_MAX];
    uint64_t places[LIMIT_BLOCK_ROWS_MAX]; /* dictionary position of each value */
};

/* out->bytes points into 'data', or into 'text' if the strings are compressed. They then replace the
 * contents of 'text'. Compressed strings are refused if 'text' is NULL. */
bool encoding_open_strings(uint8_t encoding, struct bytes data, size_t n, struct buf *text,
                           struct encoded_strings *out);

#endif
