/* SPDX-License-Identifier: Apache-2.0 */
/* Plans joins by their estimated sizes. This header joins the files that do so.
 *
 *   bound plan ── unnest subqueries ── order each group of joins ── pass keys down ──► plan
 *
 * An estimate only chooses between plans with the same result. A rewrite moves no volatile call,
 * and it gives an expression that may fail no rows which the written joins would have removed. With
 * the setting rewrites_off, joins keep their order and subqueries run for each outer row. */
#ifndef TIDEMARK_SQL_PLANNER_JOINS_JOIN_PLANNING_H
#define TIDEMARK_SQL_PLANNER_JOINS_JOIN_PLANNING_H

#include "sql/planner/joins/sql_statistics.h"
#include "sql/planner/push_down.h"

/* --- expression_rules.c --- */

/* The overflows of + - * and abs() that count as failures. Those of numerics never do. */
enum sql_overflows {
    SQL_OVERFLOWS_NONE,
    SQL_OVERFLOWS_INNER, /* of integers that a subquery computes without its outer row */
    SQL_OVERFLOWS_ALL,
};

/* False if its failure does not depend on the row. */
bool sql_may_fail_with(const struct sql_expr *e, enum sql_overflows counted);
bool sql_plan_may_fail(const struct sql_plan *plan, enum sql_overflows counted); /* or never end */

static inline bool sql_may_fail(const struct sql_expr *e)
{
    return sql_may_fail_with(e, SQL_OVERFLOWS_ALL);
}

/* Whether a condition is never true for a row in which all these columns are null. */
bool sql_rejects_nulls(const struct sql_expr *e, struct sql_list columns);
bool sql_reads_any(const struct sql_expr *e, struct sql_list columns);
/* Whether it matters how often or when it is evaluated, also within its subqueries. */
bool sql_is_unstable(const struct sql_program *p, const struct sql_expr *e);
bool sql_tree_is_unstable(const struct sql_program *p, const struct sql_plan *plan);
/* Whether a test holds for an expression of a node or below it, or for an argument of such an
 * expression. It looks into subqueries. */
typedef bool sql_expr_test(const struct sql_expr *e, const void *context);
bool sql_expr_has(const struct sql_expr *e, sql_expr_test *test, const void *context);
bool sql_tree_has(const struct sql_plan *plan, sql_expr_test *test, const void *context);

static inline bool sql_is_equality(const struct sql_expr *e)
{
    return e->kind == SQL_EXPR_COMPARE && e->comparison == SQL_EQUAL;
}

struct sql_expr *sql_compare_new(struct sql_program *p, uint8_t comparison, struct sql_expr *left,
                                 struct sql_expr *right);
/* An AND or an OR of at least one condition. */
struct sql_expr *sql_connect(struct sql_program *p, enum sql_expr_kind kind, struct sql_list args);

/* --- selectivity.c --- */

/* The scan whose column an expression repeats, and that column. NULL: there is none. */
const struct sql_plan *sql_trace_column(const struct sql_program *p, const struct sql_expr *e,
                                        const struct sql_expr **column);
/* The values that an expression has before any condition. 'unknown' stands in for a column of
 * which nothing is known. */
double sql_distinct_values(struct sql_program *p, const struct sql_expr *e, double unknown);
/* The share of 'rows' rows for which all conditions hold. */
double sql_selectivity(struct sql_program *p, struct sql_list conditions, double rows);

/* --- row_estimates.c --- */

/* At least 1, for one run of the node. It is kept in plan->rows. */
double sql_estimate_rows(struct sql_program *p, struct sql_plan *plan);
/* False: the node has no limit, or its value is not known yet. */
bool sql_constant_limit(const struct sql_plan *plan, int64_t *count);

/* The partners of one left row, and the share of the left rows that have any. */
struct sql_partners_estimate {
    double count;
    double share;
};

struct sql_partners_estimate sql_estimate_partners(struct sql_program *p, struct sql_plan *join,
                                                   double left_rows);
/* The rows that a join which is not an inner one has for each row of the input that it keeps. */
double sql_outer_growth(const struct sql_plan *join, struct sql_partners_estimate partners);
/* For EXPLAIN: estimates every node of the final plan. */
void sql_estimate_all(struct sql_program *p, struct sql_plan *plan);

/* --- or_conditions.c --- */

/* Takes what all branches of an OR have in common out of it. Returns the new conditions. */
struct sql_list sql_factor_conditions(struct sql_program *p, struct sql_list conditions);
/* A condition on these columns alone that follows from an OR, or NULL. */
struct sql_expr *sql_implied_condition(struct sql_program *p, const struct sql_expr *e,
                                       struct sql_list columns);

/* --- join_order.c --- */

/* Whether the node is a join that can change places with the joins next to it. */
bool sql_join_can_move(const struct sql_plan *plan);
/* Returns the plan that replaces a group of joins with conditions above it, or NULL. */
struct sql_plan *sql_order_joins(struct sql_program *p, struct sql_plan *top,
                                 struct sql_list conditions);

/* --- subquery_joins.c --- */

/* The input of a node whose expressions have subqueries. */
struct sql_outer_input {
    struct sql_plan *plan;      /* each join replaces it */
    struct sql_plan *estimated; /* has the rows for which they are evaluated */
    double rows_wanted;         /* after which a limit ends the input; may be infinite */
};

/* Whether a join now does the work of a condition of a filter. */
bool sql_join_condition(struct sql_program *p, struct sql_outer_input *outer,
                        const struct sql_expr *e);
/* The expression that replaces a subquery, or NULL. */
struct sql_expr *sql_join_value(struct sql_program *p, struct sql_outer_input *outer,
                                const struct sql_expr *e);

/* --- unnest.c --- */

/* Whether a reader may rely on the order of its rows. */
bool sql_is_sorted(const struct sql_plan *plan);
/* Factors ORs, and turns subqueries into joins. Call it before conditions are pushed down. */
void sql_unnest_subqueries(struct sql_program *p);

#endif
