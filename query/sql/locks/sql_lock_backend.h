/* SPDX-License-Identifier: Apache-2.0 */
/* The calls of a backend (sql/session/sql_backend.h) for the locks of its session. Only sql/locks/
 * makes them. They take the backend's 'self', and block and fail as its other calls do. */
#ifndef TIDEMARK_SQL_LOCKS_SQL_LOCK_BACKEND_H
#define TIDEMARK_SQL_LOCKS_SQL_LOCK_BACKEND_H

#include "locks/lock.h"

struct sql_lock_call {
    struct lock_request request; /* the session holds none of its locks; it may have none */
    uint64_t timeout_ms;         /* 0: none */
    /* Before the call, the lease of the session's locks, or 0 if it has none. The call then waits
     * through a failover. Afterwards, the lease under which the request was answered. */
    uint64_t lease;
    struct lock_response response;
};

struct sql_lock_backend {
    /* After an error the session has none of the locks. ERR_FENCED: the lease is lost.
     * ERR_DEADLINE: the timeout has passed. */
    enum err_code (*acquire)(void *self, struct sql_lock_call *call, struct err *e);
    /* Does not wait. Yet no request that any node gets after this call fails because of these
     * locks. Their next holder learns the index of the session's last commit. */
    void (*release)(void *self, uint64_t lease, const struct lock *locks, size_t count);
    /* The session's later commands name this lease; 0: none. With 'binds_session', the connection
     * is closed when the lease is lost. */
    void (*use_lease)(void *self, uint64_t lease, bool binds_session);
    /* Whether the node still has the lease, as far as it knows. It does not wait. */
    bool (*has_lease)(void *self, uint64_t lease);
    /* If the node has this lease, it loses it, and the leader ends it. It does not wait. */
    void (*give_up_lease)(void *self, uint64_t lease);
    /* Appends the locks of the whole cluster, as in locks/lock_list.h. */
    enum err_code (*list)(void *self, struct buf *out, struct err *e);
};

#endif
