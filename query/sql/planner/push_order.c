/* SPDX-License-Identifier: Apache-2.0 */
/* Asks the scans for the order that a sort, a window or an aggregation needs.
 *
 * A scan sorts its series by their tags, which costs little. Within a series the rows are in the
 * order of time. To merge series by time costs more, and is done where it replaces a sort of all
 * rows or where a limit ends it early. */
#include "sql/planner/push_down.h"

struct request {
    struct sql_list keys; /* struct sql_sort_key, over the columns of the node that is asked */
    uint32_t count_min; /* the order is useful only if it covers at least this many leading keys */
    struct sql_expr *limit; /* may be NULL, and so may the offset */
    struct sql_expr *offset;
    bool filtered; /* a node between the scan and the requester discards rows */
    bool grouped;  /* a node between the scan and the requester aggregates rows */
};

/* Asks 'plan' for the requested order. Returns the number of leading keys by which its rows will be
 * ordered. If that is 0, the plan is unchanged. */
static uint32_t provide(struct sql_program *p, struct sql_plan *plan, struct request r);

static struct sql_expr *key_value(struct sql_list keys, uint32_t index)
{
    return ((struct sql_sort_key *)keys.items[index])->value;
}

/* Rewrites as many leading sort keys as possible over the input of a projection or aggregation. */
static struct sql_list lower_keys(struct sql_program *p, const struct sql_plan *plan,
                                  struct sql_list keys)
{
    struct sql_list lowered = {0};
    for (uint32_t i = 0; i < keys.count; i++) {
        struct sql_sort_key key = *(struct sql_sort_key *)keys.items[i];
        if (plan->kind == SQL_PLAN_AGGREGATE && key.value->kind != SQL_EXPR_COLUMN) {
            break;
        }
        key.value = sql_substitute(p, key.value, plan->defined, plan->values);
        if (key.value == NULL) {
            break;
        }
        sql_list_add(p->arena, &lowered, memcpy(sql_take(p->arena, sizeof key), &key, sizeof key));
    }
    return lowered;
}

static uint32_t skip_tags(const struct sql_program *p, const struct sql_plan *scan,
                          struct sql_list keys, uint32_t at)
{
    while (at < keys.count && sql_reads_only_tags(p, scan, key_value(keys, at))) {
        at++;
    }
    return at;
}

static bool should_order_by_time(const struct sql_scan *scan, const struct request *r,
                                 uint32_t leading)
{
    if (scan->aggregates.count > 0) {
        return r->limit != NULL && leading == 0;
    }
    return !scan->newest && !r->grouped && (r->limit != NULL || leading > 0 || !r->filtered);
}

static uint32_t provide_by_scan(struct sql_program *p, struct sql_plan *plan,
                                const struct request *r)
{
    const struct sql_expr *time = plan->defined.items[0];
    uint32_t leading = skip_tags(p, plan, r->keys, 0);
    bool by_time = leading < r->keys.count && should_order_by_time(&plan->scan, r, leading) &&
                   sql_rises_with(p, key_value(r->keys, leading), time);
    uint32_t count = leading + (by_time ? 1 : 0);
    /* Rows with equal times come in series order, so tag keys after the time can be satisfied
     * too. */
    if (by_time && sql_expr_equal(key_value(r->keys, leading), time)) {
        count = skip_tags(p, plan, r->keys, count);
    }
    if (count < r->count_min || plan->scan.keys.count > 0 || plan->scan.rollup.states != NULL ||
        plan->scan.history.newest_suffices ||
        (by_time && leading == 0 && r->limit == NULL && sql_sorts_few_rows(p, plan))) {
        return 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct sql_sort_key *key = r->keys.items[i];
        if (by_time && i == leading) {
            plan->scan.time_order = key->descending ? -1 : 1;
            plan->scan.leading_keys = leading;
        } else {
            sql_list_add(p->arena, &plan->order, key);
        }
    }
    plan->limit = r->limit;
    plan->offset = r->offset;
    return count;
}

/* Passes the order request through an aggregation, which outputs its groups in the order of their
 * first rows. */
static uint32_t provide_by_groups(struct sql_program *p, struct sql_plan *plan, struct request r)
{
    struct sql_list keys = r.keys;
    r.keys = lower_keys(p, plan, keys);
    r.grouped = true;
    if (r.limit == NULL && r.keys.count >= r.count_min && sql_groups_need_no_order(p, plan)) {
        return 0;
    }
    uint32_t count = plan->sets.count == 0 ? provide(p, plan->left, r) : 0;
    for (uint32_t i = 0; i < count && i < keys.count; i++) {
        sql_list_add(p->arena, &plan->clusters, key_value(keys, i));
    }
    return count;
}

static uint32_t count_common_keys(struct sql_list a, struct sql_list b)
{
    uint32_t count = 0;
    for (; count < a.count && count < b.count; count++) {
        const struct sql_sort_key *x = a.items[count];
        const struct sql_sort_key *y = b.items[count];
        if (x->descending != y->descending || x->nulls_first != y->nulls_first ||
            (x->value->traits & SQL_HAS_VOLATILE) != 0 || !sql_expr_equal(x->value, y->value)) {
            break;
        }
    }
    return count;
}

static uint32_t provide(struct sql_program *p, struct sql_plan *plan, struct request r)
{
    /* Do not reorder the input of a node with side effects. A filter is exempt, because an index
     * scan would also give it rows in any order. */
    if (r.keys.count < r.count_min || (p->has_effects && plan->kind != SQL_PLAN_FILTER &&
                                       plan->kind != SQL_PLAN_SORT && sql_node_acts(plan))) {
        return 0;
    }
    if (plan->kind == SQL_PLAN_SCAN) {
        return provide_by_scan(p, plan, &r);
    }
    if (plan->kind == SQL_PLAN_AGGREGATE) {
        return provide_by_groups(p, plan, r);
    }
    if (plan->kind == SQL_PLAN_SORT) {
        uint32_t count = count_common_keys(plan->order, r.keys);
        return count >= r.count_min ? count : 0;
    }
    if (plan->kind == SQL_PLAN_PROJECT) {
        r.keys = lower_keys(p, plan, r.keys);
    }
    r.filtered |= plan->kind == SQL_PLAN_FILTER;
    bool passes =
        plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_FILTER ||
        ((plan->kind == SQL_PLAN_WINDOW || (plan->merge.is_used && plan->join != SQL_JOIN_FULL)) &&
         plan->left->kind == SQL_PLAN_SORT);
    return passes ? provide(p, plan->left, r) : 0;
}

/* Whether a LIMIT or OFFSET expression can safely be evaluated a second time. */
static bool is_repeatable(const struct sql_expr *e)
{
    return e == NULL || (e->traits & (SQL_HAS_VOLATILE | SQL_HAS_SUBQUERY)) == 0;
}

static bool is_small_constant(const struct sql_expr *e)
{
    return e->kind == SQL_EXPR_CONSTANT && !e->constant.null && e->constant.value.integer >= 0 &&
           e->constant.value.integer <= INT32_MAX;
}

/* Limit plus offset of a sort, or NULL if that is not known safely. */
static struct sql_expr *rows_needed(struct sql_program *p, const struct sql_plan *sort)
{
    if (sort->limit == NULL || sort->offset == NULL) {
        return sort->limit;
    }
    if (!is_small_constant(sort->limit) || !is_small_constant(sort->offset)) {
        return NULL;
    }
    int64_t sum = sort->limit->constant.value.integer + sort->offset->constant.value.integer;
    return sql_constant(p, SQL_INT8, (struct sql_datum){.value = sql_integer(sum)});
}

/* Returns whether the sort is still needed. */
static bool order_input(struct sql_program *p, struct sql_plan *sort)
{
    bool bounded = sort->limit != NULL && is_repeatable(sort->limit) && is_repeatable(sort->offset);
    if (bounded && (sql_push_key_order(p, sort) || sql_push_sort_bound(p, sort))) {
        return true;
    }
    struct sql_expr *needed = bounded ? rows_needed(p, sort) : NULL;
    uint32_t count = provide(p, sort->left,
                             (struct request){.keys = sort->order,
                                              .count_min = needed != NULL ? 1 : sort->order.count,
                                              .limit = bounded ? sort->limit : NULL,
                                              .offset = bounded ? sort->offset : NULL});
    if (count > 0 && count < sort->order.count) {
        /* The input is ordered by a prefix of the sort keys, so it can stop after the last needed
         * row and its ties. */
        sort->left = sql_plan_new(p, SQL_PLAN_LIMIT, sort->left, NULL);
        sort->left->limit = needed;
        sort->left->order = (struct sql_list){sort->order.items, count, count};
    }
    return count < sort->order.count;
}

/* Orders an aggregation's input by the grouping keys that are tags, so that only a few groups are
 * in memory at a time. */
static void cluster(struct sql_program *p, struct sql_plan *plan)
{
    struct sql_plan *input = plan->left->kind == SQL_PLAN_FILTER ? plan->left->left : plan->left;
    if (input->kind != SQL_PLAN_SCAN || input->scan.newest || plan->clusters.count > 0 ||
        (input->scan.aggregates.count > 0 && input->scan.buckets.count == 0)) {
        return;
    }
    struct request r = {.count_min = 1};
    for (uint32_t i = 0; i < plan->values.count; i++) {
        if (sql_reads(p, input, plan->values.items[i]) == SQL_READS_TAG) {
            struct sql_sort_key *key = sql_new(p->arena, 1, sizeof *key);
            key->value = plan->defined.items[i];
            sql_list_add(p->arena, &r.keys, key);
        }
    }
    (void)provide(p, plan, r);
}

/* Lets the scan below a limit without an order start with a small batch. */
static void estimate_rows(const struct sql_plan *limit)
{
    struct sql_plan *scan = sql_scan_below(limit->left);
    if (scan != NULL && scan->limit == NULL && is_repeatable(limit->limit) &&
        is_repeatable(limit->offset)) {
        scan->limit = limit->limit;
        scan->offset = limit->offset;
    }
}

static void order_subqueries(void *context, struct sql_expr **at)
{
    struct sql_expr *e = *at;
    if (e->kind == SQL_EXPR_SUBQUERY && !e->subquery->ordered) {
        e->subquery->ordered = true;
        e->subquery->plan = sql_push_order(context, e->subquery->plan);
        sql_add_key_filters(context, e->subquery->plan);
        sql_push_any_order(context, e->subquery->plan);
    }
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_SUBQUERY) != 0; i++) {
        struct sql_expr *arg = e->args.items[i];
        order_subqueries(context, &arg);
    }
}

struct sql_plan *sql_push_order(struct sql_program *p, struct sql_plan *plan)
{
    sql_plan_visit(plan, order_subqueries, p);
    sql_push_newest(p, plan);
    if (plan->kind == SQL_PLAN_SORT && !order_input(p, plan)) {
        return sql_push_order(p, plan->left);
    }
    if (plan->kind == SQL_PLAN_AGGREGATE) {
        cluster(p, plan);
    } else if (plan->kind == SQL_PLAN_LIMIT) {
        estimate_rows(plan);
    } else if (plan->kind == SQL_PLAN_JOIN) {
        sql_push_join_keys(p, plan);
    } else if (plan->kind == SQL_PLAN_WITH) {
        plan->shared->plan = sql_push_order(p, plan->shared->plan);
    }
    if (plan->left != NULL) {
        plan->left = sql_push_order(p, plan->left);
    }
    if (plan->right != NULL) {
        plan->right = sql_push_order(p, plan->right);
    }
    sql_push_top(p, plan);
    return plan;
}
