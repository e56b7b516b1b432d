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
 * A lock holder's read is not retried on a node that lags, because other nodes wait for the locks.
 * It fails with ERR_FENCED, and the failed transaction releases them.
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
    SQL_REQUEST_PIN,        /* member_read(), then pin a read view */
    SQL_REQUEST_CATCH_UP,   /* member_read(), then the catalog and the settings are published */
    SQL_REQUEST_PROPOSE,    /* member_propose() */
    SQL_REQUEST_CHECKPOINT, /* answered when the leader has made a checkpoint */
    /* Fails with ERR_UNAVAILABLE unless this node's checkpoint covers 'index_min'. */
    SQL_REQUEST_CHECKPOINTED,
    SQL_REQUEST_STATUS,
    SQL_REQUEST_SYNC,
    SQL_REQUEST_CONFIRM, /* publishes the users, and may ask the access gate */
    SQL_REQUEST_FIGURES, /* reads statistics (sql_node_figures.h) */
    SQL_REQUEST_CANCEL,  /* member_forward_cancel() */
    /* Asks the peers about their connections (sql_peer_survey.h); appends to 'status'. */
    SQL_REQUEST_PEERS,
    SQL_REQUEST_LOCK,      /* member_lock() */
    SQL_REQUEST_LOCK_LIST, /* member_list_locks(), appended to 'status' */
    SQL_REQUEST_TIER,      /* member_tier_now() or member_tier_dismiss() */
    SQL_REQUEST_ERRAND,
};

/* Work on the loop that a layer above the gateway does for a SQL thread, which waits for it. */
struct sql_errand {
    /* These run on the loop. 'owner' is that of the SQL server. */
    void (*start)(struct sql_errand *errand, void *owner);
    void (*cancel)(struct sql_errand *errand); /* may be called repeatedly, until done() */
    /* Set by the gateway. The errand calls done(channel) once, also if it was cancelled. */
    void (*done)(void *channel);
    void *channel;
};

/* One attempt at a request from a SQL thread to the node, and its reply. */
struct sql_request {
    enum sql_request_kind kind;
    bool stale;
    bool is_impatient; /* as in struct member_request */
    uint64_t index_min;
    struct command command;
    struct actor actor;
    enum sql_confirmation confirmation;
    enum setting_commit commit;
    /* A large command, already encoded; the node may take this buffer instead of copying. */
    struct buf encoded;
    struct buf *status;
    bool voters_only; /* a status request neither waits for non-voting peers nor lists them */
    unsigned figures_kind;
    void *figures;
    uint32_t process_id, secret;
    struct bytes for_peers;
    uint64_t peers_deadline_ms;
    struct sql_tier_call tier;
    struct sql_errand *errand;
    struct lock_call lock;          /* the node sets its done() and its context */
    bool (*gives_up)(void *caller); /* polled while waiting; true abandons the request */
    void *caller;

    /* Code and text as in struct member_reply; ERR_DEADLINE: the caller has given up. */
    struct err reply;
    uint64_t index;   /* 0: the command was not applied */
    bool lags;        /* as in struct member_reply */
    bool gate_closed; /* the node refuses such requests until an operator acts */
    struct tsdb_result result;
    struct tsdb_view *view;
};

struct sql_node_ops {
    void (*call)(void *node, struct sql_request *r); /* blocks until the request is answered */
    void (*pause)(void *node, uint64_t ms);
    void (*unpin)(void *node, struct tsdb_view *view);
    struct catalog *(*catalog)(void *node);
    struct settings *(*settings)(void *node);
    bool (*is_standalone)(void *node);
    bool (*is_cut_off)(void *node);                                   /* may be NULL */
    struct access *(*access)(void *node, const struct access *known); /* may be NULL */
    /* The three lock callbacks do not block. The node handles a release before any later
     * request. */
    void (*release)(void *node, const struct lock_release *release);
    void (*give_up_lease)(void *node, uint64_t lease);
    uint64_t (*lease)(void *node); /* returns the node's lock lease; 0: none */
};

struct sql_request_id {
    uint64_t session; /* 0: none is open */
    uint64_t sequence;
};

/* The idle client sessions, which provide request ids for safe retries. Any thread may use the
 * pool. */
struct sql_id_pool {
    pthread_mutex_t mutex;
    size_t count;
    struct sql_request_id ids[SQL_LIMIT_CONNECTIONS];
};

struct sql_node_backend {
    /* The backend's owner sets the following fields. */
    const struct sql_node_ops *ops;
    void *node;
    struct io *io;
    struct sql_id_pool *ids;
    const struct receivers *receivers;        /* borrowed; may be NULL */
    const char *data_dir;                     /* may be NULL */
    const char *(*interruption)(void *owner); /* why the statement must stop, or NULL */
    void *owner;
    struct actor actor;  /* the user; set after the login */
    uint32_t process_id; /* identifies the connection as the owner of its locks */

    uint64_t deadline_ms; /* the deadline of the running call */
    /* Index of the connection's last change, which even its stale reads must see. */
    uint64_t index_written;
    enum setting_commit commit; /* the connection's own synchronous_commit */
    uint64_t index_awaited;     /* index of a change that the voters still have to apply; 0: none */

    uint64_t lease;    /* the lock lease that the connection's changes carry; 0: none */
    bool is_impatient; /* its reads fail on a node that lags, and not only on a stalled one */
    /* The connection must end if this lease is lost; 0: none; any thread may read it. */
    _Atomic uint64_t bound_lease;
    /* Log index at the last lock grant, so that even stale reads see earlier holders' commits. */
    uint64_t index_granted;
    /* A change under a lease is in flight, so an interruption is delayed. */
    bool defers_interruption;
    uint64_t interrupted_ms; /* when the change in flight first saw an interruption; 0: not yet */
};

/* Returns the sql_backend interface of 'b'. The result borrows 'b'. */
struct sql_backend sql_node_backend_calls(struct sql_node_backend *b, struct sql_memory_pool *pool);
/* Passes a cancel request to the other nodes, and waits for them for up to SQL_LIMIT_CANCEL_MS. */
void sql_node_backend_forward_cancel(struct sql_node_backend *b, uint32_t process_id,
                                     uint32_t secret);

#endif
