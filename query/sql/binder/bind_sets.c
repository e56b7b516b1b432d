/* SPDX-License-Identifier: Apache-2.0 */
/* Plans the calls of set-returning functions, and selects the fields of their records. */
#include "sql/binder/binder.h"

/* Returns the nesting depth of set-returning calls in an expression. The result column of such a
 * call stores its own depth in 'source'. */
static size_t set_depth(const struct sql_binder *b, const struct sql_expr *e)
{
    if ((e->traits & SQL_HAS_SET) == 0) {
        return 0;
    }
    size_t depth = e->kind == SQL_EXPR_COLUMN ? sql_info(b->program, e)->source : 0;
    for (uint32_t i = 0; i < e->args.count; i++) {
        size_t inner = set_depth(b, e->args.items[i]);
        depth = inner > depth ? inner : depth;
    }
    return depth;
}

struct sql_plan *sql_plan_sets(struct sql_binder *b, struct sql_plan *input, struct sql_list calls)
{
    size_t depth_max = 0;
    for (uint32_t i = 0; i < calls.count; i++) {
        const struct sql_plan_call *call = calls.items[i];
        size_t depth = 1 + set_depth(b, call->call);
        sql_info(b->program, call->results.items[0])->source = depth;
        depth_max = depth > depth_max ? depth : depth_max;
    }
    for (size_t depth = 1; depth <= depth_max; depth++) {
        struct sql_plan *plan = sql_plan_new(b->program, SQL_PLAN_EXPAND, input, NULL);
        for (uint32_t i = 0; i < calls.count; i++) {
            struct sql_plan_call *call = calls.items[i];
            if (sql_info(b->program, call->results.items[0])->source == depth) {
                sql_list_add(b->arena, &plan->calls, call);
                sql_list_extend(b->arena, &plan->columns, call->results);
            }
        }
        if (plan->calls.count > 0) {
            input = plan;
        }
    }
    return input;
}

static bool mark_end(struct sql_call *call)
{
    return sql_return_integer(call, 1);
}

/* An internal set-returning function that, as the last call of a plan node, adds a marker row after
 * the results of each input row. Its value is null in all other rows. */
static const struct sql_function end_of_sets = {
    "end of sets", SQL_BOOL, {SQL_NONE}, .call = mark_end, .flags = SQL_RETURNS_SET};

/* Whether the select list needs one extra evaluation after the last result row, to match
 * PostgreSQL's side effects. PostgreSQL computes the list in the same step as the outermost
 * set-returning calls, unless one of them is inside an expression. It notices the end of the
 * results only after computing the list once more. */
static bool acts_after_sets(const struct sql_binder *b, const struct sql_plan *expand,
                            struct sql_list values)
{
    const struct sql_plan_call *outermost = expand->calls.items[0];
    size_t depth = set_depth(b, outermost->results.items[0]);
    bool acts = false;
    for (uint32_t i = 0; i < values.count; i++) {
        const struct sql_expr *e = values.items[i];
        if (e->kind != SQL_EXPR_COLUMN && set_depth(b, e) == depth) {
            return false;
        }
        acts |= sql_acts_by_row(e->traits);
    }
    return acts;
}

struct sql_result sql_project_sets(struct sql_binder *b, struct sql_plan *input,
                                   struct sql_list calls, struct sql_list values,
                                   struct sql_list labels)
{
    struct sql_plan *expand = sql_plan_sets(b, input, calls);
    if (expand == input || sql_failed(b->context) || !acts_after_sets(b, expand, values)) {
        return sql_project(b, expand, values, labels);
    }
    struct sql_program *p = b->program;
    struct sql_plan_call *end = sql_new(b->arena, 1, sizeof *end);
    end->call = sql_call_new(p, &end_of_sets, SQL_BOOL, (struct sql_list){0});
    end->results = sql_list_of(p, sql_column_new(p, end_of_sets.name, SQL_BOOL), NULL);
    sql_list_add(b->arena, &expand->calls, end);
    sql_list_extend(b->arena, &expand->columns, end->results);

    struct sql_list marked = {0};
    sql_list_extend(b->arena, &marked, values);
    sql_list_extend(b->arena, &marked, end->results);
    struct sql_result r = sql_project(b, expand, marked, labels);
    struct sql_expr *is_result = sql_expr_new(p, SQL_EXPR_IS_NULL, SQL_BOOL,
                                              sql_list_of(p, r.columns.items[values.count], NULL));
    r.plan = sql_plan_filter(p, r.plan, sql_list_of(p, is_result, NULL));
    r.columns.count = values.count;
    return r;
}

static void mark_sets(struct sql_list expressions, bool *used)
{
    for (uint32_t i = 0; i < expressions.count; i++) {
        const struct sql_expr *e = expressions.items[i];
        if (e->kind == SQL_EXPR_COLUMN) {
            used[e->id] = true;
        } else if ((e->traits & SQL_HAS_SET) != 0) {
            mark_sets(e->args, used);
        }
    }
}

struct sql_plan *sql_plan_sets_of_keys(struct sql_binder *b, struct sql_plan *input,
                                       struct sql_list keys, struct sql_list *calls)
{
    if (calls->count == 0) {
        return input;
    }
    bool *used = sql_new(b->arena, b->program->infos.count, sizeof *used);
    mark_sets(keys, used);
    /* Nested calls are listed before the call that contains them. */
    for (uint32_t i = calls->count; i-- > 0;) {
        const struct sql_plan_call *call = calls->items[i];
        if (used[sql_expr_at(call->results, 0)->id]) {
            mark_sets(call->call->args, used);
        }
    }
    struct sql_list below = {0};
    struct sql_list above = {0};
    for (uint32_t i = 0; i < calls->count; i++) {
        struct sql_plan_call *call = calls->items[i];
        sql_list_add(b->arena, used[sql_expr_at(call->results, 0)->id] ? &below : &above, call);
    }
    *calls = above;
    return sql_plan_sets(b, input, below);
}

struct sql_expr *sql_record_field(struct sql_binder *b, struct sql_expr *record, size_t index,
                                  enum sql_type type)
{
    struct sql_expr *number = sql_bind_integer(b, SQL_INT4, (int64_t)index + 1);
    return sql_call_new(b->program, sql_function_named("item of"), type,
                        sql_list_of(b->program, record, number));
}

bool sql_expand_record(struct sql_binder *b, struct sql_expr *record, struct sql_list *values,
                       struct sql_list *labels)
{
    const struct sql_column *fields =
        record->kind == SQL_EXPR_COLUMN ? sql_info(b->program, record)->fields : NULL;
    for (size_t i = 0; fields != NULL && fields[i].name != NULL; i++) {
        sql_list_add(b->arena, values, sql_record_field(b, record, i, fields[i].type));
        sql_list_add(b->arena, labels, (void *)(uintptr_t)fields[i].name);
    }
    return fields != NULL;
}
