/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the relations that a RESTORE covers, and finds their live counterparts. */
#include "sql/restore/field_map.h"
#include "sql/statements/definitions.h"
#include "sql/tables/sql_dependents.h"
#include "sql/transfer/export_state.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/table_role.h"

/* The name may belong to one relation now, and to another in the source. A copy is that of the second, if the user has chosen the source or has no other name for it. */
const struct table *restore_find_named(const struct restorer *r, const struct catalog *c)
{
    if (r->named != NULL && c == r->source.catalog) {
        return r->named;
    }
    const struct restore_tree *tree = r->tree;
    const struct table *namesake = catalog_named(c, r->old_database, tree->name.name);
    if (r->lineage == 0 || r->is_foreign ||
        (namesake != NULL && restore_is_copy(r) &&
         (tree->checkpoint != 0 || tree->backup != NULL ||
          restore_find_descendant(r, namesake) == NULL))) {
        return namesake;
    }
    const struct table *same = catalog_find_lineage(c, r->old_database, r->lineage);
    return same != NULL ? same : namesake;
}

const struct table *restore_find_live(const struct restorer *r, const char *name)
{
    return catalog_named(r->x->context->catalog, r->database, name);
}

const struct table *restore_need_live(const struct restorer *r, const char *name)
{
    const struct table *t = restore_find_live(r, name);
    if (t == NULL) {
        sql_fail(r->x->context, SQLSTATE_UNDEFINED_TABLE, "relation \"%s\" no longer exists", name);
    }
    return t;
}

bool restore_is_same(const struct restorer *r, const struct table *old, const struct table *live)
{
    return !r->is_foreign && table_relation_id(old) == table_relation_id(live);
}

const struct table *restore_find_descendant(const struct restorer *r, const struct table *old)
{
    return r->is_foreign
               ? NULL
               : catalog_find_lineage(r->x->context->catalog, old->database, table_lineage(old));
}

/* A cluster that began as a copy of another has the same ids. They prove nothing, but can contradict a name. */
const struct table *restore_find_rival(const struct restorer *r, const struct table *old,
                                       const struct table *live)
{
    const struct table *t =
        catalog_find_lineage(r->source.catalog, live->database, table_lineage(live));
    return t != NULL && table_lineage(t) != table_lineage(old) &&
                   (!r->is_foreign || field_map_may_descend(t, live))
               ? t
               : NULL;
}

const struct table *restore_counterpart(const struct restorer *r, const struct table *old)
{
    const struct restore_item *item = restore_item_of(r, table_relation_id(old));
    if (item != NULL) {
        return item->is_left_out ? NULL : restore_find_live(r, item->name);
    }
    const struct table *descendant = restore_find_descendant(r, old);
    if (descendant != NULL && strcmp(descendant->database, r->database) == 0) {
        return descendant;
    }
    const struct table *live = restore_find_live(r, old->name);
    return live != NULL && restore_find_rival(r, old, live) == NULL ? live : NULL;
}

void restore_leave_out(struct restorer *r, struct restore_item *item)
{
    const struct sql_error error = r->x->context->error;
    item->is_left_out =
        item->old != r->named && restore_tolerate(r, sql_relation_noun(item->old), item->name);
    if (item->is_left_out && table_is_base_table(item->old) && r->omission.state[0] == 0) {
        r->omission = error;
    }
}

struct restore_item *restore_item_of(const struct restorer *r, uint64_t old_relation_id)
{
    for (uint32_t i = 0; i < r->items.count; i++) {
        struct restore_item *item = r->items.items[i];
        if (table_relation_id(item->old) == old_relation_id) {
            return item;
        }
    }
    return NULL;
}

struct restore_item *restore_table_of(const struct restorer *r, const struct restore_item *view)
{
    const struct table *t =
        catalog_table_of_id(r->source.catalog, view->old->declared.rollup.source_id);
    return t != NULL ? restore_item_of(r, table_relation_id(t)) : NULL;
}

static void add_once(struct sql_arena *a, struct sql_list *relations, const struct table *t)
{
    for (uint32_t i = 0; i < relations->count; i++) {
        if (relations->items[i] == t) {
            return;
        }
    }
    sql_list_add(a, relations, (void *)(uintptr_t)t);
}

static void list_database(struct restorer *r, struct sql_list *relations)
{
    const struct catalog *c = r->source.catalog;
    if (!catalog_has_database(c, bytes_str(r->old_database))) {
        sql_fail(r->x->context, SQLSTATE_INVALID_CATALOG_NAME, "the %s has no database \"%s\"",
                 restore_source_noun(r), r->old_database);
    }
    struct table *t = NULL;
    for (size_t at = 0; (t = catalog_next(c, TABLES_RESTORED, r->old_database, &at)) != NULL;) {
        sql_list_add(r->old_arena, relations, t);
    }
}

static void tell_of_names(struct restorer *r)
{
    const char *name = r->tree->name.name;
    const struct table *namesake = catalog_named(r->source.catalog, r->old_database, name);
    if (namesake == r->named) {
        return;
    }
    RESTORE_NOTICE(r, "\"%s\" has the name \"%s\" in the %s", name, r->named->name,
                   restore_source_noun(r));
    const struct table *descendant = namesake != NULL ? restore_find_descendant(r, namesake) : NULL;
    if (descendant != NULL && r->tree->checkpoint == 0 && restore_precedes_change(r, namesake)) {
        RESTORE_WARN(r,
                     "the checkpoint was kept for the %s that had the name \"%s\", which is not "
                     "restored: name it as \"%s\"",
                     sql_relation_noun(descendant), name, descendant->name);
    } else if (namesake != NULL && descendant == NULL) {
        RESTORE_WARN(r, "the dropped %s that had the name \"%s\" is not restored: use AS to get it",
                     sql_relation_noun(namesake), name);
    }
}

static void list_relation(struct restorer *r, struct sql_list *relations)
{
    const struct table *t = restore_find_named(r, r->source.catalog);
    if (t == NULL || !table_is_among(t, TABLES_RESTORED)) {
        sql_fail(r->x->context, SQLSTATE_UNDEFINED_TABLE,
                 "the %s has no relation \"%s\" in database \"%s\"", restore_source_noun(r),
                 r->tree->name.name, r->old_database);
        return;
    }
    r->named = t;
    tell_of_names(r);
    const struct sql_named named = {sql_relation_kind_of(t), t, NULL};
    add_once(r->old_arena, relations, t);
    /* SHOW CHECKPOINTS does not say which of its relations are views. */
    bool fits = r->tree->kind == SQL_RELATION_TABLE && table_is_view(t);
    if (!(fits || sql_named_is(r->x->context, named, r->tree->kind)) || restore_is_copy(r)) {
        return;
    }
    export_add_sequences(r->old_arena, t, relations);
    for (uint32_t i = 0; i < relations->count; i++) {
        uint64_t id = table_relation_id(relations->items[i]);
        for (size_t place = 0;
             (t = sql_next_dependent(r->source.catalog, id, NULL, &place)) != NULL;) {
            if (table_is_view(t) && table_is_among(t, TABLES_RESTORED)) {
                add_once(r->old_arena, relations, t);
            }
        }
    }
}

/* A relation that was renamed since keeps its new name, unless the statement gives the old one. */
static const char *choose_name(const struct restorer *r, const struct table *old)
{
    if (old == r->named) {
        return restore_is_copy(r) ? r->tree->as.name : r->tree->name.name;
    }
    const struct table *live = r->tree->as.name == NULL ? restore_find_descendant(r, old) : NULL;
    return live != NULL ? live->name : old->name;
}

static void add_item(struct restorer *r, const struct table *old, const char *name)
{
    struct restore_item *item = sql_new(r->x->arena, 1, sizeof *item);
    *item = (struct restore_item){.old = old,
                                  .name = name,
                                  .first_time = INT64_MIN,
                                  .expired_end = INT64_MIN,
                                  .frozen_min = INT64_MAX,
                                  .frozen = INT64_MIN};
    sql_list_add(r->x->arena, &r->items, item);
}

bool restore_list_items(struct restorer *r)
{
    struct sql_list relations = {0};
    (restore_is_of_database(r) ? list_database : list_relation)(r, &relations);
    relations = sql_order_relations(r->old_arena, relations);
    for (uint32_t i = 0; i < relations.count; i++) {
        const struct table *old = relations.items[i];
        const struct table *levels[ROLLUP_LEVELS_MAX];
        const char *name = choose_name(r, old);
        add_item(r, old, name);
        for (size_t k = 0, count = history_levels_of(r->source.catalog, old, levels); k < count;
             k++) {
            char level[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
            history_level_name(name, old->declared.history.levels[k].width_ms, level);
            add_item(r, levels[k], sql_string(r->x->arena, bytes_str(level)));
        }
    }
    return !sql_failed(r->x->context);
}

const struct restore_item *restore_item_of_live(const struct restorer *r, uint64_t live_id)
{
    for (uint32_t i = 0; i < r->items.count; i++) {
        const struct restore_item *item = r->items.items[i];
        if (item->live_id == live_id) {
            return item;
        }
    }
    return NULL;
}
