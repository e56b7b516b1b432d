/* SPDX-License-Identifier: Apache-2.0 */
/* Waking the loop from another thread, and another thread from the loop. Both structs are
 * embedded in their owner. */
#ifndef TIDEMARK_RPC_NET_WAKE_H
#define TIDEMARK_RPC_NET_WAKE_H

#include "rpc/net_loop.h"

/* Lets another thread wake the event loop. It counts as a handle of the loop. */
struct net_wake {
    uv_async_t async;
    struct net_loop *loop;
    void (*woken)(void *owner);
    void *owner;
};

void net_wake_init(struct net_wake *w, struct net_loop *l, void (*woken)(void *owner), void *owner);
/* May be called from any thread until net_wake_close(). woken() then runs on the loop, possibly
 * once for several calls. */
void net_wake_send(struct net_wake *w);
void net_wake_close(struct net_wake *w);

/* A flag that one thread waits for. */
struct net_event {
    uv_mutex_t mutex;
    uv_cond_t changed;
    bool is_set;
};

void net_event_init(struct net_event *ev);
void net_event_deinit(struct net_event *ev);
void net_event_set(struct net_event *ev);
/* Returns whether the flag was set, and clears it. May return false before the timeout. */
bool net_event_wait(struct net_event *ev, uint64_t timeout_ms);

#endif
