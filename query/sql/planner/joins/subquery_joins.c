/* SPDX-License-Identifier: Apache-2.0 */
/* Turns one subquery into a join.
 *
 *   EXISTS, IN, ANY as a condition    a semi join; NOT EXISTS, NOT IN and ALL: an anti join
 *   EXISTS in an expression           a mark join
 *   an aggregate                      a left join with its groups by the correlated keys
 *   ... LIMIT 1                       a left join with the first row of each key
 *   any other value                   the same with groups, whose size is checked when it is read
 *   a value from a range of rows      a batched join (batched_subqueries.h)
 *
 * The plan then runs once for all keys, also for those that no outer row has. So nothing in it may
 * fail or be volatile. A subquery stays if an index makes it cheaper for the expected outer rows. */
#include <math.h>

#include "base/fast_path.h"
#include "sql/planner/joins/batched_subqueries.h"
#include "tsdb/catalog/series.h"

/* Opening a plan and looking up one key costs about as much as scanning this many rows. */
static const double lookup_cost = 200;
/* The number of keys for which the executor caches subquery results. */
static const double cached_keys_max = 1000;
/* An IN subquery with at most this many rows is evaluated as a list, not joined. */
static const double listed_rows_max = 64;

/* A subquery without the steps at its top that a join does not need. */
struct core {
    struct sql_outer_input *outer;
    const struct sql_expr *subquery;
    struct sql_plan *plan;
    struct sql_expr *value; /* the subquery's result, over the columns of 'plan'; NULL for EXISTS */
    struct sql_lifted lifted;
};

/* --- the core --- */

static bool is_constant_limit(const struct sql_plan *plan, int64_t low, int64_t high)
{
    int64_t count = 0;
    return plan->kind == SQL_PLAN_LIMIT && plan->offset == NULL && plan->order.count == 0 &&
           sql_constant_limit(plan, &count) && count >= low && count <= high;
}

static bool peel_projections(struct sql_program *p, struct core *c)
{
    for (; c->plan->kind == SQL_PLAN_PROJECT; c->plan = c->plan->left) {
        if (c->value != NULL) {
            struct sql_expr *below = sql_substitute(p, c->value, c->plan->defined, c->plan->values);
            if (below == NULL) {
                return false;
            }
            c->value = below;
        }
    }
    return true;
}

/* Strips the top nodes that do not affect the set of result values, such as a sort or DISTINCT. */
static void peel_to_set(struct sql_program *p, struct core *c)
{
    while (peel_projections(p, c)) {
        const struct sql_plan *plan = c->plan;
        bool is_exists = c->value == NULL;
        bool is_idle =
            plan->kind == SQL_PLAN_SORT || (is_exists && is_constant_limit(plan, 1, INT64_MAX)) ||
            (plan->kind == SQL_PLAN_DISTINCT &&
             (is_exists ||
              (sql_stored_column_of(c->value) != NULL && sql_reads_only(c->value, plan->values))));
        if (!is_idle) {
            return;
        }
        c->plan = plan->left;
    }
}

static bool begin(struct sql_program *p, struct core *c, struct sql_outer_input *outer,
                  const struct sql_expr *e)
{
    if (e->kind != SQL_EXPR_SUBQUERY || e->subquery->uses != 1) {
        return false;
    }
    *c = (struct core){
        .outer = outer, .subquery = e, .plan = e->subquery->plan, .value = e->subquery->column};
    for (uint32_t i = 0; i < e->args.count; i++) {
        const struct sql_expr *arg = e->args.items[i];
        if ((arg->traits & SQL_HAS_SUBQUERY) != 0 || sql_may_fail(arg)) {
            return false;
        }
    }
    return !sql_is_unstable(p, e) && fast_path_take(FAST_PATH_SUBQUERY_JOINS);
}

/* --- whether a join is cheaper --- */

static bool join_is_cheaper(struct sql_program *p, const struct core *c)
{
    double inner_rows = sql_indexed_rows(p, c->lifted.inner_keys);
    if (inner_rows <= lookup_cost) {
        return true;
    }
    double runs = fmin(sql_estimate_rows(p, c->outer->estimated), c->outer->rows_wanted);
    double keys = 1;
    for (uint32_t i = 0; i < c->subquery->args.count && keys <= cached_keys_max; i++) {
        keys *= sql_distinct_values(p, c->subquery->args.items[i], runs);
    }
    return (keys <= cached_keys_max ? fmin(keys, runs) : runs) * lookup_cost >= inner_rows;
}

/* Whether a list of tag values may exceed the memory, as ended series can. A join can spill. Scans of
 * views and of history need their conditions on tags, so they keep the list. */
static bool may_list_too_many(struct sql_program *p, const struct core *c,
                              const struct sql_scan *scan)
{
    enum { LISTED_TAGS_MAX = 65536 };
    return series_set_ended(scan->table->series) != NULL && scan->rollup.view == NULL &&
           !scan->history.has_levels && sql_estimate_rows(p, c->plan) > (double)LISTED_TAGS_MAX;
}

static bool range_join_is_cheaper(struct sql_program *p, const struct core *c)
{
    struct sql_lookup lookup = {.plan = c->plan,
                                .keys = c->lifted.inner_keys,
                                .range =
                                    sql_find_range(p, c->lifted.others, c->outer->plan->columns)};
    return lookup.range != NULL && sql_join_beats_lookups(p, c->outer, lookup);
}

/* Whether an IN subquery is better evaluated as a list than joined. A list can select series,
 * preserves scan order, and is cheap if short. */
static bool list_is_better(struct sql_program *p, const struct core *c, const struct sql_expr *left)
{
    const struct sql_expr *column = NULL;
    const struct sql_plan *scan = sql_trace_column(p, left, &column);
    return (left->traits & SQL_HAS_COLUMN) == 0 || isfinite(c->outer->rows_wanted) ||
           (scan != NULL && sql_info(p, column)->source >= scan->scan.table->column_count &&
            !may_list_too_many(p, c, &scan->scan)) ||
           sql_estimate_rows(p, c->plan) <= listed_rows_max;
}

/* Returns the overflows that prevent unnesting. None do for an uncorrelated subquery, which
 * computes all its rows anyway. */
static enum sql_overflows overflows_of(const struct core *c)
{
    return c->subquery->args.count > 0 ? SQL_OVERFLOWS_INNER : SQL_OVERFLOWS_NONE;
}

static bool can_lift(struct sql_program *p, struct core *c, struct sql_plan *plan)
{
    return !sql_plan_may_fail(c->plan, overflows_of(c)) &&
           sql_can_lift(p, c->subquery, plan, &c->lifted);
}

/* --- joins --- */

static struct sql_plan *add_join(struct sql_program *p, const struct core *c,
                                 enum sql_join_test test)
{
    struct sql_plan *join = sql_plan_new(p, SQL_PLAN_JOIN, c->outer->plan, c->plan);
    join->join = test == SQL_TEST_SEMI ? SQL_JOIN_INNER : SQL_JOIN_LEFT;
    join->test = test;
    join->is_subquery = true;
    for (uint32_t i = 0; i < c->lifted.inner_keys.count; i++) {
        sql_list_add(p->arena, &join->conditions,
                     sql_compare_new(p, SQL_EQUAL, c->lifted.outer_keys.items[i],
                                     c->lifted.inner_keys.items[i]));
    }
    sql_list_extend(p->arena, &join->conditions, c->lifted.of_outer);
    sql_list_extend(p->arena, &join->conditions, c->lifted.others);
    sql_renew_columns(p, join);
    c->outer->plan = join;
    return join;
}

static struct sql_plan *join_exists(struct sql_program *p, struct sql_outer_input *outer,
                                    const struct sql_expr *e, enum sql_join_test test)
{
    struct core c;
    if (!begin(p, &c, outer, e) || e->subquery->kind != SQL_SUBQUERY_EXISTS) {
        return NULL;
    }
    peel_to_set(p, &c);
    bool cannot_fail = can_lift(p, &c, c.plan);
    if (!cannot_fail &&
        (outer->is_guarded || test == SQL_TEST_MARK || sql_may_fail_outside_pairs(e, c.plan) ||
         !sql_can_lift(p, e, c.plan, &c.lifted))) {
        return NULL;
    }
    bool joins_by_key = cannot_fail && c.lifted.inner_keys.count > 0 && join_is_cheaper(p, &c);
    if (!joins_by_key && !range_join_is_cheaper(p, &c)) {
        return NULL;
    }
    c.lifted = sql_lift(p, e, c.plan);
    return add_join(p, &c, test);
}

static struct sql_expr *wrap(struct sql_program *p, enum sql_expr_kind kind, struct sql_expr *e,
                             struct sql_expr *second)
{
    return sql_expr_new(p, kind, e->type, sql_list_of(p, e, second));
}

/* Builds the comparison of two values, or one comparison per field of two rows. Returns an empty
 * list if the types do not allow it. */
static struct sql_list compare_fields(struct sql_program *p, uint8_t comparison,
                                      struct sql_expr *left, struct sql_expr *right)
{
    bool are_rows = sql_is_call(left, "row of") && sql_is_call(right, "row of") &&
                    comparison == SQL_EQUAL && left->args.count == right->args.count;
    struct sql_list lefts = are_rows ? left->args : sql_list_of(p, left, NULL);
    struct sql_list rights = are_rows ? right->args : sql_list_of(p, right, NULL);
    struct sql_list tests = {0};
    for (uint32_t i = 0; i < lefts.count; i++) {
        enum sql_type type = sql_expr_at(rights, i)->type;
        if (type >= SQL_INT2VECTOR || type != sql_expr_at(lefts, i)->type) {
            return (struct sql_list){0};
        }
        sql_list_add(p->arena, &tests,
                     sql_compare_new(p, comparison, lefts.items[i], rights.items[i]));
    }
    return tests;
}

/* x = ANY (...) holds if a row makes the comparison true. Its negation holds if no row makes it true
 * or unknown. ALL is the negation of ANY with the opposite comparison. */
static bool join_quantified(struct sql_program *p, struct sql_outer_input *outer,
                            const struct sql_expr *e, bool is_negated)
{
    static const uint8_t all = SQL_LESS | SQL_EQUAL | SQL_GREATER;
    struct sql_expr *left = e->args.items[0];
    struct core c;
    if (e->function != NULL || (left->traits & SQL_HAS_SUBQUERY) != 0 || sql_may_fail(left) ||
        !begin(p, &c, outer, e->args.items[1]) ||
        c.subquery->subquery->kind != SQL_SUBQUERY_ARRAY) {
        return false;
    }
    peel_to_set(p, &c);
    bool is_anti = is_negated != (e->kind == SQL_EXPR_ALL);
    uint8_t comparison = e->kind == SQL_EXPR_ALL ? e->comparison ^ all : e->comparison;
    struct sql_expr *value = sql_with_outer_row(p, c.subquery, c.value);
    struct sql_list tests = value != NULL && !sql_may_fail_with(c.value, overflows_of(&c))
                                ? compare_fields(p, comparison, left, value)
                                : (struct sql_list){0};
    if (tests.count == 0 || !can_lift(p, &c, c.plan)) {
        return false;
    }
    bool has_key = c.lifted.inner_keys.count > 0 || (comparison == SQL_EQUAL && !is_anti);
    bool joins_by_key = has_key && (c.subquery->args.count == 0 ? !list_is_better(p, &c, left)
                                                                : join_is_cheaper(p, &c));
    if (!joins_by_key && !range_join_is_cheaper(p, &c)) {
        return false;
    }
    c.lifted = sql_lift(p, c.subquery, c.plan);
    if (is_anti) {
        struct sql_expr *yes = sql_constant(p, SQL_BOOL, (struct sql_datum){.value.integer = 1});
        tests = sql_list_of(p, wrap(p, SQL_EXPR_COALESCE, sql_connect(p, SQL_EXPR_AND, tests), yes),
                            NULL);
    }
    sql_list_extend(p->arena, &c.lifted.others, tests);
    (void)add_join(p, &c, is_anti ? SQL_TEST_ANTI : SQL_TEST_SEMI);
    return true;
}

bool sql_join_condition(struct sql_program *p, struct sql_outer_input *outer,
                        const struct sql_expr *e)
{
    bool is_negated = false;
    for (; e->kind == SQL_EXPR_NOT; e = e->args.items[0]) {
        is_negated = !is_negated;
    }
    if (e->kind == SQL_EXPR_ANY || e->kind == SQL_EXPR_ALL) {
        return join_quantified(p, outer, e, is_negated);
    }
    return join_exists(p, outer, e, is_negated ? SQL_TEST_ANTI : SQL_TEST_SEMI) != NULL;
}

/* --- values --- */

static bool can_group(struct sql_program *p, struct core *c, struct sql_plan *input)
{
    return can_lift(p, c, input) && c->lifted.inner_keys.count > 0 && c->lifted.others.count == 0 &&
           join_is_cheaper(p, c);
}

/* c->plan is an aggregation without GROUP BY. Groups it by the correlated keys and joins it to the
 * outer input. */
static void join_groups(struct sql_program *p, struct core *c)
{
    c->lifted = sql_lift(p, c->subquery, c->plan->left);
    for (uint32_t i = 0; i < c->lifted.inner_keys.count; i++) {
        c->lifted.inner_keys.items[i] = sql_output_value(p, c->plan, c->lifted.inner_keys.items[i]);
    }
    c->plan->rows = 0;
    (void)add_join(p, c, SQL_TEST_NONE);
}

/* Returns an expression for an aggregate's result that is also correct for a null-extended row.
 * Returns NULL if the aggregate's result for empty input is unknown. */
static struct sql_expr *padded_result(struct sql_program *p, const struct sql_plan_call *call)
{
    static const char *const null_if_empty[] = {
        "sum",        "avg",       "min",      "max",       "bool_and", "bool_or", "every",
        "string_agg", "array_agg", "json_agg", "jsonb_agg", "stddev",   "variance"};
    struct sql_expr *result = call->results.items[0];
    if (sql_is_call(call->call, "count")) {
        return wrap(p, SQL_EXPR_COALESCE, result, sql_constant(p, SQL_INT8, (struct sql_datum){0}));
    }
    for (size_t i = 0; i < SQL_COUNT(null_if_empty); i++) {
        if (sql_is_call(call->call, null_if_empty[i])) {
            return result;
        }
    }
    return NULL;
}

struct slot_search {
    const struct sql_expr *subquery;
    bool is_found;
};

static void find_slots(void *context, struct sql_expr **e)
{
    struct slot_search *s = context;
    s->is_found |= sql_reads_outer_row(s->subquery, *e);
}

/* Unnests a scalar aggregate subquery. The expression above the aggregates need not be error-free,
 * because it is still evaluated only for the outer rows. */
static struct sql_expr *join_aggregates(struct sql_program *p, struct core *c)
{
    struct sql_list results = {0};
    struct sql_list padded = {0};
    for (uint32_t i = 0; i < c->plan->calls.count; i++) {
        const struct sql_plan_call *call = c->plan->calls.items[i];
        struct sql_expr *result = padded_result(p, call);
        if (result == NULL) {
            return NULL;
        }
        sql_list_add(p->arena, &results, call->results.items[0]);
        sql_list_add(p->arena, &padded, result);
    }
    struct slot_search search = {c->subquery, false};
    sql_plan_visit(c->plan, find_slots, &search);
    struct sql_expr *value = sql_substitute(p, c->value, results, padded);
    value = value != NULL ? sql_with_outer_row(p, c->subquery, value) : NULL;
    if (value == NULL || search.is_found || !can_group(p, c, c->plan->left)) {
        return NULL;
    }
    join_groups(p, c);
    return value;
}

static bool only_row_of(struct sql_call *call)
{
    if (call->nulls[0] == 0 && call->args[0].integer > 1) {
        return sql_fail(call->context, SQLSTATE_CARDINALITY_VIOLATION,
                        "more than one row returned by a subquery used as an expression");
    }
    call->result = call->args[1];
    call->result_null = call->nulls[1] != 0;
    return true;
}

static const struct sql_function only_row = {"only row of",
                                             SQL_ANYELEMENT,
                                             {SQL_INT8, SQL_ANYELEMENT},
                                             only_row_of,
                                             .flags = SQL_CALLED_ON_NULL};

static struct sql_expr *add_aggregate(struct sql_program *p, struct sql_plan *plan,
                                      const char *name, struct sql_expr *value)
{
    struct sql_plan_call *call = sql_new(p->arena, 1, sizeof *call);
    enum sql_type type = value != NULL ? value->type : SQL_INT8;
    struct sql_expr *result = sql_column_new(p, name, type);
    call->call = sql_call_new(p, sql_function_named(name), type, sql_list_of(p, value, NULL));
    call->results = sql_list_of(p, result, NULL);
    sql_list_add(p->arena, &plan->calls, call);
    sql_list_add(p->arena, &plan->columns, result);
    return result;
}

static bool is_plain_value(const struct core *c)
{
    return !sql_may_fail_with(c->value, overflows_of(c)) &&
           !sql_reads_outer_row(c->subquery, c->value) && (c->value->traits & SQL_HAS_COLUMN) != 0;
}

static struct sql_expr *join_only_row(struct sql_program *p, struct core *c)
{
    enum sql_type type = c->value->type;
    if (!is_plain_value(c) || (type >= SQL_JSON && type != SQL_UUID)) {
        return NULL;
    }
    bool groups = can_group(p, c, c->plan);
    c->plan = sql_plan_new(p, SQL_PLAN_AGGREGATE, c->plan, NULL);
    struct sql_expr *count = add_aggregate(p, c->plan, "count", NULL);
    struct sql_expr *value = add_aggregate(p, c->plan, "min", c->value);
    if (groups) {
        join_groups(p, c);
    } else if (!sql_batch_subquery(p, c->outer, c->subquery, c->plan)) {
        return NULL;
    }
    return sql_call_new(p, &only_row, type, sql_list_of(p, count, value));
}

/* Unnests a LIMIT 1 subquery, unless its keys are indexed. With an index, each execution stops
 * after a few rows, while the join would sort all rows. */
static struct sql_expr *join_first_row(struct sql_program *p, struct core *c)
{
    c->plan = c->plan->left;
    if (!peel_projections(p, c) || !is_plain_value(c)) {
        return NULL;
    }
    struct sql_plan *sort = c->plan->kind == SQL_PLAN_SORT ? c->plan : NULL;
    struct sql_plan *input = sort != NULL ? sort->left : c->plan;
    struct slot_search search = {c->subquery, false};
    if (sort != NULL) {
        sql_plan_visit(sort, find_slots, &search);
    }
    if (search.is_found || sql_is_sorted(input) || !can_group(p, c, input) ||
        sql_indexed_rows(p, c->lifted.inner_keys) > 0) {
        return NULL;
    }
    c->lifted = sql_lift(p, c->subquery, input);
    if (sort != NULL) {
        sort->limit = NULL;
        sort->rows = 0;
        sql_renew_columns(p, sort);
    }
    struct sql_plan *first = sql_plan_new(p, SQL_PLAN_DISTINCT, c->plan, NULL);
    sql_list_extend(p->arena, &first->values, c->lifted.inner_keys);
    c->plan = sql_plan_new(p, SQL_PLAN_PROJECT, first, NULL);
    for (uint32_t i = 0; i < c->lifted.inner_keys.count; i++) {
        c->lifted.inner_keys.items[i] = sql_output_value(p, c->plan, c->lifted.inner_keys.items[i]);
    }
    struct sql_expr *value = sql_output_value(p, c->plan, c->value);
    (void)add_join(p, c, SQL_TEST_NONE);
    return value;
}

/* Returns 'value', an expression over the columns of 'plan', if a batched join now supplies them. */
static struct sql_expr *join_batched(struct sql_program *p, const struct core *c,
                                     struct sql_plan *plan, struct sql_expr *value)
{
    value = value->type == c->subquery->type ? sql_with_outer_row(p, c->subquery, value) : NULL;
    return value != NULL && sql_batch_subquery(p, c->outer, c->subquery, plan) ? value : NULL;
}

struct sql_expr *sql_join_value(struct sql_program *p, struct sql_outer_input *outer,
                                const struct sql_expr *e)
{
    struct sql_plan *mark = join_exists(p, outer, e, SQL_TEST_MARK);
    if (mark != NULL) {
        return sql_plan_define(p, mark, "exists", SQL_BOOL);
    }
    struct core c;
    if (!begin(p, &c, outer, e) || e->subquery->kind != SQL_SUBQUERY_SCALAR || e->args.count == 0 ||
        !peel_projections(p, &c) || c.value->type != e->type) {
        return NULL;
    }
    if (c.plan->kind == SQL_PLAN_AGGREGATE && c.plan->values.count + c.plan->sets.count == 0) {
        struct sql_expr *value = join_aggregates(p, &c);
        return value != NULL ? value : join_batched(p, &c, c.plan, c.value);
    }
    if (!is_constant_limit(c.plan, 1, 1)) {
        return join_only_row(p, &c);
    }
    struct sql_expr *value = join_first_row(p, &c);
    return value != NULL ? value : join_batched(p, &c, e->subquery->plan, e->subquery->column);
}
