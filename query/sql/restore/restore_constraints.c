/* SPDX-License-Identifier: Apache-2.0 */
/* Adds the indexes, constraints and comments that the restored tables lack. One that the live rows
 * violate gives a warning. */
#include "sql/describe/sql_describe.h"
#include "sql/restore/field_map.h"
#include "sql/statements/definitions.h"
#include "sql/transaction/relations/relation_steps.h"
#include "tsdb/catalog/table_role.h"

static void print_change(const char *table, const char *verb, const char *constraint,
                         struct buf *out)
{
    buf_printf(out, "ALTER TABLE ");
    sql_quote_name(bytes_str(table), out);
    buf_printf(out, " %s CONSTRAINT ", verb);
    sql_quote_name(bytes_str(constraint), out);
    buf_put_u8(out, ' ');
}

static void print_addition(struct restorer *r, const struct sql_constraint *k, struct buf *out)
{
    static const struct sql_print_style style = {.pretty = true, .hides_schema = true};
    if (k->oid == 0) {
        struct sql_index index = sql_index_of(r->old_arena, k);
        sql_index_print(r->old_arena, &index, NULL, style, out);
    } else {
        print_change(k->table->name, "ADD", k->name, out);
        sql_describe_constraint(r->old_arena, k, style, out);
    }
}

static bool run_addition(struct restorer *r, const struct sql_constraint *k, const char *suffix)
{
    struct buf text = {0};
    print_addition(r, k, &text);
    buf_printf(&text, "%s", suffix);
    return restore_run_text(r, &text);
}

/* Returns the live name of an old field, or "". */
static const char *live_name(const struct restorer *r, const struct table *t, const char *name,
                             const struct table *live)
{
    struct stored_index i;
    return table_find_field(t, bytes_str(name), &i) &&
                   field_map_find(r, t, table_field(t, i), live, &i)
               ? table_field(live, i).name
               : "";
}

static bool keeps_names(const struct restorer *r, const struct table *t, const struct constraint *k)
{
    const struct table *live = restore_counterpart(r, t);
    bool keeps = live != NULL && strcmp(live->name, t->name) == 0;
    for (size_t i = 0; keeps && i < constraint_listed_count(k); i++) {
        keeps = strcmp(live_name(r, t, k->fields[i], live), k->fields[i]) == 0;
    }
    return keeps;
}

/* Whether the live table has the index under a name that the old one does not use. */
static bool has_renamed_index(const struct restorer *r, const struct table *t,
                              const struct constraint *old, const struct table *live)
{
    bool has = false;
    for (size_t i = 0; !has && constraint_has_index(old) && i < live->declared.constraint_count;
         i++) {
        const struct constraint *k = &live->declared.constraints[i];
        has = k->kind == old->kind && k->field_count == old->field_count &&
              declarations_constraint_named(t, k->name) == NULL &&
              (k->text == NULL || old->text == NULL ? k->text == old->text
                                                    : strcmp(k->text, old->text) == 0);
        for (size_t f = 0; has && f < k->field_count; f++) {
            has = strcmp(live_name(r, t, old->fields[f], live), k->fields[f]) == 0;
        }
    }
    return has;
}

/* For a dry run: fails as the addition of a key or a check would. The old rows meet it, so the cause is a live row, alone or together with a restored one. */
static void predict_violation(struct restorer *r, const struct table *live,
                              const struct constraint *k)
{
    const struct restore_item *item = restore_item_of_live(r, live->id);
    if (item == NULL || k->is_unvalidated ||
        (k->kind != CONSTRAINT_CHECK && !constraint_is_unique(k)) ||
        !sql_relation_validate_in(r->x, restore_plan_view(r), live, k) ||
        !constraint_identifies_rows(k) || item->restored_count == 0) {
        return;
    }
    struct restore_item trial = *item;
    trial.tried_key = k;
    trial.counts.displaced = 0;
    if (restore_rows(&r->source, &trial, item->old, INT64_MAX) &&
        trial.counts.displaced > item->counts.displaced) {
        sql_fail(r->x->context, SQLSTATE_UNIQUE_VIOLATION, SQL_DUPLICATES_FORMAT, k->name);
    }
}

static void add_constraint(struct restorer *r, const struct table *t,
                           const struct constraint *declared)
{
    struct sql_error *error = &r->x->context->error;
    const struct table *live = restore_counterpart(r, t);
    if (sql_failed(r->x->context) || live == NULL ||
        declarations_constraint_named(live, declared->name) != NULL ||
        (restore_is_same(r, t, live) && declarations_constraint(live, declared->id) != NULL) ||
        has_renamed_index(r, t, declared, live)) {
        return;
    }
    const struct sql_constraint k = sql_constraint_of(r->source.catalog, t, declared);
    const struct table *parent = catalog_relation(r->source.catalog, declared->parent_id);
    if (!keeps_names(r, t, declared) ||
        (parent != NULL &&
         !keeps_names(r, parent, declarations_constraint(parent, declared->parent_key)))) {
        struct buf text = {0};
        print_addition(r, &k, &text);
        RESTORE_WARN(r,
                     "cannot restore constraint \"%s\", because a table or column in it is renamed "
                     "or gone. It was: %s",
                     k.name, sql_keep_buf(r->x->arena, &text));
        return;
    }
    if (restore_is_planning(r)) {
        predict_violation(r, live, declared);
    } else if (!run_addition(r, &k, "") &&
               sqlstate_is(error->state, SQLSTATE_FOREIGN_KEY_VIOLATION)) {
        RESTORE_WARN(r, "foreign key \"%s\" is restored as NOT VALID: %s", k.name, error->detail);
        *error = (struct sql_error){0};
        (void)run_addition(r, &k, " NOT VALID");
    }
    (void)restore_tolerate(r, k.oid == 0 ? "index" : "constraint", k.name);
}

/* Foreign keys come in the second round, because they need the keys of their parents. */
static void complete_item(struct restorer *r, const struct restore_item *item, bool is_second)
{
    struct table *t = restore_definition_of(r, item);
    for (size_t i = 0; t != NULL && i < t->declared.constraint_count; i++) {
        if ((t->declared.constraints[i].kind == CONSTRAINT_FOREIGN_KEY) == is_second) {
            add_constraint(r, t, &t->declared.constraints[i]);
        }
    }
    const struct table *live = restore_find_live(r, item->name);
    if (t != NULL && is_second && live != NULL && !restore_is_same(r, item->old, live) &&
        !sql_failed(r->x->context)) {
        struct buf text = {0};
        unsigned additions =
            table_is_view(t) && live->declared.comment == NULL ? SQL_ADD_COMMENTS : 0;
        additions |= live->declared.dependency_count == 0 ? SQL_ADD_OWNER : 0;
        sql_print_additions(r->old_arena, t, additions, &text);
        if (!restore_run_text(r, &text)) {
            (void)restore_tolerate(r, "the comments or the owner of", t->name);
        }
    }
    table_unref(t);
}

/* DROP TABLE ... CASCADE takes the foreign keys of other tables with it. */
static void add_references(struct restorer *r, const struct table *parent)
{
    const struct table *t = NULL;
    for (size_t at = 0;
         (t = catalog_next(r->source.catalog, TABLES_RESTORED, NULL, &at)) != NULL;) {
        for (size_t k = 0; t != parent && k < t->declared.constraint_count; k++) {
            if (t->declared.constraints[k].parent_id == table_relation_id(parent)) {
                add_constraint(r, t, &t->declared.constraints[k]);
            }
        }
    }
}

void restore_constraints(struct restorer *r)
{
    struct sql_context *c = r->x->context;
    if (sql_failed(c) ||
        (!restore_is_planning(r) && sql_execution_newest_catalog(r->x, false) == NULL)) {
        return;
    }
    for (unsigned round = 0; round < 2; round++) {
        for (uint32_t i = 0; i < r->items.count && !sql_failed(c); i++) {
            const struct restore_item *item = r->items.items[i];
            if (!item->is_left_out && table_is_among(item->old, TABLES_RESTORED)) {
                complete_item(r, item, round == 1);
            }
        }
    }
    if (!restore_is_of_database(r) && !restore_is_copy(r)) {
        add_references(r, r->named);
    }
}

bool restore_lift_foreign_key(struct restorer *r, const struct restore_item *item)
{
    struct sql_context *c = r->x->context;
    if (!sqlstate_is(c->error.state, SQLSTATE_FOREIGN_KEY_VIOLATION)) {
        return false;
    }
    const struct constraint *k =
        declarations_constraint_named(item->old, c->error.violation.constraint);
    const struct restore_item *parent = k != NULL ? restore_item_of(r, k->parent_id) : NULL;
    if (parent == NULL || parent->has_rows_back || parent->is_left_out || restore_is_copy(r)) {
        sql_hint(c, RESTORE_HINT_PARENT);
        return false;
    }
    struct buf text = {0};
    c->error = (struct sql_error){0};
    RESTORE_WARN(r,
                 "foreign key \"%s\" is dropped until RESTORE has finished, because rows refer to "
                 "later ones",
                 k->name);
    print_change(item->name, "DROP", k->name, &text);
    return restore_run_text(r, &text);
}
