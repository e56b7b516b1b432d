/* SPDX-License-Identifier: Apache-2.0 */
/* The status of the cluster, independent of the order of the endpoints.
 *
 * Every node answers ClusterStatus from its own configuration. A removed node has an outdated
 * configuration, or none after a restart. The client therefore asks the user's endpoints in order
 * until it reaches a node that leads or follows a leader. If there is no such node, it takes the
 * response with the newest configuration.
 *
 * One thread. Blocks. */
#ifndef TIDEMARK_CLI_CLIENT_CLUSTER_VIEW_H
#define TIDEMARK_CLI_CLIENT_CLUSTER_VIEW_H

#include "base/err.h"
#include "cli/cli.h"
#include "proto/tidemark/v1/admin.pb-c.h"

/* The endpoints that were asked and did not respond. */
struct cluster_view_missing {
    struct missing_endpoint {
        const char *address; /* borrowed from the endpoint list */
        char why[ERR_TEXT_SIZE];
    } endpoints[ENDPOINTS_MAX];
    size_t count;
};

/* Asks each endpoint at most once. On success the caller owns *out, whose nodes are sorted by
 * name, and the node that gave it is the next to be asked. 'missing' is appended to. */
MUST_CHECK enum err_code cluster_view_ask_once(struct cluster *c,
                                               Tidemark__V1__ClusterStatusResponse **out,
                                               struct cluster_view_missing *missing, struct err *e);
/* Like cluster_view_ask_once() for the command's cluster, with the usual retries if no endpoint
 * responds. */
MUST_CHECK enum err_code cluster_view_ask(struct cli *cli,
                                          Tidemark__V1__ClusterStatusResponse **out, struct err *e);
/* Returns the status of one endpoint, which the caller owns, or NULL if it gives none. */
Tidemark__V1__NodeStatusResponse *cluster_view_ask_node(struct cluster *c, size_t endpoint);
/* Whether the node leads or follows a leader. */
bool cluster_view_is_active(const Tidemark__V1__NodeStatusResponse *n);

/* The endpoints that would accept writes for another cluster than the one of a status. */
struct cluster_view_others {
    struct other_endpoint {
        const char *address; /* borrowed from the endpoint list */
        uint64_t cluster_id; /* the same id means a copy of a member's directory */
    } endpoints[ENDPOINTS_MAX];
    size_t count;
};

/* Asks the user's endpoints that 'status' does not account for, all at once. */
void cluster_view_find_others(struct cluster *c, const Tidemark__V1__ClusterStatusResponse *status,
                              struct cluster_view_others *out);

/* All zeros if the user gave only one endpoint. */
struct cluster_view_choice {
    uint64_t cluster_id; /* of the chosen node; 0: none was chosen */
    const char *fenced;  /* if none was chosen, the address of a fenced endpoint, or NULL */
};

/* Makes a node that leads or follows a leader the next to be asked, if an endpoint has one. For
 * requests that name a node, which the asked node looks up in its own configuration. */
struct cluster_view_choice cluster_view_prefer_member(struct cluster *c);

#endif
