/* SPDX-License-Identifier: Apache-2.0 */
/* Implements ACCEPT_CLOCK for materialized views: moves back the watermarks and frozen boundaries
 * that a wrong clock has put into the future. */
#include "tsdb/rollup/rollup_rewind.h"

#include "base/check.h"
#include "proto/clock_change.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_store.h"
#include "tsdb/rollup/rollup_stored.h"

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

/* Returns the latest time that a correct clock may show now, allowing for clock skew. */
static int64_t present_end(const struct table *view, uint64_t now_ms)
{
    return rollup_has_clock(&view->declared.rollup)
               ? rollup_time_at(view->store, (int64_t)now_ms + CLOCK_SKEW_MS_MAX)
               : INT64_MAX;
}

bool rollup_is_frozen_ahead(const struct version *v, const struct table *view, uint64_t now_ms)
{
    const struct rollup_state *s = rollups_find(v->rollups, view->id);
    return s != NULL && s->frozen > rollup_round_up(&s->scale, present_end(view, now_ms));
}

bool rollup_is_frozen_at(const struct version *v, const struct table *view, uint64_t now_ms)
{
    const struct rollup_state *s = rollups_find(v->rollups, view->id);
    return s != NULL && rollup_has_clock(&view->declared.rollup) &&
           s->frozen > rollup_time_at(view->store, (int64_t)now_ms);
}

/* --- proposing --- */

enum err_code rollup_rewind_prepare(const struct tsdb_view *v, uint64_t now_ms, struct buf *body,
                                    struct err *e)
{
    for (size_t i = 0; i < rollups_count(v->version->rollups); i++) {
        const struct rollup_state *s = v->version->rollups->items[i];
        const struct table *view = catalog_table_of_id(v->version->catalog, s->id);
        struct rollup_tally frozen;
        if (!rollup_is_frozen_ahead(v->version, view, now_ms)) {
            continue;
        }
        if (rollup_stored_tally(v, view, s->frozen - 1, UINT64_MAX, &frozen, e) != ERR_OK) {
            return err_wrap(e, "reading the buckets of \"%s\"", view->name);
        }
        int64_t end =
            frozen.count > 0 ? rollup_round_up(&s->scale, frozen.start_last + 1) : INT64_MIN;
        clock_change_put_range(body, &(struct empty_range){s->id, v->index, s->frozen, end});
    }
    return ERR_OK;
}

/* --- applying --- */

/* The lowest frozen boundary that keeps all stored buckets, as far as the body proves it. */
static int64_t stored_end_of(const struct rollup_state *s, struct bytes body)
{
    struct cursor in = cursor_of(body);
    for (struct empty_range r; clock_change_next_range(&in, &r);) {
        if (r.view_id == s->id && r.frozen == s->frozen && r.index >= s->refresh_index) {
            return r.stored_end;
        }
    }
    return s->frozen;
}

static int64_t choose_frozen(const struct store_change *c, const struct version *next,
                             struct bytes body)
{
    const struct rollup_state *s = rollups_find(next->rollups, c->view->id);
    const struct catalog *before = c->db->versions.current->catalog;
    int64_t frozen = later(stored_end_of(s, body), c->view->time_floor);
    frozen = later(frozen, catalog_table_of_id(next->catalog, rollup_input_id(s))->time_floor);
    /* The wrong clock has expired the view's own buckets, so it is unknown which past buckets have
     * lost their rows. Keep everything up to the present frozen. */
    if (catalog_table_of_id(before, s->id)->time_floor > c->view->time_floor) {
        frozen = later(
            frozen, rollup_time_at(c->view->store, (int64_t)(tsdb_commit_time_us(c->db) / 1000)));
    }
    frozen = rollup_round_up(&s->scale, frozen);
    return frozen < s->frozen ? frozen : s->frozen;
}

static void cut_marks(struct rollup_state *s, uint64_t now_ms)
{
    size_t count = 0;
    for (size_t i = 0; i < s->marks.count; i++) {
        struct rollup_mark mark = s->marks.items[i];
        if (mark.first >= s->watermark) {
            continue;
        }
        if (mark.last >= s->watermark) {
            mark.last = s->watermark - 1;
        }
        if (mark.time_ms > now_ms) {
            mark.time_ms = now_ms;
        }
        s->marks.items[count++] = mark;
    }
    s->marks.count = count;
}

/* Removes the stored buckets from the new watermark on. Deletes do not mark such buckets as dirty,
 * so they would outlive their rows. */
static void remove_unstored(struct store_change *c, struct version *next, int64_t watermark)
{
    store_change_remove_all(c, (struct time_range){watermark, INT64_MAX});
    store_change_end(c, next);
}

static void rewind_view(struct store_change *c, struct version *next, struct bytes body)
{
    uint64_t now_ms = tsdb_commit_time_us(c->db) / 1000;
    struct rollup_state *s = rollups_edit(&next->rollups, c->view->id);
    int64_t frozen =
        rollup_is_frozen_ahead(next, c->view, now_ms) ? choose_frozen(c, next, body) : s->frozen;
    /* The next ROLLUP_ADVANCE marks the buckets that are no longer frozen as dirty. */
    int64_t watermark =
        frozen < s->frozen ? frozen : later(frozen, rollup_watermark_at(c->view, now_ms));
    CHECK(watermark <= s->watermark);
    if (watermark == s->watermark) {
        return;
    }
    if (frozen < s->frozen) {
        rollup_coverage_close(&s->coverage, (struct rollup_gap){.times = {frozen, INT64_MAX}});
    }
    s->frozen = frozen;
    s->watermark = watermark;
    cut_marks(s, now_ms);
    remove_unstored(c, next, watermark);
    rollups_mark_stacked(&next->rollups, c->view->id,
                         rollup_mark_of_all(c->db, c->index, watermark, INT64_MAX));
}

void rollup_rewind(struct tsdb *db, struct version *next, struct bytes body, uint64_t index)
{
    uint64_t now_ms = tsdb_commit_time_us(db) / 1000;
    if (next->rollups != NULL && next->rollups->time_ms > now_ms) {
        rollups_set_time(&next->rollups, now_ms);
    }
    for (size_t i = 0; i < rollups_count(next->rollups); i++) {
        const struct rollup_state *s = next->rollups->items[i];
        const struct table *view = catalog_table_of_id(next->catalog, s->id);
        /* A rewrite is still loading the frozen buckets of a view that is being filled. */
        if (s->watermark > present_end(view, now_ms) && !view->declared.is_filling) {
            rewind_view(&(struct store_change){.db = db, .view = view, .index = index}, next, body);
        }
    }
}
