/* SPDX-License-Identifier: Apache-2.0 */
/* Single HTTP requests, through libcurl. It verifies TLS, follows no redirect, and keeps its
 * connection between requests. Calls block. A client belongs to one thread at a time. */
#ifndef TIDEMARK_S3_HTTP_CLIENT_H
#define TIDEMARK_S3_HTTP_CLIENT_H

#include "io/io.h"

struct http_client;

struct http_client_request {
    const char *peer; /* for messages: "the store" */
    const char *method;
    const char *url;
    struct bytes headers;  /* lines "name:value", each with a zero byte after it */
    struct bytes body;     /* of PUT and POST */
    const char *ca_bundle; /* "": the system's */
    const char *ca_option; /* for messages: where the user names that file; NULL: AWS_CA_BUNDLE */
    bool is_direct;        /* it uses no proxy */
    size_t size_max;       /* of the response's body */
    uint64_t stall_ms;     /* it fails when no byte has moved for so long */
    /* Is asked once the request has taken half a second, so a cancelled job can still clean up.
     * May be NULL. */
    bool (*is_cancelled)(const void *context);
    const void *context;
    /* If set, it gets the body of a response with the status 200 piece by piece, without a limit.
     * False ends the request with ERR_INVALID. */
    bool (*take)(void *taker, struct bytes piece);
    void *taker;
};

/* Makes no connection. The caller owns the result. */
struct http_client *http_client_open(struct io *io);
void http_client_close(struct http_client *h); /* NULL is fine */

/* Appends the body to 'out', also a broken one. Succeeds for every status. ERR_UNAVAILABLE: there is
 * no complete response. ERR_INVALID: a repeat cannot help. ERR_CANCELLED. */
MUST_CHECK enum err_code http_client_send(struct http_client *h,
                                          const struct http_client_request *request,
                                          struct buf *out, long *status, struct err *e);
/* After a success, and valid until the next request. "": the response has no such header. */
const char *http_client_header(const struct http_client *h, const char *name);

#endif
