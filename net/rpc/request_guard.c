/* SPDX-License-Identifier: Apache-2.0 */
/* Maps access control verdicts to gRPC and HTTP statuses, and reports rejected requests to the
 * guard. */
#include "rpc/request_guard.h"

#include "base/check.h"

static const struct {
    enum grpc_status grpc;
    enum http_status http;
} refusals[] = {
    [GUARD_UNAUTHENTICATED] = {GRPC_UNAUTHENTICATED, HTTP_UNAUTHORIZED},
    [GUARD_FORBIDDEN] = {GRPC_PERMISSION_DENIED, HTTP_FORBIDDEN},
    [GUARD_INVALID] = {GRPC_INVALID_ARGUMENT, HTTP_BAD_REQUEST},
    [GUARD_THROTTLED] = {GRPC_RESOURCE_EXHAUSTED, HTTP_TOO_MANY_REQUESTS},
    [GUARD_UNAVAILABLE] = {GRPC_UNAVAILABLE, HTTP_UNAVAILABLE},
};

enum grpc_status guard_grpc_status(enum guard_verdict verdict)
{
    CHECK(verdict > GUARD_WAIT);
    return refusals[verdict].grpc;
}

enum http_status guard_http_status(enum guard_verdict verdict)
{
    CHECK(verdict > GUARD_WAIT);
    return refusals[verdict].http;
}

bool guard_is_stranger(const struct request_guard *guard, uint64_t login)
{
    return guard != NULL && login == 0 && guard->demands_login(guard->context);
}

void guard_report(const struct request_guard *guard, struct guard_pass *pass,
                  const struct guard_refusal *r)
{
    if (guard != NULL && guard->refused != NULL && !pass->reported) {
        pass->reported = true;
        guard->refused(guard->context, r);
    }
}

void guard_report_forbidden(const struct request_guard *guard, const struct guard_refusal *r)
{
    if (guard != NULL && guard->forbidden != NULL) {
        guard->forbidden(guard->context, r);
    }
}
