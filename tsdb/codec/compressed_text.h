/* SPDX-License-Identifier: Apache-2.0 */
/* Compresses text, or any bytes, with LZ77 and Huffman codes (decision 67).
 *
 *   text:  size varint | literal counts | copy sizes | low bytes of the distances
 *          | high bytes of the distances | literals               five lists, see coded_bytes.h
 *
 * The first four lists have one byte for each sequence. A sequence appends so many literals, and
 * then a copy of the bytes that begin so far back. A copy may be empty, and may overlap its source.
 * A distance is never 0. The literals that remain end the text. There is at most one sequence for
 * every 8 bytes of text.
 *
 * Replicas compare the output, so the search for copies is part of the format. It gives the same
 * bytes on every machine and in every release. Any thread. */
#ifndef TIDEMARK_TSDB_CODEC_COMPRESSED_TEXT_H
#define TIDEMARK_TSDB_CODEC_COMPRESSED_TEXT_H

#include "base/bytes.h"

/* Appends a text of less than 4 GiB. The output may be slightly larger than the text. */
void compressed_text_put(struct buf *out, struct bytes text);
/* Appends to 'text' what one compressed_text_put() has written. Safe on untrusted input. False: the
 * data is malformed or stands for more than size_max bytes, and nothing is appended. */
bool compressed_text_get(struct bytes data, size_t size_max, struct buf *text);

#endif
