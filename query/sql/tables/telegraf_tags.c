/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes the statements with which Telegraf adds a tag. */
#include "sql/tables/telegraf_tags.h"

#include "sql/catalog/sql_class.h"
#include "sql/core/client_behaviour.h"
#include "sql/transaction/transaction_state.h"

static bool applies_to(const struct sql_execution *x, const struct table *t)
{
    return t != NULL && t->joins_rows && client_has(x->context, CLIENT_ADDS_TAGS_AS_COLUMNS);
}

struct sql_list telegraf_tags_adapt(struct sql_execution *x, const struct table *t,
                                    struct sql_list actions)
{
    if (!applies_to(x, t)) {
        return actions;
    }
    struct sql_list adapted = {0};
    for (uint32_t i = 0; i < actions.count; i++) {
        struct table_action *a = sql_new(x->arena, 1, sizeof *a);
        *a = *(const struct table_action *)actions.items[i];
        if (a->kind == ACTION_ADD_COLUMN && strcmp(a->column.field.name, "tag_id") == 0) {
            a->column.field.is_tag = true;
            a->column.field.primary = true;
        }
        sql_list_add(x->arena, &adapted, a);
    }
    return adapted;
}

bool telegraf_tags_may_follow(const struct sql_execution *x, const struct table *t,
                              struct sql_list actions)
{
    bool adds_text = false;
    for (uint32_t i = 0; i < actions.count; i++) {
        const struct table_action *a = actions.items[i];
        adds_text |= a->kind == ACTION_ADD_COLUMN && a->column.field.written.type == SQL_TEXT;
    }
    return adds_text && applies_to(x, t);
}

/* Whether the committed table lacks the column under any name, so that no stored row has a value. */
static bool is_uncommitted(const struct sql_execution *x, const struct table *t, const char *column)
{
    struct catalog *applied = x->transaction->backend->catalog(x->transaction->backend->self);
    const struct table *before = catalog_relation(applied, table_relation_id(t));
    struct stored_index index;
    bool is_new = before != NULL && !find_column(before, column, &index);
    for (size_t i = 0; is_new && i < before->column_count; i++) {
        is_new = find_column(t, before->columns[i].name, &index);
    }
    catalog_unref(applied);
    return is_new;
}

bool telegraf_tags_mark(struct sql_execution *x, struct sql_table_name name, struct sql_named named,
                        const char *column, const char *comment)
{
    const struct table *t = named.table;
    struct stored_index index;
    if (!applies_to(x, t) || named.index != NULL || comment == NULL ||
        strcmp(comment, "tag") != 0 || !find_column(t, column, &index) ||
        table_field(t, index).is_tag || sql_stored_attribute(t, index).column.type != SQL_TEXT ||
        !is_uncommitted(x, t, column)) {
        return false;
    }
    bool has_only_ddl = x->transaction->steps.size == x->transaction->definitions.steps.size;
    if (!has_only_ddl || declared_has_default(table_field(t, index).declared)) {
        return false; /* the column may have values, which its replacement would drop */
    }
    struct table_action *actions = sql_new(x->arena, 2, sizeof *actions);
    actions[0] = (struct table_action){.kind = ACTION_DROP_COLUMN, .column.field.name = column};
    actions[1] = (struct table_action){.kind = ACTION_ADD_COLUMN};
    actions[1].column.field = (struct sql_field){.name = column,
                                                 .written = {SQL_TEXT, -1, "text"},
                                                 .type = VALUE_STRING,
                                                 .is_tag = true,
                                                 .primary = true};
    struct alter_table alter = {.name = name};
    sql_list_add(x->arena, &alter.actions, &actions[0]);
    sql_list_add(x->arena, &alter.actions, &actions[1]);
    if (!alter_plain_table(x, &named, &alter) && named.table != NULL) {
        run_alter_actions(x, named, alter.actions);
    }
    return true;
}
