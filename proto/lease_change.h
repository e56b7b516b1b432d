/* SPDX-License-Identifier: Apache-2.0 */
/* The body of a LEASE command, a log.v1.LeaseChange. Only a leader or a standalone node proposes
 * one. tsdb/state/leases.h has its effect. */
#ifndef TIDEMARK_PROTO_LEASE_CHANGE_H
#define TIDEMARK_PROTO_LEASE_CHANGE_H

#include "base/bytes.h"

enum lease_action {
    LEASE_TAKE = 1, /* the id is the index of the entry; the node's earlier lease ends */
    LEASE_END,
    LEASE_END_ALL,
};

struct lease_change {
    enum lease_action action;
    uint64_t node; /* TAKE; not 0 */
    uint64_t id;   /* END; not 0 */
};

void lease_change_put(struct buf *body, const struct lease_change *change);
/* ERR_INVALID. */
MUST_CHECK enum err_code lease_change_read(struct bytes body, struct lease_change *out,
                                           struct err *e);

#endif
