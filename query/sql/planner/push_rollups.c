/* SPDX-License-Identifier: Apache-2.0 */
/* Plans the reading of a materialized view.
 *
 * The plan is that of the view's query, down to the scan of its table. That scan gives partial
 * aggregates in the view's buckets, whatever push_down says, because frozen buckets have no rows. A
 * view on another view reads only its own buckets too. The lower view's aggregation then treats
 * each of them as one of its own buckets. CREATE MATERIALIZED VIEW has verified that this gives the
 * same result. */
#include "sql/functions/sql_immutable.h"
#include "sql/planner/push_down.h"
#include "tsdb/catalog/time_unit.h"

bool sql_expr_is_immutable(struct sql_arena *a, const struct sql_expr *e)
{
    enum sql_type *types = sql_new(a, e->args.count, sizeof *types);
    for (uint32_t i = 0; i < e->args.count; i++) {
        if (!sql_expr_is_immutable(a, sql_expr_at(e->args, i))) {
            return false;
        }
        types[i] = sql_expr_at(e->args, i)->type;
    }
    return e->kind != SQL_EXPR_CALL ||
           sql_call_is_immutable(e->function, e->type, types, e->args.count);
}

int64_t sql_bucket_unit(const struct table *t)
{
    return table_has_integer_time(t) ? 1 : table_time_unit_ns(t);
}

static int time_argument_of(const struct sql_function *f)
{
    return sql_is_count_bucket(f) ? 1 : sql_bucket_time_argument(f);
}

bool sql_constant_bucket(struct sql_context *c, const struct sql_expr *e, struct sql_bucket *out)
{
    int time = e->kind == SQL_EXPR_CALL ? time_argument_of(e->function) : -1;
    union sql_value args[SQL_SIGNATURE_SIZE] = {{0}};
    if (time < 0 || sql_is_call(e, "date_trunc")) {
        return false;
    }
    for (uint32_t i = 0; i < e->args.count && i < SQL_SIGNATURE_SIZE; i++) {
        const struct sql_expr *arg = e->args.items[i];
        if ((int)i != time && (arg->kind != SQL_EXPR_CONSTANT || arg->constant.null)) {
            return false;
        }
        if ((int)i != time) {
            args[i] = arg->constant.value;
        }
    }
    if (e->type == SQL_INT4 || e->type == SQL_INT8) {
        *out = (struct sql_bucket){.width = args[0].integer, .origin = args[2].integer};
        return out->width > 0;
    }
    return sql_bucket_of_call(c, e->function, args, out);
}

struct sql_expr *sql_bucket_input(const struct sql_expr *bucket)
{
    struct sql_expr *time = sql_expr_at(bucket->args, (size_t)time_argument_of(bucket->function));
    return sql_stored_column_of(time) != NULL && time->kind == SQL_EXPR_CALL ? time->args.items[0]
                                                                             : time;
}

bool sql_reads_rollup(const struct sql_plan *plan)
{
    if (plan->kind == SQL_PLAN_FILTER) {
        plan = plan->left;
    }
    return plan->kind == SQL_PLAN_SCAN && plan->scan.rollup.view != NULL &&
           plan->scan.rollup.states == NULL;
}

/* Returns how far a row's time can lie after the value of 'e', a possibly nested time bucket.
 * Returns 0 if 'e' is not a bucket of the scan's time column. */
static sql_wide reach_of(struct sql_program *p, const struct sql_plan *scan,
                         const struct sql_expr *e)
{
    enum { MONTH_DAYS_MAX = 31, CLOCK_CHANGE_DAYS_MAX = 2 };
    sql_wide reach = 0;
    struct sql_bucket b;
    while (sql_constant_bucket(p->arena->context, e, &b)) {
        reach += b.width + ((sql_wide)b.months * MONTH_DAYS_MAX * SQL_DAY) +
                 (b.zone != NULL ? CLOCK_CHANGE_DAYS_MAX * SQL_DAY : 0);
        e = sql_bucket_input(e);
    }
    return sql_expr_equal(e, scan->defined.items[0]) ? reach : 0;
}

bool sql_is_bucket_of_time(struct sql_program *p, const struct sql_plan *scan,
                           const struct sql_expr *e)
{
    return e != NULL && reach_of(p, scan, e) > 0;
}

/* Whether a grouping key is a bucket of the scan's time column, rather than of a tag. */
static bool is_time_key(struct sql_program *p, const struct sql_plan *aggregation,
                        struct sql_expr *key)
{
    const struct sql_plan *plan = aggregation->left;
    for (; key != NULL && plan->left != NULL; plan = plan->left) {
        if (plan->kind == SQL_PLAN_PROJECT || plan->kind == SQL_PLAN_AGGREGATE) {
            key = sql_substitute(p, key, plan->defined, plan->values);
        }
    }
    return sql_is_bucket_of_time(p, plan, key);
}

void sql_read_through(struct sql_program *p, struct sql_plan *plan, const struct table *view)
{
    struct sql_list buckets = {0};
    for (; plan->left != NULL; plan = plan->left) {
        for (uint32_t i = 0; plan->kind == SQL_PLAN_AGGREGATE && i < plan->values.count; i++) {
            if (is_time_key(p, plan, plan->values.items[i])) {
                sql_list_add(p->arena, &buckets, plan->values.items[i]);
            }
        }
    }
    plan->scan.rollup = (struct sql_rollup_read){.view = view, .buckets = buckets};
    plan->scan.history = (struct sql_history_read){0};
}

void sql_push_bucket_range(struct sql_program *p, struct sql_plan *scan, struct sql_list conditions)
{
    for (uint32_t i = 0; i < conditions.count; i++) {
        struct sql_expr *e = conditions.items[i];
        bool is_bound = e->kind == SQL_EXPR_COMPARE && e->comparison != (SQL_LESS | SQL_GREATER) &&
                        (sql_expr_at(e->args, 1)->traits & SQL_VARIES_BY_ROW) == 0;
        sql_wide reach = is_bound ? reach_of(p, scan, e->args.items[0]) : 0;
        if (reach > 0 && reach < INT64_MAX) {
            struct sql_pushed *test = sql_take(p->arena, sizeof *test);
            *test = (struct sql_pushed){
                .condition = e, .comparison = e->comparison, .value = e->args.items[1]};
            sql_list_add(p->arena, &scan->scan.pushed, test);
            if (reach > scan->scan.rollup.reach) {
                scan->scan.rollup.reach = (int64_t)reach;
            }
        }
    }
}

bool sql_may_read_history(const struct sql_scan *scan)
{
    bool is_by_time = scan->buckets.count > 0;
    for (uint32_t i = 0; i < scan->pushed.count; i++) {
        const struct sql_pushed *test = scan->pushed.items[i];
        is_by_time |= test->source == 0 && (test->comparison & SQL_LESS) == 0;
    }
    return scan->history.has_levels && is_by_time;
}

bool sql_is_time_bound(struct sql_program *p, const struct sql_plan *scan, struct sql_expr *e)
{
    struct sql_plan probe = {
        .kind = SQL_PLAN_SCAN, .defined = scan->defined, .scan.table = scan->scan.table};
    return sql_reads(p, scan, e) == SQL_READS_TIME &&
           sql_push_conditions(p, &probe, sql_list_of(p, e, NULL)).count == 0;
}

/* The scan of stored states and the scan of remaining rows must split the time range identically.
 * For a query on the table, both get the query's time bounds. A read of the view itself and a
 * refresh task cover whole buckets, which a pushed bound must not cut. */
struct sql_list sql_push_state_conditions(struct sql_program *p, struct sql_plan *scan,
                                          struct sql_list conditions)
{
    const struct sql_rollup_read *read = &scan->scan.rollup;
    unsigned kept_reads = SQL_READS_TIME | (read->states->is_stored ? SQL_READS_VALUE : 0);
    struct sql_list offered = {0};
    struct sql_list kept = {0};
    for (uint32_t i = 0; i < conditions.count; i++) {
        unsigned reads = sql_reads(p, scan, conditions.items[i]);
        bool is_kept =
            (reads & kept_reads) != 0 || (read->states->task != NULL && reads != SQL_READS_VALUE);
        is_kept = is_kept && sql_expr_find(read->states->bounds, conditions.items[i]) == SIZE_MAX;
        sql_list_add(p->arena, is_kept ? &kept : &offered, conditions.items[i]);
    }
    if (read->view != NULL) {
        sql_push_bucket_range(p, scan, kept);
    }
    struct sql_list left = sql_push_conditions(p, scan, offered);
    struct sql_list rest = {0};
    /* Keep the original order, because a condition may protect the next one from an error. */
    for (uint32_t i = 0; i < conditions.count; i++) {
        struct sql_expr *e = conditions.items[i];
        if (sql_expr_find(kept, e) != SIZE_MAX || sql_expr_find(left, e) != SIZE_MAX) {
            sql_list_add(p->arena, &rest, e);
        }
    }
    return rest;
}
