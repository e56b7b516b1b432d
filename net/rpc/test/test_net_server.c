/* SPDX-License-Identifier: Apache-2.0 */
#include "rpc/net_server.h"

#include <netinet/in.h>
#include <unistd.h>

#include "base/mem.h"
#include "rpc/test/loop.h"

enum { CONNECTIONS_MAX = 3, SOCKETS_MAX = 5 };

struct fixture {
    struct loop loop;
    struct net_loop net;
    struct net_server server;
    int sockets[SOCKETS_MAX];
    size_t socket_count;
    uint64_t idle_ms; /* that the next connection gets */
    bool expired;     /* a sweep removes every connection */
    unsigned sweeps;
};

struct client {
    struct net_client net; /* first */
    struct fixture *fixture;
    uint64_t idle_ms;
};

static void on_accepted(void *owner, struct net_client *c)
{
    struct client *client = (struct client *)c;
    client->fixture = owner;
    client->idle_ms = client->fixture->idle_ms;
}

static uint64_t idle_since_ms(const struct net_client *c)
{
    return ((const struct client *)c)->idle_ms;
}

static void end(struct net_client *c)
{
    net_server_remove(&((struct client *)c)->fixture->server, c);
}

static void sweep(struct net_client *c, uint64_t now_ms)
{
    (void)now_ms;
    if (((struct client *)c)->fixture->expired) {
        end(c);
    }
}

static void swept(void *owner, uint64_t now_ms)
{
    (void)now_ms;
    ((struct fixture *)owner)->sweeps++;
}

static void on_closed(struct net_conn *c)
{
    mem_free(c);
}

static void on_loop_closed(void *owner)
{
    (void)owner;
}

static const struct net_conn_ops conn_ops = {.closed = on_closed};
static const struct net_server_protocol protocol = {.client_size = sizeof(struct client),
                                                    .conn_ops = &conn_ops,
                                                    .accepted = on_accepted,
                                                    .idle_since_ms = idle_since_ms,
                                                    .evict = end,
                                                    .sweep = sweep,
                                                    .swept = swept};

static void fixture_open(struct fixture *f)
{
    int fd = -1;
    uint16_t port = 0;
    *f = (struct fixture){0};
    loop_open(&f->loop);
    REQUIRE_OK(net_listener_bind(&f->loop.uv, "127.0.0.1:0", &fd, &port, NULL));
    net_loop_init(&f->net, &f->loop.uv, on_loop_closed, f);
    struct net_server_options options = {
        .protocol = &protocol, .owner = f, .connections_max = CONNECTIONS_MAX};
    net_server_open(&f->server, &f->net, fd, port, &options);
}

static void fixture_close(struct fixture *f)
{
    f->expired = true;
    f->sweeps = 0;
    WAIT_FOR(&f->loop, f->sweeps > 0);
    EXPECT_UINT(f->server.client_count, 0);
    net_server_close(&f->server);
    net_loop_close(&f->net);
    loop_close(&f->loop);
    for (size_t i = 0; i < f->socket_count; i++) {
        (void)close(f->sockets[i]);
    }
}

static bool is_closed(int fd)
{
    char byte = 0;
    return recv(fd, &byte, 1, MSG_DONTWAIT) == 0;
}

/* Returns when the server has accepted or closed the connection. */
static int dial(struct fixture *f, uint64_t idle_ms)
{
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(f->server.listener.port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    uint64_t accepted = f->server.accepted_count;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    REQUIRE(fd >= 0);
    f->sockets[f->socket_count++] = fd;
    f->idle_ms = idle_ms;
    REQUIRE_INT(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
    WAIT_FOR(&f->loop, f->server.accepted_count > accepted || is_closed(fd));
    return fd;
}

TEST(net_server, a_connection_over_the_limit_evicts_the_longest_idle_one)
{
    struct fixture f;
    fixture_open(&f);
    int busy = dial(&f, NET_SERVER_BUSY);
    int recent = dial(&f, 20);
    int oldest = dial(&f, 10);
    int added = dial(&f, 30);
    WAIT_FOR(&f.loop, is_closed(oldest));
    EXPECT(!is_closed(busy) && !is_closed(recent) && !is_closed(added));
    EXPECT_UINT(f.server.client_count, CONNECTIONS_MAX);
    fixture_close(&f);
}

TEST(net_server, a_connection_over_the_limit_is_closed_if_all_are_busy)
{
    struct fixture f;
    fixture_open(&f);
    for (size_t i = 0; i < CONNECTIONS_MAX; i++) {
        EXPECT(!is_closed(dial(&f, NET_SERVER_BUSY)));
    }
    EXPECT(is_closed(dial(&f, 0)));
    EXPECT_UINT(f.server.accepted_count, CONNECTIONS_MAX);
    fixture_close(&f);
}
