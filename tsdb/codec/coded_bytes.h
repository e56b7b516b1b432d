/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes bytes with a Huffman code (prefix_code.h), or stores them if a code gains little.
 *
 *   stored:  2 * count varint | so many bytes
 *   coded:   2 * count + 1 varint | alphabet blob | 4 times: size of a lane varint | lane ...
 *   alphabet: 16 bits, one for each group of 16 byte values that is used | 16 bits for each such
 *            group, one for each value that is used | 4 bits for each such value: its code's length
 *
 * The first three lanes have the codes of count / 4 bytes each, and the last one has the rest. A
 * processor decodes the four at once. Bits are ordered as in bit_stream.h. The output depends only
 * on the input. Any thread. */
#ifndef TIDEMARK_TSDB_CODEC_CODED_BYTES_H
#define TIDEMARK_TSDB_CODEC_CODED_BYTES_H

#include "base/bytes.h"

/* Appends less than 4 GiB of bytes. */
void coded_bytes_put(struct buf *out, struct bytes plain);
/* Reads the output of one coded_bytes_put(), and appends its bytes to 'plain'. Safe on untrusted
 * input. False: it is malformed or has more than count_max bytes, and 'plain' may have grown. */
bool coded_bytes_get(struct cursor *in, size_t count_max, struct buf *plain);

#endif
