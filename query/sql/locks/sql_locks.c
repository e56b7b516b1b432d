/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks the locks that a session holds, and requests and releases them at the leader through the
 * backend. */
#include "sql/locks/sql_locks.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/queue.h>

#include "base/check.h"
#include "base/mem.h"
#include "locks/lock_map.h"
#include "sql/core/sql_guard.h"
#include "sql/locks/sql_lock_backend.h"
#include "sql/session/sql_trial.h"
#include "tsdb/catalog/catalog.h"

enum { RELEASE_BATCH = 256, KEPT_CAPACITY_MAX = 256, SUBJECT_SIZE = 320 };

/* A lock in one mode that the leader has granted. */
struct held {
    struct lock_map_entry entry; /* must be the first member */
    struct lock lock;
    bool of_transaction;
    uint64_t session_grants;
    LIST_ENTRY(held) of_session; /* linked while session_grants > 0 */

    bool is_changed; /* an attempt of the running statement changed this lock's grants */
    bool is_kept; /* not released before the statement's last attempt ends, even without a grant */
    uint64_t grants_before;   /* session_grants before the statement's first attempt */
    LIST_ENTRY(held) changed; /* linked while 'is_changed' is set */
};

struct sql_locks {
    const struct sql_backend *backend;
    struct sql_activity *activity;
    uint64_t timeout_ms;

    uint64_t lease;   /* 0: the session uses no lease */
    bool keeps_lease; /* keep the lease until the transaction ends, even without a lock */
    bool forbids_retaking, has_retaken;   /* in this transaction */
    struct err retake_error;              /* of the last attempt to take the locks again */
    struct lock_response retake_response; /* valid if that attempt has no error */
    size_t insert_count; /* the locks of the transaction for which is_of_insert() holds */
    uint64_t index;      /* the highest log index that came with any grant */
    /* The log index that sql_locks_catch_up() last saw applied on this node. */
    uint64_t index_applied;
    struct lock_map held;
    LIST_HEAD(, held) of_session;
    struct lock *taken; /* the transaction's locks, in order of acquisition */
    size_t taken_count;
    size_t taken_capacity;
    size_t space_counts[LOCK_SPACE_COUNT]; /* the number of locks in 'taken' for each lock space */

    bool has_attempts;   /* the running statement may be retried */
    size_t taken_before; /* taken_count at the start of the retryable statement */
    LIST_HEAD(, held) changed;

    struct lock released[RELEASE_BATCH]; /* releases not yet sent to the backend */
    size_t released_count;
};

struct sql_locks *sql_locks_open(const struct sql_backend *backend, struct sql_activity *activity)
{
    struct sql_locks *l = mem_zalloc(sizeof *l);
    l->backend = backend;
    l->activity = activity;
    return l;
}

void sql_locks_close(struct sql_locks *l)
{
    sql_locks_end_attempts(l);
    sql_locks_end_transaction(l);
    sql_locks_release_all_for_session(l);
    lock_map_deinit(&l->held);
    mem_free(l->taken);
    mem_free(l);
}

void sql_locks_set_timeout(struct sql_locks *l, uint64_t timeout_ms)
{
    l->timeout_ms = timeout_ms;
}

/* --- what the session holds --- */

static struct lock_map_key key_of(struct lock lock)
{
    return (struct lock_map_key){(uint64_t)lock.scope << 16 | (uint64_t)lock.space << 8 | lock.mode,
                                 lock.key};
}

static struct held *find_held(const struct sql_locks *l, struct lock lock)
{
    return lock_map_find(&l->held, key_of(lock));
}

bool sql_locks_holds(const struct sql_locks *l, struct lock lock)
{
    unsigned modes = lock_modes_of(lock.space);
    unsigned wanted = lock.mode;
    for (unsigned mode = wanted; mode < LOCK_MODE_COUNT; mode++) {
        lock.mode = (uint8_t)mode;
        bool covers = (modes & 1U << mode) != 0 && lock_covers(mode, wanted);
        const struct held *h = covers ? find_held(l, lock) : NULL;
        if (h != NULL && h->of_transaction) {
            return true;
        }
    }
    return false;
}

size_t sql_locks_count(const struct sql_locks *l, enum lock_space space)
{
    return l->space_counts[space];
}

static void note_change(struct sql_locks *l, struct held *h)
{
    if (l->has_attempts && !h->is_changed) {
        h->is_changed = true;
        h->is_kept = h->session_grants > 0;
        h->grants_before = h->session_grants;
        LIST_INSERT_HEAD(&l->changed, h, changed);
    }
}

static void set_grants(struct sql_locks *l, struct held *h, uint64_t count)
{
    note_change(l, h);
    if (h->session_grants == 0 && count > 0) {
        LIST_INSERT_HEAD(&l->of_session, h, of_session);
    } else if (h->session_grants > 0 && count == 0) {
        LIST_REMOVE(h, of_session);
    }
    h->session_grants = count;
}

/* Whether the lock only makes rivals wait. Applying checks keys, names and table versions itself. */
static bool is_of_insert(struct lock lock)
{
    return lock.space == LOCK_SPACE_KEY || lock.space == LOCK_SPACE_NAME ||
           (lock.space == LOCK_SPACE_TABLE && lock.mode <= LOCK_ROW_EXCLUSIVE);
}

static void add_grant(struct sql_locks *l, struct lock lock, bool for_session)
{
    struct held *h = find_held(l, lock);
    if (h == NULL) {
        h = mem_alloc(sizeof *h);
        *h = (struct held){.lock = lock};
        lock_map_add(&l->held, &h->entry, key_of(lock));
    }
    if (for_session) {
        set_grants(l, h, h->session_grants + 1);
    }
    if (!for_session && !h->of_transaction) {
        h->of_transaction = true;
        l->taken = mem_grow(l->taken, &l->taken_capacity, l->taken_count + 1, sizeof *l->taken);
        l->taken[l->taken_count++] = lock;
        l->space_counts[lock.space]++;
        l->insert_count += is_of_insert(lock) ? 1 : 0;
    }
}

/* --- the lease --- */

/* Whether the client relies on a lock that outlasts transactions. RESTORE holds one on a name, and
 * deals with its loss itself. */
static bool has_advisory(const struct sql_locks *l)
{
    const struct held *h = LIST_FIRST(&l->of_session);
    return h != NULL && (h->lock.space != LOCK_SPACE_NAME || LIST_NEXT(h, of_session) != NULL);
}

/* Tells the backend which lease the session uses, and drops the lease when nothing needs it. Call
 * it after each change of the held locks. */
static void follow_lease(struct sql_locks *l)
{
    CHECK(l->insert_count <= l->taken_count);
    if (l->lease != 0) {
        l->lease = l->held.count > 0 || l->keeps_lease ? l->lease : 0;
        l->backend->locks->use_lease(l->backend->self, l->lease, has_advisory(l),
                                     l->taken_count > l->insert_count);
    }
}

static bool may_retake(const struct sql_locks *l)
{
    return l->lease != 0 && !l->keeps_lease && !l->forbids_retaking && LIST_EMPTY(&l->of_session) &&
           l->held.count == l->taken_count && l->taken_count <= LOCK_LIMIT_REQUEST &&
           (l->insert_count == l->taken_count || sql_is_weakened(l->backend, SQL_WEAKEN_RETAKING));
}

void sql_locks_forbid_retaking(struct sql_locks *l)
{
    l->forbids_retaking = true;
}

bool sql_locks_retake(struct sql_locks *l)
{
    if (!may_retake(l)) {
        return false;
    }
    const struct sql_backend *b = l->backend;
    struct sql_lock_call call = {
        {l->taken, l->taken_count, LOCK_WAIT, NULL}, l->timeout_ms, 0, {0}};
    bool was_paused = sql_guard_pause();
    b->locks->give_up_lease(b->self, l->lease); /* the node may not know of its end yet */
    sql_activity_set_lock_wait(l->activity, lock_space_name(l->taken[0].space));
    enum err_code code = b->locks->acquire(b->self, &call, &l->retake_error);
    bool is_granted = code == ERR_OK && call.response.outcome == LOCK_GRANTED;
    l->retake_error.code = code;
    l->retake_response = call.response;
    sql_activity_set_lock_wait(l->activity, NULL);
    if (is_granted) {
        l->lease = call.lease;
        l->has_retaken = true;
        l->index = call.response.index > l->index ? call.response.index : l->index;
        follow_lease(l);
    }
    sql_guard_resume(was_paused);
    return is_granted;
}

bool sql_locks_has_retaken(const struct sql_locks *l)
{
    return l->has_retaken;
}

void sql_locks_give_up_lease(struct sql_locks *l)
{
    if (l->lease != 0) {
        bool was_paused = sql_guard_pause();
        l->backend->locks->give_up_lease(l->backend->self, l->lease);
        sql_guard_resume(was_paused);
    }
}

/* --- errors --- */

static const char *describe(struct lock lock, const char *table, char dst[SUBJECT_SIZE])
{
    const char *part = lock.space == LOCK_SPACE_ROW   ? "row in "
                       : lock.space == LOCK_SPACE_KEY ? "key in "
                                                      : "";
    if (lock.space == LOCK_SPACE_ADVISORY) {
        (void)snprintf(dst, SUBJECT_SIZE, "advisory lock %" PRId64, (int64_t)lock.key);
    } else if (lock.space == LOCK_SPACE_ADVISORY_PAIR) {
        (void)snprintf(dst, SUBJECT_SIZE, "advisory lock (%" PRId32 ", %" PRId32 ")",
                       (int32_t)(lock.key >> 32), (int32_t)lock.key);
    } else if (table != NULL) {
        (void)snprintf(dst, SUBJECT_SIZE, "lock on %srelation \"%.255s\"", part, table);
    } else {
        (void)snprintf(dst, SUBJECT_SIZE, "lock on %sa relation", part);
    }
    return dst;
}

static bool fail_full(struct sql_context *c, const char *who, int count_max)
{
    sql_fail(c, SQLSTATE_OUT_OF_MEMORY, "out of lock memory: %s may hold at most %d locks", who,
             count_max);
    sql_hint(c, "Commit sooner, lock whole tables, or release advisory locks.");
    return false;
}

static bool judge_response(struct sql_context *c, const struct sql_lock_call *call,
                           const char *table)
{
    char subject[SUBJECT_SIZE];
    const struct lock *locks = call->request.locks;
    switch (call->response.outcome) {
    case LOCK_GRANTED:
        break;
    case LOCK_BUSY:
        return sql_fail(c, SQLSTATE_LOCK_NOT_AVAILABLE, "could not obtain %s",
                        describe(locks[call->response.position], table, subject));
    case LOCK_DEADLOCK:
        sql_fail(c, SQLSTATE_DEADLOCK_DETECTED,
                 "deadlock detected: the holder of the %s waits for this session",
                 describe(locks[call->response.position], table, subject));
        sql_hint(c, "Run the transaction again. Take locks in the same order in all sessions.");
        return false;
    case LOCK_FULL:
        return fail_full(c, "all sessions together", LOCK_LIMIT_CLUSTER);
    }
    return true;
}

static bool fail_lock_timeout(struct sql_context *c, const struct lock *awaited, const char *table)
{
    char subject[SUBJECT_SIZE];
    sql_fail(c, SQLSTATE_LOCK_NOT_AVAILABLE, "canceling statement due to lock timeout");
    sql_hint(c, "See pg_locks for the holder of the %s.",
             awaited != NULL ? describe(*awaited, table, subject) : "lock");
    return false;
}

bool sql_locks_fail_with(const struct sql_locks *l, struct sql_context *c, const struct err *e)
{
    if (e->code != ERR_FENCED || !may_retake(l)) {
        return sql_fail_with(c, e);
    }
    if (l->retake_error.code != ERR_OK) {
        return l->retake_error.code == ERR_DEADLINE ? fail_lock_timeout(c, l->taken, NULL)
                                                    : sql_fail_with(c, &l->retake_error);
    }
    const struct sql_lock_call call = {.request.locks = l->taken, .response = l->retake_response};
    return judge_response(c, &call, NULL) &&
           sql_fail(c, SQLSTATE_CANNOT_CONNECT_NOW,
                    "this node keeps losing its locks, but another node may work");
}

static bool fail_lost(const struct sql_locks *l, struct sql_context *c)
{
    struct err e;
    (void)err_set(
        &e, ERR_FENCED,
        "the locks of this session were lost, because the leader changed or did not answer");
    sql_locks_fail_with(l, c, &e);
    if (!may_retake(l)) {
        sql_hint(c, "%s",
                 !has_advisory(l) ? "Run the transaction again."
                                  : "Connect again, and take the advisory locks again.");
    }
    return false;
}

bool sql_locks_check(struct sql_locks *l, struct sql_context *c)
{
    return l->lease == 0 || l->backend->locks->has_lease(l->backend->self, l->lease) ||
           sql_locks_retake(l) || fail_lost(l, c);
}

/* --- acquiring --- */

/* On success, the caller records the grants and then calls follow_lease(). */
static bool ask_leader(struct sql_locks *l, struct sql_context *c, struct lock_request request,
                       const char *table)
{
    if (l->backend->locks == NULL) {
        return sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED, "locks are not available here");
    }
    if (l->held.count + request.count > LOCK_LIMIT_SESSION) {
        return fail_full(c, "one session", LOCK_LIMIT_SESSION);
    }
    bool waits = request.policy == LOCK_WAIT && request.count > 0;
    struct sql_lock_call call;
    struct err e;
    enum err_code code = ERR_FENCED;
    for (unsigned i = 0;
         i <= SQL_LOCKS_RETAKES_MAX && code == ERR_FENCED && (i == 0 || sql_locks_retake(l)); i++) {
        call = (struct sql_lock_call){request, waits ? l->timeout_ms : 0, l->lease, {0}};
        sql_activity_set_lock_wait(
            l->activity, waits ? lock_space_name(request.locks[request.count - 1].space) : NULL);
        code = l->backend->locks->acquire(l->backend->self, &call, &e);
        sql_activity_set_lock_wait(l->activity, NULL);
    }
    if (code == ERR_DEADLINE) {
        return fail_lock_timeout(c, waits ? request.locks : NULL, table);
    }
    if (code != ERR_OK) {
        return code == ERR_FENCED ? fail_lost(l, c) : sql_fail_with(c, &e);
    }
    if (!judge_response(c, &call, table)) {
        return false;
    }
    l->lease = call.lease;
    l->index = call.response.index > l->index ? call.response.index : l->index;
    return true;
}

/* Whether the request is unnecessary because the transaction holds a covering lock, which lasts at
 * least as long as the new lock would. */
static bool is_covered(const struct sql_locks *l, struct lock lock, bool for_session)
{
    return !for_session && sql_locks_holds(l, lock);
}

static bool acquire(struct sql_locks *l, struct sql_context *c, const struct lock_request *request,
                    const char *table, bool for_session)
{
    size_t count = request->count;
    struct lock *missing = mem_array(count + 1, sizeof *missing + sizeof(size_t) + sizeof(bool));
    size_t *positions = (size_t *)(missing + count);
    struct lock_request rest = {missing, 0, request->policy, (bool *)(positions + count)};
    for (size_t i = 0; i < count; i++) {
        struct lock lock = request->locks[i];
        CHECK(lock_is_valid(lock));
        if (find_held(l, lock) == NULL && !is_covered(l, lock, for_session)) {
            positions[rest.count] = i;
            rest.granted[rest.count] = true;
            missing[rest.count++] = lock;
        }
    }
    bool ok = rest.count == 0 || ask_leader(l, c, rest, table);
    for (size_t i = 0, k = 0; ok && i < count; i++) {
        bool is_new = k < rest.count && positions[k] == i;
        bool granted = !is_new || rest.granted[k++];
        if (granted && (is_new || !is_covered(l, request->locks[i], for_session))) {
            add_grant(l, request->locks[i], for_session);
        }
        if (request->granted != NULL) {
            request->granted[i] = granted;
        }
    }
    mem_free(missing);
    follow_lease(l);
    return ok;
}

bool sql_locks_acquire(struct sql_locks *l, struct sql_context *c,
                       const struct lock_request *request, const char *table, uint64_t *index)
{
    if (request->count > LOCK_LIMIT_REQUEST) {
        return sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                        "at most %d locks can be requested at once", LOCK_LIMIT_REQUEST);
    }
    bool was_paused = sql_guard_pause();
    bool ok = !sql_failed(c) && sql_locks_check(l, c) && acquire(l, c, request, table, false);
    sql_guard_resume(was_paused);
    if (index != NULL) {
        *index = l->index;
    }
    return ok;
}

bool sql_locks_acquire_for_session(struct sql_locks *l, struct sql_context *c,
                                   const struct lock_request *request)
{
    CHECK(request->count == 1);
    bool was_paused = sql_guard_pause();
    bool ok = !sql_failed(c) && sql_locks_check(l, c) && acquire(l, c, request, NULL, true);
    sql_guard_resume(was_paused);
    return ok;
}

bool sql_locks_catch_up(struct sql_locks *l, struct sql_context *c)
{
    const struct sql_backend *b = l->backend;
    struct tsdb_view *view = NULL;
    struct err e;
    bool was_paused = sql_guard_pause();
    bool ok = l->index <= l->index_applied || b->pin_at(b->self, l->index, &view, &e) == ERR_OK;
    if (view != NULL) {
        l->index_applied = tsdb_view_index(view);
        b->unpin(b->self, view);
    }
    sql_guard_resume(was_paused);
    return ok || sql_fail_with(c, &e);
}

uint64_t sql_locks_lease(struct sql_locks *l, struct sql_context *c)
{
    bool was_paused = sql_guard_pause();
    bool ok =
        l->lease != 0 ? sql_locks_check(l, c) : ask_leader(l, c, (struct lock_request){0}, NULL);
    l->keeps_lease |= ok;
    follow_lease(l);
    sql_guard_resume(was_paused);
    return ok ? l->lease : 0;
}

/* --- releasing --- */

static void send_releases(struct sql_locks *l)
{
    if (l->released_count > 0) {
        bool was_paused = sql_guard_pause();
        l->backend->locks->release(l->backend->self, l->lease, l->released, l->released_count);
        sql_guard_resume(was_paused);
        l->released_count = 0;
    }
}

static void release_if_unused(struct sql_locks *l, struct held *h)
{
    if (h->of_transaction || h->session_grants > 0 || h->is_kept) {
        return;
    }
    if (h->is_changed) {
        LIST_REMOVE(h, changed);
    }
    l->released[l->released_count++] = h->lock;
    lock_map_remove(&l->held, &h->entry);
    mem_free(h);
    if (l->released_count == RELEASE_BATCH) {
        send_releases(l);
    }
}

size_t sql_locks_savepoint(const struct sql_locks *l)
{
    return l->taken_count;
}

void sql_locks_release_to(struct sql_locks *l, size_t mark)
{
    while (l->taken_count > mark) {
        struct held *h = find_held(l, l->taken[--l->taken_count]);
        CHECK(h != NULL);
        h->of_transaction = false;
        l->space_counts[h->lock.space]--;
        l->insert_count -= is_of_insert(h->lock) ? 1 : 0;
        release_if_unused(l, h);
    }
    send_releases(l);
    follow_lease(l);
}

void sql_locks_end_transaction(struct sql_locks *l)
{
    l->keeps_lease = false;
    l->forbids_retaking = l->has_retaken = false;
    sql_locks_release_to(l, 0);
    if (l->taken_capacity > KEPT_CAPACITY_MAX) {
        mem_free(l->taken);
        l->taken = NULL;
        l->taken_capacity = 0;
    }
}

static void release_grants(struct sql_locks *l, struct held *h, uint64_t count)
{
    set_grants(l, h, h->session_grants - count);
    release_if_unused(l, h);
}

bool sql_locks_release_for_session(struct sql_locks *l, struct lock lock)
{
    struct held *h = find_held(l, lock);
    if (h == NULL || h->session_grants == 0) {
        return false;
    }
    release_grants(l, h, 1);
    send_releases(l);
    follow_lease(l);
    return true;
}

void sql_locks_release_all_for_session(struct sql_locks *l)
{
    for (struct held *h = LIST_FIRST(&l->of_session), *next; h != NULL; h = next) {
        next = LIST_NEXT(h, of_session);
        release_grants(l, h, h->session_grants);
    }
    send_releases(l);
    follow_lease(l);
}

/* --- attempts --- */

void sql_locks_begin_attempts(struct sql_locks *l)
{
    CHECK(!l->has_attempts);
    l->has_attempts = true;
    l->taken_before = l->taken_count;
}

/* Undoes the transaction-level advisory locks of the last attempt. Locks on tables, rows and keys
 * are kept, in their order. */
static void undo_transaction_grants(struct sql_locks *l)
{
    for (size_t i = l->taken_before, end = l->taken_count, count = i; i < end; i++) {
        struct lock lock = l->taken[i];
        if (lock.space != LOCK_SPACE_ADVISORY && lock.space != LOCK_SPACE_ADVISORY_PAIR) {
            l->taken[count++] = lock;
            continue;
        }
        struct held *h = find_held(l, lock);
        CHECK(h != NULL);
        note_change(l, h);
        h->of_transaction = false;
        l->space_counts[lock.space]--;
        l->insert_count -= is_of_insert(lock) ? 1 : 0;
        l->taken_count--;
    }
}

void sql_locks_undo_attempt(struct sql_locks *l)
{
    CHECK(l->has_attempts);
    undo_transaction_grants(l);
    for (struct held *h = LIST_FIRST(&l->changed); h != NULL; h = LIST_NEXT(h, changed)) {
        set_grants(l, h, h->grants_before);
        h->is_kept = true;
    }
    follow_lease(l);
}

void sql_locks_end_attempts(struct sql_locks *l)
{
    l->has_attempts = false;
    if (LIST_EMPTY(&l->changed)) {
        return;
    }
    for (struct held *h = LIST_FIRST(&l->changed), *next; h != NULL; h = next) {
        next = LIST_NEXT(h, changed);
        h->is_changed = false;
        h->is_kept = false;
        release_if_unused(l, h);
    }
    LIST_INIT(&l->changed);
    send_releases(l);
    follow_lease(l);
}
