/* SPDX-License-Identifier: Apache-2.0 */
/* What each user has in use on this node, over all ports, and the check against its limits
 * (tsdb/access/access_limits.h). A usage stays valid until the table is closed. Any thread. */
#ifndef TIDEMARK_SQL_ACCESS_SQL_USAGE_H
#define TIDEMARK_SQL_ACCESS_SQL_USAGE_H

#include "sql/core/sql_context.h"

struct sql_usages;

struct sql_usage {
    struct sql_memory_pool memory;

    /* The table's own. */
    struct sql_usage *next;
    struct actor actor;
    atomic_size_t connection_count;
    atomic_size_t running_count;
};

struct sql_usages *sql_usages_open(struct sql_memory_pool *node_memory);
void sql_usages_close(struct sql_usages *all);

/* Counts a connection, or a query that has none. *out is NULL if the actor is no user of 'a'.
 * ERR_FULL: the user is at its CONNECTION LIMIT. */
MUST_CHECK enum err_code sql_usage_connect(struct sql_usages *all, const struct access *a,
                                           struct actor actor, struct sql_usage **out,
                                           struct err *e);
void sql_usage_disconnect(struct sql_usage *u); /* NULL is fine */

/* Gives the pool the limit that 'a' has for the user. */
void sql_usage_follow(struct sql_usage *u, const struct access *a);
/* Counts a running statement. ERR_FULL: the user is at its cap. */
MUST_CHECK enum err_code sql_usage_begin(struct sql_usage *u, const struct access *a,
                                         struct err *e);
void sql_usage_end(struct sql_usage *u);

#endif
