/* SPDX-License-Identifier: Apache-2.0 */
/* Unpacks a gzip body piece by piece. The output has a limit that holds at every
 * moment, so that a small body can't fill the memory; several members one behind
 * the other are one body. */
#ifndef TIDEMARK_RPC_HTTP_GUNZIP_H
#define TIDEMARK_RPC_HTTP_GUNZIP_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"

struct http_gunzip;

/* The caller owns what it returns, to be given to http_gunzip_close(). */
MUST_CHECK struct http_gunzip *http_gunzip_open(void);
/* Appends to 'out' what 'input' unpacks to. ERR_FULL: 'out' would be larger than
 * 'size_max'; ERR_CORRUPT: not gzip. After an error there is nothing but to close it. */
MUST_CHECK enum err_code http_gunzip_take(struct http_gunzip *z, struct bytes input,
                                          size_t size_max, struct buf *out);
/* Whether the input may end here: behind a member with its checksum right. */
bool http_gunzip_is_whole(const struct http_gunzip *z);
void http_gunzip_close(struct http_gunzip *z); /* NULL is fine */

#endif
