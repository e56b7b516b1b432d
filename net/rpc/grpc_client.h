/* SPDX-License-Identifier: Apache-2.0 */
/* A gRPC client over HTTP/2, with TLS or without (prior knowledge), on one uv loop.
 *
 * A channel is one server's address. It connects when a call needs it, keeps the
 * connection, and makes a new one when that is lost or told to go away (GOAWAY;
 * calls that are under way there end there).
 *
 *   IDLE ── a call ──► CONNECTING ──► READY ── lost ──► IDLE
 *                          └─ failed ──► WAITING ── back-off over ──► IDLE
 *
 * Calls wait while CONNECTING. When that fails, and while WAITING, they end with
 * UNAVAILABLE and the reason: retrying is the caller's decision.
 *
 * A call:  grpc_channel_call ──► message() ... ──► done() ──► (gone)
 * done() comes exactly once, never from inside grpc_channel_call(), unless the call
 * is cancelled by its owner: then nothing comes any more.
 *
 * Everything runs on the loop's thread. Callbacks may call all functions here
 * but grpc_channel_close() of their own channel. */
#ifndef TIDEMARK_RPC_GRPC_CLIENT_H
#define TIDEMARK_RPC_GRPC_CLIENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "rpc/grpc_status.h"

struct grpc_channel;
struct grpc_client_call;
struct log;
struct tls_context;
struct uv_loop_s;

/* In the comments below, "0: n" means that 0 selects the default n. */
struct grpc_channel_options {
    struct uv_loop_s *loop;
    const struct log *log;         /* NULL: no logging */
    const char *address;           /* "host:port", copied; names are resolved at each connect */
    const char *authorization;     /* borrowed; sent with every call. NULL or "": none */
    size_t message_size_max;       /* limit for one response message. 0: LIMIT_ANSWERS_SIZE */
    struct tls_context *tls;       /* borrowed; NULL: no TLS */
    size_t calls_max;              /* limit of concurrent calls. 0: LIMIT_CLIENT_CALLS */
    unsigned connect_ms;           /* connection timeout. 0: 5,000 */
    unsigned backoff_min_ms;       /* first reconnection delay, which then doubles. 0: 20 */
    unsigned backoff_max_ms;       /* longest reconnection delay. 0: 1,000 */
    unsigned keepalive_ms;         /* silence during open calls before a ping is sent. 0: 30,000 */
    unsigned keepalive_timeout_ms; /* wait for a response to the ping. 0: 20,000 */
    /* If set, this is called ten times a second while calls
     * wait and the server has ignored a ping or the handshake for over a second. A server that is
     * merely slow with a call answers pings. True resets the connection. After false, it
     * stays until both keepalive times have passed. */
    bool (*leaves_hung)(void *context, bool has_sent_calls);
    void *context;
};

/* The outcome of a call. Its pointers are valid only during done(). */
struct grpc_result {
    enum grpc_status status;
    const char *message; /* never NULL */
    const char *leader;  /* "host:port" of the trailer tidemark-leader, or NULL */
    /* The request certainly never reached a handler, so it is safe to retry even if it is not
     * idempotent. */
    bool unprocessed;
    bool no_effect; /* unprocessed, or the server says (grpc_status.h) that nothing happened */
    const struct grpc_client_call *call; /* for grpc_result_trailer() */
};

/* First value of a trailer (or of a trailers-only answer's header), or NULL. */
const char *grpc_result_trailer(const struct grpc_result *r, const char *name);
/* Converts the result to ERR_OK, or to an error with the text "STATUS: message". */
enum err_code grpc_result_err(const struct grpc_result *r, struct err *e);

struct grpc_metadata {
    const char *name; /* lower case */
    const char *value;
};

struct grpc_call_request {
    const char *path;                     /* "/tidemark.v1.Data/Scan" */
    struct bytes message;                 /* copied */
    bool streams;                         /* the response is a stream of messages */
    uint64_t deadline_ms;                 /* on the loop's clock; 0: none */
    const struct grpc_metadata *metadata; /* copied; may be NULL */
    size_t metadata_count;
};

struct grpc_client_events {
    /* Receives a response message, valid during the callback. For a unary call it runs at most
     * once, before done(). */
    void (*message)(void *context, struct bytes message);
    void (*done)(void *context, const struct grpc_result *result);
};

/* ERR_INVALID: the address is not host:port. Does not connect yet. The caller
 * owns *out, to be given to grpc_channel_close(). */
MUST_CHECK enum err_code grpc_channel_open(const struct grpc_channel_options *options,
                                           struct grpc_channel **out, struct err *e);
/* Closes the channel. Open calls end without done(). The memory is freed in later iterations of the
 * loop. Accepts NULL. */
void grpc_channel_close(struct grpc_channel *c);

/* Resets the channel's connections. Their calls end with UNAVAILABLE. Must not be called from a
 * callback. */
void grpc_channel_abandon(struct grpc_channel *c);

/* Whether the server has refused a connection because it had no TLS. */
bool grpc_channel_needs_tls(const struct grpc_channel *c);
/* Whether the last connection was lost because TLS failed, or was required and not used. */
bool grpc_channel_tls_has_failed(const struct grpc_channel *c);
/* Whether a call has ever ended with GRPC_UNAUTHENTICATED. */
bool grpc_channel_login_has_failed(const struct grpc_channel *c);

/* Starts a call, and borrows 'events' until it ends. Returns NULL if calls_max calls are open,
 * which corresponds to RESOURCE_EXHAUSTED. The result is valid until done() returns. */
struct grpc_client_call *grpc_channel_call(struct grpc_channel *c,
                                           const struct grpc_call_request *request,
                                           const struct grpc_client_events *events, void *context);
/* Pauses the delivery of a stream's messages. Flow control then stops the server. done() is also
 * delayed while messages are buffered. */
void grpc_client_call_pause(struct grpc_client_call *call);
void grpc_client_call_resume(struct grpc_client_call *call);
/* Cancels the call and notifies the server. No callback follows, and 'call' becomes invalid. */
void grpc_client_call_cancel(struct grpc_client_call *call);

#endif
