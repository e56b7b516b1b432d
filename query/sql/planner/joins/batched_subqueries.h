/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a correlated subquery once for many outer rows, where its conditions cannot be pulled above
 * its aggregation or its limit. That is the case if it selects its rows by a range.
 *
 * The distinct arguments of the outer rows are numbered, and are joined to the subquery's rows on
 * the correlated conditions. Every step above then works for each number by itself:
 *
 *   Aggregate                      Aggregate by number
 *     Filter t >= $1       ──►       Left Join on t >= argument 1
 *       Scan                           Outer Rows
 *                                      Scan
 *
 * A batched join supplies the arguments, and hands each result to the outer rows of its number. It
 * is a lateral join whose 'shared' describes the arguments, and whose only right key is the number.
 * Its 'row_count' is the number of left rows in its first round. */
#ifndef TIDEMARK_SQL_PLANNER_JOINS_BATCHED_SUBQUERIES_H
#define TIDEMARK_SQL_PLANNER_JOINS_BATCHED_SUBQUERIES_H

#include "sql/planner/joins/correlations.h"
#include "sql/planner/joins/range_bounds.h"

/* Tries to add 'plan', which reads the slots of 'subquery' and has at most one row, to the outer
 * input by a batched left join. Returns whether it did. */
bool sql_batch_subquery(struct sql_program *p, struct sql_outer_input *outer,
                        const struct sql_expr *subquery, struct sql_plan *plan);
/* If 'join' is a lateral join, tries to make it an ordinary or a batched join. The conditions
 * 'above' and 'rows_wanted' serve only to estimate its left rows. 'join' may be NULL. */
void sql_unnest_lateral(struct sql_program *p, struct sql_plan *join, struct sql_list above,
                        double rows_wanted);

/* --- lookup_costs.c --- */

/* Returns the row count of the largest table in which one of 'keys' can be looked up by index, tag
 * or time, or 0 if there is none. */
double sql_indexed_rows(struct sql_program *p, struct sql_list keys);

/* How a subquery selects its rows. */
struct sql_lookup {
    struct sql_plan *plan;
    struct sql_list keys;          /* the subquery's operands of the correlated equalities */
    const struct sql_range *range; /* its right input is the subquery; may be NULL */
    bool skips_rows; /* a scan may skip or summarize most of the rows that a join would pair */
};

/* Whether one join is probably cheaper than a run of the subquery for each outer row. */
bool sql_join_beats_lookups(struct sql_program *p, const struct sql_outer_input *outer,
                            struct sql_lookup lookup);

#endif
