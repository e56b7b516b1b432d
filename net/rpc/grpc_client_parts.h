/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of the gRPC client, shared by its three sources only:
 *
 *   grpc_client.c       the channel: connecting, back-off, time
 *   grpc_client_conn.c  one connection: the HTTP/2 session and its callbacks
 *   grpc_client_call.c  one call: request out, answer in, outcome */
#ifndef TIDEMARK_RPC_GRPC_CLIENT_PARTS_H
#define TIDEMARK_RPC_GRPC_CLIENT_PARTS_H

#include <sys/queue.h>

#include "rpc/due_heap.h"
#include "rpc/grpc_client.h"
#include "rpc/grpc_inbox.h"
#include "rpc/grpc_text.h"
#include "rpc/h2.h"
#include "rpc/net_conn.h"

enum {
    /* Bytes of headers and trailers kept per call. */
    CLIENT_TRAILERS_SIZE_MAX = LIMIT_HEADERS_SIZE_MAX,
    CLIENT_METADATA_MAX = 16,
    CLIENT_WATCH_MS = 100, /* the interval of sweeps that watch for a hung server */
};

struct client_conn;

/*   WAITING ─► OPEN ─► ENDED      ENDED: the outcome is known, messages may be held
 *      └──────────────────┘       before done() */
enum client_call_state { CLIENT_CALL_WAITING, CLIENT_CALL_OPEN, CLIENT_CALL_ENDED };

struct grpc_client_call {
    enum client_call_state state;
    struct grpc_channel *channel;
    struct client_conn *conn; /* set while the state is OPEN */
    int32_t stream_id;
    const struct grpc_client_events *events; /* borrowed */
    void *context;
    bool streams;
    bool paused;
    bool unprocessed;
    bool in_callback; /* a callback is running, so a cancel only sets 'cancelled' */
    bool cancelled;
    uint64_t deadline_ms; /* 0: none */
    /* Entry in channel->due: the deadline, or now if a completion is pending. */
    struct due_item due;

    char *path;
    struct buf metadata; /* request headers, in the form of h2_pairs_put() */
    struct buf request;  /* length prefix and message; freed once sent */
    size_t request_sent;

    struct grpc_inbox inbox;
    size_t unconsumed;
    unsigned http_status;
    bool is_grpc;    /* the response has a gRPC content type */
    bool has_status; /* 'status' is set */
    enum grpc_status status;
    char message[ERR_TEXT_SIZE];
    struct buf trailers; /* name-value pairs, in the form of h2_pairs_put() */

    LIST_ENTRY(grpc_client_call) channel_entry;
    LIST_ENTRY(grpc_client_call) conn_entry;  /* in conn->calls while conn != NULL */
    TAILQ_ENTRY(grpc_client_call) wait_entry; /* in channel->waiting while the state is WAITING */
};
LIST_HEAD(client_call_list, grpc_client_call);
TAILQ_HEAD(client_wait_list, grpc_client_call);

struct client_conn {
    struct net_conn net; /* must be the first member */
    struct grpc_channel *channel;
    nghttp2_session *session; /* NULL before it is connected */
    struct client_call_list calls;
    uint64_t heard_ms;
    uint64_t pinged_ms;     /* when the unanswered ping was sent; 0: none */
    unsigned silent_sweeps; /* since the last input, while calls were waiting */
    bool greeted;           /* the server's SETTINGS frame has arrived */
    bool needs_tls;         /* the server has rejected the connection for lacking TLS */
    LIST_ENTRY(client_conn) entry;
};
LIST_HEAD(client_conn_list, client_conn);

/* grpc_client.h has the diagram of these states. */
enum channel_state { CHANNEL_IDLE, CHANNEL_CONNECTING, CHANNEL_READY, CHANNEL_WAITING };

struct grpc_channel {
    enum channel_state state;
    bool needs_tls;
    bool tls_has_failed;
    bool login_has_failed;
    struct grpc_channel_options options; /* defaults filled in */
    char address_text[LIMIT_ADDRESS_SIZE_MAX + 1];
    struct net_address address;
    struct net_loop loop;
    struct net_timer due_timer;
    uint64_t due_armed_ms; /* when due_timer fires; UINT64_MAX: not armed */
    struct net_timer backoff_timer;
    struct net_timer sweep_timer;
    struct due_heap due;
    struct client_conn *conn;      /* the connection for new calls; NULL: none */
    struct client_conn_list conns; /* all connections, including those draining after a GOAWAY */
    struct client_call_list calls;
    size_t call_count;
    struct client_wait_list waiting;
    unsigned failures;     /* consecutive failed connection attempts */
    unsigned keepalive_ms; /* ping interval; grows when the server sends ENHANCE_YOUR_CALM */
    unsigned hang_count;   /* connections that were abandoned in quick succession */
    uint64_t hang_ms;      /* when the last of them was abandoned */
    char last_failure[ERR_TEXT_SIZE]; /* why the last connection attempt failed */
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *h2_options;
};

/* --- grpc_client.c --- */

void channel_set_due(struct grpc_channel *c, struct grpc_client_call *call, uint64_t due_ms);
/* These tell the channel that a connection was established or lost. */
void channel_connected(struct grpc_channel *c);
void channel_lost(struct grpc_channel *c, struct client_conn *conn, const char *reason);
/* Handles a GOAWAY from the server: later calls use a new connection. */
void channel_goaway(struct grpc_channel *c, struct client_conn *conn, uint32_t error_code);

/* --- grpc_client_conn.c --- */

void client_conn_callbacks(nghttp2_session_callbacks *callbacks);
struct client_conn *client_conn_dial(struct grpc_channel *c);
void client_conn_submit(struct client_conn *c, struct grpc_client_call *call);
/* Abandons a call by resetting its stream. */
void client_conn_reset(struct client_conn *c, struct grpc_client_call *call);
/* Closes a connection, which must have no calls left. */
void client_conn_close(struct client_conn *c);
void client_conn_sweep(struct client_conn *c, uint64_t now_ms);

/* --- grpc_client_call.c --- */

/* Ends the call with this status, unless it already has one. done() runs later, from the channel's
 * timer. */
void client_call_end(struct grpc_client_call *call, enum grpc_status status, const char *format,
                     ...) ERR_FORMAT(3, 4);
void client_call_header(struct grpc_client_call *call, struct bytes name, struct bytes value);
void client_call_input(struct grpc_client_call *call, struct bytes b);
/* Handles the closing of the call's stream. May free the call. */
void client_call_closed(struct grpc_client_call *call, uint32_t error_code);
/* Handles the call's timer: a deadline, a deferred completion or a resume. May free the call. */
void client_call_due(struct grpc_client_call *call);
/* Frees the call without calling done(). */
void client_call_free(struct grpc_client_call *call);

#endif
