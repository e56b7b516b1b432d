/* SPDX-License-Identifier: Apache-2.0 */
/* The dialing half of net_conn: resolves the name, tries each address found for its
 * share of one time limit. Only net_conn uses it. */
#ifndef TIDEMARK_RPC_NET_DIAL_H
#define TIDEMARK_RPC_NET_DIAL_H

#include "rpc/net_address.h"

struct net_conn;
struct net_dial;

/* Initializes c->tcp and c->dial, and starts connecting. net_conn_opened() or
 * net_conn_dial_failed() follows, but never during this call. */
void net_dial_start(struct net_conn *c, const struct net_address *address, unsigned timeout_ms);
/* Call it once the socket is connected. It starts the TLS handshake timeout, and no further address
 * is tried. */
void net_dial_await_handshake(struct net_dial *d);
/* Cancels the dial at any stage. Its memory is freed when its pending libuv requests have ended. */
void net_dial_free(struct net_dial *d);

#endif
