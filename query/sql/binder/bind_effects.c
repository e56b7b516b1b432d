/* SPDX-License-Identifier: Apache-2.0 */
/* Handles the forms of a query in which PostgreSQL calls a function with side effects later than
 * the text suggests, less often, or never. planner/effects.h describes the other rules for side
 * effects. */
#include "sql/binder/binder.h"

static bool is_null_constant(const struct sql_expr *e)
{
    return e->kind == SQL_EXPR_CONSTANT && e->constant.null;
}

static bool is_strict(const struct sql_expr *e)
{
    return e->kind == SQL_EXPR_COMPARE ||
           (e->kind == SQL_EXPR_CALL && (e->function->flags & SQL_CALLED_ON_NULL) == 0);
}

/* Moves the constant operands of AND or OR to the front, so that a constant that decides the result
 * keeps the other operands from running. */
static struct sql_expr *with_constants_first(struct sql_binder *b, const struct sql_expr *e)
{
    struct sql_list args = {0};
    struct sql_list others = {0};
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_expr *arg = e->args.items[i];
        sql_list_add(b->arena, arg->traits == 0 ? &args : &others, arg);
    }
    sql_list_extend(b->arena, &args, others);
    return sql_expr_with(b->program, e, args);
}

struct sql_expr *sql_fold_effects(struct sql_binder *b, struct sql_expr *e)
{
    if ((e->traits & SQL_HAS_EFFECT) == 0 || b->notes != NULL) {
        return e;
    }
    if (e->kind == SQL_EXPR_AND || e->kind == SQL_EXPR_OR) {
        return with_constants_first(b, e);
    }
    bool may_vanish =
        is_strict(e) && (e->traits & (SQL_HAS_AGGREGATE | SQL_HAS_WINDOW | SQL_HAS_SET)) == 0;
    for (uint32_t i = 0; may_vanish && i < e->args.count; i++) {
        if (is_null_constant(e->args.items[i])) {
            return sql_bind_null(b, e->type);
        }
    }
    return e;
}

void sql_drop_untested_effects(struct sql_binder *b, const struct sql_block *block,
                               struct sql_list values)
{
    const struct sql_select *s = block->select;
    if (s != b->tested || block->aggregates.count + block->windows.count + block->sets.count > 0 ||
        s->having != NULL || s->offset != NULL || s->lockings.count > 0 ||
        (s->limit != NULL && s->limit->kind != SQL_NODE_NUMBER)) {
        return;
    }
    for (uint32_t i = 0; i < values.count; i++) {
        const struct sql_expr *e = values.items[i];
        if ((e->traits & SQL_HAS_EFFECT) != 0) {
            values.items[i] = sql_bind_null(b, e->type);
        }
    }
}

/* --- the select list above the sort --- */

struct renaming {
    struct sql_program *program;
    struct sql_list from;
    struct sql_list to;
};

static void rename_columns(void *context, struct sql_expr **at)
{
    const struct renaming *r = context;
    struct sql_expr *e = sql_substitute(r->program, *at, r->from, r->to);
    if (e != NULL) { /* NULL only after an error */
        *at = e;
    }
}

/* The projection below the sort has the sort keys, nulls in place of the other values, and then a
 * copy of each input column. The optimizer removes the copies that nothing reads. */
struct sql_late_list sql_postpone_values(struct sql_binder *b, struct sql_plan *input,
                                         struct sql_list values, const bool *is_key,
                                         struct sql_list sets)
{
    struct sql_list early = {0};
    for (uint32_t i = 0; i < values.count; i++) {
        sql_list_add(b->arena, &early, is_key[i] ? values.items[i] : sql_bind_null(b, SQL_BOOL));
    }
    sql_list_extend(b->arena, &early, input->columns);
    struct sql_late_list late = {.early = sql_project(b, input, early, (struct sql_list){0})};
    struct renaming r = {.program = b->program};
    for (uint32_t i = values.count; i < early.count; i++) {
        sql_list_add(b->arena, &r.from, early.items[i]);
        sql_list_add(b->arena, &r.to, late.early.columns.items[i]);
    }
    /* Nested calls are listed before the call that contains them. */
    for (uint32_t i = 0; i < sets.count; i++) {
        struct sql_plan_call *call = sets.items[i];
        sql_call_visit(call, rename_columns, &r);
        sql_list_extend(b->arena, &r.from, call->results);
        sql_list_extend(b->arena, &r.to, call->results);
    }
    for (uint32_t i = 0; i < values.count; i++) {
        struct sql_expr *e = is_key[i] ? late.early.columns.items[i] : values.items[i];
        if (!is_key[i]) {
            rename_columns(&r, &e);
        }
        sql_list_add(b->arena, &late.values, e);
    }
    return late;
}

/* --- the inputs of aggregates --- */

/* Builds projections below an aggregation. Each also has a copy of every column of its input. */
struct sharing {
    struct sql_binder *binder;
    struct sql_plan *aggregation;
    struct sql_plan *projection; /* the projection under construction, or NULL */
};

static void note_volatile(void *found, struct sql_expr **at)
{
    *(bool *)found |= ((*at)->traits & SQL_HAS_VOLATILE) != 0;
}

/* Returns the column that replaces a volatile value. It is computed only where 'filter' holds. */
static struct sql_expr *share(struct sharing *s, struct sql_expr *value, struct sql_expr *filter)
{
    struct sql_binder *b = s->binder;
    if ((value->traits & SQL_HAS_VOLATILE) == 0) {
        return value;
    }
    if (filter != NULL) {
        struct sql_list args = sql_list_of(b->program, filter, value);
        sql_list_add(b->arena, &args, sql_bind_null(b, value->type));
        value = sql_expr_new(b->program, SQL_EXPR_CASE, value->type, args);
    }
    if (s->projection == NULL) {
        s->projection = sql_plan_new(b->program, SQL_PLAN_PROJECT, s->aggregation->left, NULL);
    }
    sql_list_add(b->arena, &s->projection->values, value);
    return sql_plan_define(b->program, s->projection, "input", value->type);
}

static void finish_projection(struct sharing *s)
{
    struct sql_program *p = s->binder->program;
    struct sql_plan *plan = s->projection;
    if (plan == NULL) {
        return;
    }
    struct renaming r = {.program = p};
    sql_list_extend(p->arena, &r.from, plan->defined);
    for (uint32_t i = 0; i < plan->left->columns.count; i++) {
        struct sql_expr *column = plan->left->columns.items[i];
        sql_list_add(p->arena, &r.from, column);
        sql_list_add(p->arena, &plan->values, column);
        sql_plan_define(p, plan, sql_info(p, column)->name, column->type)->modifier =
            column->modifier;
    }
    r.to = plan->defined;
    sql_plan_visit(s->aggregation, rename_columns, &r);
    s->aggregation->left = plan;
    s->projection = NULL;
}

static void share_call(struct sharing *s, struct sql_plan_call *call)
{
    if (call->filter != NULL && (call->filter->traits & SQL_HAS_VOLATILE) != 0) {
        call->filter = share(s, call->filter, NULL);
        finish_projection(s); /* the arguments need the filter as a column */
    }
    struct sql_list written = call->call->args;
    struct sql_list args = {0};
    for (uint32_t i = 0; i < written.count; i++) {
        sql_list_add(s->binder->arena, &args, share(s, written.items[i], call->filter));
    }
    for (uint32_t i = 0; i < call->order.count; i++) {
        struct sql_sort_key *key = call->order.items[i];
        size_t index = sql_expr_find(written, key->value);
        bool is_shared = index < args.count && args.items[index] != written.items[index];
        key->value = is_shared ? args.items[index] : share(s, key->value, call->filter);
    }
    call->call = sql_expr_with(s->binder->program, call->call, args);
}

static bool repeats_volatile_input(struct sql_plan_call *call)
{
    bool repeats = false;
    for (uint32_t i = 0; i < call->order.count; i++) {
        struct sql_sort_key *key = call->order.items[i];
        if (sql_expr_find(call->call->args, key->value) != SIZE_MAX) {
            note_volatile(&repeats, &key->value);
        }
    }
    return repeats;
}

void sql_share_volatile_inputs(struct sql_binder *b, struct sql_plan *aggregation)
{
    bool is_needed = false;
    if (aggregation->sets.count > 1) { /* each set evaluates its keys and the arguments */
        sql_plan_visit(aggregation, note_volatile, &is_needed);
    }
    for (uint32_t i = 0; i < aggregation->calls.count; i++) {
        is_needed |= repeats_volatile_input(aggregation->calls.items[i]);
    }
    if (!is_needed || sql_failed(b->context)) {
        return;
    }
    struct sharing s = {.binder = b, .aggregation = aggregation};
    /* Calls in group keys run before those in aggregate arguments. */
    for (uint32_t i = 0; i < aggregation->values.count; i++) {
        aggregation->values.items[i] = share(&s, aggregation->values.items[i], NULL);
    }
    for (uint32_t i = 0; i < aggregation->calls.count; i++) {
        share_call(&s, aggregation->calls.items[i]);
    }
    finish_projection(&s);
}
