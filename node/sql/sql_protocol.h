/* SPDX-License-Identifier: Apache-2.0 */
/* The server's side of one PostgreSQL connection: it reads messages, calls a SQL session, and
 * writes the responses.
 *
 *   STARTING ──► READY ◄──► SKIPPING        after an error in an extended query, up to Sync
 *      └───────────┴───────────┴──► ENDED
 *
 * sql_protocol_run() blocks on the socket, so a client that reads slowly only slows its own
 * statement. It runs on one thread at a time. The functions under "any thread" watch and
 * interrupt it. */
#ifndef TIDEMARK_NODE_SQL_SQL_PROTOCOL_H
#define TIDEMARK_NODE_SQL_SQL_PROTOCOL_H

#include "sql/session/sql_backend.h"

struct login_throttle;
struct sql_protocol;
struct tls_context;

/* The FATAL error with which a connection ends. It must outlive the connection. */
struct sql_ending {
    const char *state;
    const char *message;
    const char *hint; /* may be NULL */
};

/* Shared by all connections of a node. */
struct sql_protocol_counters {
    atomic_uint_least64_t statements;
    atomic_uint_least64_t errors;
    atomic_bool damage_seen;  /* a statement could not read a part */
    atomic_bool has_replicas; /* member_has_others(), for the sessions' threads */
};

void sql_protocol_count_error(struct sql_protocol_counters *counters, const char *state);

struct sql_protocol_options {
    int fd;                  /* borrowed */
    struct tls_context *tls; /* borrowed; NULL: no TLS */
    struct sql_backend backend;
    struct sql_protocol_counters *counters;
    struct login_throttle *throttle; /* may be NULL */
    struct actor *actor;             /* set by the login; may be NULL */
    bool needs_users;                /* the client is refused while the cluster has no users */
    uint32_t process_id, secret;     /* the key that the client needs for a cancel request */

    void *owner;
    /* Waits until the backend can be called. Returns why it cannot, or NULL. May be NULL. */
    const struct sql_ending *(*await_node)(void *owner);
    void (*pause)(void *owner, uint64_t ms); /* required if 'throttle' is set */
    /* Decides whether a client that has logged in gets a session. Returns the refusal, or NULL to
     * admit it. */
    const struct sql_ending *(*admit)(void *owner);
    /* Charges an admitted connection to its user, which may change backend->usage and
     * backend->pool. May be NULL. */
    enum err_code (*count_user)(void *owner, struct sql_backend *backend, struct err *e);
    /* A client asks to cancel the statement of another connection. */
    void (*cancel)(void *owner, uint32_t process_id, uint32_t secret);
};

struct sql_protocol *sql_protocol_open(const struct sql_protocol_options *options);
/* Serves the connection. Returns false when it has ended and its session is closed, or true after
 * sql_protocol_yield(), to be called again. */
bool sql_protocol_run(struct sql_protocol *p);
/* For the backend, inside sql_protocol_run(): why the statement must stop, or NULL. */
const char *sql_protocol_interruption(struct sql_protocol *p);
/* Also closes the session, if sql_protocol_run() has not. */
void sql_protocol_close(struct sql_protocol *p);

/* --- any thread --- */

void sql_protocol_cancel(struct sql_protocol *p);
/* Ends the connection after the running statement, or with 'interrupt' during it. The first
 * reason counts. */
void sql_protocol_end(struct sql_protocol *p, const struct sql_ending *why, bool interrupt);
/* Makes sql_protocol_run() return before it next waits for a request. */
void sql_protocol_yield(struct sql_protocol *p);
/* Ends the connection if it has not logged in within SQL_LIMIT_CROWDED_STARTUP_MS. */
void sql_protocol_shorten_deadline(struct sql_protocol *p, uint64_t now_ms);
/* Ends the connection if the client has been silent for too long. Returns for how long the
 * present request has been running; 0: none is. */
uint64_t sql_protocol_watch(struct sql_protocol *p, uint64_t now_ms);

/* --- sql_socket.c --- */

void sql_socket_refuse(int fd, const struct sql_ending *why);
/* The address of either end of a socket; empty if unknown. */
struct sql_endpoint sql_socket_endpoint(int fd, bool of_peer);

#endif
