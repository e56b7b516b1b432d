/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the framing of an HTTP/1.1 request body:
 *
 *   sized:    exactly Content-Length bytes
 *   chunked:  { size in hex [; extension] CR LF data CR LF } 0 CR LF { trailer CR LF } CR LF
 *
 *   SIZED ───────────────────────────────────────► DONE
 *   SIZE ─► SIZE_END ─► DATA ─► DATA_END ─► SIZE …
 *                └► LINE (trailers) ───────────────► DONE        anything else ► BAD
 *
 * Extensions and trailers are dropped, and bounded. The owner embeds the struct. */
#ifndef TIDEMARK_RPC_HTTP_BODY_H
#define TIDEMARK_RPC_HTTP_BODY_H

#include <stdbool.h>

#include "base/bytes.h"
#include "rpc/http_head.h"

enum { HTTP_BODY_EXTRA_SIZE_MAX = 4 * 1024 }; /* limit for chunk extensions and trailers together */

enum http_body_state {
    HTTP_BODY_SIZED,
    HTTP_BODY_SIZE,      /* in the hex digits of a chunk size */
    HTTP_BODY_BLANKS,    /* between the digits and an extension (RFC 9112, section 7.1.1) */
    HTTP_BODY_EXTENSION, /* in a chunk extension, up to its CR */
    HTTP_BODY_SIZE_END,  /* expects the LF of a chunk size line */
    HTTP_BODY_DATA,
    HTTP_BODY_DATA_CR,
    HTTP_BODY_DATA_LF,
    HTTP_BODY_LINE,     /* at the start of a trailer, or of the empty line */
    HTTP_BODY_TRAILER,  /* inside a trailer line */
    HTTP_BODY_LINE_END, /* expects the LF of a trailer line */
    HTTP_BODY_END,      /* expects the LF of the final empty line */
    HTTP_BODY_DONE,
    HTTP_BODY_BAD,
};

struct http_body {
    enum http_body_state state;
    uint64_t left;   /* bytes left in the body, or in the current chunk */
    unsigned digits; /* digits read of the current chunk size */
    size_t extra;    /* bytes of extensions and trailers so far */
};

struct http_body http_body_begin(const struct http_head *head);
/* Decodes the front of 'input' and returns the number of bytes consumed. *piece gets the next body
 * data, which points into 'input' and may be empty. Call it again with the remaining input until
 * the state is DONE or BAD. */
size_t http_body_take(struct http_body *b, struct bytes input, struct bytes *piece);

#endif
