/* SPDX-License-Identifier: Apache-2.0 */
/* Plans and writes the series files of a checkpoint. Unchanged files are kept, and small adjacent
 * files are merged. */
#include "tsdb/series/series_plan.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/series/series_file.h"

enum {
    INLINE_SHARE = 64, /* the manifest holds fewer series than 1 / INLINE_SHARE of a full file */
    INLINE_SIZE_MAX = 256 * LIMIT_KIB,
    /* Beyond this many full files, the files grow larger than the setting specifies. */
    FULL_FILES_MAX = 4096,
    MERGE_GROWTH = 2,
};

struct planned_file {
    uint64_t id_first;
    uint64_t id_last;
    uint64_t count;
    struct part *kept; /* borrowed from the version */
    struct part *made; /* owned */
};

struct series_plan {
    struct series_plan_state state;
    struct compaction_rules tables;
    uint16_t part_version;
    uint64_t count_max; /* most series in one file */
    struct planned_file *files;
    size_t count;
    size_t capacity;
    size_t next; /* the next file to write; all earlier files exist */
};

/* Appends a file to the plan. It merges with the previous file while that is at most twice as large
 * and the result fits in one file. */
static void add_file(struct series_plan *p, struct planned_file file)
{
    if (file.count == 0) {
        return;
    }
    while (p->count > 0) {
        const struct planned_file *older = &p->files[p->count - 1];
        if (older->count + file.count > p->count_max || older->count > MERGE_GROWTH * file.count) {
            break;
        }
        file = (struct planned_file){.id_first = older->id_first,
                                     .id_last = file.id_last,
                                     .count = older->count + file.count};
        p->count--;
    }
    p->files = mem_grow(p->files, &p->capacity, p->count + 1, sizeof *p->files);
    p->files[p->count++] = file;
}

static bool was_retagged(const struct series_plan *p, const struct series_set *set, size_t first,
                         size_t end)
{
    bool any = series_set_retagged_index(set) > p->state.index_before;
    for (size_t i = first; any && i < end; i++) {
        if (series_retagged_index(active_series_at(set, i), p->state.index) >
            p->state.index_before) {
            return true;
        }
    }
    return false;
}

static uint64_t count_between(const struct series_plan *p, uint64_t id_first, uint64_t id_end)
{
    uint64_t count = 0;
    for (size_t i = 0; i < p->tables.table_count; i++) {
        const struct series_set *set = p->tables.tables[i]->series;
        count += active_series_position(set, id_end) - active_series_position(set, id_first);
    }
    return count;
}

/* Adds files for the activated series from 'first' to before 'end', which no old file covers. */
static void add_gap_files(struct series_plan *p, uint64_t first, uint64_t end)
{
    const struct id_list *ids = p->state.activated;
    while (id_list_has_between(ids, first, end - 1)) {
        first = ids->items[id_list_position(ids, first)];
        uint64_t next = end - first < p->count_max ? end : first + p->count_max;
        add_file(p, (struct planned_file){.id_first = first,
                                          .id_last = next - 1,
                                          .count = count_between(p, first, next)});
        first = next;
    }
}

static void add_old_file(struct series_plan *p, struct part *part)
{
    const struct part_info *info = part_info(part);
    const struct extents *extents = part_extents(part);
    struct planned_file file = {.id_first = info->index_from, .id_last = info->index_until};
    const struct part_indexes *x = part_indexes(part);
    /* Always rewrite a file in an older format. A node with a corrupt copy would rewrite it in the
     * new format, and all nodes must have the same bytes. */
    bool changed = part_is_damaged(part) || x == NULL || x->version != p->part_version;
    for (size_t i = 0; i < extents->count; i++) {
        const struct table *t = compaction_rules_table(&p->tables, extents->items[i].table_id);
        if (t != NULL) {
            size_t first = active_series_position(t->series, file.id_first);
            size_t end = active_series_position(t->series, file.id_last + 1);
            file.count += end - first;
            changed = changed || was_retagged(p, t->series, first, end);
        }
    }
    if (id_list_has_between(p->state.activated, file.id_first, file.id_last)) {
        changed = true;
        file.count = count_between(p, file.id_first, file.id_last + 1);
    }
    file.kept = changed || file.count != info->row_count ? NULL : part;
    add_file(p, file);
}

static bool fit_in_manifest(const struct series_plan *p, uint64_t id_first)
{
    if (count_between(p, id_first, p->state.series_id_next) >= p->count_max / INLINE_SHARE) {
        return false;
    }
    size_t size = 0;
    for (size_t i = 0; i < p->tables.table_count; i++) {
        const struct series_set *set = p->tables.tables[i]->series;
        size_t end = active_series_position(set, p->state.series_id_next);
        for (size_t j = active_series_position(set, id_first); j < end; j++) {
            size += series_tags(active_series_at(set, j), p->state.index).size;
        }
    }
    return size <= INLINE_SIZE_MAX;
}

/* Returns the lowest existing series id that is at least 'id', or series_id_next if there is
 * none. */
static uint64_t next_id(const struct series_plan *p, uint64_t id)
{
    uint64_t next = p->state.series_id_next;
    for (size_t i = 0; i < p->tables.table_count; i++) {
        const struct series_set *set = p->tables.tables[i]->series;
        size_t count = active_series_count_at(set, p->state.index);
        size_t at = active_series_position(set, id);
        if (at < count && active_series_at(set, at)->id < next) {
            next = active_series_at(set, at)->id;
        }
    }
    return next;
}

static void add_new_files(struct series_plan *p)
{
    uint64_t id_next = p->state.series_id_next;
    uint64_t first = next_id(p, series_plan_id_last(p) + 1);
    if (fit_in_manifest(p, first)) {
        return;
    }
    while (first < id_next) {
        uint64_t end = id_next - first < p->count_max ? id_next : first + p->count_max;
        add_file(p, (struct planned_file){.id_first = first,
                                          .id_last = end - 1,
                                          .count = count_between(p, first, end)});
        first = next_id(p, end);
    }
}

static void skip_kept(struct series_plan *p)
{
    while (p->next < p->count && p->files[p->next].kept != NULL) {
        p->next++;
    }
}

struct series_plan *series_plan_open(const struct series_plan_state *state)
{
    const struct version *v = state->version;
    struct series_plan *p = mem_zalloc(sizeof *p);
    p->state = *state;
    if (catalog_cluster_version(v->catalog) < CLUSTER_VERSION_2) {
        return p;
    }
    p->part_version = catalog_cluster_version(v->catalog) >= CLUSTER_VERSION_4
                          ? PART_VERSION_BUNDLES
                          : PART_VERSION;
    compaction_rules_init(&p->tables, v->catalog, 1);
    uint64_t least = count_between(p, 0, state->series_id_next) / FULL_FILES_MAX;
    p->count_max = (uint64_t)settings_value(v->settings, SETTING_KEY_SERIES_PER_FILE);
    p->count_max = p->count_max > least ? p->count_max : least;
    for (size_t i = v->parts->counts[PART_GROUP_SERIES]; i-- > 0;) {
        struct part *file = v->parts->items[PART_GROUP_SERIES][i];
        add_gap_files(p, series_plan_id_last(p) + 1, part_info(file)->index_from);
        add_old_file(p, file);
    }
    add_new_files(p);
    skip_kept(p);
    return p;
}

void series_plan_close(struct series_plan *p)
{
    if (p == NULL) {
        return;
    }
    for (size_t i = 0; i < p->count; i++) {
        part_close(p->files[i].made);
    }
    compaction_rules_deinit(&p->tables);
    mem_free(p->files);
    mem_free(p);
}

bool series_plan_is_written(const struct series_plan *p)
{
    return p->next == p->count;
}

enum err_code series_plan_write(struct series_plan *p, struct io *io, const char *dir,
                                uint64_t *size, struct err *e)
{
    CHECK(p->next < p->count);
    struct planned_file *file = &p->files[p->next];
    const struct series_file_content content = {&p->tables, p->state.index, file->id_first,
                                                file->id_last, p->part_version};
    enum err_code code = series_file_write(io, dir, &content, &file->made, e);
    if (code == ERR_OK) {
        *size = part_info(file->made)->size;
        p->next++;
        skip_kept(p);
    }
    return code;
}

size_t series_plan_count(const struct series_plan *p)
{
    return p->count;
}

struct part *series_plan_file(const struct series_plan *p, size_t i)
{
    CHECK(i < p->count);
    return p->files[i].kept != NULL ? p->files[i].kept : p->files[i].made;
}

uint64_t series_plan_id_last(const struct series_plan *p)
{
    return p->count == 0 ? 0 : p->files[p->count - 1].id_last;
}
