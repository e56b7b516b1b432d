/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the pieces of a streamed HTTP response to the connection, as it has space for them. */
#include "rpc/http_stream.h"

#include "base/check.h"
#include "base/mem.h"
#include "rpc/http_server_parts.h"

struct http_stream {
    struct net_handoff *handoff;
    struct http_request *request;
    const char *type;
    bool is_chunked;
    void (*begin)(void *owner); /* may be NULL */
    void *owner;
};

static void send_piece(const struct http_stream *s, struct bytes piece)
{
    struct http_request *r = s->request;
    if (piece.size == 0) {
        return;
    }
    if (!r->conn->streams && s->begin != NULL) {
        s->begin(s->owner);
    }
    if (!r->conn->streams && s->is_chunked) {
        http_request_put_header(r, "Transfer-Encoding", "chunked");
    }
    struct http_answer answer = {
        .status = HTTP_OK, .type = s->type, .headers = buf_bytes(&r->headers)};
    answer.body = s->is_chunked ? (struct bytes){0} : piece;
    http_conn_send_piece(r->conn, &answer);
    if (s->is_chunked) {
        buf_printf(&r->conn->out, "%zx\r\n", piece.size);
        buf_put_bytes(&r->conn->out, piece);
        buf_put_bytes(&r->conn->out, bytes_str("\r\n"));
    }
}

void http_stream_flush(struct http_stream *s)
{
    if (s->request->conn == NULL) {
        net_handoff_lose(s->handoff);
    } else {
        send_piece(s, net_handoff_take(s->handoff));
    }
}

struct bytes http_stream_end(struct http_stream *s, enum http_status status, struct bytes body)
{
    const struct http_conn *c = s->request->conn;
    s->begin = NULL; /* the answer has brought its headers */
    http_stream_flush(s);
    if (c == NULL || !c->streams || !s->is_chunked) {
        return body;
    }
    if (status != HTTP_OK) {
        return (struct bytes){0};
    }
    send_piece(s, body);
    return bytes_str("0\r\n\r\n");
}

static void on_woken(void *stream)
{
    struct http_stream *s = stream;
    const struct http_conn *c = s->request->conn;
    if (c == NULL || c->out.size == 0) {
        http_stream_flush(s);
    }
}

void http_stream_wake(struct http_stream *s)
{
    net_handoff_wake(s->handoff);
}

struct net_handoff *http_stream_open(struct http_request *r, const char *type)
{
    CHECK(r->conn != NULL);
    CHECK(r->stream == NULL);
    struct http_stream *s = mem_zalloc(sizeof *s);
    s->request = r;
    s->type = type;
    s->handoff = net_handoff_open(r->server->loop.uv, on_woken, s);
    r->stream = s;
    return s->handoff;
}

struct net_handoff *http_stream_open_chunked(struct http_request *r, const char *type,
                                             void (*begin)(void *owner), void *owner)
{
    struct net_handoff *handoff = http_stream_open(r, type);
    r->stream->is_chunked = r->head.is_1_1;
    r->stream->begin = begin;
    r->stream->owner = owner;
    return handoff;
}

void http_stream_close(struct http_stream *s)
{
    net_handoff_close(s->handoff);
    mem_free(s);
}
