/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of the gRPC server, shared by its four sources only:
 *
 *   grpc_server.c       the server: options, listening, time, the graceful end
 *   grpc_server_conn.c  one connection: the HTTP/2 session and its callbacks
 *   grpc_call.c         one call: lifetime, response, status
 *   grpc_call_request.c one call: the headers and messages of its request
 *
 * A call is freed when its stream is gone (conn == NULL) and its handler, if it
 * was given to one, has finished it (!owed). */
#ifndef TIDEMARK_RPC_GRPC_SERVER_PARTS_H
#define TIDEMARK_RPC_GRPC_SERVER_PARTS_H

#include <sys/queue.h>

#include "rpc/due_heap.h"
#include "rpc/grpc_inbox.h"
#include "rpc/grpc_server.h"
#include "rpc/h2.h"
#include "rpc/net_server.h"

enum {
    CALL_OUT_HIGH_SIZE = 256 * 1024, /* a call with more queued output is not writable */
    CALL_OUT_LOW_SIZE = 64 * 1024, /* drained() is called when the queued output falls below this */
    CALL_TRAILERS_MAX = 8,
    CALL_MESSAGE_SIZE_MAX = 1024, /* limit for the encoded grpc-message trailer */
};

struct server_conn;

/* A response message in its call's output queue. */
struct out_message {
    STAILQ_ENTRY(out_message) entry;
    struct buf body;
    uint8_t prefix[GRPC_PREFIX_SIZE];
};
STAILQ_HEAD(out_queue, out_message);

/*   HEADERS ─► REQUEST ─► OPEN ─► ENDED       a handler has it from OPEN on
 *      └──────────┴───── refused ──┘           */
enum call_state { CALL_HEADERS, CALL_REQUEST, CALL_OPEN, CALL_ENDED };

struct grpc_call {
    enum call_state state;
    struct grpc_server *server; /* NULL once the server is closed */
    struct server_conn *conn;   /* NULL: the stream is gone */
    int32_t stream_id;
    bool owed;          /* the handler has yet to finish the call */
    bool told;          /* cancelled() was called */
    bool request_ended; /* the client has sent END_STREAM */
    bool responded;     /* the response headers were submitted to nghttp2 */
    bool headed;        /* the response headers were sent */
    bool sent;          /* a message was queued */
    bool stalled;       /* the handler was told that the call is not writable */
    bool drain_queued;  /* in conn->drained */
    bool awaited;       /* waiting for the client, for at most request_ms */
    bool held;          /* waiting in server->held for the guard's login check */
    bool is_post, is_grpc;
    struct guard_pass pass;
    const struct grpc_method *method;
    const struct grpc_call_events *events; /* borrowed; NULL: none */
    void *user;
    uint64_t opened_ms;
    uint64_t deadline_ms;
    struct due_item due; /* in server->due */

    struct grpc_inbox inbox; /* buffers the request */
    size_t unconsumed;       /* received bytes not yet returned to the flow control window */
    size_t kept_size; /* request bytes moved out by grpc_call_keep(), which still count as input */
    size_t input_counted; /* this call's request and metadata bytes in server->stats.input_size */
    size_t header_size;
    struct buf metadata; /* request headers, in the form of h2_pairs_put() */
    char peer[NET_ADDRESS_TEXT_SIZE];

    struct out_queue out;
    size_t out_size;   /* bytes in 'out', including length prefixes */
    size_t out_offset; /* bytes of the first queued message that are already sent */
    uint64_t taken_ms; /* when output was last sent, or began to wait */

    enum grpc_status status;   /* valid in CALL_ENDED */
    struct buf status_message; /* percent-encoded */
    struct buf trailers;       /* name-value pairs, in the form of h2_pairs_put() */
    size_t trailer_count;

    LIST_ENTRY(grpc_call) server_entry; /* in server->calls while server != NULL */
    LIST_ENTRY(grpc_call) conn_entry;   /* in conn->calls while conn != NULL */
    TAILQ_ENTRY(grpc_call) drained_entry;
    TAILQ_ENTRY(grpc_call) held_entry;
};
LIST_HEAD(call_list, grpc_call);
TAILQ_HEAD(drained_list, grpc_call);

struct server_conn {
    struct net_client net; /* must be the first member */
    struct grpc_server *server;
    nghttp2_session *session;
    struct call_list calls;
    struct drained_list drained;
    uint64_t taken_ms;
    uint64_t heard_ms;
    uint64_t idle_ms;   /* when the last call ended; initially when the connection was accepted */
    uint64_t pinged_ms; /* when the unanswered ping was sent; 0: none */
    uint64_t login;     /* login state, managed by the access guard */
    uint64_t known_ms;  /* start of the login timeout: when no login was last outstanding */
    size_t held_count;  /* calls that wait for the guard; reading pauses while there are any */
    bool greeted;       /* the client's first SETTINGS frame has arrived */
    bool said_goaway;   /* the final GOAWAY was submitted */
    bool abusive;
    struct h2_allowance resets;
    struct h2_allowance pings;
};

struct method_slot {
    const struct grpc_method *method;
    size_t path_size;
};

enum server_state { SERVER_OPEN, SERVER_DRAINING, SERVER_DRAINED, SERVER_CLOSED };

struct grpc_server {
    enum server_state state;
    struct grpc_server_options options; /* defaults filled in; no pointers into the caller */
    struct net_loop loop;
    struct net_server net;
    struct net_timer due_timer; /* fires at the earliest deadline in 'due' */
    uint64_t due_armed_ms;      /* when due_timer fires; GRPC_NO_DEADLINE: not armed */
    struct due_heap due;        /* the calls' timers; see call_due() */
    struct method_slot *methods;
    size_t method_count, method_capacity;
    struct call_list calls;
    size_t call_count;
    TAILQ_HEAD(, grpc_call) held;
    size_t held_count;
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *h2_options;
    struct grpc_server_stats stats;
    uint64_t drain_start_ms;
    uint64_t drain_end_ms;
    void (*drained)(void *context);
    void *drained_context;
};

/* --- grpc_server.c --- */

const struct grpc_method *server_method(const struct grpc_server *s, struct bytes path);
void server_set_due(struct grpc_server *s, struct grpc_call *call, uint64_t due_ms);
/* Called after each periodic timeout check of all connections. */
void server_swept(void *owner, uint64_t now);

/* --- grpc_server_conn.c --- */

void server_conn_callbacks(nghttp2_session_callbacks *callbacks);
extern const struct net_server_protocol server_conn_protocol;
/* Detaches the connection's calls and closes it. Must not be called from an nghttp2 callback. */
void server_conn_end(struct server_conn *c);
/* The two phases of a graceful shutdown: the advance GOAWAY notice, and the final GOAWAY. */
void server_conn_notice(struct server_conn *c);
void server_conn_goaway(struct server_conn *c);

/* --- grpc_call.c --- */

struct grpc_call *call_open(struct server_conn *c, int32_t stream_id);
void call_set_state(struct grpc_call *call, enum call_state next);
/* Brings the server's count of request bytes up to date. */
void call_count_input(struct grpc_call *call);
/* Returns the received bytes to the client's flow control window. */
void call_consume(struct grpc_call *call);
/* Ends a call that no handler has seen, and tells the client that it had no effect. */
void call_refuse(struct grpc_call *call, enum grpc_status status, const char *message);
/* A request that is not gRPC gets an HTTP status and nothing else. */
void call_refuse_http(struct grpc_call *call, const char *http_status);
/* Reports a permanent failure of the call to the access guard. */
void call_report_refusal(struct grpc_call *call, bool is_denied);
/* Cancels the call on the server's side, and notifies its handler if it has one. */
void call_cancel(struct grpc_call *call, enum grpc_status status, const char *message);
/* Handles the call's timer: its deadline, a request or response timeout, or a cancellation that the
 * handler has yet to be told of. */
void call_due(struct grpc_call *call);
/* Ends a call whose client is not reading its output, and notifies the handler. */
void call_unread(struct grpc_call *call);
/* Detaches the call from its closed stream. May free the call. */
void call_detach(struct grpc_call *call);
/* Detaches the call from the closed server. May free the call. */
void call_orphan(struct grpc_call *call);

/* --- grpc_call_request.c --- */

void call_header(struct grpc_call *call, struct bytes name, struct bytes value);
void call_headers_done(struct grpc_call *call);
/* Starts or ends the wait for the guard. The stream must still be there. */
void call_set_held(struct grpc_call *call, bool held);
/* Asks the guard about a held call, and goes on with its request if it is admitted. */
void call_recheck(struct grpc_call *call);
void call_input(struct grpc_call *call, struct bytes b);
void call_request_ended(struct grpc_call *call);
/* Tells the handler that the call is writable again, and resumes delivering buffered input. */
void call_drained(struct grpc_call *call);

#endif
