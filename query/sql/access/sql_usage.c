/* SPDX-License-Identifier: Apache-2.0 */
/* Enforces the per-user limits on connections, running statements and memory on this node. */
#include "sql/access/sql_usage.h"

#include <inttypes.h>
#include <pthread.h>

#include "base/check.h"
#include "tsdb/access/access_limits.h"

struct sql_usages {
    struct sql_memory_pool *node_memory;
    pthread_mutex_t mutex; /* guards the list and its actors, and is held to add a connection */
    struct sql_usage *first;
};

struct sql_usages *sql_usages_open(struct sql_memory_pool *node_memory)
{
    struct sql_usages *all = mem_zalloc(sizeof *all);
    all->node_memory = node_memory;
    int rv = pthread_mutex_init(&all->mutex, NULL);
    CHECK(rv == 0);
    return all;
}

void sql_usages_close(struct sql_usages *all)
{
    for (struct sql_usage *u = all->first, *next; u != NULL; u = next) {
        next = u->next;
        mem_free(u);
    }
    pthread_mutex_destroy(&all->mutex);
    mem_free(all);
}

/* Returns the user's usage record. A new user takes over an idle record if there is one, so that
 * records of dropped users do not accumulate. */
static struct sql_usage *find_usage(struct sql_usages *all, uint64_t user)
{
    struct sql_usage *idle = NULL;
    for (struct sql_usage *u = all->first; u != NULL; u = u->next) {
        if (u->actor.user == user) {
            return u;
        }
        idle = u->connection_count == 0 && u->memory.used == 0 ? u : idle;
    }
    if (idle == NULL) {
        idle = mem_zalloc(sizeof *idle);
        idle->memory.parent = all->node_memory;
        idle->next = all->first;
        all->first = idle;
    }
    idle->actor = (struct actor){.user = user};
    return idle;
}

enum err_code sql_usage_connect(struct sql_usages *all, const struct access *a, struct actor actor,
                                struct sql_usage **out, struct err *e)
{
    const struct access_user *user = a != NULL ? access_user_by_id(a, actor.user) : NULL;
    *out = NULL;
    if (user == NULL) {
        return ERR_OK;
    }
    pthread_mutex_lock(&all->mutex);
    struct sql_usage *u = find_usage(all, user->id);
    bool fits = user->admin || !user->login.limits_connections ||
                u->connection_count < user->login.connections_max;
    u->connection_count += fits ? 1 : 0;
    pthread_mutex_unlock(&all->mutex);
    if (!fits) {
        return err_set(e, ERR_FULL,
                       "too many connections for role \"%s\": its CONNECTION LIMIT is %" PRIu32
                       " on each node",
                       user->name, user->login.connections_max);
    }
    sql_usage_follow(u, a);
    *out = u;
    return ERR_OK;
}

void sql_usage_disconnect(struct sql_usage *u)
{
    if (u != NULL) {
        size_t before = atomic_fetch_sub(&u->connection_count, 1);
        CHECK(before > 0);
    }
}

void sql_usage_follow(struct sql_usage *u, const struct access *a)
{
    uint64_t cap = access_cap(a, u->actor, ACCESS_CAP_MEMORY);
    u->memory.limit = cap > 0 && cap < SIZE_MAX ? (size_t)cap : SIZE_MAX;
    u->memory.reserve = access_is_admin(a, u->actor) ? SQL_LIMIT_ADMIN_MEMORY : 0;
}

enum err_code sql_usage_begin(struct sql_usage *u, const struct access *a, struct err *e)
{
    uint64_t cap = access_cap(a, u->actor, ACCESS_CAP_RUNNING);
    size_t count = atomic_load(&u->running_count);
    do {
        if (cap > 0 && count >= cap) {
            return err_set(e, ERR_FULL,
                           "too many running statements for user \"%s\": its "
                           "max_running_statements is %" PRIu64
                           " on each node; retry when one has finished",
                           access_actor_name(a, u->actor), cap);
        }
    } while (!atomic_compare_exchange_weak(&u->running_count, &count, count + 1));
    return ERR_OK;
}

void sql_usage_end(struct sql_usage *u)
{
    size_t before = atomic_fetch_sub(&u->running_count, 1);
    CHECK(before > 0);
}
