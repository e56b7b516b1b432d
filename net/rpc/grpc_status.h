/* SPDX-License-Identifier: Apache-2.0 */
/* The gRPC status codes, with their numbers on the wire, and their mapping to and from enum
 * err_code. */
#ifndef TIDEMARK_RPC_GRPC_STATUS_H
#define TIDEMARK_RPC_GRPC_STATUS_H

#include "base/err.h"

/* The trailer that names the leader, "host:port" of its gRPC service. */
#define GRPC_TRAILER_LEADER "tidemark-leader"

/* With this trailer and value, the refused attempt had no effect: the cluster does not know its
 * session. Whether earlier attempts took effect is unknown. */
#define GRPC_TRAILER_SESSION "tidemark-session"
#define GRPC_SESSION_UNKNOWN "unknown"

/* With this trailer and value, the failed attempt changed nothing, and never will. */
#define GRPC_TRAILER_EFFECT "tidemark-effect"
#define GRPC_EFFECT_NONE "none"

enum grpc_status {
    GRPC_OK = 0,
    GRPC_CANCELLED = 1,
    GRPC_UNKNOWN = 2,
    GRPC_INVALID_ARGUMENT = 3,
    GRPC_DEADLINE_EXCEEDED = 4,
    GRPC_NOT_FOUND = 5,
    GRPC_ALREADY_EXISTS = 6,
    GRPC_PERMISSION_DENIED = 7,
    GRPC_RESOURCE_EXHAUSTED = 8,
    GRPC_FAILED_PRECONDITION = 9,
    GRPC_ABORTED = 10,
    GRPC_OUT_OF_RANGE = 11,
    GRPC_UNIMPLEMENTED = 12,
    GRPC_INTERNAL = 13,
    GRPC_UNAVAILABLE = 14,
    GRPC_DATA_LOSS = 15,
    GRPC_UNAUTHENTICATED = 16,
    GRPC_STATUS_COUNT
};

/* Returns a name such as "UNAVAILABLE". */
const char *grpc_status_name(enum grpc_status status);

/* ERR_NOT_LEADER and ERR_UNAVAILABLE give UNAVAILABLE, ERR_UNKNOWN_OUTCOME gives
 * ABORTED: the client retries both, the second only with the same request id. */
enum grpc_status grpc_status_of_err(enum err_code code);

/* The inverse of grpc_status_of_err(), for clients. It round-trips for every status that has an
 * err_code of its own. */
enum err_code grpc_status_to_err(enum grpc_status status);

/* These derive the status of a response that has no grpc-status. */
enum grpc_status grpc_status_of_http(unsigned http_status);
enum grpc_status grpc_status_of_http2_error(unsigned error_code);

#endif
