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
    struct tls_context *tls;             /* borrowed; NULL: no TLS */
    const char *external_dir;            /* borrowed; NULL: EXPORT and IMPORT may use no files */
    const struct object_stores *buckets; /* borrowed; NULL: they may use no buckets */
    struct write_account *account;       /* borrowed; may be NULL */
    size_t connections_max;
    /* Connections are numbered from here on. A random value keeps the nodes' numbers apart. */
    uint32_t process_id_base;
    size_t memory_size_max;  /* of all statements */
    const char *data_dir;    /* spill files are in its subdirectory "spill" */
    uint64_t spill_size_max; /* of all statements; 0: they do not spill */
    bool is_always_parallel; /* for tests: small queries use several threads too */
    /* Calls done() later with an encoded tidemark.v1.ClusterStatusResponse. */
    void (*cluster_status)(void *owner, bool voters_only,
                           void (*done)(void *context, struct bytes status), void *context);
    void *owner;
    struct login_throttle *throttle; /* borrowed, as is the gate */
    struct access_gate *gate;
};

struct sql_server_stats {
    uint64_t connections, memory;                       /* now */
    uint64_t accepted, refused, statements, errors;     /* since the start */
    uint64_t locks_held, locks_awaited;                 /* now, in the cluster; 0 unless it leads */
    uint64_t lock_requests, deadlocks, leases_lost;     /* since the start */
    uint64_t spill_size;                                /* now */
    uint64_t spill_written, spill_files, spill_refused; /* since the start */
    uint64_t helper_threads;                            /* since the start */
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
/* For queries that need no session. Both results must be given up before the close. */
struct sql_usages *sql_server_usages(struct sql_server *s);
/* Shows one in pg_stat_activity under a new process id. A cancel marks the activity. */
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
/* If the server was started, it must have no threads. NULL is fine. The memory goes on a later
 * turn of the loop. */
void sql_server_close(struct sql_server *s);

#endif
