/* SPDX-License-Identifier: Apache-2.0 */
/* The rule for peers without a certificate. A peer gets all data and can act as any user. So unless
 * --insecure is given, a node admits such a peer only on loopback, and only while the cluster has
 * no users. A node that could therefore reach none of its cluster does not run. */
#ifndef TIDEMARK_NODE_HOST_HOST_PEERS_H
#define TIDEMARK_NODE_HOST_HOST_PEERS_H

#include "node/config/config.h"
#include "rpc/peer_net.h"

struct member;

enum peer_plain host_peers_plain(const struct config *c, bool has_users);
/* Whether a node on another machine can dial this one, and would be admitted. */
bool host_peers_may_be_remote(const struct config *c);
/* Whether the first user would end links that the node admits now. */
bool host_peers_need_no_users(const struct config *c);

/* Judges --peers before the data directory is opened. ERR_INVALID names the ways on. */
MUST_CHECK enum err_code host_peers_check_options(const struct config *c, struct io *io,
                                                  struct err *e);
/* Judges the other voters, which a member also knows without --peers. */
MUST_CHECK enum err_code host_peers_check_voters(const struct config *c, const struct member *m,
                                                 bool has_users, struct err *e);

#endif
