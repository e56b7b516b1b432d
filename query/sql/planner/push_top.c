/* SPDX-License-Identifier: Apache-2.0 */
/* Recognizes plans that keep only the first rows of each group, and adds a top-N step
 * (SQL_PLAN_TOP) that drops most other rows before they are sorted and numbered. The rest of the
 * plan is unchanged. */
#include "base/fast_path.h"
#include "sql/planner/push_down.h"

/* Whether the top-N step can rank values of this type. */
static bool has_order_code(enum sql_type type)
{
    return sql_type_storage(type) <= SQL_AS_NUMERIC && sql_orders_as_bytes(type);
}

/* Inserts a top-N step below 'plan', and below the sort of its input if that sort has not been
 * removed. */
static void add_top(struct sql_program *p, struct sql_plan *plan, struct sql_list keys,
                    struct sql_list order, struct sql_expr *limit)
{
    struct sql_plan *above = plan->left->kind == SQL_PLAN_SORT ? plan->left : plan;
    const struct sql_plan *scan = sql_scan_below(above->left);
    if (order.count == 0 || (scan != NULL && scan->scan.newest) ||
        !has_order_code(((struct sql_sort_key *)order.items[0])->value->type)) {
        return;
    }
    struct sql_plan step = {.values = keys, .order = order};
    if ((sql_plan_traits(&step) & (SQL_HAS_VOLATILE | SQL_HAS_SUBQUERY)) == 0 &&
        fast_path_take(FAST_PATH_TOP_ROWS)) {
        above->left = sql_plan_new(p, SQL_PLAN_TOP, above->left, NULL);
        above->left->values = keys;
        above->left->order = order;
        above->left->limit = limit;
    }
}

static bool is_rank(const struct sql_plan_call *call)
{
    return sql_is_call(call->call, "row_number") || sql_is_call(call->call, "rank");
}

/* For a condition such as n <= 3 on a rank computed by 'window', returns the bound. Otherwise
 * returns NULL. */
static struct sql_expr *bound_of(const struct sql_plan *window, const struct sql_expr *e)
{
    if (e->kind != SQL_EXPR_COMPARE || (e->comparison & SQL_GREATER) != 0 ||
        (sql_expr_at(e->args, 1)->traits & (SQL_VARIES_BY_ROW | SQL_HAS_SUBQUERY)) != 0) {
        return NULL;
    }
    for (uint32_t i = 0; i < window->calls.count; i++) {
        const struct sql_plan_call *call = window->calls.items[i];
        if (is_rank(call) && sql_expr_equal(e->args.items[0], call->results.items[0])) {
            return sql_expr_at(e->args, 1)->type == SQL_INT8 ? e->args.items[1] : NULL;
        }
    }
    return NULL;
}

static void thin_window(struct sql_program *p, struct sql_plan *window, struct sql_list conditions)
{
    /* Only ranking functions allow dropping rows. Other window functions may read later rows. */
    for (uint32_t i = 0; i < window->calls.count; i++) {
        const struct sql_plan_call *call = window->calls.items[i];
        if (!is_rank(call) && !sql_is_call(call->call, "dense_rank")) {
            return;
        }
    }
    struct sql_expr *bound = NULL;
    for (uint32_t i = 0; i < conditions.count && bound == NULL; i++) {
        bound = bound_of(window, conditions.items[i]);
    }
    const struct sql_plan_call *call = window->calls.items[0];
    if (bound != NULL) {
        add_top(p, window, call->partition, call->order, bound);
    }
}

/* Adds a top-1 step for DISTINCT ON, which keeps the first row of each group. The group's keys lead
 * the sort order, and the other sort keys rank the rows. */
static void thin_distinct(struct sql_program *p, struct sql_plan *distinct)
{
    struct sql_list order = {0};
    for (uint32_t i = 0; i < distinct->left->order.count; i++) {
        struct sql_sort_key *key = distinct->left->order.items[i];
        if (sql_expr_find(distinct->values, key->value) == SIZE_MAX) {
            sql_list_add(p->arena, &order, key);
        }
    }
    add_top(p, distinct, distinct->values, order,
            sql_constant(p, SQL_INT8, (struct sql_datum){.value = sql_integer(1)}));
}

void sql_push_top(struct sql_program *p, struct sql_plan *plan)
{
    if (plan->kind == SQL_PLAN_FILTER && plan->left->kind == SQL_PLAN_WINDOW) {
        thin_window(p, plan->left, plan->conditions);
    } else if (plan->kind == SQL_PLAN_DISTINCT && plan->left->kind == SQL_PLAN_SORT &&
               plan->left->limit == NULL) {
        thin_distinct(p, plan);
    }
}
