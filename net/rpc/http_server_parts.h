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
#include "rpc/byte_queue.h"
#include "rpc/http_body.h"
#include "rpc/http_gunzip.h"
#include "rpc/http_head.h"
#include "rpc/http_server.h"
#include "rpc/net_server.h"

struct http_conn;
struct http_stream;

struct http_request {
    struct http_server *server; /* NULL: closed */
    struct http_conn *conn;     /* NULL: cancelled */
    const struct http_route *route;
    struct http_head head;
    struct guard_pass pass;
    struct http_gunzip *gunzip; /* owned, while a packed body comes */
    struct http_stream *stream; /* owned; may be NULL */
    struct buf body;
    size_t counted; /* bytes of it in the server's input_size */
    bool open;      /* a handler has it */
    bool ends_with_input;
    char reason[80]; /* of a refusal that names a limit */
    void (*cancelled)(struct http_request *r, void *user);
    void *user;
    struct buf headers;             /* of the answer, as they are sent */
    LIST_ENTRY(http_request) entry; /* while server != NULL */
};
LIST_HEAD(http_request_list, http_request);

/*   HEAD ─► HELD ─► BODY ─► OPEN ─► ANSWER ─► HEAD … or, after the last one, LINGER
 *     ├───────┴───────┼─ refused ────┘
 *     └───────────────┴─ the client sends no more ─► LINGER */
enum http_conn_state {
    HTTP_CONN_HEAD,   /* waits for a head, or for the rest of one */
    HTTP_CONN_HELD,   /* for the guard */
    HTTP_CONN_BODY,   /* for the rest of a body */
    HTTP_CONN_OPEN,   /* for the handler */
    HTTP_CONN_ANSWER, /* for the network to take the answer */
    HTTP_CONN_LINGER, /* for the client to read it and close; what it sends is dropped */
};

struct http_conn {
    struct net_client net; /* first */
    struct http_server *server;
    enum http_conn_state state;
    struct byte_queue in;
    size_t line;                  /* see http_head_find() */
    size_t long_head_size;        /* its part of the server's long_heads_size */
    bool begun;                   /* a part of the next head is there */
    struct http_request *request; /* from HELD until it is answered */
    struct http_body body;
    bool keep_alive;  /* another request may follow */
    bool unread;      /* refused before all of the request had come */
    bool paused;      /* not reading */
    bool input_ended; /* the client sends no more */
    bool streams;     /* the head of the last answer is sent, without a length */
    struct buf out;
    size_t out_taken;  /* bytes of it given to the network */
    uint64_t due_ms;   /* when patience ends; UINT64_MAX: never */
    uint64_t login;    /* the guard's */
    uint64_t known_ms; /* when it last owed no login */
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
    size_t long_heads_size; /* at most HTTP_LONG_HEADS_SIZE_MAX */
    /* Memory of bodies that are gone, for those to come: a body that has to grow costs
     * several times what it costs to read it. */
    struct buf spares[HTTP_SPARES_MAX];
    size_t spare_count;
};

struct http_answer {
    enum http_status status;
    const char *type;     /* of the body; NULL: none */
    struct bytes headers; /* further ones, each with its line end */
    struct bytes body;
    bool without_body; /* to HEAD: says how large it would be */
};

/* --- http_server.c --- */

/* Sets r->route, or adds the header that belongs to the refusal. */
struct http_refusal http_server_route(const struct http_server *s, struct http_request *r);

/* --- http_server_conn.c --- */

extern const struct net_server_protocol http_conn_protocol;
void http_conn_answer(struct http_conn *c, const struct http_answer *a);
/* Sends a part of the body while the request stays open, and before the first one the head. */
void http_conn_send_piece(struct http_conn *c, const struct http_answer *a);
/* Asks the guard again, if its request waits for it. */
void http_conn_recheck(struct http_conn *c);
/* Refuses its open request, if the guard no longer allows it. */
void http_conn_review(struct http_conn *c);
/* Cancels its request, then closes. Not from inside a handler. */
void http_conn_end(struct http_conn *c);

/* --- http_stream.c --- */

/* Gives the connection what has been written: now, or soon if it has sent all before. */
void http_stream_flush(struct http_stream *s);
void http_stream_wake(struct http_stream *s);
void http_stream_close(struct http_stream *s);

/* --- http_request.c --- */

/* Takes 'head'. */
struct http_request *http_request_open(struct http_conn *c, struct http_head *head);
/* Whether its headers allow what the route is for. */
struct http_refusal http_request_judge(struct http_request *r);
struct http_refusal http_request_add(struct http_request *r, struct bytes piece);
struct http_refusal http_request_whole(struct http_request *r);
/* Gives it to its handler: it may be gone afterwards. */
void http_request_hand_over(struct http_request *r);
/* Its connection is gone: tells the handler, or frees it if none has it. */
void http_request_lose(struct http_request *r);
void http_request_free(struct http_request *r);
void http_error_put(struct buf *out, enum http_status status, const char *text);

#endif
