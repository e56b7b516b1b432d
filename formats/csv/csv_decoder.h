/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the bytes of a file into UTF-8 text: it decompresses gzip, and converts the encoding that
 * the user has named. It never guesses an encoding.
 *
 *   csv_decoder_feed ──► csv_decoder_next ... until it gives nothing ──► feed or end
 *
 * The output comes in bounded pieces, however well the input is compressed. One thread. */
#ifndef TIDEMARK_CSV_CSV_DECODER_H
#define TIDEMARK_CSV_CSV_DECODER_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"

enum csv_compression { CSV_COMPRESSION_AUTO, CSV_COMPRESSION_NONE, CSV_COMPRESSION_GZIP };

struct csv_decoder;

/* Borrows both texts. Without an 'encoding', the file must be UTF-8. If UTF-8 is named, invalid
 * bytes pass, so that the caller rejects only their rows. Messages advise the user to set 'option',
 * such as "--encoding". */
struct csv_decoder *csv_decoder_open(enum csv_compression compression, const char *encoding,
                                     const char *option);
void csv_decoder_close(struct csv_decoder *d); /* accepts NULL */

/* For a file that may begin with zero bytes, which are otherwise refused as UTF-16. */
void csv_decoder_allow_zeros(struct csv_decoder *d);

void csv_decoder_feed(struct csv_decoder *d, struct bytes piece); /* copies 'piece' */
void csv_decoder_end(struct csv_decoder *d);

/* The next text, valid until the next call. It is empty when all input is used up. ERR_INVALID is
 * final: the file is corrupt, truncated, or in another format or encoding. */
MUST_CHECK enum err_code csv_decoder_next(struct csv_decoder *d, struct bytes *text, struct err *e);

/* Whether the encoding was the cause of an error. */
bool csv_decoder_has_bad_text(const struct csv_decoder *d);
bool csv_decoder_is_gzip(const struct csv_decoder *d);

#endif
