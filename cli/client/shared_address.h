/* SPDX-License-Identifier: Apache-2.0 */
/* Recognises a client address that leads to another node than the one that advertises it. The usual
 * cause is a copied configuration file. Requests for the leader or for one node then go astray. */
#ifndef TIDEMARK_CLI_CLIENT_SHARED_ADDRESS_H
#define TIDEMARK_CLI_CLIENT_SHARED_ADDRESS_H

#include "base/bytes.h"
#include "base/err.h"
#include "proto/tidemark/v1/admin.pb-c.h"

/* Takes the name of the node that responds, the name of the wanted node, and the address. */
#define SHARED_ADDRESS_FORMAT                                                                      \
    "reached %s at %s's address %s; give each node its own --advertise-client, or list all "       \
    "nodes in --endpoints"

/* If nodes[index] is the first of several reachable nodes with one client address, replaces 'text'
 * with a sentence that names them, and returns true. */
bool shared_address_describe(Tidemark__V1__NodeStatusResponse *const *nodes, size_t count,
                             size_t index, struct buf *text);

/* 'node' has responded at 'address', and has sent the client on to 'leader_address'. Appends the
 * cause to the error if that leads back to the same node. */
void shared_address_explain(const Tidemark__V1__NodeStatusResponse *node, const char *address,
                            const char *leader_address, struct err *e);

#endif
