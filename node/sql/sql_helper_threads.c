/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the parallel jobs of SQL statements on a shared pool of helper threads, at each statement's
 * priority. */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): gettid() */
#include "node/sql/sql_helper_threads.h"

#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/thread_name.h"
#include "io/fatal_signal.h"
#include "node/sql/sql_threads.h"
#include "tsdb/cold/cold_wait.h"

enum { EAGER_HELPER_COUNT = 3 };
/* Scanning this many rows takes a few times as long as setting up a parallel scan. */
enum { PARALLEL_ROWS_MIN = 128 * 1024 };

struct sql_round {
    void (*job)(void *argument, size_t index);
    void *argument;
    size_t count;
    const char *statement; /* the kind of statement, for the crash log */
    struct cold_wait wait; /* the statement thread's policy for waiting on the object store */
    struct damage_watch *watch;
    id_t statement_thread;
    atomic_size_t next; /* the first job that nobody has taken */

    TAILQ_ENTRY(sql_round) entry;
    int niceness;
    size_t working_count; /* helpers that have begun, and not finished */
    pthread_cond_t finished;
};

/*   DISMISSED ◄── IDLE ◄──► ASKED ──► WORKING
 *                  ▲─────────────────────┘ */
enum state { IDLE, ASKED, WORKING, DISMISSED };

static const unsigned allowed[] = {
    [IDLE] = 1U << ASKED | 1U << DISMISSED,
    [ASKED] = 1U << WORKING | 1U << IDLE,
    [WORKING] = 1U << IDLE,
    [DISMISSED] = 0,
};

struct sql_helper {
    struct sql_helper_threads *pool;
    enum state state;
    struct sql_round *round; /* set in the states ASKED and WORKING */
    pthread_t thread;
    id_t id; /* the kernel's thread id; set before the helper does any work */
    int niceness;
    pthread_cond_t woken;
    /* The dismissed thread that this one replaces, until it is joined. */
    struct sql_helper *predecessor;
};

static void set_state(struct sql_helper *h, enum state next)
{
    CHECK((allowed[h->state] & 1U << next) != 0);
    h->state = next;
}

static void work(struct sql_round *r)
{
    for (size_t i = r->next++; i < r->count; i = r->next++) {
        r->job(r->argument, i);
    }
}

static void join_helper(struct sql_helper *h)
{
    int rv = pthread_join(h->thread, NULL);
    CHECK(rv == 0);
    pthread_cond_destroy(&h->woken);
    mem_free(h);
}

/* --- with the mutex held --- */

static void ask(struct sql_helper *h, struct sql_round *r)
{
    CHECK(h->pool->spare > 0);
    set_state(h, ASKED);
    h->round = r;
    h->pool->spare--;
    h->pool->asked_count++;
}

static void release(struct sql_helper *h)
{
    set_state(h, IDLE);
    h->round = NULL;
    h->pool->spare++;
}

static void dismiss(struct sql_helper *h)
{
    set_state(h, DISMISSED);
    pthread_cond_signal(&h->woken);
}

static void take_priority(struct sql_helper *h)
{
    if (h->niceness < h->round->niceness) {
        h->niceness = h->round->niceness;
        (void)setpriority(PRIO_PROCESS, h->id, h->niceness);
    }
}

static void help(struct sql_helper *h)
{
    struct sql_helper_threads *t = h->pool;
    struct sql_round *r = h->round;
    set_state(h, WORKING);
    take_priority(h);
    r->working_count++;
    pthread_mutex_unlock(&t->mutex);

    fatal_signal_set_statement(r->statement);
    struct cold_wait before = cold_wait_set(r->wait);
    (void)damage_watch_set(r->watch);
    work(r);
    (void)damage_watch_set(NULL);
    (void)cold_wait_set(before);
    fatal_signal_set_statement(NULL);

    pthread_mutex_lock(&t->mutex);
    release(h);
    if (--r->working_count == 0) {
        pthread_cond_signal(&r->finished);
    }
}

static void look_for_round(struct sql_helper *h)
{
    struct sql_round *r;
    TAILQ_FOREACH(r, &h->pool->rounds, entry)
    {
        if (r->next < r->count && r->niceness == h->niceness) {
            ask(h, r);
            return;
        }
    }
}

static void *run_helper(void *argument)
{
    thread_name_set("sql-helper");
    struct sql_helper *h = argument;
    struct sql_helper_threads *t = h->pool;
    pthread_mutex_lock(&t->mutex);
    h->id = (id_t)gettid();
    while (h->state != DISMISSED || h->predecessor != NULL) {
        struct sql_helper *predecessor = h->predecessor;
        if (h->state == ASKED) {
            help(h);
            look_for_round(h);
        } else if (predecessor != NULL) {
            h->predecessor = NULL;
            pthread_mutex_unlock(&t->mutex);
            join_helper(predecessor);
            pthread_mutex_lock(&t->mutex);
        } else {
            pthread_cond_wait(&h->woken, &t->mutex);
        }
    }
    pthread_mutex_unlock(&t->mutex);
    return NULL;
}

/* Starts a helper thread, which inherits the caller's priority. Returns NULL if the thread cannot
 * be created. */
static struct sql_helper *start_helper(struct sql_helper_threads *t, int niceness)
{
    struct sql_helper *h = mem_alloc(sizeof *h);
    *h = (struct sql_helper){.pool = t, .niceness = niceness};
    int rv = pthread_cond_init(&h->woken, NULL);
    CHECK(rv == 0);
    if (!sql_thread_create(&h->thread, run_helper, h)) {
        pthread_cond_destroy(&h->woken);
        mem_free(h);
        return NULL;
    }
    return h;
}

/* Finds or starts an idle helper with this niceness, which must be the caller's. In a full pool, a
 * new thread replaces an idle one. Returns NULL if no thread can be started. */
static struct sql_helper *find_helper(struct sql_helper_threads *t, int niceness)
{
    size_t place = t->thread_count;
    for (size_t i = 0; i < t->thread_count; i++) {
        if (t->threads[i]->state == IDLE && t->threads[i]->niceness == niceness) {
            return t->threads[i];
        }
        if (t->threads[i]->state == IDLE && t->thread_count == t->thread_count_max) {
            place = i;
        }
    }
    CHECK(place < t->thread_count_max);
    struct sql_helper *h = start_helper(t, niceness);
    if (h == NULL) {
        return NULL;
    }
    if (place < t->thread_count) {
        h->predecessor = t->threads[place];
        dismiss(h->predecessor);
    } else {
        t->thread_count++;
    }
    t->threads[place] = h;
    return h;
}

/* --- the statement's side --- */

static void open_round(struct sql_helper_threads *t, struct sql_round *r)
{
    int rv = pthread_cond_init(&r->finished, NULL);
    CHECK(rv == 0);
    pthread_mutex_lock(&t->mutex);
    r->niceness = getpriority(PRIO_PROCESS, r->statement_thread);
    TAILQ_INSERT_TAIL(&t->rounds, r, entry);
    for (size_t asked = 1; asked < r->count && t->spare > 0; asked++) {
        struct sql_helper *h = find_helper(t, r->niceness);
        if (h == NULL) {
            break;
        }
        ask(h, r);
        pthread_cond_signal(&h->woken);
    }
    pthread_mutex_unlock(&t->mutex);
}

static void close_round(struct sql_helper_threads *t, struct sql_round *r)
{
    pthread_mutex_lock(&t->mutex);
    for (size_t i = 0; i < t->thread_count; i++) {
        if (t->threads[i]->state == ASKED && t->threads[i]->round == r) {
            release(t->threads[i]);
        }
    }
    while (r->working_count > 0) {
        pthread_cond_wait(&r->finished, &t->mutex);
    }
    TAILQ_REMOVE(&t->rounds, r, entry);
    pthread_mutex_unlock(&t->mutex);
    pthread_cond_destroy(&r->finished);
}

static void run(void *threads, size_t count, void (*job)(void *argument, size_t index),
                void *argument)
{
    if (count == 0) {
        return;
    }
    struct sql_round r = {.job = job,
                          .argument = argument,
                          .count = count,
                          .statement = fatal_signal_statement(),
                          .wait = cold_wait_get(),
                          .watch = damage_watch_get(),
                          .statement_thread = (id_t)gettid(),
                          .next = 1};
    open_round(threads, &r);
    job(argument, 0);
    work(&r);
    close_round(threads, &r);
}

void sql_helper_threads_init(struct sql_helper_threads *t, size_t count)
{
    count = count < SQL_HELPER_THREADS_MAX ? count : SQL_HELPER_THREADS_MAX;
    *t = (struct sql_helper_threads){.helpers = {run, t, count + 1, PARALLEL_ROWS_MIN},
                                     .spare = count,
                                     .thread_count_max = 2 * count};
    TAILQ_INIT(&t->rounds);
    int rv = pthread_mutex_init(&t->mutex, NULL);
    CHECK(rv == 0);
}

void sql_helper_threads_init_eager(struct sql_helper_threads *t)
{
    sql_helper_threads_init(t, EAGER_HELPER_COUNT);
    t->helpers.rows_min = 1;
}

void sql_helper_threads_deinit(struct sql_helper_threads *t)
{
    pthread_mutex_lock(&t->mutex);
    CHECK(TAILQ_EMPTY(&t->rounds));
    for (size_t i = 0; i < t->thread_count; i++) {
        dismiss(t->threads[i]);
    }
    pthread_mutex_unlock(&t->mutex);
    for (size_t i = 0; i < t->thread_count; i++) {
        join_helper(t->threads[i]);
    }
    pthread_mutex_destroy(&t->mutex);
}

void sql_helper_threads_follow(struct sql_helper_threads *t, id_t statement_thread)
{
    pthread_mutex_lock(&t->mutex);
    struct sql_round *r;
    TAILQ_FOREACH(r, &t->rounds, entry)
    {
        if (r->statement_thread == statement_thread) {
            r->niceness = getpriority(PRIO_PROCESS, statement_thread);
        }
    }
    for (size_t i = 0; i < t->thread_count; i++) {
        if (t->threads[i]->state == WORKING) {
            take_priority(t->threads[i]);
        }
    }
    pthread_mutex_unlock(&t->mutex);
}
