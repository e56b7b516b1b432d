/* SPDX-License-Identifier: Apache-2.0 */
/* Creates the relations that RESTORE finds missing. Tables and sequences are copies of their stored
 * definitions. Views are created from their text, because their tables may have changed. */
#include <stdio.h>

#include "base/utf8.h"
#include "sql/restore/restorer.h"
#include "sql/statements/keep_clause.h"
#include "sql/transaction/sql_relations.h"
#include "tsdb/catalog/references.h"
#include "tsdb/catalog/table_edit.h"

/* Indexes share the namespace of relations. A repeated RESTORE must choose the same name. */
static const char *name_for_copy(struct sql_arena *a, const struct restore_item *item,
                                 const char *name)
{
    enum { SUFFIX_SIZE = 9 };
    size_t size = strlen(item->old->name);
    const char *rest =
        strncmp(name, item->old->name, size) == 0 && name[size] == '_' ? name + size + 1 : name;
    const char *whole = sql_printf(a, "%s_%s", item->name, rest);
    if (strlen(whole) <= SQL_LIMIT_NAME_SIZE) {
        return whole;
    }
    struct bytes start = bytes_of(whole, SQL_LIMIT_NAME_SIZE - SUFFIX_SIZE);
    while (!utf8_is_valid(start)) {
        start.size--;
    }
    return sql_printf(a, "%.*s_%08x", (int)start.size, whole, (unsigned)hash64(bytes_str(whole)));
}

/* A copy must not tie down other relations. */
static void detach(struct sql_arena *a, const struct restore_item *item, struct table *t)
{
    for (size_t i = t->declared.constraint_count; i-- > 0;) {
        struct constraint *k = &t->declared.constraints[i];
        if (k->kind == CONSTRAINT_FOREIGN_KEY) {
            table_edit_drop_constraint(t, k->id);
        } else if (constraint_has_index(k)) {
            k->name = declarations_keep_text(t, name_for_copy(a, item, k->name));
        }
    }
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        restore_drop_sequence(table_edit_declared(t, i));
    }
}

static struct table *draft_of(const struct restorer *r, const struct restore_item *item)
{
    struct table *t = table_copy(item->old);
    table_edit_rename(t, item->name);
    if (restore_is_copy(r)) {
        detach(r->x->arena, item, t);
    }
    if (r->tree->as.name != NULL && t->retention_ms > 0 &&
        t->retention_start_ms < keep_start_ms(r->x->context)) {
        t->retention_start_ms = keep_start_ms(r->x->context);
    }
    return t;
}

struct table *restore_definition_of(const struct restorer *r, const struct restore_item *item)
{
    struct table *t = draft_of(r, item);
    struct err e;
    if (table_finish(t, &e) != ERR_OK) {
        sql_fail_with(r->x->context, &e);
        table_unref(t);
        return NULL;
    }
    return t;
}

/* A new relation continues the lineage of a dropped one, but not that of one that lives on. */
static uint64_t lineage_for(const struct restorer *r, const struct table *old)
{
    return !r->is_foreign && r->tree->as.name == NULL && restore_find_descendant(r, old) == NULL
               ? table_lineage(old)
               : 0;
}

static void inherit_lineage(const struct restorer *r, struct table *t)
{
    t->declared.lineage_id = lineage_for(r, t);
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        table_edit_declared(t, i)->lineage = restore_field_lineage(r, t, table_field(t, i));
    }
}

struct field_lineage restore_field_lineage(const struct restorer *r, const struct table *old,
                                           struct table_field f)
{
    struct field_lineage lineage = f.declared->lineage;
    lineage.origin = r->is_foreign ? 0 : table_field_origin(old, f);
    return lineage;
}

static bool is_taken(const struct restorer *r, const char *name)
{
    const struct table *owner = NULL;
    return restore_find_live(r, name) != NULL ||
           references_find_index(r->x->context->catalog, r->database, name, &owner) != NULL;
}

/* Takes 't', an unfinished copy of an old relation. */
static const struct table *put_new(struct restorer *r, struct table *t, uint64_t id)
{
    inherit_lineage(r, t);
    (void)snprintf(t->database, sizeof t->database, "%s", r->database);
    t->id = id;
    t->index_created = 0;
    t->time_floor = INT64_MIN;
    t->declared.origin_id = 0;
    if (!sql_failed(r->x->context)) {
        (void)sql_name_check_free(r->x, r->database, t->name, false);
    }
    for (size_t i = 0; i < t->declared.constraint_count && !sql_failed(r->x->context); i++) {
        struct constraint *k = &t->declared.constraints[i];
        if (constraint_has_index(k) && is_taken(r, k->name)) {
            k->name = declarations_keep_text(
                t, sql_name_choose(r->x->arena, t, (struct sql_list){0},
                                   k->kind == CONSTRAINT_PRIMARY_KEY ? "pkey" : "key"));
        }
    }
    return restore_put(r, NULL, t);
}

/* The counter commits with the sequence, so no writer draws a value that an old row has. */
static const struct table *create_sequence(struct restorer *r, const struct table *old,
                                           uint64_t owner_id)
{
    struct table *t = table_copy(old);
    if (owner_id != 0 && t->declared.dependency_count > 0) {
        t->declared.dependencies[0].relation_id = owner_id;
    } else {
        t->declared.dependency_count = 0;
    }
    const struct table *live = put_new(r, t, 0);
    if (live != NULL && !restore_is_planning(r)) {
        (void)sql_sequence_set(r->x->transaction, r->x->context, live,
                               sql_sequence_get(NULL, r->source.view, old), true);
    }
    return live;
}

static void create_table(struct restorer *r, const struct restore_item *item)
{
    struct table *t = draft_of(r, item);
    uint64_t id = restore_is_planning(r) ? 0 : sql_relation_new_id(r->x, r->database);
    const struct database *d =
        catalog_find_database(r->x->context->catalog, bytes_str(r->database));
    /* A copy would otherwise take the history and the retention of its database. */
    t->declared.history.is_own |= r->tree->as.name != NULL && d != NULL &&
                                  d->history.level_count > 0 && table_can_have_history(t) &&
                                  !table_has_history(t);
    for (size_t i = t->declared.constraint_count; i-- > 0;) {
        const struct constraint *k = &t->declared.constraints[i];
        if (k->kind == CONSTRAINT_FOREIGN_KEY || k->is_unvalidated) {
            table_edit_drop_constraint(t, k->id);
        }
    }
    for (struct stored_index i = {0}; i.in_storage < table_field_count(t); i.in_storage++) {
        struct declared_field *f = table_edit_declared(t, i);
        const struct table *old = catalog_relation(r->source.catalog, f->sequence_id);
        const struct table *live = old != NULL ? restore_counterpart(r, old) : NULL;
        if (old != NULL &&
            (live == NULL || !table_is_sequence(live) || f->identity != IDENTITY_NONE)) {
            live = create_sequence(r, old, f->identity != IDENTITY_NONE ? id : 0);
        }
        f->sequence_id = live != NULL ? table_relation_id(live) : 0;
    }
    (void)put_new(r, t, id);
}

/* The plan only checks the query, and does not get the view. */
static void create_view(struct restorer *r, const struct restore_item *item)
{
    const char *query = restore_view_query(r, item->old);
    struct table *t =
        query != NULL && !restore_is_planning(r) ? restore_definition_of(r, item) : NULL;
    if (t == NULL) {
        return;
    }
    struct buf text = {0};
    t->declared.query = declarations_keep_text(t, query);
    sql_print_relation(r->old_arena, t, true, &text);
    buf_printf(&text, "%s", table_is_rollup(t) ? " WITH NO DATA" : "");
    table_unref(t);
    restore_execute(r, sql_keep_buf(r->x->arena, &text));
    const struct table *live = restore_find_live(r, item->name);
    uint64_t lineage = lineage_for(r, item->old);
    if (live != NULL && lineage != 0) {
        t = table_copy(live);
        t->declared.lineage_id = lineage;
        (void)restore_put(r, live, t);
    }
}

void restore_create(struct restorer *r, struct restore_item *item)
{
    if (table_is_sequence(item->old)) {
        (void)create_sequence(r, item->old, 0);
    } else if (table_is_view(item->old)) {
        create_view(r, item);
    } else {
        create_table(r, item);
    }
}
