/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the equalities by which a probe row can look up stored rows, also below an OR.
 *
 * The conditions are weakened to an OR of branches, each of which is an AND of terms. Every pair of
 * rows that satisfies the conditions satisfies a branch:
 *
 *   s.k = p.k AND (s.x = p.x OR s.x IS NULL) AND s.v < p.v
 *       ──►   {s.k = p.k, s.x = p.x}, {s.k = p.k, s.x IS NULL} */
#ifndef TIDEMARK_SQL_EXECUTOR_MATCH_TERMS_H
#define TIDEMARK_SQL_EXECUTOR_MATCH_TERMS_H

#include "sql/planner/sql_plan.h"

enum sql_match_side { SQL_SIDE_STORED, SQL_SIDE_PROBE, SQL_SIDE_COUNT };

/* An equality of two values. If one of 'values' is NULL, the other is a condition on its side. */
struct sql_match_term {
    const struct sql_expr *values[SQL_SIDE_COUNT];
    /* The value is an array, of which any item may match. A branch has at most one such term. */
    bool is_array[SQL_SIDE_COUNT];
    bool nulls_match;
    const struct sql_match_term *next; /* in the branch; may be NULL */
};

/* Returns the first term of each branch, or an empty list if no equality connects the sides.
 * 'stored' has the columns of the stored side. Other columns and outer values are the probe's. */
struct sql_list sql_match_branches(struct sql_arena *a, struct sql_list conditions,
                                   struct sql_list stored);

#endif
