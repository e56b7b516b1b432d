/* SPDX-License-Identifier: Apache-2.0 */
/* An HTTP server with one route of each kind, and a client that sends any bytes and
 * keeps all that comes back. For tests and fuzz targets: nothing here asserts. */
#ifndef TIDEMARK_RPC_TEST_HTTP_FIXTURE_H
#define TIDEMARK_RPC_TEST_HTTP_FIXTURE_H

#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "rpc/http_server.h"
#include "rpc/net_conn.h"
#include "rpc/test/loop.h"

enum { HTTP_TEST_BODY_MAX = 100 * 1000, HTTP_TEST_HELD_MAX = 8 };

struct http_client {
    struct net_conn conn; /* first */
    struct net_loop net;
    struct buf got;
    bool connected, ended, closed, net_closed;
};

struct http_fixture {
    struct loop loop;
    struct http_server *server;
    struct http_route routes[4];
    struct http_client *client;
    struct http_request *held[HTTP_TEST_HELD_MAX]; /* by /later */
    size_t held_count;
    unsigned cancelled;
};

/* "POST /echo?x=1 <body>", with the parameter x. */
static inline void http_on_echo(struct http_request *r, struct bytes body, void *context)
{
    (void)context;
    const char *x = http_request_parameter(r, "x");
    struct buf text = {0};
    buf_printf(&text, "%s %s x=%s ", http_request_method(r), http_request_path(r),
               x == NULL ? "-" : x);
    buf_put_bytes(&text, body);
    http_request_answer(r, HTTP_OK, "text/plain", buf_bytes(&text));
    buf_deinit(&text);
}

static inline void http_on_cancelled(struct http_request *r, void *user)
{
    struct http_fixture *f = user;
    CHECK(http_request_is_cancelled(r));
    f->cancelled++;
}

/* Holds the request until the test answers it. */
static inline void http_on_later(struct http_request *r, struct bytes body, void *context)
{
    struct http_fixture *f = context;
    (void)body;
    CHECK(f->held_count < HTTP_TEST_HELD_MAX);
    http_request_watch(r, http_on_cancelled, f);
    f->held[f->held_count++] = r;
}

static inline void http_on_nothing(struct http_request *r, struct bytes body, void *context)
{
    (void)body;
    (void)context;
    http_request_put_header(r, "X-Version", "7");
    http_request_answer(r, HTTP_NO_CONTENT, NULL, (struct bytes){0});
}

static inline void http_client_connected(struct net_conn *c)
{
    ((struct http_client *)c)->connected = true;
}

static inline void http_client_read(struct net_conn *c, struct bytes input)
{
    buf_put_bytes(&((struct http_client *)c)->got, input);
}

static inline void http_client_ended(struct net_conn *c, int status)
{
    (void)status;
    ((struct http_client *)c)->ended = true;
    net_conn_close(c);
    net_conn_close(c);
}

static inline void http_client_closed(struct net_conn *c)
{
    ((struct http_client *)c)->closed = true;
}

static inline void http_client_net_closed(void *owner)
{
    ((struct http_client *)owner)->net_closed = true;
}

static const struct net_conn_ops http_client_ops = {.connected = http_client_connected,
                                                    .read = http_client_read,
                                                    .ended = http_client_ended,
                                                    .closed = http_client_closed};

/* Turns the loop until *fact. */
static inline void http_client_wait(struct loop *loop, const bool *fact)
{
    for (unsigned i = 0; i < LOOP_TURNS_MAX && !*fact; i++) {
        loop_turn(loop);
    }
    CHECK(*fact);
}

static inline struct http_client *http_client_open(struct loop *loop, uint16_t port)
{
    struct http_client *c = mem_zalloc(sizeof *c);
    struct net_address address;
    net_loop_init(&c->net, &loop->uv, http_client_net_closed, c);
    enum err_code code = net_address_parse(loop_address(port), &address, NULL);
    CHECK(code == ERR_OK);
    net_conn_dial(&c->conn, &c->net, &http_client_ops, &address, 5000);
    http_client_wait(loop, &c->connected);
    return c;
}

static inline void http_client_close(struct http_client *c, struct loop *loop)
{
    net_conn_close(&c->conn);
    net_loop_close(&c->net);
    http_client_wait(loop, &c->net_closed);
    buf_deinit(&c->got);
    mem_free(c);
}

/* It closes by a reset: that is heard at once, and leaves no TIME_WAIT behind. */
static inline void http_client_will_reset(struct http_client *c)
{
    struct linger linger = {.l_onoff = 1, .l_linger = 0};
    int fd = -1;
    if (uv_fileno((uv_handle_t *)&c->conn.tcp, &fd) == 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
    }
}

static inline void http_client_send(struct http_client *c, struct bytes bytes)
{
    buf_put_bytes(&c->conn.out, bytes);
    net_conn_mark(&c->conn);
}

static inline struct http_fixture *http_fixture_with(struct http_server_options options)
{
    struct http_fixture *f = mem_zalloc(sizeof *f);
    CHECK(uv_loop_init(&f->loop.uv) == 0);
    CHECK(uv_timer_init(&f->loop.uv, &f->loop.timer) == 0);
    options.loop = &f->loop.uv;
    options.address = "127.0.0.1:0";
    enum err_code code = http_server_open(&options, &f->server, NULL);
    CHECK(code == ERR_OK);
    f->routes[0] =
        (struct http_route){"POST", "/echo", HTTP_TEST_BODY_MAX, http_on_echo, f, NULL, false};
    f->routes[1] = (struct http_route){"GET", "/echo", 0, http_on_echo, f, NULL, false};
    f->routes[2] =
        (struct http_route){"POST", "/later", HTTP_TEST_BODY_MAX, http_on_later, f, NULL, false};
    f->routes[3] = (struct http_route){"GET", "/nothing", 0, http_on_nothing, f, NULL, false};
    http_server_add(f->server, f->routes, 4);
    f->client = http_client_open(&f->loop, http_server_port(f->server));
    return f;
}

static inline void http_fixture_close(struct http_fixture *f)
{
    http_client_close(f->client, &f->loop);
    http_server_close(f->server);
    loop_close(&f->loop);
    mem_free(f);
}

static inline struct http_server_stats http_fixture_stats(const struct http_fixture *f)
{
    struct http_server_stats stats;
    http_server_stats(f->server, &stats);
    return stats;
}

#endif
