/* SPDX-License-Identifier: Apache-2.0 */
/* The body of a LEASE command, a log.v1.LeaseChange. Only a leader or a standalone node proposes
 * one. tsdb/state/leases.h has its effect. */
#ifndef TIDEMARK_PROTO_LEASE_CHANGE_H
#define TIDEMARK_PROTO_LEASE_CHANGE_H

#include "base/bytes.h"

enum lease_action {
    /* Grants a node a lease whose id is the entry's index, and ends its earlier lease. */
    LEASE_TAKE = 1,
    LEASE_END,
    LEASE_END_ALL,
};

struct lease_change {
    enum lease_action action;
    uint64_t node; /* for LEASE_TAKE: the node that gets the lease; not 0 */
    uint64_t id;   /* for LEASE_END: the lease to end; not 0 */
};

void lease_change_put(struct buf *body, const struct lease_change *change);
/* Returns ERR_INVALID if the body is malformed. */
MUST_CHECK enum err_code lease_change_read(struct bytes body, struct lease_change *out,
                                           struct err *e);

#endif
