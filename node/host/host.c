/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the member to the libuv loop: timers, signals, peer links and the
 * client services. */
#include "node/host/host.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/scram.h"
#include "base/version.h"
#include "bucket/s3_store.h"
#include "io/secret_file.h"
#include "node/disk/start_count.h"
#include "node/disk/storage.h"
#include "node/host/host_cold.h"
#include "node/host/host_lanes.h"
#include "node/host/host_notify.h"
#include "node/host/host_tls.h"
#include "node/member/commit/member_disk_space.h"
#include "node/member/member.h"
#include "node/service/service.h"
#include "proto/cluster_version.h"
#include "rpc/grpc_server.h"
#include "rpc/peer_net.h"

enum {
    HUNG_DISK_GRACE_MS = 3000,
    LONG_JOB_GRACE_MS = 15000,
    HUNG_DISK_LOOK_MS = 100,
    LOOKUP_GRACE_MS = 1000,
    GIVE_BACK_MS = 30000
};

struct host {
    const struct host_options *options;
    uv_loop_t loop;
    uv_prepare_t prepare;
    uv_timer_t timer;
    uv_signal_t term, interrupt, hang_up;
    struct host_tls *tls; /* NULL: no TLS */
    bool asked_to_stop;   /* by a signal */
    struct storage *storage;
    uint64_t start_count;                   /* of the directory */
    const struct storage_progress *opening; /* while the directory is opened */
    struct host_notify *notify;
    struct host_lanes *lanes;
    struct host_cold *cold; /* NULL: no object store */
    struct member *member;
    struct peer_net *net;
    struct service *service;
    struct s3_stores archive_stores;
    struct s3_stores sql_stores;
    size_t jobs_out;      /* of the member and of the services */
    struct job give_back; /* of memory, now and then */
    bool give_back_out;
    uint64_t give_back_ms;
    bool stopped;         /* the member has said so */
    bool drained;         /* the gRPC server has ended its calls */
    uint64_t stopping_ms; /* since when only jobs are waited for; 0: they are not */
    int exit_code;
    char dialed[2 * LIMIT_NODES_MAX][LIMIT_ADDRESS_SIZE_MAX + 1];
    size_t dialed_count;
};

static uint64_t now_ms(const struct host *h)
{
    return uv_now(&h->loop);
}

/* --- what the member asks of the world --- */

static void host_submit(void *context, struct job *job)
{
    struct host *h = context;
    h->jobs_out++;
    host_lanes_submit(h->lanes, job);
}

static bool host_send(void *context, uint64_t peer_id, struct bytes message)
{
    struct host *h = context;
    return h->net != NULL && peer_net_send(h->net, peer_id, &message, 1);
}

static bool is_in(const char *const *addresses, size_t count, const char *address)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(addresses[i], address) == 0) {
            return true;
        }
    }
    return false;
}

static void host_dial(void *context, const char *const *addresses, size_t count)
{
    struct host *h = context;
    for (size_t i = 0; i < h->dialed_count; i++) {
        if (!is_in(addresses, count, h->dialed[i])) {
            peer_net_forget(h->net, h->dialed[i]);
        }
    }
    h->dialed_count = 0;
    for (size_t i = 0; i < count; i++) {
        struct err e;
        host_tls_expect_peers(h->tls);
        if (peer_net_dial(h->net, addresses[i], &e) != ERR_OK) {
            log_warn(h->options->log, "node", "dial", "address=%s reason=\"%s\"", addresses[i],
                     e.text);
            continue;
        }
        (void)snprintf(h->dialed[h->dialed_count++], sizeof h->dialed[0], "%s", addresses[i]);
    }
}

static void host_accept(void *context, uint64_t offer)
{
    peer_net_accept(((struct host *)context)->net, offer);
}

static void host_refuse(void *context, uint64_t offer, const struct peer_refusal *refusal)
{
    peer_net_refuse(((struct host *)context)->net, offer, refusal);
}

static void host_ask(void *context, uint64_t offer, uint64_t start_counter)
{
    peer_net_ask(((struct host *)context)->net, offer, start_counter);
}

static void host_hello_changed(void *context)
{
    struct host *h = context;
    struct peer_hello hello;
    member_make_hello(h->member, 0, &hello);
    peer_net_set_hello(h->net, &hello);
}

static void host_disconnect(void *context, uint64_t peer_id, const char *reason)
{
    peer_net_disconnect(((struct host *)context)->net, peer_id, reason);
}

static void host_status(void *context, uint64_t peer_id, uint64_t token)
{
    service_status_asked(((struct host *)context)->service, peer_id, token);
}

static bool host_cancel_statement(void *context, uint32_t process_id, uint32_t secret)
{
    return service_cancel_statement(((struct host *)context)->service, process_id, secret);
}

static bool host_has_calls(void *context)
{
    return service_has_calls(((struct host *)context)->service);
}

static void host_settings_changed(void *context)
{
    service_settings_changed(((struct host *)context)->service);
}

static void end_if_done(struct host *h);

static void host_stopped(void *context, int exit_code, const char *reason)
{
    struct host *h = context;
    log_info(h->options->log, "node", "stopped", "code=%d reason=\"%s\"", exit_code, reason);
    h->stopped = true;
    h->exit_code = exit_code;
}

/* --- what the network tells the member --- */

static void net_hello(void *context, uint64_t offer, const struct peer_hello *hello)
{
    member_hello(((struct host *)context)->member, offer, hello);
}

static void net_up(void *context, uint64_t id, const struct peer_hello *hello)
{
    struct host *h = context;
    member_peer_up(h->member, hello);
    service_peer_up(h->service, id);
}

static void net_down(void *context, uint64_t id, const char *reason)
{
    (void)reason;
    member_peer_down(((struct host *)context)->member, id);
}

static void net_dead(void *context, uint64_t id)
{
    struct host *h = context;
    member_time(h->member, now_ms(h));
    member_peer_dead(h->member, id);
}

static void net_message(void *context, uint64_t id, struct bytes message)
{
    struct host *h = context;
    member_time(h->member, now_ms(h));
    member_peer_message(h->member, id, message);
}

static void net_refused(void *context, uint64_t id, const struct peer_refusal *refusal)
{
    member_refused(((struct host *)context)->member, id, refusal);
}

static uint64_t net_nonce_of(void *context, uint64_t start_counter)
{
    return member_nonce_of(((struct host *)context)->member, start_counter);
}

static const struct peer_events net_events = {
    .hello = net_hello,
    .up = net_up,
    .down = net_down,
    .dead = net_dead,
    .message = net_message,
    .refused = net_refused,
    .nonce_of = net_nonce_of,
};

/* --- turns of the loop --- */

static void on_finished(void *context)
{
    struct host *h = context;
    member_time(h->member, now_ms(h));
    struct job *finished = host_lanes_take(h->lanes);
    service_review_rights(h->service);
    for (struct job *job = finished, *next; job != NULL; job = next) {
        next = job->next;
        h->jobs_out--;
        job->done(job);
    }
}

static bool is_working(const struct host *h)
{
    return h->jobs_out > 0 || service_has_threads(h->service);
}

/* A disk that hangs holds a lane's thread for ever: nothing can be joined or
 * closed (safety-rules.md H2). What is durable is decided at the next start. Readers may take
 * longer, and so may a checkpoint that is being opened while the node is told to stop. */
static void end_if_hung(struct host *h)
{
    bool ends = h->stopped || member_state(h->member) == MEMBER_STOPPING;
    if (!ends || !is_working(h)) {
        h->stopping_ms = 0;
        return;
    }
    bool failed = !h->stopped && member_has_failed(h->member);
    uint64_t grace_ms = failed ? HUNG_DISK_GRACE_MS : LONG_JOB_GRACE_MS;
    if (h->stopping_ms == 0) {
        h->stopping_ms = now_ms(h);
    } else if (now_ms(h) > h->stopping_ms + grace_ms) {
        log_error(h->options->log, "node", "killed", "reason=\"a disk operation does not end\"");
        _exit(1);
    }
}

static void work_give_back(struct job *job)
{
    (void)job;
    mem_give_back();
}

static void done_give_back(struct job *job)
{
    ((struct host *)job->context)->give_back_out = false;
}

/* A start with a long log, or a merge, may leave some hundred megabytes behind. */
static void give_back_memory(struct host *h)
{
    if (h->give_back_out || now_ms(h) < h->give_back_ms || h->asked_to_stop || h->stopped) {
        return;
    }
    h->give_back_out = true;
    h->give_back_ms = now_ms(h) + GIVE_BACK_MS;
    h->give_back = (struct job){
        .lane = LANE_POOL, .work = work_give_back, .done = done_give_back, .context = h};
    host_submit(h, &h->give_back);
}

static void watch_certificates(struct host *h)
{
    bool ends = h->asked_to_stop || h->stopped || member_state(h->member) >= MEMBER_STOPPING;
    struct job *job = ends ? NULL : host_tls_tick(h->tls, now_ms(h));
    if (job != NULL) {
        host_submit(h, job);
    }
}

static void watch_cold_store(struct host *h)
{
    if (h->cold == NULL) {
        return;
    }
    if (h->stopped || member_state(h->member) >= MEMBER_STOPPING) {
        host_cold_stop(h->cold);
        return;
    }
    struct job *job = host_cold_tick(h->cold, now_ms(h), member_disk_space_reserve(h->member));
    if (job != NULL) {
        host_submit(h, job);
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct host *h = timer->data;
    watch_cold_store(h);
    give_back_memory(h);
    watch_certificates(h);
    member_tick(h->member, now_ms(h));
    service_tick(h->service);
    end_if_hung(h);
}

static void on_prepare(uv_prepare_t *prepare)
{
    struct host *h = prepare->data;
    if (h->stopped) {
        end_if_done(h);
        return;
    }
    if (h->jobs_out == 0 && member_state(h->member) == MEMBER_STOPPING) {
        member_tick(h->member, now_ms(h));
    }
    member_flush(h->member, now_ms(h));
    if (member_has_read_logs(h->member)) {
        host_notify_ready(h->notify);
    }
    uint64_t at = member_deadline_ms(h->member);
    uint64_t now = now_ms(h);
    uint64_t wait = at > now ? at - now : 0;
    /* Never later than before: a deadline counted from now would move on with
     * every turn, and never be reached while there is traffic. */
    if (!uv_is_active((const uv_handle_t *)&h->timer) || wait < uv_timer_get_due_in(&h->timer)) {
        (void)uv_timer_start(&h->timer, on_timer, wait, 0);
    }
}

static void on_drained(void *context)
{
    ((struct host *)context)->drained = true;
}

static void begin_stop(struct host *h)
{
    const struct config *c = h->options->config;
    service_drain(h->service, (unsigned)c->drain_limit_ms, on_drained, h);
    member_stop(h->member, now_ms(h) + c->drain_limit_ms);
}

/* One that comes while the directory is opened takes effect after that. */
static void on_signal(uv_signal_t *handle, int number)
{
    struct host *h = handle->data;
    log_info(h->options->log, "node", "signal", "number=%d", number);
    host_notify_stopping(h->notify, h->options->config->drain_limit_ms);
    bool runs = h->member != NULL && h->service != NULL; /* nor has it ended by itself */
    if (!h->asked_to_stop && runs) {
        begin_stop(h);
    }
    h->asked_to_stop = true;
}

static void on_hang_up(uv_signal_t *handle, int number)
{
    (void)number;
    host_tls_reload(((struct host *)handle->data)->tls);
}

/* --- the end --- */

static void end_if_done(struct host *h)
{
    bool clean = h->asked_to_stop && h->exit_code == 0;
    if (is_working(h) && !uv_is_active((const uv_handle_t *)&h->timer)) {
        (void)uv_timer_start(&h->timer, on_timer, HUNG_DISK_LOOK_MS, 0); /* it may never end */
    }
    if (is_working(h) || (clean && !h->drained)) {
        return; /* the last answers are still on their way */
    }
    service_close_server(h->service); /* ends every call */
    peer_net_close(h->net);
    h->net = NULL;
    uv_close((uv_handle_t *)&h->prepare, NULL);
    uv_close((uv_handle_t *)&h->timer, NULL);
    host_lanes_close(h->lanes);
    h->lanes = NULL;
    service_close(h->service);
    h->service = NULL;
    uv_stop(&h->loop); /* a lookup of a name may be left, which is no reason to wait */
}

static void on_late(uv_timer_t *timer)
{
    uv_stop(timer->loop);
}

static void on_left(uv_handle_t *handle, void *context)
{
    (void)context;
    PANIC("a %s is left open", uv_handle_type_name(handle->type));
}

/* False: a name is still being looked up. That can take minutes, and nobody can stop it. */
static bool empty_loop(struct host *h)
{
    host_notify_close(h->notify);
    uv_close((uv_handle_t *)&h->term, NULL);
    uv_close((uv_handle_t *)&h->interrupt, NULL);
    uv_close((uv_handle_t *)&h->hang_up, NULL);
    uv_update_time(&h->loop);
    int rv = uv_timer_init(&h->loop, &h->timer);
    rv |= uv_timer_start(&h->timer, on_late, LOOKUP_GRACE_MS, 0);
    CHECK(rv == 0);
    uv_unref((uv_handle_t *)&h->timer);
    (void)uv_run(&h->loop, UV_RUN_DEFAULT);
    uv_close((uv_handle_t *)&h->timer, NULL);
    bool empty = uv_run(&h->loop, UV_RUN_NOWAIT) == 0;
    uv_walk(&h->loop, on_left, NULL);
    return empty;
}

/* --- the beginning --- */

/* The directory is opened in a thread of its own: that may take long, and meanwhile the
 * service tells who asks how far it is. */
struct opening {
    struct host *host;
    struct storage_progress progress;
    uv_async_t ended;
    enum err_code code;
    struct err err;
};

static void work_opening(void *context)
{
    struct opening *o = context;
    const struct host_options *options = o->host->options;
    const struct config *c = options->config;
    struct storage_options storage = {
        .io = options->io,
        .log = options->log,
        .dir = c->data_dir,
        .name = c->name,
        .name_given = c->name_given,
        .segment_size = c->wal_segment_size,
        .segment_size_given = c->wal_segment_size_given,
        .recovery_mode = c->recovery_mode_given ? (int)c->recovery_mode : -1,
        .progress = &o->progress,
    };
    o->code = storage_open(&storage, &o->host->storage, &o->err);
    if (o->code == ERR_OK) { /* release 0.2.0 reported the start counter, so go on from there */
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
        .wal_level = c->wal_level,
        .recovery_grace_ms = c->recovery_grace_ms,
        .cluster_version_new =
            c->test_cluster_version != 0 ? (uint32_t)c->test_cluster_version : CLUSTER_VERSION_MAX,
        .log_keep = c->test_log_keep,
        .rows_size_max = h->options->rows_size_max,
        .series_budget = h->options->series_budget,
        .archive_dir = c->archive_dir,
        .archive_stores = &h->archive_stores.stores,
        .archive_command_allowed = c->allow_archive_command,
        .seed = io_entropy_u64(h->options->io),
    };
    if (c->object_store[0] != '\0') {
        options.tier.url = c->object_store;
        options.tier.stores = &h->archive_stores.stores;
        options.tier.cold = host_cold_store(h->cold);
    }
    h->member = member_open(&options, now_ms(h));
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
        .events = &net_events,
        .context = h,
    };
    struct identity_self self = {
        .state = storage_hard(h->storage),
        .peer_address = c->advertise_peer,
        .client_address = c->advertise_client,
        .version = TIDEMARK_VERSION,
    };
    identity_hello_make(&self, 0, &options.hello);
    return peer_net_open(&options, &h->net, e);
}

static void open_turns(struct host *h)
{
    h->prepare.data = h;
    h->timer.data = h;
    int rv = uv_prepare_init(&h->loop, &h->prepare);
    rv |= uv_timer_init(&h->loop, &h->timer);
    rv |= uv_prepare_start(&h->prepare, on_prepare);
    CHECK(rv == 0);
}

/* Before anything else, and until the end: the first process of a container never gets a
 * signal that it does not handle, and would go on as if nobody had told it to stop. */
static void open_signals(struct host *h)
{
    h->term.data = h;
    h->interrupt.data = h;
    h->hang_up.data = h;
    int rv = uv_signal_init(&h->loop, &h->term);
    rv |= uv_signal_init(&h->loop, &h->interrupt);
    rv |= uv_signal_start(&h->term, on_signal, SIGTERM);
    rv |= uv_signal_start(&h->interrupt, on_signal, SIGINT);
    rv |= uv_signal_init(&h->loop, &h->hang_up);
    if (h->options->config->certs_dir[0] != '\0') {
        rv |= uv_signal_start(&h->hang_up, on_hang_up, SIGHUP);
    }
    CHECK(rv == 0);
    uv_unref((uv_handle_t *)&h->term); /* no reason for the loop to turn */
    uv_unref((uv_handle_t *)&h->interrupt);
    uv_unref((uv_handle_t *)&h->hang_up);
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

static const struct member_host member_ops = {
    .submit = host_submit,
    .send = host_send,
    .dial = host_dial,
    .accept = host_accept,
    .refuse = host_refuse,
    .ask = host_ask,
    .hello_changed = host_hello_changed,
    .disconnect = host_disconnect,
    .status = host_status,
    .cancel_statement = host_cancel_statement,
    .settings_changed = host_settings_changed,
    .has_calls = host_has_calls,
    .stopped = host_stopped,
};

static enum err_code fail_to_listen(struct err *e, const char *whom)
{
    struct err cause = *e;
    return err_set(
        e, cause.code, "cannot accept %s: %s; %s", whom, cause.text,
        cause.code == ERR_EXISTS
            ? "stop the program that uses the port, or choose another in the --listen-* options"
            : "check the --listen-* options");
}

static enum err_code read_admin_password(const struct host *h, struct scram_verifier *out,
                                         struct err *e)
{
    char password[SECRET_FILE_SIZE_MAX + 1];
    enum err_code code =
        secret_file_read(h->options->io, h->options->config->admin_password_file, password, e);
    if (code == ERR_OK) {
        code = scram_verifier_make(bytes_str(password), out, e);
    }
    secret_wipe(password, sizeof password);
    return code == ERR_OK ? ERR_OK : err_wrap(e, "--admin-password-file");
}

static enum err_code open_service(struct host *h, struct err *e)
{
    const struct config *c = h->options->config;
    struct scram_verifier admin;
    bool has_admin = c->admin_password_file[0] != '\0';
    if (has_admin && read_admin_password(h, &admin, e) != ERR_OK) {
        return e->code;
    }
    struct service_options options = {
        .loop = &h->loop,
        .log = h->options->log,
        .io = h->options->io,
        .address = c->listen_client,
        .tls = host_tls_context(h->tls),
        .message_size_max = c->message_size_max,
        .core_count = uv_available_parallelism(),
        .http_address = strcmp(c->listen_http, "off") == 0 ? NULL : c->listen_http,
        .http_may_be_taken = !c->listen_http_given,
        .http_hosts = c->own_hosts,
        .sql_address = strcmp(c->listen_sql, "off") == 0 ? NULL : c->listen_sql,
        .external_dir = strcmp(c->external_dir, "off") == 0 ? NULL : c->external_dir,
        .buckets = c->allow_buckets[0] != '\0' ? &h->sql_stores.stores : NULL,
        .sql_may_be_taken = !c->listen_sql_given,
        .sql_memory_size = c->test_sql_memory,
        .sql_always_parallel = c->test_parallel,
        .spill_size_max = c->spill_size_max,
        .name = c->name,
        .client_address = c->advertise_client,
        .data_dir = c->data_dir,
        .exposed = config_is_exposed(c),
        .metrics_without_login = c->metrics_without_login,
        .without_console = c->console == CONFIG_CONSOLE_OFF,
        .admin_verifier = has_admin ? &admin : NULL,
        .reset_admin = c->reset_admin_password,
    };
    enum err_code code = service_open(&options, &h->service, e);
    return code == ERR_OK ? ERR_OK : fail_to_listen(e, "clients");
}

/* No other thread writes lines yet. */
static void name_log(const struct host *h)
{
    struct log *log = h->options->log;
    if (log != NULL) {
        (void)snprintf(log->node, sizeof log->node, "%s", storage_hard(h->storage)->name);
    }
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
        code = host_lanes_open(&h->loop, h->storage, on_finished, h, &h->lanes, e);
    }
    if (code != ERR_OK) {
        service_close_server(h->service);
        service_close(h->service);
        peer_net_close(h->net);
        enum err_code closed = storage_close(h->storage, false, NULL);
        CHECK(closed == ERR_OK); /* nothing is written */
    }
    return code;
}

/* From the opening of the directory until the member has stopped. */
static enum err_code run_member(struct host *h, struct err *e)
{
    const struct host_options *options = h->options;
    enum err_code code = open_all(h, e);
    if (code != ERR_OK) {
        return code;
    }
    struct member_host ops = member_ops;
    ops.context = h;
    h->stopped = false;
    h->drained = false;
    h->stopping_ms = 0;
    h->dialed_count = 0;
    open_turns(h);
    h->cold = host_cold_open(options->config, options->io, &h->archive_stores.stores);
    open_member(h, &ops);
    service_set_start_count(h->service, h->start_count);
    service_start(h->service, h->member);
    if (h->asked_to_stop) {
        begin_stop(h);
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
    h->archive_stores = s3_stores_of(options->s3_sources, NULL);
    h->sql_stores = s3_stores_of(options->s3_sources, options->config->allow_buckets);
    int rv = uv_loop_init(&h->loop);
    CHECK(rv == 0);
    open_signals(h);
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
    if (empty_loop(h)) {
        rv = uv_loop_close(&h->loop);
        CHECK(rv == 0);
        mem_free(h);
    } else if (code == ERR_OK) {
        _exit(*exit_code); /* exit() would wait for it: libuv joins its threads */
    } /* else the caller has something to tell first */
    return code;
}
