/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the parts of a query in parallel, for the statements of a node (struct sql_helpers).
 *
 * A statement starts its helpers for one round, and works beside them. A helper has the priority of
 * its statement. If other statements have taken all helpers, or no thread can be started, the
 * statement does all parts itself. Any thread. */
#ifndef TIDEMARK_NODE_SQL_SQL_HELPER_THREADS_H
#define TIDEMARK_NODE_SQL_SQL_HELPER_THREADS_H

#include <sys/types.h>

#include "sql/core/sql_context.h"

enum { SQL_HELPER_THREADS_MAX = 256 };

struct sql_helper_threads {
    struct sql_helpers helpers; /* for the sessions */
    atomic_long spare;          /* threads that may still be started */
    atomic_uint_least64_t started_count;
    /* The thread ids of a statement, in the upper half, and of one of its helpers; 0: free. */
    atomic_uint_least64_t running[SQL_HELPER_THREADS_MAX];
};

/* At most 'count' helpers run at a time. The struct must not move, and needs no release. */
void sql_helper_threads_init(struct sql_helper_threads *t, size_t count);
/* For tests: the smallest queries get several helpers too, on any number of cores. */
void sql_helper_threads_init_eager(struct sql_helper_threads *t);
/* Gives the running helpers of a statement's thread the priority that this thread has now. */
void sql_helper_threads_follow(struct sql_helper_threads *t, id_t statement_thread);

#endif
