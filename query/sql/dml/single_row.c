/* SPDX-License-Identifier: Apache-2.0 */
/* Recognises an UPDATE or DELETE whose result depends on one row alone (safety-rules.md L7). */
#include <stdlib.h>

#include "sql/dml/row_editor.h"
#include "sql/planner/sql_plan.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/query/row_key.h"

static bool is_text(enum sql_type type)
{
    return type == SQL_TEXT || type == SQL_VARCHAR;
}

/* Whether at most one value of 'type' equals the node. Several bigints can equal one float, and
 * several stored times one timestamp. */
static bool is_exact(const struct sql_query *query, enum sql_type type,
                     const struct sql_node *value)
{
    enum sql_type given = SQL_NONE;
    if (value->kind == SQL_NODE_STRING) {
        given = type;
    } else if (value->kind == SQL_NODE_NUMBER) {
        given = strpbrk(value->text, ".eE") == NULL ? SQL_INT8 : SQL_NONE;
    } else if (value->kind == SQL_NODE_PARAMETER) {
        size_t index = strtoul(value->text, NULL, 10) - 1;
        given = index < query->parameter_count ? query->parameter_types[index] : SQL_NONE;
    }
    return (sql_type_is_integer(type) && sql_type_is_integer(given)) ||
           (is_text(type) && is_text(given)) || (type == SQL_UUID && given == SQL_UUID);
}

static bool fixes_column(const struct sql_query *query, const struct sql_node *condition,
                         const struct sql_column *column)
{
    struct sql_list args = condition->args;
    bool is_equality = condition->kind == SQL_NODE_OPERATOR && args.count == 2 &&
                       strcmp(condition->text, "=") == 0;
    bool fixes = false;
    for (uint32_t i = 0; condition->kind == SQL_NODE_AND && i < args.count; i++) {
        fixes |= fixes_column(query, args.items[i], column);
    }
    for (uint32_t i = 0; is_equality && i < 2; i++) {
        const struct sql_node *name = args.items[i];
        fixes |= name->kind == SQL_NODE_NAME &&
                 strcmp(name->args.items[name->args.count - 1], column->name) == 0 &&
                 is_exact(query, column->type, args.items[1 - i]);
    }
    return fixes;
}

static bool fixes_key(const struct sql_changed_table *t, const struct sql_node *where,
                      const struct sql_query *query, const struct constraint *k)
{
    if (k->kind > CONSTRAINT_UNIQUE_INDEX || k->is_partial || k->is_unvalidated) {
        return false;
    }
    const struct key_fields fields = key_fields_of(t->table, k);
    struct sql_targets key =
        sql_targets_of(t->binding->arena, t->table, fields.indexes, fields.count);
    bool fixes = key.count > 0;
    for (size_t i = 0; fixes && i < key.count; i++) {
        fixes = fixes_column(query, where, &key.columns[i]);
    }
    return fixes;
}

static bool has_subquery(const struct sql_node *node)
{
    if (node == NULL || node->kind == SQL_NODE_NAME || node->kind == SQL_NODE_STAR) {
        return false;
    }
    bool has = node->kind == SQL_NODE_ROW_PART ||
               (node->kind != SQL_NODE_CALL && node->kind != SQL_NODE_CAST && node->select != NULL);
    for (uint32_t i = 0; !has && i < node->args.count; i++) {
        has = has_subquery(node->args.items[i]);
    }
    return has;
}

bool sql_edits_one_row(const struct sql_changed_table *t, const struct sql_node *where,
                       struct sql_list values, const struct sql_query *query)
{
    if (query == NULL || where == NULL || t->others != NULL || t->has_returning ||
        t->binding->is_part || !table_has_row_ids(t->table) || table_is_temporary(t->table) ||
        query->is_volatile || query->program->has_effects || query->program->reads_catalog ||
        has_subquery(where) ||
        has_subquery(&(struct sql_node){.kind = SQL_NODE_ROW, .args = values})) {
        return false;
    }
    const struct declarations *d = &t->table->declared;
    bool found = false;
    for (size_t i = 0; !found && i < d->constraint_count; i++) {
        found = fixes_key(t, where, query, &d->constraints[i]);
    }
    return found;
}
