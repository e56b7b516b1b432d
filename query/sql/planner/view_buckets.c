/* SPDX-License-Identifier: Apache-2.0 */
/* Rounds times to the bucket boundaries of a materialized view, including calendar buckets and
 * views built on other views. */
#include "sql/planner/view_buckets.h"

#include "sql/planner/push_down.h"
#include "tsdb/catalog/catalog.h"

/* Nanoseconds beyond every SQL timestamp. Calendar buckets are ignored past this point. */
#define CALENDAR_END ((sql_wide)SQL_DAY * 366 * 300000)

struct view_buckets view_buckets_of_scan(struct sql_context *c, const struct sql_rollup_read *read)
{
    struct view_buckets b = {.view = read->view, .unit = 1};
    const struct table *source =
        catalog_table_of_id(c->catalog, read->view->declared.rollup.source_id);
    if (source != NULL) {
        b.unit = sql_bucket_unit(source);
    }
    for (uint32_t i = 0; i < read->buckets.count && i < ROLLUP_LEVELS_MAX; i++) {
        if (sql_constant_bucket(c, read->buckets.items[i], &b.levels[b.level_count])) {
            b.level_count++;
        }
    }
    return b;
}

/* Sets 'range' to the bucket of 'level' that contains 'nanos'. Level 'level_count' means the stored
 * buckets. */
static void find_range(const struct view_buckets *b, size_t level, sql_wide nanos,
                       sql_wide range[2])
{
    const struct rollup_definition *d = &b->view->declared.rollup;
    sql_wide unit = b->unit;
    const struct sql_bucket stored = {.width = d->width * unit, .origin = d->origin * unit};
    sql_bucket_range(level < b->level_count ? &b->levels[level] : &stored, nanos, range);
}

/* Returns the start ('edge' 0) or end ('edge' 1) of the view bucket that contains 'time'. A bucket
 * consists of the lower-level buckets that start within it. The first loop follows the bucket
 * starts up, from the stored bucket to the view's own. The second rounds the edge up to a bucket
 * start of each lower level. */
static int64_t edge_of_bucket(const struct view_buckets *b, int64_t time, size_t edge)
{
    sql_wide unit = b->unit;
    sql_wide range[2] = {time * unit, time * unit};
    size_t top = range[0] > -CALENDAR_END && range[0] < CALENDAR_END ? 0 : b->level_count;
    for (size_t level = b->level_count + 1; level-- > top;) {
        find_range(b, level, range[0], range);
    }
    sql_wide nanos = range[edge];
    for (size_t level = top + 1; level <= b->level_count; level++) {
        find_range(b, level, nanos - 1, range);
        nanos = range[1];
    }
    sql_wide stored = nanos / unit;
    if (stored < INT64_MIN) {
        return INT64_MIN;
    }
    return stored < INT64_MAX ? (int64_t)stored : INT64_MAX;
}

int64_t view_buckets_round_down(const struct view_buckets *b, int64_t time)
{
    return time == INT64_MIN || time == INT64_MAX ? time : edge_of_bucket(b, time, 0);
}

int64_t view_buckets_round_up(const struct view_buckets *b, int64_t time)
{
    return time == INT64_MIN || time == INT64_MAX ? time : edge_of_bucket(b, time - 1, 1);
}
