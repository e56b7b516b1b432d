/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the members of the cluster, and an endpoint for each. */
#include "cli/client/roster.h"

#include <string.h>

#include "cli/client/cluster_view.h"
#include "cli/client/shared_address.h"

static struct roster_node *node_of_id(struct roster *r, uint64_t id)
{
    for (size_t i = 0; i < r->count; i++) {
        if (r->nodes[i].id == id) {
            return &r->nodes[i];
        }
    }
    return NULL;
}

/* Lists the members that hold data, which excludes spares, with their advertised addresses. */
static enum err_code find_members(struct roster *r, struct err *e)
{
    Tidemark__V1__ClusterStatusResponse *answer = NULL;
    enum err_code code = cluster_view_ask(r->cli, &answer, e);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < answer->n_nodes && r->count < LIMIT_NODES_MAX; i++) {
        const Tidemark__V1__NodeStatusResponse *n = answer->nodes[i];
        if (n->self == NULL || strcmp(n->self->kind, "spare") == 0 ||
            n->role == TIDEMARK__V1__ROLE__ROLE_SPARE) {
            continue;
        }
        struct roster_node *node = &r->nodes[r->count++];
        *node = (struct roster_node){.id = n->self->id, .endpoint = ENDPOINTS_MAX};
        (void)snprintf(node->name, sizeof node->name, "%s", n->self->name);
        (void)snprintf(node->address, sizeof node->address, "%s", n->self->client_address);
        if (node->address[0] != '\0') {
            (void)endpoint_list_add(cluster_endpoints(r->cli->cluster), node->address);
        }
        node->applied_index = n->applied_index;
        node->is_voter = strcmp(n->self->kind, "voter") == 0;
    }
    r->is_healthy = answer->healthy != 0;
    tidemark__v1__cluster_status_response__free_unpacked(answer, NULL);
    if (r->count == 0) {
        return err_set(
            e, ERR_UNAVAILABLE,
            "only a spare node responded, and it holds no data: add a voter to --endpoints");
    }
    return ERR_OK;
}

static void note_responder(struct roster *r, const char *address, const Tidemark__V1__Member *self)
{
    for (size_t i = 0; self != NULL && i < r->count; i++) {
        struct roster_node *node = &r->nodes[i];
        if (node->id != self->id && strcmp(node->address, address) == 0) {
            (void)snprintf(node->other_name, sizeof node->other_name, "%s", self->name);
        }
    }
}

/* Matches endpoints to members by the node id in each response, trying the user's addresses first.
 * An advertised address such as 127.0.0.1 may reach a different node from this machine. */
static void find_endpoints(struct roster *r)
{
    const struct endpoint_list *endpoints = cluster_endpoints(r->cli->cluster);
    /* Stop once all members are found, because the remaining addresses may not resolve here. */
    size_t found = 0;
    for (size_t i = 0; i < endpoints->count && found < r->count; i++) {
        ProtobufCMessage *message = NULL;
        if (cluster_ask_at(r->cli->cluster, i, "/tidemark.v1.Admin/NodeStatus",
                           &tidemark__v1__node_status_response__descriptor, &message,
                           NULL) != ERR_OK) {
            continue;
        }
        Tidemark__V1__NodeStatusResponse *n = (Tidemark__V1__NodeStatusResponse *)message;
        struct roster_node *node = n->self == NULL ? NULL : node_of_id(r, n->self->id);
        note_responder(r, endpoints->addresses[i], n->self);
        if (node != NULL && node->endpoint == ENDPOINTS_MAX) {
            node->endpoint = i;
            found++;
            r->has_writes = r->has_writes || n->applied_index > node->applied_index;
        }
        tidemark__v1__node_status_response__free_unpacked(n, NULL);
    }
}

enum err_code roster_find(struct roster *r, struct cli *cli, struct err *e)
{
    r->cli = cli;
    enum err_code code = find_members(r, e);
    if (code == ERR_OK) {
        find_endpoints(r);
    }
    return code;
}

enum err_code roster_check_reach(const struct roster_node *n, struct err *e)
{
    if (n->endpoint != ENDPOINTS_MAX) {
        return ERR_OK;
    }
    if (n->other_name[0] != '\0') {
        return err_set(e, ERR_UNAVAILABLE, SHARED_ADDRESS_FORMAT, n->other_name, n->name,
                       n->address);
    }
    return err_set(
        e, ERR_UNAVAILABLE,
        "no response at %s; check that the node works, and that --endpoints has its address",
        n->address[0] != '\0' ? n->address : "any known address");
}
