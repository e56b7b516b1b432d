/* SPDX-License-Identifier: Apache-2.0 */
/* Adapts the time range and the buckets of a scan that reads a materialized view
 * (sql/planner/push_rollups.c). */
#include "sql/core/sql_remarks.h"
#include "sql/executor/scan/scans.h"
#include "sql/planner/push_down.h"
#include "sql/planner/view_buckets.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

/* Returns the start of the view's stored bucket that contains 'time'. */
static sql_wide bucket_start(const struct table *view, sql_wide time)
{
    sql_wide width = view->declared.rollup.width;
    sql_wide origin = view->declared.rollup.origin;
    return origin + (sql_floor_divide(time - origin, width) * width);
}

/* Returns the start of the view's first bucket that has not expired. A bucket may consist of
 * several stored buckets, and counts as expired once the first of them has. The cutoff comes from
 * the current catalog, because it rises without a new version of the view. */
static int64_t first_unexpired(const struct sql_operator *op)
{
    const struct sql_rollup_read *read = &op->plan->scan.rollup;
    const struct table *now = catalog_table_of_id(op->run->view->version->catalog, read->view->id);
    if (now == NULL || now->time_floor == INT64_MIN) {
        return INT64_MIN;
    }
    struct view_buckets buckets = view_buckets_of_scan(op->run->context, read);
    return view_buckets_round_up(&buckets, now->time_floor);
}

/* The range may end up too wide, because the plan still filters the buckets. Aligning it to whole
 * buckets avoids reading source rows. */
void sql_widen_to_buckets(const struct sql_operator *op, struct tsdb_query *query)
{
    const struct sql_scan *scan = &op->plan->scan;
    int64_t first = first_unexpired(op);
    const struct table *view = scan->rollup.view;
    sql_wide from = bucket_start(view, query->from);
    sql_wide until = bucket_start(
        view, (sql_wide)query->until + (scan->rollup.reach / sql_bucket_unit(scan->table)) + 1);
    query->from = from > first ? (int64_t)from : first;
    query->has_until = query->has_until && until < INT64_MAX;
    query->until = query->has_until && until > query->from ? (int64_t)until : query->from;
}

void sql_request_view_buckets(const struct sql_operator *op, struct tsdb_query *query)
{
    const struct table *view = op->plan->scan.rollup.view;
    query->rollup_id = view->id;
    query->without_rollups = op->run->context->settings->push_down_off;
    query->has_bucket = true;
    query->bucket =
        (struct bucket_scale){view->declared.rollup.width, view->declared.rollup.origin};
}

bool sql_needs_view_buckets(const struct sql_operator *op)
{
    const struct version *version = op->run->view->version;
    const struct table *view = op->plan->scan.rollup.view;
    for (uint64_t id = view != NULL ? view->id : 0; id != 0; id = view->declared.rollup.parent_id) {
        const struct rollup_state *state = rollups_find(version->rollups, id);
        view = catalog_table_of_id(version->catalog, id);
        if (view->time_floor > INT64_MIN || (state != NULL && state->frozen > INT64_MIN)) {
            return true;
        }
    }
    return false;
}

struct bucket_scale sql_scale_of_grain(const struct table *t, struct sql_grain grain)
{
    int64_t unit = t->columns[0].type == VALUE_TIMESTAMP ? sql_time_unit(t) : 1;
    return grain.width % unit == 0
               ? (struct bucket_scale){grain.width / unit, (grain.origin + unit - 1) / unit}
               : (struct bucket_scale){1, 0};
}

void sql_count_buckets(struct sql_reader *r)
{
    struct rollup_use use = tsdb_scan_rollup_use(r->scan);
    struct sql_counts *counts = &r->op->run->counts[r->op->plan->id];
    if (use.lacks_aggregates && !r->counted.lacks_aggregates) {
        struct buf text = {0};
        buf_printf(&text,
                   "the result may leave out expired rows of \"%.63s\", because their history was "
                   "loaded from a view that has no value for an aggregate of the query",
                   r->op->plan->scan.table->name);
        sql_remark_add(r->op->run->context, SQL_REMARK_INCOMPLETE, &text);
    }
    if (use.has_doubts && !r->counted.has_doubts) {
        struct buf text = {0};
        buf_printf(&text,
                   "the result may be incomplete, because the history of \"%.63s\" cannot tell "
                   "whether late rows repeat rows that it counts already",
                   r->op->plan->scan.table->name);
        sql_remark_add(r->op->run->context, SQL_REMARK_INCOMPLETE, &text);
    }
    if (use.view != NULL) {
        counts->view = use.view;
        counts->stored_buckets += use.stored_count - r->counted.stored_count;
        counts->computed_buckets += use.computed_count - r->counted.computed_count;
        r->counted = use;
    }
}
