/* SPDX-License-Identifier: Apache-2.0 */
/* Unfreezes the buckets whose rows are back (rule R19). The proof is that each of them equals what
 * its rows give, so unfreezing changes no result. */
#include <inttypes.h>

#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_walk.h"
#include "sql/restore/restorer.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/ended/series_cursor.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* Returns a time after the start of the last bucket that differs, or 'first' if none does. */
static int64_t compare_series(const struct table *view, struct bucket_walk *stored,
                              struct bucket_walk *computed, int64_t first)
{
    for (int64_t time = INT64_MIN;;) {
        int64_t a = bucket_walk_seek(stored, time);
        int64_t b = bucket_walk_seek(computed, time);
        if (a == BUCKET_WALK_END && b == BUCKET_WALK_END) {
            int64_t invalid = later(stored->invalid, computed->invalid);
            return invalid > INT64_MIN ? later(first, invalid + 1) : first;
        }
        time = (a < b ? a : b) + 1;
        if (a != b || !rollup_buckets_match(&view->declared.rollup, bucket_walk_current(stored),
                                            bucket_walk_current(computed))) {
            first = later(first, time);
        }
    }
}

/* Unfreezing closes gaps. But where an earlier statement could not merge old buckets, the rows lack
 * the same data as the history. Returns the end of those buckets, or 'first' if that is later. */
static int64_t skip_unmerged(const struct rollup_state *s, int64_t first)
{
    for (size_t i = 0; i < s->coverage.count; i++) {
        const struct rollup_gap *gap = &s->coverage.gaps[i];
        if (gap->cause == GAP_RESTORED || gap->cause == GAP_SEVERAL) {
            first = later(first, gap->times.last < s->frozen ? gap->times.last + 1 : s->frozen);
        }
    }
    return rollup_round_up(&s->scale, first);
}

/* Returns the time from which all frozen buckets equal their rows. */
static int64_t find_complete(struct restorer *r, const struct tsdb_view *v,
                             const struct table *view, int64_t first)
{
    struct sql_context *c = r->x->context;
    const struct rollup_state *state = rollups_find(v->version->rollups, view->id);
    const struct table *source = catalog_table_of_id(v->version->catalog, state->source_id);
    struct series_cursor *cursor = series_cursor_open(v, source, series_all());
    struct bucket_walk stored;
    struct bucket_walk computed;
    bucket_walk_init(&stored, c, v, view, view->id);
    bucket_walk_init(&computed, c, v, view, state->parent_id);
    const struct series *s = NULL;
    for (uint64_t done = 0;
         first < state->frozen && !sql_failed(c) && (s = series_cursor_next(cursor)) != NULL;
         done++) {
        bucket_walk_begin(&stored, s, (struct time_range){first, state->frozen - 1});
        bucket_walk_begin(&computed, s, (struct time_range){first, state->frozen - 1});
        first = rollup_round_up(&state->scale, compare_series(view, &stored, &computed, first));
        if (stored.failure.code != ERR_OK) {
            sql_fail_with(c, &stored.failure);
        }
        if (computed.failure.code != ERR_OK) {
            sql_fail_with(c, &computed.failure);
        }
        restore_report_progress(r, view->name, "series verified", done,
                                series_set_total(source->series));
    }
    bucket_walk_deinit(&stored);
    bucket_walk_deinit(&computed);
    struct err e;
    if (series_cursor_close(cursor, ERR_OK, &e) != ERR_OK) {
        sql_fail_with(c, &e);
    }
    return first;
}

static void report(struct restorer *r, const struct restore_item *item, int64_t wanted,
                   int64_t before)
{
    const struct sql_backend *b = r->x->backend;
    struct tsdb_view *v = NULL;
    const struct table *view = restore_pin(r, item, &v);
    if (view == NULL) {
        return;
    }
    int64_t frozen = rollup_frozen_in(v, view);
    if (frozen < before) {
        log_info(b->log, "sql", "buckets-unfrozen",
                 "view_id=%" PRIu64 " from=%" PRId64 " until=%" PRId64, view->id, frozen, before);
    }
    if (frozen > wanted) {
        RESTORE_NOTICE(r,
                       "the buckets of \"%s\" before %s stay frozen, because their rows are not "
                       "provably all back",
                       view->name,
                       sql_view_time_text(r->x->arena,
                                          catalog_table_of_id(v->version->catalog,
                                                              view->declared.rollup.source_id),
                                          frozen));
    }
    b->unpin(b->self, v);
}

bool restore_unfreeze(struct restorer *r, const struct restore_item *item)
{
    struct tsdb_view *v = NULL;
    const struct table *view = restore_pin(r, item, &v);
    if (view == NULL) {
        return false;
    }
    const struct rollup_state *s = rollups_find(v->version->rollups, view->id);
    const struct table *input = catalog_table_of_id(v->version->catalog, rollup_input_id(s));
    int64_t wanted = rollup_round_up(
        &s->scale, later(item->frozen_min, later(view->time_floor, input->time_floor)));
    if (wanted < s->frozen) {
        int64_t first = table_is_history(view) ? skip_unmerged(s, wanted) : wanted;
        const struct rollup_change change = {.action = ROLLUP_UNFREEZE,
                                             .first = find_complete(r, v, view, first),
                                             .last = s->frozen - 1,
                                             .index = v->index};
        if (!sql_failed(r->x->context) &&
            (change.first > change.last || restore_change_buckets(r, view, change))) {
            report(r, item, wanted, s->frozen);
        }
    }
    r->x->backend->unpin(r->x->backend->self, v);
    return !sql_failed(r->x->context);
}

/* Unfreezes a view unless it is restored itself. Returns its boundary. */
static int64_t unfreeze_if_newer(struct restorer *r, const struct tsdb_view *before,
                                 const struct table *view, int64_t frozen_min)
{
    int64_t frozen = rollup_frozen_in(before, view);
    if (frozen <= frozen_min || !table_is_among(view, TABLES_NAMED) ||
        restore_item_of_live(r, view->id) != NULL || sql_failed(r->x->context)) {
        return frozen;
    }
    const struct restore_item item = {
        .name = view->name, .live_id = view->id, .frozen_min = frozen_min};
    struct tsdb_view *v = NULL;
    const struct table *live = restore_unfreeze(r, &item) ? restore_pin(r, &item, &v) : NULL;
    if (live != NULL) {
        frozen = rollup_frozen_in(v, live);
        r->x->backend->unpin(r->x->backend->self, v);
    }
    return frozen;
}

void restore_unfreeze_newer_views(struct restorer *r, const struct restore_item *item)
{
    struct tsdb_view *v = NULL;
    const struct table *t = restore_pin(r, item, &v);
    if (t == NULL) {
        return;
    }
    /* A finer level that was added later is empty where only a coarser one has history. There it
     * equals its rows, but that proves nothing. */
    const struct table *levels[ROLLUP_LEVELS_MAX];
    int64_t frozen = INT64_MIN;
    for (size_t i = history_levels_of(v->version->catalog, t, levels); i-- > 0;) {
        frozen = later(frozen, unfreeze_if_newer(r, v, levels[i], frozen));
    }
    const struct rollup_state *s = NULL;
    for (size_t at = 0; (s = rollups_next_of(v->version->rollups, t->id, &at)) != NULL;) {
        const struct table *view = catalog_table_of_id(v->version->catalog, s->id);
        if (!table_is_history(view)) {
            (void)unfreeze_if_newer(r, v, view, INT64_MIN);
        }
    }
    restore_unpin(r, v);
}
