/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the levels of history in step with their definitions, and with deletes. */
#include "tsdb/rollup/history_hooks.h"

#include "proto/cluster_version.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/history.h"
#include "tsdb/core/id_list.h"
#include "tsdb/rollup/delete_rule.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_store.h"
#include "tsdb/rollup/rollup_twins.h"

static bool records_gaps(const struct catalog *c)
{
    return catalog_cluster_version(c) >= CLUSTER_VERSION_6;
}

/* A column that is new has had no values, and so gets no gap. */
static void add_gained(struct rollup_state *s, const struct table *old_source,
                       const struct rollup_definition *old, const struct rollup_definition *d)
{
    for (size_t i = 0; old_source != NULL && s->frozen > INT64_MIN && i < d->measure_count; i++) {
        const struct rollup_measure *m = &d->measures[i];
        if (m->word_id < old->history.word_id_next || m->column_id >= old_source->column_id_next) {
            continue;
        }
        const struct rollup_measure count = {.function = MEASURE_COUNT, .column_id = m->column_id};
        bool had_any = rollup_find_word(old, &count) != 0;
        rollup_coverage_add(
            &s->coverage,
            (struct rollup_gap){.cause = GAP_NOT_KEPT,
                                .subject = GAP_OF_COLUMN,
                                .id = m->column_id,
                                .functions = had_any ? 1U << m->function : GAP_ALL_FUNCTIONS,
                                .times = {INT64_MIN, s->frozen - 1}});
    }
}

void history_open_gaps(const struct catalog *before, const struct version *next,
                       struct rollup_state *(*edit)(void *self, uint64_t id), void *self)
{
    struct table_range changed = catalog_changed_tables(next->catalog, before);
    for (size_t i = changed.first; records_gaps(next->catalog) && i < changed.end; i++) {
        const struct table *view = catalog_table(next->catalog, i);
        if (rollups_find(next->rollups, view->id) == NULL) {
            continue;
        }
        const struct rollup_definition *d = &view->declared.rollup;
        const struct table *old = catalog_table_of_id(before, view->id);
        if (old != NULL && old->declared.rollup.history.word_id_next < d->history.word_id_next) {
            add_gained(edit(self, view->id), catalog_table_of_id(before, d->source_id),
                       &old->declared.rollup, d);
        }
        const struct table *source = catalog_table_of_id(next->catalog, d->source_id);
        bool is_new_view = old == NULL && !table_is_history(view) && d->parent_id == 0;
        int64_t end = is_new_view && source != NULL ? history_boundary(next, source) : INT64_MIN;
        if (end > INT64_MIN) {
            rollup_coverage_add(
                &edit(self, view->id)->coverage,
                (struct rollup_gap){.cause = GAP_LATER_VIEW, .times = {INT64_MIN, end - 1}});
        }
    }
}

static struct rollup_state *edit_state(void *version, uint64_t id)
{
    return rollups_edit(&((struct version *)version)->rollups, id);
}

static bool gains_old_column(const struct catalog *before, const struct rollup_definition *old,
                             const struct rollup_definition *d)
{
    const struct table *source = catalog_table_of_id(before, old->source_id);
    bool gains = false;
    for (size_t i = 0; source != NULL && i < d->measure_count; i++) {
        gains |= d->measures[i].word_id >= old->history.word_id_next &&
                 d->measures[i].column_id < source->column_id_next;
    }
    return gains;
}

/* Stacks a level on new, finer ones. They begin where it is frozen. */
static void restack(struct rollups **all, const struct table *level)
{
    struct rollup_state *s = rollups_edit(all, level->id);
    uint64_t former_id = s->parent_id;
    int64_t frozen = s->frozen;
    s->parent_id = level->declared.rollup.parent_id;
    while (s->parent_id != former_id && s->parent_id != 0) {
        s = rollups_edit(all, s->parent_id);
        rollup_freeze(s, frozen);
    }
}

void history_follow_catalog(const struct tsdb *db, struct version *next, uint64_t index)
{
    const struct catalog *before = db->versions.current->catalog;
    struct table_range changed = catalog_changed_tables(next->catalog, before);
    for (size_t i = changed.first; i < changed.end; i++) {
        const struct table *level = catalog_table(next->catalog, i);
        const struct table *old =
            table_is_history(level) ? catalog_table_of_id(before, level->id) : NULL;
        if (old == NULL ||
            rollup_definitions_equal(&old->declared.rollup, &level->declared.rollup)) {
            continue;
        }
        rollups_edit(&next->rollups, level->id)->refresh_index = index;
        restack(&next->rollups, level);
        if (gains_old_column(before, &old->declared.rollup, &level->declared.rollup)) {
            rollups_mark(&next->rollups, level->id,
                         rollup_mark_of_all(db, index, INT64_MIN, INT64_MAX));
        }
    }
    history_open_gaps(before, next, edit_state, next);
}

/* --- deletes --- */

void history_freeze_stored(const struct tsdb *db, struct rollups **all, const struct table *view,
                           int64_t last)
{
    struct rollup_state *s = rollups_edit(all, view->id);
    int64_t dirty = rollup_first_dirty(s);
    rollups_freeze_stored(all, view->id, last);
    if (dirty < s->frozen && rollup_round_down(&s->scale, dirty) <= last &&
        table_is_history(view) && records_gaps(db->versions.current->catalog)) {
        rollup_coverage_add(&s->coverage, (struct rollup_gap){.cause = GAP_LATE_ROWS,
                                                              .times = {dirty, s->frozen - 1}});
    }
}

static void add_deleted_gaps(struct tsdb *db, const struct effect *x, uint64_t level_id,
                             bool removes)
{
    struct version next = versions_copy(&db->versions);
    struct time_range passed[2];
    size_t count = history_passed_times(&next, x->table, x->times, removes, passed);
    for (size_t i = 0; i < count; i++) {
        rollup_coverage_add(&rollups_edit(&next.rollups, level_id)->coverage,
                            (struct rollup_gap){.cause = GAP_DELETED, .times = passed[i]});
    }
    versions_put(&db->versions, next);
}

/* 'series' comes from effect_list_series(). NULL: all. */
static void remove_frozen(struct tsdb *db, const struct table *level, const struct id_list *series,
                          struct time_range times, uint64_t index)
{
    int64_t frozen = rollups_find(db->versions.current->rollups, level->id)->frozen;
    struct time_range starts = history_starts_within(level, times);
    if (starts.first >= frozen || starts.first > starts.last) {
        return;
    }
    starts.last = starts.last < frozen ? starts.last : frozen - 1;
    struct store_change c = {.db = db, .view = level, .index = index};
    if (series == NULL) {
        store_change_remove_all(&c, starts);
    }
    for (size_t i = 0; series != NULL && i < series->count; i++) {
        struct twin_room room;
        const struct series *twin =
            rollup_twin_find(level->store, series->items[i] / VGROUP_COUNT, &room);
        if (twin != NULL) {
            store_change_remove(&c, twin, starts);
        }
    }
    struct version next = versions_copy(&db->versions);
    store_change_end(&c, &next);
    if (series == NULL) {
        rollup_coverage_close(&rollups_edit(&next.rollups, level->id)->coverage,
                              (struct rollup_gap){.times = starts});
    }
    versions_put(&db->versions, next);
}

static void follow_delete(const struct effect_context *c, const struct effect *x)
{
    struct tsdb *db = c->db;
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(db->versions.current->catalog, x->table, levels);
    if (count == 0) {
        return;
    }
    bool has_tags = !series_selection_is_whole(&x->series);
    enum bucket_fate fate =
        delete_rule_fate(delete_shape_of(DELETE_BY_COMMAND, has_tags, x->times), HOLDER_HISTORY);
    bool removes = fate == FATE_REMOVE;
    struct id_list series = {0};
    if (removes && has_tags) {
        effect_list_series(db, x, &series);
    }
    for (size_t i = 0; removes && i < count; i++) {
        remove_frozen(db, levels[i], has_tags ? &series : NULL, x->times, c->index);
    }
    const struct version *v = db->versions.current;
    if (fate == FATE_FREEZE) {
        struct version next = versions_copy(&db->versions);
        history_freeze_stored(db, &next.rollups, levels[0], x->times.last);
        versions_put(&db->versions, next);
    } else if (removes ? history_is_cut(v, x->table, x->times)
                       : x->times.first < rollups_find(v->rollups, levels[0]->id)->frozen) {
        write_losses_add(c->losses,
                         &(struct write_losses){.of[WRITE_LOSS_FROZEN_DELETES] = {
                                                    .count = 1, .table_id = levels[0]->id}});
        if (records_gaps(v->catalog)) {
            add_deleted_gaps(db, x, levels[0]->id, removes);
        }
    }
    id_list_deinit(&series);
}

void history_observe(const struct effect_context *c, const struct effect *x)
{
    switch (x->kind) {
    case EFFECT_DELETE_RANGE:
        if (x->series.form == SERIES_BY_FILTERS && x->series.count > 0) {
            follow_delete(c, x);
        }
        break;
    case EFFECT_INSERT:
    case EFFECT_UPDATE:
    case EFFECT_REMOVE:
    case EFFECT_RETAG:
    case EFFECT_BUCKETS:
    case EFFECT_REFRESH:
    case EFFECT_RECALL:
    case EFFECT_NONE:
        break;
    }
}
