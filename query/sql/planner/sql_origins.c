/* SPDX-License-Identifier: Apache-2.0 */
/* Traces result columns back to table columns, by propagating each scan's column origins up the
 * plan. */
#include "sql/planner/sql_origins.h"

/* In these functions, 'origins' is indexed by column id. */

static void mark_scan(const struct sql_plan *plan, struct sql_origin *origins)
{
    const struct table *t = plan->scan.table;
    uint32_t oid = t != NULL ? sql_relation_oid(t) : plan->virtual->oid;
    for (size_t i = 0; i < (t != NULL ? table_declared_count(t) : plan->defined.count); i++) {
        size_t source =
            t != NULL ? table_stored_index(t, (struct declared_index){i}).in_storage : i;
        const struct sql_expr *column = sql_expr_at(plan->defined, source);
        origins[column->id] = (struct sql_origin){oid, (uint16_t)(i + 1)};
    }
}

static void pass_on(struct sql_list values, struct sql_list columns, struct sql_origin *origins)
{
    for (size_t i = 0; i < values.count && i < columns.count; i++) {
        const struct sql_expr *value = values.items[i];
        struct sql_origin *origin = &origins[sql_expr_at(columns, i)->id];
        if (value->kind == SQL_EXPR_COLUMN && origin->table_oid == 0) {
            *origin = origins[value->id];
        }
    }
}

static void mark(const struct sql_plan *plan, struct sql_origin *origins)
{
    if (plan == NULL) {
        return;
    }
    if (plan->kind == SQL_PLAN_WITH) {
        mark(plan->shared->plan, origins);
    }
    mark(plan->left, origins);
    mark(plan->right, origins);
    if (plan->kind == SQL_PLAN_SCAN || plan->kind == SQL_PLAN_VIRTUAL) {
        mark_scan(plan, origins);
    } else if (plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_AGGREGATE) {
        pass_on(plan->values, plan->defined, origins);
    } else if (plan->kind == SQL_PLAN_SHARED) {
        pass_on(plan->shared->columns, plan->defined, origins);
    }
}

const struct sql_origin *sql_origins_find(const struct sql_program *p)
{
    struct sql_origin *origins = sql_new(p->arena, p->infos.count, sizeof *origins);
    struct sql_origin *outputs = sql_new(p->arena, p->outputs.count, sizeof *outputs);
    if (sql_failed(p->arena->context)) {
        return NULL;
    }
    for (size_t i = 0; i < p->infos.count; i++) {
        origins[i] = ((const struct sql_column_info *)p->infos.items[i])->origin;
    }
    mark(p->root, origins);
    for (size_t i = 0; i < p->outputs.count; i++) {
        outputs[i] = origins[sql_expr_at(p->outputs, i)->id];
    }
    return outputs;
}
