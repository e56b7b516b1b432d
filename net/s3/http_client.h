/* SPDX-License-Identifier: Apache-2.0 */
/* Single HTTP requests, through libcurl. It verifies TLS, follows no redirect, and keeps its
 * connection between requests. Calls block. A client belongs to one thread at a time. */
#ifndef TIDEMARK_S3_HTTP_CLIENT_H
#define TIDEMARK_S3_HTTP_CLIENT_H

#include "io/io.h"

struct http_client;

struct http_client_request {
    const char *peer; /* the server's name in error messages, such as "the store" */
    const char *method;
    const char *url;
    struct bytes headers;  /* lines "name:value", each with a zero byte after it */
    struct bytes body;     /* the body of a PUT or POST */
    const char *ca_bundle; /* "": use the system's CA certificates */
    const char *ca_option; /* the option that sets ca_bundle, for messages; NULL: AWS_CA_BUNDLE */
    const char *cert_file, *key_file; /* a client certificate and its key, in PEM; may be NULL */
    bool is_direct;                   /* bypass any proxy */
    size_t size_max;                  /* limit for the response body */
    uint64_t stall_ms;                /* fail if no byte is transferred for this long */
    /* Polled only after the request has run for half a second, so that a cancelled job can still
     * make quick cleanup requests. May be NULL. */
    bool (*is_cancelled)(const void *context);
    const void *context;
    /* If set, it gets the body of a response with the status 200 piece by piece, without a limit.
     * False ends the request with ERR_INVALID. */
    bool (*take)(void *taker, struct bytes piece);
    void *taker;
};

/* Makes no connection. The caller owns the result. */
struct http_client *http_client_open(struct io *io);
void http_client_close(struct http_client *h); /* accepts NULL */

/* Sends the request and appends the response body to 'out', even a partial body. Any HTTP status
 * gives ERR_OK. ERR_UNAVAILABLE: there is no complete response. ERR_INVALID: a retry cannot help.
 * ERR_CANCELLED: is_cancelled() returned true. ERR_PERMISSION: the client certificate or its key
 * cannot be loaded. */
MUST_CHECK enum err_code http_client_send(struct http_client *h,
                                          const struct http_client_request *request,
                                          struct buf *out, long *status, struct err *e);
/* Returns a header of the last successful response, or "" if it is absent. It is valid until the
 * next request. */
const char *http_client_header(const struct http_client *h, const char *name);

#endif
