/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and runs LOCK TABLE. */
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_hidden_tables.h"
#include "sql/locks/sql_locks.h"
#include "sql/statements/definitions.h"
#include "tsdb/catalog/temporary_catalog.h"

struct lock_statement {
    struct sql_list names; /* struct sql_table_name */
    enum lock_mode mode;
    bool nowait;
};

/* A mode must be listed before its prefixes, such as SHARE ROW EXCLUSIVE before SHARE. */
static const struct {
    const char *words;
    enum lock_mode mode;
} modes[] = {
    {"access share", LOCK_ACCESS_SHARE},
    {"row share", LOCK_ROW_SHARE},
    {"row exclusive", LOCK_ROW_EXCLUSIVE},
    {"share update exclusive", LOCK_SHARE_UPDATE_EXCLUSIVE},
    {"share row exclusive", LOCK_SHARE_ROW_EXCLUSIVE},
    {"share", LOCK_SHARE},
    {"exclusive", LOCK_EXCLUSIVE},
    {"access exclusive", LOCK_ACCESS_EXCLUSIVE},
};

static enum lock_mode parse_mode(struct sql_parser *p)
{
    for (size_t i = 0; i < SQL_COUNT(modes); i++) {
        if (sql_accept(p, modes[i].words)) {
            sql_expect(p, "mode");
            return modes[i].mode;
        }
    }
    sql_syntax_error(p);
    return LOCK_ACCESS_EXCLUSIVE;
}

static void *parse_lock(struct sql_parser *p)
{
    struct lock_statement *k = sql_new(p->arena, 1, sizeof *k);
    (void)sql_accept(p, "table");
    do {
        struct sql_table_name *name = sql_take(p->arena, sizeof *name);
        bool only = sql_accept(p, "only");
        *name = sql_parse_table_name(p);
        if (!only) {
            (void)sql_accept(p, "*");
        }
        sql_list_add(p->arena, &k->names, name);
    } while (sql_accept(p, ","));
    k->mode = sql_accept(p, "in") ? parse_mode(p) : LOCK_ACCESS_EXCLUSIVE;
    k->nowait = sql_accept(p, "nowait");
    return k;
}

/* Returns the rights that allow this lock mode, as in PostgreSQL 16. Any one of them is enough. */
static unsigned rights_for(enum lock_mode mode)
{
    return ACCESS_UPDATE | ACCESS_DELETE | (mode <= LOCK_ROW_EXCLUSIVE ? ACCESS_INSERT : 0U) |
           (mode == LOCK_ACCESS_SHARE ? ACCESS_SELECT : 0U);
}

static bool stops_writers(enum lock_mode mode)
{
    return (lock_conflicts(mode) & 1U << LOCK_ROW_EXCLUSIVE) != 0;
}

/* Whether the table must also be closed to other sessions' writes. Its inserts take no lock, so
 * only closing it makes them wait. */
static bool needs_closure(const struct table *t, enum lock_mode mode)
{
    return stops_writers(mode) && !table_traits(t)->inserts_lock;
}

/* Rejects a lock on a sequence. Also rejects a mode that should block writers if the table's
 * writers take no locks, because it would not block them. */
static bool check_kind(struct sql_context *c, const struct table *t, enum lock_mode mode,
                       uint32_t position)
{
    if (table_is_sequence(t)) {
        return sql_fail_at(c, position, SQLSTATE_WRONG_OBJECT_TYPE, "cannot lock sequence \"%s\"",
                           t->name);
    }
    if (table_traits(t)->writers_lock || !stops_writers(mode)) {
        return true;
    }
    bool is_view = table_is_view(t);
    sql_fail_at(c, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                "cannot lock %s \"%s\" against writers, because they take no lock on it",
                is_view ? "view" : "replacing table", t->name);
    sql_hint(c, "%s",
             is_view ? "Lock the tables of the view."
                     : "Let the writers agree on an advisory lock.");
    return false;
}

/* Locks the named tables. Returns whether it acquired a lock that the transaction did not hold
 * yet. */
static bool lock_tables(struct sql_execution *x)
{
    const struct lock_statement *k = x->tree;
    struct sql_context *c = x->context;
    struct sql_locks *locks = sql_transaction_locks(x->transaction);
    struct sql_list tables = {0};
    for (uint32_t i = 0; i < k->names.count && sql_continue(c); i++) {
        const struct sql_table_name *name = k->names.items[i];
        const struct table *t =
            sql_hidden_tables_allow_lock(c, name->name) ? sql_need_table(x, *name) : NULL;
        if (t != NULL && sql_need_rights(c, rights_for(k->mode), t->database, t->name) &&
            check_kind(c, t, k->mode, name->position) && !table_is_temporary(t)) {
            sql_list_add(x->arena, &tables, (void *)(uintptr_t)t);
        }
    }
    size_t mark = sql_locks_savepoint(locks);
    for (uint32_t i = 0; i < tables.count && sql_continue(c); i++) {
        const struct table *t = tables.items[i];
        struct lock lock = {table_relation_id(t), 0, LOCK_SPACE_TABLE, (uint8_t)k->mode};
        if (k->mode == LOCK_SHARE && needs_closure(t, k->mode)) {
            /* Use a self-conflicting mode, because only one session at a time can close a table to
             * writes. */
            lock.mode = LOCK_SHARE_ROW_EXCLUSIVE;
        }
        const struct lock_request request = {&lock, 1, k->nowait ? LOCK_NOWAIT : LOCK_WAIT, NULL};
        (void)sql_locks_acquire(locks, c, &request, t->name, NULL);
        sql_locks_forbid_retaking(locks);
    }
    if (sql_locks_savepoint(locks) > mark) {
        return true;
    }
    for (uint32_t i = 0; i < tables.count && sql_continue(c); i++) {
        if (needs_closure(tables.items[i], k->mode)) {
            (void)sql_transaction_stop_writers(x->transaction, c, tables.items[i]);
        }
    }
    return false;
}

/* Looks the names up again after each new lock, because its previous holder may have dropped or
 * renamed a table. */
static void run_lock(struct sql_execution *x)
{
    if (sql_transaction_status(x->transaction) == 'I' && sql_execution_is_alone(x)) {
        sql_fail(x->context, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                 "LOCK TABLE can only be used in transaction blocks");
        return;
    }
    bool again = true;
    while (again && sql_continue(x->context) && sql_execution_newest_catalog(x, false) != NULL) {
        again = lock_tables(x);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"lock", "LOCK TABLE", 0, parse_lock, NULL, run_lock},
};
const struct sql_statement_set sql_lock_statements = {kinds, SQL_COUNT(kinds)};
