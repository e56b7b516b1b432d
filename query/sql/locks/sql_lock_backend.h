/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of a backend (sql/session/sql_backend.h) for the locks of its session. Only sql/locks/
 * makes them. They take the backend's 'self', and block and fail as its other calls do. */
#ifndef TIDEMARK_SQL_LOCKS_SQL_LOCK_BACKEND_H
#define TIDEMARK_SQL_LOCKS_SQL_LOCK_BACKEND_H

#include "locks/lock.h"

struct sql_lock_call {
    struct lock_request request; /* only locks that the session does not hold yet; may be empty */
    uint64_t timeout_ms;         /* 0: no timeout */
    /* In: the lease of the locks that the session already holds, or 0 if it holds none, in which
     * case the call waits through a failover. Out: the lease under which the request was
     * answered. */
    uint64_t lease;
    struct lock_response response;
};

struct sql_lock_backend {
    /* After an error the session has none of the requested locks. ERR_FENCED: the lease is lost.
     * ERR_DEADLINE: the timeout has passed. */
    enum err_code (*acquire)(void *self, struct sql_lock_call *call, struct err *e);
    /* Releases the locks without waiting. Even so, no request that reaches any node after this call
     * fails because of them. Their next holder learns the log index of the session's last
     * commit. */
    void (*release)(void *self, uint64_t lease, const struct lock *locks, size_t count);
    /* Sets the lease that the session's later commands carry, or 0 for none. With 'binds_session',
     * the connection is closed when the lease is lost. With 'blocks_others', the transaction holds
     * more than the locks of inserts, so its reads must not wait for a slow node. */
    void (*use_lease)(void *self, uint64_t lease, bool binds_session, bool blocks_others);
    /* Whether the node still has the lease, as far as it knows. It does not wait. */
    bool (*has_lease)(void *self, uint64_t lease);
    /* Abandons 'lease' if the node still holds it, and the leader then ends it. Does not wait. */
    void (*give_up_lease)(void *self, uint64_t lease);
    /* Whether a grant can replace a read barrier and save time (safety-rules.md L7). May be NULL. */
    bool (*grants_are_barriers)(void *self);
    /* Appends the locks of the whole cluster, as in locks/lock_list.h. */
    enum err_code (*list)(void *self, struct buf *out, struct err *e);
};

#endif
