/* SPDX-License-Identifier: Apache-2.0 */
/* The bits of the column 'counter' of SQL_PLAN_GAP_FILL, by which locf() and interpolate() know
 * what a row is to its group. */
#ifndef TIDEMARK_SQL_PLANNER_GAP_ROLE_H
#define TIDEMARK_SQL_PLANNER_GAP_ROLE_H

enum sql_gap_role {
    SQL_GAP_REAL = 1,  /* a row of the input */
    SQL_GAP_START = 2, /* the bucket of the start, or without a start the group's first row */
    SQL_GAP_TAIL = 4,  /* the first added row that no row of the input follows */
};

#endif
