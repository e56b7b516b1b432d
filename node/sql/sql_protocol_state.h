/* SPDX-License-Identifier: Apache-2.0 */
/* The state shared by the files that implement sql_protocol.h.
 *
 *   sql_protocol.c   the life of a connection, and the requests
 *   sql_startup.c    the first messages
 *   sql_login.c      the password or token
 *   sql_responses.c  what a session sends, and COPY */
#ifndef TIDEMARK_NODE_SQL_SQL_PROTOCOL_STATE_H
#define TIDEMARK_NODE_SQL_SQL_PROTOCOL_STATE_H

#include <pthread.h>

#include "node/sql/sql_limits.h"
#include "node/sql/sql_protocol.h"
#include "rpc/pg_stream.h"
#include "sql/session/sql_session.h"

enum protocol_state { PROTOCOL_STARTING, PROTOCOL_READY, PROTOCOL_SKIPPING, PROTOCOL_ENDED };

struct sql_protocol {
    struct sql_protocol_options options;
    enum protocol_state state;
    struct pg_stream stream;
    size_t input_size; /* bytes of a large incoming message that are charged to the memory pool */
    const struct sql_memory_pool *full_pool; /* the memory pool that last refused a large message */
    uint64_t stalled_ms;  /* how long the client has not read during the current flush */
    bool output_closed;   /* the client is gone, or has been sent a FATAL error */
    bool login_confirmed; /* AuthenticationOk was sent */
    bool is_holding;      /* the output from 'held_offset' on may still be withdrawn (rule L9) */
    size_t held_offset;
    struct buf scratch; /* arrays that a request is decoded into */
    /* Why a callback has failed the statement. It replaces the session's error. */
    struct sql_error failure;

    /* Other threads also use the following fields. */
    pthread_mutex_t mutex; /* guards changes of 'session' */
    struct sql_session *session;
    _Atomic(const struct sql_ending *) ending;
    atomic_bool interrupted;
    atomic_bool yield;
    /* When the current request began; 0: the connection is idle. */
    atomic_uint_least64_t busy_since_ms;
    atomic_uint_least64_t deadline_ms; /* when the next message must have arrived; 0: no deadline */
    /* The error for a missed deadline; stored before deadline_ms. */
    _Atomic(const struct sql_ending *) when_late;
};

/* Reads the next message. ERR_RANGE, ERR_FULL: it was skipped, and p->failure says why. ERR_IO: the
 * connection must end. */
enum err_code sql_protocol_read(struct sql_protocol *p, struct pg_message *out);
bool sql_protocol_flush(struct sql_protocol *p);
void sql_protocol_put_ready(struct sql_protocol *p);
/* Sends a FATAL error, after which nothing is sent. */
void sql_protocol_refuse(struct sql_protocol *p, const struct sql_ending *why);

/* Reads up to the startup message. Returns the session, or NULL if the connection must end. */
struct sql_session *sql_startup_run(struct sql_protocol *p);

/* Asks for a login if the cluster has users, and sets the actor of the backend. The authenticated
 * user replaces the "user" parameter, so the array needs space for one more. 'name' stores that
 * user's name. False: the connection must end. */
bool sql_login_run(struct sql_protocol *p, struct sql_startup_parameter *parameters, size_t *count,
                   char name[LIMIT_NAME_SIZE_MAX + 1]);

/* Returns the callbacks that send a session's output to the client. They send AuthenticationOk
 * before the first message. */
struct sql_client sql_responses_client(struct sql_protocol *p);
/* Sends RowDescription or NoData. False: nothing was sent, and p->failure says why. */
bool sql_responses_describe(struct sql_protocol *p, const struct sql_shape *shape);

#endif
