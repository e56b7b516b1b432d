/* SPDX-License-Identifier: Apache-2.0 */
/* Extracts each member's log positions from an encoded cluster status. */
#include "proto/cluster_status.h"

#include "proto/tidemark/v1/admin.fields.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/wire_message.h"

static void read_member(struct bytes message, struct node_progress *n)
{
    struct cursor in = cursor_of(message);
    for (struct wire_field f; wire_next(&in, &f);) {
        if (f.number == PB_MEMBER_ID) {
            n->id = wire_fixed64(&in, &f);
        } else if (f.number == PB_MEMBER_NAME) {
            n->name = wire_bytes(&in, &f);
        } else if (f.number == PB_MEMBER_PEER_ADDRESS) {
            n->peer_address = wire_bytes(&in, &f);
        } else if (f.number == PB_MEMBER_KIND) {
            n->votes = bytes_equal(wire_bytes(&in, &f), bytes_str("voter"));
        }
    }
}

static void read_log(struct bytes message, struct node_progress *n)
{
    struct bytes name = {0};
    uint64_t durable_index = 0;
    const struct wire_target fields[] = {
        wire_to_bytes(PB_LOG_STATUS_NAME, &name),
        wire_to_uint(PB_LOG_STATUS_INDEX_DURABLE, &durable_index),
    };
    (void)WIRE_READ(message, fields);
    if (bytes_equal(name, bytes_str("raft"))) {
        n->durable_index = durable_index;
    }
}

static void read_node(struct bytes message, struct node_progress *n)
{
    struct cursor in = cursor_of(message);
    for (struct wire_field f; wire_next(&in, &f);) {
        if (f.number == PB_NODE_STATUS_RESPONSE_SELF) {
            read_member(wire_bytes(&in, &f), n);
        } else if (f.number == PB_NODE_STATUS_RESPONSE_ROLE) {
            uint64_t role = wire_uint(&in, &f);
            n->reachable = role != TIDEMARK__V1__ROLE__ROLE_UNREACHABLE;
            n->replicates = role <= TIDEMARK__V1__ROLE__ROLE_LEADER;
        } else if (f.number == PB_NODE_STATUS_RESPONSE_LAST_INDEX) {
            n->last_index = wire_uint(&in, &f);
        } else if (f.number == PB_NODE_STATUS_RESPONSE_APPLIED_INDEX) {
            n->applied_index = wire_uint(&in, &f);
        } else if (f.number == PB_NODE_STATUS_RESPONSE_LOGS) {
            read_log(wire_bytes(&in, &f), n);
        } else if (f.number == PB_NODE_STATUS_RESPONSE_SNAPSHOT) {
            n->installs_snapshot = true;
        }
    }
}

bool cluster_status_next(struct cursor *in, struct node_progress *out)
{
    for (struct wire_field f; wire_next(in, &f);) {
        if (f.number == PB_CLUSTER_STATUS_RESPONSE_NODES) {
            *out = (struct node_progress){.name = bytes_str(""), .peer_address = bytes_str("")};
            read_node(wire_bytes(in, &f), out);
            return !in->bad;
        }
    }
    return false;
}
