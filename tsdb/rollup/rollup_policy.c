/* SPDX-License-Identifier: Apache-2.0 */
/* Detects changes that reach buckets older than a materialized view's start_offset, so that the
 * writer can be warned. */
#include "tsdb/rollup/rollup_policy.h"

#include "tsdb/rollup/rollup_state.h"

enum { MONTH_DAYS = 30, DAY_MS = 86400000 };

static void add_loss(struct write_losses *losses, enum write_loss_kind kind, uint64_t view_id)
{
    struct write_losses one = {0};
    one.of[kind] = (struct write_loss){.count = 1, .table_id = view_id};
    write_losses_add(losses, &one);
}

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

void rollup_count_followed_rows(const struct tsdb *db, const struct write_batch *w, int64_t cutoff,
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

void rollup_count_followed_range(const struct tsdb *db, uint64_t input_id, struct time_range times,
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

void rollup_count_change(const struct tsdb *db, const struct rollup_change *change,
                         struct write_losses *losses)
{
    const struct rollup_state *s = rollups_find(db->versions.current->rollups, change->view_id);
    struct table *view = NULL;
    if (change->action == ROLLUP_DELETE &&
        catalog_find(db->versions.current->catalog, change->database, change->view, &view, NULL) ==
            ERR_OK) {
        rollup_count_followed_range(db, view->id, (struct time_range){change->first, change->last},
                                    losses);
    } else if (change->action == ROLLUP_KEEP && s != NULL &&
               rollup_first_dirty(s) <= change->last) {
        add_loss(losses, WRITE_LOSS_STALE_BUCKETS, s->id);
    }
}
