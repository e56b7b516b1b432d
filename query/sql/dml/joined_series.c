/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the query that joins the series of a changed table, in place of its rows. */
#include "sql/dml/joined_series.h"

#include "sql/core/sql_strings.h"
#include "sql/dml/row_editor.h"
#include "tsdb/catalog/series.h"

struct split {
    struct sql_list of_tags; /* they may also read the joined tables */
    struct sql_list of_time;
};

/* Returns false if a condition fits neither list. */
static bool split_conditions(const struct sql_changed_table *t, struct sql_node *node,
                             struct split *out)
{
    if (node->kind != SQL_NODE_AND) {
        bool is_of_tags = sql_depends_only_on_tags(t, node);
        sql_list_add(t->binding->arena, is_of_tags ? &out->of_tags : &out->of_time, node);
        return is_of_tags || sql_sort_conditions(t, node).is_range;
    }
    bool fits = true;
    for (uint32_t i = 0; i < node->args.count && fits; i++) {
        fits = split_conditions(t, node->args.items[i], out);
    }
    return fits;
}

static struct sql_from *make_series(const struct sql_changed_table *t, struct sql_list summaries,
                                    struct sql_list of_time)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_list columns = {0};
    struct sql_list names = {0};
    for (uint32_t i = 0; i < summaries.count; i++) {
        struct buf name = {0};
        buf_printf(&name, "?summary %u?", (unsigned)i);
        sql_list_add(a, &names, (void *)(uintptr_t)sql_keep_buf(a, &name));
    }
    sql_list_extend(a, &columns, summaries);
    sql_add_tag_names(a, t->table, false, &columns);
    const char *alias = t->from->alias != NULL ? t->from->alias : t->from->table.name;
    struct sql_from *series = sql_make_subquery(a, columns, t->from, alias, names);
    series->select->where = sql_make_and(a, of_time);
    sql_add_tag_names(a, t->table, false, &series->select->group);
    return series;
}

struct sql_select *sql_select_joined_series(const struct sql_changed_table *t,
                                            struct sql_node *where, struct sql_list values,
                                            struct sql_list summaries)
{
    struct sql_arena *a = t->binding->arena;
    struct split split = {0};
    if (sql_failed(a->context) || t->others == NULL || t->has_returning ||
        t->table->primary_count == 0 || series_set_ended(t->table->series) == NULL ||
        (where != NULL && !split_conditions(t, where, &split))) {
        return NULL;
    }
    struct sql_from *series = make_series(t, summaries, split.of_time);
    struct sql_list columns = {0};
    struct sql_list key = {0};
    sql_list_extend(a, &columns, values);
    for (uint32_t i = 0; i < summaries.count; i++) {
        sql_list_add(a, &columns, sql_make_own_name(t, series->column_aliases.items[i]));
    }
    sql_add_tag_names(a, t->table, true, &key);
    for (uint32_t i = 0; i < key.count; i++) {
        key.items[i] = sql_make_own_name(t, ((struct sql_node *)key.items[i])->text);
    }
    sql_list_extend(a, &columns, key);
    struct sql_select *select = sql_select_of(a, columns);
    select->distinct_on = key;
    select->from = sql_make_join(a, series, t->others);
    select->where = sql_make_and(a, split.of_tags);
    return select;
}
