/* SPDX-License-Identifier: Apache-2.0 */
/* Work that needs a SQL session and has no connection, such as a request over HTTP.
 *
 *   init ──► queue ──► attach ──► run() ──► finish ──► done()
 *              └──────► end ──────────────────▲
 *
 * sql_server_run() makes the calls from attach to finish, and gives run() a thread. The session has
 * the rights, limits and audit log of any other. The owner embeds the task in its own struct. */
#ifndef TIDEMARK_NODE_SQL_SQL_TASK_H
#define TIDEMARK_NODE_SQL_SQL_TASK_H

#include <pthread.h>
#include <sys/queue.h>

#include "node/sql/sql_protocol.h"
#include "sql/session/sql_session.h"

struct sql_server;
struct sql_task;

/* Runs up to SQL_LIMIT_HTTP_THREADS tasks of each user at once, oldest first. Only the tasks of
 * admins go beyond SQL_LIMIT_HTTP_SHARES times as many. A task that waits for a lock or for its
 * client is parked: it keeps its thread and leaves its place to the next. A zeroed queue is ready
 * for use. */
struct sql_task_queue {
    struct sql_server *server;
    TAILQ_HEAD(sql_task_list, sql_task) waiting, running, parked;
    size_t waiting_count, running_count, parked_count;
    bool is_starting; /* waiting tasks are being started */
};

struct sql_task_options {
    struct actor actor;
    struct sql_endpoint client;
    void (*run)(struct sql_task *t); /* on the task's thread */
    /* Called once, on the loop, and may free the task. If run() was not called, 'ending' says why. */
    void (*done)(struct sql_task *t);
};

struct sql_task {
    struct sql_task_options options;
    struct sql_backend backend;
    struct sql_protocol_counters *counters;
    _Atomic(const struct sql_ending *) ending; /* why the task was terminated; NULL: it was not */
    /* The task stores ingested rows. It is exempt from the user's limits, and is queued however
     * long the queue is. Set this after sql_task_init(). */
    bool is_ingest;
    atomic_bool awaits_client; /* run() sets it while the client reads nothing */
    bool is_of_admin; /* it may exceed the node's limit of connections; a queue sets this */

    /* The following fields are private. */
    TAILQ_ENTRY(sql_task) entry;
    struct sql_task_queue *queue;
    bool is_waiting;
    bool is_parked;
    uint64_t active_ms; /* when the task was last seen not to be blocked */
    struct sql_ending refusal;
    struct err refusal_text;
    uint64_t start_ms;
    pthread_mutex_t mutex; /* guards changes of 'session' */
    struct sql_session *session;
};

/* --- on the event loop --- */

void sql_task_init(struct sql_task *t, const struct sql_task_options *options);
/* Whether sql_task_enqueue() would refuse another task of this user with SQLSTATE 53300. */
bool sql_task_queue_is_full(const struct sql_task_queue *q, struct sql_server *server,
                            struct actor actor);
/* sql_task_enqueue() and sql_task_abandon() may call done() before they return. */
void sql_task_enqueue(struct sql_task *t, struct sql_task_queue *q, struct sql_server *server);
void sql_task_abandon(struct sql_task *t);

/* Called by the server before the task runs. Copies 'backend', and returns the task's user. */
struct actor sql_task_attach(struct sql_task *t, const struct sql_backend *backend,
                             struct sql_protocol_counters *counters);
/* Ends a task that has no thread, and finishes it. The message is copied. */
void sql_task_refuse(struct sql_task *t, const char *state, const struct err *why);
uint64_t sql_task_running_ms(const struct sql_task *t, uint64_t now_ms);
/* Parks or resumes a task that has a thread, and may start others. Call it several times a second.
 * 'has_spare_threads' says whether the server can afford another parked task. */
void sql_task_watch(struct sql_task *t, bool awaits_lock, bool has_spare_threads, uint64_t now_ms);
/* The task must have run, or have been ended. Calls done(). */
void sql_task_finish(struct sql_task *t);

/* --- the task's thread --- */

enum { SQL_TASK_PARAMETERS_MAX = 8 };

/* Opens a session as the task's user. Returns NULL if an error was reported to 'client', or the
 * task was terminated. */
struct sql_session *sql_task_open_session(struct sql_task *t, const struct sql_client *client,
                                          const struct sql_startup_parameter *parameters,
                                          size_t count);
/* Call it even if opening the session has failed. */
void sql_task_close_session(struct sql_task *t);
/* For the backend: why the statement must stop, or NULL. */
const char *sql_task_interruption(struct sql_task *t);

/* --- any thread, until sql_task_finish() --- */

void sql_task_cancel(struct sql_task *t);
/* Stops the task with this error. The first reason counts. */
void sql_task_end(struct sql_task *t, const struct sql_ending *why);

#endif
