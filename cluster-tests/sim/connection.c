/* SPDX-License-Identifier: Apache-2.0 */
/* Runs production SQL sessions in the simulator. Each session has a thread that takes turns with
 * the simulator's thread like a coroutine, so runs stay deterministic. */
#include "sim/connection.h"

#include <errno.h>
#include <inttypes.h>
#include <semaphore.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/sql/sql_gateway.h"
#include "proto/table_steps.h"
#include "sql/session/sql_row_ids.h"
#include "sql/session/sql_session.h"

enum { SWEEP_MS = 50 };

/* A simulated node's SQL state. In production, node/sql/sql_server.c holds it. */
struct sql_side {
    struct node *node;
    struct sql_gateway gateway;
    struct sql_node_ops ops;
    struct sql_id_pool ids;
    struct sql_row_ids *row_ids;
    uint32_t process_id_last;
    uint64_t sweep_us;
    bool has_seen_damage;
    bool is_lost;
};

enum task { TASK_NONE, TASK_CONNECT, TASK_QUERY, TASK_DISCONNECT, TASK_EXIT };
enum wait { WAIT_NONE, WAIT_ANSWER, WAIT_TIME, WAIT_HELD };

struct connection {
    struct sql_channel channel; /* must be the first member */
    struct world *world;
    struct connection *next;
    unsigned number;
    struct sql_trial *trial;
    pthread_t thread;
    sem_t resumed;
    sem_t yielded;

    enum task task;
    enum wait wait;
    uint64_t wake_us;       /* when WAIT_TIME ends */
    uint64_t held_until_us; /* when WAIT_HELD ends */
    struct buf text;        /* the task's argument, such as the SQL text */

    struct sql_side *side; /* the connected node's SQL state; NULL: disconnected */
    struct sql_node_backend backend;
    struct sql_session *session;
    bool is_ending;
    struct connection_result result;
    size_t row_capacity;
};

/* --- switching between threads --- */

static void hand_over(sem_t *to, sem_t *back)
{
    int rv = sem_post(to);
    CHECK(rv == 0);
    while (sem_wait(back) != 0) {
        CHECK(errno == EINTR);
    }
}

static void resume(struct connection *c)
{
    hand_over(&c->resumed, &c->yielded);
}

static void block(struct connection *c, enum wait wait)
{
    c->wait = wait;
    hand_over(&c->yielded, &c->resumed);
    c->wait = WAIT_NONE;
}

/* --- the backend, on the connection's thread --- */

static bool changes_rows(const struct sql_request *r)
{
    return r->kind == SQL_REQUEST_PROPOSE &&
           (r->command.kind == COMMAND_TRANSACTION || r->command.kind == COMMAND_WRITE);
}

static void count_command(struct connection *c, const struct sql_request *r)
{
    struct shop_counts *counts = &c->world->shop_counts;
    struct table_control k;
    bool is_applied = r->reply.code == ERR_OK;
    if (changes_rows(r) && is_applied) {
        c->result.commit_index = r->result.index;
    } else if (r->command.kind == COMMAND_TRANSACTION) {
        counts->contested += strstr(r->reply.text, "the same keys") != NULL ? 1 : 0;
        counts->outdated += strstr(r->reply.text, "constraints were checked") != NULL ? 1 : 0;
    } else if (r->command.kind == COMMAND_TABLE_CONTROL && is_applied &&
               table_control_read(r->command.body, &k, NULL) == ERR_OK) {
        counts->closures += k.action == CONTROL_CLOSE ? 1 : 0;
        counts->hidden_tables += k.action == CONTROL_BEGIN_FILLING ? 1 : 0;
    }
}

static void call(void *node, struct sql_request *r)
{
    struct connection *c = node;
    if (changes_rows(r) && c->held_until_us > c->world->now_us) {
        block(c, WAIT_HELD);
    }
    if (sql_channel_submit(&c->channel, r)) {
        block(c, WAIT_ANSWER);
    }
    if (r->kind == SQL_REQUEST_PROPOSE) {
        count_command(c, r);
    }
}

static void pause_for(void *node, uint64_t ms)
{
    struct connection *c = node;
    c->wake_us = c->world->now_us + ms * WORLD_MS;
    block(c, WAIT_TIME);
}

static const char *interruption(void *owner)
{
    struct connection *c = owner;
    if (c->session == NULL) {
        return c->is_ending ? "the connection is ending" : NULL;
    }
    return sql_session_interruption(c->session);
}

/* --- the client, on the connection's thread --- */

static void set_error(struct connection *c, const char *state, const char *message)
{
    (void)snprintf(c->result.state, sizeof c->result.state, "%s", state);
    (void)snprintf(c->result.message, sizeof c->result.message, "%s", message);
}

static bool on_describe(void *self, const struct sql_shape *shape)
{
    (void)self;
    (void)shape;
    return true;
}

static bool on_rows(void *self, const struct sql_context *context, const struct sql_shape *shape,
                    const struct sql_vector *columns, size_t count)
{
    struct connection *c = self;
    struct connection_result *r = &c->result;
    (void)context;
    r->rows = mem_grow(r->rows, &c->row_capacity, r->row_count + count, sizeof *r->rows);
    for (size_t i = 0; i < count; i++) {
        struct connection_row *row = &r->rows[r->row_count++];
        for (size_t k = 0; k < CONNECTION_COLUMNS; k++) {
            bool has_value =
                k < shape->column_count &&
                (shape->columns[k].type == SQL_INT4 || shape->columns[k].type == SQL_INT8) &&
                !sql_is_null(columns[k], i);
            row->values[k] = has_value ? columns[k].values[i].integer : -1;
        }
    }
    return true;
}

static void on_complete(void *self, const char *tag)
{
    (void)self;
    (void)tag;
}

static void on_report(void *self, const struct sql_report *report)
{
    struct connection *c = self;
    if (report->is_error) {
        set_error(c, report->state, report->message);
        c->is_ending |= strcmp(report->severity, "FATAL") == 0;
        c->side->has_seen_damage |= sqlstate_is(report->state, SQLSTATE_DATA_CORRUPTED) ||
                                    sqlstate_is(report->state, SQLSTATE_IO_ERROR);
    }
}

static void on_parameter(void *self, const char *name, const char *value)
{
    (void)self;
    (void)name;
    (void)value;
}

static void open_session(struct connection *c)
{
    struct sql_backend backend = sql_node_backend_calls(&c->backend, NULL);
    backend.process_id = (int32_t)c->backend.process_id;
    backend.row_ids = c->side->row_ids;
    backend.trial = c->trial;
    const struct sql_client client = {.self = c,
                                      .describe = on_describe,
                                      .rows = on_rows,
                                      .complete = on_complete,
                                      .report = on_report,
                                      .parameter = on_parameter};
    const struct sql_startup_parameter parameters[] = {
        {"user", "client"}, {"database", "sim"}, {"statement_timeout", (const char *)c->text.data}};
    c->session = sql_session_open(&backend, &client, parameters, SQL_COUNT(parameters));
    c->is_ending |= c->session == NULL;
}

static void close_session(struct connection *c)
{
    sql_session_close(c->session);
    c->session = NULL;
    sql_channel_deinit(&c->channel);
    c->side = NULL;
}

static void *run_thread(void *argument)
{
    struct connection *c = argument;
    for (block(c, WAIT_NONE); c->task != TASK_EXIT; block(c, WAIT_NONE)) {
        if (c->task == TASK_CONNECT) {
            open_session(c);
        } else if (c->task == TASK_QUERY) {
            (void)sql_session_query(c->session, bytes_str((const char *)c->text.data));
        }
        if (c->task != TASK_DISCONNECT && c->side->is_lost && c->result.state[0] != '\0') {
            set_error(c, SQLSTATE_CONNECTION_FAILURE, "the node has crashed");
        }
        if (c->task == TASK_DISCONNECT || c->is_ending) {
            close_session(c);
        }
        c->task = TASK_NONE;
    }
    int rv = sem_post(&c->yielded);
    CHECK(rv == 0);
    return NULL;
}

/* --- a node's side --- */

static void end_connection(struct connection *c)
{
    c->is_ending = true;
    c->task = c->task == TASK_NONE ? TASK_DISCONNECT : c->task;
    if (c->session != NULL && c->task != TASK_DISCONNECT) {
        sql_session_terminate(c->session);
    }
}

static void end_connections_without_lease(void *owner)
{
    struct sql_side *side = owner;
    for (struct connection *c = side->node->world->connections; c != NULL; c = c->next) {
        uint64_t lease = c->backend.bound_lease;
        if (c->side == side && !c->is_ending && lease != 0 && lease != side->gateway.lease) {
            end_connection(c);
        }
    }
}

static struct sql_side *open_side(struct node *n)
{
    struct sql_side *side = mem_zalloc(sizeof *side);
    side->node = n;
    side->ops = sql_channel_ops;
    side->ops.call = call;
    side->ops.pause = pause_for;
    side->row_ids = sql_row_ids_open();
    int rv = pthread_mutex_init(&side->ids.mutex, NULL);
    CHECK(rv == 0);
    sql_gateway_init(&side->gateway, NULL, NULL, NULL);
    side->gateway.lease_lost = end_connections_without_lease;
    side->gateway.lease_owner = side;
    sql_gateway_start(&side->gateway, n->member);
    return side;
}

static void serve(struct sql_side *side)
{
    member_time(side->node->member, side->node->world->now_us / WORLD_MS);
    sql_gateway_serve(&side->gateway);
}

/* Does a node's periodic SQL housekeeping. It needs no timer, because the member's timer already
 * wakes the simulator. */
static void sweep(struct sql_side *side)
{
    struct world *w = side->node->world;
    side->sweep_us = w->now_us + SWEEP_MS * WORLD_MS;
    if (side->has_seen_damage) {
        side->has_seen_damage = false;
        member_damage_seen(side->node->member);
    }
    end_connections_without_lease(side);
    serve(side);
    sql_gateway_watch(&side->gateway);
    for (struct connection *c = w->connections; c != NULL; c = c->next) {
        if (c->side == side && c->channel.state == CHANNEL_ASKED) {
            c->channel.abandoned = c->channel.request->gives_up(c->channel.request->caller);
            sql_channel_sweep(&c->channel);
        }
    }
}

static uint64_t due_us(const struct connection *c)
{
    if (c->task == TASK_NONE || c->side->node->paused || c->side->node->stopped) {
        return UINT64_MAX;
    }
    switch (c->wait) {
    case WAIT_NONE:
        break;
    case WAIT_ANSWER:
        return c->channel.state == CHANNEL_IDLE ? 0 : UINT64_MAX;
    case WAIT_TIME:
        return c->wake_us;
    case WAIT_HELD:
        return c->held_until_us;
    }
    return 0;
}

bool connections_run(struct world *w)
{
    bool any = false;
    for (size_t i = 0; i < w->node_count && w->connections != NULL; i++) {
        struct node *n = &w->nodes[i];
        if (n->sql != NULL && !n->paused && !n->stopped && n->sql->sweep_us <= w->now_us) {
            sweep(n->sql);
        }
    }
    for (struct connection *c = w->connections; c != NULL; c = c->next) {
        if (due_us(c) <= w->now_us) {
            struct sql_side *side = c->side;
            resume(c);
            serve(side);
            any = true;
        }
    }
    return any;
}

uint64_t connections_next_us(const struct world *w)
{
    uint64_t at = UINT64_MAX;
    for (const struct connection *c = w->connections; c != NULL; c = c->next) {
        uint64_t due = due_us(c);
        at = due < at ? due : at;
    }
    return at;
}

void connections_node_stopping(struct node *n)
{
    if (n->sql != NULL) {
        n->sql->is_lost = true;
        sql_gateway_close(&n->sql->gateway);
    }
}

/* Ends all sessions of a stopped node. By now the member has answered all requests, and the gateway
 * rejects new ones. */
void connections_node_lost(struct node *n)
{
    struct sql_side *side = n->sql;
    if (side == NULL) {
        return;
    }
    for (struct connection *c = n->world->connections; c != NULL; c = c->next) {
        if (c->side == side) {
            end_connection(c);
        }
        while (c->side == side) {
            CHECK(c->channel.state == CHANNEL_IDLE);
            resume(c);
        }
    }
    sql_gateway_serve(&side->gateway);
    sql_gateway_deinit(&side->gateway);
    sql_row_ids_close(side->row_ids);
    pthread_mutex_destroy(&side->ids.mutex);
    mem_free(side);
    n->sql = NULL;
}

/* --- a connection --- */

struct connection *connection_open(struct world *w, struct sql_trial *trial)
{
    struct connection *c = mem_zalloc(sizeof *c);
    c->world = w;
    c->trial = trial;
    c->next = w->connections;
    c->number = c->next != NULL ? c->next->number + 1 : 0;
    w->connections = c;
    pthread_attr_t attributes;
    int rv = sem_init(&c->resumed, 0, 0);
    rv |= sem_init(&c->yielded, 0, 0);
    rv |= pthread_attr_init(&attributes);
    rv |= pthread_attr_setstacksize(&attributes, SQL_LIMIT_STACK_SIZE);
    rv |= pthread_create(&c->thread, &attributes, run_thread, c);
    rv |= pthread_attr_destroy(&attributes);
    CHECK(rv == 0);
    while (sem_wait(&c->yielded) != 0) {
        CHECK(errno == EINTR);
    }
    return c;
}

void connection_close(struct connection *c)
{
    CHECK(c->side == NULL);
    struct connection **link = &c->world->connections;
    while (*link != c) {
        link = &(*link)->next;
    }
    *link = c->next;
    c->task = TASK_EXIT;
    resume(c);
    int rv = pthread_join(c->thread, NULL);
    rv |= sem_destroy(&c->resumed);
    rv |= sem_destroy(&c->yielded);
    CHECK(rv == 0);
    buf_deinit(&c->text);
    mem_free(c->result.rows);
    mem_free(c);
}

static void begin_task(struct connection *c, enum task task, const char *text)
{
    CHECK(c->task == TASK_NONE);
    c->result = (struct connection_result){.rows = c->result.rows};
    if (c->side == NULL) {
        set_error(c, SQLSTATE_CONNECTION_FAILURE, "there is no connection");
        return;
    }
    c->task = task;
    buf_reset(&c->text);
    buf_put(&c->text, text, strlen(text) + 1);
}

void connection_connect(struct connection *c, struct node *n, const char *timeout)
{
    CHECK(c->side == NULL);
    if (node_is_serving(n)) {
        n->sql = n->sql != NULL ? n->sql : open_side(n);
        serve(n->sql);
        c->side = sql_gateway_is_ready(&n->sql->gateway) ? n->sql : NULL;
    }
    if (c->side != NULL) {
        c->is_ending = false;
        sql_channel_init(&c->channel, &c->side->gateway);
        c->backend = (struct sql_node_backend){.ops = &c->side->ops,
                                               .node = c,
                                               .io = fake_disk_io(n->disk),
                                               .ids = &c->side->ids,
                                               .interruption = interruption,
                                               .owner = c,
                                               .process_id = ++c->side->process_id_last};
    }
    begin_task(c, TASK_CONNECT, timeout);
}

void connection_send(struct connection *c, const char *text)
{
    world_say(c->world, "connection %u at %s: %s", c->number,
              c->side != NULL ? c->side->node->name : "no node", text);
    begin_task(c, TASK_QUERY, text);
}

void connection_disconnect(struct connection *c)
{
    begin_task(c, TASK_DISCONNECT, "");
}

void connection_hold_commits(struct connection *c, uint64_t until_us)
{
    c->held_until_us = until_us;
}

bool connection_is_busy(const struct connection *c)
{
    return c->task != TASK_NONE;
}

bool connection_is_held(const struct connection *c)
{
    return c->wait == WAIT_HELD;
}

bool connection_is_connected(const struct connection *c)
{
    return c->side != NULL;
}

const struct connection_result *connection_result(const struct connection *c)
{
    return &c->result;
}
