/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the endpoints for the cluster status, and prefers the response of an active member, whose
 * configuration is current. */
#include "cli/client/cluster_view.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "proto/findings.h"

static const char status_path[] = "/tidemark.v1.Admin/ClusterStatus";
static const char node_path[] = "/tidemark.v1.Admin/NodeStatus";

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
    enum err_code code = cluster_ask_at(
        c, endpoint, node_path, &tidemark__v1__node_status_response__descriptor, &message, NULL);
    return code == ERR_OK ? (Tidemark__V1__NodeStatusResponse *)message : NULL;
}

static bool is_unreachable(const Tidemark__V1__NodeStatusResponse *n)
{
    return n->role == TIDEMARK__V1__ROLE__ROLE_UNREACHABLE;
}

static bool has_responded_at(const Tidemark__V1__ClusterStatusResponse *status, const char *address)
{
    for (size_t i = 0; i < status->n_nodes; i++) {
        const Tidemark__V1__NodeStatusResponse *n = status->nodes[i];
        if (!is_unreachable(n) && n->self != NULL &&
            strcmp(n->self->client_address, address) == 0) {
            return true;
        }
    }
    return false;
}

/* A member that hangs has delayed the status already, and shows in it. */
static uint64_t others_timeout_ms(const Tidemark__V1__ClusterStatusResponse *status)
{
    enum { USUAL_MS = 3000, BRIEF_MS = 250 };
    for (size_t i = 0; i < status->n_nodes; i++) {
        if (is_unreachable(status->nodes[i])) {
            return BRIEF_MS;
        }
    }
    return USUAL_MS;
}

static void note_if_other(const Tidemark__V1__ClusterStatusResponse *status, const char *address,
                          struct bytes reply, struct cluster_view_others *out)
{
    Tidemark__V1__NodeStatusResponse *n =
        tidemark__v1__node_status_response__unpack(NULL, reply.size, reply.data);
    for (size_t i = 0; n != NULL && i < status->n_nodes; i++) {
        if (findings_are_two_clusters(status->nodes[i], n)) {
            out->endpoints[out->count++] = (struct other_endpoint){address, n->cluster_id};
            break;
        }
    }
    protobuf_c_message_free_unpacked((ProtobufCMessage *)n, NULL);
}

void cluster_view_find_others(struct cluster *c, const Tidemark__V1__ClusterStatusResponse *status,
                              struct cluster_view_others *out)
{
    enum { STEP_MS = 50 };
    const struct endpoint_list *endpoints = cluster_endpoints(c);
    struct grpc_pending *calls = mem_zalloc(endpoints->given * sizeof *calls);
    for (size_t i = 0; i < endpoints->given; i++) {
        if (i != endpoints->current && !has_responded_at(status, endpoints->addresses[i]) &&
            cluster_channel(c, i, NULL) != NULL) {
            cluster_start(c, i, &(struct cluster_request){.path = node_path},
                          others_timeout_ms(status), &calls[i]);
        }
    }
    for (size_t i = 0; i < endpoints->given; i++) {
        while (calls[i].call != NULL && !calls[i].is_done) {
            grpc_blocking_step(cluster_loop(c), STEP_MS); /* until the call's deadline at most */
        }
        if (calls[i].is_done && grpc_outcome_err(&calls[i].outcome, NULL) == ERR_OK) {
            note_if_other(status, endpoints->addresses[i], buf_bytes(&calls[i].reply), out);
        }
        grpc_pending_clear(&calls[i]);
    }
    mem_free(calls);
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
