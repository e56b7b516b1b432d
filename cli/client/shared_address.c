/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/client/shared_address.h"

#include <stdio.h>
#include <string.h>

/* Returns "" for an unreachable node, whose replacement may have taken its address. */
static const char *address_of(const Tidemark__V1__NodeStatusResponse *n)
{
    bool is_live = n->self != NULL && n->role != TIDEMARK__V1__ROLE__ROLE_UNREACHABLE;
    return is_live ? n->self->client_address : "";
}

bool shared_address_describe(Tidemark__V1__NodeStatusResponse *const *nodes, size_t count,
                             size_t index, struct buf *text)
{
    const char *address = address_of(nodes[index]);
    size_t sharer_count = 0;
    buf_reset(text);
    for (size_t i = 0; i < count && address[0] != '\0'; i++) {
        if (strcmp(address_of(nodes[i]), address) != 0) {
            continue;
        }
        if (i < index) {
            return false;
        }
        buf_printf(text, "%s%s", sharer_count++ > 0 ? ", " : "", nodes[i]->self->name);
    }
    buf_printf(text,
               " advertise the same client address %s, so clients cannot find the leader or a "
               "given node; give each node its own --advertise-client",
               address);
    return sharer_count > 1;
}

void shared_address_explain(const Tidemark__V1__NodeStatusResponse *node, const char *address,
                            const char *leader_address, struct err *e)
{
    bool follows = node->self != NULL && node->leader_id != 0 && node->leader_id != node->self->id;
    if (follows && strcmp(leader_address, address) == 0) {
        size_t size = strlen(e->text);
        (void)snprintf(e->text + size, sizeof e->text - size, ": " SHARED_ADDRESS_FORMAT,
                       node->self->name, node->leader_name, address);
    }
}
