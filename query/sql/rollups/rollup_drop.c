/* SPDX-License-Identifier: Apache-2.0 */
/* Deletes buckets from a materialized view: whole buckets for drop_chunks(), and the remainder of a
 * partly expired bucket. */
#include "sql/rollups/rollup_drop.h"

#include "proto/command.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_strings.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/rollups/rollups.h"
#include "sql/tables/sql_dependents.h"
#include "tsdb/catalog/series.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_copy.h"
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
    int64_t end = rollup_frozen_in(v, view);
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

/* --- the remainder of a partly expired bucket --- */

/* Returns the end of the bucket that the retention cutoff splits, or INT64_MIN if it splits
 * none. */
static int64_t rest_end(struct sql_arena *a, const struct table *view)
{
    const struct bucket_scale scale = {view->declared.rollup.width, view->declared.rollup.origin};
    struct view_buckets buckets = sql_view_buckets(a, view);
    int64_t end = view_buckets_round_up(&buckets, view->time_floor);
    return end > rollup_round_up(&scale, view->time_floor) ? end : INT64_MIN;
}

struct sql_list rollup_with_readers(struct sql_arena *a, const struct table *view)
{
    const struct catalog *catalog = a->context->catalog;
    struct sql_list found = {0};
    size_t place = 0;
    for (const struct table *t = view; t != NULL;
         t = sql_next_dependent(catalog, table_relation_id(view), NULL, &place)) {
        if (t == view || (table_is_rollup(t) && rollup_source_of(catalog, t) == view)) {
            sql_list_add(a, &found, (void *)(uintptr_t)t);
        }
    }
    return found;
}

/* Among 'view' and the views built on it, returns those that are not yet frozen up to 'end'. */
static struct sql_list find_unfrozen(struct sql_execution *x, const struct table *view, int64_t end)
{
    struct sql_list all = rollup_with_readers(x->arena, view);
    struct sql_list found = {0};
    for (uint32_t i = 0; i < all.count; i++) {
        if (frozen_end(x, all.items[i]) < end) {
            sql_list_add(x->arena, &found, all.items[i]);
        }
    }
    return found;
}

/* Freezes all 'views' up to 'end', or none. It gives up if the transaction has uncommitted changes,
 * because a refresh cannot see them. */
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

/* Deletes the remainder of the view's partly expired bucket. Returns false if it cannot. */
static bool drop_rest(struct sql_execution *x, const struct table *view)
{
    int64_t end = rest_end(x->arena, view);
    if (end == INT64_MIN) {
        return true;
    }
    const struct rollup_change drop = {
        .action = ROLLUP_DELETE, .first = INT64_MIN, .last = end - 1};
    return freeze_all(x, find_unfrozen(x, view, end), end) && add_change(x, view, drop);
}

static const char *describe_rest(struct sql_arena *a, const struct table *view)
{
    return sql_printf(
        a,
        "the oldest bucket of \"%.63s\" is incomplete, because its part before %s has "
        "expired. Recompute it with RECOMPUTE FROZEN, or remove it with DELETE when "
        "it is frozen",
        view->name, sql_view_time_text(a, view, view->time_floor));
}

void rollup_drop_expired_rest(struct sql_execution *x, const struct table *view)
{
    if (!drop_rest(x, view) && !sql_failed(x->context)) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, "%s",
                           describe_rest(x->arena, view));
    }
}

void rollup_drop_rest_of_source(struct sql_execution *x, const struct table *source,
                                const char *name)
{
    if (!table_is_rollup(source) || source->time_floor == INT64_MIN) {
        return;
    }
    /* Skip this for an empty table: a restore creates its views before loading rows, and no bucket
     * may be frozen then. */
    const struct table *t =
        catalog_table_of_id(x->context->catalog, source->declared.rollup.source_id);
    if (series_set_total(t->series) > 0 && !drop_rest(x, source) && !sql_failed(x->context)) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "\"%.63s\" also counts the rest of the expired bucket of \"%.63s\" from "
                           "%s on, which cannot be frozen now. To leave it out, create the view "
                           "again in a transaction of its own after that bucket has ended",
                           name, source->name,
                           sql_view_time_text(x->arena, source, source->time_floor));
    }
}

/* --- deleting a partly expired bucket without a session --- */

static void put_command(struct buf *commands, const struct table *view, struct rollup_change change)
{
    struct buf body = {0};
    sql_put_bucket_change(&body, view, change);
    command_put(commands, &(struct command){.kind = COMMAND_ROLLUP, .body = buf_bytes(&body)});
    buf_deinit(&body);
}

bool rollup_loses_floor(const struct table *view, uint64_t retention_ms)
{
    return view->time_floor > INT64_MIN && (retention_ms == 0 || retention_ms > view->retention_ms);
}

void rollup_plan_rest_drop(const struct catalog *catalog, const struct table *view, struct io *io,
                           struct rollup_rest_drop *out)
{
    const struct sql_settings settings = {.database = view->database, .user = "", .io = io};
    struct sql_context c;
    sql_context_init(&c, &settings, catalog);
    struct sql_arena a = {.context = &c};
    int64_t end = rest_end(&a, view);
    if (sql_failed(&c)) {
        buf_printf(&out->warning,
                   "the oldest bucket of \"%.63s\" may be incomplete, because this node cannot "
                   "work out the buckets of its query. Check it in SQL, and remove it with DELETE",
                   view->name);
    } else if (end > INT64_MIN) {
        /* Freeze the dependent views first, so that this view stays unchanged if one of their
         * commands is rejected. */
        struct sql_list views = rollup_with_readers(&a, view);
        for (uint32_t i = views.count; i-- > 0;) {
            put_command(&out->commands, views.items[i],
                        (struct rollup_change){.action = ROLLUP_FREEZE, .last = end - 1});
        }
        put_command(
            &out->commands, view,
            (struct rollup_change){.action = ROLLUP_DELETE, .first = INT64_MIN, .last = end - 1});
        buf_printf(&out->warning, "%s", describe_rest(&a, view));
    }
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
}
