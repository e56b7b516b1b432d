/* SPDX-License-Identifier: Apache-2.0 */
/* Narrows a checkpoint to the tables of an excerpt. */
#include "tsdb/state/excerpt.h"

#include "base/mem.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/series/series_limits.h"

/* About how much larger decoded manifests and tags are than their files. */
enum { EXPANSION = 8 };

static void narrow(const struct tsdb_excerpt *x, const struct catalog *c, struct extents *extents)
{
    size_t count = 0;
    for (size_t i = 0; i < extents->count; i++) {
        const struct table *t = catalog_table_of_id(c, extents->items[i].table_id);
        if (t != NULL && x->wants(x->self, c, t)) {
            extents->items[count++] = extents->items[i];
        }
    }
    extents->count = count;
}

static enum err_code reserve(const struct tsdb_excerpt *x, uint64_t size, struct err *e)
{
    return x->reserve(x->self, (size_t)size)
               ? ERR_OK
               : err_set(e, ERR_FULL, "its series do not fit in memory");
}

static bool lists_tables(const struct part_info *p)
{
    return p->vgroup < VGROUP_COUNT || p->vgroup == PART_GROUP_SERIES;
}

bool excerpt_needs_part(const struct manifest *m, size_t position)
{
    const struct part_info *p = &m->parts[position];
    return lists_tables(p) ? m->extents[position].count > 0 : p->vgroup != PART_GROUP_PAGE;
}

enum err_code excerpt_narrow(const struct tsdb_excerpt *x, struct manifest *m, struct err *e)
{
    struct series_usage series = {0};
    uint64_t size = (m->size * EXPANSION) + (UINT64_C(2) * EXCERPT_CACHE_SIZE);
    compaction_task_deinit(&m->merge);
    m->merge = (struct compaction_task){0};
    for (size_t i = 0; i < m->part_count; i++) {
        struct extents *extents = &m->extents[i];
        if (lists_tables(&m->parts[i])) {
            narrow(x, m->catalog, extents);
        }
        for (size_t k = 0; m->parts[i].vgroup == PART_GROUP_SERIES && k < extents->count; k++) {
            series.count += extents->items[k].row_count;
            series.size += extents->items[k].size * EXPANSION;
        }
        size += excerpt_needs_part(m, i) ? x->file_memory_size : 0;
    }
    return reserve(x, size + series_usage_memory(series), e);
}

/* The result is a damaged part if the file is unreadable or has no wanted table. */
static struct part *open_file(const struct tsdb_excerpt *x, const struct tsdb *db,
                              const struct catalog *c, const struct part *cold)
{
    struct extents extents = extents_copy(part_extents(cold));
    struct part *p = NULL;
    struct err why;
    narrow(x, c, &extents);
    if (extents.count == 0 ||
        part_open_lazily(x->io, x->dir, part_info(cold), &p, &why) != ERR_OK) {
        p = part_lost(part_info(cold));
    }
    part_set_extents(p, &extents);
    part_use_cache(p, db->part_cache);
    return p;
}

enum err_code excerpt_open_cold_files(const struct tsdb_excerpt *x, const struct tsdb *db,
                                      const struct catalog *c, struct part_set **parts,
                                      struct err *e)
{
    struct part_set *mixed = *parts;
    enum err_code code = ERR_OK;
    *parts = part_set_new();
    for (unsigned group = 0; group < PART_GROUP_COUNT; group++) {
        struct part **files = mem_array(mixed->counts[group] + 1, sizeof(struct part *));
        size_t count = 0;
        for (; count < mixed->counts[group] && code == ERR_OK; count++) {
            struct part *p = mixed->items[group][count];
            files[count] = part_is_cold(p) ? open_file(x, db, c, p) : part_ref(p);
            if (part_is_cold(p) && !part_is_damaged(files[count])) {
                code = reserve(x, x->file_memory_size, e);
            }
        }
        part_set_fill(*parts, group, files, count);
        while (count > 0) {
            part_close(files[--count]);
        }
        mem_free(files);
    }
    part_set_unref(mixed);
    return code;
}
