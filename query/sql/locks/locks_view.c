/* SPDX-License-Identifier: Apache-2.0 */
/* pg_locks, from the leader's list of all locks. */
#include "locks/lock_list.h"
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/core/sql_guard.h"
#include "sql/locks/sql_lock_backend.h"
#include "sql/session/sql_statement_kind.h"
#include "tsdb/catalog/catalog.h"

/* Fetches the encoded list of all locks into the arena. The result is empty after an error. */
static struct bytes read_list(struct sql_arena *a)
{
    const struct sql_backend *b = a->context->settings->backend;
    bool was_paused = sql_guard_pause();
    struct buf list = {0};
    struct bytes copy = {0};
    struct err e;
    if (b->locks->list(b->self, &list, &e) == ERR_OK) {
        copy = bytes_of(memcpy(sql_take(a, list.size), list.data, list.size), list.size);
    } else {
        sql_fail_with(a->context, &e);
    }
    buf_deinit(&list);
    sql_guard_resume(was_paused);
    return copy;
}

/* Whether the current user may see the lock. The users of other nodes' sessions are unknown here,
 * so only an admin sees their locks. */
static bool is_visible(const struct sql_settings *s, struct sql_list sessions,
                       const struct lock_row *lock)
{
    if (sql_is_admin(s) || (lock->is_local && (int32_t)lock->session == s->process_id)) {
        return true;
    }
    for (uint32_t i = 0; lock->is_local && i < sessions.count; i++) {
        const struct sql_activity_record *a = sessions.items[i];
        if (a->process_id == (int32_t)lock->session) {
            return sql_may_see_user(s, a->user);
        }
    }
    return false;
}

/* Sets the columns "relation" and "database". *last caches the table for consecutive locks on
 * it. */
static void set_relation(struct sql_row *r, uint64_t id, const struct table **last)
{
    if (*last == NULL || table_relation_id(*last) != id) {
        *last = catalog_relation(r->context->catalog, id);
    }
    sql_row_integer(r, "relation", (uint32_t)(SQL_OID_FIRST_TABLE + id));
    if (*last != NULL) {
        sql_row_integer(r, "database", sql_database_oid((*last)->database));
    }
}

static void add_lock(struct sql_row *r, const struct lock_row *row, const struct table **last)
{
    struct lock lock = row->lock;
    sql_row_text(r, "locktype", lock_space_name(lock.space));
    if (lock.space == LOCK_SPACE_ADVISORY || lock.space == LOCK_SPACE_ADVISORY_PAIR) {
        sql_row_integer(r, "database", lock.scope);
        sql_row_integer(r, "objsubid", lock.space == LOCK_SPACE_ADVISORY ? 1 : 2);
    } else if (lock.space != LOCK_SPACE_NAME) {
        set_relation(r, lock.space == LOCK_SPACE_TABLE ? lock.key : lock.scope, last);
    }
    if (lock.space != LOCK_SPACE_TABLE) {
        sql_row_integer(r, "classid", (uint32_t)(lock.key >> 32));
        sql_row_integer(r, "objid", (uint32_t)lock.key);
    }
    /* Process ids are per node. The pid of a remote session stays null, because a join on it would
     * match the wrong local session. */
    if (row->is_local) {
        sql_row_integer(r, "pid", (int32_t)row->session);
    }
    sql_row_text(r, "mode", lock_mode_name(lock.mode));
    sql_row_integer(r, "granted", row->granted);
    sql_row_text(r, "node", sql_string(r->arena, row->node));
    sql_row_integer(r, "node_pid", (int32_t)row->session);
    sql_row_add(r);
}

static void fill_locks(struct sql_row *r)
{
    struct sql_context *c = r->context;
    const struct sql_settings *s = c->settings;
    if (s->backend == NULL || s->backend->locks == NULL) {
        return;
    }
    struct sql_list sessions = {0};
    if (s->activities != NULL && !sql_is_admin(s)) {
        sessions = sql_activities_read(s->activities, r->arena);
    }
    struct cursor list = cursor_of(read_list(r->arena));
    if (!lock_list_open(&list) && !sql_failed(c)) {
        sql_session_notice(s->session, "WARNING", SQLSTATE_WARNING,
                           "pg_locks is incomplete, because the cluster has too many locks");
    }
    const struct table *last = NULL;
    for (struct lock_row row; sql_continue(c) && lock_list_next(&list, &row);) {
        if (is_visible(s, sessions, &row)) {
            add_lock(r, &row, &last);
        }
    }
    if (list.bad) {
        sql_fail(c, SQLSTATE_PROTOCOL_VIOLATION, "the leader's list of locks is malformed");
    }
}

static const struct sql_virtual_table tables[] = {
    {"pg_locks", 12073, 'v',
     "locktype:text database:oid relation:oid page:int4 tuple:int2 virtualxid:text "
     "transactionid:oid classid:oid objid:oid objsubid:int2 virtualtransaction:text pid:int4 "
     "mode:text granted:bool fastpath:bool=f waitstart:timestamptz node:text node_pid:int4",
     fill_locks},
};

const struct sql_virtual_set sql_lock_tables = {tables, SQL_COUNT(tables), false};
