/* SPDX-License-Identifier: Apache-2.0 */
/* The buckets that a materialized view shows.
 *
 * A view stores buckets of one fixed width. A month, or a day in a time zone, consists of several of
 * them. Only SQL knows the calendar, so whatever SQL hides, deletes or freezes by time is rounded
 * here first. Times are stored ones, in the precision of the view's table. */
#ifndef TIDEMARK_SQL_PLANNER_VIEW_BUCKETS_H
#define TIDEMARK_SQL_PLANNER_VIEW_BUCKETS_H

#include "sql/functions/time/sql_bucket.h"
#include "sql/planner/sql_plan.h"
#include "tsdb/catalog/table.h"

struct view_buckets {
    const struct table *view;
    struct sql_bucket levels[ROLLUP_LEVELS_MAX]; /* its own, then those of the views below it */
    size_t level_count;
    int64_t unit; /* of sql_bucket_unit() */
};

/* Of a scan that reads a view. */
struct view_buckets view_buckets_of_scan(struct sql_context *c, const struct sql_rollup_read *read);

/* The start of the bucket around a time, and the first start that is not before it. Both are starts
 * of stored buckets. INT64_MIN and INT64_MAX stay as they are. */
int64_t view_buckets_round_down(const struct view_buckets *b, int64_t time);
int64_t view_buckets_round_up(const struct view_buckets *b, int64_t time);

#endif
