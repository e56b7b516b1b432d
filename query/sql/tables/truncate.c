/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and runs TRUNCATE, including CASCADE and RESTART IDENTITY. */
#include "sql/catalog/sql_catalog.h"
#include "sql/core/client_behaviour.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/tables/table_changes.h"
#include "sql/transaction/relations/expiring_rows.h"
#include "tsdb/catalog/temporary_catalog.h"

struct truncation {
    struct sql_list names; /* struct sql_table_name */
    bool has_only;
    bool restarts;
    bool cascades;
};

static void *parse_truncate(struct sql_parser *p)
{
    struct truncation *s = sql_new(p->arena, 1, sizeof *s);
    sql_accept(p, "table");
    s->has_only = sql_at(p, "only");
    s->names = parse_table_names(p);
    s->restarts = !sql_accept(p, "continue identity") && sql_accept(p, "restart identity");
    s->cascades = sql_parse_cascade(p);
    return s;
}

static bool is_listed(struct sql_list tables, const struct table *t)
{
    for (uint32_t i = 0; i < tables.count; i++) {
        if (((const struct table *)tables.items[i])->id == t->id) {
            return true;
        }
    }
    return false;
}

static void add_table(struct sql_execution *x, struct sql_list *tables, const struct table *t)
{
    if (t != NULL && !is_listed(*tables, t) &&
        (!t->declared.needs_sql || sql_relation_lock(x, t, LOCK_ACCESS_EXCLUSIVE))) {
        sql_list_add(x->arena, tables, (void *)(uintptr_t)t);
    }
}

static void add_children(struct sql_execution *x, struct sql_list *tables, const struct table *t)
{
    const struct truncation *s = x->tree;
    struct sql_context *c = x->context;
    const struct catalog *catalog = c->catalog;
    struct referrer at = {0};
    while (!sql_failed(c) && references_next_referrer(catalog, table_relation_id(t), &at)) {
        if (is_listed(*tables, at.table)) {
            continue;
        }
        if (!s->cascades) {
            sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "cannot truncate a table referenced in a foreign key constraint");
            sql_hint(c,
                     "Truncate the tables that refer to \"%.63s\" at the same time, or use "
                     "TRUNCATE ... CASCADE.",
                     t->name);
        } else if (sql_need_rights(c, c->target_rights, t->database, at.table->name)) {
            sql_notify(x, "truncate cascades to table \"%s\"", at.table->name);
            add_table(x, tables, at.table);
        }
    }
}

static bool has_parent_among(const struct table *t, struct sql_list tables)
{
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        for (uint32_t k = 0; k < tables.count; k++) {
            if (t->declared.constraints[i].parent_id == table_relation_id(tables.items[k])) {
                return true;
            }
        }
    }
    return false;
}

/* Truncates a table and increments its version, so that writes checked against the old rows are
 * rejected. The increment needs ACCESS_DEFINE. Without that right it is skipped, unless a delayed
 * row could lose its foreign key parent. */
static void truncate_declared(struct sql_execution *x, const struct table *t,
                              struct sql_list tables)
{
    struct sql_context *c = x->context;
    bool renews = has_parent_among(t, tables) ||
                  (sql_rights_on(c->settings, t->database, t->name) & ACCESS_DEFINE) != 0;
    if (!renews || (sql_need_rights(c, ACCESS_DEFINE, t->database, t->name) &&
                    sql_relation_renew(x, t, NULL))) {
        sql_relation_truncate(x, sql_relation_now(x, t));
    }
}

static void restart_sequences(struct sql_execution *x, const struct table *t)
{
    static const struct sequence_clause restart = {.options[SEQUENCE_RESTART].is_given = true};
    struct sql_context *c = x->context;
    const struct catalog *catalog = c->catalog;
    const struct table *s = NULL;
    size_t place = 0;
    while (!sql_failed(c) &&
           (s = sql_next_dependent(catalog, table_relation_id(t), NULL, &place)) != NULL) {
        if (table_is_sequence(s) &&
            sql_need_rights(c, ACCESS_DEFINE, s->database, sql_authority_of(c, s))) {
            sequence_alter(x, s, &restart);
        }
    }
}

static void run_truncate(struct sql_execution *x)
{
    const struct truncation *s = x->tree;
    struct sql_context *c = x->context;
    struct sql_list tables = {0};
    sql_execution_newest_catalog(x, false);
    for (uint32_t i = 0; i < s->names.count && sql_continue(c); i++) {
        const struct sql_table_name *name = s->names.items[i];
        add_table(x, &tables, sql_named_find(x, *name, SQL_RELATION_TABLE, false).table);
    }
    for (uint32_t i = 0; i < tables.count && sql_continue(c); i++) {
        add_children(x, &tables, tables.items[i]);
    }
    /* A job of pg_restore truncates the new table before it copies the rows. Another job may have
     * loaded the history by then. */
    bool spares_history = s->has_only && client_has(c, CLIENT_TRUNCATE_SPARES_HISTORY);
    for (uint32_t i = 0; i < tables.count && sql_continue(c); i++) {
        const struct table *t = tables.items[i];
        const char *removal = NULL;
        if (!spares_history) {
            removal = expiring_rows_removed_history(x, t, NULL);
            sql_settle_truncated_buckets(x, t);
        }
        if (t->declared.needs_sql && !table_is_temporary(t)) {
            truncate_declared(x, t, tables);
        } else {
            sql_relation_truncate(x, t);
        }
        if (s->restarts) {
            restart_sequences(x, t);
        }
        expiring_rows_notify(x, removal);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"truncate", "TRUNCATE TABLE", SQL_STATEMENT_WRITES, parse_truncate, NULL, run_truncate},
};
const struct sql_statement_set sql_truncate_statements = {kinds, SQL_COUNT(kinds)};
