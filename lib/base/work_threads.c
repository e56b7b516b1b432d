/* SPDX-License-Identifier: Apache-2.0 */
/* Runs queued work in order of arrival, on its own threads and on those that wait. */
#include "base/work_threads.h"

#include <pthread.h>
#include <stdatomic.h>

#include "base/check.h"
#include "base/thread_name.h"

static struct {
    pthread_t threads[WORK_THREADS_MAX];
    atomic_size_t count;
    uint64_t (*now_ns)(void);
    _Atomic uint64_t busy_ns;

    pthread_mutex_t mutex; /* guards the following fields, and all submitted work */
    pthread_cond_t submitted;
    pthread_cond_t finished;
    struct work *first;
    struct work *last;
    bool is_stopping;
} all = {.mutex = PTHREAD_MUTEX_INITIALIZER,
         .submitted = PTHREAD_COND_INITIALIZER,
         .finished = PTHREAD_COND_INITIALIZER};

/* The caller holds the mutex, which is released while the work runs. */
static void run_first(void)
{
    struct work *w = all.first;
    all.first = w->next;
    (void)pthread_mutex_unlock(&all.mutex);
    w->run(w);
    (void)pthread_mutex_lock(&all.mutex);
    w->is_done = true;
    (void)pthread_cond_broadcast(&all.finished);
}

static void *serve(void *unused)
{
    thread_name_set("encode");
    (void)pthread_mutex_lock(&all.mutex);
    while (all.first != NULL || !all.is_stopping) {
        if (all.first == NULL) {
            (void)pthread_cond_wait(&all.submitted, &all.mutex);
            continue;
        }
        uint64_t began_ns = all.now_ns();
        run_first();
        all.busy_ns += all.now_ns() - began_ns;
    }
    (void)pthread_mutex_unlock(&all.mutex);
    return unused;
}

void work_threads_start(size_t count, uint64_t (*now_ns)(void))
{
    CHECK(all.count == 0);
    all.now_ns = now_ns;
    all.is_stopping = false;
    while (all.count < count && all.count < WORK_THREADS_MAX &&
           pthread_create(&all.threads[all.count], NULL, serve, NULL) == 0) {
        all.count++;
    }
}

void work_threads_stop(void)
{
    (void)pthread_mutex_lock(&all.mutex);
    all.is_stopping = true;
    (void)pthread_cond_broadcast(&all.submitted);
    (void)pthread_mutex_unlock(&all.mutex);
    while (all.count > 0) {
        int rv = pthread_join(all.threads[--all.count], NULL);
        CHECK(rv == 0);
    }
}

size_t work_threads_count(void)
{
    return all.count;
}

uint64_t work_threads_busy_ns(void)
{
    return all.busy_ns;
}

void work_threads_submit(struct work *w)
{
    w->next = NULL;
    w->is_done = false;
    (void)pthread_mutex_lock(&all.mutex);
    *(all.first != NULL ? &all.last->next : &all.first) = w;
    all.last = w;
    (void)pthread_mutex_unlock(&all.mutex);
    (void)pthread_cond_signal(&all.submitted);
}

void work_threads_await(struct work *w)
{
    (void)pthread_mutex_lock(&all.mutex);
    while (!w->is_done) {
        if (all.first != NULL) {
            run_first();
        } else {
            (void)pthread_cond_wait(&all.finished, &all.mutex);
        }
    }
    (void)pthread_mutex_unlock(&all.mutex);
}
