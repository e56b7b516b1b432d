/* SPDX-License-Identifier: Apache-2.0 */
/* Starts the SQL server, and connects it to the other services, such as the cluster status. */
#include <stdio.h>

#include "node/member/kept/member_kept.h"
#include "node/service/alerting.h"
#include "node/service/service_internal.h"
#include "node/sql/sql_limits.h"
#include "node/sql/sql_server.h"
#include "rpc/net_address.h"
#include "rpc/tls_session.h"
#include "sql/core/sql_activity_wire.h"
#include "sql/session/memory_defaults.h"
#include "tsdb/account/write_account.h"

static void cluster_status(void *service, bool voters_only,
                           void (*done)(void *context, struct bytes status), void *context)
{
    service_cluster_status(service, voters_only, done, context);
}

/* A wildcard address is shown with the host that the node advertises to gRPC clients. */
void service_name_address(const struct service *s, const char *listen, uint16_t port,
                          char dst[SERVICE_ADDRESS_SIZE])
{
    bool wildcard = strncmp(listen, "0.0.0.0:", 8) == 0 || strncmp(listen, "[::]:", 5) == 0;
    const char *host = wildcard ? s->client_address : listen;
    const char *colon = strrchr(host, ':');
    CHECK(colon != NULL);
    (void)snprintf(dst, SERVICE_ADDRESS_SIZE, "%.*s:%u", (int)(colon - host), host, port);
}

static size_t shrunk_limit(const struct service *s, size_t limit)
{
    size_t scaled = service_limit(s, limit);
    return scaled < limit ? scaled : limit;
}

/* Returns the limit on SQL connections. Under 'ulimit -v', their thread stacks must leave most of
 * the address space to allocations. */
static size_t connections_max(const struct service *s, size_t listener_max)
{
    enum { STACKS_SHARE = 8 };
    size_t count = shrunk_limit(s, SQL_LIMIT_CONNECTIONS);
    count = listener_max != 0 && listener_max < count ? listener_max : count;
    uint64_t fitting = process_address_space_size(s->io) / STACKS_SHARE / SQL_LIMIT_STACK_SIZE;
    return fitting != 0 && fitting < count ? (size_t)fitting : count;
}

enum err_code service_sql_open(struct service *s, const struct service_options *options,
                               struct err *e)
{
    s->sql = sql_server_open(&(struct sql_server_options){
        .loop = options->loop,
        .log = s->log,
        .io = s->io,
        .tls = options->tls,
        .external_dir = options->external_dir,
        .buckets = options->buckets,
        .backups = options->backups,
        .receivers = options->receivers,
        .connections_max = connections_max(s, options->connections_max),
        .core_count = options->core_count,
        .process_id_base = (uint32_t)(io_entropy_u64(s->io) % INT32_MAX),
        .memory_size_max = options->sql_memory_size != 0 ? options->sql_memory_size
                                                         : shrunk_limit(s, SQL_LIMIT_TOTAL_MEMORY) +
                                                               sql_memory_total_growth(),
        .data_dir = options->data_dir,
        .spill_size_max = options->spill_size_max,
        .is_always_parallel = options->sql_always_parallel,
        .cluster_status = cluster_status,
        .owner = s,
        .account = s->account,
        .throttle = s->access.throttle,
        .gate = &s->access.gate,
        .insecure = options->insecure,
    });
    if (options->sql_address == NULL) {
        return ERR_OK;
    }
    enum err_code code = sql_server_listen(s->sql, options->sql_address, e);
    if (code == ERR_OK) {
        service_name_address(s, options->sql_address, sql_server_port(s->sql), s->sql_address);
        return ERR_OK;
    }
    if (code == ERR_EXISTS && options->sql_may_be_taken) {
        log_warn(s->log, "node", "sql-off",
                 "reason=\"%s\" remedy=\"give --listen-sql another address, or off\"", e->text);
        return ERR_OK;
    }
    return err_wrap(e, "sql");
}

struct sql_endpoint service_sql_client(const char *peer)
{
    struct sql_endpoint client = {0};
    struct net_address address;
    if (net_address_parse(peer, &address, NULL) == ERR_OK) {
        (void)snprintf(client.address, sizeof client.address, "%.*s",
                       (int)sizeof client.address - 1, address.host);
        client.port = address.port;
    }
    return client;
}

struct sql_endpoint service_http_client(const struct http_request *r)
{
    struct sql_endpoint client = service_sql_client(http_request_peer(r));
    const struct tls_session *tls = http_request_tls(r);
    if (tls != NULL) {
        client.tls_bits = tls_session_describe(tls, &client.tls_version, &client.tls_cipher);
    }
    return client;
}

bool service_cancel_statement(struct service *s, uint32_t process_id, uint32_t secret)
{
    return s->sql != NULL && sql_server_cancel(s->sql, process_id, secret);
}

void service_sessions_asked(struct service *s, struct bytes request, struct buf *response)
{
    if (request.size > 0 && request.data[0] == SQL_ACTIVITY_WRITE_ACCOUNT) {
        buf_put_u8(response, SQL_ACTIVITY_WRITE_ACCOUNT);
        write_account_encode(s->account, response);
    } else if (request.size > 0 && request.data[0] == SQL_ACTIVITY_ALERTS) {
        alerting_respond(s->alerting, request, response);
    } else if (request.size > 0 && request.data[0] == SQL_ACTIVITY_KEPT) {
        kept_list_encode(member_kept_list(s->member), member_status(s->member).cluster_version,
                         response);
    } else if (s->sql != NULL) {
        sql_server_respond(s->sql, request, response);
    }
}
