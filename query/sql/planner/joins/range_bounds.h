/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the inequalities by which a join can search for partners, instead of testing all pairs.
 *
 * A bound compares a value of the left input with a value of the right input. Every pair that
 * satisfies the join's conditions satisfies its bounds. The join keeps all its conditions, so the
 * executor is free to ignore a bound. */
#ifndef TIDEMARK_SQL_PLANNER_JOINS_RANGE_BOUNDS_H
#define TIDEMARK_SQL_PLANNER_JOINS_RANGE_BOUNDS_H

#include "sql/planner/sql_plan.h"

enum { SQL_RANGE_BOUNDS_MAX = 2 };

/* The arrays have the left input first. */
struct sql_range_bound {
    struct sql_expr *values[2];
    uint8_t comparison; /* <, <=, > or >= */
    bool is_open[2];    /* the bound holds if this value is null */
    bool is_exact;      /* the bound is equivalent to 'condition' */
    bool narrows_scan;  /* a scan of the probe side limits its times by the bound */
    const struct sql_expr *condition;
};

struct sql_range {
    struct sql_range_bound bounds[SQL_RANGE_BOUNDS_MAX];
    uint32_t count;
    bool is_closed;       /* one bound is a lower bound, and the other is an upper bound */
    struct sql_list rest; /* the conditions that a pair within the bounds may still fail */
};

/* The comparison of a bound with the value of input 'side' as its first operand. */
static inline uint8_t sql_bound_comparison(const struct sql_range_bound *bound, size_t side)
{
    return side == 0 ? bound->comparison : sql_mirror_comparison(bound->comparison);
}

/* Returns the best bounds that the conditions imply, or NULL if there is none. All columns that are
 * not in 'left' belong to the right input. */
struct sql_range *sql_find_range(struct sql_program *p, struct sql_list conditions,
                                 struct sql_list left);

/* --- range_distances.c --- */

/* low <= high */
struct sql_ordered_pair {
    struct sql_expr *low;
    struct sql_expr *high;
};

/* Solves an inequality on a difference, such as x - y <= d, for x and y. Stores the inequalities
 * that follow from 'known', and returns their number. */
size_t sql_solve_distance(struct sql_program *p, struct sql_ordered_pair known,
                          struct sql_ordered_pair solved[2]);

#endif
