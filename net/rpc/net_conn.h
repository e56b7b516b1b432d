/* SPDX-License-Identifier: Apache-2.0 */
/* One TCP connection, outgoing (dialed) or accepted (taken). Input is delivered as it arrives.
 * Output is buffered and written once per turn of the loop.
 *
 *   net_conn_dial ─► DIALING ── connected() ─► OPEN ── ended() ─► ENDED ─┐
 *   net_conn_take ───────────────────────────► OPEN                      │
 *                  finished, all written: OPEN ─► LINGERING ── ended() ──┤
 *      any state ── net_conn_close ─► CLOSING ── closed() ─► (gone) ◄────┘
 *
 * ended() comes once at most: the other side closed, an error, a dial that failed or took too long.
 * The owner then closes. After net_conn_close() only closed() comes: the owner may then free the
 * memory.
 *
 * A socket closed with input that nobody has read resets the connection, and a reset discards what
 * the peer has not read yet. So after net_conn_finish() we half-close, and close fully when the
 * other side has, too (RFC 9112, 9.6).
 *
 * The other side may half-close, too, and still read. An owner that has answers for it has
 * input_ended(), and then the connection stays OPEN: that the other side is gone altogether shows
 * only when something is written.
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
    void (*connected)(struct net_conn *c); /* called only for outgoing connections */
    /* 'input' is valid only during the call. */
    void (*read)(struct net_conn *c, struct bytes input);
    /* Optional. Returns a buffer into whose spare capacity up to *size_max bytes are read directly,
     * or NULL. read() then gets a pointer into that buffer. */
    struct buf *(*input_place)(struct net_conn *c, uint64_t *size_max);
    /* Puts output into 'out' until it holds NET_FILL_SIZE or there is no more.
     * NULL: the owner puts all output into c->out. */
    void (*fill)(struct net_conn *c, struct buf *out);
    /* Called when the peer half-closes. The owner calls net_conn_finish() after its last response.
     * If NULL, ended(0) is called instead. */
    void (*input_ended)(struct net_conn *c);
    /* Called if TLS is required but the peer sends plaintext. The owner may append a refusal in its
     * own protocol to 'out', or close. Only ended() follows. May be NULL. */
    void (*lacks_tls)(struct net_conn *c, struct bytes input, struct buf *out);
    /* 'status' is 0 for an orderly close, or a libuv error code. */
    void (*ended)(struct net_conn *c, int status);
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
    struct tls_context *context; /* needed in the phase DETECTING */
    enum tls_protocol protocol;
    struct tls_session *session; /* owned; NULL: a plain connection */
    struct buf held;       /* input buffered before READY, or the rejection to send in REFUSED */
    struct buf large;      /* output that is being encrypted in pieces */
    struct bytes unsealed; /* the part of 'large' that is not encrypted yet */
    uint64_t due_ms;       /* handshake deadline of an accepted connection */
    const char *failure;   /* why TLS ended the connection, or NULL */
};

struct net_conn {
    uv_tcp_t tcp;
    struct net_loop *loop;
    const struct net_conn_ops *ops;
    void *owner;
    enum net_conn_state state;
    struct net_dial *dial; /* owned, while the state is DIALING */
    struct net_tls tls;
    bool finishing; /* shut down once all output is written; input is discarded */
    bool is_dirty;  /* in loop->dirty */
    bool is_bulk;   /* SO_RCVLOWAT is raised, so input arrives in large pieces */
    uint64_t turn;  /* the loop iteration of the last flush */
    TAILQ_ENTRY(net_conn) dirty_entry;
    uint64_t linger_end_ms; /* when the state LINGERING times out */
    TAILQ_ENTRY(net_conn) linger_entry;
    struct buf out;    /* the owner's output, not yet passed to the kernel */
    struct buf flight; /* the data of the pending uv_write() */
    uint64_t large_ms; /* when a large output was last written; delays freeing its buffer */
    bool writing;
    uv_write_t write;
    uv_connect_t connect;
    uv_shutdown_t shutdown;
    char peer[NET_ADDRESS_TEXT_SIZE]; /* the peer's address, once OPEN */
};

/* Starts to connect. connected() or ended() follows, but never during this call. Names are resolved
 * in libuv's thread pool. The resolved addresses are tried in turn, also after a timeout. */
void net_conn_dial(struct net_conn *c, struct net_loop *l, const struct net_conn_ops *ops,
                   const struct net_address *address, unsigned timeout_ms);
/* Accepts the pending connection of 'listener'. After a failure (a negative result), 'c' is closing
 * and closed() follows. */
MUST_CHECK int net_conn_take(struct net_conn *c, struct net_loop *l, const struct net_conn_ops *ops,
                             uv_stream_t *listener);

/* These enable TLS. Call them directly after net_conn_dial() or net_conn_take(). With 'context'
 * NULL they do nothing. */
void net_conn_connect_tls(struct net_conn *c, struct tls_context *context,
                          enum tls_protocol protocol, const char *host);
void net_conn_accept_tls(struct net_conn *c, struct tls_context *context,
                         enum tls_protocol protocol);
/* Whether the owner should close an accepted connection because its handshake takes too long. */
bool net_conn_handshake_is_late(const struct net_conn *c);

/* Schedules a flush, because the owner may have output. */
void net_conn_mark(struct net_conn *c);
/* Bytes that the kernel has not taken yet, without what fill() would give. */
size_t net_conn_queued(const struct net_conn *c);
/* Pauses or resumes reading, for backpressure. While paused, only a write can detect a
 * disconnect. */
void net_conn_pause(struct net_conn *c, bool pause);
/* Declares that the owner needs at least 'size' more bytes. If that is large, read() is delayed
 * until a large piece arrives or the input ends. Call it again after each read(). */
void net_conn_expect(struct net_conn *c, uint64_t size);
/* Closes gracefully and discards further input. ended(0) follows when all output is written and the
 * peer has closed, or ended(UV_ETIMEDOUT) if the peer takes longer than NET_LINGER_MS. */
void net_conn_finish(struct net_conn *c);
void net_conn_close(struct net_conn *c);
bool net_conn_is_open(const struct net_conn *c);
/* Makes the close discard unsent output and reset the connection. */
void net_conn_reset_at_close(struct net_conn *c);
/* Whether the peer has reset the connection. Its earlier input may still be readable. */
bool net_conn_was_reset(const struct net_conn *c);
/* Whether output is in flight, and the peer's kernel has acknowledged some in the last 'ms'. */
bool net_conn_is_delivering(const struct net_conn *c, unsigned ms);

/* Returns the text of a status, such as "connection refused". 0 gives "closed by the other
 * side". */
const char *net_conn_reason(int status);
/* Like net_conn_reason(), but gives the TLS error if there is one. The text is valid until control
 * returns to the loop. */
const char *net_conn_explain(const struct net_conn *c, int status);

/* Called by net_loop. */
void net_conn_flush(struct net_conn *c);
void net_conn_linger_over(struct net_conn *c);
/* Called by net_dial. */
void net_conn_opened(struct net_conn *c);
void net_conn_dial_failed(struct net_conn *c, int status);
void net_conn_closed(uv_handle_t *handle);

#endif
