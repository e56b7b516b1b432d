/* SPDX-License-Identifier: Apache-2.0 */
#define _GNU_SOURCE /* NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): gettid() */
#include "node/sql/sql_helper_threads.h"

#include <pthread.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "io/fatal_signal.h"
#include "sql/limits.h"
#include "tsdb/cold/cold_wait.h"

enum { ROUND_HELPERS_MAX = 8, EAGER_HELPER_COUNT = 3 };
enum { PARALLEL_ROWS_MIN = 128 * 1024 }; /* take a few times as long as starting a thread */

struct round {
    struct sql_helper_threads *threads;
    pid_t statement_thread;
    void (*job)(void *argument, size_t index);
    void *argument;
    size_t count;
    const char *statement; /* the kind, for the log of a crash */
    struct cold_wait wait; /* of the statement's thread */
    atomic_size_t next;
};

static void work(struct round *r)
{
    for (size_t i = r->next++; i < r->count; i = r->next++) {
        r->job(r->argument, i);
    }
}

/* There are as many places as helpers, and a helper frees its place before it counts as spare. */
static atomic_uint_least64_t *register_helper(const struct round *r)
{
    uint64_t ids = (uint64_t)r->statement_thread << 32 | (uint32_t)gettid();
    for (size_t i = 0;; i = (i + 1) % SQL_HELPER_THREADS_MAX) {
        uint_least64_t none = 0;
        if (atomic_compare_exchange_strong(&r->threads->running[i], &none, ids)) {
            return &r->threads->running[i];
        }
    }
}

static void *help(void *argument)
{
    struct round *r = argument;
    fatal_signal_set_statement(r->statement);
    (void)cold_wait_set(r->wait);
    atomic_uint_least64_t *place = register_helper(r);
    work(r);
    *place = 0;
    return NULL;
}

static bool start_helper(struct sql_helper_threads *t, struct round *r, pthread_t *thread)
{
    pthread_attr_t attributes;
    int rv = pthread_attr_init(&attributes);
    rv |= pthread_attr_setstacksize(&attributes, SQL_LIMIT_STACK_SIZE);
    CHECK(rv == 0);
    bool started = t->spare-- > 0 && pthread_create(thread, &attributes, help, r) == 0;
    if (started) {
        t->started_count++;
    } else {
        t->spare++;
    }
    pthread_attr_destroy(&attributes);
    return started;
}

static void run(void *threads, size_t count, void (*job)(void *argument, size_t index),
                void *argument)
{
    struct sql_helper_threads *t = threads;
    struct round r = {.threads = t,
                      .statement_thread = gettid(),
                      .job = job,
                      .argument = argument,
                      .count = count,
                      .statement = fatal_signal_statement(),
                      .wait = cold_wait_get(),
                      .next = 1};
    pthread_t helpers[ROUND_HELPERS_MAX];
    size_t started = 0;
    while (started + 1 < count && started < ROUND_HELPERS_MAX &&
           start_helper(t, &r, &helpers[started])) {
        started++;
    }
    if (count > 0) {
        job(argument, 0);
    }
    work(&r);
    while (started > 0) {
        int rv = pthread_join(helpers[--started], NULL);
        CHECK(rv == 0);
        t->spare++;
    }
}

void sql_helper_threads_init(struct sql_helper_threads *t, size_t count)
{
    count = count < SQL_HELPER_THREADS_MAX ? count : SQL_HELPER_THREADS_MAX;
    *t = (struct sql_helper_threads){.helpers = {run, t, count + 1, PARALLEL_ROWS_MIN},
                                     .spare = (long)count};
}

void sql_helper_threads_init_eager(struct sql_helper_threads *t)
{
    sql_helper_threads_init(t, EAGER_HELPER_COUNT);
    t->helpers.rows_min = 1;
}

void sql_helper_threads_follow(struct sql_helper_threads *t, id_t statement_thread)
{
    for (size_t i = 0; i < SQL_HELPER_THREADS_MAX; i++) {
        uint64_t ids = t->running[i];
        if (ids != 0 && ids >> 32 == statement_thread) {
            (void)setpriority(PRIO_PROCESS, (uint32_t)ids,
                              getpriority(PRIO_PROCESS, statement_thread));
        }
    }
}
