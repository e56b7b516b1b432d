/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes and decodes the body of the LEASE log command. */
#include "proto/lease_change.h"

#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"

void lease_change_put(struct buf *body, const struct lease_change *change)
{
    wire_put_uint(body, PB_LEASE_CHANGE_ACTION, change->action);
    wire_put_fixed64(body, PB_LEASE_CHANGE_NODE, change->node);
    wire_put_uint(body, PB_LEASE_CHANGE_ID, change->id);
}

enum err_code lease_change_read(struct bytes body, struct lease_change *out, struct err *e)
{
    uint64_t action = 0;
    uint64_t node = 0;
    uint64_t id = 0;
    const struct wire_target fields[] = {
        wire_to_uint(PB_LEASE_CHANGE_ACTION, &action),
        wire_to_fixed64(PB_LEASE_CHANGE_NODE, &node),
        wire_to_uint(PB_LEASE_CHANGE_ID, &id),
    };
    if (!WIRE_READ(body, fields) || action < LEASE_TAKE || action > LEASE_END_ALL ||
        (node != 0) != (action == LEASE_TAKE) || (id != 0) != (action == LEASE_END)) {
        return err_set(e, ERR_INVALID, "the change of a lease is malformed");
    }
    *out = (struct lease_change){(enum lease_action)action, node, id};
    return ERR_OK;
}
