/* SPDX-License-Identifier: Apache-2.0 */
/* Waits for the leader to store the dirty buckets of a materialized view. */
#include <inttypes.h>

#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_class.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/states/view_engine.h"
#include "tsdb/catalog/history.h"
#include "tsdb/query/series_span.h"
#include "tsdb/rollup/rollup_refresh.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_status.h"
#include "tsdb/view.h"

enum { POLL_MS_MAX = 100, WALK_MS = 500, PROGRESS_MS = 5000 };

struct bucket_wait {
    struct sql_execution *x;
    uint64_t view_id;
    int64_t last;
    uint64_t index; /* log index at the first poll; later changes are not awaited */
    bool can_freeze;
    bool erases;
    /* State of an erasure's search for series whose buckets cannot be computed. */
    uint64_t walk_ms;   /* monotonic time at which the search continues */
    uint64_t series_id; /* next series to examine; UINT64_MAX at the end */
};

/* Proposes a ROLLUP command for the view. 'body' may already hold series keys. */
static bool propose_change(struct sql_execution *x, const struct table *view,
                           struct rollup_change change, struct buf *body)
{
    const struct sql_backend *b = x->backend;
    struct tsdb_result result;
    struct err e;
    sql_put_bucket_change(body, view, change);
    return b->propose(b->self, COMMAND_ROLLUP, buf_bytes(body), &result, &e) == ERR_OK ||
           sql_fail_with(x->context, &e);
}

static bool needs_cold_rows(const struct tsdb_view *v, const struct rollup_state *s)
{
    int64_t cold_last = 0;
    const struct table *source = catalog_table_of_id(v->version->catalog, s->source_id);
    return series_span_cold_until(v, source, &cold_last) && !rollup_can_freeze(s, cold_last);
}

static void report_progress(const struct sql_execution *x, const struct tsdb_view *v,
                            const struct table *view, const struct rollup_status *s)
{
    if (!sql_class_may_see(x->context, view)) {
        return;
    }
    const char *cold = needs_cold_rows(v, rollups_find(v->version->rollups, view->id))
                           ? ". Their rows may be cold, and then need the object store"
                           : "";
    if (s->is_filling) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "filling \"%.63s\": %" PRIu64 " of %" PRIu64 " series%s", view->name,
                           s->fill_done, s->fill_total, cold);
    } else {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "refreshing \"%.63s\": %" PRIu64 " buckets are dirty%s", view->name,
                           s->dirty_count, cold);
    }
}

/* Tries a refresh locally, and fails the statement if the buckets cannot be computed. The leader
 * would keep failing in the same way, so waiting would be pointless. */
static void check_computable(const struct bucket_wait *w, const struct tsdb_view *v,
                             const struct table *view)
{
    const struct sql_execution *x = w->x;
    const struct rollup_state *s = rollups_find(v->version->rollups, view->id);
    if (!rollup_has_states(&view->declared.rollup) || s == NULL || s->marks.count == 0) {
        return;
    }
    bool was_paused = sql_guard_pause();
    struct rollup_engine *engine = sql_view_engine_open(x->context->settings->io);
    const struct table *t = catalog_table_of_id(v->version->catalog, s->source_id);
    engine->hides_series =
        (sql_rights_on(x->context->settings, t->database, t->name) & ACCESS_SELECT) == 0;
    struct buf body = {0};
    struct err e;
    if (rollup_refresh_make(v, engine, &(struct rollup_pass){.view_id = view->id}, &body, &e) ==
        ERR_INVALID) {
        sql_fail(x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "cannot store a bucket of the %s", e.text);
        sql_hint(x->context,
                 "Correct the rows, or create the view again with a query that takes them. "
                 "Until then those rows do not expire.");
    }
    buf_deinit(&body);
    sql_view_engine_close(engine);
    sql_guard_resume(was_paused);
}

/* Discards the stale buckets of series that cannot be recomputed. Returns true once every series
 * has been refreshed or has lost its stale buckets. */
static bool discard_stuck(struct bucket_wait *w, const struct tsdb_view *v,
                          const struct table *view)
{
    struct sql_execution *x = w->x;
    const struct sql_backend *b = x->backend;
    if (b->monotonic_ms(b->self) < w->walk_ms) {
        return false;
    }
    bool was_paused = sql_guard_pause();
    struct rollup_engine *engine = sql_view_engine_open(x->context->settings->io);
    struct rollup_walk walk = {view->id, w->index, w->series_id};
    struct buf body = {0};
    struct err e;
    if (rollup_refresh_find_stuck(v, engine, &walk, &body, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
    } else if (body.size > 0) {
        (void)propose_change(x, view, (struct rollup_change){.action = ROLLUP_DISCARD}, &body);
    }
    w->series_id = walk.series_id;
    w->walk_ms = b->monotonic_ms(b->self) + WALK_MS;
    buf_deinit(&body);
    sql_view_engine_close(engine);
    sql_guard_resume(was_paused);
    return walk.series_id == UINT64_MAX;
}

/* Polls the view's status. Returns true if the buckets are stored, or if waiting cannot succeed. */
static bool has_ended(struct bucket_wait *w, bool reports)
{
    struct sql_execution *x = w->x;
    const struct sql_backend *b = x->backend;
    struct tsdb_view *v = NULL;
    struct err e;
    if (b->pin(b->self, false, &v, &e) != ERR_OK) {
        return !sql_fail_with(x->context, &e);
    }
    const struct table *view = catalog_table_of_id(v->version->catalog, w->view_id);
    bool ended = true;
    if (view == NULL) {
        sql_fail(x->context, SQLSTATE_UNDEFINED_TABLE, "the materialized view was dropped");
    } else {
        struct rollup_status s = rollup_status_of(v->version, view, sql_now_ms(x->context));
        if (w->index == 0) {
            w->index = v->index;
        }
        w->can_freeze = rollup_can_freeze(rollups_find(v->version->rollups, view->id), w->last);
        ended = w->can_freeze || s.pending_index > w->index;
        bool discards = w->erases && rollup_has_states(&view->declared.rollup);
        if (!ended && discards) {
            ended = discard_stuck(w, v, view);
        } else if (!ended && reports) {
            check_computable(w, v, view);
        }
        ended |= sql_failed(x->context);
        if (!ended && reports) {
            report_progress(x, v, view, &s);
        }
    }
    b->unpin(b->self, v);
    return ended;
}

/* Tells the leader that a statement is waiting for the view's refresh. A user who may not refresh
 * the view just waits for the regular refresh. */
static bool announce_wait(struct sql_execution *x, const struct table *view)
{
    struct buf body = {0};
    bool ok =
        (sql_rights_on(x->context->settings, view->database, view->name) & ACCESS_DEFINE) == 0 ||
        propose_change(x, view, (struct rollup_change){.action = ROLLUP_AWAIT}, &body);
    buf_deinit(&body);
    return ok;
}

static bool await(struct bucket_wait w, const struct table *view)
{
    struct sql_execution *x = w.x;
    const struct sql_backend *b = x->backend;
    if (sql_failed(x->context) || has_ended(&w, false) || b->pause == NULL ||
        !announce_wait(x, view)) {
        return w.can_freeze;
    }
    uint64_t report_ms = b->monotonic_ms(b->self) + PROGRESS_MS;
    for (uint64_t pause_ms = 1; sql_continue(x->context); pause_ms += pause_ms < POLL_MS_MAX) {
        bool reports = b->monotonic_ms(b->self) >= report_ms;
        if (has_ended(&w, reports)) {
            return w.can_freeze;
        }
        /* The leader refuses the repeat if a full disk leaves no room for the buckets. */
        if (reports && !announce_wait(x, view)) {
            return false;
        }
        report_ms += reports ? PROGRESS_MS : 0;
        b->pause(b->self, pause_ms);
    }
    sql_hint(x->context, "The refresh goes on in the background.");
    return false;
}

void sql_absorb_late_rows(struct sql_execution *x, uint64_t table_id, int64_t last,
                          enum rollup_action action)
{
    const struct sql_backend *b = x->backend;
    struct tsdb_view *v = NULL;
    struct err e;
    if (sql_failed(x->context) ||
        (b->pin(b->self, false, &v, &e) != ERR_OK && !sql_fail_with(x->context, &e))) {
        return;
    }
    int64_t first = rollups_first_late(v->version->rollups, table_id);
    struct catalog *catalog = catalog_ref(v->version->catalog);
    b->unpin(b->self, v);
    const struct table *t = catalog_table_of_id(catalog, table_id);
    struct buf body = {0};
    if (first < INT64_MAX && first <= last &&
        propose_change(x, t, (struct rollup_change){.action = action, .last = last}, &body)) {
        const struct table *levels[ROLLUP_LEVELS_MAX];
        size_t count = history_levels_of(catalog, t, levels);
        for (size_t i = 0; i < count; i++) {
            (void)await((struct bucket_wait){.x = x, .view_id = levels[i]->id, .last = last},
                        levels[i]);
        }
    }
    buf_deinit(&body);
    catalog_unref(catalog);
}

bool sql_await_buckets(struct sql_execution *x, const struct table *view, int64_t last)
{
    if (table_is_history(view) && last < INT64_MAX) {
        sql_absorb_late_rows(x, view->declared.rollup.source_id, last, ROLLUP_ABSORB);
    }
    return await((struct bucket_wait){.x = x, .view_id = view->id, .last = last}, view);
}

void sql_remove_stale_buckets(struct sql_execution *x, const struct table *view)
{
    (void)await(
        (struct bucket_wait){.x = x, .view_id = view->id, .last = INT64_MAX, .erases = true}, view);
}
