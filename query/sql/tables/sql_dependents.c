/* SPDX-License-Identifier: Apache-2.0 */
/* Implements DROP with CASCADE or RESTRICT. It extends the list of named objects by their
 * dependents, locks the affected tables, and removes everything on the list. */
#include "sql/tables/sql_dependents.h"

#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "sql/normal/grouping_views.h"
#include "sql/tables/table_changes.h"
#include "sql/transaction/definition_locks.h"
#include "tsdb/catalog/catalog_lists.h"

enum object_kind { OBJECT_RELATION, OBJECT_COLUMN, OBJECT_DEFAULT, OBJECT_CONSTRAINT };

struct object {
    enum object_kind kind;
    const struct table *table;
    const char *field;                   /* for OBJECT_COLUMN and OBJECT_DEFAULT */
    const struct constraint *constraint; /* for OBJECT_CONSTRAINT */
    const char *authority;               /* the relation whose rights authorize this drop */
};

bool sql_parse_cascade(struct sql_parser *p)
{
    return !sql_accept(p, "restrict") && sql_accept(p, "cascade");
}

const struct table *sql_next_dependent(const struct catalog *catalog, uint64_t relation_id,
                                       const char *field, size_t *place)
{
    while (*place < catalog_list_count(catalog, CATALOG_LINKED)) {
        const struct table *t = catalog_list_at(catalog, CATALOG_LINKED, (*place)++);
        for (size_t i = 0; i < t->declared.dependency_count; i++) {
            const struct dependency *d = &t->declared.dependencies[i];
            if (d->relation_id == relation_id &&
                (field == NULL || (d->field != NULL && strcmp(d->field, field) == 0))) {
                return t;
            }
        }
    }
    return NULL;
}

const struct table *sql_dependent_rollup(const struct catalog *catalog, const struct table *t,
                                         const char *field)
{
    const struct table *view = NULL;
    size_t place = 0;
    do {
        view = sql_next_dependent(catalog, table_relation_id(t), field, &place);
    } while (view != NULL && !table_is_rollup(view));
    return view;
}

/* --- the list of objects to drop --- */

static struct object *object_at(const struct sql_removal *r, size_t index)
{
    return r->objects.items[index];
}

/* Whether dropping 'whole' also drops 'part'. */
static bool includes(const struct object *whole, const struct object *part)
{
    if (whole->table->id != part->table->id || whole->kind > part->kind) {
        return false;
    }
    if (whole->kind == OBJECT_RELATION) {
        return true;
    }
    if (part->kind == OBJECT_CONSTRAINT) {
        return whole->kind == OBJECT_CONSTRAINT && whole->constraint->id == part->constraint->id;
    }
    return strcmp(whole->field, part->field) == 0;
}

static bool is_listed(const struct sql_removal *r, const struct object *o)
{
    for (uint32_t i = 0; i < r->objects.count; i++) {
        if (includes(object_at(r, i), o)) {
            return true;
        }
    }
    return false;
}

static void add(struct sql_removal *r, struct object o)
{
    if (!is_listed(r, &o)) {
        struct object *copy = sql_take(r->x->arena, sizeof *copy);
        *copy = o;
        sql_list_add(r->x->arena, &r->objects, copy);
    }
}

void sql_removal_add_relation(struct sql_removal *r, const struct table *t)
{
    add(r, (struct object){OBJECT_RELATION, t, .authority = sql_authority_of(r->x->context, t)});
}

void sql_removal_add_column(struct sql_removal *r, const struct table *t, const char *name)
{
    add(r, (struct object){OBJECT_COLUMN, t, .field = name, .authority = t->name});
}

void sql_removal_add_constraint(struct sql_removal *r, const struct table *t,
                                const struct constraint *k)
{
    add(r, (struct object){OBJECT_CONSTRAINT, t, .constraint = k, .authority = t->name});
}

static const char *describe(struct sql_arena *a, const struct object *o)
{
    const char *noun = sql_relation_noun(o->table);
    if (o->kind == OBJECT_RELATION) {
        return sql_printf(a, "%s %s", noun, o->table->name);
    }
    if (o->kind != OBJECT_CONSTRAINT) {
        return sql_printf(a, "%scolumn %s of %s %s",
                          o->kind == OBJECT_DEFAULT ? "default value for " : "", o->field, noun,
                          o->table->name);
    }
    return constraint_is_index(o->constraint)
               ? sql_printf(a, "index %s", o->constraint->name)
               : sql_printf(a, "constraint %s on table %s", o->constraint->name, o->table->name);
}

/* --- finding the dependents --- */

/* Adds the views or the sequences that depend on a relation or a column. */
static void add_relations(struct sql_removal *r, const struct object *o,
                          bool (*is_wanted)(const struct table *t))
{
    const struct table *t = NULL;
    size_t place = 0;
    while (o->kind <= OBJECT_COLUMN &&
           (t = sql_next_dependent(r->x->context->catalog, table_relation_id(o->table), o->field,
                                   &place)) != NULL) {
        if (is_wanted(t)) {
            add(r, (struct object){OBJECT_RELATION, t, .authority = o->authority});
        }
    }
}

static void add_parts(struct sql_removal *r, const struct object *o)
{
    const struct declarations *d = &o->table->declared;
    add_relations(r, o, table_is_sequence);
    for (size_t i = 0; o->kind == OBJECT_COLUMN && i < d->constraint_count; i++) {
        if (constraint_lists(&d->constraints[i], o->field)) {
            add(r, (struct object){OBJECT_CONSTRAINT, o->table, .constraint = &d->constraints[i],
                                   .authority = o->authority});
        }
    }
}

static void add_foreign_keys(struct sql_removal *r, const struct object *o)
{
    struct referrer at = {0};
    while ((o->kind == OBJECT_RELATION || o->kind == OBJECT_CONSTRAINT) &&
           references_next_referrer(r->x->context->catalog, table_relation_id(o->table), &at)) {
        if (o->kind == OBJECT_RELATION || at.key->parent_key == o->constraint->id) {
            add(r, (struct object){OBJECT_CONSTRAINT, at.table, .constraint = at.key,
                                   .authority = o->authority});
        }
    }
}

static void add_defaults(struct sql_removal *r, const struct object *o, const struct table *t)
{
    for (size_t i = 0; t->declared.size > 0 && i < table_field_count(t); i++) {
        struct table_field field = table_field(t, (struct stored_index){i});
        struct object use = {OBJECT_DEFAULT, t, .field = field.name, .authority = o->authority};
        if (field.declared->sequence_id != table_relation_id(o->table) || is_listed(r, &use)) {
            continue;
        }
        if (field.declared->identity != IDENTITY_NONE) {
            sql_fail(r->x->context, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                     "cannot drop sequence %s because column %s of table %s requires it",
                     o->table->name, field.name, t->name);
            sql_hint(r->x->context, "Use ALTER TABLE ... ALTER COLUMN ... DROP IDENTITY.");
        }
        add(r, use);
    }
}

static void add_grouping_views(struct sql_removal *r, const struct object *o)
{
    struct sql_list views = sql_grouping_views(r->x->arena, o->table, o->constraint);
    for (uint32_t i = 0; i < views.count; i++) {
        add(r, (struct object){OBJECT_RELATION, views.items[i], .authority = o->authority});
    }
}

static void add_users(struct sql_removal *r, const struct object *o)
{
    const struct catalog *catalog = r->x->context->catalog;
    add_relations(r, o, table_is_view);
    add_foreign_keys(r, o);
    if (o->kind == OBJECT_CONSTRAINT && o->constraint->kind == CONSTRAINT_PRIMARY_KEY) {
        add_grouping_views(r, o);
    }
    bool is_sequence = table_is_sequence(o->table);
    for (size_t i = 0; is_sequence && i < catalog_table_count(catalog); i++) {
        add_defaults(r, o, catalog_table(catalog, i));
    }
}

/* Adds all dependent objects to the list. Returns the index from which on the objects need
 * CASCADE. */
static uint32_t complete(struct sql_removal *r)
{
    struct sql_context *c = r->x->context;
    for (uint32_t i = 0; i < r->objects.count && sql_continue(c); i++) {
        add_parts(r, object_at(r, i));
    }
    uint32_t first = r->objects.count;
    for (uint32_t i = 0; i < r->objects.count && sql_continue(c); i++) {
        add_users(r, object_at(r, i));
    }
    return first;
}

static void report_cascade(const struct sql_removal *r, uint32_t named_count, uint32_t first)
{
    struct sql_execution *x = r->x;
    const struct object *o = object_at(r, first);
    bool is_visible = sql_may_see(x->context->settings, o->table->database, o->table->name);
    const char *dependent = is_visible ? describe(x->arena, o) : "another object";
    if (r->cascades && r->objects.count - first == 1) {
        sql_notify(x, "drop cascades to %s", dependent);
    } else if (r->cascades) {
        sql_notify(x, "drop cascades to %u other objects", r->objects.count - first);
    } else {
        sql_fail(x->context, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                 "cannot drop %s because other objects depend on %s",
                 named_count == 1 ? describe(x->arena, object_at(r, 0)) : "desired object(s)",
                 named_count == 1 ? "it" : "them");
        sql_hint(x->context, "Use CASCADE to drop the dependent objects too, such as %.130s.",
                 dependent);
    }
}

/* --- dropping --- */

static bool has_only_plain_tables(const struct sql_removal *r)
{
    for (uint32_t i = 0; i < r->objects.count; i++) {
        if (object_at(r, i)->kind != OBJECT_RELATION ||
            object_at(r, i)->table->declared.needs_sql) {
            return false;
        }
    }
    return true;
}

static void drop_plain_table(struct sql_execution *x, const struct table *t)
{
    if (!sql_lock_out_inserts(x, t)) {
        return;
    }
    struct buf body = {0};
    wire_put_str(&body, PB_DROP_TABLE_REQUEST_DATABASE, t->database);
    wire_put_str(&body, PB_DROP_TABLE_REQUEST_TABLE, t->name);
    sql_define(x, COMMAND_DROP_TABLE, &body, true, ERR_NOT_FOUND);
}

static void remove_part(struct table *t, const struct object *o)
{
    struct stored_index index;
    if (o->kind == OBJECT_CONSTRAINT) {
        if (declarations_constraint(t, o->constraint->id) != NULL) {
            table_edit_drop_constraint(t, o->constraint->id);
        }
    } else if (table_edit_find_field(t, o->field, &index) && o->kind == OBJECT_COLUMN) {
        table_edit_drop_field(t, index);
    } else if (index.in_storage < table_field_count(t)) {
        table_edit_declared(t, index)->default_text = NULL;
        table_edit_declared(t, index)->sequence_id = 0;
    }
}

/* Removes all listed columns, defaults and constraints from the table of object 'first'. Does
 * nothing if an earlier object has already handled that table. */
static void change_table(const struct sql_removal *r, uint32_t first)
{
    const struct object *o = object_at(r, first);
    struct table_draft d;
    for (uint32_t i = 0; i < first; i++) {
        if (object_at(r, i)->table->id == o->table->id) {
            return;
        }
    }
    if (!table_draft_change(&d, r->x, o->table)) {
        return;
    }
    d.authority = o->authority;
    for (uint32_t i = first; i < r->objects.count; i++) {
        if (object_at(r, i)->table->id == o->table->id) {
            remove_part(d.table, object_at(r, i));
        }
    }
    table_draft_put(&d);
}

/* Increments the version of each table that a dropped foreign key referenced, as adding the key
 * did. */
static void release_parents(const struct sql_removal *r, const struct object *o)
{
    const struct declarations *d = &o->table->declared;
    for (size_t i = 0; i < d->constraint_count && !sql_failed(r->x->context); i++) {
        const struct constraint *k = &d->constraints[i];
        bool goes = o->kind == OBJECT_RELATION ||
                    (o->kind == OBJECT_CONSTRAINT && k->id == o->constraint->id);
        const struct table *parent = goes && k->kind == CONSTRAINT_FOREIGN_KEY
                                         ? catalog_relation(r->x->context->catalog, k->parent_id)
                                         : NULL;
        if (parent != NULL && !is_listed(r, &(struct object){OBJECT_RELATION, .table = parent})) {
            sql_relation_renew(r->x, parent, o->authority);
        }
    }
}

static bool lock_all(const struct sql_removal *r)
{
    for (uint32_t i = 0; i < r->objects.count && !sql_failed(r->x->context); i++) {
        sql_relation_hold(r->x, object_at(r, i)->table);
    }
    return !sql_failed(r->x->context);
}

/* Drops all listed objects. The relations that the user named go last, because the rights that
 * authorize the drops disappear with them. */
static void remove_all(const struct sql_removal *r)
{
    struct sql_context *c = r->x->context;
    for (uint32_t i = 0; i < r->objects.count && sql_continue(c); i++) {
        if (!is_listed(r, &(struct object){OBJECT_RELATION, .table = object_at(r, i)->table})) {
            change_table(r, i);
        }
    }
    for (uint32_t i = 0; i < r->objects.count && sql_continue(c); i++) {
        release_parents(r, object_at(r, i));
    }
    for (uint32_t i = r->objects.count; i-- > 0 && sql_continue(c);) {
        if (object_at(r, i)->kind == OBJECT_RELATION) {
            sql_relation_drop(r->x, object_at(r, i)->table, object_at(r, i)->authority);
        }
    }
}

bool sql_removal_run(struct sql_removal *r)
{
    struct sql_context *c = r->x->context;
    uint32_t named_count = r->objects.count;
    /* The locks come first, so that nothing new can depend on these relations. */
    if (sql_failed(c) || (!has_only_plain_tables(r) && !lock_all(r))) {
        return false;
    }
    uint32_t first = complete(r);
    if (first < r->objects.count && !sql_failed(c)) {
        report_cascade(r, named_count, first);
    }
    if (has_only_plain_tables(r)) {
        for (uint32_t i = 0; i < r->objects.count && !sql_failed(c); i++) {
            drop_plain_table(r->x, object_at(r, i)->table);
        }
    } else if (lock_all(r)) {
        remove_all(r);
    }
    return !sql_failed(c);
}
