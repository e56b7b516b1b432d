/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the larger input of each join below an aggregation, and adds a partial aggregation where
 * it has the fewest groups. */
#include "sql/planner/early_groups.h"

#include <math.h>

#include "base/fast_path.h"
#include "sql/functions/sql_state.h"
#include "sql/planner/joins/join_planning.h"

enum { JOINS_MAX = 8, TEXT_KEYS_MIN = 2 };

static const double rows_min = 2048;
static const double rows_per_group_min = 8;
/* The number of distinct texts that exceeds the CPU cache. */
static const double many_texts = 16384;
static const double rows_per_text_min = 1.5;
static const double groups_per_text_max = 4;
/* Joins that drop more than a third of the rows stay below all aggregation. */
static const double surplus_max = 1.5;

/* A place for the partial aggregation. */
struct place {
    struct sql_program *program;
    struct sql_plan *joins[JOINS_MAX]; /* the joins above the place, from the top */
    size_t join_count;
    struct sql_plan **input;
    struct sql_list keys; /* the columns of the input that the joins and the final keys read */
    double groups;
};

/* --- aggregates --- */

static struct sql_state_call state_call_of(const struct sql_expr *call)
{
    return (struct sql_state_call){
        .function = call->function,
        .result = call->type,
        .count = call->args.count,
        .types = {call->args.count > 0 ? sql_expr_at(call->args, 0)->type : SQL_NONE}};
}

/* Whether the aggregate of partial results is the aggregate of their rows. */
static bool combines_itself(const struct sql_expr *call)
{
    return sql_is_call(call, "min") || sql_is_call(call, "max") ||
           (sql_is_call(call, "sum") && call->type == sql_expr_at(call->args, 0)->type);
}

/* The partial aggregation also sees rows that the joins drop, so nothing in it may fail. */
static bool is_safe_on(const struct sql_expr *e, const struct sql_plan *input)
{
    return e == NULL || (sql_reads_only(e, input->columns) && !sql_may_fail(e));
}

static bool can_split(const struct sql_plan_call *call, const struct sql_plan *input)
{
    const struct sql_expr *e = call->call;
    if (call->distinct || call->order.count > 0 || e->args.count > 1 ||
        !sql_is_partial_aggregate(e)) {
        return false;
    }
    struct sql_state_call state = state_call_of(e);
    /* A sum of floats or intervals can overflow. */
    bool is_exact = e->type <= SQL_NUMERIC || sql_is_call(e, "min") || sql_is_call(e, "max");
    return is_exact && sql_state_merging(&state) == SQL_MERGES_ALWAYS &&
           is_safe_on(call->filter, input) &&
           is_safe_on(e->args.count > 0 ? e->args.items[0] : NULL, input);
}

static struct sql_expr *step_of(struct sql_program *p, const struct sql_expr *call,
                                enum sql_state_step step, struct sql_list args)
{
    if (combines_itself(call)) {
        return sql_expr_with(p, call, args);
    }
    struct sql_state_call state = state_call_of(call);
    const struct sql_function *f = sql_state_function(p->arena, &state, step);
    return sql_call_new(p, f, f->result, args);
}

/* Adds the first step of a call to 'partial', and makes the call the second step. */
static void split_call(struct sql_program *p, struct sql_plan *partial, struct sql_plan_call *call)
{
    struct sql_plan_call *first = sql_new(p->arena, 1, sizeof *first);
    first->call = step_of(p, call->call, SQL_STATE_PARTIAL, call->call->args);
    first->filter = call->filter;
    struct sql_expr *result = sql_column_new(p, call->call->function->name, first->call->type);
    first->results = sql_list_of(p, result, NULL);
    sql_list_add(p->arena, &partial->calls, first);
    sql_list_add(p->arena, &partial->columns, result);
    call->call = step_of(p, call->call, SQL_STATE_FINAL, sql_list_of(p, result, NULL));
    call->filter = NULL;
}

/* --- the choice --- */

/* Moves the place into the larger input of the join at it. Returns false if that is impossible. */
static bool descend(struct place *at, const struct sql_plan *aggregation)
{
    struct sql_program *p = at->program;
    struct sql_plan *join = *at->input;
    if (join->kind != SQL_PLAN_JOIN || !join->is_ordered || join->merge.is_used ||
        join->values.count == 0 || join->conditions.count > 0 || join->test != SQL_TEST_NONE ||
        at->join_count == JOINS_MAX) {
        return false;
    }
    bool is_left = sql_estimate_rows(p, join->left) >= sql_estimate_rows(p, join->right);
    at->joins[at->join_count++] = join;
    at->input = is_left ? &join->left : &join->right;
    bool can = join->join == SQL_JOIN_INNER || (join->join == SQL_JOIN_LEFT && is_left);
    for (uint32_t i = 0; can && i < aggregation->calls.count; i++) {
        can = can_split(aggregation->calls.items[i], *at->input);
    }
    return can;
}

static void add_keys(void *place, struct sql_expr **e)
{
    struct place *at = place;
    struct sql_list columns = (*at->input)->columns;
    size_t index = (*e)->kind == SQL_EXPR_COLUMN ? sql_expr_find(columns, *e) : SIZE_MAX;
    if (index != SIZE_MAX && sql_expr_find(at->keys, *e) == SIZE_MAX) {
        sql_list_add(at->program->arena, &at->keys, columns.items[index]);
    }
    for (uint32_t i = 0; i < (*e)->args.count; i++) {
        struct sql_expr *arg = (*e)->args.items[i];
        add_keys(at, &arg);
    }
}

/* Adds the conditions in a tree of joins that read nothing but 'columns'. */
static void collect_conditions(struct sql_program *p, const struct sql_plan *plan,
                               struct sql_list columns, struct sql_list *found)
{
    struct sql_list conditions = {0};
    if (plan->kind == SQL_PLAN_JOIN) {
        collect_conditions(p, plan->left, columns, found);
        collect_conditions(p, plan->right, columns, found);
    } else if (plan->kind == SQL_PLAN_FILTER) {
        collect_conditions(p, plan->left, columns, found);
        sql_list_extend(p->arena, &conditions, plan->conditions);
    }
    for (uint32_t i = 0; i < plan->scan.pushed.count; i++) {
        sql_list_add(p->arena, &conditions,
                     ((struct sql_pushed *)plan->scan.pushed.items[i])->condition);
    }
    for (uint32_t i = 0; i < conditions.count; i++) {
        struct sql_expr *e = conditions.items[i];
        if (sql_reads_any(e, columns) && sql_reads_only(e, columns) &&
            sql_expr_find(*found, e) == SIZE_MAX) {
            sql_list_add(p->arena, found, e);
        }
    }
}

/* Estimates the values of a key that pass the conditions on it, such as two years of a calendar. */
static double count_values(const struct place *at, struct sql_expr *key)
{
    struct sql_program *p = at->program;
    struct sql_list conditions = {0};
    collect_conditions(p, *at->input, sql_list_of(p, key, NULL), &conditions);
    double rows = (*at->input)->rows;
    return fmax(1, sql_distinct_values(p, key, rows) * sql_selectivity(p, conditions, rows));
}

/* 'texts' is the most values that a joined text key has. If those are many, each row would miss the
 * cache for each key, so even small groups pay. */
static bool pays(double rows, double groups, double texts)
{
    return groups * rows_per_group_min <= rows ||
           (texts >= many_texts && rows >= texts * rows_per_text_min &&
            groups <= texts * groups_per_text_max);
}

/* Sets the keys of the place. Returns its estimated groups, or infinity if it is not suitable. */
static double estimate_groups(struct place *at, const struct sql_plan *aggregation)
{
    size_t text_count = 0;
    double texts = 0;
    at->keys = (struct sql_list){0};
    for (uint32_t i = 0; i < aggregation->values.count; i++) {
        struct sql_expr *key = aggregation->values.items[i];
        add_keys(at, &key);
        bool is_joined = !sql_reads_only(key, (*at->input)->columns);
        if (is_joined && sql_type_storage(key->type) == SQL_AS_TEXT) {
            text_count++;
            texts = fmax(texts, sql_distinct_values(at->program, key, 1));
        }
    }
    for (size_t i = 0; i < at->join_count; i++) {
        sql_plan_visit(at->joins[i], add_keys, at);
    }
    double rows = (*at->input)->rows;
    if (text_count < TEXT_KEYS_MIN || at->keys.count == 0 ||
        rows > surplus_max * aggregation->left->rows) {
        return HUGE_VAL;
    }
    double groups = 1;
    for (uint32_t i = 0; i < at->keys.count; i++) {
        struct sql_expr *key = at->keys.items[i];
        /* Equal values of other types can differ, as 1.0 and 1.00 do. */
        bool is_plain = sql_type_storage(key->type) == SQL_AS_INTEGER || key->type == SQL_TEXT ||
                        key->type == SQL_VARCHAR || key->type == SQL_UUID;
        groups *= is_plain ? count_values(at, key) : HUGE_VAL;
    }
    return pays(rows, groups, texts) ? fmin(groups, rows) : HUGE_VAL;
}

/* --- the new plan --- */

/* Makes an expression read the keys of the partial aggregation, which is now at the place. */
static void rename_keys(void *place, struct sql_expr **e)
{
    const struct place *at = place;
    if (!sql_reads_any(*e, at->keys)) {
        return;
    }
    if ((*e)->kind == SQL_EXPR_COLUMN) {
        size_t index = sql_expr_find(at->keys, *e);
        *e = sql_retype(at->program, sql_expr_at((*at->input)->defined, index), (*e)->type);
        return;
    }
    struct sql_list args = {0};
    for (uint32_t i = 0; i < (*e)->args.count; i++) {
        struct sql_expr *arg = (*e)->args.items[i];
        rename_keys(place, &arg);
        sql_list_add(at->program->arena, &args, arg);
    }
    *e = sql_expr_with(at->program, *e, args);
}

/* The partial results are narrow. If the join stores them, it need not copy the texts of its other
 * input, and reads those in the order in which they lie in memory. */
static void prefer_as_build_side(struct sql_plan *join, const struct sql_plan *partial)
{
    bool is_left = join->left == partial;
    double other = (is_left ? join->right : join->left)->rows;
    if (other >= many_texts && partial->rows <= other * groups_per_text_max) {
        join->build = is_left ? SQL_KEYS_OF_LEFT : SQL_KEYS_OF_RIGHT;
    }
}

static void split(struct place *at, struct sql_plan *aggregation)
{
    struct sql_program *p = at->program;
    struct sql_plan *partial = sql_plan_new(p, SQL_PLAN_AGGREGATE, *at->input, NULL);
    *at->input = partial;
    partial->values = at->keys;
    partial->rows = at->groups;
    for (uint32_t i = 0; i < at->keys.count; i++) {
        const struct sql_expr *key = at->keys.items[i];
        sql_plan_define(p, partial, sql_info(p, key)->name, key->type)->modifier = key->modifier;
    }
    for (uint32_t i = 0; i < aggregation->calls.count; i++) {
        split_call(p, partial, aggregation->calls.items[i]);
    }
    for (size_t i = at->join_count; i-- > 0;) {
        struct sql_plan *join = at->joins[i];
        sql_plan_visit(join, rename_keys, at);
        sql_renew_columns(p, join);
        join->rows = fmax(1, join->rows * at->groups / partial->left->rows);
    }
    prefer_as_build_side(at->joins[at->join_count - 1], partial);
    sql_plan_visit(aggregation, rename_keys, at);
    aggregation->buckets = (struct sql_list){0};
}

void sql_group_early(struct sql_program *p, struct sql_plan *aggregation)
{
    if (p->arena->context->settings->rewrites_off || p->is_volatile || p->has_history ||
        aggregation->values.count < TEXT_KEYS_MIN || aggregation->left->rows < rows_min) {
        return;
    }
    struct place at = {.program = p, .input = &aggregation->left, .groups = HUGE_VAL};
    struct place best = at;
    while (descend(&at, aggregation)) {
        at.groups = estimate_groups(&at, aggregation);
        if (isfinite(at.groups) && at.groups <= best.groups) {
            best = at;
        }
    }
    if (best.join_count > 0 && fast_path_take(FAST_PATH_EARLY_GROUPS)) {
        split(&best, aggregation);
    }
}
