/* SPDX-License-Identifier: Apache-2.0 */
/* Warns of the partly frozen buckets that a DELETE or a TRUNCATE leaves incomplete. */
#include "sql/access/sql_rights.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/frozen_selection.h"
#include "tsdb/query/scan_request.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_twins.h"

/* A bucket of which only the first part is frozen. For example, expiry freezes a monthly bucket day
 * by day. A stacked view also has such a bucket if the frozen range of an underlying view ends
 * inside one of its buckets. */
struct cut_bucket {
    const struct table *view;
    const struct table *holder; /* the view that has the frozen part */
    struct scan_request frozen; /* scan of the frozen part in the holder's storage table */
    int64_t last;               /* last time of the bucket */
};

/* Finds the view's partly frozen bucket, and returns false if there is none. 'purged' is the table
 * whose old buckets the statement freezes, or NULL. */
static bool find_cut(struct sql_execution *x, const struct tsdb_view *v, const struct table *view,
                     const struct table *purged, struct cut_bucket *out)
{
    const struct catalog *catalog = v->version->catalog;
    int64_t end = INT64_MIN;
    *out = (struct cut_bucket){.view = view};
    for (const struct table *level = catalog_table_of_id(catalog, view->id);
         level != NULL && table_is_rollup(level);
         level = catalog_table_of_id(catalog, level->declared.rollup.parent_id)) {
        int64_t frozen = rollup_frozen_in(v, level);
        int64_t kept = purged != NULL ? sql_keepable_end(x, purged, level) : INT64_MIN;
        if (frozen > end || kept > end) {
            end = frozen > kept ? frozen : kept;
            out->holder = level;
        }
    }
    if (out->holder == NULL || table_is_history(view) ||
        !sql_may_see(x->context->settings, view->database, view->name)) {
        return false;
    }
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    int64_t start = view_buckets_round_down(&buckets, end);
    out->frozen =
        (struct scan_request){.table = out->holder->store, .from = start, .until = end - 1};
    out->last = view_buckets_round_up(&buckets, end) - 1;
    return start < end && start >= view->time_floor && !sql_failed(x->context);
}

static void warn_of_cut(struct sql_execution *x, const struct cut_bucket *b, bool is_certain)
{
    sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                       "the bucket %s of \"%.63s\" %s incomplete: it keeps its frozen part before "
                       "%s, and loses the deleted rows after that. To remove that part, use DELETE "
                       "on \"%.63s\", or RECOMPUTE FROZEN if the bucket still has rows",
                       sql_view_time_text(x->arena, b->view, b->frozen.from), b->view->name,
                       is_certain ? "is now" : "may now be",
                       sql_view_time_text(x->arena, b->view, b->frozen.until + 1), b->holder->name);
}

/* Warns of each partly frozen bucket that the DELETE leaves incomplete. That happens if the deleted
 * range crosses the end of the frozen part, or covers the whole rest of the bucket. After any other
 * DELETE, the bucket reflects exactly the rows that were never deleted. */
void sql_report_cut_buckets(struct sql_execution *x, const struct sql_frozen_selection *r,
                            bool is_purge)
{
    const struct table *view = NULL;
    for (size_t place = 0;
         !sql_failed(x->context) &&
         (view = sql_next_view_of(sql_view_catalog(x->view), r->table, &place)) != NULL;) {
        struct cut_bucket b;
        if (!find_cut(x, x->view, view, is_purge ? r->table : NULL, &b)) {
            continue;
        }
        int64_t live = b.frozen.until + 1;
        if (sql_frozen_holds_at(x, r, r->starts, live) &&
            sql_frozen_holds_at(x, r, r->ends, live) &&
            (sql_frozen_holds_at(x, r, r->starts, live - 1) ||
             sql_frozen_holds_at(x, r, r->ends, b.last)) &&
            sql_frozen_selects_buckets(x, r, &b.frozen, NULL)) {
            warn_of_cut(x, &b, !r->has_others);
        }
    }
}

static bool has_frozen_part(const struct tsdb_view *v, const struct cut_bucket *b)
{
    bool found = false;
    bool was_paused = sql_guard_pause();
    struct twin_walk walk = {
        .store = b->frozen.table, .index = v->index, .times = {b->frozen.from, b->frozen.until}};
    for (const struct series *twin; !found && (twin = twin_walk_next(&walk)) != NULL;) {
        found = sql_find_oldest_bucket(v, &b->frozen, twin, &(int64_t){0});
    }
    twin_walk_deinit(&walk);
    sql_guard_resume(was_paused);
    return found;
}

void sql_report_truncated_buckets(struct sql_execution *x, const struct table *t)
{
    const struct catalog *catalog = x->context->catalog;
    struct tsdb_view *v = NULL;
    struct err e;
    if (sql_failed(x->context) || sql_next_view_of(catalog, t, &(size_t){0}) == NULL) {
        return;
    }
    if (x->backend->pin(x->backend->self, false, &v, &e) != ERR_OK) {
        (void)sql_fail_with(x->context, &e);
        return;
    }
    /* No longjmp out of the guard while the read view is pinned. */
    bool was_paused = sql_guard_pause();
    const struct table *view = NULL;
    for (size_t place = 0; (view = sql_next_view_of(catalog, t, &place)) != NULL;) {
        struct cut_bucket b;
        if (find_cut(x, v, view, NULL, &b) && has_frozen_part(v, &b)) {
            warn_of_cut(x, &b, true);
        }
    }
    sql_guard_resume(was_paused);
    x->backend->unpin(x->backend->self, v);
}
