/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the levels of history in step with their definitions, and with deletes. */
#include "tsdb/rollup/history_hooks.h"

#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/history.h"
#include "tsdb/core/id_list.h"
#include "tsdb/rollup/delete_rule.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_store.h"
#include "tsdb/rollup/rollup_twins.h"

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
}

/* --- deletes --- */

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
        rollups_freeze_stored(&next.rollups, levels[0]->id, x->times.last);
        versions_put(&db->versions, next);
    } else if (removes ? history_is_cut(v, x->table, x->times)
                       : x->times.first < rollups_find(v->rollups, levels[0]->id)->frozen) {
        write_losses_add(c->losses,
                         &(struct write_losses){.of[WRITE_LOSS_FROZEN_DELETES] = {
                                                    .count = 1, .table_id = levels[0]->id}});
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
