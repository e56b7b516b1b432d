/* SPDX-License-Identifier: Apache-2.0 */
/* Queues and runs the range requests for cold parts, shares them among readers, and stores the
 * results in the disk cache. Implements cold_store.h and cold_fetch.h. */
#include "tsdb/cold/cold_store.h"

#include <pthread.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/cold/cold_cache.h"
#include "tsdb/cold/cold_fetch.h"
#include "tsdb/cold/cold_objects.h"
#include "tsdb/cold/cold_wait.h"

enum {
    RETRY_MS = 500,
    SILENCE_S = 10,
    /* A failure is reported only this long, because without new reads the store's state is
     * unknown. */
    FAILURE_SHOWN_S = 60,
    CHANCE_US = 250 * 1000, /* how long a reader waits for a store that has stopped responding */
    LOOK_US = 10 * 1000,    /* how often a waiting reader asks whether it is cancelled */
    PLANNED_MAX = 64,       /* limit on queued requests that no reader waits for */
    KEPT_PIECES_MAX = 256,
    DAMAGED_MAX = 64,
    ORIGIN_READS_MAX = 5,
};

enum kind { PIECES, ORIGIN, IDENTITY };

/* QUEUED ──► RUNNING ──► STORING ──► KEPT ──► GONE
 *      └──────────┴───────────┴──────────────────┘
 *
 * From STORING on, readers copy from the request. It is KEPT in memory if the disk cache did not
 * store all of it. It is in the store's list until it is GONE, and is freed when nobody uses it
 * after that. */
enum state { QUEUED, RUNNING, STORING, KEPT, GONE };

static const unsigned allowed[] = {
    [QUEUED] = 1U << RUNNING | 1U << GONE,
    [RUNNING] = 1U << STORING | 1U << GONE,
    [STORING] = 1U << KEPT | 1U << GONE,
    [KEPT] = 1U << GONE,
    [GONE] = 0,
};

struct request {
    struct request *next;
    enum kind kind;
    enum state state;
    unsigned user_count; /* waiting readers, plus the thread that runs the request */
    bool is_forgotten;   /* a reader has found corrupt bytes in 'content' */
    bool is_before_clearing;
    struct cold_range range;
    struct buf content;
    struct err err;
};

struct cold_store {
    struct cold_store_options options; /* owns 'url'; has no 'cache_dir' */
    struct cold_cache *cache;
    struct object_store *handle; /* used only without fetch threads; opened on first use */
    atomic_bool is_stopped;
    atomic_bool is_unprotected;
    _Atomic uint64_t hit_count;
    pthread_mutex_t mutex; /* guards the remaining fields; never held during I/O */
    pthread_cond_t queued;
    pthread_cond_t answered;
    struct request *requests; /* the oldest first */
    size_t counts[GONE + 1];  /* number of requests in each state */
    size_t kept_size;
    /* Time of the last response, or of the start of a request while none was running. */
    uint64_t heard_us;
    struct cold_store_counts totals;
    struct err last_error;
    bool is_failing; /* a request has failed since the last good response */
    uint64_t first_failure_us, last_failure_us;
    struct cold_key damaged[DAMAGED_MAX];
    size_t damaged_count;
};

static void lock(struct cold_store *s)
{
    int failed = pthread_mutex_lock(&s->mutex);
    CHECK(failed == 0);
}

static void unlock(struct cold_store *s)
{
    (void)pthread_mutex_unlock(&s->mutex);
}

/* --- requests; the caller holds the lock --- */

static void free_if_unused(struct request *r)
{
    if (r->state == GONE && r->user_count == 0) {
        buf_deinit(&r->content);
        mem_free(r);
    }
}

/* May free the request. */
static void set_state(struct cold_store *s, struct request *r, enum state next)
{
    CHECK((allowed[r->state] & 1U << next) != 0);
    s->counts[r->state]--;
    s->counts[next]++;
    s->kept_size += next == KEPT ? r->range.size : 0;
    s->kept_size -= r->state == KEPT ? r->range.size : 0;
    r->state = next;
    if (next == GONE) {
        struct request **link = &s->requests;
        while (*link != r) {
            CHECK(*link != NULL);
            link = &(*link)->next;
        }
        *link = r->next;
        free_if_unused(r);
    }
}

static struct request *add_request(struct cold_store *s, enum kind kind,
                                   const struct cold_range *range)
{
    struct request **link = &s->requests;
    while (*link != NULL) {
        link = &(*link)->next;
    }
    *link = mem_zalloc(sizeof **link);
    (*link)->kind = kind;
    (*link)->range = *range;
    s->counts[QUEUED]++;
    (void)pthread_cond_signal(&s->queued);
    return *link;
}

static bool overlaps(const struct request *r, const struct cold_range *x)
{
    return r->kind == PIECES && r->range.offset < x->offset + x->size &&
           x->offset < r->range.offset + r->range.size && r->range.object == x->object &&
           cold_key_equal(&r->range.key, &x->key);
}

/* The request that has or will have the byte at 'offset' of the range's object, or NULL. */
static struct request *find_request(const struct cold_store *s, const struct cold_range *range,
                                    size_t offset)
{
    const struct cold_range byte = {range->key, range->object, range->object_size, offset, 1};
    struct request *r = s->requests;
    while (r != NULL && (r->is_forgotten || !overlaps(r, &byte))) {
        r = r->next;
    }
    return r;
}

static struct cold_piece piece_at(const struct cold_store *s, const struct cold_range *range,
                                  size_t offset)
{
    return (struct cold_piece){range->key, range->object, offset / s->options.piece_size};
}

static size_t piece_end(const struct cold_store *s, const struct cold_range *range, size_t offset)
{
    size_t end = (offset / s->options.piece_size + 1) * s->options.piece_size;
    return end < range->object_size ? end : range->object_size;
}

static bool is_missing(struct cold_store *s, const struct cold_range *range, size_t offset)
{
    const struct cold_piece piece = piece_at(s, range, offset);
    return !cold_cache_has(s->cache, &piece) && find_request(s, range, offset) == NULL;
}

/* Requests the piece at 'offset', and the missing ones of the range that follow it directly. */
static struct request *request_pieces(struct cold_store *s, const struct cold_range *range,
                                      size_t offset)
{
    size_t end = piece_end(s, range, offset);
    for (size_t count = 1; count < COLD_REQUEST_PIECES_MAX && end < range->offset + range->size &&
                           is_missing(s, range, end);
         count++) {
        end = piece_end(s, range, end);
    }
    struct cold_range pieces = *range;
    pieces.offset = offset - offset % s->options.piece_size;
    pieces.size = end - pieces.offset;
    return add_request(s, PIECES, &pieces);
}

/* --- failures; the caller holds the lock --- */

static bool is_failing(const struct cold_store *s, uint64_t now_us)
{
    return s->is_failing && now_us < s->last_failure_us + FAILURE_SHOWN_S * UINT64_C(1000000);
}

static void note_outcome(struct cold_store *s, const struct err *outcome)
{
    s->totals.failure_count += outcome->code != ERR_OK ? 1 : 0;
    if (outcome->code == ERR_CANCELLED) {
        return;
    }
    if (outcome->code != ERR_OK) {
        s->last_error = *outcome;
    }
    if (outcome->code == ERR_UNAVAILABLE) {
        uint64_t now_us = io_monotonic_us(s->options.io);
        if (!is_failing(s, now_us)) {
            s->first_failure_us = now_us;
        }
        s->last_failure_us = now_us;
    }
    s->is_failing = outcome->code == ERR_UNAVAILABLE;
}

/* --- running requests --- */

static bool is_fetch_cancelled(void *context)
{
    const struct cold_store *s = context;
    return atomic_load(&s->is_stopped) || cold_wait_is_cancelled();
}

static struct object_store *open_handle(struct cold_store *s)
{
    struct object_store *handle = s->options.stores->open(s->options.stores);
    /* Do not retry without fetch threads, because the delay would block the only working thread. */
    handle->patience = (struct object_patience){.retry_ms = s->options.has_threads ? RETRY_MS : 0,
                                                .is_cancelled = is_fetch_cancelled,
                                                .context = s};
    return handle;
}

static enum err_code send_request(struct cold_store *s, struct object_store *handle,
                                  struct request *r)
{
    const struct cold_place place = {handle, s->options.url};
    const struct cold_range *x = &r->range;
    enum err_code code =
        r->kind == IDENTITY
            ? cold_identity_check(&place, x->key.cluster_id, &r->err)
            : cold_objects_get(&place, &x->key, x->object,
                               (struct object_range){x->offset, x->size}, &r->content, &r->err);
    return code == ERR_CANCELLED && atomic_load(&s->is_stopped)
               ? err_set(&r->err, ERR_UNAVAILABLE, "the node is stopping")
               : code;
}

static bool store_pieces(struct cold_store *s, const struct request *r)
{
    const struct cold_range *x = &r->range;
    bool is_stored = true;
    for (size_t at = x->offset; at < x->offset + x->size && is_stored; at = piece_end(s, x, at)) {
        const struct cold_piece piece = piece_at(s, x, at);
        is_stored =
            cold_cache_put(s->cache, &piece,
                           bytes_of(r->content.data + (at - x->offset), piece_end(s, x, at) - at));
    }
    /* In a small cache, the later pieces may have evicted the first. */
    const struct cold_piece first = piece_at(s, x, x->offset);
    return is_stored && cold_cache_has(s->cache, &first);
}

static void keep(struct cold_store *s, struct request *kept)
{
    set_state(s, kept, KEPT);
    size_t size_max = (size_t)KEPT_PIECES_MAX * s->options.piece_size;
    for (struct request *r = s->requests, *next; r != NULL; r = next) {
        next = r->next;
        if (r->state == KEPT && r != kept &&
            (s->kept_size > size_max || s->counts[KEPT] > KEPT_PIECES_MAX)) {
            set_state(s, r, GONE);
        }
    }
}

/* Fails all queued requests at once. In an outage they would otherwise fail slowly, one after the
 * other. */
static void fail_queued(struct cold_store *s, const struct err *why)
{
    for (struct request *r = s->requests, *next; r != NULL; r = next) {
        next = r->next;
        if (r->state == QUEUED) {
            r->err = *why;
            set_state(s, r, GONE);
        }
    }
}

/* Runs a request. The caller holds the lock, which is released during I/O. May free the request. */
static void run_request(struct cold_store *s, struct object_store *handle, struct request *r)
{
    if (s->counts[RUNNING] == 0) {
        s->heard_us = io_monotonic_us(s->options.io);
    }
    set_state(s, r, RUNNING);
    r->user_count++;
    unlock(s);
    enum err_code code = send_request(s, handle, r);
    lock(s);
    r->err.code = code;
    s->totals.request_count++;
    note_outcome(s, &r->err);
    s->totals.fetched_size += r->content.size;
    if (code == ERR_UNAVAILABLE && handle->is_down) {
        fail_queued(s, &r->err);
    } else {
        s->heard_us = io_monotonic_us(s->options.io);
    }
    set_state(s, r, code == ERR_OK && r->kind == PIECES ? STORING : GONE);
    (void)pthread_cond_broadcast(&s->answered);
    if (r->state == STORING) {
        unlock(s);
        bool is_stored = store_pieces(s, r);
        lock(s);
        if (is_stored || r->is_forgotten) {
            set_state(s, r, GONE);
        } else {
            keep(s, r);
        }
    }
    r->user_count--;
    free_if_unused(r);
}

static void run_here(struct cold_store *s, struct request *r)
{
    if (s->handle == NULL) {
        s->handle = open_handle(s);
    }
    run_request(s, s->handle, r);
}

static struct request *find_queued(const struct cold_store *s)
{
    struct request *planned = NULL;
    for (struct request *r = s->requests; r != NULL; r = r->next) {
        if (r->state == QUEUED && r->user_count > 0) {
            return r;
        }
        if (planned == NULL && r->state == QUEUED) {
            planned = r;
        }
    }
    return planned;
}

/* --- waiting; the caller holds the lock --- */

static enum err_code check_may_wait(const struct cold_store *s, struct err *e)
{
    if (cold_wait_is_forbidden()) {
        return err_set(e, ERR_UNAVAILABLE, "this kind of work does not wait for it");
    }
    return atomic_load(&s->is_stopped) ? err_set(e, ERR_UNAVAILABLE, "the node is stopping")
                                       : ERR_OK;
}

static enum err_code wait_a_little(struct cold_store *s, uint64_t started_us, struct err *e)
{
    uint64_t now_us = io_monotonic_us(s->options.io);
    if (s->counts[RUNNING] > 0 && now_us > s->heard_us + SILENCE_S * UINT64_C(1000000) &&
        now_us > started_us + CHANCE_US) {
        struct err why;
        (void)err_set(&why, ERR_UNAVAILABLE, "%.200s has not answered for %d s", s->options.url,
                      SILENCE_S);
        note_outcome(s, &why);
        return err_set(e, why.code, "%s", why.text);
    }
    uint64_t until_us = now_us + LOOK_US;
    const struct timespec until = {(time_t)(until_us / 1000000), (long)(until_us % 1000000) * 1000};
    (void)pthread_cond_timedwait(&s->answered, &s->mutex, &until);
    unlock(s);
    bool is_cancelled = cold_wait_is_cancelled();
    lock(s);
    return is_cancelled ? err_set(e, ERR_CANCELLED, "the read of the object store was cancelled")
                        : ERR_OK;
}

/* Copies the range from a request that covers it. May free the request. */
static enum err_code take_answer(struct cold_store *s, struct request *r,
                                 const struct cold_range *range, void *dst, struct err *e)
{
    enum err_code code = ERR_OK;
    uint64_t started_us = io_monotonic_us(s->options.io);
    r->user_count++;
    while (r->state <= RUNNING && code == ERR_OK) {
        code = check_may_wait(s, e);
        if (code == ERR_OK && s->options.has_threads) {
            code = wait_a_little(s, started_us, e);
        } else if (code == ERR_OK) {
            run_here(s, r);
        }
    }
    if (code == ERR_OK && r->err.code != ERR_OK) {
        code = err_set(e, r->err.code, "%s", r->err.text);
    } else if (code == ERR_OK && dst != NULL) {
        unlock(s);
        memcpy(dst, r->content.data + (range->offset - r->range.offset), range->size);
        lock(s);
    }
    /* Abandoned requests are dropped only if the queue is long. Responses to the others show when
     * an unresponsive store has recovered. */
    if (--r->user_count == 0 && r->state == QUEUED && s->counts[QUEUED] > PLANNED_MAX) {
        set_state(s, r, GONE);
    } else {
        free_if_unused(r);
    }
    return code;
}

/* --- cold_fetch.h --- */

/* Builds the error message for a failed read, and reports any corruption. */
static enum err_code explain(struct cold_store *s, const struct cold_key *key, enum err_code code,
                             const struct err *why, struct err *e)
{
#ifdef TIDEMARK_VERIFY
    code = code == ERR_UNAVAILABLE && s->options.takes_outage_for_damage ? ERR_CORRUPT : code;
#endif
    if (code == ERR_CORRUPT) {
        cold_store_report_damage(s, key);
        if (atomic_load(&s->is_unprotected)) {
            return err_set(e, ERR_UNAVAILABLE,
                           "old rows are missing in the object store (%.300s); this read replica "
                           "may lag behind their deletion, so retry, or use a voter",
                           why->text);
        }
        cold_wait_count_damage();
        return err_set(e, code,
                       "old rows are damaged in the object store (%.300s); " COLD_DAMAGE_ADVICE,
                       why->text);
    }
    if (code == ERR_UNAVAILABLE) {
        return err_set(e, code,
                       "old rows cannot be read from the object store (%.300s); remove that "
                       "cause, or retry when the store is back; recent rows stay readable",
                       why->text);
    }
    return code == ERR_OK ? ERR_OK : err_set(e, code, "%s", why->text);
}

/* Reads 'part', which lies within one piece of 'range'. */
static enum err_code read_piece(struct cold_store *s, const struct cold_range *range,
                                const struct cold_range *part, void *dst, struct err *e)
{
    const struct cold_piece piece = piece_at(s, range, part->offset);
    size_t offset = part->offset % s->options.piece_size;
    struct request *r = NULL;
    /* The second attempt finds a piece whose request completed after the first cache miss. */
    for (int look = 0; look < 2; look++) {
        if (cold_cache_read(s->cache, &piece, offset, dst, part->size)) {
            (void)atomic_fetch_add_explicit(&s->hit_count, 1, memory_order_relaxed);
            return ERR_OK;
        }
        lock(s);
        r = find_request(s, range, part->offset);
        if (look > 0 || r != NULL || !cold_cache_has(s->cache, &piece)) {
            break;
        }
        unlock(s);
    }
    s->totals.miss_count++;
    enum err_code code = r != NULL ? ERR_OK : check_may_wait(s, e);
    if (code == ERR_OK) {
        code = take_answer(s, r != NULL ? r : request_pieces(s, range, part->offset), part, dst, e);
    }
    unlock(s);
    return code;
}

enum err_code cold_fetch_read(struct cold_store *s, const struct cold_range *r, void *dst,
                              struct err *e)
{
    CHECK(r->offset + r->size <= r->object_size);
    struct err why;
    enum err_code code = ERR_OK;
    struct cold_range part = *r;
    for (size_t end = r->offset + r->size; part.offset < end && code == ERR_OK;
         part.offset += part.size) {
        size_t until = piece_end(s, r, part.offset);
        part.size = (until < end ? until : end) - part.offset;
        code = read_piece(s, r, &part, (uint8_t *)dst + (part.offset - r->offset), &why);
    }
    return explain(s, &r->key, code, &why, e);
}

static enum err_code ask_alone(struct cold_store *s, enum kind kind, const struct cold_range *r,
                               void *dst, struct err *e)
{
    lock(s);
    enum err_code code = check_may_wait(s, e);
    if (code == ERR_OK) {
        code = take_answer(s, add_request(s, kind, r), r, dst, e);
    }
    unlock(s);
    return code;
}

static enum err_code ask_until_agreed(struct cold_store *s, const struct cold_range *r, void *dst,
                                      struct err *e)
{
    uint8_t *before = mem_alloc(r->size);
    enum err_code code = ask_alone(s, ORIGIN, r, dst, e);
    bool agree = false;
    for (unsigned count = 1; count < ORIGIN_READS_MAX && code == ERR_OK && !agree; count++) {
        memcpy(before, dst, r->size);
        code = ask_alone(s, ORIGIN, r, dst, e);
        agree = memcmp(before, dst, r->size) == 0;
    }
    mem_free(before);
    if (code == ERR_OK && !agree) {
        return cold_objects_fail_in_transit(s->options.url, &r->key, e);
    }
    return code;
}

enum err_code cold_fetch_read_origin(struct cold_store *s, const struct cold_range *r, void *dst,
                                     struct err *e)
{
    struct err why;
    enum err_code code = ask_until_agreed(s, r, dst, &why);
    return code == ERR_CORRUPT ? err_set(e, code, "%s", why.text)
                               : explain(s, &r->key, code, &why, e);
}

enum err_code cold_fetch_judge(struct cold_store *s, const struct cold_key *key, struct err *e)
{
    struct err why = e != NULL ? *e : (struct err){.code = ERR_CORRUPT};
    char text[COLD_KEY_TEXT_SIZE];
    cold_key_text(key, text);
    if (strstr(why.text, text) == NULL) {
        (void)err_wrap(&why, "%.150s/%s/", s->options.url, text);
    }
    enum err_code code = ask_alone(s, IDENTITY, &(struct cold_range){.key = *key}, NULL, &why);
    return explain(s, key, code == ERR_OK ? ERR_CORRUPT : code, &why, e);
}

bool cold_fetch_has(struct cold_store *s, const struct cold_range *r)
{
    bool has = true;
    for (size_t at = r->offset; at < r->offset + r->size && has; at = piece_end(s, r, at)) {
        const struct cold_piece piece = piece_at(s, r, at);
        if (!cold_cache_has(s->cache, &piece)) {
            lock(s);
            const struct request *found = find_request(s, r, at);
            has = found != NULL && found->state >= STORING;
            unlock(s);
        }
    }
    return has;
}

void cold_fetch_plan(struct cold_store *s, const struct cold_range *r)
{
    lock(s);
    uint64_t failure_count = s->totals.failure_count;
    for (size_t at = r->offset; at < r->offset + r->size; at = piece_end(s, r, at)) {
        if (s->counts[QUEUED] >= PLANNED_MAX || s->totals.failure_count != failure_count ||
            check_may_wait(s, NULL) != ERR_OK) {
            break;
        }
        if (is_missing(s, r, at)) {
            struct request *added = request_pieces(s, r, at);
            at = added->range.offset + added->range.size - 1;
            if (!s->options.has_threads) {
                run_here(s, added);
            }
        }
    }
    unlock(s);
}

void cold_fetch_forget(struct cold_store *s, const struct cold_range *range)
{
    lock(s);
    for (struct request *r = s->requests, *next; r != NULL; r = next) {
        next = r->next;
        r->is_forgotten = r->is_forgotten || (r->state >= STORING && overlaps(r, range));
        if (r->is_forgotten && r->state == KEPT) {
            set_state(s, r, GONE);
        }
    }
    for (size_t at = range->offset; at < range->offset + range->size;
         at = piece_end(s, range, at)) {
        const struct cold_piece piece = piece_at(s, range, at);
        cold_cache_forget(s->cache, &piece);
    }
    unlock(s);
}

size_t cold_fetch_piece_size(const struct cold_store *s)
{
    return s->options.piece_size;
}

uint64_t cold_fetch_capacity(struct cold_store *s)
{
    uint64_t on_disk = cold_cache_capacity(s->cache);
    return on_disk > 0 ? on_disk : (uint64_t)KEPT_PIECES_MAX * s->options.piece_size;
}

/* --- cold_store.h --- */

struct cold_store *cold_store_open(const struct cold_store_options *options)
{
    struct cold_store *s = mem_zalloc(sizeof *s);
    s->options = *options;
    s->options.url = mem_format("%s", options->url);
    s->options.cache_dir = NULL;
    s->options.piece_size = options->piece_size > 0 ? options->piece_size : COLD_PIECE_SIZE;
    s->cache = cold_cache_open(&(struct cold_cache_options){.io = options->io,
                                                            .dir = options->cache_dir,
                                                            .size_max = options->cache_size,
                                                            .free_size = options->free_size,
                                                            .piece_size = s->options.piece_size});
    pthread_condattr_t monotonic; /* the clock of io_monotonic_us() */
    int failed = pthread_condattr_init(&monotonic);
    failed |= pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    failed |= pthread_cond_init(&s->answered, &monotonic);
    failed |= pthread_cond_init(&s->queued, NULL);
    failed |= pthread_mutex_init(&s->mutex, NULL);
    CHECK(failed == 0);
    (void)pthread_condattr_destroy(&monotonic);
    return s;
}

void cold_store_close(struct cold_store *s)
{
    if (s == NULL) {
        return;
    }
    for (struct request *r = s->requests, *next; r != NULL; r = next) {
        next = r->next;
        CHECK(r->user_count == 0);
        set_state(s, r, GONE);
    }
    object_store_close(s->handle);
    cold_cache_close(s->cache);
    (void)pthread_cond_destroy(&s->answered);
    (void)pthread_cond_destroy(&s->queued);
    (void)pthread_mutex_destroy(&s->mutex);
    mem_free((void *)(uintptr_t)s->options.url);
    mem_free(s);
}

void cold_store_serve(struct cold_store *s)
{
    CHECK(s->options.has_threads);
    struct object_store *handle = open_handle(s);
    lock(s);
    while (!atomic_load(&s->is_stopped)) {
        struct request *r = find_queued(s);
        if (r != NULL) {
            run_request(s, handle, r);
        } else {
            (void)pthread_cond_wait(&s->queued, &s->mutex);
        }
    }
    unlock(s);
    object_store_close(handle);
}

void cold_store_stop(struct cold_store *s)
{
    lock(s);
    atomic_store(&s->is_stopped, true);
    (void)pthread_cond_broadcast(&s->queued);
    (void)pthread_cond_broadcast(&s->answered);
    unlock(s);
}

void cold_store_yield(struct cold_store *s, uint64_t free_size)
{
    cold_cache_yield(s->cache, free_size);
}

void cold_store_set_unprotected(struct cold_store *s, bool is_unprotected)
{
    atomic_store(&s->is_unprotected, is_unprotected);
}

enum err_code cold_store_clear(struct cold_store *s, bool is_first, bool *done, struct err *e)
{
    *done = true;
    lock(s);
    for (struct request *r = s->requests, *next; r != NULL; r = next) {
        next = r->next;
        r->is_before_clearing = r->is_before_clearing || is_first;
        bool is_unused = r->state == KEPT || (r->state == QUEUED && r->user_count == 0);
        if (r->is_before_clearing && is_unused) {
            set_state(s, r, GONE);
        } else if (r->is_before_clearing) {
            *done = false;
        }
    }
    unlock(s);
    return *done ? cold_cache_clear(s->cache, e) : ERR_OK;
}

void cold_store_report_damage(struct cold_store *s, const struct cold_key *key)
{
    lock(s);
    size_t at = 0;
    while (at < s->damaged_count && !cold_key_equal(&s->damaged[at], key)) {
        at++;
    }
    if (at == s->damaged_count && at < DAMAGED_MAX) {
        s->damaged[s->damaged_count++] = *key;
    }
    unlock(s);
}

bool cold_store_take_damaged(struct cold_store *s, struct cold_key *out)
{
    lock(s);
    bool has = s->damaged_count > 0;
    if (has) {
        *out = s->damaged[--s->damaged_count];
    }
    unlock(s);
    return has;
}

struct cold_store_counts cold_store_counts(struct cold_store *s)
{
    lock(s);
    struct cold_store_counts counts = s->totals;
    unlock(s);
    counts.hit_count = atomic_load_explicit(&s->hit_count, memory_order_relaxed);
    counts.cache_size = cold_cache_size(s->cache);
    return counts;
}

uint64_t cold_store_failing_ms(struct cold_store *s, struct err *last)
{
    lock(s);
    uint64_t now_us = io_monotonic_us(s->options.io);
    uint64_t ms = is_failing(s, now_us) ? (now_us - s->first_failure_us) / 1000 + 1 : 0;
    *last = s->last_error;
    unlock(s);
    return ms;
}
