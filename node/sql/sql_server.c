/* SPDX-License-Identifier: Apache-2.0 */
/* Accepts SQL connections and tasks within the limits, gives each a thread, and routes cancel
 * requests. */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): gettid() */
#include "node/sql/sql_server.h"

#include <unistd.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/member/commit/member_disk_space.h"
#include "node/member/locks/member_locks.h"
#include "node/sql/sql_connections.h"
#include "rpc/net_address.h"
#include "rpc/pg_message.h"
#include "sql/access/sql_usage.h"
#include "sql/core/sql_activity_wire.h"
#include "sql/session/sql_row_ids.h"
#include "tsdb/access/access_limits.h"
#include "tsdb/cold/cold_wait.h"

enum {
    SWEEP_MS = 50,
    SPARE_SHARE = 8,
    /* How long a connection waits for a starting node, for clients that start together with it. */
    STARTING_WAIT_MS = 1000,
};

const struct sql_ending sql_shutting_down = {
    SQLSTATE_ADMIN_SHUTDOWN, "terminating connection because the node is shutting down",
    "Connect to another node."};
static const struct sql_ending starting_up = {SQLSTATE_CANNOT_CONNECT_NOW,
                                              "the database system is starting up", NULL};
static const struct sql_ending too_many = {
    SQLSTATE_TOO_MANY_CONNECTIONS, "too many connections: this node has reached its limit",
    "Close idle connections, use a connection pool, or connect to another node."};
static const struct sql_ending no_thread = {
    SQLSTATE_INSUFFICIENT_RESOURCES, "the node cannot start a thread for this connection",
    "Close idle connections, or raise the node's limits on processes and address space."};
static const struct sql_ending terminated = {
    SQLSTATE_ADMIN_SHUTDOWN, "terminating connection due to administrator command", NULL};

uint64_t sql_server_now_ms(const struct sql_server *s)
{
    return io_monotonic_us(s->options.io) / 1000;
}

void sql_connection_end(struct connection *c, const struct sql_ending *why, bool interrupt)
{
    if (c->protocol != NULL) {
        sql_protocol_end(c->protocol, why, interrupt);
    } else if (interrupt) {
        sql_task_end(c->task, why);
    }
}

static bool is_admin(const struct access *a, struct actor actor)
{
    return a != NULL && access_has_users(a) && access_is_admin(a, actor);
}

static enum err_code count_user(void *owner, struct sql_backend *backend, struct err *e)
{
    struct connection *c = owner;
    struct access *a = sql_channel_ops.access(&c->channel, NULL);
    enum err_code code = sql_usage_connect(c->server->usages, a, backend->actor, &c->usage, e);
    access_unref(a);
    c->server->refused_count += code != ERR_OK ? 1 : 0;
    backend->usage = c->usage;
    backend->pool = c->usage != NULL ? &c->usage->memory : backend->pool;
    return code;
}

/* --- on the thread of a connection --- */

static void pause_ms(void *owner, uint64_t ms)
{
    sql_channel_ops.pause(&((struct connection *)owner)->channel, ms);
}

static const struct sql_ending *await_node(void *owner)
{
    struct connection *c = owner;
    struct sql_server *s = c->server;
    for (uint64_t end_ms = sql_server_now_ms(s) + STARTING_WAIT_MS;
         !sql_gateway_is_ready(&s->gateway);) {
        if (sql_server_now_ms(s) >= end_ms || sql_protocol_interruption(c->protocol) != NULL) {
            return &starting_up;
        }
        pause_ms(c, SWEEP_MS);
    }
    return NULL;
}

static const struct sql_ending *admit(void *owner)
{
    struct connection *c = owner;
    struct sql_server *s = c->server;
    struct access *a = sql_channel_ops.access(&c->channel, NULL);
    size_t reserve = is_admin(a, c->backend.actor) ? SQL_LIMIT_ADMIN_CONNECTIONS : 0;
    access_unref(a);
    if (atomic_fetch_add(&s->admitted_count, 1) >= s->options.connections_max + reserve) {
        s->admitted_count--;
        s->refused_count++;
        return &too_many;
    }
    c->admitted = true;
    return NULL;
}

bool sql_server_cancel(struct sql_server *s, uint32_t process_id, uint32_t secret)
{
    bool found = false;
    struct connection *c;
    pthread_mutex_lock(&s->mutex);
    LIST_FOREACH(c, &s->connections, entry)
    {
        if (c->protocol != NULL && c->process_id == process_id && c->secret == secret) {
            sql_protocol_cancel(c->protocol);
            found = true;
        }
    }
    pthread_mutex_unlock(&s->mutex);
    return found;
}

/* Handles a cancel request, and forwards it if needed, since a load balancer may send it to any
 * node. The client waits for this connection to close before its next statement, so it stays open
 * until the request is delivered. */
static void cancel(void *owner, uint32_t process_id, uint32_t secret)
{
    struct connection *c = owner;
    if (!sql_server_cancel(c->server, process_id, secret) &&
        sql_gateway_is_ready(&c->server->gateway)) {
        sql_node_backend_forward_cancel(&c->backend, process_id, secret);
    }
}

static bool signal_connection(void *owner, int32_t process_id, bool terminate)
{
    struct sql_server *s = owner;
    struct connection *c;
    pthread_mutex_lock(&s->mutex);
    for (c = LIST_FIRST(&s->connections); c != NULL && c->process_id != (uint32_t)process_id;) {
        c = LIST_NEXT(c, entry);
    }
    if (c != NULL) {
        if (terminate) {
            sql_connection_end(c, &terminated, true);
        } else if (c->task != NULL) {
            sql_task_cancel(c->task);
        } else {
            sql_protocol_cancel(c->protocol);
        }
    }
    pthread_mutex_unlock(&s->mutex);
    return c != NULL || sql_activities_mark(s->activities, process_id);
}

static void offer_core(void *backend)
{
    static _Thread_local struct sql_yield yield;
    struct connection *c = ((struct sql_node_backend *)backend)->owner;
    uint64_t task = (uint64_t)c->process_id << 32 | c->channel.request_count;
    (void)sql_yield_if_due(&yield, &c->server->writes, task, c->server->options.io);
}

static const char *interruption(void *owner)
{
    struct connection *c = owner;
    return c->task != NULL ? sql_task_interruption(c->task)
                           : sql_protocol_interruption(c->protocol);
}

static void serve_connection(void *argument)
{
    struct connection *c = argument;
    struct sql_server *s = c->server;
    struct damage_watch watch = {.has_replicas = &s->counters.has_replicas,
                                 .wants_repair = &s->counters.damage_seen};
    (void)damage_watch_set(&watch);
    c->thread_id = gettid();
    if (c->task != NULL) {
        c->task->options.run(c->task);
    } else {
        c->continues = sql_protocol_run(c->protocol);
    }
    c->thread_id = 0;
    (void)damage_watch_set(NULL);
    pthread_mutex_lock(&s->mutex);
    c->next = s->returned;
    s->returned = c;
    pthread_mutex_unlock(&s->mutex);
    net_wake_send(&s->wake);
}

/* --- connections --- */

static void remove_connection(struct connection *c)
{
    struct sql_server *s = c->server;
    pthread_mutex_lock(&s->mutex);
    LIST_REMOVE(c, entry);
    pthread_mutex_unlock(&s->mutex);
    s->connection_count--;
    s->admitted_count -= c->admitted ? 1 : 0;
    struct sql_task *task = c->task;
    if (task == NULL) {
        sql_protocol_close(c->protocol);
        (void)close(c->fd);
    }
    sql_usage_disconnect(c->usage);
    sql_channel_deinit(&c->channel);
    mem_free(c);
    if (task != NULL) {
        sql_task_finish(task);
    }
}

static void start_thread(struct connection *c)
{
    const struct member *m = c->server->gateway.member;
    c->server->counters.has_replicas = m != NULL && member_has_others(m);
    c->demoted = false;
    c->thread = sql_threads_run(&c->server->threads, c);
    if (c->thread == NULL) {
        c->server->refused_count++;
        if (c->task != NULL) {
            sql_task_end(c->task, &no_thread);
        } else {
            sql_socket_refuse(c->fd, &no_thread);
        }
        remove_connection(c);
    }
}

static void on_wake(void *owner)
{
    struct sql_server *s = owner;
    pthread_mutex_lock(&s->mutex);
    struct connection *first = s->returned;
    s->returned = NULL;
    pthread_mutex_unlock(&s->mutex);
    for (struct connection *c = first, *next; c != NULL; c = next) {
        next = c->next;
        if (c->demoted) { /* do not reuse a demoted thread, because it cannot regain its priority */
            sql_thread_join(c->thread);
        } else {
            sql_threads_keep(&s->threads, c->thread);
        }
        (c->continues ? start_thread : remove_connection)(c);
    }
    sql_gateway_serve(&s->gateway);
    sql_writes_note(&s->writes, s->gateway.published_index, sql_server_now_ms(s));
}

static uint32_t new_process_id(struct sql_server *s)
{
    return (uint32_t)((s->options.process_id_base + s->process_count++) % INT32_MAX) + 1;
}

static struct connection *new_connection(struct sql_server *s, int fd)
{
    struct connection *c = mem_zalloc(sizeof *c);
    c->server = s;
    c->fd = fd;
    c->process_id = new_process_id(s);
    s->accepted_count++;
    c->secret = (uint32_t)io_entropy_u64(s->options.io);
    sql_channel_init(&c->channel, &s->gateway);
    c->backend = (struct sql_node_backend){
        .ops = &sql_channel_ops,
        .node = &c->channel,
        .io = s->options.io,
        .ids = &s->ids,
        .receivers = s->options.receivers,
        .data_dir = s->options.data_dir,
        .interruption = interruption,
        .owner = c,
        .process_id = c->process_id,
    };
    return c;
}

static struct sql_backend backend_of(struct connection *c)
{
    struct sql_server *s = c->server;
    struct sql_backend backend = sql_node_backend_calls(&c->backend, &s->memory);
    backend.log = s->options.log;
    backend.offer_core = offer_core;
    backend.helpers = &s->helpers.helpers;
    backend.spill = s->spill.size_max > 0 ? &s->spill : NULL;
    backend.spill_held = &c->spill_held;
    backend.external_dir = s->options.external_dir;
    backend.buckets = s->options.buckets;
    backend.backups = s->options.backups;
    backend.process_id = (int32_t)c->process_id;
    backend.connections_max = s->options.connections_max;
    backend.activities = s->activities;
    backend.row_ids = s->row_ids;
    backend.account = s->options.account;
    return backend;
}

static void open_protocol(struct connection *c)
{
    struct sql_server *s = c->server;
    struct sql_protocol_options options = {
        .fd = c->fd,
        .tls = s->options.tls,
        .backend = backend_of(c),
        .counters = &s->counters,
        .process_id = c->process_id,
        .secret = c->secret,
        .owner = c,
        .throttle = s->options.throttle,
        .actor = &c->backend.actor,
        .await_node = await_node,
        .pause = pause_ms,
        .admit = admit,
        .count_user = count_user,
        .cancel = cancel,
    };
    options.backend.client = sql_socket_endpoint(c->fd, true);
    options.backend.server = sql_socket_endpoint(c->fd, false);
    options.needs_users =
        !s->options.insecure && !net_address_host_is_loopback(options.backend.client.address);
    c->protocol = sql_protocol_open(&options);
}

/* Why the server takes no further connection, or NULL. */
static const struct sql_ending *judge_newcomer(struct sql_server *s, const struct sql_task *task)
{
    /* Accept a few connections beyond the limit, so that they can deliver a cancel request or get a
     * proper error. */
    size_t spare = (s->options.connections_max / SPARE_SHARE) + 1;
    if (task != NULL && task->options.actor.user != 0) {
        spare /= 2; /* leave the other half for an admin's login */
    }
    if ((task == NULL || !task->is_of_admin) &&
        s->connection_count >= s->options.connections_max + spare) {
        s->refused_count++;
        return &too_many;
    }
    return s->drain_ms != 0 ? &sql_shutting_down : NULL;
}

static void add_connection(struct connection *c)
{
    struct sql_server *s = c->server;
    pthread_mutex_lock(&s->mutex);
    LIST_INSERT_HEAD(&s->connections, c, entry);
    pthread_mutex_unlock(&s->mutex);
    s->connection_count++;
    sql_gateway_watch(&s->gateway);
    if (s->gateway.member != NULL) {
        s->spill.reserve = member_disk_space_reserve(s->gateway.member);
    }
    if (!net_timer_is_active(&s->sweep_timer)) {
        net_timer_start(&s->sweep_timer, SWEEP_MS, SWEEP_MS);
    }
    start_thread(c);
}

void sql_server_adopt(struct sql_server *s, int fd)
{
    const struct sql_ending *refusal = judge_newcomer(s, NULL);
    if (refusal != NULL) {
        sql_socket_refuse(fd, refusal);
        (void)close(fd);
        return;
    }
    struct connection *c = new_connection(s, fd);
    open_protocol(c);
    sql_gateway_serve(&s->gateway);
    add_connection(c);
}

void sql_server_run(struct sql_server *s, struct sql_task *task)
{
    const struct sql_ending *refusal = judge_newcomer(s, task);
    if (refusal == NULL) {
        sql_gateway_serve(&s->gateway);
        refusal = sql_gateway_is_ready(&s->gateway) ? NULL : &starting_up;
    }
    if (refusal != NULL) {
        sql_task_end(task, refusal);
        sql_task_finish(task);
        return;
    }
    struct err e; /* the login may have been turned off while the task waited */
    if (access_check_login(s->gateway.access, task->options.actor, io_wall_us(s->options.io), &e) !=
        ERR_OK) {
        sql_task_refuse(task, SQLSTATE_INVALID_AUTHORIZATION_SPECIFICATION, &e);
        return;
    }
    struct connection *c = new_connection(s, -1);
    struct sql_backend backend = backend_of(c);
    c->task = task;
    c->backend.actor = sql_task_attach(task, &backend, &s->counters);
    if (task->is_ingest || count_user(c, &task->backend, &e) == ERR_OK) {
        add_connection(c);
        return;
    }
    sql_channel_deinit(&c->channel);
    mem_free(c);
    sql_task_refuse(task, SQLSTATE_TOO_MANY_CONNECTIONS, &e);
}

bool sql_server_is_admin(struct sql_server *s, struct actor actor)
{
    if (actor.user == 0) {
        return false;
    }
    sql_gateway_serve(&s->gateway);
    return is_admin(s->gateway.access, actor);
}

struct sql_usages *sql_server_usages(struct sql_server *s)
{
    return s->usages;
}

struct sql_activity *sql_server_show(struct sql_server *s, struct sql_activity_record *record)
{
    record->process_id = (int32_t)new_process_id(s);
    return sql_activity_open(s->activities, record);
}

static void on_incoming(struct net_listener *l, int status)
{
    int fd = status < 0 ? -1 : net_listener_take(l);
    if (fd >= 0) {
        sql_server_adopt(l->owner, fd);
    }
}

/* --- the server --- */

static void on_closed(void *owner)
{
    struct sql_server *s = owner;
    pthread_mutex_destroy(&s->mutex);
    pthread_mutex_destroy(&s->ids.mutex);
    sql_activities_close(s->activities);
    sql_usages_close(s->usages);
    sql_row_ids_close(s->row_ids);
    sql_spare_blocks_close(s->memory.spares);
    mem_free(s);
}

struct sql_server *sql_server_open(const struct sql_server_options *options)
{
    struct sql_server *s = mem_zalloc(sizeof *s);
    s->options = *options;
    s->threads.work = serve_connection;
    s->memory.spares = sql_spare_blocks_open();
    s->memory.limit = options->memory_size_max;
    s->spill.io = options->io;
    if (options->spill_size_max > 0 &&
        io_join(s->spill.dir, options->data_dir, "spill", NULL) == ERR_OK) {
        s->spill.size_max = options->spill_size_max;
    }
    if (options->is_always_parallel) {
        sql_helper_threads_init_eager(&s->helpers);
    } else {
        sql_helper_threads_init(&s->helpers, options->core_count > 0 ? options->core_count - 1 : 0);
    }
    int rv = pthread_mutex_init(&s->mutex, NULL);
    rv |= pthread_mutex_init(&s->ids.mutex, NULL);
    CHECK(rv == 0);
    LIST_INIT(&s->connections);
    s->usages = sql_usages_open(&s->memory);
    s->row_ids = sql_row_ids_open();
    s->activities = sql_activities_open(io_wall_us(options->io) * 1000, signal_connection, s);
    net_loop_init(&s->loop, options->loop, on_closed, s);
    net_wake_init(&s->wake, &s->loop, on_wake, s);
    net_timer_init(&s->sweep_timer, &s->loop, sql_server_sweep, s);
    sql_gateway_init(&s->gateway, &s->wake, options->cluster_status, options->owner);
    s->gateway.gate = options->gate;
    s->gateway.lease_lost = sql_server_end_lock_holders;
    s->gateway.lease_owner = s;
    return s;
}

enum err_code sql_server_listen(struct sql_server *s, const char *address, struct err *e)
{
    CHECK(s->port == 0);
    int fd = -1;
    enum err_code code = net_listener_bind(s->options.loop, address, &fd, &s->port, e);
    if (code == ERR_OK) {
        net_listener_open(&s->listener, &s->loop, fd, s->port, on_incoming, s);
    }
    return code;
}

uint16_t sql_server_port(const struct sql_server *s)
{
    return s->port;
}

void sql_server_start(struct sql_server *s, struct member *m)
{
    sql_gateway_start(&s->gateway, m);
    if (s->spill.size_max > 0) {
        sql_spill_space_clean(&s->spill);
    }
}

void sql_server_respond(struct sql_server *s, struct bytes request, struct buf *response)
{
    sql_activity_respond(s->activities, request, response);
}

struct sql_server_stats sql_server_stats(const struct sql_server *s)
{
    struct member_lock_stats locks = {0};
    if (s->gateway.member != NULL) {
        locks = member_lock_stats(s->gateway.member);
    }
    return (struct sql_server_stats){
        .locks_held = locks.table.held_count,
        .locks_awaited = locks.table.waiting_count,
        .lock_requests = locks.client.requests,
        .deadlocks = locks.client.deadlocks,
        .leases_lost = locks.client.leases_lost,
        .connections = s->connection_count,
        .memory = s->memory.used,
        .spill_size = s->spill.used,
        .spill_written = s->spill.written,
        .spill_files = s->spill.file_count,
        .spill_refused = s->spill.refused,
        .helper_threads = s->helpers.asked_count,
        .accepted = s->accepted_count,
        .refused = s->refused_count,
        .statements = s->counters.statements,
        .errors = s->counters.errors,
    };
}

static void end_connections(struct sql_server *s, bool interrupt)
{
    struct connection *c;
    LIST_FOREACH(c, &s->connections, entry)
    {
        sql_connection_end(c, &sql_shutting_down, interrupt);
    }
}

void sql_server_drain(struct sql_server *s)
{
    if (s->drain_ms != 0) {
        return;
    }
    s->drain_ms = sql_server_now_ms(s) + 1;
    if (s->port != 0) {
        net_listener_close(&s->listener);
    }
    end_connections(s, false);
}

bool sql_server_has_threads(const struct sql_server *s)
{
    return s->connection_count > 0;
}

void sql_server_close(struct sql_server *s)
{
    if (s == NULL) {
        return;
    }
    CHECK(s->gateway.member == NULL || s->connection_count == 0);
    sql_server_drain(s);
    sql_gateway_close(&s->gateway);
    end_connections(s, true);
    for (struct connection *c = LIST_FIRST(&s->connections), *next; c != NULL; c = next) {
        next = LIST_NEXT(c, entry);
        sql_thread_join(c->thread);
        remove_connection(c);
    }
    sql_threads_deinit(&s->threads);
    sql_helper_threads_deinit(&s->helpers);
    sql_gateway_deinit(&s->gateway);
    net_wake_close(&s->wake);
    net_timer_close(&s->sweep_timer, NULL);
    net_loop_close(&s->loop);
}
