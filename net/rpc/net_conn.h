/* SPDX-License-Identifier: Apache-2.0 */
/* One TCP connection, dialed or taken: bytes in as they come, bytes out gathered
 * and written once per turn of the loop.
 *
 *   net_conn_dial ─► DIALING ── connected() ─► OPEN ── ended() ─► ENDED ─┐
 *   net_conn_take ───────────────────────────► OPEN                      │
 *                  finished, all written: OPEN ─► LINGERING ── ended() ──┤
 *      any state ── net_conn_close ─► CLOSING ── closed() ─► (gone) ◄────┘
 *
 * ended() comes once at most: the other side closed, an error, a dial that failed
 * or took too long. The owner then closes. After net_conn_close() only closed() comes:
 * the memory may go.
 *
 * A socket closed with input that nobody has read resets the connection, and a reset
 * takes from the other side what it has not read yet. So after net_conn_finish() we say
 * that no more comes, and close when the other side has, too (RFC 9112, 9.6).
 *
 * The other side may say so, too, and still read. An owner that has answers for it has
 * input_ended(), and then the connection stays OPEN: that the other side is gone altogether
 * shows only when something is written.
 *
 * With TLS, the owner still sees only plain bytes. An OPEN connection then has phases:
 *
 *   taken:   DETECTING ─► HANDSHAKE ─► READY      DETECTING ─► READY, for a permitted plain one
 *   dialed:               HANDSHAKE ─► READY      DETECTING, HANDSHAKE ─► REFUSED
 *
 * Before READY there is no connected(), read() or fill(), and the owner's output waits.
 *
 * Embedded in its owner, first or found by 'owner'; belongs to its net_loop's thread. */
#ifndef TIDEMARK_RPC_NET_CONN_H
#define TIDEMARK_RPC_NET_CONN_H

#include "base/bytes.h"
#include "base/err.h"
#include "rpc/net_address.h"
#include "rpc/net_loop.h"
#include "rpc/tls_session.h"

struct net_dial;

struct net_conn_ops {
    void (*connected)(struct net_conn *c);                /* dialed only */
    void (*read)(struct net_conn *c, struct bytes input); /* borrowed */
    /* A buffer whose unused capacity may take the next input, at most *size_max bytes of it, which
     * read() then gets in that place. It may return NULL, and may be NULL. */
    struct buf *(*input_place)(struct net_conn *c, uint64_t *size_max);
    /* Puts output into 'out' until it holds NET_FILL_SIZE or there is no more.
     * NULL: the owner puts all output into c->out. */
    void (*fill)(struct net_conn *c, struct buf *out);
    /* The other side sends no more; net_conn_finish() follows when it is answered. NULL: ended(0)
     * comes instead. */
    void (*input_ended)(struct net_conn *c);
    /* TLS is required, but the input begins otherwise. The owner may append a refusal in its own
     * protocol to 'out', or close. Only ended() follows. May be NULL. */
    void (*lacks_tls)(struct net_conn *c, struct bytes input, struct buf *out);
    void (*ended)(struct net_conn *c, int status); /* 0: closed in order; else as uv_strerror() */
    void (*closed)(struct net_conn *c);
};

enum net_conn_state {
    NET_CONN_DIALING,
    NET_CONN_OPEN,
    NET_CONN_LINGERING,
    NET_CONN_ENDED,
    NET_CONN_CLOSING
};

enum net_phase { NET_READY, NET_DETECTING, NET_HANDSHAKE, NET_REFUSED };

struct net_tls {
    enum net_phase phase;
    struct tls_context *context; /* while DETECTING */
    enum tls_protocol protocol;
    struct tls_session *session; /* owned; NULL: a plain connection */
    struct buf held;             /* input that waits before READY; a refusal when REFUSED */
    struct buf large;            /* output that is being encrypted in pieces */
    struct bytes unsealed;       /* the part of 'large' that is not encrypted yet */
    uint64_t due_ms;             /* for the handshake of a taken connection */
    const char *failure;         /* NULL: TLS has not ended the connection */
};

struct net_conn {
    uv_tcp_t tcp;
    struct net_loop *loop;
    const struct net_conn_ops *ops;
    void *owner;
    enum net_conn_state state;
    struct net_dial *dial; /* owned, while the state is DIALING */
    struct net_tls tls;
    bool finishing; /* lingers when all is written; input is dropped */
    bool is_dirty;  /* in loop->dirty */
    bool is_bulk;   /* the kernel reports input only in large pieces */
    uint64_t turn;  /* of the loop in which it was flushed last */
    TAILQ_ENTRY(net_conn) dirty_entry;
    uint64_t linger_end_ms; /* in loop->lingering, while the state is LINGERING */
    TAILQ_ENTRY(net_conn) linger_entry;
    struct buf out;    /* given by the owner, not yet by us to the kernel */
    struct buf flight; /* being written by 'write' */
    uint64_t large_ms; /* when an output was last too large to keep its buffer */
    bool writing;
    uv_write_t write;
    uv_connect_t connect;
    uv_shutdown_t shutdown;
    char peer[NET_ADDRESS_TEXT_SIZE]; /* the other side, when OPEN */
};

/* Starts to connect; 'connected' or 'ended' follows, never from inside. Names are resolved in
 * uv's thread pool; every address found is tried, also behind one that does not answer. */
void net_conn_dial(struct net_conn *c, struct net_loop *l, const struct net_conn_ops *ops,
                   const struct net_address *address, unsigned timeout_ms);
/* Takes the connection that waits at 'listener'. On failure (status < 0) it is closing: closed()
 * follows. */
MUST_CHECK int net_conn_take(struct net_conn *c, struct net_loop *l, const struct net_conn_ops *ops,
                             uv_stream_t *listener);

/* These two directly follow net_conn_dial() or net_conn_take(). With 'context' NULL they do
 * nothing. */
void net_conn_connect_tls(struct net_conn *c, struct tls_context *context,
                          enum tls_protocol protocol, const char *host);
void net_conn_accept_tls(struct net_conn *c, struct tls_context *context,
                         enum tls_protocol protocol);
/* Whether the owner should close a taken connection because its handshake takes too long. */
bool net_conn_handshake_is_late(const struct net_conn *c);

/* There is something to write, or may be. */
void net_conn_mark(struct net_conn *c);
/* Bytes that the kernel has not taken yet, without what fill() would give. */
size_t net_conn_queued(const struct net_conn *c);
/* Stops reading, so that the other side has to wait, or goes on. While it is stopped, its
 * leaving is noticed only by a write. */
void net_conn_pause(struct net_conn *c, bool pause);
/* At least 'size' more bytes must come before the owner can act. While that is many, read() waits
 * for a large piece or for the end of the input. The owner calls this again after each read(). */
void net_conn_expect(struct net_conn *c, uint64_t size);
/* No more input. When all output is written and the other side has closed, ended(0); if it
 * does not close within NET_LINGER_MS, ended(UV_ETIMEDOUT). */
void net_conn_finish(struct net_conn *c);
void net_conn_close(struct net_conn *c);
bool net_conn_is_open(const struct net_conn *c);

/* "connection refused"; 0 is "closed by the other side". */
const char *net_conn_reason(int status);
/* The same for ended(), or why TLS has failed; valid until the loop runs on. */
const char *net_conn_explain(const struct net_conn *c, int status);

/* Called by net_loop. */
void net_conn_flush(struct net_conn *c);
void net_conn_linger_over(struct net_conn *c);
/* Called by net_dial. */
void net_conn_opened(struct net_conn *c);
void net_conn_dial_failed(struct net_conn *c, int status);
void net_conn_closed(uv_handle_t *handle);

#endif
