/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the copy of the node list in the peer table in step with the replicated
 * state. The loop thread needs a copy, because the tsdb belongs to the apply
 * lane. */
#include <stdio.h>
#include <string.h>

#include "node/member/member_internal.h"

struct member_name member_name_of(const struct member *m, uint64_t id)
{
    const struct server *server = configuration_find(&m->configuration, id);
    const struct tsdb_node *node = nodes_find(&m->peers.nodes, id);
    const struct peer *peer = member_peer_find(m, id);
    const char *text = "-";
    if (server != NULL) {
        text = server->address;
    } else if (node != NULL && node->name[0] != '\0') {
        text = node->name;
    } else if (peer != NULL && peer->name[0] != '\0') {
        text = peer->name;
    }
    struct member_name name;
    (void)snprintf(name.text, sizeof name.text, "%.*s", (int)strcspn(text, "@"), text);
    return name;
}

void member_nodes_load(struct member *m)
{
    size_t count = 0;
    const struct tsdb_node *nodes = tsdb_nodes(m->db, &count);
    m->peers.nodes.items =
        mem_grow(m->peers.nodes.items, &m->peers.nodes.capacity, count + 1, sizeof *nodes);
    if (count > 0) {
        memcpy(m->peers.nodes.items, nodes, count * sizeof *nodes);
    }
    m->peers.nodes.count = count;
    for (size_t i = 0; i < count; i++) {
        member_forget_removed(m, nodes[i].removed != 0 ? nodes[i].directory_id : 0);
    }
}

void member_nodes_start(struct member *m, const struct command *command)
{
    struct tsdb_node start;
    enum err_code code = nodes_read_start(command->body, &start, NULL);
    CHECK(code == ERR_OK); /* the tsdb has already accepted this command */
    const struct tsdb_node *known = nodes_find(&m->peers.nodes, start.directory_id);
    bool moved = known == NULL || strcmp(known->peer_address, start.peer_address) != 0;
    code = nodes_start(&m->peers.nodes, command->body, NULL);
    CHECK(code == ERR_OK);
    if (moved) {
        member_dial(m);
    }
}

void member_nodes_remove(struct member *m, const struct command *command)
{
    uint64_t id = 0;
    enum err_code code = nodes_read_removal(command->body, &id, NULL);
    CHECK(code == ERR_OK); /* the tsdb has already accepted this command */
    code = nodes_remove(&m->peers.nodes, command->body, NULL);
    CHECK(code == ERR_OK);
    member_forget_removed(m, id);
    /* Disconnect a peer that was accepted before recovery replayed its removal. The response to its
     * next hello tells it of the removal, and it joins again. */
    if (m->recovery.progress.phase != RECOVERY_DONE && member_peer_connected(m, id)) {
        m->host.disconnect(m->host.context, id, "was removed from the cluster");
    }
}
