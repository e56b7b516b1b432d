/* SPDX-License-Identifier: Apache-2.0 */
/* Compresses each string of a list against all bytes before it, in the manner of LZ77. Unlike
 * the output of a library, the bytes are the same in every release (decision 10).
 *
 *   string:  piece ...
 *   piece:   2 * size varint | so many bytes
 *       or   2 * size + 1 varint | distance varint     a copy of bytes that begin so far back
 *
 * A copy does not overlap its source. One thread at a time. */
#ifndef TIDEMARK_TSDB_CODEC_TEXT_COPIES_H
#define TIDEMARK_TSDB_CODEC_TEXT_COPIES_H

#include "base/bytes.h"

struct text_copies;

struct text_copies *text_copies_open(void);
void text_copies_close(struct text_copies *c); /* NULL is fine */
/* Appends the pieces of the next string. All strings together have less than 4 GiB. */
void text_copies_put(struct text_copies *c, struct bytes string, struct buf *out);

/* Appends the next string to 'text', which holds those before it. Safe on untrusted input.
 * False: the pieces are malformed, or the text would have more than size_max bytes. */
bool text_copies_get(struct bytes pieces, size_t size_max, struct buf *text);

#endif
