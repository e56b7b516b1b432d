/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the endpoints for the cluster status, and prefers the response of an active member, whose
 * configuration is current. */
#include "cli/client/cluster_view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

static const char status_path[] = "/tidemark.v1.Admin/ClusterStatus";

bool cluster_view_is_active(const Tidemark__V1__NodeStatusResponse *n)
{
    return n->role == TIDEMARK__V1__ROLE__ROLE_LEADER ||
           n->role == TIDEMARK__V1__ROLE__ROLE_STANDALONE ||
           (n->role == TIDEMARK__V1__ROLE__ROLE_FOLLOWER && n->leader_id != 0);
}

/* The first node in a response is the node that sent it. */
static bool is_from_active_member(const Tidemark__V1__ClusterStatusResponse *r)
{
    return r->n_nodes > 0 && cluster_view_is_active(r->nodes[0]);
}

static int compare_nodes(const void *left, const void *right)
{
    const Tidemark__V1__Member *a = (*(Tidemark__V1__NodeStatusResponse *const *)left)->self;
    const Tidemark__V1__Member *b = (*(Tidemark__V1__NodeStatusResponse *const *)right)->self;
    if (a == NULL || b == NULL) {
        return (a == NULL) - (b == NULL);
    }
    int order = strcmp(a->name, b->name);
    return order != 0 ? order : (a->id > b->id) - (a->id < b->id);
}

static void sort_nodes(Tidemark__V1__ClusterStatusResponse *r)
{
    if (r->n_nodes > 1) {
        qsort((void *)r->nodes, r->n_nodes, sizeof(Tidemark__V1__NodeStatusResponse *),
              compare_nodes);
    }
}

static void free_status(Tidemark__V1__ClusterStatusResponse *r)
{
    if (r != NULL) {
        tidemark__v1__cluster_status_response__free_unpacked(r, NULL);
    }
}

enum err_code cluster_view_ask_once(struct cluster *c, Tidemark__V1__ClusterStatusResponse **out,
                                    struct cluster_view_missing *missing, struct err *e)
{
    struct endpoint_list *endpoints = cluster_endpoints(c);
    Tidemark__V1__ClusterStatusResponse *best = NULL;
    enum err_code code = ERR_UNAVAILABLE;
    for (size_t i = 0; i < endpoints->given && (best == NULL || !is_from_active_member(best));
         i++) {
        ProtobufCMessage *message = NULL;
        code = cluster_ask_at(c, i, status_path, &tidemark__v1__cluster_status_response__descriptor,
                              &message, e);
        if (code != ERR_OK) {
            struct missing_endpoint *m = &missing->endpoints[missing->count++];
            m->address = endpoints->addresses[i];
            (void)snprintf(m->why, sizeof m->why, "%s", e->text);
            continue;
        }
        Tidemark__V1__ClusterStatusResponse *r = (Tidemark__V1__ClusterStatusResponse *)message;
        if (best != NULL && !is_from_active_member(r) &&
            r->configuration_index <= best->configuration_index) {
            free_status(r);
            continue;
        }
        free_status(best);
        best = r;
        endpoints->current = i;
    }
    if (best == NULL) {
        return code;
    }
    sort_nodes(best);
    *out = best;
    return ERR_OK;
}

enum err_code cluster_view_ask(struct cli *cli, Tidemark__V1__ClusterStatusResponse **out,
                               struct err *e)
{
    enum err_code code = cli_open_cluster(cli, e);
    if (code != ERR_OK) {
        return code;
    }
    struct cluster *c = cli->cluster;
    if (cluster_endpoints(c)->given > 1) {
        uint64_t deadline_ms = cluster_now_ms(c) + cli->timeout_ms;
        struct cluster_view_missing *missing = mem_zalloc(sizeof *missing);
        code = cluster_view_ask_once(c, out, missing, e);
        mem_free(missing);
        if (code == ERR_OK || cluster_now_ms(c) >= deadline_ms) {
            return code;
        }
    }
    Tidemark__V1__ClusterStatusRequest request = TIDEMARK__V1__CLUSTER_STATUS_REQUEST__INIT;
    ProtobufCMessage *message = NULL;
    code = cluster_ask(c, status_path, &request.base,
                       &tidemark__v1__cluster_status_response__descriptor, &message, e);
    if (code == ERR_OK) {
        *out = (Tidemark__V1__ClusterStatusResponse *)message;
        sort_nodes(*out);
    }
    return code;
}

Tidemark__V1__NodeStatusResponse *cluster_view_ask_node(struct cluster *c, size_t endpoint)
{
    ProtobufCMessage *message = NULL;
    enum err_code code =
        cluster_ask_at(c, endpoint, "/tidemark.v1.Admin/NodeStatus",
                       &tidemark__v1__node_status_response__descriptor, &message, NULL);
    return code == ERR_OK ? (Tidemark__V1__NodeStatusResponse *)message : NULL;
}

struct cluster_view_choice cluster_view_prefer_member(struct cluster *c)
{
    struct endpoint_list *endpoints = cluster_endpoints(c);
    const char *fenced = NULL;
    for (size_t i = 0; endpoints->given > 1 && i < endpoints->given; i++) {
        Tidemark__V1__NodeStatusResponse *n = cluster_view_ask_node(c, i);
        if (n == NULL) {
            continue;
        }
        bool active = cluster_view_is_active(n);
        uint64_t cluster_id = n->cluster_id;
        if (n->role == TIDEMARK__V1__ROLE__ROLE_FENCED) {
            fenced = endpoints->addresses[i];
        }
        tidemark__v1__node_status_response__free_unpacked(n, NULL);
        if (active) {
            endpoints->current = i;
            return (struct cluster_view_choice){.cluster_id = cluster_id};
        }
    }
    return (struct cluster_view_choice){.fenced = fenced};
}
