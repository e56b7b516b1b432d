/* SPDX-License-Identifier: Apache-2.0 */
/* Adds marker columns to the nullable inputs of outer joins. */
#include "sql/binder/padded_rows.h"

#include "sql/core/sql_guard.h"

/* A marker is recognised by the address of its name. */
static const char marker_name[] = "whole row";

struct sql_padding {
    struct sql_plan **side;  /* the field of the join that holds the nullable input */
    struct sql_expr *marker; /* NULL until a query needs it */
};

void sql_pad_names(struct sql_binder *b, struct sql_plan **side, struct sql_list names)
{
    struct sql_padding *padding = sql_new(b->arena, 1, sizeof *padding);
    padding->side = side;
    for (uint32_t i = 0; i < names.count; i++) {
        struct sql_name *n = names.items[i];
        n->padding = n->padded ? n->padding : padding;
        n->padded = true;
    }
}

/* Returns a projection that takes part in every row of *side. If the side has none, it is joined
 * with the projection of a single row. */
static struct sql_plan *take_projection(struct sql_binder *b, struct sql_plan **side)
{
    struct sql_plan *plan = *side;
    while (plan->kind == SQL_PLAN_LIMIT || plan->kind == SQL_PLAN_SORT) {
        plan = plan->left;
    }
    if (plan->kind != SQL_PLAN_PROJECT) {
        plan = sql_plan_new(b->program, SQL_PLAN_PROJECT, sql_one_row(b), NULL);
        *side = sql_plan_new(b->program, SQL_PLAN_JOIN, *side, plan);
    }
    return plan;
}

struct sql_expr *sql_padding_marker(struct sql_binder *b, struct sql_padding *padding)
{
    if (padding->marker == NULL) {
        struct sql_plan *projection = take_projection(b, padding->side);
        struct sql_list values = {0}; /* a copy, because the projection may share its list */
        sql_list_extend(b->arena, &values, projection->values);
        sql_list_add(b->arena, &values, sql_bind_integer(b, SQL_BOOL, 1));
        projection->values = values;
        padding->marker = sql_plan_define(b->program, projection, marker_name, SQL_BOOL);
        b->marker_count++;
    }
    return padding->marker;
}

static void take_markers(struct sql_binder *b, struct sql_plan *plan, struct sql_plan *input)
{
    sql_pass_markers(b, input);
    sql_charge(input->columns.count);
    bool passes = plan->kind != SQL_PLAN_PROJECT && plan->kind != SQL_PLAN_AGGREGATE;
    for (uint32_t i = 0; passes && i < input->columns.count; i++) {
        struct sql_expr *column = input->columns.items[i];
        if (sql_info(b->program, column)->name == marker_name &&
            sql_expr_find(plan->columns, column) == SIZE_MAX) {
            sql_list_add(b->arena, &plan->columns, column);
        }
    }
}

void sql_pass_markers(struct sql_binder *b, struct sql_plan *plan)
{
    if (b->marker_count == 0 || plan->left == NULL ||
        b->program->plan_count > SQL_LIMIT_PLAN_NODES) {
        return;
    }
    if (plan->right == NULL || plan->kind == SQL_PLAN_JOIN) {
        take_markers(b, plan, plan->left);
    }
    if (plan->kind == SQL_PLAN_JOIN && plan->right != NULL) {
        take_markers(b, plan, plan->right);
    }
}
