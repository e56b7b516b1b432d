/* SPDX-License-Identifier: Apache-2.0 */
/* Walks an optimized plan and verifies its structure, column references and types before it
 * runs. */
#include "sql/planner/sql_plan_check.h"

#include "sql/core/sql_check.h"

/* Each set of columns that an expression may read has a number. A column is in one set at a time.
 * NO_COLUMNS is the empty set. */
enum { NO_COLUMNS = INT32_MAX };

struct column_state {
    uint32_t set;
    enum sql_type type;
};

struct checker {
    struct sql_context *context;
    const struct sql_program *program;
    const enum sql_type *parameters;
    size_t parameter_count;
    struct column_state *columns; /* by column id */
    uint32_t set_count;
    enum sql_type *slots; /* by outer slot; SQL_NONE outside its correlation */
    bool *stored;         /* for each WITH query: whether its WITH node encloses the current node */
    bool *repeating; /* for each WITH query: whether the current node is in its recursive term */
    /* By plan id: this subquery root was already checked; expressions may share a subquery. */
    bool *checked;
};

static bool check_plan(struct checker *k, const struct sql_plan *plan);
static bool check_expression(struct checker *k, const struct sql_expr *e, uint32_t set);

bool sql_same_storage(enum sql_type given, enum sql_type wanted)
{
    if (given == wanted) {
        return true;
    }
    if (given >= SQL_ARRAY && wanted >= SQL_ARRAY) {
        return sql_type_storage(sql_type_element(given)) ==
               sql_type_storage(sql_type_element(wanted));
    }
    return sql_type_storage(given) == sql_type_storage(wanted);
}

static bool fits(const struct sql_expr *e, enum sql_type wanted)
{
    return (e->kind == SQL_EXPR_CONSTANT && e->constant.null) || sql_same_storage(e->type, wanted);
}

static enum sql_type type_at(struct sql_list list, size_t index)
{
    return sql_expr_at(list, index)->type;
}

static bool add_column(struct checker *k, const struct sql_expr *column, uint32_t set)
{
    if (column == NULL) {
        return true;
    }
    if (!SQL_CHECK(k->context, column->kind == SQL_EXPR_COLUMN) ||
        !SQL_CHECK(k->context, column->id < k->program->infos.count)) {
        return false;
    }
    k->columns[column->id] = (struct column_state){set, column->type};
    return true;
}

static bool add_columns(struct checker *k, struct sql_list columns, uint32_t set)
{
    bool ok = true;
    for (uint32_t i = 0; ok && i < columns.count; i++) {
        ok = add_column(k, columns.items[i], set);
    }
    return ok;
}

static uint32_t new_set(struct checker *k, struct sql_list columns)
{
    (void)add_columns(k, columns, ++k->set_count);
    return k->set_count;
}

/* --- expressions --- */

static bool check_list(struct checker *k, struct sql_list list, uint32_t set)
{
    bool ok = true;
    for (uint32_t i = 0; ok && i < list.count; i++) {
        ok = check_expression(k, list.items[i], set);
    }
    return ok;
}

/* 'e' may be NULL. */
static bool check_typed(struct checker *k, const struct sql_expr *e, enum sql_type type,
                        uint32_t set)
{
    return e == NULL || (check_expression(k, e, set) && SQL_CHECK(k->context, fits(e, type)));
}

static bool all_fit(struct checker *k, struct sql_list list, enum sql_type type)
{
    bool ok = true;
    for (uint32_t i = 0; ok && i < list.count; i++) {
        ok = SQL_CHECK(k->context, fits(list.items[i], type));
    }
    return ok;
}

/* Whether values[i] can fill columns[i]. */
static bool all_fill(struct checker *k, struct sql_list values, struct sql_list columns)
{
    bool ok = SQL_CHECK(k->context, values.count == columns.count);
    for (uint32_t i = 0; ok && i < values.count; i++) {
        ok = SQL_CHECK(k->context, fits(values.items[i], type_at(columns, i)));
    }
    return ok;
}

static bool check_signature(struct checker *k, const struct sql_expr *call)
{
    const struct sql_function *f = call->function;
    size_t arity = sql_function_arity(f);
    bool variadic = (f->flags & SQL_VARIADIC) != 0;
    if (f->result == SQL_NONE) {
        return true; /* a function that combines partial aggregates has no signature */
    }
    bool ok = SQL_CHECK(k->context,
                        variadic ? call->args.count + 1 >= arity : call->args.count == arity) &&
              SQL_CHECK(k->context, f->kernel == NULL || call->args.count <= SQL_SIGNATURE_SIZE);
    for (uint32_t i = 0; ok && i < call->args.count; i++) {
        enum sql_type declared = f->args[i < arity ? i : arity - 1];
        if (declared != SQL_ANY && declared != SQL_ANYELEMENT) {
            ok = SQL_CHECK(k->context, fits(call->args.items[i],
                                            declared == SQL_ANYARRAY ? SQL_RECORD : declared));
        }
    }
    return ok;
}

static bool is_scalar(const struct sql_function *f)
{
    return (f->call != NULL || f->kernel != NULL) &&
           (f->flags & (SQL_RETURNS_SET | SQL_WINDOW_ONLY)) == 0;
}

static bool check_case(struct checker *k, const struct sql_expr *e)
{
    struct sql_list args = e->args;
    bool has_operand = args.count % 2 == 0;
    bool ok = SQL_CHECK(k->context, args.count > 0) &&
              SQL_CHECK(k->context, fits(args.items[args.count - 1], e->type));
    for (uint32_t i = has_operand ? 1 : 0; ok && i + 1 < args.count; i += 2) {
        ok =
            SQL_CHECK(k->context, fits(args.items[i], has_operand ? type_at(args, 0) : SQL_BOOL)) &&
            SQL_CHECK(k->context, fits(args.items[i + 1], e->type));
    }
    return ok;
}

static bool check_quantified(struct checker *k, const struct sql_expr *e)
{
    if (!SQL_CHECK(k->context, e->args.count == 2)) {
        return false;
    }
    enum sql_type item = sql_type_element(type_at(e->args, 1));
    return SQL_CHECK(k->context, item != SQL_NONE) &&
           SQL_CHECK(k->context,
                     e->function != NULL ? is_scalar(e->function) : fits(e->args.items[0], item));
}

static bool check_correlated(struct checker *k, const struct sql_plan *plan, struct sql_list slots)
{
    for (uint32_t i = 0; i < slots.count; i++) {
        k->slots[sql_expr_at(slots, i)->id] = type_at(slots, i);
    }
    bool ok = check_plan(k, plan);
    for (uint32_t i = 0; i < slots.count; i++) {
        k->slots[sql_expr_at(slots, i)->id] = SQL_NONE;
    }
    return ok;
}

static bool check_subquery(struct checker *k, const struct sql_expr *e)
{
    const struct sql_subquery *q = e->subquery;
    if (!all_fill(k, e->args, q->correlation.slots) || !SQL_CHECK(k->context, q->plan != NULL)) {
        return false;
    }
    if (k->checked[q->plan->id]) {
        return true;
    }
    k->checked[q->plan->id] = true;
    if (!check_correlated(k, q->plan, q->correlation.slots)) {
        return false;
    }
    enum sql_type type = q->kind == SQL_SUBQUERY_ARRAY ? sql_type_element(e->type) : e->type;
    return q->kind == SQL_SUBQUERY_EXISTS ||
           (SQL_CHECK(k->context, q->column != NULL) &&
            check_typed(k, q->column, type, new_set(k, q->plan->columns)));
}

static bool check_expression(struct checker *k, const struct sql_expr *e, uint32_t set)
{
    struct sql_context *c = k->context;
    if (!check_list(k, e->args, set)) {
        return false;
    }
    switch (e->kind) {
    case SQL_EXPR_CONSTANT:
        return true;
    case SQL_EXPR_PARAMETER:
        return SQL_CHECK(c, e->id < k->parameter_count) &&
               SQL_CHECK(c, e->type == SQL_UNKNOWN || fits(e, k->parameters[e->id]));
    case SQL_EXPR_COLUMN:
        return SQL_CHECK(c, e->id < k->program->infos.count) &&
               SQL_CHECK(c, k->columns[e->id].set == set) &&
               SQL_CHECK(c, fits(e, k->columns[e->id].type));
    case SQL_EXPR_OUTER:
        return SQL_CHECK(c, e->id < k->program->slot_count) &&
               SQL_CHECK(c, k->slots[e->id] != SQL_NONE) && SQL_CHECK(c, fits(e, k->slots[e->id]));
    case SQL_EXPR_CALL:
        return SQL_CHECK(c, is_scalar(e->function)) && check_signature(k, e);
    case SQL_EXPR_COMPARE:
        return SQL_CHECK(c, e->args.count == 2) && all_fit(k, e->args, type_at(e->args, 0));
    case SQL_EXPR_ANY:
    case SQL_EXPR_ALL:
        return check_quantified(k, e);
    case SQL_EXPR_AND:
    case SQL_EXPR_OR:
        return all_fit(k, e->args, SQL_BOOL);
    case SQL_EXPR_NOT:
        return SQL_CHECK(c, e->args.count == 1) && all_fit(k, e->args, SQL_BOOL);
    case SQL_EXPR_IS_NULL:
        return SQL_CHECK(c, e->args.count == 1);
    case SQL_EXPR_CASE:
        return check_case(k, e);
    case SQL_EXPR_COALESCE:
        return all_fit(k, e->args, e->type);
    case SQL_EXPR_SUBQUERY:
        return check_subquery(k, e);
    }
    return SQL_CHECK(c, e->kind <= SQL_EXPR_SUBQUERY);
}

static bool check_order(struct checker *k, struct sql_list order, uint32_t set)
{
    bool ok = true;
    for (uint32_t i = 0; ok && i < order.count; i++) {
        ok = check_expression(k, ((const struct sql_sort_key *)order.items[i])->value, set);
    }
    return ok;
}

/* --- plan nodes --- */

static bool runs_in(const struct sql_function *f, enum sql_plan_kind kind)
{
    if (kind == SQL_PLAN_EXPAND) {
        return (f->flags & SQL_RETURNS_SET) != 0 && f->call != NULL;
    }
    return (kind == SQL_PLAN_AGGREGATE && f->aggregate != NULL) ||
           (kind == SQL_PLAN_WINDOW && (f->aggregate != NULL || (f->flags & SQL_WINDOW_ONLY) != 0));
}

static bool check_call(struct checker *k, const struct sql_plan *plan,
                       const struct sql_plan_call *call, uint32_t set)
{
    struct sql_context *c = k->context;
    bool ok = SQL_CHECK(c, call->call->kind == SQL_EXPR_CALL) &&
              SQL_CHECK(c, runs_in(call->call->function, plan->kind)) &&
              SQL_CHECK(c, call->results.count == 1) &&
              SQL_CHECK(c, fits(call->call, type_at(call->results, 0))) &&
              check_list(k, call->call->args, set) && check_signature(k, call->call) &&
              check_typed(k, call->filter, SQL_BOOL, set) && check_order(k, call->order, set) &&
              check_list(k, call->partition, set);
    for (size_t edge = 0; ok && edge < 2; edge++) {
        ok =
            (call->offsets[edge] == NULL || check_expression(k, call->offsets[edge], NO_COLUMNS)) &&
            (call->bounds[edge] == NULL || check_expression(k, call->bounds[edge], set));
    }
    return ok;
}

static size_t count_inputs(enum sql_plan_kind kind)
{
    if (kind >= SQL_PLAN_JOIN && kind <= SQL_PLAN_RECURSIVE) {
        return 2;
    }
    return kind <= SQL_PLAN_VALUES || kind == SQL_PLAN_WORKING || kind == SQL_PLAN_SHARED ? 0 : 1;
}

static bool check_with(struct checker *k, const struct sql_plan *plan)
{
    const struct sql_shared *shared = plan->shared;
    if (!check_plan(k, shared->plan) ||
        !check_list(k, shared->columns, new_set(k, shared->plan->columns))) {
        return false;
    }
    k->stored[shared->index] = true;
    bool ok = check_plan(k, plan->left);
    k->stored[shared->index] = false;
    return ok;
}

static bool check_inputs(struct checker *k, const struct sql_plan *plan)
{
    size_t count = count_inputs(plan->kind);
    if (!SQL_CHECK(k->context, (plan->left != NULL) == (count >= 1)) ||
        !SQL_CHECK(k->context, (plan->right != NULL) == (count == 2))) {
        return false;
    }
    if (plan->kind == SQL_PLAN_WITH) {
        return check_with(k, plan);
    }
    bool ok = plan->left == NULL || check_plan(k, plan->left);
    bool is_batched = plan->kind == SQL_PLAN_JOIN && plan->shared != NULL;
    if (ok && (plan->kind == SQL_PLAN_RECURSIVE || is_batched)) {
        k->repeating[plan->shared->index] = true;
        ok = check_plan(k, plan->right);
        k->repeating[plan->shared->index] = false;
        return ok;
    }
    return ok && (plan->right == NULL || check_correlated(k, plan->right, plan->correlation.slots));
}

static bool check_values(struct checker *k, const struct sql_plan *plan)
{
    size_t width = plan->defined.count;
    bool ok = SQL_CHECK(k->context, plan->values.count == plan->row_count * width);
    for (uint32_t i = 0; ok && width > 0 && i < plan->values.count; i++) {
        ok = check_typed(k, plan->values.items[i], type_at(plan->defined, i % width), NO_COLUMNS);
    }
    return ok;
}

static bool check_scan(struct checker *k, const struct sql_plan *plan, uint32_t set)
{
    bool ok = SQL_CHECK(k->context, plan->scan.table != NULL) && add_columns(k, plan->defined, set);
    for (uint32_t i = 0; ok && i < plan->scan.pushed.count; i++) {
        const struct sql_pushed *pushed = plan->scan.pushed.items[i];
        ok = pushed->value == NULL || check_expression(k, pushed->value, NO_COLUMNS);
    }
    for (uint32_t i = 0; ok && i < plan->scan.aggregates.count; i++) {
        const struct sql_pushed_aggregate *a = plan->scan.aggregates.items[i];
        ok = add_column(k, a->count, set) && add_column(k, a->value, set) &&
             add_column(k, a->carry, set) && add_column(k, a->time, set);
    }
    return ok;
}

/* Runs the checks specific to the node's kind. 'set' identifies the columns of the left input. */
static bool check_kind(struct checker *k, const struct sql_plan *plan, uint32_t set)
{
    struct sql_context *c = k->context;
    switch (plan->kind) {
    case SQL_PLAN_SCAN:
        return check_scan(k, plan, set);
    case SQL_PLAN_VIRTUAL:
        return SQL_CHECK(c, plan->virtual != NULL);
    case SQL_PLAN_SUPPLIED:
        return true;
    case SQL_PLAN_VALUES:
        return check_values(k, plan);
    case SQL_PLAN_PROJECT:
    case SQL_PLAN_AGGREGATE:
        return check_list(k, plan->values, set) && all_fill(k, plan->values, plan->defined);
    case SQL_PLAN_DISTINCT:
    case SQL_PLAN_TOP:
        return check_list(k, plan->values, set);
    case SQL_PLAN_JOIN:
        return SQL_CHECK(c, !plan->merge.is_used ||
                                (plan->values.count > 0 && plan->join != SQL_JOIN_RIGHT)) &&
               check_list(k, plan->values, set) && check_list(k, plan->correlation.args, set) &&
               all_fill(k, plan->correlation.args, plan->correlation.slots) &&
               (plan->shared != NULL || all_fill(k, plan->values, plan->right_values)) &&
               check_list(k, plan->right_values, new_set(k, plan->right->columns)) &&
               add_columns(k, plan->right->columns, set);
    case SQL_PLAN_APPEND:
    case SQL_PLAN_INTERSECT:
    case SQL_PLAN_EXCEPT:
    case SQL_PLAN_RECURSIVE:
        return check_list(k, plan->values, set) && all_fill(k, plan->values, plan->defined) &&
               check_list(k, plan->right_values, new_set(k, plan->right->columns)) &&
               all_fill(k, plan->right_values, plan->defined);
    case SQL_PLAN_WORKING:
        return SQL_CHECK(c, k->repeating[plan->shared->index]) &&
               all_fill(k, plan->shared->columns, plan->defined);
    case SQL_PLAN_SHARED:
        return SQL_CHECK(c, k->stored[plan->shared->index]) &&
               all_fill(k, plan->shared->columns, plan->defined);
    case SQL_PLAN_WINDOW:
    case SQL_PLAN_EXPAND:
        return SQL_CHECK(c, plan->calls.count > 0);
    case SQL_PLAN_GAP_FILL:
        return SQL_CHECK(c, plan->order.count > 0) && SQL_CHECK(c, plan->values.count == 3) &&
               SQL_CHECK(c, sql_expr_at(plan->values, 0)->kind == SQL_EXPR_CALL) &&
               check_list(k, plan->values, NO_COLUMNS) && all_fit(k, plan->values, SQL_INT8);
    case SQL_PLAN_FILTER:
    case SQL_PLAN_SORT:
    case SQL_PLAN_LIMIT:
    case SQL_PLAN_WITH:
    case SQL_PLAN_KIND_END:
        break;
    }
    return true;
}

static bool check_outputs(struct checker *k, const struct sql_plan *plan, uint32_t inputs)
{
    bool passes = plan->kind != SQL_PLAN_PROJECT && plan->kind != SQL_PLAN_AGGREGATE &&
                  (plan->right == NULL || plan->kind == SQL_PLAN_JOIN);
    uint32_t set = passes ? inputs : ++k->set_count;
    bool ok = add_columns(k, plan->defined, set) && add_column(k, plan->counter, set);
    for (uint32_t i = 0; ok && i < plan->calls.count; i++) {
        ok = add_columns(k, ((const struct sql_plan_call *)plan->calls.items[i])->results, set);
    }
    return ok && check_list(k, plan->columns, set);
}

static bool check_plan(struct checker *k, const struct sql_plan *plan)
{
    if (!SQL_CHECK(k->context, plan->kind < SQL_PLAN_KIND_END) || !check_inputs(k, plan)) {
        return false;
    }
    uint32_t set = new_set(k, plan->left != NULL ? plan->left->columns : (struct sql_list){0});
    bool ok = check_kind(k, plan, set) && check_list(k, plan->conditions, set) &&
              all_fit(k, plan->conditions, SQL_BOOL) && check_order(k, plan->order, set) &&
              check_typed(k, plan->limit, SQL_INT8, NO_COLUMNS) &&
              check_typed(k, plan->offset, SQL_INT8, NO_COLUMNS);
    for (uint32_t i = 0; ok && i < plan->calls.count; i++) {
        ok = check_call(k, plan, plan->calls.items[i], set);
    }
    return ok && check_outputs(k, plan, set);
}

void sql_plan_check(struct sql_program *p, const enum sql_type *parameters, size_t parameter_count)
{
    struct sql_arena *a = p->arena;
    if (sql_failed(a->context)) {
        return;
    }
    struct checker k = {.context = a->context,
                        .program = p,
                        .parameters = parameters,
                        .parameter_count = parameter_count,
                        .columns = sql_new(a, p->infos.count, sizeof *k.columns),
                        .slots = sql_new(a, p->slot_count, sizeof *k.slots),
                        .stored = sql_new(a, p->shared_count, sizeof *k.stored),
                        .repeating = sql_new(a, p->shared_count, sizeof *k.repeating),
                        .checked = sql_new(a, p->plan_count, sizeof *k.checked)};
    if (!sql_failed(a->context) && check_plan(&k, p->root)) {
        (void)check_list(&k, p->outputs, new_set(&k, p->root->columns));
    }
}
