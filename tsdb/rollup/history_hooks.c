/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the states of the levels of history in step with their definitions. */
#include "tsdb/rollup/history_hooks.h"

#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_state.h"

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
