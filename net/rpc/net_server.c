/* SPDX-License-Identifier: Apache-2.0 */
/* Accepts TCP connections for a protocol, evicts idle connections at the limit, and checks timeouts
 * periodically. */
#include "rpc/net_server.h"

#include "base/check.h"
#include "base/mem.h"

enum { SWEEPS_PER_TIMEOUT = 4 };

static bool evict_idle_client(struct net_server *s)
{
    const struct net_server_protocol *protocol = s->options.protocol;
    struct net_client *oldest = NULL;
    uint64_t oldest_ms = NET_SERVER_BUSY;
    struct net_client *c;
    LIST_FOREACH(c, &s->clients, entry)
    {
        uint64_t idle_ms = protocol->idle_since_ms(c);
        if (idle_ms != NET_SERVER_BUSY && idle_ms <= oldest_ms) {
            oldest = c;
            oldest_ms = idle_ms;
        }
    }
    if (oldest != NULL) {
        protocol->evict(oldest);
        CHECK(s->client_count < s->options.connections_max);
    }
    return oldest != NULL;
}

static void on_failed_closed(struct net_conn *conn)
{
    mem_free(conn);
}

static const struct net_conn_ops failed_ops = {.closed = on_failed_closed};

static void accept_client(struct net_server *s)
{
    const struct net_server_protocol *protocol = s->options.protocol;
    struct net_client *c = mem_zalloc(protocol->client_size);
    uv_stream_t *stream = net_listener_stream(&s->listener);
    if (net_conn_take(&c->conn, s->listener.loop, protocol->conn_ops, stream) < 0) {
        c->conn.ops = &failed_ops; /* free the connection without involving the protocol */
        return;
    }
    net_conn_accept_tls(&c->conn, s->options.tls,
                        s->options.asks_certificate ? TLS_GRPC_LOGIN : protocol->tls_protocol);
    LIST_INSERT_HEAD(&s->clients, c, entry);
    s->client_count++;
    s->accepted_count++;
    protocol->accepted(s->options.owner, c);
}

static void on_incoming(struct net_listener *l, int status)
{
    struct net_server *s = l->owner;
    if (status < 0) {
        log_warn(s->options.log, "rpc", "accept-failed", "reason=%s", net_conn_reason(status));
    } else if (s->client_count < s->options.connections_max || evict_idle_client(s)) {
        accept_client(s);
    } else {
        net_listener_drop(l);
    }
}

static void on_sweep(void *owner)
{
    struct net_server *s = owner;
    const struct net_server_protocol *protocol = s->options.protocol;
    uint64_t now_ms = net_loop_now_ms(s->listener.loop);
    struct net_client *next = NULL;
    for (struct net_client *c = LIST_FIRST(&s->clients); c != NULL; c = next) {
        next = LIST_NEXT(c, entry);
        if (net_conn_handshake_is_late(&c->conn)) {
            protocol->evict(c);
        } else {
            protocol->sweep(c, now_ms);
        }
    }
    if (protocol->swept != NULL) {
        protocol->swept(s->options.owner, now_ms);
    }
}

void net_server_open(struct net_server *s, struct net_loop *loop, int fd, uint16_t port,
                     const struct net_server_options *options)
{
    CHECK(options->protocol->client_size >= sizeof(struct net_client));
    *s = (struct net_server){.options = *options};
    LIST_INIT(&s->clients);
    net_listener_open(&s->listener, loop, fd, port, on_incoming, s);
    net_timer_init(&s->sweep_timer, loop, on_sweep, s);
    unsigned ms = options->timeout_ms_min / SWEEPS_PER_TIMEOUT;
    ms = ms > NET_SWEEP_MS_MAX ? NET_SWEEP_MS_MAX : ms < NET_SWEEP_MS_MIN ? NET_SWEEP_MS_MIN : ms;
    net_timer_start(&s->sweep_timer, ms, ms);
}

void net_server_remove(struct net_server *s, struct net_client *c)
{
    CHECK(s->client_count > 0);
    const char *failure = c->conn.tls.failure;
    if (failure != NULL && log_news_take(&s->news, net_loop_now_ms(c->conn.loop), 0, failure)) {
        log_warn(s->options.log, "rpc", "tls-client-failed", "address=%s port=%u reason=\"%s\"",
                 c->conn.peer, (unsigned)s->listener.port, failure);
    }
    LIST_REMOVE(c, entry);
    s->client_count--;
    net_conn_close(&c->conn);
}

void net_server_drain(struct net_server *s)
{
    net_listener_close(&s->listener);
    net_timer_start(&s->sweep_timer, NET_SWEEP_MS_MIN, NET_SWEEP_MS_MIN);
}

void net_server_close(struct net_server *s)
{
    CHECK(LIST_EMPTY(&s->clients));
    net_listener_close(&s->listener);
    net_timer_close(&s->sweep_timer, NULL);
}
