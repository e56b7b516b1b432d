/* SPDX-License-Identifier: Apache-2.0 */
/* The retry policy of all commands: which failures are retried, where, and after what delay. */
#ifndef TIDEMARK_CLI_CLIENT_RETRY_H
#define TIDEMARK_CLI_CLIENT_RETRY_H

#include <stdbool.h>
#include <stdint.h>

#include "rpc/grpc_status.h"

enum retry_verdict {
    RETRY_DONE,      /* success */
    RETRY_NEVER,     /* permanent error: a retry would fail in the same way */
    RETRY_ELSEWHERE, /* the node is unavailable or its response was lost: try another node */
    RETRY_LATER,     /* the node is overloaded */
};

enum retry_verdict retry_judge(enum grpc_status status);

/* Whether a failed attempt may have taken effect. 'no_effect' means that no server received it, or
 * that the server reported doing nothing. A permanent error (RETRY_NEVER) has no effect either. All
 * other failures are uncertain: an overloaded server may have lacked memory only for the
 * response. */
bool retry_may_have_happened(enum grpc_status status, bool no_effect);

/* Returns the delay after 'failures' consecutive failures, at most half a second. It starts short,
 * because a new leader takes over within tens of milliseconds. */
uint64_t retry_delay_ms(unsigned failures);

#endif
