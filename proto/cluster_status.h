/* SPDX-License-Identifier: Apache-2.0 */
/* Reads each member's replication progress from an encoded tidemark.v1.ClusterStatusResponse. Any
 * thread. */
#ifndef TIDEMARK_PROTO_CLUSTER_STATUS_H
#define TIDEMARK_PROTO_CLUSTER_STATUS_H

#include "base/bytes.h"

/* One member's replication progress. The strings point into the message. */
struct node_progress {
    uint64_t id;
    struct bytes name;
    struct bytes peer_address;
    bool votes;
    bool reachable;  /* the member has responded; otherwise the following fields are zero */
    bool replicates; /* the member runs Raft, and is neither forming nor repairing its log */
    bool installs_snapshot;
    uint64_t last_index;
    uint64_t durable_index; /* the last synced entry of the member's Raft log */
    uint64_t applied_index;
};

/* False: no member follows, or the message is malformed. */
bool cluster_status_next(struct cursor *in, struct node_progress *out);

#endif
