/* SPDX-License-Identifier: Apache-2.0 */
/* Where the body of an HTTP/1.1 request ends, and which bytes are its own:
 *
 *   sized:    exactly Content-Length bytes
 *   chunked:  { size in hex [; extension] CR LF data CR LF } 0 CR LF { trailer CR LF } CR LF
 *
 *   SIZED ───────────────────────────────────────► DONE
 *   SIZE ─► SIZE_END ─► DATA ─► DATA_END ─► SIZE …
 *                └► LINE (trailers) ───────────────► DONE        anything else ► BAD
 *
 * Extensions and trailers are dropped, and bounded. An embedded value. */
#ifndef TIDEMARK_RPC_HTTP_BODY_H
#define TIDEMARK_RPC_HTTP_BODY_H

#include <stdbool.h>

#include "base/bytes.h"
#include "rpc/http_head.h"

enum { HTTP_BODY_EXTRA_SIZE_MAX = 4 * 1024 }; /* extensions and trailers together */

enum http_body_state {
    HTTP_BODY_SIZED,
    HTTP_BODY_SIZE,      /* digits, then perhaps an extension */
    HTTP_BODY_BLANKS,    /* between the digits and an extension (RFC 9112, section 7.1.1) */
    HTTP_BODY_EXTENSION, /* up to its CR */
    HTTP_BODY_SIZE_END,  /* the LF of the line with the size */
    HTTP_BODY_DATA,
    HTTP_BODY_DATA_CR,
    HTTP_BODY_DATA_LF,
    HTTP_BODY_LINE,     /* at the start of a trailer, or of the empty line */
    HTTP_BODY_TRAILER,  /* inside one */
    HTTP_BODY_LINE_END, /* its LF */
    HTTP_BODY_END,      /* the LF of the empty line */
    HTTP_BODY_DONE,
    HTTP_BODY_BAD,
};

struct http_body {
    enum http_body_state state;
    uint64_t left;   /* of the body, or of this chunk */
    unsigned digits; /* of this chunk's size */
    size_t extra;    /* bytes of extensions and trailers so far */
};

struct http_body http_body_begin(const struct http_head *head);
/* Reads from the front of 'input' and returns the bytes used: up to the end of the
 * body, or of one piece of it. *piece is that piece, inside 'input', or empty. To be
 * called again with the rest until it is DONE or BAD or there is no rest. */
size_t http_body_take(struct http_body *b, struct bytes input, struct bytes *piece);

#endif
