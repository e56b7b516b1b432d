/* SPDX-License-Identifier: Apache-2.0 */
/* The flags in the 'counter' column of SQL_PLAN_GAP_FILL. They tell locf() and interpolate() the
 * role of a row within its group. */
#ifndef TIDEMARK_SQL_PLANNER_GAP_ROLE_H
#define TIDEMARK_SQL_PLANNER_GAP_ROLE_H

enum sql_gap_role {
    SQL_GAP_REAL = 1, /* a row of the input */
    /* The row of the start bucket, or the group's first row if no start is given. */
    SQL_GAP_START = 2,
    SQL_GAP_TAIL = 4, /* the first generated row after the group's last input row */
};

#endif
