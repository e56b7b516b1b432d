/* SPDX-License-Identifier: Apache-2.0 */
/* Passes the pieces of a streamed HTTP response from a producer thread to the event loop, with
 * backpressure. */
#include "rpc/http_stream.h"

#include "base/check.h"
#include "base/mem.h"
#include "rpc/http_server_parts.h"

enum { MILLISECOND_NS = 1000 * 1000 };

struct http_stream {
    uv_async_t async;
    struct http_request *request;
    const char *type;
    uv_mutex_t mutex; /* guards the fields below */
    uv_cond_t changed;
    struct buf pending;
    bool is_lost;
};

void http_stream_flush(struct http_stream *s)
{
    struct http_request *r = s->request;
    uv_mutex_lock(&s->mutex);
    s->is_lost = r->conn == NULL;
    if (!s->is_lost && s->pending.size > 0) {
        http_conn_send_piece(r->conn, &(struct http_answer){.status = HTTP_OK,
                                                            .type = s->type,
                                                            .headers = buf_bytes(&r->headers),
                                                            .body = buf_bytes(&s->pending)});
    }
    buf_reset(&s->pending);
    uv_cond_signal(&s->changed);
    uv_mutex_unlock(&s->mutex);
}

static void on_woken(uv_async_t *async)
{
    struct http_stream *s = async->data;
    const struct http_conn *c = s->request->conn;
    if (c == NULL || c->out.size == 0) {
        http_stream_flush(s);
    }
}

void http_stream_wake(struct http_stream *s)
{
    int rv = uv_async_send(&s->async);
    CHECK(rv == 0);
}

struct http_stream *http_stream_open(struct http_request *r, const char *type)
{
    CHECK(r->conn != NULL);
    CHECK(r->stream == NULL);
    struct http_stream *s = mem_zalloc(sizeof *s);
    s->request = r;
    s->type = type;
    int rv = uv_mutex_init(&s->mutex);
    rv |= uv_cond_init(&s->changed);
    rv |= uv_async_init(r->server->loop.uv, &s->async, on_woken);
    CHECK(rv == 0);
    s->async.data = s;
    r->stream = s;
    return s;
}

static void on_closed(uv_handle_t *handle)
{
    struct http_stream *s = handle->data;
    uv_cond_destroy(&s->changed);
    uv_mutex_destroy(&s->mutex);
    buf_deinit(&s->pending);
    mem_free(s);
}

void http_stream_close(struct http_stream *s)
{
    uv_close((uv_handle_t *)&s->async, on_closed);
}

void http_stream_write(struct http_stream *s, struct bytes piece)
{
    uv_mutex_lock(&s->mutex);
    buf_put_bytes(&s->pending, piece);
    uv_mutex_unlock(&s->mutex);
    http_stream_wake(s);
}

enum http_stream_state http_stream_wait(struct http_stream *s, uint64_t timeout_ms)
{
    uv_mutex_lock(&s->mutex);
    if (!s->is_lost && s->pending.size > 0 && timeout_ms > 0) {
        (void)uv_cond_timedwait(&s->changed, &s->mutex, timeout_ms * MILLISECOND_NS);
    }
    enum http_stream_state state = s->pending.size > 0 ? HTTP_STREAM_BUSY : HTTP_STREAM_READY;
    state = s->is_lost ? HTTP_STREAM_LOST : state;
    uv_mutex_unlock(&s->mutex);
    return state;
}
