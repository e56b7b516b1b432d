/* SPDX-License-Identifier: Apache-2.0 */
/* An HTTP/1.1 server with optional TLS, on one uv loop.
 *
 * It does not interpret bodies: the owner gives a table of routes, gets each request when it is
 * complete, decompressed, and within its limit, and answers it at once or later.
 *
 *   handle() ──► OPEN ── http_request_answer ─────────────► (gone)
 *                  └─ the client left, or the server closed
 *                        └► CANCELLED ── http_request_answer ► (gone)
 *
 * Every request that handle() was given must be answered exactly once; until then the pointer and
 * all texts and bytes of the request stay valid, whatever happens to the client or the server. The
 * answer to a cancelled one is dropped.
 *
 * Requests of one connection are handled one after the other. While one is open, at most
 * HTTP_AHEAD_SIZE_MAX bytes after it are read.
 *
 * What the server answers itself, as {"error":"..."}: what http_head.h refuses; 404 and 405 for
 * what has no route; 413 for a body over its route's limit or over input_size_max; 415 for a
 * compression other than gzip; 408 for a client that is too slow; 503 when the requests held are
 * too large together; 403 for a cross-site write from a browser. When such an answer comes before
 * the end of the request, the connection is closed.
 *
 * A client may half-close the connection after its last request, as `nc -N` does, and gets all
 * answers. Until something is written, that looks like a disconnect. So the handler has
 * half_closed_ms, then the request is cancelled.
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
    const char *method; /* such as "POST"; a "GET" route also serves HEAD */
    /* A path such as "/write". A final '*' matches any suffix. Any other '*' matches one non-empty
     * segment. */
    const char *path;
    size_t body_size_max; /* limit after decompression; 0: no body is allowed */
    /* Called with the complete request. 'body' is valid until the request is answered. */
    void (*handle)(struct http_request *r, struct bytes body, void *context);
    void *context;
    const void *rule; /* the access rule that is passed to the guard */
    /* The handler decodes content encodings other than gzip itself, and gets such a body
     * unchanged. */
    bool unpacks_body;
};

/* In the comments below, "0: n" means that 0 selects the default n. */
struct http_server_options {
    struct uv_loop_s *loop;
    struct tls_context *tls; /* borrowed; NULL: no TLS */
    const struct log *log;   /* NULL: no logging */
    struct io *io;           /* the clock; NULL: responses have no Date header */
    const char *address;     /* "host:port"; port 0 picks a free port */
    /* At the limit, a new connection evicts the one that has waited longest for its client. Only GET
     * and HEAD may keep the last few busy, so that probes get in. 0: LIMIT_CONNECTIONS. */
    size_t connections_max;
    /* Bytes of buffered bodies. Above it, the newest are rejected. 0: LIMIT_REQUESTS_SIZE. */
    size_t input_size_max;
    unsigned idle_ms;     /* idle timeout between requests. 0: 120,000 */
    unsigned head_ms;     /* timeout for receiving a request's head. 0: 10,000 */
    unsigned transfer_ms; /* timeout for receiving a body, and for sending a response. 0: 120,000 */
    unsigned half_closed_ms;           /* handler timeout after the client half-closes. 0: 30,000 */
    unsigned login_ms;                 /* login timeout; see request_guard.h. 0: GUARD_LOGIN_MS */
    const struct request_guard *guard; /* access control; borrowed; NULL: all clients are served */
};

struct http_server_stats {
    size_t connections;         /* open now */
    size_t requests_open;       /* not answered by their handlers */
    size_t answers_open;        /* responses being sent */
    size_t input_size;          /* bytes of buffered request bodies */
    size_t output_size;         /* bytes of buffered responses */
    uint64_t connections_taken; /* accepted since the start */
    uint64_t requests_taken;    /* given to a handler */
    uint64_t requests_refused;  /* rejected by the server itself */
    uint64_t requests_lost;     /* the client disconnected before the response */
};

/* Binds and listens. ERR_INVALID: the address is malformed; ERR_EXISTS: it is in use; ERR_IO. The
 * caller owns *out, to be given to http_server_close(). */
MUST_CHECK enum err_code http_server_open(const struct http_server_options *options,
                                          struct http_server **out, struct err *e);
uint16_t http_server_port(const struct http_server *s);
/* Registers routes, and borrows them until the server is closed. Each method and path may be
 * registered only once. */
void http_server_add(struct http_server *s, const struct http_route *routes, size_t count);
/* Returns route i in the order of registration, or NULL past the last. */
const struct http_route *http_server_route_at(const struct http_server *s, size_t i);
/* Asks the access guard again about the requests that wait for a login check. Must not be called
 * from a handler. */
void http_server_recheck(struct http_server *s);
/* Refuses and cancels the open requests that the guard no longer allows. Must not be called from a
 * handler. */
void http_server_review(struct http_server *s);
void http_server_stats(const struct http_server *s, struct http_server_stats *out);
/* Flushes finished responses without blocking, cancels all open requests, and closes all sockets.
 * The memory is freed in later iterations of the loop. Accepts NULL. */
void http_server_close(struct http_server *s);

/* --- one request --- */

/* Returns the method as sent, so "HEAD" also on a GET route. */
const char *http_request_method(const struct http_request *r);
const char *http_request_path(const struct http_request *r);
/* Returns segment 'n' of the path, counted from 0 and percent-decoded. The caller frees it. Returns
 * NULL if it is missing, or has an invalid escape or %00. */
char *http_request_segment(const struct http_request *r, size_t n);
const struct guard_pass *http_request_pass(const struct http_request *r);
void http_request_set_reported(struct http_request *r); /* see struct guard_pass */
/* The first header of that lower-case name, NULL if none. */
const char *http_request_header(const struct http_request *r, const char *name);
/* Returns the first query parameter of that name, decoded. It is "" without a value, and NULL if
 * absent. */
const char *http_request_parameter(const struct http_request *r, const char *name);
/* Whether a browser sent the request. This is reliable for a POST, where browsers always send
 * Origin, and a guess otherwise. */
bool http_request_is_from_browser(const struct http_request *r);

/* 'cancelled' is called at most once, when the client has left or the server closes; the handler
 * must still answer the request, then or later. */
void http_request_watch(struct http_request *r,
                        void (*cancelled)(struct http_request *r, void *user), void *user);
bool http_request_is_cancelled(const struct http_request *r);
/* Makes a half-close by the client cancel the request at once, without waiting half_closed_ms.
 * Returns false if the client has already half-closed. The request must not be cancelled. */
bool http_request_end_with_input(struct http_request *r);
/* The client's "address:port", and its TLS session or NULL. The request must not be cancelled. */
const char *http_request_peer(const struct http_request *r);
const struct tls_session *http_request_tls(const struct http_request *r);

/* Accounts for a response from http_request_answer() until the socket has taken it. */
struct http_delivery_ops {
    /* Returns the argument of the other two, or NULL if they need not be called. */
    void *(*begin)(void *context, const struct http_request *r, size_t size);
    /* Called at least once a second. False closes the connection. */
    bool (*may_continue)(void *delivery, uint64_t stalled_ms);
    void (*end)(void *delivery);
};
void http_request_follow_delivery(struct http_request *r, const struct http_delivery_ops *ops,
                                  void *context);

/* Adds a copy of a response header. Call it before answering. The header must not contain a line
 * break. */
void http_request_put_header(struct http_request *r, const char *name, const char *value);
/* Adds the headers that go with a refusal of this status. */
void http_request_put_advice(struct http_request *r, enum http_status status);

/* Sends the response and ends the request, after which 'r' is invalid. 'type' is the content type,
 * such as "text/plain", or NULL for an empty body. 'body' is borrowed for the call. */
void http_request_answer(struct http_request *r, enum http_status status, const char *type,
                         struct bytes body);
/* Like http_request_answer(), but takes a large body's memory instead of copying it on the event
 * loop. The caller still deinitializes 'body'. */
void http_request_answer_buffer(struct http_request *r, enum http_status status, const char *type,
                                struct buf *body);
/* Like http_request_answer(), with the body
 * {"error":"<text>","code":"invalid","message":"<text>"}. */
void http_request_refuse(struct http_request *r, enum http_status status, const char *text);

#endif
