/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the member to the libuv loop: timers, signals, peer links and the client services. */
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/host/host_internal.h"
#include "node/host/host_peers.h"
#include "node/member/commit/member_disk_space.h"
#include "node/member/commit/member_memory.h"
#include "node/member/member_stop.h"
#include "node/service/access/service_access.h"

enum {
    HUNG_DISK_GRACE_MS = 3000,
    LONG_JOB_GRACE_MS = 15000,
    HUNG_DISK_LOOK_MS = 100,
    LOOKUP_GRACE_MS = 1000,
    GIVE_BACK_URGENT_MS = 500,
    GIVE_BACK_MIN_MS = 3000,
    GIVE_BACK_MAX_MS = 30000,
    GIVE_BACK_PAUSE_FACTOR = 100, /* the pause, as a multiple of the cost of the last run */
};

static uint64_t now_ms(const struct host *h)
{
    return uv_now(&h->loop);
}

/* --- callbacks from the member --- */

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

static void host_sessions(void *context, struct bytes request, struct buf *response)
{
    service_sessions_asked(((struct host *)context)->service, request, response);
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

const struct member_host host_loop_member_ops = {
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
    .sessions = host_sessions,
    .settings_changed = host_settings_changed,
    .has_calls = host_has_calls,
    .stopped = host_stopped,
};

/* --- network events for the member --- */

static void net_hello(void *context, uint64_t offer, const struct peer_hello *hello)
{
    member_hello(((struct host *)context)->member, offer, hello);
}

static void net_up(void *context, uint64_t id, const struct peer_hello *hello)
{
    struct host *h = context;
    if (strcmp(hello->client_address, h->options->config->advertise_client) == 0) {
        log_warn(h->options->log, "node", "client-address-shared",
                 "client=%s peer=%s remedy=\"give each node its own --advertise-client\"",
                 hello->client_address, hello->name);
    }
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

static void net_arriving(void *context, uint64_t id)
{
    struct host *h = context;
    member_time(h->member, now_ms(h));
    member_peer_arriving(h->member, id);
}

static void net_refused(void *context, uint64_t id, const struct peer_refusal *refusal)
{
    member_refused(((struct host *)context)->member, id, refusal);
}

static void net_answered(void *context, const struct peer_hello *hello)
{
    member_peer_answered(((struct host *)context)->member, hello);
}

static uint64_t net_nonce_of(void *context, uint64_t start_counter)
{
    return member_nonce_of(((struct host *)context)->member, start_counter);
}

const struct peer_events host_loop_net_events = {
    .hello = net_hello,
    .up = net_up,
    .down = net_down,
    .dead = net_dead,
    .message = net_message,
    .arriving = net_arriving,
    .refused = net_refused,
    .nonce_of = net_nonce_of,
    .answered = net_answered,
};

/* --- event loop iterations --- */

void host_loop_limit_peers(struct host *h)
{
    if (h->net != NULL) {
        peer_net_limit_plain(
            h->net, host_peers_plain(h->options->config, service_expects_users(h->service)));
    }
}

static void watch_voters(struct host *h)
{
    struct err e;
    if (member_state(h->member) < MEMBER_STOPPING &&
        host_peers_check_voters(h->options->config, h->member, service_expects_users(h->service),
                                &e) != ERR_OK) {
        member_fail(h->member, "%s", e.text);
    }
}

void host_loop_take_finished(void *context)
{
    struct host *h = context;
    member_time(h->member, now_ms(h));
    struct job *finished = host_lanes_take(h->lanes);
    service_review_rights(h->service);
    host_loop_limit_peers(h);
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

/* Exits the process if a shutdown waits too long for jobs. A hung disk blocks a worker thread
 * forever, so nothing can be joined or closed (safety-rules.md H2). The next start determines what
 * is durable. Unless the member has failed, the grace period is longer, because reads and the
 * opening of a checkpoint may take a while. */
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

/* The cost is processor time. On a busy machine, most of the elapsed time is spent waiting for a
 * core, and the pause would be longest just when jobs leave the most memory behind. */
static void work_give_back(struct job *job)
{
    uint64_t begin_us = host_thread_processor_us();
    mem_give_back();
    uint64_t pause_ms = (host_thread_processor_us() - begin_us) * GIVE_BACK_PAUSE_FACTOR / 1000;
    pause_ms = pause_ms > GIVE_BACK_MIN_MS ? pause_ms : GIVE_BACK_MIN_MS;
    ((struct host *)job->context)->give_back_pause_ms =
        pause_ms < GIVE_BACK_MAX_MS ? pause_ms : GIVE_BACK_MAX_MS;
}

static void done_give_back(struct job *job)
{
    ((struct host *)job->context)->give_back_out = false;
}

/* Periodically returns freed heap memory to the OS. Replaying a long log, or a compaction, may
 * leave hundreds of megabytes unused. Between two runs, each arena also holds the peak of its
 * largest job, so the pause is as short as the cost of a run allows. */
static void give_back_memory(struct host *h)
{
    bool is_urgent =
        host_memory_tick(&h->memory, now_ms(h), h->stopped ? 0 : member_memory_reserve(h->member));
    if (h->give_back_out || h->asked_to_stop || h->stopped ||
        now_ms(h) < h->give_back_ms + (is_urgent ? GIVE_BACK_URGENT_MS : h->give_back_pause_ms)) {
        return;
    }
    h->give_back_out = true;
    h->give_back_ms = now_ms(h);
    h->give_back = (struct job){.lane = LANE_POOL,
                                .first = is_urgent,
                                .work = work_give_back,
                                .done = done_give_back,
                                .context = h};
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
    host_loop_limit_peers(h);
    watch_voters(h);
    host_announce_if_ready(h);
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
    /* Never postpone a running timer. A deadline relative to now would move with every iteration,
     * and never be reached under traffic. */
    if (!uv_is_active((const uv_handle_t *)&h->timer) || wait < uv_timer_get_due_in(&h->timer)) {
        (void)uv_timer_start(&h->timer, on_timer, wait, 0);
    }
}

static void on_drained(void *context)
{
    ((struct host *)context)->drained = true;
}

void host_loop_begin_stop(struct host *h)
{
    const struct config *c = h->options->config;
    service_drain(h->service, (unsigned)c->drain_limit_ms, on_drained, h);
    member_stop(h->member, now_ms(h) + c->drain_limit_ms);
}

/* Handles SIGTERM and SIGINT. A signal that arrives while the data directory is being opened takes
 * effect afterwards. */
static void on_signal(uv_signal_t *handle, int number)
{
    struct host *h = handle->data;
    log_info(h->options->log, "node", "signal", "number=%d", number);
    host_notify_stopping(h->notify, h->options->config->drain_limit_ms);
    /* The node has started, and has not stopped by itself. */
    bool runs = h->member != NULL && h->service != NULL;
    if (!h->asked_to_stop && runs) {
        host_loop_begin_stop(h);
    }
    h->asked_to_stop = true;
}

static void on_hang_up(uv_signal_t *handle, int number)
{
    (void)number;
    host_tls_reload(((struct host *)handle->data)->tls);
}

void host_loop_open_turns(struct host *h)
{
    h->prepare.data = h;
    h->timer.data = h;
    int rv = uv_prepare_init(&h->loop, &h->prepare);
    rv |= uv_timer_init(&h->loop, &h->timer);
    rv |= uv_prepare_start(&h->prepare, on_prepare);
    CHECK(rv == 0);
}

/* Installs the signal handlers. This must come first, and they stay until exit. PID 1 of a
 * container never receives a signal that it does not handle, so it would miss a request to stop. */
void host_loop_open_signals(struct host *h)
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
    uv_unref((uv_handle_t *)&h->term); /* signal handles must not keep the loop alive */
    uv_unref((uv_handle_t *)&h->interrupt);
    uv_unref((uv_handle_t *)&h->hang_up);
}

/* --- shutdown --- */

static void end_if_done(struct host *h)
{
    bool clean = h->asked_to_stop && h->exit_code == 0;
    if (is_working(h) && !uv_is_active((const uv_handle_t *)&h->timer)) {
        /* Keep polling, because a job on a hung disk never ends. */
        (void)uv_timer_start(&h->timer, on_timer, HUNG_DISK_LOOK_MS, 0);
    }
    if (is_working(h) || (clean && !h->drained)) {
        return; /* the last responses are still being sent */
    }
    if (!h->is_last_turn) {
        /* The servers write their responses later in this iteration. One of them may answer the
         * call that has stopped the member. */
        h->is_last_turn = true;
        (void)uv_timer_start(&h->timer, on_timer, 1, 0);
        return;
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
    uv_stop(&h->loop); /* do not wait for a DNS lookup that may still be running */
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

bool host_loop_empty(struct host *h)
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
