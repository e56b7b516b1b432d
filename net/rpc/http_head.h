/* SPDX-License-Identifier: Apache-2.0 */
/* The head of an HTTP/1.x request: everything before its body.
 *
 *   POST /write?db=plant&precision=s HTTP/1.1 CR LF
 *   Content-Length: 31 CR LF
 *   CR LF
 *
 * Strict wherever a proxy in front of us might read the same bytes as another request: lines end in
 * CR LF, none is folded, a name has no blank before its colon, a body has one length. A rejection
 * carries the status and reason for the client. */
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
    /* Limit for the request line; a dashboard's URL may list all hosts. */
    HTTP_LINE_SIZE_MAX = 1024 * 1024,
    /* A server's total memory for request heads that exceed LIMIT_HEADERS_SIZE_MAX. */
    HTTP_LONG_HEADS_SIZE_MAX = 16 * HTTP_LINE_SIZE_MAX,
};

enum http_framing { HTTP_NO_BODY, HTTP_SIZED, HTTP_CHUNKED };

struct http_head {
    char *text;                   /* owned storage for the strings below */
    const char *method;           /* "GET" */
    const char *path;             /* as sent, not percent-decoded: "/write" */
    struct http_pairs parameters; /* decoded query parameters; the value is "" without '=' */
    struct http_pairs headers;    /* names in lower case */
    enum http_framing framing;
    uint64_t body_size; /* the Content-Length, for HTTP_SIZED */
    bool is_1_1;        /* the version is not HTTP/1.0 */
    bool keep_alive;    /* the connection may serve another request */
    bool wants_go;      /* the client waits for "100 Continue" before it sends the body */
};

/* Searches 'input' for the end of a request head. *size gets the head's length including the empty
 * line, or 0 if more input is needed. *line keeps the offset of the incomplete line between calls,
 * and starts at 0. */
struct http_refusal http_head_find(struct bytes input, size_t *line, size_t *size);

/* Parses the head that http_head_find() found. On success, the caller frees *out with
 * http_head_deinit(). */
struct http_refusal http_head_parse(struct bytes input, struct http_head *out);
void http_head_deinit(struct http_head *h); /* accepts a zeroed struct */

#endif
