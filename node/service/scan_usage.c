/* SPDX-License-Identifier: Apache-2.0 */
/* Charges a gRPC scan to its user's limits, and lists a long scan in pg_stat_activity. */
#include "node/service/scan_usage.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/utf8.h"
#include "node/access/request_rights.h"
#include "node/service/service_internal.h"
#include "node/sql/sql_server.h"
#include "sql/access/sql_usage.h"
#include "tsdb/access/access_limits.h"

/* Delay before a scan appears in pg_stat_activity, so that point reads avoid that cost. */
enum { SHOWN_AFTER_MS = 50 };

static enum err_code count(struct scan_usage *u, const struct call *c, const struct access *a,
                           struct err *e)
{
    struct sql_usage *user = NULL;
    enum err_code code =
        sql_usage_connect(sql_server_usages(c->service->sql), a, c->actor, &user, e);
    if (user == NULL) {
        return code;
    }
    code = sql_usage_begin(user, a, e);
    if (code != ERR_OK) {
        sql_usage_disconnect(user);
        return code;
    }
    u->user = user;
    u->time_ms_max = access_cap(a, c->actor, ACCESS_CAP_TIME_MS);
    return ERR_OK;
}

enum err_code scan_usage_begin(struct scan_usage *u, const struct call *c, struct err *e)
{
    if (c->service == NULL || c->service->sql == NULL) {
        return ERR_OK;
    }
    u->is_watched = true;
    u->start_ms = io_monotonic_us(c->service->io) / 1000;
    struct access *a = c->actor.user != 0 ? member_access(c->member) : NULL;
    enum err_code code = count(u, c, a, e);
    access_unref(a);
    return code;
}

/* Charges the scan's memory to its user only. The node-wide SQL pool is not charged, because scans
 * have their own budget. */
static void set_size(struct scan_usage *u, size_t size)
{
    /* Unsigned wrap-around makes this a subtraction if the size shrinks. */
    atomic_fetch_add(&u->user->memory.used, size - u->size);
    u->size = size;
}

enum err_code scan_usage_resize(struct scan_usage *u, size_t size, struct err *e)
{
    if (u->user == NULL || size == u->size) {
        return ERR_OK;
    }
    bool grows = size > u->size;
    set_size(u, size);
    size_t limit = u->user->memory.limit;
    if (!grows || u->user->memory.used <= limit) {
        return ERR_OK;
    }
    return err_set(e, ERR_FULL,
                   "scan aborted: all statements of this user together may use %zu MiB "
                   "(max_user_memory); request a shorter time range, wider buckets or fewer series",
                   limit / LIMIT_MIB);
}

static struct sql_activity *show(const struct call *c, uint64_t running_ms)
{
    const struct guard_pass *pass = grpc_call_pass(c->grpc);
    const struct request_rule *rule = pass->rule;
    int64_t start = (io_wall_us(c->service->io) - ((int64_t)running_ms * 1000)) * 1000;
    struct sql_activity_record record = {.client = service_sql_client(grpc_call_peer(c->grpc)),
                                         .session_start = start};
    struct sql_activity *activity = sql_server_show(c->service->sql, &record);
    struct access *a = member_access(c->member);
    const struct access_user *user = a != NULL ? access_user_by_id(a, c->actor.user) : NULL;
    bool is_text =
        utf8_is_valid(bytes_str(pass->database)) && utf8_is_valid(bytes_str(pass->table));
    char query[SQL_ACTIVITY_QUERY_SIZE];
    (void)snprintf(query, sizeof query, "%s %s", rule->path, is_text ? pass->table : "");
    sql_activity_set_names(activity, user != NULL ? user->name : "root",
                           is_text ? pass->database : "", "grpc");
    sql_activity_begin(activity, bytes_str(query), start);
    access_unref(a);
    return activity;
}

enum err_code scan_usage_watch(struct scan_usage *u, const struct call *c, struct err *e)
{
    if (!u->is_watched) {
        return ERR_OK;
    }
    uint64_t running_ms = (io_monotonic_us(c->service->io) / 1000) - u->start_ms;
    if (u->time_ms_max > 0 && running_ms >= u->time_ms_max) {
        return err_set(e, ERR_DEADLINE,
                       "scan aborted: the user's max_statement_time is %" PRIu64
                       " ms; request less data, or read it faster",
                       u->time_ms_max);
    }
    if (u->activity == NULL && running_ms >= SHOWN_AFTER_MS && c->grpc != NULL) {
        u->activity = show(c, running_ms);
    }
    return sql_activity_is_marked(u->activity)
               ? err_set(e, ERR_CANCELLED, "canceling scan due to user request")
               : ERR_OK;
}

void scan_usage_end(struct scan_usage *u)
{
    if (u->user != NULL) {
        set_size(u, 0);
        sql_usage_end(u->user);
        sql_usage_disconnect(u->user);
    }
    sql_activity_close(u->activity);
    *u = (struct scan_usage){0};
}
