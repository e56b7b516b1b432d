/* SPDX-License-Identifier: Apache-2.0 */
/* The threads of SQL connections and of HTTP queries. A few idle threads are kept for reuse,
 * because a new thread and the pages of its stack cost more than a short query.
 *
 * One thread makes all calls on a struct sql_threads. */
#ifndef TIDEMARK_NODE_SQL_SQL_THREADS_H
#define TIDEMARK_NODE_SQL_SQL_THREADS_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>

enum { SQL_THREADS_IDLE_MAX = 4 };

struct sql_thread;

/* A cache of idle threads. Set 'work' and zero the other fields. */
struct sql_threads {
    void (*work)(void *argument);
    struct sql_thread *idle[SQL_THREADS_IDLE_MAX];
    size_t idle_count;
};

/* Starts a thread with the stack that SQL needs. False: the system refuses it. Any thread. */
bool sql_thread_create(pthread_t *thread, void *(*run)(void *argument), void *argument);

/* Ends the idle threads. */
void sql_threads_deinit(struct sql_threads *all);

/* Calls work(argument) on a thread, which the caller owns. 'argument' is not NULL. Returns NULL if
 * the system refuses a thread. */
struct sql_thread *sql_threads_run(struct sql_threads *all, void *argument);
/* Takes a thread back for reuse. Its work() must have reported that it is about to return. */
void sql_threads_keep(struct sql_threads *all, struct sql_thread *t);
/* Waits for the thread's work to end, and frees the thread. */
void sql_thread_join(struct sql_thread *t);

#endif
