/* SPDX-License-Identifier: Apache-2.0 */
/* Opens the gRPC, HTTP and SQL servers, registers the gRPC methods, and handles health, draining
 * and shutdown. */
#include "node/service/service.h"

#include <stdio.h>

#include "base/memory_pool.h"
#include "node/service/alerting.h"
#include "node/service/service_internal.h"
#include "node/sql/sql_server.h"
#include "proto/descriptors.h"
#include "tsdb/account/write_account.h"

bool service_is_ready(struct service *s, struct grpc_call *grpc)
{
    if (s->member == NULL || member_state(s->member) >= MEMBER_STOPPING) {
        grpc_call_trailer(grpc, GRPC_TRAILER_EFFECT, GRPC_EFFECT_NONE);
        grpc_call_finish(grpc, GRPC_UNAVAILABLE,
                         s->member == NULL ? "the node is starting" : "the node is stopping");
        return false;
    }
    return true;
}

/* --- startup and shutdown --- */

/* Probes name either the whole server, by an empty name, or one of its services. */
static void set_health(struct service *s, bool healthy)
{
    grpc_health_set(s->health, "", healthy);
    grpc_health_set(s->health, "tidemark.v1.Data", healthy);
    grpc_health_set(s->health, "tidemark.v1.Admin", healthy);
    grpc_health_set(s->health, "tidemark.v1.Changes", healthy);
}

struct service_route {
    struct grpc_method grpc; /* grpc.context points to this route */
    const struct service_method *method;
    struct service *service;
};

static void serve(struct grpc_call *grpc, struct bytes message, void *context)
{
    const struct service_route *route = context;
    const struct service_method *m = route->method;
    if (!m->checks_readiness && !service_is_ready(route->service, grpc)) {
        return;
    }
    service_audit_call(route->service, grpc, message);
    if (m->serve != NULL) {
        m->serve(grpc, message, route->service);
    } else {
        m->serve_variant(grpc, message, route->service, m->variant);
    }
}

/* Registers all gRPC methods. Batch methods accept larger messages, unless the operator has lowered
 * the message size limit. */
static void add_methods(struct service *s, size_t message_size_max)
{
    static const struct service_method *const lists[] = {
        service_data_methods,    service_lines_methods,   service_scan_methods,
        service_admin_methods,   service_backup_methods,  service_slots_methods,
        service_stream_methods,  service_upgrade_methods, service_acknowledge_methods,
        service_recover_methods, service_users_methods,   service_status_methods,
    };
    struct service_route *route = s->methods = mem_array(SERVICE_METHODS_MAX, sizeof *route);
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        for (const struct service_method *m = lists[i]; m->path != NULL; m++, route++) {
            CHECK(route < s->methods + SERVICE_METHODS_MAX);
            *route = (struct service_route){
                {m->path, m->kind, serve, NULL, route, 0, m->batch_advice}, m, s};
            if (m->batch_advice != NULL && message_size_max == LIMIT_MESSAGE_SIZE_MAX) {
                route->grpc.message_size_max = SERVICE_BATCH_SIZE_MAX;
            }
            grpc_server_add(s->server, &route->grpc, 1);
        }
    }
}

/* Scales a limit in proportion to the node's memory. */
size_t service_limit(const struct service *s, size_t limit)
{
    enum { FULL_MIB = MEMORY_POOL_BASE_MIB, LEAST = 16 };
    uint64_t memory = s->memory_size / LIMIT_MIB;
    if (s->memory_size == 0 || memory >= FULL_MIB) {
        return memory_pool_grown(limit);
    }
    size_t share = (size_t)(limit * memory / FULL_MIB);
    return share > limit / LEAST ? share : limit / LEAST;
}

static void take_sql(void *context, int fd)
{
    sql_server_adopt(((struct service *)context)->sql, fd);
}

enum err_code service_open(const struct service_options *options, struct service **out,
                           struct err *e)
{
    struct service *s = mem_zalloc(sizeof *s);
    s->log = options->log;
    s->io = options->io;
    s->tls = options->tls;
    s->account = write_account_open(s->log);
    s->started_us = io_monotonic_us(s->io);
    s->started_wall_us = (uint64_t)io_wall_us(s->io);
    s->start = io_entropy_u64(s->io) | 1;
    s->memory_size = memory_pool_budget() > 0 ? memory_pool_budget() : process_memory_size(s->io);
    s->put_host_metrics = options->put_host_metrics;
    s->host = options->host;
    s->core_count = options->core_count;
    scan_runner_init(&s->scans, s->io, service_limit(s, LIMIT_SCANS_SIZE_MAX));
    (void)snprintf(s->name, sizeof s->name, "%s", options->name);
    (void)snprintf(s->client_address, sizeof s->client_address, "%s", options->client_address);
    service_access_open(s, options);
    struct grpc_server_options server = {
        .loop = options->loop,
        .log = options->log,
        .address = options->address,
        .tls = options->tls,
        .message_size_max = options->message_size_max,
        .input_size_max = service_limit(s, LIMIT_REQUESTS_SIZE),
        .output_size_max = service_limit(s, LIMIT_ANSWERS_SIZE),
        .connections_max = options->connections_max,
        .guard = &s->access.guard,
        .take_sql = options->sql_address != NULL ? take_sql : NULL,
        .context = s,
    };
    enum err_code code = grpc_server_open(&server, &s->server, e);
    if (code != ERR_OK) {
        service_close(s);
        return code;
    }
    add_methods(s, options->message_size_max);
    s->health = grpc_health_open(s->server);
    set_health(s, false);
    code = grpc_reflection_open(
        s->server, bytes_of(proto_descriptor_set, proto_descriptor_set_size), &s->reflection, e);
    CHECK(code == ERR_OK); /* the descriptor set is compiled into the program */
    code = service_http_open(s, options, e);
    if (code == ERR_OK) {
        code = service_sql_open(s, options, e);
    }
    if (code == ERR_OK && options->thanos_address != NULL) {
        code = service_thanos_open(s, options, e);
    }
    if (code != ERR_OK) {
        service_close_server(s);
        service_close(s);
        return code;
    }
    s->alerting = alerting_open(s, options);
    *out = s;
    return ERR_OK;
}

void service_opening(struct service *s, const struct storage_progress *progress)
{
    CHECK(s->member == NULL);
    s->opening = progress;
}

void service_set_start_count(struct service *s, uint64_t count)
{
    s->start_count = count;
}

void service_start(struct service *s, struct member *m)
{
    CHECK(s->member == NULL);
    s->member = m;
    service_access_start(s);
    if (s->sql != NULL) {
        sql_server_start(s->sql, m);
    }
}

uint16_t service_port(const struct service *s)
{
    return grpc_server_port(s->server);
}

uint16_t service_http_port(const struct service *s)
{
    return s->http == NULL ? 0 : http_server_port(s->http);
}

uint16_t service_sql_port(const struct service *s)
{
    return s->sql == NULL ? 0 : sql_server_port(s->sql);
}

void service_pause(struct service *s, struct service_pause *p)
{
    CHECK(!s->draining);
    CHECK(!p->call->job_out);
    p->call->job_out = true;
    p->next = s->pauses;
    s->pauses = p;
}

static void end_pauses(struct service *s, uint64_t now_us)
{
    struct service_pause *next = s->pauses;
    s->pauses = NULL;
    while (next != NULL) {
        struct service_pause *p = next;
        next = p->next;
        if (p->until_us > now_us && call_is_open(p->call)) {
            p->next = s->pauses;
            s->pauses = p;
            continue;
        }
        (void)call_job_ended(p->call);
        if (!call_is_over(p->call)) {
            p->done(p->call);
        }
    }
}

void service_tick(struct service *s)
{
    end_pauses(s, io_monotonic_us(s->io));
    service_access_tick(s);
    if (s->alerting != NULL) {
        alerting_tick(s->alerting);
    }
    write_account_tick(s->account, io_monotonic_us(s->io));
    struct member_status status = service_member_status(s);
    scan_runner_tick(&s->scans, s->member);
    service_figures_tick(s, status.sickness);
    if (s->server != NULL && !s->draining) {
        set_health(s, status.healthy && !status.sickness.is_lagging);
        grpc_health_set(s->health, "tidemark.raft",
                        status.healthy && status.state == MEMBER_RUNNING);
    }
}

static void on_server_drained(void *service)
{
    struct service *s = service;
    if (--s->draining_count == 0) {
        s->drained(s->drained_context);
    }
}

void service_drain(struct service *s, unsigned grace_ms, void (*done)(void *context), void *context)
{
    s->draining = true;
    end_pauses(s, UINT64_MAX);
    grpc_health_shut_down(s->health);
    grpc_reflection_shut_down(s->reflection);
    service_end_watches(s);
    service_end_streams(s);
    scan_runner_interrupt(&s->scans);
    if (s->sql != NULL) {
        sql_server_drain(s->sql);
    }
    s->drained = done;
    s->drained_context = context;
    s->draining_count = s->thanos.server != NULL ? 2 : 1;
    grpc_server_drain(s->server, grace_ms, on_server_drained, s);
    if (s->thanos.server != NULL) {
        grpc_server_drain(s->thanos.server, grace_ms, on_server_drained, s);
    }
}

bool service_has_calls(const struct service *s)
{
    struct grpc_server_stats grpc = {0};
    struct http_server_stats http = {0};
    if (s->server != NULL) {
        grpc_server_stats(s->server, &grpc);
    }
    if (s->http != NULL) {
        http_server_stats(s->http, &http);
    }
    return grpc.calls_open > 0 || http.requests_open > 0 || http.answers_open > 0 ||
           service_has_threads(s);
}

bool service_has_threads(const struct service *s)
{
    return s->sql != NULL && sql_server_has_threads(s->sql);
}

void service_close_server(struct service *s)
{
    if (s != NULL && s->server != NULL) {
        scan_runner_close(&s->scans);
        grpc_server_close(s->server);
        s->server = NULL;
        grpc_server_close(s->thanos.server);
        s->thanos.server = NULL;
        http_server_close(s->http);
        s->http = NULL;
        end_pauses(s, UINT64_MAX);
        sql_server_close(s->sql);
        s->sql = NULL;
        alerting_close(s->alerting);
        s->alerting = NULL;
        grpc_health_close(s->health);
        grpc_reflection_close(s->reflection);
        CHECK(s->watchers == NULL); /* closing the server has ended all WatchSettings calls */
    }
}

void service_close(struct service *s)
{
    if (s == NULL) {
        return;
    }
    CHECK(s->server == NULL);
    service_access_close(s);
    series_notes_deinit(&s->intake.notes);
    mem_free(s->methods);
    mem_free(s->routes);
    mem_free(s->thanos.routes);
    buf_deinit(&s->thanos.labels);
    write_account_flush_log(s->account);
    write_account_close(s->account);
    mem_free(s);
}
