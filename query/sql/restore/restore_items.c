/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the relations that a RESTORE covers, and finds their live counterparts. */
#include "sql/restore/restorer.h"
#include "sql/statements/definitions.h"
#include "sql/tables/sql_dependents.h"
#include "sql/transfer/export_state.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/table_role.h"

const struct table *restore_find_named(const struct restorer *r, const struct catalog *c)
{
    const struct table *t = catalog_named(c, r->old_database, r->tree->name.name);
    return t == NULL && r->relation_id != 0 ? catalog_relation(c, r->relation_id) : t;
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

/* A backup may come from another cluster, which gives out the same ids. */
bool restore_is_same(const struct restorer *r, const struct table *old, const struct table *live)
{
    return table_relation_id(old) == table_relation_id(live) &&
           strcmp(old->database, live->database) == 0 &&
           (r->tree->backup == NULL || strcmp(old->name, live->name) == 0);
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

static void add_once(struct sql_arena *a, struct sql_list *relations, const struct table *t)
{
    for (uint32_t i = 0; i < relations->count; i++) {
        if (relations->items[i] == t) {
            return;
        }
    }
    sql_list_add(a, relations, (void *)(uintptr_t)t);
}

static const char *source_noun(const struct restorer *r)
{
    return r->tree->backup != NULL ? "backup" : "checkpoint";
}

static void list_database(struct restorer *r, struct sql_list *relations)
{
    const struct catalog *c = r->source.catalog;
    if (!catalog_has_database(c, bytes_str(r->old_database))) {
        sql_fail(r->x->context, SQLSTATE_INVALID_CATALOG_NAME, "the %s has no database \"%s\"",
                 source_noun(r), r->old_database);
    }
    struct table *t = NULL;
    for (size_t at = 0; (t = catalog_next(c, TABLES_RESTORED, r->old_database, &at)) != NULL;) {
        sql_list_add(r->old_arena, relations, t);
    }
}

static void list_relation(struct restorer *r, struct sql_list *relations)
{
    const struct table *t = restore_find_named(r, r->source.catalog);
    if (t == NULL || !table_is_among(t, TABLES_RESTORED)) {
        sql_fail(r->x->context, SQLSTATE_UNDEFINED_TABLE,
                 "the %s has no relation \"%s\" in database \"%s\"", source_noun(r),
                 r->tree->name.name, r->old_database);
        return;
    }
    const struct sql_named named = {sql_relation_kind_of(t), t, NULL};
    add_once(r->old_arena, relations, t);
    if (!sql_named_is(r->x->context, named, r->tree->kind) || restore_is_copy(r)) {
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
    if (!restore_is_of_database(r) && old == restore_find_named(r, r->source.catalog)) {
        return restore_is_copy(r) ? r->tree->as.name : r->tree->name.name;
    }
    const struct table *live = catalog_relation(r->x->context->catalog, table_relation_id(old));
    return live != NULL && r->tree->as.name == NULL && restore_is_same(r, old, live) ? live->name
                                                                                     : old->name;
}

static void add_item(struct restorer *r, const struct table *old, const char *name)
{
    struct restore_item *item = sql_new(r->x->arena, 1, sizeof *item);
    *item = (struct restore_item){.old = old, .name = name, .frozen_min = INT64_MAX};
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

bool restore_includes(const struct restorer *r, uint64_t live_id)
{
    for (uint32_t i = 0; i < r->items.count; i++) {
        if (((const struct restore_item *)r->items.items[i])->live_id == live_id) {
            return true;
        }
    }
    return false;
}
