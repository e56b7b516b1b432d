/* SPDX-License-Identifier: Apache-2.0 */
/* What the connections of one owner share on a uv loop: the input buffer, the list of connections
 * with something to write, the timer of connections that wait for the other side to close, and the
 * count of handles that must be closed before the owner's memory may be freed.
 *
 * Output is written once per turn of the loop, just before it waits: everything that a turn's
 * events produced for a connection leaves in one system call.
 *
 *   net_loop_init ──► OPEN ── net_loop_close ──► CLOSING ── no handle left ──► closed()
 *
 * Embedded in its owner; one thread. The first net_loop makes the process ignore SIGPIPE, unless it
 * has a handler: a write into a closed connection is an error code. */
#ifndef TIDEMARK_RPC_NET_LOOP_H
#define TIDEMARK_RPC_NET_LOOP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/queue.h>
#include <uv.h>

#include "base/bytes.h"

enum {
    NET_INPUT_SIZE = 64 * 1024, /* bytes read from one connection at once */
    NET_FILL_SIZE = 64 * 1024,  /* bytes to collect for one write, if available */
    /* Bytes written to one connection per loop iteration, so that it cannot starve the others. */
    NET_TURN_SIZE_MAX = 1024 * 1024,
    NET_LINGER_MS = 2000,     /* time for the peer to read the last output and close */
    NET_HANDSHAKE_MS = 10000, /* timeout of the TLS handshake */
    /* TLS handshake steps per loop iteration. Each takes up to a millisecond. */
    NET_HANDSHAKE_STEPS_MAX = 8,
};

struct net_conn;
TAILQ_HEAD(net_conn_list, net_conn);

/* A timer that counts as a handle of the loop. */
struct net_timer {
    uv_timer_t timer;
    struct net_loop *loop;
    void (*fired)(void *owner);
    void (*closed)(void *owner);
    void *owner;
};

struct net_loop {
    uv_loop_t *uv;
    uv_prepare_t prepare;
    uv_idle_t idle;                 /* keeps the loop from blocking while 'dirty' is not empty */
    struct net_conn_list dirty;     /* connections with something to write */
    struct net_conn_list lingering; /* connections that wait for the peer to close, by deadline */
    struct net_timer linger_timer;  /* fires at the first deadline in 'lingering' */
    uint64_t turn;
    uint8_t *input;           /* shared read buffer of NET_INPUT_SIZE bytes */
    struct buf output;        /* shared write buffer */
    struct buf plain;         /* the input, decrypted */
    struct buf sealed;        /* the output, encrypted */
    unsigned handshake_steps; /* TLS handshake steps in this loop iteration */
    size_t handles;           /* open libuv handles and pending requests */
    bool closing;
    void (*closed)(void *owner); /* called after the last handle closes; may free the owner */
    void *owner;
};

void net_loop_init(struct net_loop *l, uv_loop_t *uv, void (*closed)(void *owner), void *owner);
/* Every handle must be closing already. */
void net_loop_close(struct net_loop *l);

/* Keeps the loop from blocking before it flushes a newly dirty connection, even if this iteration's
 * flush has already run. Called by net_conn. */
void net_loop_wake(struct net_loop *l);
/* 'c' waits for the other side to close, for NET_LINGER_MS at most. Called by net_conn. */
void net_loop_linger(struct net_loop *l, struct net_conn *c);

/* These count a handle that the owner opens itself: hold when it is opened, release when it has
 * closed. */
void net_loop_hold(struct net_loop *l);
void net_loop_release(struct net_loop *l);

/* Call this before a request that runs on libuv's worker threads, so that these get a name of their
 * own. Any thread. */
void net_loop_start_workers(void);

uint64_t net_loop_now_ms(const struct net_loop *l);

void net_timer_init(struct net_timer *t, struct net_loop *l, void (*fired)(void *owner),
                    void *owner);
void net_timer_start(struct net_timer *t, uint64_t after_ms, uint64_t repeat_ms);
void net_timer_stop(struct net_timer *t);
bool net_timer_is_active(const struct net_timer *t);
/* 'closed', unless NULL, is called when the timer's memory may be freed. */
void net_timer_close(struct net_timer *t, void (*closed)(void *owner));

#endif
