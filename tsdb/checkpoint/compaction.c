/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the input parts of a compaction task into one part, in steps. It uses the retention
 * cutoffs and tombstones as of the task's index, so that all nodes write the same bytes. */
#include "tsdb/checkpoint/compaction.h"

#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/checkpoint/part_build.h"
#include "tsdb/state/db.h"
#include "tsdb/tsdb_checkpoint.h"

struct merge {
    struct io *io;
    char dir[IO_PATH_MAX];
    struct compaction_task task;
    struct catalog *catalog; /* has the retention cutoffs recorded in the task */
    struct tombstones *tombstones;
    struct part **parts; /* one reference each; newest first */
    size_t count;
    struct part_build *build; /* NULL: not begun */
    bool whole;
    bool has_thawed;
    bool has_dead_rows;
};

static bool was_there(const void *index, uint64_t table_id, const struct hidden *h)
{
    (void)table_id;
    return h->index <= *(const uint64_t *)index;
}

static int64_t floor_then(const void *context, const struct table *t)
{
    const struct compaction_task *task = context;
    size_t low = 0;
    for (size_t count = task->table_count; count > 0; count /= 2) {
        low += task->tables[low + (count / 2)].id < t->id ? count - (count / 2) : 0;
    }
    return low < task->table_count && task->tables[low].id == t->id ? task->tables[low].time_floor
                                                                    : t->time_floor;
}

static bool has_dead_rows(const struct merge *m)
{
    struct compaction_rules rules;
    compaction_rules_init(&rules, m->catalog, 1);
    bool has = false;
    for (size_t i = 0; i < m->count && !has; i++) {
        const struct extents *all = part_extents(m->parts[i]);
        uint64_t size = 0;
        for (size_t j = 0; j < all->count; j++) {
            const struct extent *x = &all->items[j];
            size += compaction_size_expired(compaction_rules_table(&rules, x->table_id), x);
        }
        has = size > part_info(m->parts[i])->size / REWRITE_GAIN_SHARE ||
              part_has_deletes(m->parts[i], m->tombstones);
    }
    compaction_rules_deinit(&rules);
    return has;
}

struct merge *compaction_open(struct io *io, const char *dir, const struct compaction_task *task,
                              const struct part_set *parts, struct catalog *catalog,
                              struct tombstones *tombstones)
{
    struct merge *m = mem_zalloc(sizeof *m);
    m->io = io;
    CHECK(strlen(dir) < sizeof m->dir);
    memcpy(m->dir, dir, strlen(dir) + 1);
    m->task = compaction_task_copy(task);
    m->catalog = catalog_with_floors(catalog, floor_then, task);
    m->tombstones = tombstones_keep(tombstones, UINT64_MAX, was_there, &task->index);
    tombstones_set_rows(&m->tombstones,
                        row_tombstones_until(tombstones_of_rows(tombstones), task->index));
    m->parts = mem_array(parts->counts[task->vgroup] + 1, sizeof(struct part *));
    for (size_t i = 0; i < parts->counts[task->vgroup]; i++) {
        struct part *p = parts->items[task->vgroup][i];
        if (compaction_task_has(task, part_info(p))) {
            m->has_thawed = m->has_thawed || part_is_cold(p);
            if (part_is_cold(p)) {
                p = part_set_thawed(parts, part_info(p));
            }
            CHECK(p != NULL);
            m->parts[m->count++] = part_ref(p);
        }
    }
    CHECK(m->count > 0);
    m->has_dead_rows = has_dead_rows(m);
    return m;
}

void compaction_close(struct merge *m)
{
    if (m == NULL) {
        return;
    }
    part_build_close(m->build);
    for (size_t i = 0; i < m->count; i++) {
        part_close(m->parts[i]);
    }
    mem_free(m->parts);
    catalog_unref(m->catalog);
    tombstones_unref(m->tombstones);
    compaction_task_deinit(&m->task);
    mem_free(m);
}

const struct compaction_task *compaction_task(const struct merge *m)
{
    return &m->task;
}

uint64_t compaction_row_count(const struct merge *m)
{
    uint64_t count = 0;
    for (size_t i = 0; i < m->count; i++) {
        count += part_info(m->parts[i])->row_count;
    }
    return count;
}

uint64_t merge_size(const struct merge *m)
{
    uint64_t size = 0;
    for (size_t i = 0; i < m->count; i++) {
        size += part_info(m->parts[i])->size;
    }
    return size;
}

uint64_t compaction_rows_done(const struct merge *m)
{
    return m->build == NULL ? 0 : part_build_rows(m->build);
}

bool compaction_is_damaged(const struct merge *m)
{
    for (size_t i = 0; i < m->count; i++) {
        if (part_is_damaged(m->parts[i])) {
            return true;
        }
    }
    return false;
}

bool compaction_has_thawed(const struct merge *m)
{
    return m->has_thawed;
}

bool compaction_has_lost(const struct merge *m, const struct lost_parts *lost)
{
    for (size_t i = 0; i < m->count; i++) {
        if (lost_parts_have(lost, m->parts[i])) {
            return true;
        }
    }
    return false;
}

void compaction_give_up(struct merge *m)
{
    part_build_close(m->build);
    m->build = NULL;
    m->whole = false;
}

static enum err_code begin(struct merge *m, struct err *e)
{
    const struct part_info info = {
        .vgroup = m->task.vgroup,
        .index_from = m->task.index_from,
        .index_until = m->task.index_until,
        .index_deletes = m->task.index,
    };
    const struct part_content content = {
        .index = m->task.index,
        .catalog = m->catalog,
        .tombstones = m->tombstones,
        .parts = m->parts,
        .part_count = m->count,
    };
    return part_build_open(m->io, m->dir, &info, &content, &m->build, e);
}

enum err_code compaction_step(struct merge *m, uint64_t *budget, bool *whole, bool *unreadable,
                              struct err *e)
{
    enum err_code code = m->build == NULL ? begin(m, e) : ERR_OK;
    *unreadable = false;
    if (code == ERR_OK && !m->whole) {
        code = part_build_step(m->build, budget, &m->whole, e);
        *unreadable = part_build_unreadable(m->build);
    }
    if (code != ERR_OK) {
        compaction_give_up(m);
        (void)err_wrap(e, "merging parts");
    }
    *whole = m->whole;
    return code;
}

enum err_code compaction_finish(struct merge *m, struct part **out, struct err *e)
{
    CHECK(m->whole);
    enum err_code code = part_build_finish(m->build, out, e);
    if (code != ERR_OK) {
        compaction_give_up(m);
        (void)err_wrap(e, "merging parts");
    }
    return code;
}

/* --- the current compaction of a tsdb --- */

void db_begin_merge(struct tsdb *db, const struct compaction_task *task,
                    const struct part_set *parts, struct catalog *catalog,
                    struct tombstones *tombstones)
{
    compaction_close(db->merge);
    db->merge = task->index == 0
                    ? NULL
                    : compaction_open(db->io, db->dir, task, parts, catalog, tombstones);
    atomic_store_explicit(&db->merge_index, task->index, memory_order_release);
    atomic_store(&db->merge_awaits_quiet, task->awaits_quiet);
}

bool tsdb_compaction_awaits_quiet(const struct tsdb *db)
{
    return atomic_load(&db->merge_awaits_quiet);
}

uint64_t tsdb_compaction_index(const struct tsdb *db)
{
    return atomic_load_explicit(&db->merge_index, memory_order_acquire);
}

void tsdb_compaction_abandon(struct tsdb *db)
{
    CHECK(db->freeze == NULL);
    db_begin_merge(db, &(struct compaction_task){0}, NULL, NULL, NULL);
}

enum err_code tsdb_compaction_step(struct tsdb *db, uint64_t size_max, struct tsdb_compaction *out,
                                   struct err *e)
{
    struct merge *m = db->merge;
    *out = (struct tsdb_compaction){0};
    if (m == NULL) {
        return ERR_OK;
    }
    enum err_code code = ERR_OK;
    if (size_max == 0) {
        compaction_give_up(m);
    } else {
        code = compaction_step(m, &size_max, &out->whole, &out->unreadable, e);
    }
    out->index = m->task.index;
    out->rows_done = compaction_rows_done(m);
    out->rows_total = compaction_row_count(m);
    out->size_max = merge_size(m);
    out->has_dead_rows = m->has_dead_rows;
    return code;
}
