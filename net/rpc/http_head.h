/* SPDX-License-Identifier: Apache-2.0 */
/* The head of an HTTP/1.x request: everything before its body.
 *
 *   POST /write?db=plant&precision=s HTTP/1.1 CR LF
 *   Content-Length: 31 CR LF
 *   CR LF
 *
 * Strict wherever a proxy in front of us might read the same bytes as another
 * request: lines end in CR LF, none is folded, a name has no blank before its
 * colon, a body has one length. What is refused, and why, is what the client is
 * told. */
#ifndef TIDEMARK_RPC_HTTP_HEAD_H
#define TIDEMARK_RPC_HTTP_HEAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "rpc/http_pairs.h"
#include "rpc/http_status.h"

/* The headers after the first line are LIMIT_HEADERS_SIZE_MAX at most. */
enum {
    HTTP_LINE_SIZE_MAX = 1024 * 1024, /* the first line; a dashboard's URL may list all hosts */
    /* Of all heads above LIMIT_HEADERS_SIZE_MAX that one server holds. */
    HTTP_LONG_HEADS_SIZE_MAX = 16 * HTTP_LINE_SIZE_MAX,
};

enum http_framing { HTTP_NO_BODY, HTTP_SIZED, HTTP_CHUNKED };

struct http_head {
    char *text;                   /* owned: what the pointers below point to */
    const char *method;           /* "GET" */
    const char *path;             /* "/write"; as sent, no escapes undone */
    struct http_pairs parameters; /* of the query; escapes undone, "" where there is no '=' */
    struct http_pairs headers;    /* names in lower case */
    enum http_framing framing;
    uint64_t body_size; /* SIZED */
    bool keep_alive;    /* the connection may serve another request */
    bool wants_go;      /* sends its body when told "100 Continue" */
};

/* Looks for the end of a head at the front of 'input': *size bytes, the empty line
 * included, or 0 when more must come. *line is where the line begins that is not
 * whole yet: 0 at first, then as left by the last call. */
struct http_refusal http_head_find(struct bytes input, size_t *line, size_t *size);

/* 'input' is what http_head_find() found. Unless refused, the caller owns *out, to be
 * given to http_head_deinit(). */
struct http_refusal http_head_parse(struct bytes input, struct http_head *out);
void http_head_deinit(struct http_head *h); /* zero is fine */

#endif
