/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the bytes of a file into UTF-8 text: it decompresses gzip and converts UTF-16
 * and Windows-1252.
 *
 *   csv_decoder_feed ──► csv_decoder_next ... until it gives nothing ──► feed or end
 *
 * The first bytes of the file identify gzip and UTF-16. They cannot identify
 * Windows-1252, so the caller decides that from a sample. Invalid UTF-8 passes through.
 *
 * The output comes in bounded pieces, however well the input is compressed. One thread. */
#ifndef TIDEMARK_CSV_CSV_DECODER_H
#define TIDEMARK_CSV_CSV_DECODER_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"

enum csv_compression { CSV_COMPRESSION_AUTO, CSV_COMPRESSION_NONE, CSV_COMPRESSION_GZIP };

enum csv_encoding {
    CSV_ENCODING_AUTO,
    CSV_ENCODING_UTF8,
    CSV_ENCODING_UTF16LE,
    CSV_ENCODING_UTF16BE,
    CSV_ENCODING_WINDOWS_1252,
};

struct csv_decoder;

struct csv_decoder *csv_decoder_open(enum csv_compression compression, enum csv_encoding encoding);
void csv_decoder_close(struct csv_decoder *d); /* accepts NULL */

void csv_decoder_feed(struct csv_decoder *d, struct bytes piece); /* copies 'piece' */
void csv_decoder_end(struct csv_decoder *d);

/* The next text, valid until the next call. It is empty when all input is used up.
 * ERR_INVALID is final: the file is corrupt, truncated, or in a format that is not read. */
MUST_CHECK enum err_code csv_decoder_next(struct csv_decoder *d, struct bytes *text, struct err *e);

/* If 'sample' holds bytes above 127 and none form UTF-8, converts it in place and treats
 * the rest of the file as Windows-1252. Does nothing if a byte order mark or the caller
 * named the encoding. 'sample' is all text so far. Returns whether it was converted. */
bool csv_decoder_try_windows_1252(struct csv_decoder *d, struct buf *sample);

bool csv_decoder_is_gzip(const struct csv_decoder *d);
/* Returns a name such as "UTF-16LE". */
const char *csv_decoder_encoding_name(const struct csv_decoder *d);

#endif
