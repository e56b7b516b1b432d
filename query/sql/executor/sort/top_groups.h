/* SPDX-License-Identifier: Apache-2.0 */
/* Lets an aggregation below a sort with a limit drop the groups that the sort would drop.
 *
 * The aggregation computes the sort keys of a group first. Its other results, such as the division
 * of an average, are then computed only for the few groups that remain. */
#ifndef TIDEMARK_SQL_EXECUTOR_SORT_TOP_GROUPS_H
#define TIDEMARK_SQL_EXECUTOR_SORT_TOP_GROUPS_H

#include "sql/executor/sort/sql_sorter.h"

struct sql_top_groups {
    struct sql_sorter *sorter; /* NULL: all groups are output */
    struct sql_list keys;      /* for each sort key: the column of the aggregation */
};

/* Lends the sorter to a suitable aggregation below 'sort', which must have pulled a batch. */
void sql_top_groups_offer(struct sql_operator *sort, struct sql_sorter *sorter);
/* Defined in group/grouping.c. */
void sql_groups_keep_top(struct sql_operator *op, struct sql_top_groups top);

#endif
