/* SPDX-License-Identifier: Apache-2.0 */
/* Serves SQL over the PostgreSQL protocol, with one thread for each connection. A task
 * (sql_task.h) counts as a connection for as long as it runs.
 *
 *   open ──► (connections get 57P03) ── start ──► serving ── drain ──► no threads ── close
 *
 * The loop accepts connections and watches them: it enforces timeouts, ends connections whose
 * views are in the way of a snapshot or hold too much memory, or whose spill files hold space that
 * the log needs, and lowers the priority of long statements. A thread cannot raise its priority
 * again, so a new one then takes over.
 *
 * The server drains by itself when the member stops. All functions run on the loop. */
#ifndef TIDEMARK_NODE_SQL_SQL_SERVER_H
#define TIDEMARK_NODE_SQL_SQL_SERVER_H

#include "io/io.h"
#include "node/member/member.h"

struct access_gate;
struct login_throttle;
struct object_stores;
struct sql_activity;
struct sql_activity_record;
struct sql_server;
struct sql_task;
struct sql_usages;
struct tls_context;
struct uv_loop_s;
struct write_account;

struct sql_server_options {
    struct uv_loop_s *loop;
    const struct log *log;
    struct io *io;
    struct tls_context *tls;  /* borrowed; NULL: no TLS */
    const char *external_dir; /* borrowed; NULL: EXPORT and IMPORT may use no files */
    /* borrowed; NULL: EXPORT and IMPORT may use no S3 buckets. */
    const struct object_stores *buckets;
    const struct sql_backups *backups; /* borrowed; NULL: RESTORE reads no backups */
    struct write_account *account;     /* borrowed; may be NULL */
    const struct receivers *receivers; /* borrowed; may be NULL */
    size_t connections_max;
    size_t core_count; /* CPU cores that queries may use; 0: one */
    /* The first process id for connections. A random value keeps the ids of different nodes
     * apart. */
    uint32_t process_id_base;
    size_t memory_size_max; /* memory limit of all statements together, in bytes */
    const char *data_dir;   /* spill files are in its subdirectory "spill" */
    /* Limit on the spill files of all statements, in bytes; 0: no spilling. */
    uint64_t spill_size_max;
    bool is_always_parallel; /* for tests: small queries use several threads too */
    /* Calls done() later with an encoded tidemark.v1.ClusterStatusResponse. */
    void (*cluster_status)(void *owner, bool voters_only,
                           void (*done)(void *context, struct bytes status), void *context);
    void *owner;
    struct login_throttle *throttle; /* 'throttle' and 'gate' are borrowed */
    struct access_gate *gate;
    bool insecure; /* without users, clients beyond loopback are served too */
};

struct sql_server_stats {
    uint64_t connections, memory;                   /* current values */
    uint64_t accepted, refused, statements, errors; /* totals since the node started */
    /* Current values for the whole cluster; 0 unless this node leads. */
    uint64_t locks_held, locks_awaited;
    uint64_t lock_requests, deadlocks, leases_lost;     /* totals since the node started */
    uint64_t spill_size;                                /* bytes currently in spill files */
    uint64_t spill_written, spill_files, spill_refused; /* totals since the node started */
    uint64_t helper_threads;                            /* total since the node started */
};

struct sql_server *sql_server_open(const struct sql_server_options *options);
/* ERR_EXISTS: the address is in use. */
MUST_CHECK enum err_code sql_server_listen(struct sql_server *s, const char *address,
                                           struct err *e);
uint16_t sql_server_port(const struct sql_server *s); /* 0: it does not listen */
void sql_server_start(struct sql_server *s, struct member *m);
/* Takes a connected socket, and serves it. */
void sql_server_adopt(struct sql_server *s, int fd);
/* Runs the task on a thread of its own. Its done() may be called before this call returns. */
void sql_server_run(struct sql_server *s, struct sql_task *task);

/* Whether the actor has logged in as an admin. False in a cluster without users. */
bool sql_server_is_admin(struct sql_server *s, struct actor actor);
/* Returns the per-user resource counters, for queries that run without a session. Whatever is taken
 * from them or from sql_server_show() must be released before the server closes. */
struct sql_usages *sql_server_usages(struct sql_server *s);
/* Lists a query without a session in pg_stat_activity, under a new process id. Cancelling it only
 * sets a flag in the activity. */
struct sql_activity *sql_server_show(struct sql_server *s, struct sql_activity_record *record);

/* Cancels the statement of the connection with that key. False: this node has no such connection. */
bool sql_server_cancel(struct sql_server *s, uint32_t process_id, uint32_t secret);
/* Serves a peer's request of sql/core/sql_activity_wire.h. */
void sql_server_respond(struct sql_server *s, struct bytes request, struct buf *response);

struct sql_server_stats sql_server_stats(const struct sql_server *s);

/* Accepts no more connections, and ends the others with SQLSTATE 57P01. A running statement has
 * SQL_LIMIT_DRAIN_MS to finish. */
void sql_server_drain(struct sql_server *s);
bool sql_server_has_threads(const struct sql_server *s);
/* Closes the server. If it was started, it must have no threads left. Accepts NULL. The memory is
 * freed in a later loop iteration. */
void sql_server_close(struct sql_server *s);

#endif
