/* SPDX-License-Identifier: Apache-2.0 */
/* Starts a node: opens its directory, ports and member, and runs the loop (host_loop.c). */
#include "node/host/host.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/thread_name.h"
#include "base/version.h"
#include "node/disk/salvage.h"
#include "node/disk/start_count.h"
#include "node/host/host_internal.h"
#include "node/host/host_limits.h"
#include "node/host/host_password.h"
#include "node/host/host_peers.h"
#include "proto/cluster_version.h"
#include "s3/s3_credentials.h"

/* The data directory is opened on a separate thread. That may take long, and meanwhile the service
 * reports the progress to clients. */
struct opening {
    struct host *host;
    struct storage_progress progress;
    uv_async_t ended;
    enum err_code code;
    struct err err;
};

static void work_opening(void *context)
{
    thread_name_set("open");
    struct opening *o = context;
    const struct host_options *options = o->host->options;
    const struct config *c = options->config;
    struct cold_place place = {0};
    if (c->object_store[0] != '\0') {
        const struct object_stores *stores = &o->host->archive_stores.stores;
        place = (struct cold_place){stores->open(stores), c->object_store};
        place.store->patience = (struct object_patience){.retry_ms = SALVAGE_RETRY_MS};
    }
    struct storage_options storage = {
        .io = options->io,
        .log = options->log,
        .dir = c->data_dir,
        .name = c->name,
        .name_given = c->name_given,
        .segment_size = c->wal_segment_size,
        .segment_size_given = c->wal_segment_size_given,
        .recovery_mode = c->recovery_mode_given ? (int)c->recovery_mode : -1,
        .wal_level = c->wal_level_given ? &c->wal_level : NULL,
        .has_no_peers = !c->cluster,
        .upgrades_data = c->upgrade_data,
        .progress = &o->progress,
        .cold_place = &place,
    };
    o->code = storage_open(&storage, &o->host->storage, &o->err);
    object_store_close(place.store);
    /* A missing count continues from the start counter, which release 0.2.0 reports instead. */
    if (o->code == ERR_OK) {
        o->host->start_count = start_count_raise(options->io, c->data_dir,
                                                 storage_hard(o->host->storage)->start_counter);
    }
    int rv = uv_async_send(&o->ended);
    CHECK(rv == 0);
}

static void on_opened(uv_async_t *ended)
{
    uv_stop(ended->loop);
}

static void free_opening(uv_handle_t *ended)
{
    mem_free(ended->data);
}

static enum err_code open_storage(struct host *h, struct err *e)
{
    struct opening *o = mem_zalloc(sizeof *o);
    uv_thread_t thread;
    o->host = h;
    int rv = uv_async_init(&h->loop, &o->ended, on_opened);
    CHECK(rv == 0);
    h->opening = &o->progress;
    service_opening(h->service, h->opening);
    rv = uv_thread_create(&thread, work_opening, o);
    CHECK(rv == 0);
    (void)uv_run(&h->loop, UV_RUN_DEFAULT);
    rv = uv_thread_join(&thread);
    CHECK(rv == 0);
    h->opening = NULL;
    service_opening(h->service, NULL);
    enum err_code code = o->code;
    if (code != ERR_OK && e != NULL) {
        *e = o->err;
    }
    o->ended.data = o;
    uv_close((uv_handle_t *)&o->ended, free_opening);
    return code;
}

static void open_member(struct host *h, const struct member_host *ops)
{
    const struct config *c = h->options->config;
    const char *peers[LIMIT_NODES_MAX];
    for (size_t i = 0; i < c->peers.count; i++) {
        peers[i] = c->peers.items[i];
    }
    struct member_options options = {
        .host = ops,
        .log = h->options->log,
        .storage = h->storage,
        .peer_address = c->advertise_peer,
        .client_address = c->advertise_client,
        .peers = peers,
        .peer_count = c->peers.count,
        .listens_first = true,
        .may_be_dialed = host_peers_may_be_remote(c),
        .wal_level = c->wal_level,
        .is_wal_level_default = !c->wal_level_given,
        .recovery_grace_ms = c->recovery_grace_ms,
        .disk_timeout_ms = c->disk_timeout_ms,
        .cluster_version_new =
            c->test_cluster_version != 0 ? (uint32_t)c->test_cluster_version : CLUSTER_VERSION_MAX,
        .pages_all_keys = c->test_paged_keys,
        .audits_state = c->test_audit,
        .log_keep = c->test_log_keep,
        .rows_size_max = h->options->rows_size_max,
        .series_budget = h->options->series_budget,
        .archive_dir = c->archive_dir,
        .archive_stores = &h->archive_stores.stores,
        .archive_command_allowed = c->allow_archive_command,
        .users_end_links = host_peers_need_no_users(c),
        .seed = io_entropy_u64(h->options->io),
    };
    if (c->object_store[0] != '\0') {
        options.tier.url = c->object_store;
        options.tier.stores = &h->archive_stores.stores;
        options.tier.cold = host_cold_store(h->cold);
        options.tier.claim_ms = c->test_claim_seconds * 1000;
    }
    h->member = member_open(&options, uv_now(&h->loop));
}

static enum err_code open_net(struct host *h, struct err *e)
{
    const struct config *c = h->options->config;
    struct peer_net_options options = {
        .loop = &h->loop,
        .log = h->options->log,
        .listen = c->listen_peer,
        .tls = host_tls_context(h->tls),
        .seed = io_entropy_u64(h->options->io),
        .events = &host_loop_net_events,
        .context = h,
    };
    struct identity_self self = {
        .state = storage_hard(h->storage),
        .peer_address = c->advertise_peer,
        .client_address = c->advertise_client,
        .version = TIDEMARK_VERSION,
    };
    identity_hello_make(&self, 0, &options.hello);
    options.hello.notice = storage_succession(h->storage)->notice;
    return peer_net_open(&options, &h->net, e);
}

static void describe_start(void *context, struct buf *text)
{
    const struct host *h = context;
    if (h->member != NULL) {
        struct member_status s = member_status(h->member);
        buf_printf(text, "%s",
                   s.message[0] != '\0' ? s.message : "loading the checkpoint and logs");
    } else if (h->opening != NULL && h->opening->began_us != 0) {
        buf_printf(text, "checking the logs: %" PRIu64 " MiB left",
                   h->opening->bytes_left / LIMIT_MIB);
    } else {
        buf_printf(text, "opening the data directory");
    }
}

static enum err_code fail_to_listen(struct err *e, const char *whom)
{
    struct err cause = *e;
    return err_set(
        e, cause.code, "cannot accept %s: %s; %s", whom, cause.text,
        cause.code == ERR_EXISTS
            ? "stop the program that uses the port, or choose another in the --listen-* options"
            : "check the --listen-* options");
}

static enum err_code open_service(struct host *h, struct err *e)
{
    const struct config *c = h->options->config;
    struct scram_verifier admin;
    bool has_admin = false;
    if (host_password_find(c, h->options->io, h->options->log, &has_admin, &admin, e) != ERR_OK) {
        return e->code;
    }
    struct service_options options = {
        .loop = &h->loop,
        .log = h->options->log,
        .io = h->options->io,
        .address = c->listen_client,
        .tls = host_tls_context(h->tls),
        .message_size_max = c->message_size_max,
        .put_host_metrics = host_metrics_put,
        .host = h,
        .core_count = host_limits_core_count(h->options->io),
        .connections_max = host_limits_connections_max(host_limits_files_max()),
        .http_address = strcmp(c->listen_http, "off") == 0 ? NULL : c->listen_http,
        .http_may_be_taken = !c->listen_http_given,
        .http_hosts = c->own_hosts,
        .sql_address = strcmp(c->listen_sql, "off") == 0 ? NULL : c->listen_sql,
        .thanos_address = strcmp(c->listen_thanos, "off") == 0 ? NULL : c->listen_thanos,
        .thanos_database = c->thanos_database,
        .thanos_labels = c->thanos_labels,
        .external_dir = strcmp(c->external_dir, "off") == 0 ? NULL : c->external_dir,
        .buckets = c->allow_buckets[0] != '\0' ? &h->sql_stores.stores : NULL,
        .backups = &h->backup_reader.backups,
        .sql_may_be_taken = !c->listen_sql_given,
        .sql_memory_size = c->test_sql_memory,
        .sql_always_parallel = c->test_parallel,
        .spill_size_max = c->spill_size_max,
        .name = c->name,
        .client_address = c->advertise_client,
        .data_dir = c->data_dir,
        .exposed = config_is_exposed(c),
        .metrics_without_login = c->metrics_without_login,
        .without_console = c->console == CONFIG_OFF,
        .insecure = c->insecure,
        .admin_verifier = has_admin ? &admin : NULL,
        .reset_admin = c->reset_admin_password,
        .receivers = &c->receivers,
        .alert_speed = c->test_alert_speed,
    };
    h->backup_reader = sql_backup_reader_of(c->backup_dirs, options.external_dir, options.buckets);
    enum err_code code = service_open(&options, &h->service, e);
    return code == ERR_OK ? ERR_OK : fail_to_listen(e, "clients");
}

/* Sets the node name in the logger. This is safe because no other thread logs yet. */
static void name_log(const struct host *h)
{
    struct log *log = h->options->log;
    if (log != NULL) {
        (void)snprintf(log->node, sizeof log->node, "%s", storage_hard(h->storage)->name);
    }
}

static enum err_code open_lanes(struct host *h, struct err *e)
{
    const struct host_lanes_options options = {
        .loop = &h->loop,
        .storage = h->storage,
        .log = h->options->log,
        .core_count = host_limits_core_count(h->options->io),
        .finished = host_loop_take_finished,
        .context = h,
    };
    return host_lanes_open(&options, &h->lanes, e);
}

static enum err_code open_all(struct host *h, struct err *e)
{
    enum err_code code = open_service(h, e);
    if (code == ERR_OK) {
        code = open_storage(h, e);
    }
    if (code == ERR_OK) {
        name_log(h);
    }
    if (code == ERR_OK && open_net(h, e) != ERR_OK) {
        code = fail_to_listen(e, "peers");
    }
    if (code == ERR_OK) {
        code = open_lanes(h, e);
    }
    if (code != ERR_OK) {
        service_close_server(h->service);
        service_close(h->service);
        peer_net_close(h->net);
        enum err_code closed = storage_close(h->storage, false, NULL);
        CHECK(closed == ERR_OK); /* an unclean close writes nothing, so it cannot fail */
    }
    return code;
}

/* Opens the data directory and runs the member until it has stopped. */
static enum err_code run_member(struct host *h, struct err *e)
{
    const struct host_options *options = h->options;
    enum err_code code = open_all(h, e);
    if (code != ERR_OK) {
        return code;
    }
    struct member_host ops = host_loop_member_ops;
    ops.context = h;
    h->announced = false;
    h->stopped = false;
    h->drained = false;
    h->is_last_turn = false;
    h->stopping_ms = 0;
    h->dialed_count = 0;
    host_loop_open_turns(h);
    h->cold = host_cold_open(options->config, options->io, &h->archive_stores.stores);
    open_member(h, &ops);
    service_set_start_count(h->service, h->start_count);
    service_start(h->service, h->member);
    host_loop_limit_peers(h);
    if (h->asked_to_stop) {
        host_loop_begin_stop(h);
    }
    if (options->listening != NULL) {
        const struct host_ports ports = {.client = service_port(h->service),
                                         .peer = peer_net_port(h->net),
                                         .http = service_http_port(h->service),
                                         .sql = service_sql_port(h->service)};
        options->listening(options->context, &ports);
    }
    (void)uv_run(&h->loop, UV_RUN_DEFAULT);
    member_close(h->member);
    h->member = NULL;
    host_cold_close(h->cold);
    h->cold = NULL;
    code = storage_close(h->storage, h->exit_code == 0, e);
    h->storage = NULL;
    return code;
}

enum err_code host_run(const struct host_options *options, int *exit_code, struct err *e)
{
    struct host *h = mem_zalloc(sizeof *h);
    h->options = options;
    host_memory_init(&h->memory, options->io);
    struct s3_sources sources = options->s3_sources;
    sources.credentials = s3_credentials_open(&sources);
    h->archive_stores = s3_stores_of(sources, NULL);
    h->sql_stores = s3_stores_of(sources, options->config->allow_buckets);
    int rv = uv_loop_init(&h->loop);
    CHECK(rv == 0);
    host_loop_open_signals(h);
    h->notify = host_notify_open(&(struct host_notify_options){.loop = &h->loop,
                                                               .log = options->log,
                                                               .address = options->notify_socket,
                                                               .describe = describe_start,
                                                               .context = h});
    enum err_code code = host_tls_open(options->config, options->log, options->io, &h->tls, e);
    bool again = false;
    while (code == ERR_OK) {
        code = run_member(h, e);
        again = h->exit_code == MEMBER_EXIT_AGAIN;
        if (!again || h->asked_to_stop) {
            break;
        }
    }
    *exit_code = again ? 0 : h->exit_code;
    host_tls_close(h->tls);
    h->tls = NULL;
    if (host_loop_empty(h)) {
        rv = uv_loop_close(&h->loop);
        CHECK(rv == 0);
        s3_credentials_close(sources.credentials);
        mem_free(h);
    } else if (code == ERR_OK) {
        /* A DNS lookup hangs, and exit() would wait for it when libuv joins its threads. */
        _exit(*exit_code);
    } /* on an error, return so that the caller can report it */
    return code;
}
