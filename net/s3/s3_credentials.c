/* SPDX-License-Identifier: Apache-2.0 */
/* A thread-safe cache of temporary S3 keys, which a background thread renews before they expire. */
#include "s3/s3_credentials.h"

#include <poll.h>
#include <pthread.h>

#include "base/backoff.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/secret.h"
#include "base/thread_name.h"
#include "s3/s3_issuer.h"

enum {
    DUE_MS = 5 * 60 * 1000, /* renewal starts this long before the keys expire */
    SPENT_MS = 60 * 1000,
    PAUSE_MS_MIN = 250,
    PAUSE_MS_MAX = 8000,
    DISCARD_PAUSE_MS = 10 * 1000,
    LOOK_MS = 5, /* polling interval of a request that waits for keys */
};

struct s3_credentials {
    struct s3_sources sources;
    atomic_bool is_closing;
    pthread_mutex_t mutex; /* guards the fields below; never held during I/O */
    struct s3_plan plan;   /* does not change while 'is_fetching', so the thread reads it freely */
    pthread_t thread;
    bool has_thread; /* 'thread' has yet to be joined */
    bool is_fetching;

    bool has_keys;
    struct s3_keys keys;
    /* When to renew. Like spent_ms it uses the wall clock, which also runs while the machine
     * sleeps. */
    int64_t due_ms;
    int64_t spent_ms;
    uint64_t next_discard_ms; /* on the monotonic clock, like next_fetch_ms */
    uint64_t next_fetch_ms;

    uint64_t pause_ms;  /* backoff after the last failure; 0: the last fetch succeeded */
    struct err failure; /* the error of the last fetch */
    bool is_failure_news;
    uint64_t warning_hash;
};

static void lock(struct s3_credentials *c)
{
    int failed = pthread_mutex_lock(&c->mutex);
    CHECK(failed == 0);
}

static void unlock(struct s3_credentials *c)
{
    (void)pthread_mutex_unlock(&c->mutex);
}

static uint64_t monotonic_ms(const struct s3_credentials *c)
{
    return io_monotonic_us(c->sources.io) / 1000;
}

static int64_t wall_ms(const struct s3_credentials *c)
{
    return io_wall_us(c->sources.io) / 1000;
}

static void warn(const struct s3_credentials *c, const char *text)
{
    if (c->sources.warn != NULL) {
        c->sources.warn(c->sources.context, text);
    }
}

/* --- the renewal --- */

static void keep_keys(struct s3_credentials *c, const struct s3_keys *keys)
{
    int64_t expiry_ms = keys->expiry_s != 0 ? keys->expiry_s * 1000 : INT64_MAX;
    int64_t life_ms = keys->expiry_s != 0 ? expiry_ms - wall_ms(c) : INT64_MAX;
    c->keys = *keys;
    c->has_keys = true;
    c->due_ms = expiry_ms - (life_ms / 2 < DUE_MS ? life_ms / 2 : DUE_MS);
    c->spent_ms = expiry_ms - (life_ms / 10 < SPENT_MS ? life_ms / 10 : SPENT_MS);
    c->pause_ms = 0;
}

static void *fetch(void *context)
{
    thread_name_set("credentials");
    struct s3_credentials *c = context;
    struct s3_keys *keys = mem_zalloc(sizeof *keys);
    struct err why;
    enum err_code code = s3_issuer_fetch(c->sources.io, &c->plan, &c->is_closing, keys, &why);
    lock(c);
    c->is_failure_news = code != ERR_OK && (c->is_failure_news || c->pause_ms == 0);
    if (code == ERR_OK) {
        keep_keys(c, keys);
    } else {
        c->failure = why;
        c->pause_ms = backoff_next(PAUSE_MS_MIN, PAUSE_MS_MAX, c->pause_ms);
    }
    c->next_fetch_ms = monotonic_ms(c) + c->pause_ms;
    c->is_fetching = false;
    unlock(c);
    secret_wipe(keys, sizeof *keys);
    mem_free(keys);
    return NULL;
}

/* Starts the renewal thread. The caller holds the mutex, here and in look(). */
static void start_fetch(struct s3_credentials *c)
{
    CHECK(!c->is_fetching);
    if (c->has_thread) { /* joining cannot deadlock: the old thread is done with the mutex */
        (void)pthread_join(c->thread, NULL);
    }
    c->has_thread = pthread_create(&c->thread, NULL, fetch, c) == 0;
    c->is_fetching = c->has_thread;
    if (!c->has_thread) {
        (void)err_set(&c->failure, ERR_UNAVAILABLE, "no thread can be started to get credentials");
        c->pause_ms = PAUSE_MS_MIN;
    }
}

/* Polls once for usable keys. Returns false if the caller should wait and poll again. A caller that
 * has waited for a fetch gets its result, even a failure. */
static bool look(struct s3_credentials *c, const struct s3_plan *plan, bool *has_waited,
                 struct s3_keys *out, struct err *e)
{
    /* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison,cert-*): its padding is zero */
    if (memcmp(&c->plan, plan, sizeof *plan) != 0) {
        if (c->is_fetching) {
            return false;
        }
        memcpy(&c->plan, plan, sizeof *plan);
        c->has_keys = c->is_failure_news = *has_waited = false;
        c->pause_ms = c->next_fetch_ms = 0;
    }
    int64_t now_ms = wall_ms(c);
    bool is_due = !c->has_keys || now_ms >= c->due_ms;
    bool has_failed = *has_waited && c->pause_ms > 0;
    if (is_due && !has_failed && !c->is_fetching && monotonic_ms(c) >= c->next_fetch_ms) {
        start_fetch(c);
    }
    if (c->has_keys && now_ms < c->spent_ms) {
        *out = c->keys;
        e->code = ERR_OK;
        return true;
    }
    *has_waited = true;
    *e = c->failure;
    return !c->is_fetching && c->pause_ms > 0;
}

struct s3_credentials *s3_credentials_open(const struct s3_sources *sources)
{
    struct s3_credentials *c = mem_zalloc(sizeof *c);
    c->sources = *sources;
    int failed = pthread_mutex_init(&c->mutex, NULL);
    CHECK(failed == 0);
    return c;
}

void s3_credentials_close(struct s3_credentials *c)
{
    if (c == NULL) {
        return;
    }
    atomic_store(&c->is_closing, true);
    if (c->has_thread) {
        (void)pthread_join(c->thread, NULL);
    }
    (void)pthread_mutex_destroy(&c->mutex);
    secret_wipe(c, sizeof *c);
    mem_free(c);
}

enum err_code s3_credentials_get(struct s3_credentials *c, const struct s3_plan *plan,
                                 const struct object_store *waiter, struct s3_keys *out,
                                 struct err *e)
{
    if (plan->source == S3_FROM_KEYS && plan->role_count == 0) {
        *out = plan->keys;
        return ERR_OK;
    }
    struct err result = {0};
    struct err news = {0};
    for (bool has_waited = false;; (void)poll(NULL, 0, LOOK_MS)) {
        lock(c);
        bool is_done = look(c, plan, &has_waited, out, &result);
        if (is_done && c->is_failure_news) {
            news = c->failure;
            c->is_failure_news = false;
        }
        unlock(c);
        if (is_done) {
            break;
        }
        if (object_store_is_cancelled(waiter)) {
            return err_set(e, ERR_CANCELLED, "the request was cancelled");
        }
    }
    if (result.code != ERR_OK) {
        return err_set(e, result.code, "%s", result.text);
    }
    if (news.code != ERR_OK) {
        (void)err_wrap(&news, "the credentials expire soon and cannot be renewed");
        warn(c, news.text);
    }
    return ERR_OK;
}

bool s3_credentials_discard(struct s3_credentials *c, const struct s3_keys *keys)
{
    lock(c);
    bool is_current =
        c->has_keys && strcmp(c->keys.id, keys->id) == 0 && strcmp(c->keys.token, keys->token) == 0;
    bool may_change = c->keys.id[0] != 0 && !is_current;
    if (is_current && monotonic_ms(c) >= c->next_discard_ms) {
        c->next_discard_ms = monotonic_ms(c) + DISCARD_PAUSE_MS;
        c->has_keys = false;
        may_change = true;
    }
    unlock(c);
    return may_change;
}

void s3_credentials_warn(struct s3_credentials *c, const char *text)
{
    uint64_t hash = hash64(bytes_str(text));
    lock(c);
    bool is_news = text[0] != 0 && hash != c->warning_hash;
    c->warning_hash = hash;
    unlock(c);
    if (is_news) {
        warn(c, text);
    }
}
