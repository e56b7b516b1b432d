/* SPDX-License-Identifier: Apache-2.0 */
/* The part of a TCP server that does not depend on its protocol. It accepts connections,
 * keeps their list, limits their number, and sweeps them for timeouts.
 *
 * At the limit, a new connection evicts the one that has been idle longest, so that idle
 * clients cannot lock others out. If no connection is idle, the new one is closed.
 *
 * A protocol embeds struct net_server in its server, and struct net_client as the first
 * member of its connection. Everything runs on the thread of the net_loop. */
#ifndef TIDEMARK_RPC_NET_SERVER_H
#define TIDEMARK_RPC_NET_SERVER_H

#include "base/log.h"
#include "base/log_news.h"
#include "rpc/net_conn.h"
#include "rpc/net_listener.h"

#define NET_SERVER_BUSY UINT64_MAX

/* An accepted connection. */
struct net_client {
    struct net_conn conn; /* must be the first member */
    LIST_ENTRY(net_client) entry;
};

struct net_server_protocol {
    size_t client_size; /* size of the protocol's connection struct */
    enum tls_protocol tls_protocol;
    /* The connections' callbacks. closed() must free the connection with mem_free(). */
    const struct net_conn_ops *conn_ops;
    /* A new connection is open and listed. The rest of its struct is zero. */
    void (*accepted)(void *owner, struct net_client *c);
    /* Returns when the connection became idle. The lowest value is evicted first. NET_SERVER_BUSY
     * is never evicted. */
    uint64_t (*idle_since_ms)(const struct net_client *c);
    /* Must end the connection with net_server_remove(). */
    void (*evict)(struct net_client *c);
    /* Checks the timeouts of a connection, and may remove it. */
    void (*sweep)(struct net_client *c, uint64_t now_ms);
    /* Called after each sweep of all connections. May be NULL. */
    void (*swept)(void *owner, uint64_t now_ms);
};

struct net_server_options {
    const struct net_server_protocol *protocol; /* borrowed */
    void *owner;
    const struct log *log;   /* NULL: no logging */
    struct tls_context *tls; /* borrowed; NULL: no TLS */
    bool asks_certificate;   /* TLS_GRPC_LOGIN replaces the protocol's tls_protocol */
    size_t connections_max;
    unsigned timeout_ms_min; /* the protocol's shortest timeout, which sets the sweep interval */
};

struct net_server {
    struct net_server_options options;
    struct net_listener listener;
    struct net_timer sweep_timer;
    LIST_HEAD(, net_client) clients; /* newest first */
    size_t client_count;
    uint64_t accepted_count; /* since the start */
    struct log_news news;    /* limits repeated log messages about TLS failures */
};

enum { NET_SWEEP_MS_MIN = 5, NET_SWEEP_MS_MAX = 1000 };

/* Starts serving, and takes ownership of 'fd', a socket from net_listener_bind(). */
void net_server_open(struct net_server *s, struct net_loop *loop, int fd, uint16_t port,
                     const struct net_server_options *options);
/* Takes the connection off the list and closes it. Only closed() follows. */
void net_server_remove(struct net_server *s, struct net_client *c);
/* For a graceful shutdown: stops accepting, and sweeps every NET_SWEEP_MS_MIN. */
void net_server_drain(struct net_server *s);
/* All connections must have been removed. */
void net_server_close(struct net_server *s);

#endif
