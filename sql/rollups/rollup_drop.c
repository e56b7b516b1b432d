/* SPDX-License-Identifier: Apache-2.0 */
/* Removes whole buckets from a materialized view: for drop_chunks(), and what expiry has left of a
 * bucket. */
#include "sql/access/sql_rights.h"
#include "sql/changes/rollups/bucket_changes.h"
#include "sql/rollups/rollups.h"
#include "sql/tables/sql_dependents.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

static bool add_change(struct sql_execution *x, const struct table *view,
                       struct rollup_change change)
{
    struct buf body = {0};
    sql_put_bucket_change(&body, view, change);
    return sql_transaction_change_buckets(x->transaction, x->context, view, &body);
}

static int64_t frozen_end(struct sql_execution *x, const struct table *view)
{
    struct tsdb_view *v = sql_transaction_refresh(x->transaction, x->context)
                              ? sql_transaction_view(x->transaction, x->context, false)
                              : NULL;
    if (v == NULL) {
        return INT64_MIN;
    }
    int64_t end = sql_frozen_end(v, view);
    sql_transaction_release(x->transaction, v);
    return end;
}

bool rollup_drop_buckets(struct sql_execution *x, const struct table *view, int64_t first,
                         int64_t last)
{
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    int64_t frozen = view_buckets_round_down(&buckets, frozen_end(x, view));
    int64_t end = last < frozen ? view_buckets_round_up(&buckets, last + 1) : frozen;
    first = view_buckets_round_up(&buckets, first);
    if (first >= end) {
        return !sql_failed(x->context);
    }
    return add_change(
        x, view, (struct rollup_change){.action = ROLLUP_DELETE, .first = first, .last = end - 1});
}

/* --- the rest of an expired bucket --- */

/* Those of the view and the views that read it whose frozen buckets end before 'end'. */
static struct sql_list find_unfrozen(struct sql_execution *x, const struct table *view, int64_t end)
{
    const struct catalog *catalog = x->context->catalog;
    struct sql_list found = {0};
    size_t place = 0;
    for (const struct table *t = view; t != NULL;
         t = sql_next_dependent(catalog, table_relation_id(view), NULL, &place)) {
        bool has_bucket = t == view || (table_is_rollup(t) && rollup_source_of(catalog, t) == view);
        if (has_bucket && frozen_end(x, t) < end) {
            sql_list_add(x->arena, &found, (void *)(uintptr_t)t);
        }
    }
    return found;
}

/* Freezes all of these views up to 'end', or none. No refresh sees the transaction's changes. */
static bool freeze_all(struct sql_execution *x, struct sql_list views, int64_t end)
{
    bool can = views.count == 0 || sql_transaction_size(x->transaction) == 0;
    for (uint32_t i = 0; can && i < views.count; i++) {
        const struct table *view = views.items[i];
        unsigned rights = sql_rights_on(x->context->settings, view->database, view->name);
        can = (rights & ACCESS_DEFINE) != 0 &&
              end <= rollup_watermark_at(view, sql_now_ms(x->context)) &&
              sql_await_buckets(x, view, end - 1);
    }
    for (uint32_t i = 0; can && i < views.count; i++) {
        can = add_change(x, views.items[i],
                         (struct rollup_change){.action = ROLLUP_FREEZE, .last = end - 1});
    }
    return can;
}

void rollup_drop_expired_rest(struct sql_execution *x, const struct table *view)
{
    const struct bucket_scale scale = {view->declared.rollup.width, view->declared.rollup.origin};
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    int64_t end = view_buckets_round_up(&buckets, view->time_floor);
    if (end <= rollup_round_up(&scale, view->time_floor)) {
        return;
    }
    if (freeze_all(x, find_unfrozen(x, view, end), end)) {
        (void)add_change(
            x, view,
            (struct rollup_change){.action = ROLLUP_DELETE, .first = INT64_MIN, .last = end - 1});
    } else if (!sql_failed(x->context)) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "the oldest bucket of \"%.63s\" is incomplete, because its part before "
                           "%s has expired. Recompute it with RECOMPUTE FROZEN, or remove it with "
                           "DELETE when it is frozen",
                           view->name, sql_view_time_text(x->arena, view, view->time_floor));
    }
}
