/* SPDX-License-Identifier: Apache-2.0 */
/* Switches a new connection to a node's gRPC port to the PostgreSQL protocol.
 *
 * 'tidemark sql' connects this way. It then reaches exactly the node that --endpoints names, also
 * where ports are forwarded and the node cannot know its SQL address.
 *
 *   client:  "TIDEMARK SQL/1\r\n" in one write, in place of the HTTP/2 preface
 *   server:  the HTTP/2 frames that it has sent already, then an empty frame of type 0xf1
 *
 * A server that does not serve SQL closes the connection. The switch itself is never encrypted.
 * TLS begins after it with an SSLRequest, as on the SQL port. */
#ifndef TIDEMARK_RPC_PG_SWITCH_H
#define TIDEMARK_RPC_PG_SWITCH_H

#include "base/bytes.h"

/* Connects to "host:port" and switches. The caller owns *fd. Its reads time out as the connecting
 * does, until pg_switch_set_timeout(). ERR_UNAVAILABLE: the server is unreachable.
 * ERR_UNSUPPORTED: the server has declined. */
MUST_CHECK enum err_code pg_switch_connect(const char *address, uint64_t timeout_ms, int *fd,
                                           struct err *e);
void pg_switch_set_timeout(int fd, uint64_t ms); /* 0: none */

bool pg_switch_is_request(struct bytes input);
/* Confirms the switch to the client. Returns a duplicate of the socket, which the caller owns, or
 * -1. */
int pg_switch_accept(int fd);

#endif
