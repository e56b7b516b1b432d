/* SPDX-License-Identifier: Apache-2.0 */
/* Detects changes that reach frozen buckets, or buckets older than a view's start_offset. */
#include "tsdb/rollup/rollup_policy.h"

#include "tsdb/rollup/late_marks.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_twins.h"

enum { MONTH_DAYS = 30, DAY_MS = 86400000 };

static void add_loss(struct write_losses *losses, enum write_loss_kind kind, uint64_t view_id)
{
    struct write_losses one = {0};
    one.of[kind] = (struct write_loss){.count = 1, .table_id = view_id};
    write_losses_add(losses, &one);
}

/* --- frozen buckets --- */

/* The start of the first bucket that is within the retention of the view. */
static int64_t first_kept(const struct version *v, const struct rollup_state *s, uint64_t now_ms)
{
    return rollup_round_up(&s->scale,
                           table_floor_at(catalog_table_of_id(v->catalog, s->id)->store, now_ms));
}

/* With 'store', it counts only the rows of series that have buckets there. */
static uint64_t count_rows(const struct write_batch *w, int64_t first, int64_t end,
                           const struct table *store)
{
    uint64_t count = 0;
    const struct write_series *known = NULL;
    bool counts = true;
    for (size_t row = 0; row < w->row_count; row++) {
        if (write_batch_time(w, row) < first || write_batch_time(w, row) >= end) {
            continue;
        }
        if (store != NULL && write_batch_series(w, row) != known) {
            known = write_batch_series(w, row);
            counts = known->series == NULL || rollup_twin_exists(store, known->series->id);
        }
        count += counts ? 1 : 0;
    }
    return count;
}

/* Does not count rows before the table's cutoff, which are reported as expired, or rows past the
 * view's own retention. A view that leaves rows out goes before a level, which only may count them twice. */
static void count_frozen(const struct tsdb *db, const struct effect *x, struct write_losses *losses)
{
    const struct write_batch *w = x->new;
    const struct version *v = db->versions.current;
    uint64_t now_ms = tsdb_commit_time_us(db) / 1000;
    struct write_loss of_view = {0};
    struct write_loss of_level = {0};
    const struct rollup_state *s = NULL;
    for (size_t at = 0; (s = rollups_next_of(v->rollups, w->table->id, &at)) != NULL;) {
        int64_t first = w->table->time_floor;
        first = x->cutoff > first ? x->cutoff : first;
        if (first >= s->frozen || (x->kind == EFFECT_INSERT && x->times.first >= s->frozen)) {
            continue;
        }
        int64_t kept = first_kept(v, s, now_ms);
        first = kept > first ? kept : first;
        bool joins = late_marks_apply_to(v, s);
        struct write_loss *most = joins ? &of_level : &of_view;
        uint64_t count = count_rows(w, first, s->frozen,
                                    joins ? catalog_table_of_id(v->catalog, s->id)->store : NULL);
        if (count > most->count) {
            *most = (struct write_loss){.count = count, .table_id = s->id};
        }
    }
    write_losses_add(losses, &(struct write_losses){.of[WRITE_LOSS_FROZEN_ROWS] =
                                                        of_view.count > 0 ? of_view : of_level});
}

static void count_frozen_delete(const struct tsdb *db, uint64_t table_id, struct time_range times,
                                struct write_losses *losses)
{
    const struct version *v = db->versions.current;
    for (size_t i = 0; i < rollups_count(v->rollups); i++) {
        const struct rollup_state *s = v->rollups->items[i];
        if (s->source_id != table_id || times.first >= s->frozen) {
            continue;
        }
        /* SQL and history_observe() report what remains of history. */
        if (table_is_history(catalog_table_of_id(v->catalog, s->id))) {
            continue;
        }
        int64_t kept = first_kept(v, s, tsdb_commit_time_us(db) / 1000);
        if (kept < s->frozen && kept <= times.last && times.first <= times.last) {
            add_loss(losses, WRITE_LOSS_FROZEN_DELETES, s->id);
            return;
        }
    }
}

static void count_frozen_removal(const struct tsdb *db, const struct write_batch *w,
                                 struct write_losses *losses)
{
    if (!rollup_is_source(db->versions.current, w->table->id)) {
        return;
    }
    struct time_range times = {INT64_MAX, INT64_MIN};
    for (size_t row = 0; row < w->row_count; row++) {
        int64_t time = write_batch_time(w, row);
        times.first = time < times.first ? time : times.first;
        times.last = time > times.last ? time : times.last;
    }
    count_frozen_delete(db, w->table->id, times, losses);
}

/* --- the start_offset --- */

/* Returns now minus the view's start_offset, in the view's time unit. The sums cannot overflow,
 * because the month and day fields have 32 bits. */
static int64_t offset_start(const struct table *view, uint64_t now_ms)
{
    const struct rollup_offset *o = &view->declared.rollup.start_offset;
    int64_t days = ((int64_t)o->months * MONTH_DAYS) + o->days;
    int64_t ms = (int64_t)now_ms - (days * DAY_MS) - (o->micros / 1000);
    return rollup_time_at(view->store, ms);
}

/* Finds the times older than the view's start_offset at which a change of 'input_id' still reaches
 * the view. 'input_id' is the table or a view beneath it. A frozen bucket at any level in between
 * blocks the change. Returns false if there are no such times. */
static bool find_followed(const struct tsdb *db, const struct rollup_state *s, uint64_t input_id,
                          struct time_range *out)
{
    const struct version *v = db->versions.current;
    if (s->source_id != input_id && !rollups_is_stacked_on(v->rollups, s, input_id)) {
        return false;
    }
    const struct table *view = catalog_table_of_id(v->catalog, s->id);
    if (!view->declared.rollup.start_offset.is_set) {
        return false;
    }
    int64_t end = offset_start(view, tsdb_commit_time_us(db) / 1000);
    out->first = INT64_MIN;
    for (; s != NULL && s->id != input_id; s = rollups_find(v->rollups, s->parent_id)) {
        if (s->frozen > out->first) {
            out->first = s->frozen;
        }
    }
    if (out->first >= end) {
        return false;
    }
    out->last = end - 1;
    return true;
}

static bool has_row_within(const struct write_batch *w, struct time_range times, int64_t cutoff)
{
    for (size_t row = 0; row < w->row_count; row++) {
        int64_t time = write_batch_time(w, row);
        if (time >= cutoff && time >= times.first && time <= times.last) {
            return true;
        }
    }
    return false;
}

static void count_followed_rows(const struct tsdb *db, const struct write_batch *w, int64_t cutoff,
                                struct write_losses *losses)
{
    const struct rollups *all = db->versions.current->rollups;
    const struct rollup_state *s = NULL;
    for (size_t at = 0; (s = rollups_next_of(all, w->table->id, &at)) != NULL;) {
        struct time_range followed;
        if (find_followed(db, s, w->table->id, &followed) && has_row_within(w, followed, cutoff)) {
            add_loss(losses, WRITE_LOSS_FOLLOWED, s->id);
        }
    }
}

static void count_followed_range(const struct tsdb *db, uint64_t input_id, struct time_range times,
                                 struct write_losses *losses)
{
    const struct rollups *all = db->versions.current->rollups;
    for (size_t i = 0; times.first <= times.last && i < rollups_count(all); i++) {
        struct time_range followed;
        if (find_followed(db, all->items[i], input_id, &followed) && times.first <= followed.last &&
            times.last >= followed.first) {
            add_loss(losses, WRITE_LOSS_FOLLOWED, all->items[i]->id);
        }
    }
}

/* --- effects --- */

static void count_range(const struct effect_context *c, const struct effect *x)
{
    if (series_selection_is_unmatched(&x->series)) {
        return;
    }
    if (!x->keeps_buckets) {
        count_frozen_delete(c->db, x->table->id, x->times, c->losses);
    }
    count_followed_range(c->db, x->table->id, x->times, c->losses);
}

void rollup_policy_observe(const struct effect_context *c, const struct effect *x)
{
    if (x->is_copy || rollups_count(c->db->versions.current->rollups) == 0) {
        return;
    }
    switch (x->kind) {
    case EFFECT_INSERT:
    case EFFECT_UPDATE:
        count_frozen(c->db, x, c->losses);
        count_followed_rows(c->db, x->new, x->cutoff, c->losses);
        break;
    case EFFECT_REMOVE:
        if (!x->keeps_buckets) {
            count_frozen_removal(c->db, x->old, c->losses);
        }
        count_followed_rows(c->db, x->old, INT64_MIN, c->losses);
        break;
    case EFFECT_DELETE_RANGE:
        count_range(c, x);
        break;
    case EFFECT_BUCKETS:
        if (x->action == ROLLUP_DELETE) {
            count_followed_range(c->db, x->table->id, x->times, c->losses);
        } else if (x->action == ROLLUP_KEEP && x->was_dirty) {
            add_loss(c->losses, WRITE_LOSS_STALE_BUCKETS, x->table->id);
        }
        break;
    case EFFECT_RETAG:
    case EFFECT_REFRESH:
    case EFFECT_RECALL:
    case EFFECT_NONE:
        break;
    }
}
