/* SPDX-License-Identifier: Apache-2.0 */
/* An HTTP/1.1 server without TLS, on one uv loop.
 *
 * It knows bytes, not what they mean: the owner gives a table of routes, gets each
 * request when it is whole, unpacked, and within its limit, and answers it at once
 * or later.
 *
 *   handle() ──► OPEN ── http_request_answer ─────────────► (gone)
 *                  └─ the client left, or the server closed
 *                        └► CANCELLED ── http_request_answer ► (gone)
 *
 * Every request that handle() was given must be answered exactly once; until then
 * the pointer and all texts and bytes of the request stay valid, whatever happens to
 * the client or the server. The answer to a cancelled one is dropped.
 *
 * Requests of one connection are handled one after the other. While one is open, at
 * most HTTP_AHEAD_SIZE_MAX bytes behind it are read.
 *
 * What the server answers itself, as {"error":"..."}: what http_head.h refuses; 404 and
 * 405 for what has no route; 413 for a body over its route's limit or over input_size_max; 415
 * for one packed other than by gzip; 408 for a client that is too slow; 503 when the
 * requests held are too large together; 403 for a change that a page of another site asks
 * the browser for. When such an answer comes before the end of the request, the connection
 * is closed.
 *
 * A client may end its sending behind its last request, as `nc -N` does, and gets all
 * answers. It looks the same when it has left altogether, until something is written: so
 * its handler has half_closed_ms, then the request is cancelled.
 *
 * The memory of a few bodies is kept for the next ones, 16 MiB at most.
 *
 * Everything runs on the loop's thread. Handlers may call all functions here but
 * http_server_close(). */
#ifndef TIDEMARK_RPC_HTTP_SERVER_H
#define TIDEMARK_RPC_HTTP_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "rpc/http_status.h"
#include "rpc/request_guard.h"

enum { HTTP_AHEAD_SIZE_MAX = 64 * 1024 };

struct http_request;
struct http_server;
struct log;
struct io;
struct tls_context;
struct tls_session;
struct uv_loop_s;

struct http_route {
    const char *method; /* "POST"; "GET" answers HEAD, too */
    /* "/write". A final '*' stands for any rest, and another one for a segment that is not empty. */
    const char *path;
    size_t body_size_max; /* unpacked; 0: there must be none */
    /* The request is whole. 'body' is valid until the answer. */
    void (*handle)(struct http_request *r, struct bytes body, void *context);
    void *context;
    const void *rule; /* for the guard */
    /* The handler gets a body in any other content encoding than gzip as it came. */
    bool unpacks_body;
};

/* Where a field says "0: n", 0 stands for n. */
struct http_server_options {
    struct uv_loop_s *loop;
    struct tls_context *tls; /* borrowed; NULL: no TLS */
    const struct log *log;   /* NULL: silent */
    struct io *io;           /* the clock; NULL: responses have no Date header */
    const char *address;     /* "host:port"; port 0: any free one */
    size_t connections_max;  /* 0: LIMIT_CONNECTIONS; one more ends an idle one */
    size_t input_size_max;   /* bodies held; the newest go first. 0: LIMIT_REQUESTS_SIZE */
    unsigned idle_ms;        /* between two requests. 0: 120,000 */
    unsigned head_ms;        /* for the head of a request. 0: 10,000 */
    unsigned transfer_ms;    /* for its body, and for its answer. 0: 120,000 */
    unsigned half_closed_ms; /* for its handler, when the client sends no more. 0: 30,000 */
    unsigned login_ms;       /* see request_guard.h. 0: GUARD_LOGIN_MS */
    const struct request_guard *guard; /* borrowed; NULL: everyone is served */
};

struct http_server_stats {
    size_t connections;         /* open now */
    size_t requests_open;       /* not answered by their handlers */
    size_t answers_open;        /* on their way */
    size_t input_size;          /* bytes of bodies held */
    size_t output_size;         /* bytes of answers held */
    uint64_t connections_taken; /* since the start */
    uint64_t requests_taken;    /* given to a handler */
    uint64_t requests_refused;  /* answered here */
    uint64_t requests_lost;     /* the client left before the answer */
};

/* Binds and listens. ERR_INVALID: the address; ERR_EXISTS: it is in use; ERR_IO.
 * The caller owns *out, to be given to http_server_close(). */
MUST_CHECK enum err_code http_server_open(const struct http_server_options *options,
                                          struct http_server **out, struct err *e);
uint16_t http_server_port(const struct http_server *s);
/* Borrows 'routes' until the server is closed. A method and path twice is a bug. */
void http_server_add(struct http_server *s, const struct http_route *routes, size_t count);
/* The routes in the order in which they were added. NULL: there are no more. */
const struct http_route *http_server_route_at(const struct http_server *s, size_t i);
/* Asks the guard again about the requests that wait for it. Not from inside a handler. */
void http_server_recheck(struct http_server *s);
/* Refuses and cancels the open requests that the guard no longer allows. The same holds. */
void http_server_review(struct http_server *s);
void http_server_stats(const struct http_server *s, struct http_server_stats *out);
/* Sends what is answered, as far as the network takes it at once, cancels every open
 * request, closes everything; memory goes as the loop runs on. NULL is fine. */
void http_server_close(struct http_server *s);

/* --- one request --- */

const char *http_request_method(const struct http_request *r); /* "HEAD" as it came */
const char *http_request_path(const struct http_request *r);
/* Segment 'n' of the path, from 0, unescaped. NULL: there is none, or it has a broken escape or one
 * for a zero. Otherwise the caller frees it. */
char *http_request_segment(const struct http_request *r, size_t n);
const struct guard_pass *http_request_pass(const struct http_request *r);
void http_request_set_reported(struct http_request *r); /* see struct guard_pass */
/* The first header of that lower-case name, NULL if none. */
const char *http_request_header(const struct http_request *r, const char *name);
/* The first parameter of the query, unescaped; "" for one without a value; NULL if none. */
const char *http_request_parameter(const struct http_request *r, const char *name);
/* Certain for a POST of a browser, which always has Origin. A guess for other requests. */
bool http_request_is_from_browser(const struct http_request *r);

/* 'cancelled' is called at most once, when the client has left or the server closes;
 * the request is to be answered still, then or later. */
void http_request_watch(struct http_request *r,
                        void (*cancelled)(struct http_request *r, void *user), void *user);
bool http_request_is_cancelled(const struct http_request *r);
/* From now on, a client that ends its sending has left, without the wait of half_closed_ms.
 * False: it has ended its sending already. The request must not be cancelled. */
bool http_request_end_with_input(struct http_request *r);
/* The client's "address:port", and its TLS session or NULL. The request must not be cancelled. */
const char *http_request_peer(const struct http_request *r);
const struct tls_session *http_request_tls(const struct http_request *r);

/* A header of the answer, before it. Copied; a line end in it is a bug. */
void http_request_put_header(struct http_request *r, const char *name, const char *value);
/* Adds the headers that go with a refusal of this status. */
void http_request_put_advice(struct http_request *r, enum http_status status);

/* Ends the request; the pointer is invalid after it. 'type' is the body's, such as
 * "text/plain"; NULL with an empty body. Borrows 'body' for the call. */
void http_request_answer(struct http_request *r, enum http_status status, const char *type,
                         struct bytes body);
/* The same with {"error":"<text>","code":"invalid","message":"<text>"}. */
void http_request_refuse(struct http_request *r, enum http_status status, const char *text);

#endif
