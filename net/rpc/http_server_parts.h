/* SPDX-License-Identifier: Apache-2.0 */
/* The inside of the HTTP server, shared by its sources only:
 *
 *   http_server.c       the server: options, listening, routes, time
 *   http_server_conn.c  one connection: requests in, one at a time, and answers out
 *   http_request.c      one request: its body, what a handler asks and answers
 *   http_stream.c       the pieces of an answer that another thread produces
 *
 * A request belongs to its connection until a handler has it, then to the handler. */
#ifndef TIDEMARK_RPC_HTTP_SERVER_PARTS_H
#define TIDEMARK_RPC_HTTP_SERVER_PARTS_H

#include <sys/queue.h>

#include "base/limits.h"
#include "proto/ingest/gunzip.h"
#include "rpc/byte_queue.h"
#include "rpc/http_body.h"
#include "rpc/http_head.h"
#include "rpc/http_server.h"
#include "rpc/net_server.h"

struct http_conn;
struct http_stream;

struct http_request {
    struct http_server *server; /* NULL once the server is closed */
    struct http_conn *conn;     /* NULL once the request is cancelled */
    const struct http_route *route;
    struct http_head head;
    struct guard_pass pass;
    struct gunzip *gunzip;      /* owned; set while a gzip body is arriving */
    struct http_stream *stream; /* owned; may be NULL */
    struct buf body;
    size_t counted; /* bytes of 'body' counted in the server's input_size */
    bool open;      /* a handler owns the request */
    bool ends_with_input;
    char reason[80]; /* storage for an error text that includes a limit */
    void (*cancelled)(struct http_request *r, void *user);
    void *user;
    const struct http_delivery_ops *delivery_ops; /* may be NULL */
    void *delivery_context;
    struct buf headers;             /* the response headers, in wire format */
    LIST_ENTRY(http_request) entry; /* in server->requests while server != NULL */
};
LIST_HEAD(http_request_list, http_request);

/*   HEAD ─► HELD ─► BODY ─► OPEN ─► ANSWER ─► HEAD … or, after the last one, LINGER
 *     ├───────┴───────┼─ refused ────┘
 *     └───────────────┴─ the client sends no more ─► LINGER */
enum http_conn_state {
    HTTP_CONN_HEAD,   /* waiting for a complete request head */
    HTTP_CONN_HELD,   /* waiting for the guard's login check */
    HTTP_CONN_BODY,   /* waiting for the rest of the body */
    HTTP_CONN_OPEN,   /* waiting for the handler */
    HTTP_CONN_ANSWER, /* sending the response */
    HTTP_CONN_LINGER, /* waiting for the client to close; its input is discarded */
};

struct http_conn {
    struct net_client net; /* must be the first member */
    struct http_server *server;
    enum http_conn_state state;
    struct byte_queue in;
    size_t line;                  /* the resume offset of http_head_find() */
    size_t long_head_size;        /* this connection's share of the server's long_heads_size */
    bool begun;                   /* part of the next request head has arrived */
    struct http_request *request; /* the current request, from HELD until it is answered */
    struct http_body body;
    bool keep_alive;  /* another request may follow */
    bool unread;      /* a request was rejected before it had fully arrived */
    bool paused;      /* not reading */
    bool input_ended; /* the client has half-closed the connection */
    bool streams;     /* a streamed response has begun, with no Content-Length */
    struct buf out;
    struct buf out_next;  /* a large response body, which follows 'out' */
    size_t out_taken;     /* bytes of 'out' already passed to the socket */
    uint64_t due_ms;      /* when the current state times out; UINT64_MAX: never */
    uint64_t login;       /* login state, managed by the access guard */
    uint64_t known_ms;    /* start of the login timeout: when no login was last outstanding */
    uint64_t progress_ms; /* when the state last changed, or the client sent or took bytes */
    const struct http_delivery_ops *delivery_ops;
    void *delivery; /* of the response in 'out'; may be NULL */
};

enum { HTTP_SPARES_MAX = 4, HTTP_SPARE_SIZE_MAX = 4 * LIMIT_MIB };

struct http_server {
    struct http_server_options options; /* defaults filled in; no pointers into the caller */
    bool closed;
    struct net_loop loop;
    struct net_server net;
    const struct http_route **routes;
    size_t route_count, route_capacity;
    struct http_request_list requests;
    struct http_server_stats stats;
    size_t long_heads_size; /* bytes of oversized heads; at most HTTP_LONG_HEADS_SIZE_MAX */
    /* Body buffers kept for reuse. Growing a new buffer costs several times as much as reading the
     * body. */
    struct buf spares[HTTP_SPARES_MAX];
    size_t spare_count;
};

struct http_answer {
    enum http_status status;
    const char *type;     /* the content type; NULL: none */
    struct bytes headers; /* extra headers, each ending in CRLF */
    struct bytes body;
    struct buf *owner; /* holds 'body', and the connection may empty it; NULL: 'body' is borrowed */
    bool without_body; /* for HEAD: send the body's length but not the body */
};

/* --- http_server.c --- */

/* Sets r->route. If no route matches, returns the error and adds any header that it needs. */
struct http_refusal http_server_route(const struct http_server *s, struct http_request *r);

/* --- http_server_conn.c --- */

extern const struct net_server_protocol http_conn_protocol;
void http_conn_answer(struct http_conn *c, const struct http_answer *a);
/* Sends a piece of a streamed body while the request stays open. The first call also sends the
 * headers. */
void http_conn_send_piece(struct http_conn *c, const struct http_answer *a);
/* Asks the access guard again if the connection's request waits for a login check. */
void http_conn_recheck(struct http_conn *c);
/* Rejects the connection's open request if the access guard no longer allows it. */
void http_conn_review(struct http_conn *c);
/* Cancels the connection's request and closes the connection. Must not be called from a handler. */
void http_conn_end(struct http_conn *c);

/* --- http_stream.c --- */

/* These pass the stream's pending data to the connection. Flush does so now. Wake schedules it for
 * when the earlier output is sent. */
void http_stream_flush(struct http_stream *s);
/* Sends the remaining pieces, and returns the bytes that stand for the answer's body. */
struct bytes http_stream_end(struct http_stream *s, enum http_status status, struct bytes body);
void http_stream_wake(struct http_stream *s);
void http_stream_close(struct http_stream *s);

/* --- http_request.c --- */

/* Creates a request, and takes ownership of 'head'. */
struct http_request *http_request_open(struct http_conn *c, struct http_head *head);
/* Checks the request's headers against its route, such as the body's size and encoding. */
struct http_refusal http_request_judge(struct http_request *r);
struct http_refusal http_request_add(struct http_request *r, struct bytes piece);
struct http_refusal http_request_whole(struct http_request *r);
/* Calls the request's handler, which may free the request. */
void http_request_hand_over(struct http_request *r);
/* Cancels a request whose connection is gone. Notifies its handler, or frees the request if it has
 * none. */
void http_request_lose(struct http_request *r);
void http_request_free(struct http_request *r);
void http_error_put(struct buf *out, enum http_status status, const char *text);

#endif
