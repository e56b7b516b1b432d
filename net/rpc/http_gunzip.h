/* SPDX-License-Identifier: Apache-2.0 */
/* Decompresses a gzip body incrementally. The output limit is enforced throughout, so that a small
 * body cannot exhaust memory. Concatenated gzip members form one body. */
#ifndef TIDEMARK_RPC_HTTP_GUNZIP_H
#define TIDEMARK_RPC_HTTP_GUNZIP_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"

struct http_gunzip;

/* The caller frees the result with http_gunzip_close(). */
MUST_CHECK struct http_gunzip *http_gunzip_open(void);
/* Decompresses 'input' and appends it to 'out'. ERR_FULL: 'out' would exceed 'size_max'.
 * ERR_CORRUPT: the input is not valid gzip. After an error, 'z' can only be closed. */
MUST_CHECK enum err_code http_gunzip_take(struct http_gunzip *z, struct bytes input,
                                          size_t size_max, struct buf *out);
/* Whether the input so far ends after a complete gzip member with a valid checksum. */
bool http_gunzip_is_whole(const struct http_gunzip *z);
void http_gunzip_close(struct http_gunzip *z); /* accepts NULL */

#endif
