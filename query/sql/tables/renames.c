/* SPDX-License-Identifier: Apache-2.0 */
/* Renames relations, columns and constraints, also in the stored texts that name them. */
#include "sql/session/sql_rule_hooks.h"
#include "sql/tables/table_changes.h"

void rename_constraint(struct sql_execution *x, const struct table *t, const struct constraint *k,
                       const char *name)
{
    struct table_draft d;
    if (table_draft_change(&d, x, t) && check_name_of(x, t, name, k)) {
        table_edit_constraint(d.table, k->id)->name = declarations_keep_text(d.table, name);
        table_draft_put(&d);
    }
}

/* --- relations --- */

static void rename_in_defaults(struct sql_execution *x, const struct table *t,
                               const struct table_draft *sequence)
{
    struct table_draft d = {0};
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        const struct declared_field *f = table_field(t, i).declared;
        if (f->sequence_id != table_relation_id(sequence->table) || f->default_text == NULL) {
            continue;
        }
        if (d.table == NULL && !table_draft_change(&d, x, t)) {
            return;
        }
        const char *text = sql_default_with_sequence(
            x->arena, f->default_text, sql_sequence_text(x->arena, t, sequence->table));
        table_edit_declared(d.table, i)->default_text = declarations_keep_text(d.table, text);
    }
    if (d.table != NULL) {
        d.authority = sequence->authority;
        table_draft_put(&d);
    }
}

void rename_relation(struct sql_execution *x, struct sql_named named, const char *name)
{
    struct sql_context *c = x->context;
    const struct table *t = named.table;
    struct table_draft d;
    if (named.index != NULL) {
        rename_constraint(x, t, named.index, name);
        return;
    }
    /* Grants follow the relation, so its new name must be one that the user could create. */
    if (!sql_need_rights(c, ACCESS_DEFINE, t->database, "") || !table_draft_change(&d, x, t) ||
        !sql_name_check_free(x, t->database, name, false)) {
        return;
    }
    draft_rename_in_views(&d, NULL, name);
    table_edit_rename(d.table, name);
    if (sql_rule_hooks()->warn_of_readers != NULL) {
        sql_rule_hooks()->warn_of_readers(x, t);
    }
    const struct catalog *catalog = c->catalog;
    for (size_t i = 0;
         named.kind == SQL_RELATION_SEQUENCE && i < catalog_table_count(catalog) && sql_continue(c);
         i++) {
        rename_in_defaults(x, catalog_table(catalog, i), &d);
    }
    table_draft_put(&d);
}

/* --- columns --- */

static void rename_in_constraints(struct table_draft *d, const char *from, const char *to)
{
    struct sql_arena *a = d->x->arena;
    for (size_t i = 0; i < d->table->declared.constraint_count && sql_continue(a->context); i++) {
        struct constraint *k = &d->table->declared.constraints[i];
        if (k->text != NULL && constraint_lists(k, from)) {
            k->text = declarations_keep_text(
                d->table, k->kind == CONSTRAINT_CHECK
                              ? sql_fragment_rename(a, sql_fragment_of(a, k->text), from, to)
                              : index_text_renamed(a, k, from, to));
        }
    }
}

static void rename_in_sequences(struct sql_execution *x, const struct table *t, const char *from,
                                const char *to)
{
    const struct catalog *catalog = x->context->catalog;
    const struct table *s = NULL;
    size_t place = 0;
    while ((s = sql_next_dependent(catalog, table_relation_id(t), from, &place)) != NULL) {
        struct table_draft d;
        if (table_is_sequence(s) && table_draft_change(&d, x, s)) {
            d.table->declared.dependencies[0].field = declarations_keep_text(d.table, to);
            table_draft_put(&d);
        }
    }
}

void rename_column(struct sql_execution *x, const struct table *t, const char *from, const char *to)
{
    struct table_draft d;
    struct stored_index index;
    if (!table_draft_change(&d, x, t) || !need_column(x->context, t, from, &index) ||
        !check_new_column(x->context, t, to)) {
        return;
    }
    draft_rename_in_views(&d, from, to);
    rename_in_constraints(&d, from, to);
    table_edit_rename_field(d.table, index, to);
    rename_in_sequences(x, t, from, to);
    table_draft_put(&d);
}
