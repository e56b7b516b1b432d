/* SPDX-License-Identifier: Apache-2.0 */
/* Two buffers that a producer thread and the event loop exchange under a mutex. */
#include "rpc/net_handoff.h"

#include <uv.h>

#include "base/check.h"
#include "base/mem.h"

enum { MILLISECOND_NS = 1000 * 1000 };

struct net_handoff {
    uv_async_t async;
    void (*woken)(void *owner);
    void *owner;
    struct buf taken;
    uv_mutex_t mutex; /* guards the fields below */
    uv_cond_t changed;
    struct buf pending;
    bool is_lost;
};

static void on_woken(uv_async_t *async)
{
    const struct net_handoff *h = async->data;
    h->woken(h->owner);
}

struct net_handoff *net_handoff_open(struct uv_loop_s *loop, void (*woken)(void *owner),
                                     void *owner)
{
    struct net_handoff *h = mem_zalloc(sizeof *h);
    h->woken = woken;
    h->owner = owner;
    int rv = uv_mutex_init(&h->mutex);
    rv |= uv_cond_init(&h->changed);
    rv |= uv_async_init(loop, &h->async, on_woken);
    CHECK(rv == 0);
    h->async.data = h;
    return h;
}

static void on_closed(uv_handle_t *handle)
{
    struct net_handoff *h = handle->data;
    uv_cond_destroy(&h->changed);
    uv_mutex_destroy(&h->mutex);
    buf_deinit(&h->pending);
    buf_deinit(&h->taken);
    mem_free(h);
}

void net_handoff_close(struct net_handoff *h)
{
    uv_close((uv_handle_t *)&h->async, on_closed);
}

struct bytes net_handoff_take(struct net_handoff *h)
{
    struct buf empty = h->taken;
    buf_reset(&empty);
    uv_mutex_lock(&h->mutex);
    h->taken = h->pending;
    h->pending = empty;
    uv_cond_signal(&h->changed);
    uv_mutex_unlock(&h->mutex);
    return buf_bytes(&h->taken);
}

void net_handoff_lose(struct net_handoff *h)
{
    uv_mutex_lock(&h->mutex);
    h->is_lost = true;
    uv_cond_signal(&h->changed);
    uv_mutex_unlock(&h->mutex);
}

void net_handoff_wake(struct net_handoff *h)
{
    int rv = uv_async_send(&h->async);
    CHECK(rv == 0);
}

void net_handoff_write(struct net_handoff *h, struct bytes piece)
{
    uv_mutex_lock(&h->mutex);
    buf_put_bytes(&h->pending, piece);
    uv_mutex_unlock(&h->mutex);
    net_handoff_wake(h);
}

enum net_handoff_state net_handoff_wait(struct net_handoff *h, uint64_t timeout_ms)
{
    uv_mutex_lock(&h->mutex);
    if (!h->is_lost && h->pending.size > 0 && timeout_ms > 0) {
        (void)uv_cond_timedwait(&h->changed, &h->mutex, timeout_ms * MILLISECOND_NS);
    }
    enum net_handoff_state state = h->pending.size > 0 ? NET_HANDOFF_BUSY : NET_HANDOFF_READY;
    state = h->is_lost ? NET_HANDOFF_LOST : state;
    uv_mutex_unlock(&h->mutex);
    return state;
}
