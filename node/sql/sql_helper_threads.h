/* SPDX-License-Identifier: Apache-2.0 */
/* The pool of threads that run parts of queries, for all statements of a node (struct sql_helpers).
 *
 * A statement offers a round of jobs, and works on them beside its helpers. It never waits for a
 * helper that has not begun. So it does all jobs itself if the pool is busy, or if no thread can be
 * started. A helper that has finished joins the oldest round that still has jobs.
 *
 * A helper has the priority of its statement. A thread cannot raise its priority again, so the pool
 * keeps threads of both priorities. They start when they are first needed. Any thread. */
#ifndef TIDEMARK_NODE_SQL_SQL_HELPER_THREADS_H
#define TIDEMARK_NODE_SQL_SQL_HELPER_THREADS_H

#include <pthread.h>
#include <sys/queue.h>
#include <sys/types.h>

#include "sql/core/sql_context.h"

enum { SQL_HELPER_THREADS_MAX = 256 };

struct sql_helper;
struct sql_round;

struct sql_helper_threads {
    struct sql_helpers helpers;        /* the interface that SQL sessions use */
    atomic_uint_least64_t asked_count; /* how often a thread was assigned to a round of jobs */

    pthread_mutex_t mutex; /* guards the following fields, and all helpers and rounds */
    size_t spare;          /* how many more threads may be put to work now */
    size_t thread_count;
    size_t thread_count_max;
    struct sql_helper *threads[2 * SQL_HELPER_THREADS_MAX];
    TAILQ_HEAD(, sql_round) rounds; /* oldest first */
};

/* At most 'count' helpers work at a time. The struct must not move. */
void sql_helper_threads_init(struct sql_helper_threads *t, size_t count);
/* For tests: the smallest queries get several helpers too, on any number of cores. */
void sql_helper_threads_init_eager(struct sql_helper_threads *t);
/* Ends the threads. No round may be running. */
void sql_helper_threads_deinit(struct sql_helper_threads *t);
/* Gives the running helpers of a statement's thread the priority that this thread has now. */
void sql_helper_threads_follow(struct sql_helper_threads *t, id_t statement_thread);

#endif
