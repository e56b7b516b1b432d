/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the nodes for their cluster's id, before and after an import. */
#include "cli/import/import_identity.h"

#include <inttypes.h>

#include "cli/client/cluster_view.h"

enum { RETRY_MS = 100 };

struct sighting {
    struct import_identity identity;
    bool is_fenced;
    bool is_active;
};

static enum err_code ask(struct cluster *c, size_t endpoint, struct sighting *out, struct err *e)
{
    ProtobufCMessage *message = NULL;
    *out = (struct sighting){0};
    if (cluster_ask_at(c, endpoint, "/tidemark.v1.Admin/NodeStatus",
                       &tidemark__v1__node_status_response__descriptor, &message, e) != ERR_OK) {
        return e->code;
    }
    const Tidemark__V1__NodeStatusResponse *n = (const Tidemark__V1__NodeStatusResponse *)message;
    out->identity.cluster_id = n->cluster_id;
    out->is_fenced = n->role == TIDEMARK__V1__ROLE__ROLE_FENCED;
    out->is_active = cluster_view_is_active(n);
    protobuf_c_message_free_unpacked(message, NULL);
    return ERR_OK;
}

/* Asks the endpoints in turn for a node with a leader. Any other node may be a leftover of a
 * replaced cluster. ERR_UNSUPPORTED, ERR_PERMISSION: the call is not open to this client. */
static enum err_code ask_active(struct cluster *c, struct sighting *out, struct err *e)
{
    const struct endpoint_list *endpoints = cluster_endpoints(c);
    size_t first = endpoints->current;
    uint64_t deadline_ms = cluster_now_ms(c) + cluster_timeout_ms(c);
    do {
        for (size_t i = 0; i < endpoints->count; i++) {
            enum err_code code = ask(c, (first + i) % endpoints->count, out, e);
            if (out->is_active || code == ERR_UNSUPPORTED || code == ERR_PERMISSION) {
                return code;
            }
            if (code == ERR_OK) {
                (void)err_set(e, ERR_UNAVAILABLE, "the node has no leader");
            }
        }
        cluster_wait(c, RETRY_MS);
    } while (cluster_now_ms(c) < deadline_ms);
    return e->code;
}

enum err_code import_identity_learn(struct cluster *c, struct import_identity *out, struct err *e)
{
    struct sighting seen;
    enum err_code code = ask(c, cluster_endpoints(c)->current, &seen, e);
    if (seen.is_fenced || (seen.identity.cluster_id == 0 && !seen.is_active)) {
        code = ask_active(c, &seen, e);
    }
    *out = seen.identity;
    return code == ERR_OK || code == ERR_UNSUPPORTED || code == ERR_PERMISSION
               ? ERR_OK
               : err_wrap(e, "no row was sent, because no node has told the cluster's id");
}

enum err_code import_identity_confirm(struct cluster *c, const struct import_identity *first,
                                      size_t endpoint, struct err *e)
{
    if (first->cluster_id == 0) {
        return ERR_OK;
    }
    struct sighting seen;
    struct err why;
    bool has_told = ask(c, endpoint, &seen, &why) == ERR_OK &&
                    (seen.is_fenced || seen.identity.cluster_id != 0);
    if (!has_told && (ask_active(c, &seen, &why) != ERR_OK || seen.identity.cluster_id == 0)) {
        return err_set(e, ERR_UNKNOWN_OUTCOME,
                       "the rows were acknowledged, but no node confirms that cluster %016" PRIx64
                       " still exists; if 'tidemark status' shows that id, the import is complete; "
                       "otherwise check the tables",
                       first->cluster_id);
    }
    if (seen.is_fenced || seen.identity.cluster_id != first->cluster_id) {
        return err_set(e, ERR_UNKNOWN_OUTCOME,
                       "acknowledged rows may be missing, because another cluster has replaced "
                       "cluster %016" PRIx64
                       " during the import; check the tables, and import what they lack",
                       first->cluster_id);
    }
    return ERR_OK;
}
