/* SPDX-License-Identifier: Apache-2.0 */
/* Creates, replaces and drops relations as steps of a transaction (sql_relations.h). */
#include "base/check.h"
#include "base/hash.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/transaction/relations/relation_steps.h"

uint64_t sql_relation_new_id(struct sql_execution *x, const char *database)
{
    if (sql_failed(x->context)) {
        return 0;
    }
    return database_is_temporary(database)
               ? sql_temporary_new_id(x->transaction, x->context)
               : sql_transaction_new_table_id(x->transaction, x->context);
}

static void release_catalog(void *catalog)
{
    catalog_unref(catalog);
}

void sql_relation_use_catalog(struct sql_execution *x, struct catalog *catalog)
{
    sql_defer(x->context, release_catalog, catalog);
    x->context->catalog = catalog;
}

/* A new exclusive lock refreshes the catalog, because the previous holder may have added a
 * dependent object without changing the relation itself. */
bool sql_relation_lock(struct sql_execution *x, const struct table *t, enum lock_mode mode)
{
    sql_transaction_want_table(x->transaction, t, mode);
    bool is_new = x->transaction->statement->wanted.count > 0;
    if (!sql_transaction_take_locks(x->transaction, x->context)) {
        return false;
    }
    if (is_new && mode == LOCK_ACCESS_EXCLUSIVE) {
        sql_relation_use_catalog(x, sql_transaction_definitions(x->transaction));
    }
    return true;
}

static struct lock name_lock(const struct table *t)
{
    uint64_t key = hash64(bytes_str(t->name)) ^ (31 * hash64(bytes_str(t->database)));
    return (struct lock){.key = key, .space = LOCK_SPACE_NAME, .mode = LOCK_EXCLUSIVE};
}

bool sql_relation_lock_both(struct sql_execution *x, const struct table *removed,
                            const struct table *added)
{
    struct sql_transaction *t = x->transaction;
    if (t->now.deferred_count > 0) {
        sql_fail(x->context, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                 "%s cannot follow %s in a transaction", x->tag, t->deferred.items[0].statement);
        sql_hint(x->context, "Commit the transaction first.");
    }
    if (removed != NULL) {
        sql_transaction_want_table(t, removed, LOCK_ACCESS_EXCLUSIVE);
    }
    if (added != NULL && !database_is_temporary(added->database) &&
        (removed == NULL || strcmp(removed->name, added->name) != 0)) {
        sql_transaction_want_lock(t, name_lock(added));
    }
    return sql_transaction_take_locks(t, x->context);
}

/* Handles a refused definition. The statement has already checked its catalog, so an unexpected
 * state means that the catalog was outdated, and the statement is rerun. */
static bool fail_refusal(struct sql_execution *x, const struct err *e)
{
    if (e->code == ERR_STATE || e->code == ERR_EXISTS || e->code == ERR_NOT_FOUND) {
        return x->transaction->statement->attempt < SQL_DEFINITION_ATTEMPTS_MAX
                   ? sql_transaction_ask_rerun(x->transaction, x->context, e->text)
                   : sql_fail_with(x->context, e);
    }
    const char *state = e->code == ERR_INVALID ? SQLSTATE_INVALID_TABLE_DEFINITION
                                               : SQLSTATE_PROGRAM_LIMIT_EXCEEDED;
    return sql_fail_as(x->context, state, e);
}

bool sql_relation_finish(struct sql_execution *x, struct table *added)
{
    struct err e;
    if (added->column_count > LIMIT_COLUMNS_MAX || added->tag_count > LIMIT_TAGS_MAX) {
        return sql_fail(x->context, SQLSTATE_TOO_MANY_COLUMNS,
                        "a table may have at most %d columns and %d tags", LIMIT_COLUMNS_MAX - 1,
                        LIMIT_TAGS_MAX);
    }
    if (table_is_temporary(added) && !table_has_row_ids(added)) {
        return sql_refuse_temporary(x->context, added, "be stored by time");
    }
    return table_finish(added, &e) == ERR_OK || fail_refusal(x, &e);
}

const struct table *sql_relation_exchange(struct sql_execution *x, const struct table *removed,
                                          const struct table *added, const char *authority)
{
    struct sql_transaction *t = x->transaction;
    const struct table *named = removed != NULL ? removed : added;
    CHECK(named != NULL);
    struct buf encoded = {0};
    if (added != NULL) {
        table_encode(added, &encoded);
    }
    const struct definition_step step = {.database = bytes_str(named->database),
                                         .table =
                                             bytes_str(authority != NULL ? authority : named->name),
                                         .removed_id = removed != NULL ? removed->id : 0,
                                         .removed_version = removed != NULL ? removed->version : 0,
                                         .added = buf_bytes(&encoded)};
    struct err refusal = {0};
    bool is_temporary = table_is_temporary(named);
    bool ok = is_temporary ? sql_temporary_define(t, x->context, &step, &refusal)
                           : sql_transaction_add_definition(t, x->context, &step, &refusal);
    buf_deinit(&encoded);
    if (!ok) {
        if (!sql_failed(x->context)) {
            (void)fail_refusal(x, &refusal);
        }
        return NULL;
    }
    sql_relation_use_catalog(
        x, is_temporary ? sql_transaction_definitions(t)
                        : sql_temporary_join_catalog(t, catalog_ref(t->definitions.walk.catalog)));
    return added != NULL ? catalog_table_of_id(x->context->catalog, added->id) : removed;
}

const struct table *sql_relation_put(struct sql_execution *x, const struct table *removed,
                                     struct table *added, const char *authority)
{
    struct sql_transaction *t = x->transaction;
    bool ok = !sql_failed(x->context) && sql_relation_lock_both(x, removed, added);
    if (ok && added->id == 0) {
        added->id = sql_relation_new_id(x, added->database);
    }
    added->version = removed != NULL ? removed->version + 1 : 1;
    added->declared.closed_index = 0;
    added->declared.closed_lease = 0;
    ok = ok && added->id != 0 && sql_relation_finish(x, added);
    if (ok && removed == NULL) {
        sql_transaction_own_counter(t, added);
    } else if (ok && table_is_sequence(added)) {
        ok = sql_transaction_follow_sequence(t, x->context, removed, added);
    }
    const struct table *put = ok ? sql_relation_exchange(x, removed, added, authority) : NULL;
    table_unref(added);
    return put;
}

bool sql_relation_drop(struct sql_execution *x, const struct table *removed, const char *authority)
{
    return !sql_failed(x->context) && sql_relation_lock_both(x, removed, NULL) &&
           sql_relation_exchange(x, removed, NULL, authority) != NULL;
}

bool sql_relation_truncate(struct sql_execution *x, const struct table *t)
{
    struct series_change all = {.all_series = true, .first = INT64_MIN, .last = INT64_MAX};
    return (!table_traits(t)->writers_lock || sql_relation_lock(x, t, LOCK_ACCESS_EXCLUSIVE)) &&
           sql_transaction_change(x->transaction, x->context, t, STEP_DELETE, all,
                                  &(struct buf){0});
}

const struct sql_query *sql_relation_bind(struct sql_execution *x, struct sql_select *select,
                                          const struct sql_column *targets, size_t target_count)
{
    struct sql_binding b = {.session = x->session, .arena = x->arena};
    const struct sql_query *query = sql_binding_query(&b, select, targets, target_count);
    if (query != NULL && query->parameter_count > 0) {
        sql_fail(x->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s takes no parameters", x->tag);
        return NULL;
    }
    return query;
}
