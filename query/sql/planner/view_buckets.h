/* SPDX-License-Identifier: Apache-2.0 */
/* The buckets that a materialized view shows.
 *
 * A view stores buckets of one fixed width. A month, or a day in a time zone, consists of several
 * of them. Only SQL knows the calendar, so a time range that SQL hides, deletes or freezes is first
 * rounded here. Times are in the precision of the view's table. */
#ifndef TIDEMARK_SQL_PLANNER_VIEW_BUCKETS_H
#define TIDEMARK_SQL_PLANNER_VIEW_BUCKETS_H

#include "sql/functions/time/sql_bucket.h"
#include "sql/planner/sql_plan.h"
#include "tsdb/catalog/table.h"

struct view_buckets {
    const struct table *view;
    /* The view's own bucket, then the buckets of the views that it is built on. */
    struct sql_bucket levels[ROLLUP_LEVELS_MAX];
    size_t level_count;
    int64_t unit; /* the result of sql_bucket_unit() for the source table */
};

/* Returns the bucket definitions of the materialized view that a scan reads. */
struct view_buckets view_buckets_of_scan(struct sql_context *c, const struct sql_rollup_read *read);

/* Round a time down or up to the start of a view bucket, which is also the start of a stored
 * bucket. INT64_MIN and INT64_MAX are returned unchanged. */
int64_t view_buckets_round_down(const struct view_buckets *b, int64_t time);
int64_t view_buckets_round_up(const struct view_buckets *b, int64_t time);

#endif
