/* SPDX-License-Identifier: Apache-2.0 */
/* Binds the columns of a subquery that is assigned to several columns. */
#include "sql/binder/row_parts.h"

struct part {
    const struct sql_node *node;
    size_t place;            /* in the select list */
    size_t record_place;     /* of the item that computes the record */
    struct sql_list columns; /* of the subquery */
};

/* Returns the subquery's row as a record, which is null if there is no row. */
static struct sql_expr *bind_record(struct sql_binder *b, struct sql_scope *scope,
                                    struct part *part)
{
    const struct sql_node *source = part->node->args.items[0];
    struct sql_subquery *subquery = sql_new(b->arena, 1, sizeof *subquery);
    struct sql_result result = sql_bind_subquery(b, scope, source->select, subquery);
    if (result.columns.count != part->node->part.count) {
        sql_fail_at(b->context, source->position, SQLSTATE_SYNTAX_ERROR,
                    "number of columns does not match number of values");
        return sql_bind_null(b, SQL_RECORD);
    }
    part->columns = result.columns;
    struct sql_expr *row = sql_resolve(b, "row of", result.columns, NULL, source->position);
    result = sql_project(b, result.plan, sql_list_of(b->program, row, NULL), (struct sql_list){0});
    subquery->plan = result.plan;
    subquery->column = result.columns.items[0];
    return sql_subquery_expr(b, subquery, SQL_RECORD);
}

static struct sql_expr *field_of(struct sql_binder *b, struct sql_expr *record,
                                 const struct part *part)
{
    if (sql_failed(b->context)) {
        return sql_bind_null(b, SQL_UNKNOWN);
    }
    const struct sql_expr *column = sql_expr_at(part->columns, part->node->part.index);
    struct sql_expr *field = sql_record_field(b, record, part->node->part.index, column->type);
    field->position = column->position;
    return field;
}

struct sql_expr *sql_bind_listed_part(struct sql_binder *b, struct sql_scope *scope,
                                      const struct sql_node *node, size_t place,
                                      struct sql_list *parts)
{
    struct part *part = sql_take(b->arena, sizeof *part);
    *part = (struct part){.node = node, .place = place, .record_place = place};
    sql_list_add(b->arena, parts, part);
    for (uint32_t i = 0; i + 1 < parts->count; i++) {
        const struct part *earlier = parts->items[i];
        if (earlier->node->args.items[0] == node->args.items[0]) {
            part->record_place = earlier->place;
            part->columns = earlier->columns;
            return sql_bind_null(b, SQL_BOOL);
        }
    }
    return bind_record(b, scope, part);
}

struct sql_result sql_split_row_parts(struct sql_binder *b, struct sql_result query,
                                      struct sql_list parts)
{
    if (parts.count == 0 || sql_failed(b->context)) {
        return query;
    }
    struct sql_list values = {0};
    for (uint32_t i = 0; i < query.columns.count; i++) {
        /* A literal or parameter without a type moves up, where its target will give it one. */
        void **untyped = sql_info(b->program, query.columns.items[i])->untyped;
        sql_list_add(b->arena, &values, untyped != NULL ? *untyped : query.columns.items[i]);
    }
    for (uint32_t i = 0; i < parts.count; i++) {
        const struct part *part = parts.items[i];
        CHECK(part->place < values.count);
        values.items[part->place] =
            field_of(b, sql_expr_at(query.columns, part->record_place), part);
    }
    return sql_project(b, query.plan, values, (struct sql_list){0});
}

struct sql_expr *sql_bind_row_part(struct sql_binder *b, struct sql_scope *scope,
                                   const struct sql_node *node)
{
    struct part part = {.node = node};
    struct sql_expr *record = bind_record(b, scope, &part);
    return field_of(b, record, &part);
}
