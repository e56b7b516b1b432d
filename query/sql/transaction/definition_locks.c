/* SPDX-License-Identifier: Apache-2.0 */
/* Takes the table locks that order inserts and DDL. */
#include "sql/transaction/definition_locks.h"

#include "sql/session/sql_session.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/table_role.h"

/* A rerun discards what the statement itself has read. */
static bool may_rerun(struct sql_transaction *t)
{
    struct sql_statement_run *s = t->statement;
    bool reads_replacing = s->reads_replacing;
    s->reads_replacing = false;
    bool may = !s->is_final && sql_transaction_may_move(t);
    s->reads_replacing = reads_replacing;
    return may;
}

static bool lock_table(struct sql_execution *x, const struct table *table, enum lock_mode mode)
{
    struct sql_transaction *t = x->transaction;
    struct sql_context *c = x->context;
    const struct lock lock = {table_relation_id(table), 0, LOCK_SPACE_TABLE, (uint8_t)mode};
    if (table_has_row_ids(table) || table_is_rollup(table) || t->backend->locks == NULL ||
        t->now.deferred_count > 0 || sql_locks_holds(t->locks, lock) ||
        sql_transaction_has_created(t, lock.key)) {
        return !sql_failed(c);
    }
    const struct lock_request request = {&lock, 1, LOCK_WAIT, NULL};
    if (!sql_locks_acquire(t->locks, c, &request, table->name, NULL) ||
        !sql_locks_catch_up(t->locks, c)) {
        return false;
    }
    if (may_rerun(t)) { /* otherwise the commit finds out whether the rows still fit */
        struct catalog *now = sql_transaction_shared_definitions(t);
        (void)sql_transaction_find_bound(t, c, now, table->id, table->version);
        catalog_unref(now);
    }
    return !sql_failed(c);
}

/* Whether lone_statement.c will keep the statement until the commit. */
static bool is_lone(struct sql_execution *x)
{
    const struct sql_transaction *t = x->transaction;
    const struct sql_client *client = sql_session_client(x->session);
    return t->state == SQL_IMPLICIT && t->statement->is_first && !t->statement->has_parts &&
           sql_execution_is_alone(x) &&
           (client->is_pipelining == NULL || !client->is_pipelining(client->self));
}

bool sql_lock_for_insert(struct sql_execution *x, const struct table *table, bool returns_rows)
{
    x->transaction->statement->only_inserts = !x->transaction->statement->has_parts;
    return table_has_row_ids(table) || (!returns_rows && is_lone(x)) ||
           lock_table(x, table, LOCK_ACCESS_SHARE);
}

bool sql_lock_for_copy(struct sql_execution *x, const struct table *table, bool in_batches)
{
    struct sql_transaction *t = x->transaction;
    t->statement->only_inserts = true;
    if (table_has_row_ids(table)) {
        sql_transaction_want_table(t, table, LOCK_ROW_EXCLUSIVE);
    }
    if (!lock_table(x, table, LOCK_ACCESS_SHARE) || !sql_transaction_forbid_rerun(t, x->context)) {
        return false;
    }
    t->statement->kept_lock_count = in_batches ? sql_locks_savepoint(t->locks) : 0;
    return true;
}

bool sql_lock_out_inserts(struct sql_execution *x, const struct table *table)
{
    return lock_table(x, table, LOCK_ACCESS_EXCLUSIVE);
}

void sql_spare_inserts(struct sql_execution *x, const struct table *table)
{
    if (table != NULL && table_is_base_table(table) && table_traits(table)->replaces_duplicates &&
        !table->declared.needs_sql) {
        x->transaction->statement->spared_id = table->id;
    }
}

bool sql_await_definitions(struct sql_execution *x, const struct table *table)
{
    size_t mark = sql_locks_savepoint(x->transaction->locks);
    bool ok = table->declared.closed_index == 0 || lock_table(x, table, LOCK_ACCESS_SHARE);
    sql_locks_release_to(x->transaction->locks, mark);
    return ok;
}
