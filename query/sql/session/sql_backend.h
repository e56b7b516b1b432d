/* SPDX-License-Identifier: Apache-2.0 */
/* What a session needs from the node that serves it.
 *
 * Each session has its own backend, and calls it from the session's thread. The calls that return
 * an error code may block. While they wait they should test sql_session_interruption(), and give
 * up with ERR_CANCELLED and its text. A change that may already be in the log gives up with
 * ERR_UNKNOWN_OUTCOME instead. */
#ifndef TIDEMARK_SQL_SESSION_SQL_BACKEND_H
#define TIDEMARK_SQL_SESSION_SQL_BACKEND_H

#include "base/log.h"
#include "sql/core/sql_activity.h"
#include "tsdb/tsdb.h"

struct object_stores;
struct sql_disk_figures;
struct sql_lock_backend;
struct sql_row_ids;
struct sql_trial;
struct sql_usage;
struct write_account;

enum sql_confirmation {
    SQL_CONFIRM_RIGHTS,
    SQL_CONFIRM_READ,  /* also fails if the node is cut off and may have missed a revocation */
    SQL_CONFIRM_LOGIN, /* also fails if the node serves no clients yet */
};

enum sql_tier_action { SQL_TIER_NOW, SQL_TIER_DISMISS };

struct sql_tier_call {
    enum sql_tier_action action;
    uint64_t claim; /* to dismiss */
    uint64_t count; /* the answer: the parts that have become cold */
};

struct sql_backend {
    void *self;                        /* the first argument of each call */
    const struct log *log;             /* may be NULL */
    struct io *io;                     /* reads time zones; may be NULL */
    struct sql_memory_pool *pool;      /* of the user's sessions, or of all; may be NULL */
    struct sql_spill_space *spill;     /* of all sessions of the node; may be NULL */
    atomic_uint_least64_t *spill_held; /* bytes of this session's spill files; may be NULL */
    const struct sql_helpers *helpers; /* may be NULL */
    const char *external_dir;          /* of EXPORT and IMPORT; may be NULL */
    int32_t process_id;                /* as the client knows it from BackendKeyData */
    size_t connections_max;            /* of the node */

    const struct object_stores *buckets; /* of EXPORT and IMPORT; may be NULL */

    struct sql_activities *activities;  /* where the session shows what it does; may be NULL */
    struct sql_row_ids *row_ids;        /* of all sessions of the node; may be NULL */
    struct write_account *account;      /* of lost and doubtful records; may be NULL */
    struct sql_endpoint client, server; /* of the connection */
    struct actor actor;                 /* who has logged in */
    struct sql_usage *usage;            /* of that user, whose caps then hold; may be NULL */

    int64_t (*now_ns)(void *self);          /* since 1970 UTC */
    uint64_t (*monotonic_ms)(void *self);   /* for timeouts */
    void (*pause)(void *self, uint64_t ms); /* may be NULL */
    /* A statement calls it often while it computes, also on its helpers' threads. May be NULL. */
    void (*offer_core)(void *self);

    /* What this node has applied, without waiting. One reference, the caller's. The catalog also
     * gives the cluster version: see catalog_cluster_version(). */
    struct catalog *(*catalog)(void *self);
    struct settings *(*settings)(void *self);
    /* The same, or NULL if it is still 'known'. The call may be NULL, and so may the next. */
    struct access *(*access)(void *self, const struct access *known);
    /* Afterwards access() has all that this node had applied at the call. It needs no leader. */
    enum err_code (*confirm)(void *self, enum sql_confirmation what, struct err *e);
    /* Whether the node was removed or has had no leader for some seconds. It does not wait. May be
     * NULL. */
    bool (*is_cut_off)(void *self);

    /* Pins a view that has every change acknowledged before the call, or with 'stale' a view of
     * what this node has applied. Afterwards catalog() and settings() are at least as new. */
    enum err_code (*pin)(void *self, bool stale, struct tsdb_view **out, struct err *e);
    /* Pins a view that has the entry 'index', which is committed, and the session's own changes. It
     * asks no other node. It may be NULL if 'locks' is. */
    enum err_code (*pin_at)(void *self, uint64_t index, struct tsdb_view **out, struct err *e);
    void (*unpin)(void *self, struct tsdb_view *view);

    /* Proposes one command and waits for its result; a follower may apply it later. It takes effect
     * at most once, also across a change of leader. 'body' is borrowed, and has no request id. If
     * the state refuses the command, the call returns that code with its text. The command names
     * the lease of the session's locks, if it has any, and gets ERR_FENCED once that has ended. */
    enum err_code (*propose)(void *self, enum command_kind kind, struct bytes body,
                             struct tsdb_result *out, struct err *e);
    /* Changes a cluster setting as the Admin service does. 'value' NULL restores the default.
     * Appends to 'note' what else the user should know, if anything. */
    enum err_code (*set_setting)(void *self, const char *name, const char *value, struct buf *note,
                                 struct err *e);
    /* Waits until what this node has applied would survive a power failure. May be NULL. */
    enum err_code (*sync)(void *self, struct err *e);
    /* Takes a checkpoint and waits until it is durable. */
    enum err_code (*checkpoint)(void *self, struct err *e);
    /* Waits until the leader has done it. May be NULL. */
    enum err_code (*tier)(void *self, struct sql_tier_call *call, struct err *e);
    /* Appends an encoded tidemark.v1.ClusterStatusResponse. */
    enum err_code (*cluster_status)(void *self, struct buf *answer, struct err *e);
    /* The connection's own synchronous_commit, an enum setting_commit, for the changes that follow.
     * May be NULL, and so may the next. */
    void (*set_commit_mode)(void *self, unsigned mode);
    /* Waits until all reachable voters have applied the changes that were made with remote_apply.
     * Those changes stay committed if it fails. */
    enum err_code (*await_apply)(void *self, struct err *e);
    /* Fills the struct that sql_figures.h names for 'kind', an enum sql_figures_kind. May be NULL. */
    enum err_code (*figures)(void *self, unsigned kind, void *figures, struct err *e);
    /* Sends a request of sql_activity_wire.h to all other members, and waits a short time. Appends
     * this node's name as a str. For each other member it then appends its name, why it has not
     * answered or else "", and its response as a blob. May be NULL, and so may the next. */
    enum err_code (*ask_peers)(void *self, struct bytes request, struct buf *out, struct err *e);
    enum err_code (*measure_disk)(void *self, struct sql_disk_figures *out, struct err *e);
    const struct sql_lock_backend *locks; /* sql/locks/sql_lock_backend.h; may be NULL */
    struct sql_trial *trial;              /* sql_trial.h; NULL outside the simulator */
};

#endif
