/* SPDX-License-Identifier: Apache-2.0 */
/* Rewrites the plan of a materialized view into the form that a DELETE of its stored buckets needs
 * (see bind_buckets.h). */
#include "sql/binder/bind_buckets.h"

#include "sql/core/sql_strings.h"

/* Rewrites 'e', an expression over the output of 'plan', in terms of the group keys of the
 * aggregation 'lowest'. Returns NULL if 'e' reads anything else. */
static struct sql_expr *over_keys(struct sql_program *p, const struct sql_plan *plan,
                                  const struct sql_plan *lowest, struct sql_expr *e)
{
    for (; e != NULL && plan != lowest; plan = plan->left) {
        if (plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_AGGREGATE) {
            e = sql_substitute(p, e, plan->defined, plan->values);
        }
    }
    return e != NULL && sql_reads_only(e, lowest->defined) ? e : NULL;
}

static struct sql_list upper_tag_conditions(struct sql_program *p, const struct sql_plan *plan,
                                            const struct sql_plan *lowest, struct sql_list tags)
{
    if (plan == lowest) {
        return (struct sql_list){0};
    }
    struct sql_list found = upper_tag_conditions(p, plan->left, lowest, tags);
    for (uint32_t i = 0; i < plan->conditions.count; i++) {
        struct sql_expr *e = over_keys(p, plan->left, lowest, plan->conditions.items[i]);
        const struct sql_expr *of_scan =
            e != NULL ? sql_substitute(p, e, lowest->defined, lowest->values) : NULL;
        if (of_scan != NULL && sql_reads_only(of_scan, tags)) {
            sql_list_add(p->arena, &found, e);
        }
    }
    return found;
}

/* Adds all tags of the table to the aggregation's group keys. Returns the tags as columns of the
 * scan. */
static struct sql_list group_by_tags(struct sql_program *p, struct sql_plan *aggregation,
                                     const struct sql_plan *scan)
{
    const struct table *t = scan->scan.table;
    struct sql_list tags = {0};
    for (size_t i = 0; i < t->tag_count; i++) {
        struct sql_expr *tag = sql_expr_at(scan->defined, t->column_count + i);
        sql_list_add(p->arena, &tags, tag);
        if (sql_expr_find(aggregation->values, tag) == SIZE_MAX) {
            sql_list_add(p->arena, &aggregation->values, tag);
            (void)sql_plan_define(p, aggregation, t->tags[i].name, tag->type);
        }
    }
    return tags;
}

/* Returns a placeholder for a column that has no value. It is marked volatile, so that the
 * optimizer pushes no condition past it. */
static struct sql_expr *unknown_value(struct sql_program *p, enum sql_type type)
{
    struct sql_expr *e = sql_constant(p, type, (struct sql_datum){.null = true});
    e->traits |= SQL_HAS_VOLATILE;
    return e;
}

struct sql_result sql_bind_stored_groups(struct sql_binder *b, struct sql_result view)
{
    struct sql_program *p = b->program;
    struct sql_plan *lowest = NULL;
    struct sql_plan *scan = view.plan;
    for (; scan->left != NULL; scan = scan->left) {
        lowest = scan->kind == SQL_PLAN_AGGREGATE ? scan : lowest;
    }
    if (lowest == NULL || sql_failed(b->context)) {
        return view;
    }
    struct sql_list tags = group_by_tags(p, lowest, scan);
    struct sql_list values = {0};
    struct sql_list labels = {0};
    for (uint32_t i = 0; i < view.columns.count; i++) {
        struct sql_expr *column = view.columns.items[i];
        struct sql_expr *value = over_keys(p, view.plan, lowest, column);
        sql_list_add(b->arena, &values, value != NULL ? value : unknown_value(p, column->type));
        sql_names_add(b->arena, &labels, sql_info(p, column)->name);
    }
    for (uint32_t i = 0; i < lowest->values.count; i++) {
        const struct sql_expr *key = lowest->values.items[i];
        if (key->kind == SQL_EXPR_COLUMN && !sql_names_have(labels, sql_info(p, key)->name)) {
            sql_list_add(b->arena, &values, lowest->defined.items[i]);
            sql_names_add(b->arena, &labels, sql_info(p, key)->name);
        }
    }
    struct sql_list conditions = upper_tag_conditions(p, view.plan, lowest, tags);
    return sql_project(b, sql_plan_filter(p, lowest, conditions), values, labels);
}
