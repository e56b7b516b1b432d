/* SPDX-License-Identifier: Apache-2.0 */
/* The context in which another thread does a part of a statement's work.
 *
 * A fork sees the catalog, the rows and the rights of its statement, and stops when the statement is
 * interrupted. It has its own error and memory limit. It cannot spill, start threads or use the
 * session. */
#ifndef TIDEMARK_SQL_CORE_SQL_FORK_H
#define TIDEMARK_SQL_CORE_SQL_FORK_H

#include "sql/core/sql_context.h"

struct sql_fork {
    struct sql_settings settings;
    struct sql_context context; /* the owner passes it to sql_context_deinit() */
    const struct sql_settings *statement;
    /* The fork stops once this flag is set. With NULL, nothing interrupts the fork. */
    const atomic_bool *is_dropped;
};

/* The fork must not move afterwards. It borrows 'statement' and 'is_dropped'. */
void sql_fork_init(struct sql_fork *f, const struct sql_context *statement, size_t memory_limit,
                   const atomic_bool *is_dropped);

#endif
