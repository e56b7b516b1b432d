/* SPDX-License-Identifier: Apache-2.0 */
/* Counts each user's connections, running statements and memory on this node, over all ports, and
 * checks them against the user's limits (tsdb/access/access_limits.h). A struct sql_usage stays
 * valid until sql_usages_close(). Any thread. */
#ifndef TIDEMARK_SQL_ACCESS_SQL_USAGE_H
#define TIDEMARK_SQL_ACCESS_SQL_USAGE_H

#include "sql/core/sql_context.h"

struct sql_usages;

struct sql_usage {
    struct sql_memory_pool memory;

    /* Private to sql_usage.c. */
    struct sql_usage *next;
    struct actor actor;
    atomic_size_t connection_count;
    atomic_size_t running_count;
};

struct sql_usages *sql_usages_open(struct sql_memory_pool *node_memory);
void sql_usages_close(struct sql_usages *all);

/* Counts a new connection, or a query that runs without one. *out is NULL if the actor is not a
 * user in 'a'. Returns ERR_FULL if the user is at the CONNECTION LIMIT. */
MUST_CHECK enum err_code sql_usage_connect(struct sql_usages *all, const struct access *a,
                                           struct actor actor, struct sql_usage **out,
                                           struct err *e);
void sql_usage_disconnect(struct sql_usage *u); /* NULL is fine */

/* Updates the limit of u->memory to the user's current memory limit in 'a'. */
void sql_usage_follow(struct sql_usage *u, const struct access *a);
/* Counts a running statement. ERR_FULL: the user is at its cap. */
MUST_CHECK enum err_code sql_usage_begin(struct sql_usage *u, const struct access *a,
                                         struct err *e);
void sql_usage_end(struct sql_usage *u);

#endif
