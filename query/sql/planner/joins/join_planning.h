/* SPDX-License-Identifier: Apache-2.0 */
/* Plans joins by their estimated sizes. This header declares the functions of all join planning
 * files.
 *
 *   bound plan ── unnest subqueries ── order each group of joins ── pass keys down ──► plan
 *
 * An estimate only chooses between plans with the same result. A rewrite moves no volatile call,
 * and never evaluates an expression that may fail on rows that the original joins would have
 * removed. With the setting rewrites_off, joins keep their order and subqueries run for each outer
 * row. */
#ifndef TIDEMARK_SQL_PLANNER_JOINS_JOIN_PLANNING_H
#define TIDEMARK_SQL_PLANNER_JOINS_JOIN_PLANNING_H

#include "sql/planner/joins/sql_statistics.h"
#include "sql/planner/push_down.h"

/* --- expression_rules.c --- */

/* Selects which overflows of +, -, * and abs() count as possible failures. Overflows of type
 * numeric never count. */
enum sql_overflows {
    SQL_OVERFLOWS_NONE,
    /* Only integer overflows in subquery expressions that do not read the outer row. */
    SQL_OVERFLOWS_INNER,
    SQL_OVERFLOWS_ALL,
};

/* Whether 'e' may raise an error for some rows. An error that does not depend on the row does not
 * count. */
bool sql_may_fail_with(const struct sql_expr *e, enum sql_overflows counted);
/* Also true if the plan may never end. */
bool sql_plan_may_fail(const struct sql_plan *plan, enum sql_overflows counted);

static inline bool sql_may_fail(const struct sql_expr *e)
{
    return sql_may_fail_with(e, SQL_OVERFLOWS_ALL);
}

/* Whether a condition is never true for a row in which all these columns are null. */
bool sql_rejects_nulls(const struct sql_expr *e, struct sql_list columns);
bool sql_reads_any(const struct sql_expr *e, struct sql_list columns);
/* Whether it matters how often or when the expression or plan is evaluated, because it or a
 * subquery in it is volatile or has side effects. */
bool sql_is_unstable(const struct sql_program *p, const struct sql_expr *e);
bool sql_tree_is_unstable(const struct sql_program *p, const struct sql_plan *plan);
/* sql_expr_has() and sql_tree_has() return whether 'test' holds for any subexpression of an
 * expression or plan tree, including its subqueries. */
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

/* If 'e' is an unchanged copy of a scan's column, returns the scan and sets *column. Otherwise
 * returns NULL. */
const struct sql_plan *sql_trace_column(const struct sql_program *p, const struct sql_expr *e,
                                        const struct sql_expr **column);
/* Estimates the distinct values of an expression before any filtering. 'unknown' is the count
 * assumed for a column without statistics. */
double sql_distinct_values(struct sql_program *p, const struct sql_expr *e, double unknown);
/* Estimates how many values lie between the least and the greatest of a stored integer or date.
 * Returns 0 for any other expression. */
double sql_value_span(struct sql_program *p, const struct sql_expr *e);
/* Estimates the fraction of an input of 'rows' rows that satisfies all conditions. */
double sql_selectivity(struct sql_program *p, struct sql_list conditions, double rows);

/* --- row_estimates.c --- */

/* Estimates the rows of one execution of the node, at least 1. The result is cached in
 * plan->rows. */
double sql_estimate_rows(struct sql_program *p, struct sql_plan *plan);
/* Sets *count to the node's limit. Returns false if it has none, or if the value is not known
 * yet. */
bool sql_constant_limit(const struct sql_plan *plan, int64_t *count);

/* The average number of matches per left row, and the fraction of left rows that have a match. */
struct sql_partners_estimate {
    double count;
    double share;
};

struct sql_partners_estimate sql_estimate_partners(struct sql_program *p, struct sql_plan *join,
                                                   double left_rows);
/* Returns the output rows of an outer, semi or anti join per row of its preserved input. */
double sql_outer_growth(const struct sql_plan *join, struct sql_partners_estimate partners);
/* For EXPLAIN: estimates every node of the final plan. */
void sql_estimate_all(struct sql_program *p, struct sql_plan *plan);

/* --- or_conditions.c --- */

/* Factors out the conjuncts common to all branches of an OR. Returns the new conditions. */
struct sql_list sql_factor_conditions(struct sql_program *p, struct sql_list conditions);
/* Returns a condition that the OR 'e' implies and that reads only 'columns', or NULL. */
struct sql_expr *sql_implied_condition(struct sql_program *p, const struct sql_expr *e,
                                       struct sql_list columns);

/* --- join_order.c --- */

/* Whether the node is a join that can change places with the joins next to it. */
bool sql_join_can_move(const struct sql_plan *plan);
/* Returns the plan that replaces a group of joins with conditions above it, or NULL. */
struct sql_plan *sql_order_joins(struct sql_program *p, struct sql_plan *top,
                                 struct sql_list conditions);

/* --- anti_joins.c --- */

/* If 'plan' is a filter that drops all pairs of a left join below it, may make that an anti join.
 * Call it after the conditions are pushed down. */
void sql_find_anti_join(struct sql_program *p, const struct sql_plan *plan);

/* --- subquery_joins.c --- */

/* The input of a node whose expressions have subqueries. */
struct sql_outer_input {
    struct sql_plan *plan; /* updated each time a subquery is joined to it */
    /* A plan for estimating how many rows the subqueries are evaluated for. */
    struct sql_plan *estimated;
    double rows_wanted; /* rows after which a LIMIT stops the input; may be infinite */
    bool is_guarded; /* as the query is written, the current subquery may not run for every row */
};

/* Tries to replace the filter condition 'e' by a semi or anti join. Returns whether it did. */
bool sql_join_condition(struct sql_program *p, struct sql_outer_input *outer,
                        const struct sql_expr *e);
/* Tries to compute the subquery 'e' by a join. Returns the expression that replaces it, or NULL. */
struct sql_expr *sql_join_value(struct sql_program *p, struct sql_outer_input *outer,
                                const struct sql_expr *e);

/* --- unnest.c --- */

/* Whether a reader may rely on the order of the plan's rows. */
bool sql_is_sorted(const struct sql_plan *plan);
/* Factors ORs, and turns subqueries into joins. Call it before conditions are pushed down. */
void sql_unnest_subqueries(struct sql_program *p);

#endif
