/* SPDX-License-Identifier: Apache-2.0 */
/* Picks the widest materialized view that can answer a scan, and lists the views beneath it as
 * fallback levels. */
#include "tsdb/rollup/rollup_plan.h"

#include "base/mem.h"
#include "tsdb/catalog/history.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/rollup.h"
#include "tsdb/rollup/rollup_twins.h"

static bool can_answer(const struct rollup_definition *d, const struct scan_request *r)
{
    bool can = r->partial && r->predicate_count == 0 && d->source_id == r->table->id &&
               (r->scale.width == 0 || rollup_divides(d, r->scale.width, r->scale.origin));
    for (size_t i = 0; can && i < r->aggregate_count; i++) {
        can = rollup_word_of(d, &r->aggregates[i]) != SIZE_MAX;
    }
    return can;
}

bool rollup_source_is_changed(const struct tsdb_view *v, uint64_t table_id)
{
    for (size_t i = 0; i < v->changed_table_count; i++) {
        if (v->changed_tables[i] == table_id) {
            return true;
        }
    }
    return false;
}

/* Adds a view and its parents as levels. A view created after the transaction's snapshot has no
 * state and no buckets, and is skipped. */
static void add_levels(struct rollup_plan *p, const struct tsdb_view *v, const struct table *view,
                       bool only_frozen)
{
    p->level_count = 0;
    for (size_t i = 0; view != NULL && table_is_rollup(view) && i < ROLLUP_LEVELS_MAX; i++) {
        const struct rollup_state *s = rollups_find(v->version->rollups, view->id);
        if (s != NULL) {
            p->levels[p->level_count++] =
                (struct rollup_level){view, s, INT64_MIN, only_frozen ? s->frozen : s->watermark};
        }
        view = catalog_table_of_id(v->version->catalog, view->declared.rollup.parent_id);
    }
}

/* Restricts each level to the buckets that match the table's current rows: those that are not
 * frozen at this level or any level beneath it. */
static void leave_out_frozen(struct rollup_plan *p, const struct table *source)
{
    int64_t first = source->time_floor;
    for (size_t i = p->level_count; i-- > 0;) {
        const struct rollup_state *s = p->levels[i].state;
        first = rollup_round_up(&s->scale, s->frozen > first ? s->frozen : first);
        p->levels[i].first = first;
    }
}

static bool has_whole_bucket(const struct rollup_level *l, const struct scan_request *r)
{
    const struct bucket_scale *scale = &l->state->scale;
    int64_t first = rollup_round_up(scale, r->from > l->first ? r->from : l->first);
    return first < (r->until < l->end ? rollup_round_down(scale, r->until + 1) : l->end);
}

/* Returns whether a view may serve the scan. A state view counts only the rows that meet its
 * conditions, so it must be view 'family_id' or be stacked on it. */
static bool is_of_family(const struct rollups *all, const struct table *view, uint64_t family_id)
{
    return family_id == 0 ? !rollup_has_states(&view->declared.rollup)
                          : view->id == family_id ||
                                rollups_is_stacked_on(all, rollups_find(all, view->id), family_id);
}

/* Chooses the usable view with the widest buckets. 'family_id' is the base of the state views that
 * may be used. With 0, only views that storage computes may be used. */
static bool choose_widest(struct rollup_plan *p, const struct tsdb_view *v,
                          const struct scan_request *r, uint64_t family_id)
{
    const struct rollups *all = v->version->rollups;
    const struct table *widest = NULL;
    for (size_t i = 0; i < rollups_count(all); i++) {
        const struct rollup_state *s = all->items[i];
        if (s->source_id != r->table->id ||
            (widest != NULL && s->scale.width <= widest->declared.rollup.width)) {
            continue;
        }
        const struct table *view = catalog_table_of_id(v->version->catalog, s->id);
        if (view != NULL && is_of_family(all, view, family_id) &&
            can_answer(&view->declared.rollup, r)) {
            add_levels(p, v, view, false);
            leave_out_frozen(p, r->table);
            if (has_whole_bucket(&p->levels[0], r)) {
                widest = view;
            }
        }
    }
    add_levels(p, v, widest, false);
    leave_out_frozen(p, r->table);
    return widest != NULL;
}

enum err_code rollup_plan_choose(struct scan_request *r, const struct tsdb_view *v,
                                 uint64_t rollup_id, bool without_rollups, struct err *e)
{
    /* Dirty marks do not cover the transaction's own changes, so after such changes only frozen
     * buckets may be read (safety-rules-rollups.md R11). */
    bool only_frozen = without_rollups || rollup_source_is_changed(v, r->table->id);
    if (rollup_id == 0 && (only_frozen || !r->partial || v->version->rollups == NULL)) {
        return ERR_OK;
    }
    struct rollup_plan *p = arena_array(&r->arena, 1, sizeof *p);
    if (rollup_id == 0) {
        r->rollup = choose_widest(p, v, r, 0) ? p : NULL;
        return ERR_OK;
    }
    const struct table *view = catalog_table_of_id(v->version->catalog, rollup_id);
    if (view == NULL || !table_is_rollup(view)) {
        return err_set(e, ERR_NOT_FOUND, "the materialized view was dropped");
    }
    if (!can_answer(&view->declared.rollup, r)) {
        return err_set(e, ERR_INVALID, "the buckets of \"%s\" cannot answer this scan", view->name);
    }
    p->reads_frozen = true;
    add_levels(p, v, view, only_frozen);
    r->rollup = p->level_count > 0 ? p : NULL;
    return ERR_OK;
}

enum err_code rollup_plan_history(struct scan_request *r, const struct tsdb_view *v,
                                  bool without_rollups, struct err *e)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(v->version->catalog, r->table, levels);
    struct buf why = {0};
    bool can = count > 0;
    for (size_t i = 0; can && i < count; i++) {
        can = history_can_answer(levels[i], r, &why);
    }
    buf_deinit(&why);
    if (!can) {
        return err_set(e, ERR_INVALID, "the history of \"%s\" cannot answer this scan",
                       r->table->name);
    }
    struct rollup_plan *p = arena_array(&r->arena, 1, sizeof *p);
    p->reads_frozen = true;
    p->is_history = true;
    add_levels(p, v, levels[count - 1],
               without_rollups || rollup_source_is_changed(v, r->table->id));
    for (size_t i = 0; i < p->level_count && r->scale.width != 0; i++) {
        struct rollup_level *l = &p->levels[i];
        if (!rollup_divides(&l->view->declared.rollup, r->scale.width, r->scale.origin)) {
            l->end = l->state->frozen;
        }
    }
    r->rollup = p->level_count > 0 ? p : NULL;
    return ERR_OK;
}

void rollup_plan_for_states(struct rollup_plan *p, const struct tsdb_view *v,
                            const struct rollup_demand *demand)
{
    const struct catalog *catalog = v->version->catalog;
    bool only_frozen = demand->without_rollups || rollup_source_is_changed(v, demand->source->id);
    const struct scan_request r = {.table = catalog_table_of_id(catalog, demand->source->id),
                                   .from = demand->from,
                                   .until = demand->until,
                                   .scale = demand->scale,
                                   .partial = true};
    p->level_count = 0;
    p->reads_frozen = demand->is_content;
    if (demand->is_content) {
        add_levels(p, v, catalog_table_of_id(catalog, demand->view_id), only_frozen);
    } else if (!only_frozen && r.table != NULL) {
        (void)choose_widest(p, v, &r, demand->view_id);
    }
    for (size_t i = 0; i < p->level_count; i++) {
        struct rollup_level *l = &p->levels[i];
        l->first = demand->stored_from > l->first ? demand->stored_from : l->first;
    }
}

bool rollup_plan_has_frozen(const struct rollup_plan *p)
{
    for (size_t i = 0; p != NULL && p->reads_frozen && i < p->level_count; i++) {
        if (p->levels[i].state->frozen > INT64_MIN) {
            return true;
        }
    }
    return false;
}

bool rollup_plan_nearest_frozen(const struct rollup_plan *p, bool down, int64_t time, int64_t *out)
{
    const struct rollup_state *source = NULL; /* of 'time', or else of the last frozen time */
    for (size_t i = 0; i < p->level_count && (source == NULL || source->frozen <= time); i++) {
        const struct rollup_state *s = p->levels[i].state;
        source = s->frozen > (source != NULL ? source->frozen : INT64_MIN) ? s : source;
    }
    if (source == NULL || (!down && time >= source->frozen)) {
        return false;
    }
    *out =
        down ? rollup_round_down(&source->scale, time < source->frozen ? time : source->frozen - 1)
             : rollup_round_up(&source->scale, time);
    return true;
}

void rollup_plan_add_span(struct series_span *x, const struct tsdb_view *v,
                          const struct scan_request *r, const struct series *const *series,
                          size_t count)
{
    if (!rollup_plan_has_frozen(r->rollup)) {
        return;
    }
    struct twin_room *rooms = mem_alloc((count + 1) * sizeof *rooms);
    const struct series **twins = mem_array(count + 1, sizeof(struct series *));
    for (size_t i = 0; i < r->rollup->level_count; i++) {
        const struct scan_request of_store = {
            .table = r->rollup->levels[i].view->store, .from = r->from, .until = r->until};
        size_t twin_count = 0;
        for (size_t j = 0; j < count; j++) {
            twins[twin_count] = rollup_twin_find(of_store.table, series[j]->id, &rooms[j]);
            twin_count += twins[twin_count] != NULL ? 1 : 0;
        }
        (void)series_span_add(x, v, &of_store, twins, twin_count);
    }
    mem_free(twins);
    mem_free(rooms);
}
