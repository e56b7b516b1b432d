/* SPDX-License-Identifier: Apache-2.0 */
/* A node's links to its peers: listens, dials, does the handshake, keeps one link to each node id,
 * delivers messages in order, and reports when a link goes up or down.
 *
 * Frames:  size u32 | crc32c u32 | message[size]     little-endian, crc over message
 * Size 0 is a keepalive. The order of messages on a new connection:
 *
 *   dialer                         acceptor
 *   Hello ───────────────────────►           hello() at the acceptor
 *         ◄─────── Welcome (with Hello)      hello() at the dialer
 *   Welcome ─────────────────────►           up() on both sides
 *   PeerMessage ◄────────────────► PeerMessage
 *
 * A Welcome that asks for a nonce is answered by the Hello (dialer) or Welcome (acceptor) once
 * more, with known_counter and known_nonce; one that refuses ends the connection.
 *
 * With TLS, all of that follows a handshake in which both sides show a node's certificate. Where
 * TLS is optional, the attempt after a failed handshake is plain.
 *
 * Each pair of nodes has one link. Of two connections to the same run of a peer, the one dialed by
 * the lower id wins; if the same side dialed both, that side keeps the first (it has found one node
 * under two addresses) and the other side the last (the first was lost there). A connection to a
 * newer run of the peer always wins. Messages in flight on the losing connection are dropped.
 * The owner judges the Hello of every other run first, because it may come from a copy of the peer.
 *
 * Messages are FIFO per direction while a link is up and may be lost, with the link or because the
 * queue is full; never altered, duplicated or reordered.
 *
 *   DOWN ── both accepted ──► UP ── closed, idle, bad frame, replaced ──► DOWN
 *
 * Everything runs on the loop's thread. Callbacks may call all functions here but
 * peer_net_close(). */
#ifndef TIDEMARK_RPC_PEER_NET_H
#define TIDEMARK_RPC_PEER_NET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "rpc/peer_hello.h"

struct log;
struct peer_net;
struct tls_context;
struct uv_loop_s;

struct peer_events {
    /* Called when a node asks for a link. The owner decides now or later, by passing 'offer' to
     * peer_net_accept(), peer_net_refuse() or peer_net_ask(). The peer gives up after hello_ms, and
     * a later decision has no effect. */
    void (*hello)(void *context, uint64_t offer, const struct peer_hello *hello);
    void (*up)(void *context, uint64_t id, const struct peer_hello *hello);
    void (*down)(void *context, uint64_t id, const char *reason);
    /* Called at most once after down(), if the peer's address refuses connections. That means that
     * its process is dead (safety-rules.md I). */
    void (*dead)(void *context, uint64_t id);
    /* 'message' is valid only during the call. */
    void (*message)(void *context, uint64_t id, struct bytes message);
    /* Called when received bytes have completed no message. May be NULL. */
    void (*arriving)(void *context, uint64_t id);
    /* Called when a peer rejects this node's Hello. 'id' is 0 if the peer did not identify
     * itself. */
    void (*refused)(void *context, uint64_t id, const struct peer_refusal *refusal);
    /* Returns the nonce that this node chose at its start number 'start_counter', or 0 if it is
     * unknown. */
    uint64_t (*nonce_of)(void *context, uint64_t start_counter);
    /* Called when another node rejects this node's Hello, also as a duplicate, and says who it is.
     * It must call no function of this module. May be NULL. */
    void (*answered)(void *context, const struct peer_hello *hello);
};

/* Which peers may have a link without TLS, and so without a certificate. */
enum peer_plain { PEER_PLAIN_ANY, PEER_PLAIN_LOOPBACK, PEER_PLAIN_NONE };

/* In the comments below, "0: n" means that 0 selects the default n. */
struct peer_net_options {
    struct uv_loop_s *loop;
    const struct log *log; /* NULL: no logging */
    const char *listen;    /* "host:port"; port 0 picks a free port */
    /* This node's identity; an empty peer_address is derived from 'listen'. */
    struct peer_hello hello;
    struct tls_context *tls;          /* borrowed; NULL: no TLS */
    uint64_t seed;                    /* random seed for the backoff jitter */
    const struct peer_events *events; /* borrowed */
    void *context;
    size_t queue_size_max;   /* limit of unsent bytes per peer. 0: LIMIT_PEER_QUEUE_SIZE */
    unsigned hello_ms;       /* timeout of each handshake step. 0: 5,000 */
    unsigned keepalive_ms;   /* longest interval between sent frames. 0: 1,000 */
    unsigned idle_ms;        /* a link that is silent for this long is closed. 0: 5,000 */
    unsigned backoff_min_ms; /* minimum of the random reconnection delay. 0: 20 */
    unsigned backoff_max_ms; /* maximum of the random reconnection delay. 0: 500 */
    unsigned refused_ms;     /* delay before redialing a peer that rejected this node. 0: 2,000 */
};

struct peer_stats {
    uint64_t messages_sent; /* queued on a link */
    uint64_t messages_received;
    uint64_t messages_dropped; /* link down or queue full */
    uint64_t bytes_sent;
    uint64_t bytes_received;
    uint64_t links;      /* times that a link came up */
    uint64_t bad_frames; /* frames with a bad checksum or size, or an unexpected message */
    size_t queued;       /* bytes not yet taken by the network */
};

enum {
    /* A message up to this size (heartbeats, votes, acknowledgements) may use a
     * reserve of PEER_RESERVE_SIZE beyond queue_size_max. */
    PEER_SMALL_SIZE_MAX = 1024,
    PEER_RESERVE_SIZE = 256 * 1024,
    PEER_TARGETS_MAX = 2 * LIMIT_NODES_MAX,
};

/* Binds and listens. ERR_INVALID: the address is malformed; ERR_EXISTS: it is in use; ERR_IO. The
 * caller owns *out, to be given to peer_net_close(). */
MUST_CHECK enum err_code peer_net_open(const struct peer_net_options *options,
                                       struct peer_net **out, struct err *e);
/* Closes all links without callbacks. The memory is freed in later iterations of the loop. Accepts
 * NULL. */
void peer_net_close(struct peer_net *n);
uint16_t peer_net_port(const struct peer_net *n);

/* Sets the Hello for future handshakes. Established links are not affected. */
void peer_net_set_hello(struct peer_net *n, const struct peer_hello *hello);

/* Ends the links that 'plain' excludes, and refuses such links from now on, in both directions.
 * Until the first call, it is PEER_PLAIN_ANY. */
void peer_net_limit_plain(struct peer_net *n, enum peer_plain plain);

/* Maintains a link to the node at "host:port" until peer_net_forget(). Repeating an address is
 * harmless. An address that rejects this node, or is its own, is retried slowly. ERR_INVALID: the
 * address is malformed. ERR_FULL: there are already PEER_TARGETS_MAX addresses. */
MUST_CHECK enum err_code peer_net_dial(struct peer_net *n, const char *address, struct err *e);
/* Stops dialing; a link that is up stays. */
void peer_net_forget(struct peer_net *n, const char *address);

void peer_net_accept(struct peer_net *n, uint64_t offer);
void peer_net_refuse(struct peer_net *n, uint64_t offer, const struct peer_refusal *refusal);
/* Defers the decision, and asks the peer for the nonce of an earlier start. hello() is called again
 * with known_counter and known_nonce, which is 0 if the peer has forgotten it. */
void peer_net_ask(struct peer_net *n, uint64_t offer, uint64_t start_counter);

/* Queues a copy of one message, the concatenation of 'parts', of 1 to LIMIT_FRAME_SIZE_MAX bytes.
 * Returns false and counts a drop if there is no link or its queue is full. */
bool peer_net_send(struct peer_net *n, uint64_t id, const struct bytes *parts, size_t count);

bool peer_net_is_up(const struct peer_net *n, uint64_t id);
/* Closes the link and calls down(). Dialing then resumes. */
void peer_net_disconnect(struct peer_net *n, uint64_t id, const char *reason);
/* Gives a peer's counters, which are all zero for an unknown node id. */
void peer_net_stats(const struct peer_net *n, uint64_t id, struct peer_stats *out);

#endif
