/* SPDX-License-Identifier: Apache-2.0 */
/* Binds FOR UPDATE and the other row-locking clauses.
 *
 * A filter above the limit tells the transaction each row that the query returns, and the
 * transaction locks those when the query has run. With SKIP LOCKED the query then runs again, and a
 * filter below the limit leaves out the rows that others hold. */
#include "sql/access/sql_rights.h"
#include "sql/binder/fdw_forms.h"
#include "sql/planner/row_locking.h"
#include "tsdb/catalog/table.h"

struct search {
    struct sql_binder *binder;
    const struct sql_locking *locking;
    struct sql_source source;
    struct sql_list *locked;
    size_t named_count;
};

static const struct sql_plan *scan_of(const struct sql_plan *plan, const struct sql_expr *column)
{
    if (plan->kind == SQL_PLAN_SCAN) {
        return sql_expr_find(plan->defined, column) != SIZE_MAX ? plan : NULL;
    }
    if (plan->kind == SQL_PLAN_FILTER) { /* of TABLESAMPLE */
        return scan_of(plan->left, column);
    }
    if (plan->kind != SQL_PLAN_JOIN) {
        return NULL;
    }
    const struct sql_plan *scan = scan_of(plan->left, column);
    return scan != NULL ? scan : scan_of(plan->right, column);
}

static struct sql_expr *bind_row(struct sql_binder *b, const struct sql_plan *scan)
{
    const struct table *t = scan->scan.table;
    if (table_has_row_ids(t)) {
        return sql_expr_at(scan->defined, 0);
    }
    struct sql_list key = sql_list_of(b->program, sql_expr_at(scan->defined, 0), NULL);
    for (size_t i = 0; i < t->tag_count; i++) {
        if (t->tags[i].primary) {
            sql_list_add(b->arena, &key,
                         sql_expr_at(scan->defined, table_tag_index(t, i).in_storage));
        }
    }
    return sql_resolve(b, "row of", key, NULL, 0);
}

static bool is_listed(struct sql_list names, const char *name)
{
    for (uint32_t i = 0; name != NULL && i < names.count; i++) {
        if (strcmp(names.items[i], name) == 0) {
            return true;
        }
    }
    return false;
}

static const struct sql_name *find_column(struct sql_list names, const char *table)
{
    for (uint32_t i = 0; table != NULL && i < names.count; i++) {
        const struct sql_name *n = names.items[i];
        if (n->table != NULL && strcmp(n->table, table) == 0) {
            return n;
        }
    }
    return NULL;
}

static void add_item(struct search *s, const struct sql_from *from)
{
    struct sql_binder *b = s->binder;
    if (from->kind == SQL_FROM_JOIN) {
        add_item(s, from->left);
        add_item(s, from->right);
        return;
    }
    const char *name = from->alias != NULL ? from->alias : from->table.name;
    bool is_named = is_listed(s->locking->tables, name);
    s->named_count += is_named ? 1 : 0;
    if (!is_named && (s->locking->tables.count > 0 || from->kind == SQL_FROM_FUNCTION)) {
        return;
    }
    const struct sql_name *column = find_column(s->source.names, name);
    const struct sql_plan *scan = column != NULL ? scan_of(s->source.plan, column->value) : NULL;
    const struct table *t = scan != NULL ? scan->scan.table : NULL;
    if (t == NULL || !table_traits(t)->writers_lock) {
        sql_fail_at(b->context, from->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "only the rows of an ordinary table or a hypertable can be locked");
        sql_hint(b->context,
                 "Name the tables to lock with FOR UPDATE OF, or take an advisory lock.");
    } else if (column->padded) {
        sql_fail_at(b->context, from->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "rows cannot be locked on the nullable side of an outer join");
    } else if (sql_need_rights(b->context, ACCESS_UPDATE, t->database, t->name)) {
        struct sql_locked_table *locked = sql_take(b->arena, sizeof *locked);
        *locked = (struct sql_locked_table){t, s->locking, bind_row(b, scan), 0};
        sql_list_add(b->arena, s->locked, locked);
    }
}

struct sql_list sql_bind_lockings(struct sql_binder *b, const struct sql_select *select,
                                  struct sql_source source)
{
    struct sql_list locked = {0};
    if (sql_is_fdw_estimate(b)) {
        return locked;
    }
    for (uint32_t i = 0; i < select->lockings.count && !sql_failed(b->context); i++) {
        struct search s = {b, select->lockings.items[i], source, &locked, 0};
        if (select->from != NULL) {
            add_item(&s, select->from);
        }
        if (s.named_count < s.locking->tables.count) {
            sql_fail_at(b->context, s.locking->position, SQLSTATE_UNDEFINED_TABLE,
                        "a relation of the locking clause is not in the FROM clause");
        }
    }
    b->program->locks_rows |= locked.count > 0;
    b->volatile_count += locked.count;
    return locked;
}

struct sql_plan *sql_plan_row_locks(struct sql_binder *b, struct sql_plan *input,
                                    struct sql_list locked, struct sql_list columns)
{
    struct sql_list conditions = {0};
    for (uint32_t i = 0; i < locked.count; i++) {
        const struct sql_locked_table *t = locked.items[i];
        if (columns.count == 0 && !t->locking->skips) {
            continue;
        }
        struct sql_list args =
            sql_list_of(b->program, sql_bind_integer(b, SQL_INT8, (int64_t)t->table->id),
                        columns.count > 0 ? columns.items[t->output] : t->row);
        int64_t manner = (t->locking->is_shared ? SQL_ROW_LOCK_SHARED : 0) |
                         (t->locking->skips ? SQL_ROW_LOCK_SKIPS : 0) |
                         (t->locking->never_waits ? SQL_ROW_LOCK_NEVER_WAITS : 0);
        sql_list_add(b->arena, &args, sql_bind_integer(b, SQL_INT8, manner));
        const struct sql_function *f = columns.count > 0 ? &sql_lock_row : &sql_row_is_not_skipped;
        sql_list_add(b->arena, &conditions, sql_call_new(b->program, f, SQL_BOOL, args));
    }
    return sql_plan_filter(b->program, input, conditions);
}
