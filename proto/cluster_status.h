/* SPDX-License-Identifier: Apache-2.0 */
/* Reads how far each member is from an encoded tidemark.v1.ClusterStatusResponse. Any thread. */
#ifndef TIDEMARK_PROTO_CLUSTER_STATUS_H
#define TIDEMARK_PROTO_CLUSTER_STATUS_H

#include "base/bytes.h"

/* The texts point into the message. */
struct node_progress {
    uint64_t id;
    struct bytes name;
    struct bytes peer_address;
    bool votes;
    bool reachable;  /* it has answered; otherwise the rest is zero */
    bool replicates; /* it runs Raft, and is neither forming nor repairing its log */
    bool installs_snapshot;
    uint64_t last_index;
    uint64_t durable_index; /* of its Raft log */
    uint64_t applied_index;
};

/* False: no member follows, or the message is malformed. */
bool cluster_status_next(struct cursor *in, struct node_progress *out);

#endif
