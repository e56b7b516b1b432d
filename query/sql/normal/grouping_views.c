/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the views whose GROUP BY relies on a primary key, by binding them against a catalog without
 * that key. */
#include "sql/normal/grouping_views.h"

#include "sql/normal/sql_normal_form.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/table_edit.h"

/* Whether binding the view against 'catalog' fails because it selects an ungrouped column that no
 * primary key determines. */
static bool lacks_key(struct sql_context *c, const struct catalog *catalog,
                      const struct table *view)
{
    struct sql_settings settings = *c->settings;
    settings.access = NULL;
    struct sql_context inner;
    sql_context_init(&inner, &settings, catalog);
    struct sql_arena scratch = {.context = &inner};
    struct sql_normal_query query;
    (void)sql_normal_query_renamed(&scratch, view, (struct sql_renaming){0}, &query);
    bool lacks = sqlstate_is(inner.error.state, SQLSTATE_GROUPING_ERROR);
    if (!sql_failed(c) && !sqlstate_is(inner.error.state, SQLSTATE_CLASS_SYNTAX_OR_ACCESS_RULE)) {
        c->error = inner.error;
    }
    sql_arena_deinit(&scratch);
    sql_context_deinit(&inner);
    return lacks && !sql_failed(c);
}

/* Returns the next view on 't' that may have a GROUP BY, starting at catalog index *place. A text
 * search is enough, because views are stored in normal form. */
static const struct table *next_grouping(const struct catalog *catalog, const struct table *t,
                                         size_t *place)
{
    while (*place < catalog_table_count(catalog)) {
        const struct table *view = catalog_table(catalog, (*place)++);
        const struct declarations *d = &view->declared;
        for (size_t i = 0; table_is_view(view) && i < d->dependency_count; i++) {
            if (d->dependencies[i].relation_id == table_relation_id(t) &&
                strstr(d->query, "GROUP BY") != NULL) {
                return view;
            }
        }
    }
    return NULL;
}

/* A view that groups by a primary key may select the table's other columns, but this dependency is
 * not stored. So each view on the table is bound against a catalog without the key. The view needs
 * the key if that alone makes it invalid. */
struct sql_list sql_grouping_views(struct sql_arena *a, const struct table *owner,
                                   const struct constraint *key)
{
    struct sql_context *c = a->context;
    struct sql_list views = {0};
    const struct table *table = catalog_table_of_id(c->catalog, owner->id);
    if (table == NULL || declarations_constraint(table, key->id) == NULL) {
        return views; /* the table or its key is no longer in the catalog */
    }
    size_t place = 0;
    const struct table *t = next_grouping(c->catalog, owner, &place);
    if (t == NULL) {
        return views;
    }
    struct table *keyless = table_copy(table);
    struct err e;
    table_edit_drop_constraint(keyless, key->id);
    if (table_finish(keyless, &e) != ERR_OK) {
        table_unref(keyless);
        sql_fail_with(c, &e);
        return views;
    }
    struct catalog *without = catalog_with_table(c->catalog, keyless);
    for (; t != NULL && sql_continue(c); t = next_grouping(c->catalog, owner, &place)) {
        if (lacks_key(c, without, t) && !lacks_key(c, c->catalog, t)) {
            sql_list_add(a, &views, (void *)(uintptr_t)t);
        }
    }
    catalog_unref(without);
    return views;
}
