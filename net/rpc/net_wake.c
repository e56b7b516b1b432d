/* SPDX-License-Identifier: Apache-2.0 */
/* Cross-thread wakeups, built on libuv's async handle and condition variable. */
#include "rpc/net_wake.h"

#include "base/check.h"

static void on_async(uv_async_t *async)
{
    const struct net_wake *w = async->data;
    w->woken(w->owner);
}

void net_wake_init(struct net_wake *w, struct net_loop *l, void (*woken)(void *owner), void *owner)
{
    *w = (struct net_wake){.loop = l, .woken = woken, .owner = owner};
    int rv = uv_async_init(l->uv, &w->async, on_async);
    CHECK(rv == 0);
    w->async.data = w;
    net_loop_hold(l);
}

void net_wake_send(struct net_wake *w)
{
    int rv = uv_async_send(&w->async);
    CHECK(rv == 0);
}

static void on_closed(uv_handle_t *handle)
{
    const struct net_wake *w = handle->data;
    net_loop_release(w->loop);
}

void net_wake_close(struct net_wake *w)
{
    uv_close((uv_handle_t *)&w->async, on_closed);
}

void net_event_init(struct net_event *ev)
{
    ev->is_set = false;
    int rv = uv_mutex_init(&ev->mutex);
    rv |= uv_cond_init(&ev->changed);
    CHECK(rv == 0);
}

void net_event_deinit(struct net_event *ev)
{
    uv_cond_destroy(&ev->changed);
    uv_mutex_destroy(&ev->mutex);
}

void net_event_set(struct net_event *ev)
{
    uv_mutex_lock(&ev->mutex);
    ev->is_set = true;
    uv_mutex_unlock(&ev->mutex);
    uv_cond_signal(&ev->changed);
}

bool net_event_wait(struct net_event *ev, uint64_t timeout_ms)
{
    uv_mutex_lock(&ev->mutex);
    if (!ev->is_set) {
        (void)uv_cond_timedwait(&ev->changed, &ev->mutex, timeout_ms * 1000 * 1000);
    }
    bool was_set = ev->is_set;
    ev->is_set = false;
    uv_mutex_unlock(&ev->mutex);
    return was_set;
}
