/* SPDX-License-Identifier: Apache-2.0 */
/* The backend of a SQL session on a node (sql/session/sql_backend.h). It hides failovers.
 *
 * A read or change that finds no leader, or loses it, is tried again for SQL_LIMIT_FAILOVER_MS. A
 * change carries a request id (tsdb/state/sessions.h), so a repeat gets the first answer and has no
 * second effect. If the outcome stays unknown, the error is ERR_UNKNOWN_OUTCOME, and any other
 * error means that the change has had no effect.
 *
 * A connection borrows a client session from the node's pool for one change. So short connections
 * cost no log entries, and do not push the sessions of other clients out of the state.
 *
 * A change of a lock holder names its lease. Its locks must stay while it can take effect, so an
 * unknown outcome makes the node give up the lease. That hits all lock holders of the node. Such a
 * change therefore ignores an interruption for up to SQL_LIMIT_LOCKED_MS.
 *
 * A backend belongs to the thread of its connection. */
#ifndef TIDEMARK_NODE_SQL_SQL_NODE_BACKEND_H
#define TIDEMARK_NODE_SQL_SQL_NODE_BACKEND_H

#include <pthread.h>

#include "locks/lock_client.h"
#include "node/sql/sql_limits.h"
#include "sql/locks/sql_lock_backend.h"
#include "sql/session/sql_backend.h"
#include "tsdb/settings/settings.h"

enum sql_request_kind {
    SQL_REQUEST_PIN,          /* member_read(), then a view */
    SQL_REQUEST_CATCH_UP,     /* member_read(), then the catalog and the settings are published */
    SQL_REQUEST_PROPOSE,      /* member_propose() */
    SQL_REQUEST_CHECKPOINT,   /* answered when the leader has one */
    SQL_REQUEST_CHECKPOINTED, /* ERR_UNAVAILABLE unless this node has one of 'index_min' */
    SQL_REQUEST_STATUS,
    SQL_REQUEST_SYNC,
    SQL_REQUEST_CONFIRM,   /* publishes the users, and may ask the access gate */
    SQL_REQUEST_FIGURES,   /* sql_node_figures.h */
    SQL_REQUEST_CANCEL,    /* member_forward_cancel() */
    SQL_REQUEST_PEERS,     /* sql_peer_survey.h, appended to 'status' */
    SQL_REQUEST_LOCK,      /* member_lock() */
    SQL_REQUEST_LOCK_LIST, /* member_list_locks(), appended to 'status' */
    SQL_REQUEST_TIER,      /* member_tier_now() or member_tier_dismiss() */
};

/* One attempt. */
struct sql_request {
    enum sql_request_kind kind;
    bool stale;
    uint64_t index_min;
    struct command command;
    struct actor actor;
    enum sql_confirmation confirmation;
    enum setting_commit commit;
    struct buf encoded; /* of a large command; the node may take it in place of a copy */
    struct buf *status;
    bool voters_only; /* the status waits for no other peer, and lists none */
    unsigned figures_kind;
    void *figures;
    uint32_t process_id, secret;
    struct bytes for_peers;
    uint64_t peers_deadline_ms;
    struct sql_tier_call tier;
    struct lock_call lock;          /* the node sets its done() and its context */
    bool (*gives_up)(void *caller); /* asked while there is no answer */
    void *caller;

    struct err reply; /* as struct member_reply; ERR_DEADLINE: the caller has given up */
    uint64_t index;   /* 0: the command was not applied */
    bool gate_closed; /* the access gate has refused it */
    struct tsdb_result result;
    struct tsdb_view *view;
};

struct sql_node_ops {
    void (*call)(void *node, struct sql_request *r); /* blocks until it is answered */
    void (*pause)(void *node, uint64_t ms);
    void (*unpin)(void *node, struct tsdb_view *view);
    struct catalog *(*catalog)(void *node);
    struct settings *(*settings)(void *node);
    bool (*is_standalone)(void *node);
    bool (*is_cut_off)(void *node);                                   /* may be NULL */
    struct access *(*access)(void *node, const struct access *known); /* may be NULL */
    /* These three do not wait. The node passes a release on before any later request. */
    void (*release)(void *node, const struct lock_release *release);
    void (*give_up_lease)(void *node, uint64_t lease);
    uint64_t (*lease)(void *node); /* 0: the node has none */
};

struct sql_request_id {
    uint64_t session; /* 0: none is open */
    uint64_t sequence;
};

/* The client sessions that no connection uses now. Any thread. */
struct sql_id_pool {
    pthread_mutex_t mutex;
    size_t count;
    struct sql_request_id ids[SQL_LIMIT_CONNECTIONS];
};

struct sql_node_backend {
    /* Set by the owner. */
    const struct sql_node_ops *ops;
    void *node;
    struct io *io;
    struct sql_id_pool *ids;
    const char *data_dir;                     /* may be NULL */
    const char *(*interruption)(void *owner); /* why the statement must stop, or NULL */
    void *owner;
    struct actor actor;  /* after the login */
    uint32_t process_id; /* the owner of its locks */

    uint64_t deadline_ms;       /* of the running call */
    uint64_t index_written;     /* even a stale read sees the connection's own changes */
    enum setting_commit commit; /* the connection's own synchronous_commit */
    uint64_t index_awaited;     /* of a change that the voters still have to apply; 0: none */

    uint64_t lease;               /* that its changes name; 0: none */
    _Atomic uint64_t bound_lease; /* any thread: the connection must end with it; 0: none */
    uint64_t index_granted;       /* even a stale read sees what earlier lock holders committed */
    bool defers_interruption;     /* a change that names a lease may take effect */
    uint64_t interrupted_ms;      /* when that change first saw an interruption; 0: not yet */
};

/* The calls of 'b', which the result borrows. */
struct sql_backend sql_node_backend_calls(struct sql_node_backend *b, struct sql_memory_pool *pool);
/* Passes a cancel request to the other nodes, and waits for them for up to SQL_LIMIT_CANCEL_MS. */
void sql_node_backend_forward_cancel(struct sql_node_backend *b, uint32_t process_id,
                                     uint32_t secret);

#endif
