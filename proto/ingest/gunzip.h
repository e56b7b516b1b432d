/* SPDX-License-Identifier: Apache-2.0 */
/* Decompresses a gzip body or file incrementally. The output limit is enforced throughout, so that a small
 * body cannot exhaust memory. Concatenated gzip members form one body. */
#ifndef TIDEMARK_PROTO_INGEST_GUNZIP_H
#define TIDEMARK_PROTO_INGEST_GUNZIP_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"

struct gunzip;

/* The caller frees the result with gunzip_close(). */
MUST_CHECK struct gunzip *gunzip_open(void);
/* Appends at most 'size' bytes to 'out', and leaves the unused input in *input. ERR_INVALID: the
 * input is not valid gzip. */
MUST_CHECK enum err_code gunzip_read(struct gunzip *z, struct bytes *input, size_t size,
                                     struct buf *out, struct err *e);
/* Decompresses all of 'input' and appends it to 'out'. ERR_FULL: 'out' would exceed 'size_max'.
 * ERR_CORRUPT: the input is not valid gzip. After an error, 'z' can only be closed. */
MUST_CHECK enum err_code gunzip_take(struct gunzip *z, struct bytes input, size_t size_max,
                                     struct buf *out);
/* Whether the input so far ends after a complete gzip member with a valid checksum. */
bool gunzip_is_whole(const struct gunzip *z);
void gunzip_close(struct gunzip *z); /* accepts NULL */

#endif
