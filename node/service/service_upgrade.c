/* SPDX-License-Identifier: Apache-2.0 */
/* The Admin method FinalizeUpgrade, which raises the cluster version. */
#include "node/service/service_internal.h"
#include "proto/cluster_version.h"

static void release(struct call *c)
{
    mem_free(c);
}

static void done_finalize(struct member_request *r, const struct member_reply *reply)
{
    struct call *c = (struct call *)r;
    call_answered(c);
    if (reply->code != ERR_OK) {
        call_fail(c, reply->code, reply->text, reply->leader);
        return;
    }
    const struct tsdb *db = member_tsdb(c->service->member);
    Tidemark__V1__FinalizeUpgradeResponse response = TIDEMARK__V1__FINALIZE_UPGRADE_RESPONSE__INIT;
    response.cluster_version = CLUSTER_VERSION_MAX;
    response.index = db == NULL ? reply->index : tsdb_cluster_version_index(db);
    response.raised = reply->index != 0 && reply->index == response.index;
    call_reply_message(c, &response.base);
}

static void on_finalize(struct grpc_call *grpc, struct bytes message, void *context)
{
    (void)message;
    struct service *s = context;
    if (!service_is_ready(s, grpc)) {
        return;
    }
    struct call *c = mem_zalloc(sizeof *c);
    call_begin(c, s, grpc, release);
    c->asked = true;
    c->request.done = done_finalize;
    member_finalize(s->member, &c->request);
}

size_t service_upgrade_add(struct service *s, struct grpc_method *methods)
{
    methods[0] = (struct grpc_method){
        .path = "/tidemark.v1.Admin/FinalizeUpgrade",
        .kind = GRPC_UNARY,
        .message = on_finalize,
        .context = s,
    };
    return 1;
}
