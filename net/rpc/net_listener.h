/* SPDX-License-Identifier: Apache-2.0 */
/* A listening TCP socket. Binds exactly the address given.
 *
 * Embedded in its owner; belongs to its net_loop's thread. */
#ifndef TIDEMARK_RPC_NET_LISTENER_H
#define TIDEMARK_RPC_NET_LISTENER_H

#include "base/err.h"
#include "rpc/net_loop.h"

struct net_listener {
    uv_tcp_t tcp;
    struct net_loop *loop;
    /* Called for a pending connection. Accept it with net_conn_take(), or reject it with
     * net_listener_drop(). A negative status means that accepting failed, such as for too many open
     * files. */
    void (*incoming)(struct net_listener *l, int status);
    void *owner;
    uint16_t port;
    bool closed;
};

/* Creates a listening socket and gives its port. ERR_INVALID: the address is malformed; ERR_EXISTS:
 * it is in use; ERR_IO. Separate from net_listener_open() so that it can fail before anything must
 * be closed. */
MUST_CHECK enum err_code net_listener_bind(uv_loop_t *uv, const char *address, int *fd,
                                           uint16_t *port, struct err *e);
/* Starts accepting connections, and takes ownership of 'fd'. */
void net_listener_open(struct net_listener *l, struct net_loop *loop, int fd, uint16_t port,
                       void (*incoming)(struct net_listener *l, int status), void *owner);
uv_stream_t *net_listener_stream(struct net_listener *l);
/* Accepts the pending connection for use outside the loop, and returns its socket, which the caller
 * owns. Returns -1 if it is lost or there are too many open files. */
int net_listener_take(struct net_listener *l);
/* Accepts the pending connection and closes it. */
void net_listener_drop(struct net_listener *l);
/* May be called more than once. */
void net_listener_close(struct net_listener *l);

#endif
