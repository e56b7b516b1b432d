/* SPDX-License-Identifier: Apache-2.0 */
/* Queues SQL work that has no connection, within per-user limits, and manages its session and
 * cancellation. */
#include "node/sql/sql_task.h"

#include "base/check.h"
#include "node/sql/sql_limits.h"
#include "node/sql/sql_server.h"
#include "tsdb/access/access.h"

static const struct sql_ending cancelled = {SQLSTATE_QUERY_CANCELED,
                                            "canceling statement due to user request", NULL};

static const struct sql_ending crowded = {SQLSTATE_TOO_MANY_CONNECTIONS,
                                          "too many requests are in progress",
                                          "Retry later, or use the SQL port."};

static const struct sql_ending in_the_way = {
    SQLSTATE_TOO_MANY_CONNECTIONS, "too many requests wait for a lock or for their clients",
    "See pg_locks and pg_stat_activity, and retry later."};

enum {
    PARKED_MAX = 32,     /* for each user */
    PARK_AFTER_MS = 100, /* longer than a free lock takes */
    /* How long a blocked task that cannot be parked may keep others waiting. */
    BLOCKING_MS_MAX = 1000,
};

void sql_task_init(struct sql_task *t, const struct sql_task_options *options)
{
    *t = (struct sql_task){.options = *options};
    int rv = pthread_mutex_init(&t->mutex, NULL);
    CHECK(rv == 0);
}

static void leave_queue(struct sql_task *t)
{
    TAILQ_REMOVE(&t->queue->waiting, t, entry);
    t->queue->waiting_count--;
    t->is_waiting = false;
}

/* Counts the tasks of one user in the list. In a cluster without users, all tasks count as one
 * user's. */
static size_t count_of_user(const struct sql_task_list *list, size_t total, uint64_t user)
{
    size_t count = 0;
    const struct sql_task *t;
    if (user == 0 || total == 0) {
        return total;
    }
    TAILQ_FOREACH(t, list, entry)
    {
        count += t->options.actor.user == user ? 1 : 0;
    }
    return count;
}

static bool has_room(size_t own_count, size_t total, size_t own_max, bool is_admin)
{
    return own_count < own_max && (is_admin || total < own_max * SQL_LIMIT_HTTP_SHARES);
}

static struct sql_task *find_next(const struct sql_task_queue *q)
{
    uint64_t passed = ACTOR_NODE;
    struct sql_task *t;
    TAILQ_FOREACH(t, &q->waiting, entry)
    {
        uint64_t user = t->options.actor.user;
        if (user != passed && has_room(count_of_user(&q->running, q->running_count, user),
                                       q->running_count, SQL_LIMIT_HTTP_THREADS, t->is_of_admin)) {
            return t;
        }
        passed = user;
    }
    return NULL;
}

/* Starts the waiting tasks that fit the limits. 'is_starting' prevents recursion, because a task
 * that the server refuses finishes at once and calls this again. */
static void start_waiting(struct sql_task_queue *q)
{
    if (q->is_starting) {
        return;
    }
    q->is_starting = true;
    for (struct sql_task *t; (t = find_next(q)) != NULL;) {
        leave_queue(t);
        TAILQ_INSERT_TAIL(&q->running, t, entry);
        q->running_count++;
        sql_server_run(q->server, t);
    }
    q->is_starting = false;
}

bool sql_task_queue_is_full(const struct sql_task_queue *q, struct sql_server *server,
                            struct actor actor)
{
    return !has_room(count_of_user(&q->waiting, q->waiting_count, actor.user), q->waiting_count,
                     SQL_LIMIT_HTTP_WAITING, sql_server_is_admin(server, actor));
}

void sql_task_enqueue(struct sql_task *t, struct sql_task_queue *q, struct sql_server *server)
{
    if (q->server == NULL) {
        q->server = server;
        TAILQ_INIT(&q->waiting);
        TAILQ_INIT(&q->running);
        TAILQ_INIT(&q->parked);
    }
    if (!t->is_ingest && sql_task_queue_is_full(q, server, t->options.actor)) {
        sql_task_end(t, &crowded);
        sql_task_finish(t);
        return;
    }
    t->is_of_admin = sql_server_is_admin(server, t->options.actor);
    t->queue = q;
    t->is_waiting = true;
    TAILQ_INSERT_TAIL(&q->waiting, t, entry);
    q->waiting_count++;
    start_waiting(q);
}

void sql_task_abandon(struct sql_task *t)
{
    sql_task_cancel(t);
    if (t->is_waiting) {
        leave_queue(t);
        t->queue = NULL;
        sql_task_finish(t);
    }
}

struct actor sql_task_attach(struct sql_task *t, const struct sql_backend *backend,
                             struct sql_protocol_counters *counters)
{
    t->backend = *backend;
    t->backend.actor = t->options.actor;
    t->backend.client = t->options.client;
    t->counters = counters;
    t->start_ms = backend->monotonic_ms(backend->self);
    t->active_ms = t->start_ms;
    return t->options.actor;
}

void sql_task_refuse(struct sql_task *t, const char *state, const struct err *why)
{
    t->refusal_text = *why;
    t->refusal = (struct sql_ending){state, t->refusal_text.text, NULL};
    sql_task_end(t, &t->refusal);
    sql_task_finish(t);
}

uint64_t sql_task_running_ms(const struct sql_task *t, uint64_t now_ms)
{
    return now_ms > t->start_ms ? now_ms - t->start_ms : 0;
}

static void park(struct sql_task *t)
{
    struct sql_task_queue *q = t->queue;
    TAILQ_REMOVE(&q->running, t, entry);
    TAILQ_INSERT_TAIL(&q->parked, t, entry);
    q->running_count--;
    q->parked_count++;
    t->is_parked = true;
}

static void resume(struct sql_task *t)
{
    struct sql_task_queue *q = t->queue;
    if (t->is_parked) {
        TAILQ_REMOVE(&q->parked, t, entry);
        TAILQ_INSERT_TAIL(&q->running, t, entry);
        q->parked_count--;
        q->running_count++;
        t->is_parked = false;
    }
}

void sql_task_watch(struct sql_task *t, bool awaits_lock, bool has_spare_threads, uint64_t now_ms)
{
    struct sql_task_queue *q = t->queue;
    if (!awaits_lock && !t->awaits_client) {
        t->active_ms = now_ms;
        resume(t);
        return;
    }
    if (q == NULL || t->is_parked || now_ms < t->active_ms + PARK_AFTER_MS) {
        return;
    }
    if (has_spare_threads &&
        count_of_user(&q->parked, q->parked_count, t->options.actor.user) < PARKED_MAX) {
        park(t);
        start_waiting(q);
    } else if (q->waiting_count > 0 && now_ms >= t->active_ms + BLOCKING_MS_MAX) {
        sql_task_end(t, &in_the_way);
    }
}

void sql_task_finish(struct sql_task *t)
{
    struct sql_task_queue *q = t->queue;
    CHECK(t->session == NULL);
    pthread_mutex_destroy(&t->mutex);
    if (q != NULL) {
        resume(t);
        TAILQ_REMOVE(&q->running, t, entry);
    }
    t->options.done(t);
    if (q != NULL) {
        q->running_count--;
        start_waiting(q);
    }
}

/* --- the task's thread --- */

static void set_session(struct sql_task *t, struct sql_session *session)
{
    pthread_mutex_lock(&t->mutex);
    struct sql_session *old = t->session;
    t->session = session;
    pthread_mutex_unlock(&t->mutex);
    sql_session_close(old);
}

/* Returns the user name for the session, or "root" as a placeholder. A cluster without users
 * accepts any name. For a user dropped since the login, the session accepts the name too, and then
 * refuses the user. */
static const char *name_user(const struct access *a, struct actor actor)
{
    const struct access_user *user = a != NULL ? access_user_by_id(a, actor.user) : NULL;
    return user != NULL ? user->name : "root";
}

struct sql_session *sql_task_open_session(struct sql_task *t, const struct sql_client *client,
                                          const struct sql_startup_parameter *parameters,
                                          size_t count)
{
    CHECK(count <= SQL_TASK_PARAMETERS_MAX);
    const struct sql_backend *b = &t->backend;
    struct access *access = b->access != NULL ? b->access(b->self, NULL) : NULL;
    struct sql_startup_parameter all[SQL_TASK_PARAMETERS_MAX + 1] = {
        {"user", name_user(access, b->actor)}};
    memcpy(all + 1, parameters, count * sizeof *parameters);
    set_session(t, sql_session_open(b, client, all, count + 1));
    access_unref(access);
    /* A later sql_task_end() sees the session and interrupts it. */
    return t->ending == NULL ? t->session : NULL;
}

void sql_task_close_session(struct sql_task *t)
{
    set_session(t, NULL);
}

const char *sql_task_interruption(struct sql_task *t)
{
    const struct sql_ending *why = t->ending;
    if (why != NULL) {
        return why->message;
    }
    return t->session != NULL ? sql_session_interruption(t->session) : NULL;
}

/* --- any thread --- */

void sql_task_cancel(struct sql_task *t)
{
    sql_task_end(t, &cancelled);
}

void sql_task_end(struct sql_task *t, const struct sql_ending *why)
{
    const struct sql_ending *none = NULL;
    (void)atomic_compare_exchange_strong(&t->ending, &none, why);
    pthread_mutex_lock(&t->mutex);
    if (t->session != NULL) {
        sql_session_terminate(t->session);
    }
    pthread_mutex_unlock(&t->mutex);
}
