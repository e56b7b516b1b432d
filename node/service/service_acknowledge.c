/* SPDX-License-Identifier: Apache-2.0 */
/* The Admin method Acknowledge, which clears this node's report that the cluster has contradicted
 * its committed history, or that a start has lost writes. */
#include "node/service/service_internal.h"

struct acknowledge_call {
    /* Must be the first field, because the member request is cast to this struct. */
    struct call call;
    struct member_status before;
};

static void release(struct call *c)
{
    mem_free(c);
}

static void done_acknowledge(struct member_request *r, const struct member_reply *reply)
{
    struct acknowledge_call *a = (struct acknowledge_call *)r;
    call_answered(&a->call);
    if (reply->code != ERR_OK) {
        call_fail(&a->call, reply->code, reply->text, "");
        return;
    }
    Tidemark__V1__AcknowledgeResponse response;
    tidemark__v1__acknowledge_response__init(&response);
    response.node = a->before.name;
    response.cleared = a->before.contradicted || a->before.has_loss;
    call_reply_message(&a->call, &response.base);
}

static void on_acknowledge(struct grpc_call *grpc, struct bytes message, void *context)
{
    (void)message;
    struct service *s = context;
    if (s->member == NULL && !service_is_ready(s, grpc)) {
        return;
    }
    struct acknowledge_call *a = mem_zalloc(sizeof *a);
    a->before = member_status(s->member);
    call_begin(&a->call, s, grpc, release);
    a->call.asked = true;
    a->call.request.done = done_acknowledge;
    member_acknowledge(s->member, &a->call.request);
}

const struct service_method service_acknowledge_methods[] = {
    {"/tidemark.v1.Admin/Acknowledge", .serve = on_acknowledge, .checks_readiness = true},
    {0},
};
