/* SPDX-License-Identifier: Apache-2.0 */
/* Starts the threads of SQL connections, and keeps a few idle ones for reuse. */
#include "node/sql/sql_threads.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/thread_name.h"
#include "io/fatal_signal.h"
#include "sql/limits.h"

struct sql_thread {
    pthread_t thread;
    void (*work)(void *argument);
    pthread_cond_t changed;
    pthread_mutex_t mutex; /* guards the following fields */
    void *argument;        /* the argument of work that has not begun yet; may be NULL */
    bool is_ending;
};

bool sql_thread_create(pthread_t *thread, void *(*run)(void *argument), void *argument)
{
    pthread_attr_t attributes;
    int rv = pthread_attr_init(&attributes);
    rv |= pthread_attr_setstacksize(&attributes, SQL_LIMIT_STACK_SIZE);
    CHECK(rv == 0);
    rv = pthread_create(thread, &attributes, run, argument);
    pthread_attr_destroy(&attributes);
    return rv == 0;
}

/* Waits for the next work argument. Returns NULL if the thread must exit. */
static void *await_work(struct sql_thread *t)
{
    pthread_mutex_lock(&t->mutex);
    while (t->argument == NULL && !t->is_ending) {
        pthread_cond_wait(&t->changed, &t->mutex);
    }
    void *argument = t->argument;
    t->argument = NULL;
    pthread_mutex_unlock(&t->mutex);
    return argument;
}

static void *run_thread(void *self)
{
    thread_name_set("sql");
    struct sql_thread *t = self;
    void *signal_stack = fatal_signal_stack_open();
    for (void *argument = await_work(t); argument != NULL; argument = await_work(t)) {
        t->work(argument);
    }
    fatal_signal_stack_close(signal_stack);
    return NULL;
}

static void free_thread(struct sql_thread *t)
{
    pthread_cond_destroy(&t->changed);
    pthread_mutex_destroy(&t->mutex);
    mem_free(t);
}

static struct sql_thread *start_thread(const struct sql_threads *all, void *argument)
{
    struct sql_thread *t = mem_alloc(sizeof *t);
    *t = (struct sql_thread){.work = all->work, .argument = argument};
    int rv = pthread_mutex_init(&t->mutex, NULL);
    rv |= pthread_cond_init(&t->changed, NULL);
    CHECK(rv == 0);
    if (!sql_thread_create(&t->thread, run_thread, t)) {
        free_thread(t);
        return NULL;
    }
    return t;
}

void sql_threads_deinit(struct sql_threads *all)
{
    while (all->idle_count > 0) {
        sql_thread_join(all->idle[--all->idle_count]);
    }
}

struct sql_thread *sql_threads_run(struct sql_threads *all, void *argument)
{
    CHECK(argument != NULL);
    if (all->idle_count == 0) {
        return start_thread(all, argument);
    }
    struct sql_thread *t = all->idle[--all->idle_count];
    pthread_mutex_lock(&t->mutex);
    CHECK(t->argument == NULL);
    t->argument = argument;
    pthread_mutex_unlock(&t->mutex);
    pthread_cond_signal(&t->changed);
    return t;
}

void sql_threads_keep(struct sql_threads *all, struct sql_thread *t)
{
    if (all->idle_count < SQL_THREADS_IDLE_MAX) {
        all->idle[all->idle_count++] = t;
    } else {
        sql_thread_join(t);
    }
}

void sql_thread_join(struct sql_thread *t)
{
    pthread_mutex_lock(&t->mutex);
    t->is_ending = true;
    pthread_mutex_unlock(&t->mutex);
    pthread_cond_signal(&t->changed);
    int rv = pthread_join(t->thread, NULL);
    CHECK(rv == 0);
    free_thread(t);
}
