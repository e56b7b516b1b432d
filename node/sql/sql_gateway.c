/* SPDX-License-Identifier: Apache-2.0 */
/* Queues the requests of SQL threads, runs them against the member on the event loop, and wakes
 * each thread with its reply. */
#include "node/sql/sql_gateway.h"

#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/access/access_gate.h"
#include "node/member/checkpoint/member_checkpoint.h"
#include "node/member/locks/member_locks.h"
#include "node/member/member_current.h"
#include "node/member/membership/member_alone.h"
#include "node/member/membership/member_fence.h"
#include "node/member/tier/member_tier.h"
#include "node/sql/sql_node_figures.h"
#include "node/sql/sql_peer_survey.h"
#include "tsdb/access/access.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/settings/settings.h"
#include "tsdb/view.h"

enum { GIVE_UP_CHECK_MS = 50 };

struct sql_release {
    struct sql_release *next;
    bool gives_up; /* give up the whole lease, not just some locks */
    struct lock_release release;
    struct lock locks[];
};

static const unsigned allowed[] = {
    [CHANNEL_IDLE] = 1U << CHANNEL_QUEUED,
    [CHANNEL_QUEUED] = 1U << CHANNEL_ASKED | 1U << CHANNEL_WORKING | 1U << CHANNEL_IDLE,
    [CHANNEL_ASKED] = 1U << CHANNEL_WORKING | 1U << CHANNEL_IDLE,
    [CHANNEL_WORKING] = 1U << CHANNEL_IDLE,
};

static void set_state(struct sql_channel *c, enum sql_channel_state next)
{
    enum sql_channel_state state = atomic_load_explicit(&c->state, memory_order_relaxed);
    CHECK((allowed[state] & 1U << next) != 0);
    atomic_store_explicit(&c->state, next, memory_order_relaxed);
}

/* --- the loop's side --- */

static void publish(struct sql_gateway *g)
{
    struct tsdb *db = member_tsdb(g->member);
    if (db == NULL) {
        return;
    }
    struct catalog *catalog = tsdb_catalog(db);
    struct settings *settings = tsdb_settings(db);
    struct access *access = tsdb_access(db);
    pthread_mutex_lock(&g->mutex);
    struct access *old_access = atomic_exchange(&g->access, access);
    struct catalog *old_catalog = g->catalog;
    struct settings *old_settings = g->settings;
    g->catalog = catalog;
    g->settings = settings;
    pthread_mutex_unlock(&g->mutex);
    catalog_unref(old_catalog);
    settings_unref(old_settings);
    access_unref(old_access);
    g->published_index = member_applied_index(g->member);
}

static void note_state(struct sql_gateway *g)
{
    bool standalone = member_state(g->member) == MEMBER_STANDALONE;
    if (g->standalone != standalone) {
        g->standalone = standalone;
    }
}

/* Completes the request and wakes its thread. The loop must not touch the request afterwards. */
static void answer_with_cause(struct sql_channel *c, enum err_code code, enum err_cause cause,
                              const char *text)
{
    if (code == ERR_UNAVAILABLE && c->gateway->member != NULL &&
        member_fence_is_readable(c->gateway->member)) {
        c->request->gate_closed = true; /* no leader will come, so the session must not wait */
    }
    c->request->reply.code = code;
    c->request->reply.cause = cause;
    c->request->reply.text[0] = '\0';
    if (text[0] != '\0') {
        (void)snprintf(c->request->reply.text, sizeof c->request->reply.text, "%s", text);
    }
    set_state(c, CHANNEL_IDLE);
    net_event_set(&c->answered);
}

static void answer(struct sql_channel *c, enum err_code code, const char *text)
{
    answer_with_cause(c, code, ERR_CAUSE_NONE, text);
}

bool sql_gateway_has_users(const struct sql_gateway *g)
{
    const struct access *access = g->access;
    return access != NULL && access_has_users(access);
}

/* Checks the access gate. If it is closed, this answers the request with the error and returns
 * false. */
static bool pass_gate(struct sql_channel *c, bool stale)
{
    struct sql_gateway *g = c->gateway;
    struct err e;
    if (g->gate == NULL || access_gate_check(g->gate, g->member, stale, &e) == ERR_OK) {
        return true;
    }
    c->request->gate_closed = true;
    answer(c, e.code, e.text);
    return false;
}

static void confirm(struct sql_channel *c)
{
    enum sql_confirmation what = c->request->confirmation;
    if (what == SQL_CONFIRM_RIGHTS || pass_gate(c, what == SQL_CONFIRM_READ)) {
        /* Publish after the check, so that the published state is as new as the one checked. */
        publish(c->gateway);
        answer(c, ERR_OK, "");
    }
}

static void work_pin(struct job *job)
{
    struct sql_channel *c = job->context;
    c->request->view = tsdb_view_pin(member_tsdb(c->gateway->member));
}

static void hand_over_view(struct sql_channel *c)
{
    if (atomic_fetch_add(&c->view_count, 1) == 0) {
        c->view_index = tsdb_view_index(c->request->view);
    }
    answer(c, ERR_OK, "");
}

static void done_pin(struct job *job)
{
    struct sql_channel *c = job->context;
    struct member *m = c->gateway->member;
    if (member_has_failed(m)) { /* the job before may have failed in the middle of an entry */
        tsdb_view_unpin(c->request->view);
        c->request->view = NULL;
        member_view_closed(m);
        answer(c, ERR_UNAVAILABLE, "this node is stopping");
        return;
    }
    publish(c->gateway);
    hand_over_view(c);
}

/* Serves a read from the state before a large change that is still being applied. The member has
 * found that applied index recent enough. Until the loop collects the change, clients can learn of
 * it only through the published catalog, settings or users, so these must match the view. */
static bool pin_before_change(struct sql_channel *c)
{
    const struct sql_gateway *g = c->gateway;
    const struct tsdb_view *v = member_view_before_change(g->member);
    if (v == NULL || v->version->catalog != g->catalog || v->version->settings != g->settings ||
        v->version->access != g->access) {
        return false;
    }
    c->request->view = view_pin_again(v);
    hand_over_view(c);
    return true;
}

static void pin(struct sql_channel *c)
{
    struct member *m = c->gateway->member;
    if (!member_may_view(m)) {
        answer(c, ERR_UNAVAILABLE, "this node is installing a snapshot from a peer");
        return;
    }
    if (c->request->stale && sql_gateway_has_users(c->gateway) && !pass_gate(c, true)) {
        return;
    }
    member_view_opened(m);
    if (pin_before_change(c)) {
        return;
    }
    set_state(c, CHANNEL_WORKING);
    c->job = (struct job){
        .lane = LANE_APPLY, .instant = true, .work = work_pin, .done = done_pin, .context = c};
    const struct member_host *host = member_host(m);
    host->submit(host->context, &c->job);
}

static void done_member(struct member_request *member_request, const struct member_reply *reply)
{
    struct sql_channel *c = (struct sql_channel *)member_request;
    struct sql_request *r = c->request;
    note_state(c->gateway);
    if (c->gateway->cut_off) {
        /* Refresh 'cut_off', so that a statement served by a new leader sees it cleared. */
        sql_gateway_watch(c->gateway);
    }
    r->index = reply->index;
    r->result = reply->result;
    r->lags = reply->lags;
    if (reply->code == ERR_UNAVAILABLE && member_alone_needs_operator(c->gateway->member)) {
        r->gate_closed = true;
    }
    bool is_read = r->kind == SQL_REQUEST_PIN || r->kind == SQL_REQUEST_CATCH_UP;
    if (is_read && reply->code == ERR_UNAVAILABLE && member_waits_for_store(c->gateway->member)) {
        /* A failover would not help, so mark the read as not to be retried. */
        r->result.cold = true;
    }
    if (reply->code == ERR_OK && r->kind == SQL_REQUEST_PIN) {
        pin(c);
        return;
    }
    if (r->kind == SQL_REQUEST_CATCH_UP) {
        publish(c->gateway);
    }
    if (reply->code == ERR_OK && r->kind == SQL_REQUEST_LOCK_LIST) {
        buf_put_bytes(r->status, reply->data);
    }
    answer_with_cause(c, reply->code, reply->cause, reply->text);
}

static void done_lock(struct lock_call *call, enum err_code code, const char *why)
{
    answer(call->context, code, why);
}

static void done_status(void *context, struct bytes status)
{
    struct sql_channel *c = context;
    buf_put_bytes(c->request->status, status);
    answer(c, ERR_OK, "");
}

static void work_figures(struct job *job)
{
    struct sql_channel *c = job->context;
    sql_node_figures_source(c->request->figures_kind)
        ->on_lane(c->gateway->member, c->request->figures);
}

static void done_figures(struct job *job)
{
    struct sql_channel *c = job->context;
    member_view_closed(c->gateway->member);
    answer(c, ERR_OK, "");
}

/* Collects statistics for a SQL function or view. Its job counts as an open read view, so that no
 * snapshot replaces the state or the logs meanwhile. */
static void read_figures(struct sql_channel *c)
{
    struct member *m = c->gateway->member;
    const struct sql_figures_source *source = sql_node_figures_source(c->request->figures_kind);
    if (source->on_lane != NULL && (member_tsdb(m) == NULL || !member_may_view(m))) {
        answer(c, ERR_UNAVAILABLE, "this node is installing a snapshot from a peer");
        return;
    }
    if (source->on_loop != NULL) {
        source->on_loop(m, c->request->figures);
    }
    if (source->on_lane == NULL) {
        answer(c, ERR_OK, "");
        return;
    }
    member_view_opened(m);
    set_state(c, CHANNEL_WORKING);
    c->job = (struct job){
        .lane = source->lane, .work = work_figures, .done = done_figures, .context = c};
    member_host(m)->submit(member_host(m)->context, &c->job);
}

static void done_errand(void *channel)
{
    answer(channel, ERR_OK, "");
}

static void start_errand(struct sql_channel *c)
{
    struct sql_errand *errand = c->request->errand;
    errand->done = done_errand;
    errand->channel = c;
    errand->start(errand, c->gateway->owner);
}

static void answer_checkpointed(struct sql_channel *c)
{
    const struct member *m = c->gateway->member;
    bool durable = member_checkpoint_complete_index(m) >= c->request->index_min;
    struct err e = {.code = ERR_OK};
    if (!durable && member_checkpoint_check_space(m, &e) == ERR_OK) {
        (void)err_set(&e, ERR_UNAVAILABLE, "this node is still writing the checkpoint");
    }
    answer(c, e.code, e.text);
}

static void ask(struct sql_channel *c)
{
    struct member *m = c->gateway->member;
    struct sql_request *r = c->request;
    c->member_request = (struct member_request){
        .done = done_member, .actor = r->actor, .is_impatient = r->is_impatient};
    bool ends_by_itself = r->kind == SQL_REQUEST_STATUS || r->kind == SQL_REQUEST_PEERS;
    set_state(c, ends_by_itself ? CHANNEL_WORKING : CHANNEL_ASKED);
    switch (r->kind) {
    case SQL_REQUEST_PIN:
    case SQL_REQUEST_CATCH_UP:
        member_read(m, r->stale, r->index_min, &c->member_request);
        break;
    case SQL_REQUEST_PROPOSE:
        if (r->commit != SETTING_COMMIT_AUTO) {
            c->member_request.commit =
                r->commit == SETTING_COMMIT_OFF ? MEMBER_COMMIT_UNSYNCED : MEMBER_COMMIT_SYNCED;
        }
        if (r->encoded.size > 0) {
            member_propose_encoded(m, &r->encoded, &c->member_request);
        } else {
            member_propose(m, &r->command, &c->member_request);
        }
        break;
    case SQL_REQUEST_CHECKPOINT:
        member_checkpoint_at_leader(m, &c->member_request);
        break;
    case SQL_REQUEST_CHECKPOINTED:
        answer_checkpointed(c);
        break;
    case SQL_REQUEST_STATUS:
        c->gateway->cluster_status(c->gateway->owner, r->voters_only, done_status, c);
        break;
    case SQL_REQUEST_SYNC:
        member_sync(m, &c->member_request);
        break;
    case SQL_REQUEST_CONFIRM:
        confirm(c);
        break;
    case SQL_REQUEST_FIGURES:
        read_figures(c);
        break;
    case SQL_REQUEST_CANCEL:
        member_forward_cancel(m, r->process_id, r->secret, &c->member_request);
        break;
    case SQL_REQUEST_PEERS:
        sql_peer_survey_run(m, r->for_peers, r->peers_deadline_ms, done_status, c);
        break;
    case SQL_REQUEST_LOCK:
        r->lock.done = done_lock;
        r->lock.context = c;
        member_lock(m, &r->lock);
        break;
    case SQL_REQUEST_LOCK_LIST:
        member_list_locks(m, &c->member_request);
        break;
    case SQL_REQUEST_ERRAND:
        start_errand(c);
        break;
    case SQL_REQUEST_TIER:
        if (r->tier.action == SQL_TIER_NOW) {
            member_tier_now(m, &c->member_request);
        } else {
            member_tier_dismiss(m, r->tier.claim, &c->member_request);
        }
        break;
    }
}

static struct sql_channel *take_queue(struct sql_gateway *g)
{
    pthread_mutex_lock(&g->mutex);
    struct sql_channel *first = g->first;
    g->first = NULL;
    g->last = NULL;
    pthread_mutex_unlock(&g->mutex);
    return first;
}

static void pass_releases(void *context)
{
    struct sql_gateway *g = context;
    pthread_mutex_lock(&g->mutex);
    struct sql_release *first = g->first_release;
    g->first_release = NULL;
    pthread_mutex_unlock(&g->mutex);
    for (struct sql_release *r = first, *next; r != NULL; r = next) {
        next = r->next;
        if (r->gives_up) {
            member_give_up_lease(g->member, r->release.lease);
        } else {
            member_unlock(g->member, &r->release);
        }
        mem_free(r);
    }
}

static void lease_changed(void *context, uint64_t lease)
{
    struct sql_gateway *g = context;
    g->lease = lease;
    if (lease == 0 && g->lease_lost != NULL) {
        g->lease_lost(g->lease_owner);
    }
}

void sql_gateway_init(struct sql_gateway *g, struct net_wake *wake,
                      sql_status_source *cluster_status, void *owner)
{
    *g = (struct sql_gateway){.wake = wake, .cluster_status = cluster_status, .owner = owner};
    int rv = pthread_mutex_init(&g->mutex, NULL);
    CHECK(rv == 0);
}

void sql_gateway_start(struct sql_gateway *g, struct member *m)
{
    g->member = m;
    member_locks_set_user(m, &(struct member_lock_user){g, lease_changed, pass_releases});
}

void sql_gateway_deinit(struct sql_gateway *g)
{
    CHECK(g->first == NULL);
    if (g->member != NULL) {
        pass_releases(g);
        member_locks_set_user(g->member, NULL);
    }
    catalog_unref(g->catalog);
    settings_unref(g->settings);
    access_unref(g->access);
    pthread_mutex_destroy(&g->mutex);
}

void sql_gateway_serve(struct sql_gateway *g)
{
    if (g->member == NULL) {
        return;
    }
    for (size_t n = atomic_exchange(&g->views_closed, 0); n > 0; n--) {
        member_view_closed(g->member);
    }
    note_state(g);
    if (g->catalog == NULL || g->published_index != member_applied_index(g->member)) {
        publish(g);
    }
    struct sql_channel *first = take_queue(g);
    /* After taking the queue, so that every lock release made before those requests goes first. */
    pass_releases(g);
    for (struct sql_channel *c = first, *next; c != NULL; c = next) {
        next = c->next;
        ask(c);
    }
}

void sql_gateway_watch(struct sql_gateway *g)
{
    g->cut_off = g->member != NULL && member_is_cut_off(g->member);
}

static const char stopping[] = "the node is stopping";

void sql_gateway_close(struct sql_gateway *g)
{
    pthread_mutex_lock(&g->mutex);
    g->closed = true;
    pthread_mutex_unlock(&g->mutex);
    for (struct sql_channel *c = take_queue(g), *next; c != NULL; c = next) {
        next = c->next;
        answer(c, ERR_CANCELLED, stopping);
    }
}

bool sql_gateway_is_ready(struct sql_gateway *g)
{
    pthread_mutex_lock(&g->mutex);
    bool ready = g->catalog != NULL;
    pthread_mutex_unlock(&g->mutex);
    return ready;
}

void sql_channel_init(struct sql_channel *c, struct sql_gateway *g)
{
    *c = (struct sql_channel){.gateway = g};
    net_event_init(&c->answered);
}

void sql_channel_deinit(struct sql_channel *c)
{
    CHECK(c->state == CHANNEL_IDLE);
    CHECK(c->view_count == 0);
    net_event_deinit(&c->answered);
}

void sql_channel_sweep(struct sql_channel *c)
{
    if (c->state == CHANNEL_ASKED && c->abandoned) {
        if (c->request->kind == SQL_REQUEST_ERRAND) {
            c->request->errand->cancel(c->request->errand);
            return;
        }
        if (c->request->kind == SQL_REQUEST_LOCK) {
            member_lock_cancel(c->gateway->member, &c->request->lock);
        } else {
            member_cancel(c->gateway->member, &c->member_request);
        }
        answer(c, ERR_DEADLINE, "no answer has come from a majority of the cluster");
    }
}

/* --- the side of a connection's thread --- */

static void wake_loop(struct sql_gateway *g)
{
    if (g->wake != NULL) {
        net_wake_send(g->wake);
    }
}

bool sql_channel_submit(struct sql_channel *c, struct sql_request *r)
{
    struct sql_gateway *g = c->gateway;
    c->request = r;
    (void)atomic_fetch_add_explicit(&c->request_count, 1, memory_order_relaxed);
    atomic_store_explicit(&c->abandoned, false, memory_order_relaxed);
    pthread_mutex_lock(&g->mutex);
    bool open = !g->closed;
    bool was_empty = g->first == NULL;
    if (open) {
        set_state(c, CHANNEL_QUEUED);
        c->next = NULL;
        *(was_empty ? &g->first : &g->last->next) = c;
        g->last = c;
    }
    pthread_mutex_unlock(&g->mutex);
    if (!open) {
        (void)err_set(&r->reply, ERR_CANCELLED, "%s", stopping);
    } else if (was_empty) {
        wake_loop(g);
    }
    return open;
}

static void call(void *node, struct sql_request *r)
{
    struct sql_channel *c = node;
    if (!sql_channel_submit(c, r)) {
        return;
    }
    while (!net_event_wait(&c->answered, GIVE_UP_CHECK_MS)) {
        c->abandoned = r->gives_up(r->caller);
    }
}

static void pause_ms(void *node, uint64_t ms)
{
    (void)net_event_wait(&((struct sql_channel *)node)->answered, ms);
}

static void unpin(void *node, struct tsdb_view *view)
{
    struct sql_channel *c = node;
    tsdb_view_unpin(view);
    c->view_count--;
    c->gateway->views_closed++;
}

static struct catalog *published_catalog(void *node)
{
    struct sql_gateway *g = ((struct sql_channel *)node)->gateway;
    pthread_mutex_lock(&g->mutex);
    struct catalog *catalog = catalog_ref(g->catalog);
    pthread_mutex_unlock(&g->mutex);
    return catalog;
}

static struct settings *published_settings(void *node)
{
    struct sql_gateway *g = ((struct sql_channel *)node)->gateway;
    pthread_mutex_lock(&g->mutex);
    struct settings *settings = settings_ref(g->settings);
    pthread_mutex_unlock(&g->mutex);
    return settings;
}

/* Returns the published users and rights, or NULL if they are still 'known'. Comparing pointers is
 * safe, because the caller's reference keeps that address from being reused. */
static struct access *published_access(void *node, const struct access *known)
{
    struct sql_gateway *g = ((struct sql_channel *)node)->gateway;
    if (g->access == known) {
        return NULL;
    }
    pthread_mutex_lock(&g->mutex);
    struct access *access = access_ref(g->access);
    pthread_mutex_unlock(&g->mutex);
    return access;
}

static bool is_standalone(void *node)
{
    return ((struct sql_channel *)node)->gateway->standalone;
}

static bool is_cut_off(void *node)
{
    return ((struct sql_channel *)node)->gateway->cut_off;
}

static void enqueue_release(struct sql_gateway *g, const struct lock_release *release,
                            bool gives_up)
{
    struct sql_release *r = mem_alloc(sizeof *r + release->count * sizeof r->locks[0]);
    *r = (struct sql_release){.gives_up = gives_up, .release = *release};
    r->release.locks = r->locks;
    for (size_t i = 0; i < release->count; i++) {
        r->locks[i] = release->locks[i];
    }
    pthread_mutex_lock(&g->mutex);
    bool was_empty = g->first_release == NULL;
    *(was_empty ? &g->first_release : &g->last_release->next) = r;
    g->last_release = r;
    pthread_mutex_unlock(&g->mutex);
    if (was_empty) {
        wake_loop(g);
    }
}

static void release_locks(void *node, const struct lock_release *release)
{
    enqueue_release(((struct sql_channel *)node)->gateway, release, false);
}

/* Also clears the published lease at once, so that the caller's next statement sees the loss even
 * if the loop has not run. */
static void give_up_lease(void *node, uint64_t lease)
{
    struct sql_gateway *g = ((struct sql_channel *)node)->gateway;
    enqueue_release(g, &(struct lock_release){.lease = lease}, true);
    (void)atomic_compare_exchange_strong(&g->lease, &lease, 0);
}

static uint64_t published_lease(void *node)
{
    return ((struct sql_channel *)node)->gateway->lease;
}

const struct sql_node_ops sql_channel_ops = {
    .call = call,
    .pause = pause_ms,
    .unpin = unpin,
    .catalog = published_catalog,
    .settings = published_settings,
    .is_standalone = is_standalone,
    .is_cut_off = is_cut_off,
    .access = published_access,
    .release = release_locks,
    .give_up_lease = give_up_lease,
    .lease = published_lease,
};
