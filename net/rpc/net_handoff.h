/* SPDX-License-Identifier: Apache-2.0 */
/* Passes the pieces of a response from a producer thread to the event loop, with backpressure.
 *
 *   producer:  wait ── write ── wait ── write ...
 *   loop:                └► woken() ── take
 *
 * The loop takes pieces only while its connection has space, and so holds the producer back. */
#ifndef TIDEMARK_RPC_NET_HANDOFF_H
#define TIDEMARK_RPC_NET_HANDOFF_H

#include "base/bytes.h"

struct net_handoff;
struct uv_loop_s;

/* --- on the loop --- */

/* woken() runs on the loop after one or more writes. */
struct net_handoff *net_handoff_open(struct uv_loop_s *loop, void (*woken)(void *owner),
                                     void *owner);
/* The producer must have stopped using the handoff. */
void net_handoff_close(struct net_handoff *h);
/* Returns all written pieces as one, valid until the next call. */
struct bytes net_handoff_take(struct net_handoff *h);
/* Tells the producer that the client has left. */
void net_handoff_lose(struct net_handoff *h);
/* Makes a later turn of the loop call woken(). */
void net_handoff_wake(struct net_handoff *h);

/* --- for the producer --- */

enum net_handoff_state {
    NET_HANDOFF_READY, /* the loop has taken all pieces */
    NET_HANDOFF_BUSY,
    NET_HANDOFF_LOST,
};

/* Copies the piece. If the producer waits for READY before each, the handoff holds at most two. */
void net_handoff_write(struct net_handoff *h, struct bytes piece);
/* Waits until the loop has taken all pieces. May return BUSY before the timeout. */
enum net_handoff_state net_handoff_wait(struct net_handoff *h, uint64_t timeout_ms);

#endif
