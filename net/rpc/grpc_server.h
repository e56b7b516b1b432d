/* SPDX-License-Identifier: Apache-2.0 */
/* A gRPC server over HTTP/2, with TLS or without (prior knowledge), on one uv loop.
 *
 * It does not decode messages: the owner gives a table of methods, gets each request as bytes and
 * answers with bytes, at once or later.
 *
 * A call, as its handler sees it:
 *
 *   message() ──► OPEN ── grpc_call_finish ──────────────► (gone)
 *                  └─ the client left, its deadline passed,
 *                     or the server closed
 *                        └► CANCELLED ── grpc_call_finish ► (gone)
 *
 * Every call that message() was given must be finished exactly once, by the handler; until then the
 * pointer is valid, whatever happens to the client, the connection or the server. After CANCELLED
 * nothing is sent any more: sends and the status are dropped. At the deadline the client is told
 * DEADLINE_EXCEEDED.
 *
 * What the server answers itself: UNIMPLEMENTED (unknown path, a compression other than gzip),
 * RESOURCE_EXHAUSTED (message or headers too large, out of memory), DEADLINE_EXCEEDED (the request
 * stays incomplete), INTERNAL (broken framing, not exactly one request), 404/415 for what is not
 * gRPC. Where no handler had the call, the trailer GRPC_TRAILER_EFFECT says that nothing happened.
 * Bytes that are not HTTP/2 close their connection and nothing else.
 *
 * Everything runs on the loop's thread. Output is buffered and written once per connection and turn
 * of the loop. Callbacks may call all functions here but grpc_server_close(). */
#ifndef TIDEMARK_RPC_GRPC_SERVER_H
#define TIDEMARK_RPC_GRPC_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "rpc/grpc_status.h"
#include "rpc/request_guard.h"

struct grpc_call;
struct grpc_server;
struct log;
struct tls_context;
struct tls_session;
struct uv_loop_s;

#define GRPC_NO_DEADLINE UINT64_MAX

enum grpc_kind { GRPC_UNARY, GRPC_SERVER_STREAM, GRPC_BIDI };

struct grpc_method {
    const char *path; /* "/tidemark.v1.Data/Write" */
    enum grpc_kind kind;
    /* The handler. For UNARY and SERVER_STREAM it is called once, with the complete request.
     * 'message' stays valid until the call is finished or grpc_call_keep() moves it. For BIDI it is
     * called for each message, but not while the call is unwritable, and 'message' is valid only
     * during the callback. */
    void (*message)(struct grpc_call *call, struct bytes message, void *context);
    /* BIDI only, otherwise NULL. Called when the client has finished sending but still reads. For a
     * call without messages, this is the first callback. */
    void (*half_close)(struct grpc_call *call, void *context);
    void *context;
    size_t message_size_max; /* limit for a request message. 0: the server's limit */
    const char *size_advice; /* advice added to the error for an oversized request; may be NULL */
};

/* In the comments below, "0: n" means that 0 selects the default n. */
struct grpc_server_options {
    struct uv_loop_s *loop;
    struct tls_context *tls; /* borrowed; NULL: no TLS */
    bool asks_certificate;   /* clients may show a certificate, whose name the guard gets */
    const struct log *log;   /* NULL: no logging */
    const char *address;     /* "host:port"; port 0 picks a free port */
    size_t message_size_max; /* limit for a request message. 0: LIMIT_MESSAGE_SIZE_MAX */
    size_t header_size_max;  /* limit for one request's headers. 0: LIMIT_HEADERS_SIZE_MAX */
    /* At the limit, a new connection evicts an idle one. 0: LIMIT_CONNECTIONS. */
    size_t connections_max;
    unsigned streams_max; /* open calls of one connection. 0: LIMIT_STREAMS */
    /* Concurrent calls, counted from first header to last byte sent. 0: LIMIT_CALLS. */
    size_t calls_max;
    /* Bytes of buffered requests. Above it, the newest are rejected. 0: LIMIT_REQUESTS_SIZE. */
    size_t input_size_max;
    size_t output_size_max; /* bytes of unsent responses. 0: LIMIT_ANSWERS_SIZE */
    unsigned request_ms;    /* timeout for receiving the rest of a message. 0: 120,000 */
    unsigned answer_ms;     /* timeout for a client that stops reading its response. 0: 600,000 */
    /* Replaces answer_ms while over half of output_size_max is in use. 0: 10,000. */
    unsigned crowded_ms;
    unsigned handshake_ms;         /* timeout for the HTTP/2 handshake. 0: 10,000 */
    unsigned keepalive_ms;         /* quiet time before we send a ping. 0: 30,000 */
    unsigned keepalive_timeout_ms; /* wait for a response to the ping. 0: 20,000 */
    /* Burst limit for a client's resets and pings, refilled at 100 a second. 0: 1,000. */
    unsigned abuse_burst;
    unsigned login_ms;                 /* login timeout; see request_guard.h. 0: GUARD_LOGIN_MS */
    const struct request_guard *guard; /* access control; borrowed; NULL: all clients are served */
    /* Takes ownership of a socket whose client asks to switch to SQL (pg_switch.h). If NULL, such
     * sockets are closed. */
    void (*take_sql)(void *context, int fd);
    void *context;
};

struct grpc_server_stats {
    size_t connections;         /* open now */
    size_t calls_open;          /* not finished by their handlers */
    uint64_t calls_started;     /* given to a handler */
    uint64_t calls_refused;     /* rejected by the server before reaching a handler */
    uint64_t calls_cancelled;   /* client gone or deadline passed */
    uint64_t connections_taken; /* accepted since the start */
    uint64_t connections_bad;   /* closed for protocol violations */
    size_t input_size;          /* bytes of requests held, with their metadata */
    size_t output_size;         /* bytes of buffered responses */
};

/* Binds and listens. ERR_INVALID: the address is malformed; ERR_EXISTS: it is in use; ERR_IO. The
 * caller owns *out, to be given to grpc_server_close(). */
MUST_CHECK enum err_code grpc_server_open(const struct grpc_server_options *options,
                                          struct grpc_server **out, struct err *e);
uint16_t grpc_server_port(const struct grpc_server *s);

/* Registers methods, and borrows them until the server is closed. Each path may be registered only
 * once. */
void grpc_server_add(struct grpc_server *s, const struct grpc_method *methods, size_t count);

/* Returns method i in the order of registration, or NULL past the last. */
const struct grpc_method *grpc_server_method(const struct grpc_server *s, size_t i);
/* Asks the access guard again about the calls that wait for a login check. Must not be called from
 * a handler. */
void grpc_server_recheck(struct grpc_server *s);
/* Cancels the open calls that the guard no longer allows. Must not be called from a handler. */
void grpc_server_review(struct grpc_server *s);

void grpc_server_stats(const struct grpc_server *s, struct grpc_server_stats *out);

/* Begins a graceful shutdown. The server stops accepting connections and sends each client a
 * two-phase GOAWAY. Calls still open after 'grace_ms' are cancelled. 'done' is called once, from
 * the loop, and may close the server. */
void grpc_server_drain(struct grpc_server *s, unsigned grace_ms, void (*done)(void *context),
                       void *context);

/* Cancels all calls and closes all sockets. The memory is freed in later iterations of the loop.
 * Calls stay valid until their handlers finish them. Accepts NULL. */
void grpc_server_close(struct grpc_server *s);

/* --- one call --- */

struct grpc_call_events {
    /* Called at most once. The handler must still finish the call. May be NULL. */
    void (*cancelled)(struct grpc_call *call, void *user);
    /* Called when the call becomes writable again. May be NULL. */
    void (*drained)(struct grpc_call *call, void *user);
};

/* Borrows 'events' until the call is finished. If the call is cancelled already,
 * cancelled() is not called any more: see grpc_call_is_cancelled(). */
void grpc_call_watch(struct grpc_call *call, const struct grpc_call_events *events, void *user);
void *grpc_call_user(const struct grpc_call *call);

bool grpc_call_is_cancelled(const struct grpc_call *call);
/* Returns the deadline or GRPC_NO_DEADLINE. It is on the loop's clock (uv_now), which is
 * CLOCK_MONOTONIC, like io_monotonic_us() / 1,000. */
uint64_t grpc_call_deadline_ms(const struct grpc_call *call);
/* The client's address: "127.0.0.1:51000". */
const char *grpc_call_peer(const struct grpc_call *call);
/* The connection's TLS session, or NULL. */
const struct tls_session *grpc_call_tls(const struct grpc_call *call);
const char *grpc_call_path(const struct grpc_call *call);
const struct guard_pass *grpc_call_pass(const struct grpc_call *call);
void grpc_call_set_reported(struct grpc_call *call); /* see struct guard_pass */
/* Value of the first metadata entry of that lower-case name, NULL if none. Valid
 * until the call is finished. */
const char *grpc_call_metadata(const struct grpc_call *call, const char *name);

/* For UNARY and SERVER_STREAM: moves the request into *owner without copying, and returns its
 * bytes. Call it at most once, and free *owner with buf_deinit(). The bytes count against
 * input_size_max until the call is finished. */
struct bytes grpc_call_keep(struct grpc_call *call, struct buf *owner);

/* Queues one message. UNARY: one at most. Over output_size_max the call ends
 * with RESOURCE_EXHAUSTED and counts as cancelled. */
void grpc_call_send(struct grpc_call *call, struct bytes message);
/* Like grpc_call_send(), without a copy: takes the memory of 'message' and leaves it empty. */
void grpc_call_send_take(struct grpc_call *call, struct buf *message);
/* Whether a streaming handler may keep sending. After false, drained() follows, unless the call is
 * or gets cancelled. */
bool grpc_call_writable(struct grpc_call *call);

/* Adds a trailer. Call it before grpc_call_finish(). The name must be lower case and the value
 * printable ASCII. Both are copied. */
void grpc_call_trailer(struct grpc_call *call, const char *name, const char *value);

/* Ends the call; the pointer is invalid after it. 'message' is a status text in UTF-8, or NULL.
 * UNARY with GRPC_OK: a message must have been queued. */
void grpc_call_finish(struct grpc_call *call, enum grpc_status status, const char *message);
/* Sends one message and finishes the call with GRPC_OK. */
void grpc_call_reply(struct grpc_call *call, struct bytes message);
/* Finishes the call with an error's code and message. */
void grpc_call_fail(struct grpc_call *call, const struct err *e);

#endif
