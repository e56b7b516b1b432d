/* SPDX-License-Identifier: Apache-2.0 */
/* Binds a view as a subquery, and resolves the relation names in stored SQL text, such as the query
 * of a view or a column default.
 *
 * Stored text was checked against the rights of its author. Its names are therefore resolved in the
 * database of the relation that owns the text, whichever user reads it. */
#include "sql/binder/binder.h"
#include "sql/catalog/sql_class.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/planner/push_down.h"

static bool depends_on(const struct table *view, const struct table *t)
{
    for (size_t i = 0; i < view->declared.dependency_count; i++) {
        if (view->declared.dependencies[i].relation_id == table_relation_id(t)) {
            return true;
        }
    }
    return false;
}

bool sql_find_at_home(struct sql_binder *b, struct sql_table_name name, struct sql_relation *out)
{
    /* A default of a temporary table names a permanent sequence with its schema. */
    bool is_outside = table_is_temporary(b->home) && name.schema != NULL;
    *out = sql_relation_in(b->context,
                           is_outside ? b->context->settings->database : b->home->database, name);
    bool is_foreign =
        out->stored != NULL && table_is_view(b->home) && !depends_on(b->home, out->stored);
    return ((out->stored != NULL || out->virtual != NULL) && !is_foreign) ||
           sql_fail(b->context, SQLSTATE_UNDEFINED_TABLE,
                    "a relation that \"%s\" needs does not exist", b->home->name);
}

struct sql_expr *sql_bind_home_class(struct sql_binder *b, const struct sql_expr *literal)
{
    struct sql_parser p;
    struct sql_relation r;
    sql_parser_init(&p, b->arena, *literal->constant.value.text);
    if (!sql_find_at_home(b, sql_parse_table_name(&p), &r)) {
        return sql_bind_null(b, SQL_REGCLASS);
    }
    struct sql_expr *e = sql_relabel(b, literal, SQL_REGCLASS);
    e->constant.value.integer = r.stored != NULL ? sql_relation_oid(r.stored) : r.virtual->oid;
    return e;
}

static bool may_nest(struct sql_binder *b, const struct sql_select *select)
{
    if (b->view_count >= SQL_VIEW_DEPTH_MAX) {
        return sql_fail(b->context, SQLSTATE_STATEMENT_TOO_COMPLEX,
                        "views are nested more than %d levels deep", SQL_VIEW_DEPTH_MAX);
    }
    bool fits = b->top->depth + b->view_levels + select->depth <= SQL_LIMIT_DEPTH &&
                b->program->plan_count <= SQL_LIMIT_PLAN_NODES;
    return fits || sql_fail(b->context, SQLSTATE_STATEMENT_TOO_COMPLEX,
                            "with its views, the statement is nested more than %d levels deep or "
                            "has more than %d steps",
                            SQL_LIMIT_DEPTH, SQL_LIMIT_PLAN_NODES);
}

static struct sql_result bind_inside(struct sql_binder *b, const struct table *view,
                                     const struct sql_select *select)
{
    struct sql_binder outside = *b;
    b->home = view;
    b->notes = NULL;
    b->view_count++;
    b->view_levels += select->depth;
    b->with_depth = 0;
    struct sql_result result = sql_bind_select(b, NULL, select);
    result = sql_coerce_result(b, result, NULL, SQL_CAST_IMPLICIT);
    uint32_t depth = b->with_depth + select->depth;
    if (depth > SQL_LIMIT_DEPTH) {
        sql_fail(b->context, SQLSTATE_STATEMENT_TOO_COMPLEX,
                 "views and queries of WITH are nested more than %d levels deep", SQL_LIMIT_DEPTH);
    }
    b->with_depth = depth > outside.with_depth ? depth : outside.with_depth;
    b->home = outside.home;
    b->notes = outside.notes;
    b->view_count = outside.view_count;
    b->view_levels = outside.view_levels;
    return result;
}

/* Casts the result to the view's declared column types, which stay the same even if a column of a
 * time-series table has since been widened. */
static struct sql_result project(struct sql_binder *b, const struct table *view,
                                 struct sql_result input)
{
    struct sql_list values = {0};
    struct sql_list labels = {0};
    struct sql_column *columns = sql_new(b->arena, input.columns.count, sizeof *columns);
    for (uint32_t i = 0; i < input.columns.count; i++) {
        struct stored_index index = table_stored_index(view, (struct declared_index){i});
        columns[i] = sql_stored_attribute(view, index).column;
        sql_list_add(b->arena, &values,
                     sql_coerce(b, input.columns.items[i], columns[i].type, SQL_CAST_EXPLICIT));
        sql_list_add(b->arena, &labels, (void *)(uintptr_t)columns[i].name);
    }
    struct sql_result result = sql_project(b, input.plan, values, labels);
    for (uint32_t i = 0; i < result.columns.count; i++) {
        struct sql_expr *column = result.columns.items[i];
        column->modifier = columns[i].modifier;
        column->position = 0;
        sql_info(b->program, column)->origin =
            (struct sql_origin){sql_relation_oid(view), (uint16_t)(i + 1)};
    }
    return result;
}

struct sql_result sql_bind_view(struct sql_binder *b, const struct table *view, uint32_t position)
{
    struct sql_parser p;
    struct sql_result result = {0};
    if (table_is_history(view)) {
        sql_fail_at(b->context, position, SQLSTATE_WRONG_OBJECT_TYPE,
                    "\"%s\" is a level of history, which is read through its table", view->name);
        sql_hint(b->context, "Aggregate the table, and group by time_bucket().");
        return (struct sql_result){.plan = sql_one_row(b)};
    }
    sql_parser_init(&p, b->arena, bytes_str(view->declared.query));
    p.keeps_with_order = true;
    const struct sql_select *select = sql_parse_select(&p);
    sql_list_add(b->arena, &b->program->tables, (void *)(uintptr_t)view);
    if (!sql_failed(b->context) && may_nest(b, select)) {
        result = bind_inside(b, view, select);
    }
    if (!sql_failed(b->context) && result.columns.count != table_declared_count(view)) {
        sql_fail(b->context, SQLSTATE_INVALID_OBJECT_DEFINITION,
                 "the query of view \"%s\" does not give its columns", view->name);
    }
    if (sql_failed(b->context)) {
        b->context->error.position = position; /* the old position referred to the view's text */
        return (struct sql_result){.plan = sql_one_row(b)};
    }
    if (table_is_rollup(view)) {
        sql_read_through(b->program, result.plan, view);
    }
    return project(b, view, result);
}
