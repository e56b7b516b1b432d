/* SPDX-License-Identifier: Apache-2.0 */
/* The Admin method Recover (node/member/membership/member_succession.h). */
#include "node/member/membership/member_succession.h"
#include "node/service/alerting.h"
#include "node/service/service_internal.h"
#include "proto/tidemark/v1/recovery.fields.h"

enum { RECOVER_REQUEST_SIZE_MAX = LIMIT_KIB };

static void on_recover(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *s = context;
    Tidemark__V1__RecoverRequest *request =
        message.size <= RECOVER_REQUEST_SIZE_MAX
            ? tidemark__v1__recover_request__unpack(NULL, message.size, message.data)
            : NULL;
    if (request == NULL) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "RecoverRequest: not a valid message");
        return;
    }
    struct buf report = {0};
    struct err e;
    member_succession_report(s->member, &report);
    wire_put_uint(&report, PB_RECOVER_RESPONSE_HAS_RECEIVERS,
                  alerting_has_receivers(s->alerting) ? 1 : 0);
    if (member_succession_act(s->member, request, &e) == ERR_OK) {
        grpc_call_reply(grpc, buf_bytes(&report));
    } else {
        grpc_call_fail(grpc, &e);
    }
    buf_deinit(&report);
    tidemark__v1__recover_request__free_unpacked(request, NULL);
}

const struct service_method service_recover_methods[] = {
    {"/tidemark.v1.Admin/Recover", .serve = on_recover},
    {0},
};
