/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the parts of a scan in parallel, for the statements of a node (struct sql_helpers).
 *
 * A statement starts its helpers for one round of about a million rows each, and works beside
 * them. So a helper has the priority of its statement. If other statements have taken all helpers,
 * or no thread can be started, the statement does all parts itself. Any thread. */
#ifndef TIDEMARK_NODE_SQL_SQL_HELPER_THREADS_H
#define TIDEMARK_NODE_SQL_SQL_HELPER_THREADS_H

#include "sql/core/sql_context.h"

struct sql_helper_threads {
    struct sql_helpers helpers; /* for the sessions */
    atomic_long spare;          /* threads that may still be started */
};

/* At most 'count' helpers run at a time. The struct must not move, and needs no release. */
void sql_helper_threads_init(struct sql_helper_threads *t, size_t count);

#endif
