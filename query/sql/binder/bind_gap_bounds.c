/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the start and the finish of gap filling in the conditions of a query.
 *
 * A bound is a comparison of the bucketed time with a value that reads no column, and has no side
 * effect that a second evaluation would repeat. The search goes down from the grouping through
 * filters and inner joins, and follows the time into subqueries, views and queries of WITH that
 * only select and filter. TimescaleDB sees the same conditions, because PostgreSQL merges such
 * subqueries into the query. The tightest bound wins. */
#include "sql/binder/binder.h"
#include "sql/functions/time/sql_bucket.h"

struct search {
    struct sql_binder *binder;
    enum sql_type type;    /* type of the buckets */
    size_t side;           /* 0: the start; 1: the finish */
    struct sql_list found; /* the bounds found: struct sql_expr of type 'type' */
};

static bool is_time(enum sql_type type)
{
    return type >= SQL_DATE && type <= SQL_TIMESTAMPTZ;
}

/* Strips implicit widening casts, which a comparison may have put around the time column. */
static const struct sql_expr *without_widening(const struct sql_expr *e)
{
    while (sql_is_call(e, "cast") && e->modifier < 0 &&
           (sql_type_is_integer(e->type) || is_time(e->type)) &&
           sql_cast_level(sql_expr_at(e->args, 0)->type, e->type) == SQL_CAST_IMPLICIT) {
        e = sql_expr_at(e->args, 0);
    }
    return e;
}

/* Returns the distance between adjacent values, for converting between inclusive and exclusive
 * bounds. For timestamps it is a microsecond, unless a table of the query stores nanoseconds. */
static int64_t step_of(const struct search *s)
{
    enum { MICROSECOND = 1000, MICROSECOND_DIGITS = 6 };
    struct sql_list tables = s->binder->program->tables;
    bool has_microseconds = s->type == SQL_TIMESTAMP || s->type == SQL_TIMESTAMPTZ;
    for (uint32_t i = 0; i < tables.count; i++) {
        has_microseconds &=
            ((const struct table *)tables.items[i])->precision <= MICROSECOND_DIGITS;
    }
    return has_microseconds ? MICROSECOND : 1;
}

/* Adds the bounds that 'conditions' put on 'time' to s->found. Skips values with a trait in
 * 'unfit', which cannot be computed above the grouping. */
static void take_bounds(struct search *s, struct sql_list conditions, const struct sql_expr *time,
                        unsigned unfit)
{
    struct sql_binder *b = s->binder;
    for (uint32_t i = 0; i < conditions.count; i++) {
        const struct sql_expr *e = conditions.items[i];
        if (e->kind != SQL_EXPR_COMPARE ||
            (e->comparison & (s->side == 0 ? SQL_LESS : SQL_GREATER)) != 0 ||
            !sql_expr_equal(without_widening(e->args.items[0]), time)) {
            continue;
        }
        struct sql_expr *value = e->args.items[1];
        if ((value->traits & unfit) != 0 ||
            !(sql_type_is_integer(s->type) ? sql_type_is_integer(value->type)
                                           : is_time(value->type))) {
            continue;
        }
        bool is_inclusive = (e->comparison & SQL_EQUAL) != 0;
        struct sql_expr *step =
            sql_bind_integer(b, SQL_INT4, is_inclusive == (s->side == 1) ? step_of(s) : 0);
        sql_list_add(b->arena, &s->found,
                     sql_call_new(b->program, &sql_gap_bound_function, s->type,
                                  sql_list_of(b->program, value, step)));
    }
}

static void search_plan(struct search *s, const struct sql_plan *plan, const struct sql_expr *time,
                        unsigned unfit)
{
    time = without_widening(time);
    if (plan->kind == SQL_PLAN_FILTER ||
        (plan->kind == SQL_PLAN_JOIN && plan->join == SQL_JOIN_INNER)) {
        take_bounds(s, plan->conditions, time, unfit);
        search_plan(s, plan->left, time, unfit);
        if (plan->right != NULL) {
            bool is_lateral = plan->correlation.args.count > 0;
            search_plan(s, plan->right, time,
                        is_lateral ? unfit | SQL_HAS_OUTER | SQL_HAS_SUBQUERY : unfit);
        }
        return;
    }
    size_t index = sql_expr_find(plan->defined, time);
    if (index != SIZE_MAX && plan->kind == SQL_PLAN_PROJECT) {
        search_plan(s, plan->left, plan->values.items[index], unfit);
    } else if (index != SIZE_MAX && plan->kind == SQL_PLAN_SHARED) {
        search_plan(s, plan->shared->plan, plan->shared->columns.items[index],
                    unfit | SQL_HAS_OUTER | SQL_HAS_SUBQUERY);
    }
}

struct sql_expr *sql_gap_bound(struct sql_binder *b, const struct sql_gaps *gaps,
                               const struct sql_plan *input, size_t side)
{
    enum sql_type type = gaps->bucket->type;
    struct search s = {b, type, side, sql_list_of(b->program, sql_bind_null(b, type), NULL)};
    if (gaps->bounded_by_where) {
        search_plan(&s, input, gaps->bucket->args.items[1], SQL_HAS_COLUMN | SQL_HAS_EFFECT);
    }
    struct sql_expr *tightest = sql_resolve(b, side == 0 ? "greatest" : "least", s.found, NULL, 0);
    return sql_expr_new(b->program, SQL_EXPR_COALESCE, tightest->type,
                        sql_list_of(b->program, gaps->bounds[side], tightest));
}
