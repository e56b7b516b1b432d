/* SPDX-License-Identifier: Apache-2.0 */
/* Creates, compares, copies and visits typed expressions and plan nodes. */
#include "sql/planner/sql_plan.h"

#include "sql/core/sql_guard.h"

enum { SUBSTITUTE_SIZE_MAX = 64 };

struct sql_list sql_list_of(struct sql_program *p, void *first, void *second)
{
    struct sql_list list = {0};
    if (first != NULL) {
        sql_list_add(p->arena, &list, first);
    }
    if (second != NULL) {
        sql_list_add(p->arena, &list, second);
    }
    return list;
}

struct sql_expr *sql_expr_new(struct sql_program *p, enum sql_expr_kind kind, enum sql_type type,
                              struct sql_list args)
{
    struct sql_expr *e = sql_take(p->arena, sizeof *e);
    *e = (struct sql_expr){.kind = kind, .type = type, .modifier = -1, .size = 1, .args = args};
    e->id = kind >= SQL_EXPR_CALL ? p->site_count++ : 0;
    for (uint32_t i = 0; i < args.count; i++) {
        const struct sql_expr *arg = args.items[i];
        e->traits |= arg->traits;
        if (e->position == 0) {
            e->position = arg->position;
        }
        e->size += arg->size;
        if (e->size > SQL_LIMIT_EXPRESSION_NODES) {
            sql_fail(p->arena->context, SQLSTATE_STATEMENT_TOO_COMPLEX,
                     "an expression has more than %d parts", SQL_LIMIT_EXPRESSION_NODES);
            e->args.count = 0;
            e->kind = SQL_EXPR_CONSTANT;
            e->constant.null = true;
            e->size = 1;
            break;
        }
    }
    return e;
}

struct sql_expr *sql_constant(struct sql_program *p, enum sql_type type, struct sql_datum datum)
{
    struct sql_expr *e = sql_expr_new(p, SQL_EXPR_CONSTANT, type, (struct sql_list){0});
    e->constant = datum;
    return e;
}

struct sql_expr *sql_column_new(struct sql_program *p, const char *name, enum sql_type type)
{
    struct sql_expr *e = sql_expr_new(p, SQL_EXPR_COLUMN, type, (struct sql_list){0});
    struct sql_column_info *info = sql_new(p->arena, 1, sizeof *info);
    info->name = name;
    e->id = p->infos.count;
    e->traits = SQL_HAS_COLUMN;
    sql_list_add(p->arena, &p->infos, info);
    return e;
}

/* Returns the traits of a subquery expression. An uncorrelated subquery runs once, so it is never
 * volatile. */
static uint16_t subquery_traits(const struct sql_correlation *c)
{
    unsigned traits = SQL_HAS_SUBQUERY | (c->dependent ? SQL_HAS_OUTER : 0);
    if (c->args.count == 0) {
        return (uint16_t)(traits | (c->effects & SQL_HAS_EFFECT));
    }
    return (uint16_t)(traits | c->effects |
                      ((c->effects & SQL_HAS_EFFECT) != 0 ? SQL_HAS_VOLATILE : 0));
}

static uint16_t own_traits(const struct sql_expr *e)
{
    if (e->kind == SQL_EXPR_SUBQUERY) {
        return subquery_traits(&e->subquery->correlation);
    }
    unsigned flags = e->kind == SQL_EXPR_CALL ? e->function->flags : 0;
    return (uint16_t)(((flags & SQL_VOLATILE) != 0 ? SQL_HAS_VOLATILE : 0) |
                      ((flags & SQL_EFFECTS) != 0 ? SQL_HAS_EFFECT : 0) |
                      ((flags & SQL_SEES_EFFECTS) != 0 ? SQL_HAS_OBSERVER : 0));
}

struct sql_expr *sql_call_new(struct sql_program *p, const struct sql_function *f,
                              enum sql_type type, struct sql_list args)
{
    struct sql_expr *e = sql_expr_new(p, SQL_EXPR_CALL, type, args);
    e->function = f;
    p->reads_catalog |= (f->flags & SQL_READS_CATALOG) != 0;
    p->defines |= (f->flags & SQL_DEFINES) != 0;
    e->traits |= own_traits(e);
    p->is_volatile |= (f->flags & SQL_VOLATILE) != 0;
    p->has_effects |= (f->flags & SQL_EFFECTS) != 0;
    p->depends_on_order |=
        (f->flags & SQL_VOLATILE) != 0 && (f->flags & (SQL_EFFECTS | SQL_SEES_EFFECTS)) != 0;
    return e;
}

struct sql_expr *sql_expr_with(struct sql_program *p, const struct sql_expr *e,
                               struct sql_list args)
{
    struct sql_expr *copy = sql_expr_new(p, e->kind, e->type, args);
    copy->modifier = e->modifier;
    copy->position = e->position;
    copy->comparison = e->comparison;
    memcpy(&copy->constant, &e->constant, sizeof e->constant); /* the largest member of the union */
    copy->traits |= own_traits(copy);
    return copy;
}

bool sql_values_are_same(enum sql_type type, union sql_value x, union sql_value y)
{
    enum sql_storage storage = sql_type_storage(type);
    if (sql_is_by_value(storage)) {
        return x.integer == y.integer;
    }
    if (storage == SQL_AS_TEXT) {
        return sql_compare(SQL_TEXT, x, y) == 0;
    }
    if (type == SQL_INTERVAL &&
        (x.interval->months != y.interval->months || x.interval->days != y.interval->days)) {
        return false;
    }
    bool same =
        (type != SQL_NUMERIC || sql_numeric_scale(x.numeric) == sql_numeric_scale(y.numeric)) &&
        sql_compare(type, x, y) == 0;
    for (size_t i = 0; same && type >= SQL_ARRAY && i < x.array->count; i++) {
        same = x.array->lower == y.array->lower &&
               (x.array->nulls[i] != 0 ||
                sql_values_are_same(x.array->element, x.array->values[i], y.array->values[i]));
    }
    return same;
}

static bool constants_equal(const struct sql_expr *a, const struct sql_expr *b)
{
    if (a->constant.null || b->constant.null) {
        return a->constant.null == b->constant.null;
    }
    return sql_values_are_same(a->type, a->constant.value, b->constant.value);
}

bool sql_expr_equal(const struct sql_expr *a, const struct sql_expr *b)
{
    sql_charge(SQL_WORK_STEP);
    if (a == b) {
        return true;
    }
    if (a->kind != b->kind || a->size != b->size || a->args.count != b->args.count) {
        return false;
    }
    if (a->kind == SQL_EXPR_CONSTANT) {
        return a->type == b->type && constants_equal(a, b);
    }
    if (a->kind < SQL_EXPR_CALL) {
        return a->id == b->id;
    }
    if (a->type != b->type || a->modifier != b->modifier || a->comparison != b->comparison ||
        a->function != b->function) {
        return false;
    }
    for (uint32_t i = 0; i < a->args.count; i++) {
        if (!sql_expr_equal(a->args.items[i], b->args.items[i])) {
            return false;
        }
    }
    return true;
}

size_t sql_expr_find(struct sql_list list, const struct sql_expr *e)
{
    for (uint32_t i = 0; i < list.count; i++) {
        if (sql_expr_equal(list.items[i], e)) {
            return i;
        }
    }
    return SIZE_MAX;
}

bool sql_reads_only(const struct sql_expr *e, struct sql_list columns)
{
    if (e->kind == SQL_EXPR_COLUMN) {
        return sql_expr_find(columns, e) != SIZE_MAX;
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        if (!sql_reads_only(e->args.items[i], columns)) {
            return false;
        }
    }
    return true;
}

bool sql_is_call(const struct sql_expr *e, const char *name)
{
    return e->kind == SQL_EXPR_CALL && strcmp(e->function->name, name) == 0;
}

/* Relabeling is needed because an expression may read a varchar column as text, and a row value
 * records the types of its fields. */
struct sql_expr *sql_retype(struct sql_program *p, struct sql_expr *value, enum sql_type type)
{
    if (value->type == type || value->kind >= SQL_EXPR_CALL) {
        return value->type == type ? value : NULL;
    }
    struct sql_expr *copy = sql_take(p->arena, sizeof *copy);
    *copy = *value;
    copy->type = type;
    copy->modifier = -1;
    return copy;
}

struct sql_expr *sql_substitute(struct sql_program *p, struct sql_expr *e, struct sql_list columns,
                                struct sql_list values)
{
    if (e->kind == SQL_EXPR_COLUMN) {
        size_t index = sql_expr_find(columns, e);
        struct sql_expr *value = index != SIZE_MAX ? values.items[index] : NULL;
        return value != NULL && (value->traits & (SQL_HAS_VOLATILE | SQL_HAS_SUBQUERY)) == 0 &&
                       value->size <= SUBSTITUTE_SIZE_MAX
                   ? sql_retype(p, value, e->type)
                   : NULL;
    }
    if ((e->traits & SQL_HAS_COLUMN) == 0) {
        return e;
    }
    struct sql_list args = {0};
    size_t growth = 0;
    for (uint32_t i = 0; i < e->args.count; i++) {
        struct sql_expr *arg = sql_substitute(p, e->args.items[i], columns, values);
        if (arg == NULL) {
            return NULL;
        }
        growth += arg->size > sql_expr_at(e->args, i)->size ? arg->size : 0;
        sql_list_add(p->arena, &args, arg);
    }
    return growth <= SUBSTITUTE_SIZE_MAX ? sql_expr_with(p, e, args) : NULL;
}

void sql_split_conjuncts(struct sql_program *p, struct sql_expr *e, struct sql_list *out)
{
    if (e->kind != SQL_EXPR_AND) {
        sql_list_add(p->arena, out, e);
        return;
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        sql_split_conjuncts(p, e->args.items[i], out);
    }
}

struct sql_plan *sql_plan_new(struct sql_program *p, enum sql_plan_kind kind, struct sql_plan *left,
                              struct sql_plan *right)
{
    struct sql_plan *plan = sql_take(p->arena, sizeof *plan);
    *plan = (struct sql_plan){.kind = kind, .id = p->plan_count++, .left = left, .right = right};
    bool passes = kind != SQL_PLAN_PROJECT && kind != SQL_PLAN_AGGREGATE &&
                  (right == NULL || kind == SQL_PLAN_JOIN);
    if (passes && left != NULL) {
        sql_list_extend(p->arena, &plan->columns, left->columns);
    }
    if (passes && right != NULL) {
        sql_list_extend(p->arena, &plan->columns, right->columns);
    }
    return plan;
}

void sql_renew_columns(struct sql_program *p, struct sql_plan *plan)
{
    plan->columns = (struct sql_list){0};
    sql_list_extend(p->arena, &plan->columns, plan->left->columns);
    if (plan->right != NULL && plan->test == SQL_TEST_NONE) {
        sql_list_extend(p->arena, &plan->columns, plan->right->columns);
    }
    sql_list_extend(p->arena, &plan->columns, plan->defined);
}

struct sql_expr *sql_plan_define(struct sql_program *p, struct sql_plan *plan, const char *name,
                                 enum sql_type type)
{
    struct sql_expr *column = sql_column_new(p, name, type);
    sql_info(p, column)->source = plan->defined.count;
    sql_info(p, column)->definer = plan;
    sql_list_add(p->arena, &plan->defined, column);
    sql_list_add(p->arena, &plan->columns, column);
    return column;
}

struct sql_plan *sql_plan_filter(struct sql_program *p, struct sql_plan *input,
                                 struct sql_list conditions)
{
    if (conditions.count == 0) {
        return input;
    }
    struct sql_plan *plan = sql_plan_new(p, SQL_PLAN_FILTER, input, NULL);
    plan->conditions = conditions;
    return plan;
}

static void visit_one(struct sql_expr **e, sql_expr_visitor *visit, void *context)
{
    if (*e != NULL) {
        visit(context, e);
    }
}

static void visit_list(struct sql_list list, sql_expr_visitor *visit, void *context)
{
    for (uint32_t i = 0; i < list.count; i++) {
        struct sql_expr *e = list.items[i];
        visit(context, &e);
        if (e != list.items[i]) {
            list.items[i] = e;
        }
    }
}

static void visit_order(struct sql_list order, sql_expr_visitor *visit, void *context)
{
    for (uint32_t i = 0; i < order.count; i++) {
        visit(context, &((struct sql_sort_key *)order.items[i])->value);
    }
}

void sql_call_visit(struct sql_plan_call *call, sql_expr_visitor *visit, void *context)
{
    visit_list(call->call->args, visit, context);
    visit_one(&call->filter, visit, context);
    visit_order(call->order, visit, context);
    visit_list(call->partition, visit, context);
    for (size_t i = 0; i < 2; i++) {
        visit_one(&call->offsets[i], visit, context);
        visit_one(&call->bounds[i], visit, context);
    }
}

void sql_plan_visit(struct sql_plan *plan, sql_expr_visitor *visit, void *context)
{
    visit_list(plan->values, visit, context);
    visit_list(plan->right_values, visit, context);
    visit_list(plan->conditions, visit, context);
    visit_list(plan->correlation.args, visit, context);
    visit_order(plan->order, visit, context);
    visit_one(&plan->limit, visit, context);
    visit_one(&plan->offset, visit, context);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        sql_call_visit(plan->calls.items[i], visit, context);
    }
    for (uint32_t i = 0; i < plan->scan.pushed.count; i++) {
        visit_one(&((struct sql_pushed *)plan->scan.pushed.items[i])->value, visit, context);
    }
}

unsigned sql_plan_traits(struct sql_plan *plan)
{
    unsigned traits = 0;
    sql_plan_visit(plan, sql_add_traits, &traits);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        traits |= ((const struct sql_plan_call *)plan->calls.items[i])->call->traits;
    }
    return traits;
}
