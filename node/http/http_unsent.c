/* SPDX-License-Identifier: Apache-2.0 */
/* Accounts for the responses to HTTP queries that their clients have not read yet. Each counts as a
 * running statement of its user, and pg_stat_activity lists it, where an admin can end it. */
#include "node/http/http_handlers.h"
#include "node/sql/sql_limits.h"
#include "node/sql/sql_server.h"
#include "sql/access/sql_usage.h"
#include "tsdb/access/access_limits.h"

enum {
    COUNTED_SIZE_MIN = 64 * LIMIT_KIB, /* every connection may keep a buffer of this size */
    CROWDED_STALL_MS = 2000, /* how long a client may read nothing while others need the memory */
};

struct unsent_response {
    LIST_ENTRY(unsent_response) entry;
    struct service *service;
    uint64_t user;
    size_t size;
    uint64_t deadline_us;    /* from max_statement_time; UINT64_MAX: none */
    struct sql_usage *usage; /* NULL: not charged to a user */
    bool is_statement;       /* counts toward max_running_statements */
    struct sql_activity *activity;
};

struct unsent_sizes {
    size_t total, of_user;
};

static struct unsent_sizes measure(const struct service *s, uint64_t user)
{
    struct unsent_sizes sizes = {0};
    const struct unsent_response *u;
    LIST_FOREACH(u, &s->unsent, entry)
    {
        sizes.total += u->size;
        sizes.of_user += u->user == user ? u->size : 0;
    }
    return sizes;
}

/* The query has just released its share of the caps. If another statement has taken that since, the
 * response is sent anyway, because it may acknowledge a change. */
static void charge(struct unsent_response *u, const struct access *a, struct actor actor)
{
    if (sql_usage_connect(sql_server_usages(u->service->sql), a, actor, &u->usage, NULL) !=
            ERR_OK ||
        u->usage == NULL) {
        return;
    }
    u->is_statement = sql_usage_begin(u->usage, a, NULL) == ERR_OK;
    atomic_fetch_add(&u->usage->memory.used, u->size);
    uint64_t time_ms = access_cap(a, actor, ACCESS_CAP_TIME_MS);
    if (time_ms != 0) {
        u->deadline_us = io_monotonic_us(u->service->io) + (time_ms * 1000);
    }
}

static void show(struct unsent_response *u, const struct access *a, const struct http_request *r)
{
    int64_t now = io_wall_us(u->service->io) * 1000;
    struct sql_activity_record record = {.client = service_http_client(r), .session_start = now};
    const struct access_user *user = a != NULL ? access_user_by_id(a, u->user) : NULL;
    struct buf text = {0};
    buf_printf(&text, "sending a response of %zu bytes", u->size);
    u->activity = sql_server_show(u->service->sql, &record);
    sql_activity_set_names(u->activity, user != NULL ? user->name : "root", "", "http");
    sql_activity_begin(u->activity, buf_bytes(&text), now);
    buf_deinit(&text);
}

static void *begin(void *service, const struct http_request *r, size_t size)
{
    if (size < COUNTED_SIZE_MIN) {
        return NULL;
    }
    struct service *s = service;
    struct actor actor = http_request_pass(r)->actor;
    struct unsent_response *u = mem_alloc(sizeof *u);
    *u = (struct unsent_response){
        .service = s, .user = actor.user, .size = size, .deadline_us = UINT64_MAX};
    LIST_INSERT_HEAD(&s->unsent, u, entry);
    struct access *a = actor.user != 0 ? member_access(s->member) : NULL;
    charge(u, a, actor);
    show(u, a, r);
    access_unref(a);
    return u;
}

static bool may_continue(void *delivery, uint64_t stalled_ms)
{
    const struct unsent_response *u = delivery;
    const struct service *s = u->service;
    if (sql_activity_is_marked(u->activity) || io_monotonic_us(s->io) >= u->deadline_us) {
        return false;
    }
    return stalled_ms < CROWDED_STALL_MS ||
           measure(s, u->user).total <= service_limit(s, LIMIT_ANSWERS_SIZE);
}

static void end(void *delivery)
{
    struct unsent_response *u = delivery;
    if (u->is_statement) {
        sql_usage_end(u->usage);
    }
    if (u->usage != NULL) {
        atomic_fetch_sub(&u->usage->memory.used, u->size);
    }
    sql_usage_disconnect(u->usage);
    sql_activity_close(u->activity);
    LIST_REMOVE(u, entry);
    mem_free(u);
}

/* The size of the unsent responses of the user who has most. */
static size_t largest_share(const struct service *s)
{
    size_t largest = 0;
    uint64_t measured = ACTOR_NODE;
    const struct unsent_response *u;
    LIST_FOREACH(u, &s->unsent, entry)
    {
        size_t size = u->user != measured ? measure(s, u->user).of_user : 0;
        largest = size > largest ? size : largest;
        measured = u->user;
    }
    return largest;
}

bool http_unsent_admit(struct service *s, struct http_request *r)
{
    static const struct http_delivery_ops ops = {begin, may_continue, end};
    http_request_follow_delivery(r, &ops, s);
    struct actor actor = http_request_pass(r)->actor;
    struct unsent_sizes sizes = measure(s, actor.user);
    size_t limit = service_limit(s, LIMIT_ANSWERS_SIZE);
    if (sizes.total <= limit || sql_server_is_admin(s->sql, actor)) {
        return true;
    }
    /* However much one user holds, the others keep a share. */
    size_t share = limit / SQL_LIMIT_HTTP_SHARES;
    return sizes.of_user < share && sizes.total - largest_share(s) < share;
}
