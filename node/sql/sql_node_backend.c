/* SPDX-License-Identifier: Apache-2.0 */
/* Implements a SQL session's reads, changes and locks as requests to the node, and retries them
 * across leader changes. */
#include "node/sql/sql_node_backend.h"

#include "node/sql/sql_disk_usage.h"
#include "proto/cluster_status.h"
#include "proto/table_steps.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "tsdb/catalog/catalog.h"

enum {
    PAUSE_MS_FIRST = 2, /* short, because a new leader is elected within tens of milliseconds */
    PAUSE_MS_MAX = 50,
    /* How long ERR_FULL is retried. It is short, because the cause is either a queue that empties
     * soon or a permanent limit. */
    FULL_MS_MAX = 1000,
    TIER_ATTEMPTS_MAX = 3,
    /* The deadline of a large change is extended at this rate. */
    SLOWEST_BYTES_PER_MS = LIMIT_MIB / 1000,
};

/* The attempts of one request. */
struct attempts {
    uint64_t pause_ms;
    uint64_t full_since_ms;
    bool in_doubt; /* an earlier attempt may still take effect */
};

static uint64_t monotonic_ms(void *self)
{
    return io_monotonic_us(((struct sql_node_backend *)self)->io) / 1000;
}

static bool gives_up(void *self)
{
    struct sql_node_backend *b = self;
    uint64_t now_ms = monotonic_ms(b);
    bool interrupted = b->interruption(b->owner) != NULL;
    if (interrupted && b->defers_interruption) {
        if (b->interrupted_ms == 0) {
            b->interrupted_ms = now_ms;
        }
        interrupted = now_ms >= b->interrupted_ms + SQL_LIMIT_LOCKED_MS;
    }
    return interrupted || now_ms >= b->deadline_ms;
}

static void start_deadline(struct sql_node_backend *b)
{
    b->deadline_ms = monotonic_ms(b) + SQL_LIMIT_FAILOVER_MS;
}

static bool is_failover(enum err_code code)
{
    return code == ERR_UNAVAILABLE || code == ERR_NOT_LEADER || code == ERR_UNKNOWN_OUTCOME ||
           code == ERR_DEADLINE;
}

static bool uses_tiering(struct sql_node_backend *b)
{
    struct settings *values = b->ops->settings(b->node);
    bool uses = settings_value(values, SETTING_KEY_TIER_COLD_AFTER) != 0;
    settings_unref(values);
    return uses;
}

static void attempt(struct sql_node_backend *b, struct sql_request *r)
{
    r->gives_up = gives_up;
    r->caller = b;
    r->actor = b->actor;
    r->index = 0;
    r->is_impatient = b->is_impatient;
    r->lags = false;
    r->result.session_unknown = false;
    r->result.cold = false;
    if (r->command.body.size > LIMIT_MESSAGE_SIZE_MAX) {
        command_put(&r->encoded, &r->command);
    }
    uint64_t deadline_ms = b->deadline_ms;
    if (r->kind == SQL_REQUEST_PROPOSE && command_adds_rows(r->command.kind) && uses_tiering(b)) {
        /* Extends only the wait for this response, not the time for retries. */
        b->deadline_ms += SQL_LIMIT_RECALL_MS;
    }
    b->ops->call(b->node, r);
    b->deadline_ms = deadline_ms;
    buf_deinit(&r->encoded);
}

static void back_off(struct sql_node_backend *b, struct attempts *a)
{
    a->pause_ms = a->pause_ms == 0 ? PAUSE_MS_FIRST : a->pause_ms + (a->pause_ms / 2);
    a->pause_ms = a->pause_ms < PAUSE_MS_MAX ? a->pause_ms : PAUSE_MS_MAX;
    b->ops->pause(b->node, a->pause_ms);
}

/* Whether waiting for this node to catch up would keep other sessions waiting for locks. */
static bool blocks_others(const struct sql_node_backend *b, const struct sql_request *r)
{
    return r->lags && b->lease != 0;
}

/* Whether another attempt may fare better. If so, it pauses first. */
static bool may_retry(struct sql_node_backend *b, struct attempts *a, const struct sql_request *r)
{
    bool transient = is_failover(r->reply.code);
    if (r->reply.code == ERR_FULL) {
        if (a->full_since_ms == 0) {
            a->full_since_ms = monotonic_ms(b);
        }
        transient = a->in_doubt || monotonic_ms(b) < a->full_since_ms + FULL_MS_MAX;
    }
    if (!transient || r->index != 0 || r->result.cold || r->gate_closed || blocks_others(b, r) ||
        gives_up(b)) {
        return false;
    }
    back_off(b, a);
    return true;
}

/* Converts the last reply into the caller's error. The outcome must be certain: no attempt had an
 * effect, or the last one was answered. */
static enum err_code conclude(struct sql_node_backend *b, const struct sql_request *r,
                              struct err *e)
{
    if (r->reply.code == ERR_OK) {
        return ERR_OK;
    }
    if (r->reply.code == ERR_FENCED) {
        return err_set(
            e, ERR_FENCED,
            "the change was refused, because its locks were lost: the leader changed, or "
            "this node did not reach it in time; repeat the transaction");
    }
    if (!is_failover(r->reply.code) || r->result.cold || r->gate_closed) {
        return err_set_caused(e, r->reply.code, r->reply.cause, "%s", r->reply.text);
    }
    const char *interruption = b->interruption(b->owner);
    if (interruption != NULL) {
        return err_set(e, ERR_CANCELLED, "%s", interruption);
    }
    if (blocks_others(b, r) && !b->is_impatient) {
        /* Collectors repeat an insert after this code, but drop its rows after a conflict. */
        return err_set(e, ERR_UNAVAILABLE, "%s", r->reply.text);
    }
    if (blocks_others(b, r)) {
        return err_set(e, ERR_FENCED,
                       "a session that holds locks does not wait for a lagging node; repeat the "
                       "transaction on another node: %s",
                       r->reply.text);
    }
    return err_set(e, ERR_UNAVAILABLE,
                   "this node has had no working leader for %d s, but another node may work: %s",
                   SQL_LIMIT_FAILOVER_MS / 1000, r->reply.text);
}

static enum err_code repeat(struct sql_node_backend *b, struct sql_request *r, struct err *e)
{
    struct attempts a = {0};
    do {
        attempt(b, r);
    } while (r->reply.code != ERR_OK && may_retry(b, &a, r));
    return conclude(b, r, e);
}

/* --- reads --- */

static uint64_t higher(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static enum err_code pin_from(struct sql_node_backend *b, bool stale, uint64_t index,
                              struct tsdb_view **out, struct err *e)
{
    struct sql_request r = {
        .kind = SQL_REQUEST_PIN, .stale = stale, .index_min = higher(index, b->index_written)};
    start_deadline(b);
    enum err_code code = repeat(b, &r, e);
    *out = r.view;
    return code;
}

static enum err_code pin(void *self, bool stale, struct tsdb_view **out, struct err *e)
{
    struct sql_node_backend *b = self;
    return pin_from(b, stale, b->index_granted, out, e);
}

static enum err_code pin_at(void *self, uint64_t index, struct tsdb_view **out, struct err *e)
{
    return pin_from(self, true, index, out, e);
}

static void unpin(void *self, struct tsdb_view *view)
{
    struct sql_node_backend *b = self;
    b->ops->unpin(b->node, view);
}

/* Waits until this node has applied 'index', because the leader responds before its followers
 * apply. A failure is ignored, since the command's outcome is known by then. Index 0 waits for all
 * that the leader has. */
static void catch_up(struct sql_node_backend *b, uint64_t index)
{
    struct sql_request r = {.kind = SQL_REQUEST_CATCH_UP, .stale = index != 0, .index_min = index};
    (void)repeat(b, &r, NULL);
}

static enum err_code sync_log(void *self, struct err *e)
{
    struct sql_request r = {.kind = SQL_REQUEST_SYNC};
    start_deadline(self);
    return repeat(self, &r, e);
}

/* A user or password that another node has just acknowledged must work here. But an operator must
 * also be able to log in while there is no leader, so the read barrier may fail. */
static void catch_up_for_login(struct sql_node_backend *b)
{
    b->deadline_ms = monotonic_ms(b) + SQL_LIMIT_LOGIN_BARRIER_MS;
    attempt(b, &(struct sql_request){.kind = SQL_REQUEST_CATCH_UP});
}

static enum err_code confirm(void *self, enum sql_confirmation what, struct err *e)
{
    struct sql_node_backend *b = self;
    struct sql_request r = {.kind = SQL_REQUEST_CONFIRM, .confirmation = what};
    if (what == SQL_CONFIRM_LOGIN) {
        catch_up_for_login(b);
    }
    attempt(b, &r);
    return conclude(b, &r, e);
}

/* --- changes --- */

static enum setting_commit commit_mode(struct sql_node_backend *b)
{
    if (b->commit != SETTING_COMMIT_AUTO) {
        return b->commit;
    }
    struct settings *values = b->ops->settings(b->node);
    enum setting_commit mode =
        (enum setting_commit)settings_value(values, SETTING_KEY_SYNCHRONOUS_COMMIT);
    settings_unref(values);
    return mode;
}

static void set_commit_mode(void *self, unsigned mode)
{
    ((struct sql_node_backend *)self)->commit = (enum setting_commit)mode;
}

static struct sql_request_id take_id(struct sql_id_pool *pool)
{
    pthread_mutex_lock(&pool->mutex);
    struct sql_request_id id =
        pool->count > 0 ? pool->ids[--pool->count] : (struct sql_request_id){0};
    pthread_mutex_unlock(&pool->mutex);
    return id;
}

static void return_id(struct sql_id_pool *pool, struct sql_request_id id)
{
    if (id.session == 0) {
        return;
    }
    pthread_mutex_lock(&pool->mutex);
    if (pool->count < SQL_COUNT(pool->ids)) {
        pool->ids[pool->count++] = id;
    }
    pthread_mutex_unlock(&pool->mutex);
}

static enum err_code open_session(struct sql_node_backend *b, struct sql_request_id *id,
                                  struct err *e)
{
    struct buf body = {0};
    wire_put_fixed64(&body, PB_OPEN_SESSION_NONCE, io_entropy_u64(b->io));
    struct sql_request r = {.kind = SQL_REQUEST_PROPOSE,
                            .command = {.kind = COMMAND_OPEN_SESSION, .body = buf_bytes(&body)}};
    enum err_code code = repeat(b, &r, e);
    buf_deinit(&body);
    *id = (struct sql_request_id){.session = code == ERR_OK ? r.result.session : 0};
    return code;
}

static bool attempt_command(struct sql_node_backend *b, struct sql_request *r, bool may_repeat)
{
    struct attempts a = {0};
    do {
        b->defers_interruption = b->lease != 0;
        attempt(b, r);
        /* Without a request id, this refusal says nothing of an earlier attempt. */
        if (r->result.session_unknown || (r->reply.code == ERR_FENCED && r->command.session == 0)) {
            return a.in_doubt;
        }
        bool unknown = r->reply.code == ERR_UNKNOWN_OUTCOME || r->reply.code == ERR_DEADLINE;
        if (r->reply.code == ERR_OK || r->index != 0) {
            return unknown;
        }
        a.in_doubt |= unknown;
        b->defers_interruption &= a.in_doubt;
    } while ((may_repeat || !a.in_doubt) && may_retry(b, &a, r));
    return a.in_doubt;
}

/* Returns whether the command may have taken effect although no attempt says so. */
static bool send_command(struct sql_node_backend *b, struct sql_request *r, bool may_repeat)
{
    r->command.lease = b->lease;
    b->interrupted_ms = 0;
    bool in_doubt = attempt_command(b, r, may_repeat);
    b->defers_interruption = false;
    if (in_doubt && b->lease != 0) {
        b->ops->give_up_lease(b->node, b->lease);
    }
    return in_doubt;
}

/* Whether the command only allocates row ids or sequence values. Its response has the whole result.
 * Waiting to apply it before the next read would stall a follower until the leader's next
 * heartbeat. */
static bool is_draw(const struct command *command)
{
    struct table_control k;
    return command->kind == COMMAND_TABLE_CONTROL &&
           table_control_read(command->body, &k, NULL) == ERR_OK && k.action == CONTROL_DRAW;
}

static enum err_code conclude_change(struct sql_node_backend *b, const struct sql_request *r,
                                     bool in_doubt, struct err *e)
{
    if (in_doubt) {
        const char *interruption = b->interruption(b->owner);
        return err_set(e, ERR_UNKNOWN_OUTCOME, "the change may or may not have taken effect: %s",
                       interruption != NULL ? interruption : r->reply.text);
    }
    enum err_code code = conclude(b, r, e);
    if (code == ERR_OK && r->index > b->index_written && !is_draw(&r->command)) {
        b->index_written = r->index;
    }
    if (code == ERR_OK && r->commit == SETTING_COMMIT_REMOTE_APPLY &&
        !b->ops->is_standalone(b->node)) {
        b->index_awaited = b->index_written;
    }
    /* Catch up after a refusal too, because the session then compares its catalog with the one that
     * the leader had. */
    if (code == ERR_OK ? command_is_metadata(r->command.kind) : !is_failover(r->reply.code)) {
        catch_up(b, r->index);
    }
    return code;
}

/* Sends the command with a request id, and returns whether its outcome is in doubt. The cluster
 * evicts the least used client sessions, and a command of an evicted session has no effect. */
static bool send_with_id(struct sql_node_backend *b, struct sql_request *r,
                         struct sql_request_id *id)
{
    r->command.session = id->session;
    r->command.sequence = ++id->sequence;
    r->command.sequence_open = id->sequence;
    bool in_doubt = send_command(b, r, true);
    if (r->result.session_unknown) {
        id->session = 0;
    }
    return in_doubt;
}

/* Proposes a change, with a request id for safe retries. A standalone node uses none, because it
 * has no failover. At WAL level 0 it also logs no sessions, so recovery would refuse a definition
 * that names one. The node may become standalone while a session is being opened. */
static enum err_code propose(void *self, enum command_kind kind, struct bytes body,
                             struct tsdb_result *out, struct err *e)
{
    struct sql_node_backend *b = self;
    struct sql_request r = {.kind = SQL_REQUEST_PROPOSE, .commit = commit_mode(b)};
    struct sql_request_id id = {0};
    bool in_doubt = false;
    start_deadline(b);
    b->deadline_ms += body.size / SLOWEST_BYTES_PER_MS;
    do {
        r.command = (struct command){.kind = kind, .body = body};
        id = b->ops->is_standalone(b->node) ? (struct sql_request_id){0} : take_id(b->ids);
        if (id.session == 0 && !b->ops->is_standalone(b->node)) {
            enum err_code code = open_session(b, &id, e);
            if (code != ERR_OK) {
                *out = r.result;
                return code;
            }
            if (b->ops->is_standalone(b->node)) {
                id.session = 0;
            }
        }
        in_doubt = id.session != 0 ? send_with_id(b, &r, &id) : send_command(b, &r, false);
    } while (r.result.session_unknown && !in_doubt && !gives_up(b));
    return_id(b->ids, id);
    *out = r.result;
    return conclude_change(b, &r, in_doubt, e);
}

static enum err_code checkpoint(void *self, struct err *e)
{
    struct sql_node_backend *b = self;
    struct sql_request barrier = {.kind = SQL_REQUEST_CATCH_UP};
    struct sql_request r = {.kind = SQL_REQUEST_CHECKPOINT};
    start_deadline(b);
    /* A read barrier first, which fails early if there is no leader. */
    enum err_code code = repeat(b, &barrier, e);
    b->deadline_ms += SQL_LIMIT_CHECKPOINT_MS;
    if (code == ERR_OK) {
        code = repeat(b, &r, e);
    }
    if (code == ERR_OK) {
        r = (struct sql_request){.kind = SQL_REQUEST_CHECKPOINTED, .index_min = r.index};
        code = repeat(b, &r, e);
    }
    return code;
}

/* A tiering request may take hours. It is retried only a few times, because each attempt waits for
 * a store that may be down. */
/* A failure of the object store is not retried, because the leader has already waited for the
 * store. */
static bool may_repeat_tier(const struct sql_request *r)
{
    return is_failover(r->reply.code) && !r->result.cold;
}

static enum err_code tier(void *self, struct sql_tier_call *call, struct err *e)
{
    struct sql_node_backend *b = self;
    struct sql_request r = {.kind = SQL_REQUEST_TIER, .tier = *call};
    for (unsigned i = 0; i == 0 || (i < TIER_ATTEMPTS_MAX && may_repeat_tier(&r)); i++) {
        start_deadline(b);
        enum err_code code = repeat(b, &(struct sql_request){.kind = SQL_REQUEST_CATCH_UP}, e);
        if (code != ERR_OK) {
            return code;
        }
        b->deadline_ms = UINT64_MAX;
        attempt(b, &r);
        if (r.reply.code != ERR_OK && b->interruption(b->owner) != NULL) {
            return err_set(e, ERR_CANCELLED, "%s", b->interruption(b->owner));
        }
    }
    if (r.reply.code != ERR_OK) {
        return err_set(e, is_failover(r.reply.code) ? ERR_UNAVAILABLE : r.reply.code, "%s",
                       r.reply.text);
    }
    call->count = r.result.rows;
    start_deadline(b);
    catch_up(b, 0); /* so that pg_stat_tier on this node shows the result */
    return ERR_OK;
}

/* Setting a value twice is harmless, so it needs no request id. */
static enum err_code set_setting(void *self, const char *name, const char *value, struct buf *note,
                                 struct err *e)
{
    struct sql_node_backend *b = self;
    struct buf body = {0};
    wire_put_str(&body, PB_SET_SETTING_NAME, name);
    wire_put_str(&body, PB_SET_SETTING_VALUE, value != NULL ? value : "");
    wire_put_uint(&body, PB_SET_SETTING_RESET, value == NULL ? 1 : 0);
    struct sql_request r = {.kind = SQL_REQUEST_PROPOSE,
                            .commit = commit_mode(b),
                            .command = {.kind = COMMAND_SET_SETTING, .body = buf_bytes(&body)}};
    enum setting_key key = settings_key_of(bytes_str(name));
    /* A change of the WAL level waits for a checkpoint, however long that takes. */
    bool slow = key == SETTING_KEY_TS_WAL_LEVEL;
    b->deadline_ms = monotonic_ms(b) + (slow ? SQL_LIMIT_CHECKPOINT_MS : SQL_LIMIT_FAILOVER_MS);
    enum err_code code = conclude_change(b, &r, send_command(b, &r, true), e);
    buf_deinit(&body);
    if (code != ERR_OK) {
        return code;
    }
    buf_put_bytes(note, bytes_str(r.reply.text));
    struct err why;
    if (settings_needs_checkpoint(key) && checkpoint(b, &why) != ERR_OK) {
        return err_set(e, ERR_UNKNOWN_OUTCOME, SETTINGS_NOT_IN_FORCE ": %s", why.text);
    }
    return ERR_OK;
}

/* --- locks --- */

/* Acquires locks. SQL_LIMIT_FAILOVER_MS limits only the time without a leader, not the wait in a
 * lock queue. */
static enum err_code acquire_locks(void *self, struct sql_lock_call *call, struct err *e)
{
    struct sql_node_backend *b = self;
    struct sql_request r = {.kind = SQL_REQUEST_LOCK,
                            .lock = {.session = b->process_id,
                                     .lease_required = call->lease,
                                     .request = call->request}};
    struct attempts a = {0};
    uint64_t served_ms = monotonic_ms(b);
    b->deadline_ms = call->timeout_ms != 0 ? served_ms + call->timeout_ms : UINT64_MAX;
    do {
        attempt(b, &r);
        if (r.lock.lease != 0) {
            served_ms = monotonic_ms(b);
        }
    } while (r.reply.code != ERR_OK && monotonic_ms(b) < served_ms + SQL_LIMIT_FAILOVER_MS &&
             may_retry(b, &a, &r));
    if (r.reply.code == ERR_OK) {
        call->lease = r.lock.lease;
        call->response = r.lock.response;
        b->index_granted = higher(b->index_granted, r.lock.response.index);
    } else if (is_failover(r.reply.code) && b->interruption(b->owner) == NULL &&
               monotonic_ms(b) >= b->deadline_ms) {
        return err_set(e, ERR_DEADLINE, "the lock timeout has passed");
    }
    return conclude(b, &r, e);
}

static void release_locks(void *self, uint64_t lease, const struct lock *locks, size_t count)
{
    struct sql_node_backend *b = self;
    b->ops->release(b->node,
                    &(struct lock_release){lease, b->process_id, b->index_written, locks, count});
}

static void use_lease(void *self, uint64_t lease, bool binds_session, bool is_impatient)
{
    struct sql_node_backend *b = self;
    b->lease = lease;
    b->is_impatient = is_impatient;
    atomic_store_explicit(&b->bound_lease, binds_session ? lease : 0, memory_order_relaxed);
}

static bool has_lease(void *self, uint64_t lease)
{
    struct sql_node_backend *b = self;
    return b->ops->lease(b->node) == lease;
}

static void give_up_lease(void *self, uint64_t lease)
{
    struct sql_node_backend *b = self;
    b->ops->give_up_lease(b->node, lease);
}

static enum err_code list_locks(void *self, struct buf *out, struct err *e)
{
    struct sql_request r = {.kind = SQL_REQUEST_LOCK_LIST, .status = out};
    start_deadline(self);
    return repeat(self, &r, e);
}

static bool grants_are_barriers(void *self)
{
    struct sql_node_backend *b = self;
    return !b->ops->is_standalone(b->node);
}

static const struct sql_lock_backend lock_calls = {
    .acquire = acquire_locks,
    .release = release_locks,
    .use_lease = use_lease,
    .has_lease = has_lease,
    .give_up_lease = give_up_lease,
    .grants_are_barriers = grants_are_barriers,
    .list = list_locks,
};

/* --- status and other calls --- */

static enum err_code cluster_status(void *self, struct buf *answer, struct err *e)
{
    struct sql_request r = {.kind = SQL_REQUEST_STATUS, .status = answer};
    start_deadline(self);
    return repeat(self, &r, e);
}

static bool voters_have_applied(struct bytes status, uint64_t index)
{
    struct cursor in = cursor_of(status);
    for (struct node_progress n; cluster_status_next(&in, &n);) {
        if (n.votes && n.reachable && n.applied_index < index) {
            return false;
        }
    }
    return true;
}

/* Waits until the voters have applied the connection's change. As in PostgreSQL, only an
 * interruption ends the wait for a voter that responds but keeps lagging. */
static enum err_code await_apply(void *self, struct err *e)
{
    struct sql_node_backend *b = self;
    struct attempts a = {0};
    struct buf status = {0};
    enum err_code code = ERR_OK;
    if (b->index_awaited != 0) {
        /* Let this node catch up first, to save status requests, each of which may wait for a
         * silent peer. */
        start_deadline(b);
        catch_up(b, 0);
    }
    while (b->index_awaited != 0 && code == ERR_OK) {
        buf_reset(&status);
        struct sql_request r = {.kind = SQL_REQUEST_STATUS, .status = &status, .voters_only = true};
        start_deadline(b);
        code = repeat(b, &r, e);
        const char *interruption = b->interruption(b->owner);
        if (code != ERR_OK || voters_have_applied(buf_bytes(&status), b->index_awaited)) {
            break;
        }
        if (interruption != NULL) {
            code = err_set(e, ERR_CANCELLED, "%s", interruption);
        } else {
            back_off(b, &a);
        }
    }
    b->index_awaited = 0;
    buf_deinit(&status);
    return code;
}

static enum err_code read_figures(void *self, unsigned kind, void *figures, struct err *e)
{
    struct sql_request r = {.kind = SQL_REQUEST_FIGURES, .figures_kind = kind, .figures = figures};
    start_deadline(self);
    return repeat(self, &r, e);
}

static enum err_code ask_peers(void *self, struct bytes request, struct buf *out, struct err *e)
{
    struct sql_request r = {.kind = SQL_REQUEST_PEERS,
                            .status = out,
                            .for_peers = request,
                            .peers_deadline_ms = monotonic_ms(self) + SQL_LIMIT_PEERS_MS};
    start_deadline(self);
    attempt(self, &r);
    return conclude(self, &r, e);
}

static enum err_code measure_disk(void *self, struct sql_disk_figures *out, struct err *e)
{
    return sql_disk_usage_measure(((struct sql_node_backend *)self)->data_dir, out, e);
}

void sql_node_backend_forward_cancel(struct sql_node_backend *b, uint32_t process_id,
                                     uint32_t secret)
{
    struct sql_request r = {.kind = SQL_REQUEST_CANCEL, .process_id = process_id, .secret = secret};
    b->deadline_ms = monotonic_ms(b) + SQL_LIMIT_CANCEL_MS;
    attempt(b, &r);
}

static bool is_cut_off(void *self)
{
    struct sql_node_backend *b = self;
    return b->ops->is_cut_off != NULL && b->ops->is_cut_off(b->node);
}

static int64_t now_ns(void *self)
{
    return io_wall_us(((struct sql_node_backend *)self)->io) * 1000;
}

static void pause_for(void *self, uint64_t ms)
{
    struct sql_node_backend *b = self;
    b->ops->pause(b->node, ms);
}

static struct catalog *current_catalog(void *self)
{
    struct sql_node_backend *b = self;
    return b->ops->catalog(b->node);
}

static struct settings *current_settings(void *self)
{
    struct sql_node_backend *b = self;
    return b->ops->settings(b->node);
}

static struct access *current_access(void *self, const struct access *known)
{
    struct sql_node_backend *b = self;
    return b->ops->access != NULL ? b->ops->access(b->node, known) : NULL;
}

struct sql_backend sql_node_backend_calls(struct sql_node_backend *b, struct sql_memory_pool *pool)
{
    return (struct sql_backend){
        .self = b,
        .io = b->io,
        .pool = pool,
        .now_ns = now_ns,
        .monotonic_ms = monotonic_ms,
        .pause = pause_for,
        .catalog = current_catalog,
        .settings = current_settings,
        .access = current_access,
        .confirm = confirm,
        .is_cut_off = is_cut_off,
        .pin = pin,
        .pin_at = pin_at,
        .unpin = unpin,
        .propose = propose,
        .set_setting = set_setting,
        .sync = sync_log,
        .checkpoint = checkpoint,
        .tier = tier,
        .cluster_status = cluster_status,
        .set_commit_mode = set_commit_mode,
        .await_apply = await_apply,
        .figures = read_figures,
        .ask_peers = ask_peers,
        .measure_disk = b->data_dir != NULL ? measure_disk : NULL,
        .locks = &lock_calls,
    };
}
