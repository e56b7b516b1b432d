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
struct sql_backups;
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
    uint64_t claim; /* the object store claim that SQL_TIER_DISMISS dismisses */
    uint64_t count; /* result: the number of parts moved to the object store */
};

struct sql_backend {
    void *self;            /* the first argument of each call */
    const struct log *log; /* may be NULL */
    struct io *io;         /* reads time zones; may be NULL */
    /* Memory shared by the user's sessions, or by all sessions; may be NULL. */
    struct sql_memory_pool *pool;
    struct sql_spill_space *spill; /* spill space shared by all sessions of the node; may be NULL */
    atomic_uint_least64_t *spill_held; /* bytes of this session's spill files; may be NULL */
    const struct sql_helpers *helpers; /* may be NULL */
    const char *external_dir;          /* the directory for EXPORT and IMPORT; may be NULL */
    int32_t process_id;                /* as the client knows it from BackendKeyData */
    size_t connections_max;            /* the node's connection limit */

    const struct object_stores *buckets; /* the object stores for EXPORT and IMPORT; may be NULL */
    const struct sql_backups *backups;   /* opens backups for RESTORE; may be NULL */

    struct sql_activities *activities; /* the registry behind pg_stat_activity; may be NULL */
    /* Unused row ids, shared by all sessions of the node; may be NULL. */
    struct sql_row_ids *row_ids;
    struct write_account *account;      /* counts lost and suspicious records; may be NULL */
    struct sql_endpoint client, server; /* the two ends of the connection */
    struct actor actor;                 /* the logged-in user */
    struct sql_usage *usage; /* the user's resource usage, to enforce their limits; may be NULL */

    int64_t (*now_ns)(void *self);          /* since 1970 UTC */
    uint64_t (*monotonic_ms)(void *self);   /* for timeouts */
    void (*pause)(void *self, uint64_t ms); /* may be NULL */
    /* Offers the CPU to other work. A statement calls it often while it computes, also from helper
     * threads. May be NULL. */
    void (*offer_core)(void *self);

    /* Return the catalog and settings that this node has applied, without waiting. The caller owns
     * one reference. */
    struct catalog *(*catalog)(void *self);
    struct settings *(*settings)(void *self);
    /* Returns a reference to the node's users and rights, or NULL if 'known' is still current. This
     * pointer and 'confirm' may be NULL. */
    struct access *(*access)(void *self, const struct access *known);
    /* Waits until access() reflects everything that this node had applied at the time of the call.
     * Needs no leader. */
    enum err_code (*confirm)(void *self, enum sql_confirmation what, struct err *e);
    /* Whether the node was removed or has had no leader for some seconds. It does not wait. May be
     * NULL. */
    bool (*is_cut_off)(void *self);

    /* Pins a view that has every change acknowledged before the call, or with 'stale' a view of
     * what this node has applied. Afterwards catalog() and settings() are at least as new. */
    enum err_code (*pin)(void *self, bool stale, struct tsdb_view **out, struct err *e);
    /* Pins a read view that includes the committed log entry 'index' and the session's own changes.
     * Contacts no other node. May be NULL if 'locks' is NULL. */
    enum err_code (*pin_at)(void *self, uint64_t index, struct tsdb_view **out, struct err *e);
    void (*unpin)(void *self, struct tsdb_view *view);

    /* Proposes one command and waits for its result; a follower may apply it later. It takes effect
     * at most once, also across a change of leader. 'body' is borrowed, and has no request id. If
     * the state machine rejects the command, the call returns that code with its text. The command
     * carries the lease of the session's locks, if it has any, and gets ERR_FENCED once that has
     * ended. */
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
    /* Asks the leader to perform a tiering action, and waits for it. May be NULL. */
    enum err_code (*tier)(void *self, struct sql_tier_call *call, struct err *e);
    /* Appends an encoded tidemark.v1.ClusterStatusResponse. */
    enum err_code (*cluster_status)(void *self, struct buf *answer, struct err *e);
    /* Sets the connection's synchronous_commit, an enum setting_commit, for later changes. This
     * pointer and 'await_apply' may be NULL. */
    void (*set_commit_mode)(void *self, unsigned mode);
    /* Waits until all reachable voters have applied the changes that were made with remote_apply.
     * Those changes stay committed if it fails. */
    enum err_code (*await_apply)(void *self, struct err *e);
    /* Fills the struct that sql_figures.h names for 'kind', an enum sql_figures_kind. May be NULL. */
    enum err_code (*figures)(void *self, unsigned kind, void *figures, struct err *e);
    /* Sends a request of sql_activity_wire.h to all other members, and waits a short time. Appends
     * this node's name as a str. For each other member it then appends its name, why it has not
     * answered or else "", and its response as a blob. This pointer and 'measure_disk' may be
     * NULL. */
    enum err_code (*ask_peers)(void *self, struct bytes request, struct buf *out, struct err *e);
    enum err_code (*measure_disk)(void *self, struct sql_disk_figures *out, struct err *e);
    const struct sql_lock_backend *locks; /* sql/locks/sql_lock_backend.h; may be NULL */
    struct sql_trial *trial;              /* sql_trial.h; NULL outside the simulator */
};

#endif
