/* SPDX-License-Identifier: Apache-2.0 */
/* Plans and writes the list files of a checkpoint, reusing each file whose entries have not
 * changed. */
#include "tsdb/tier/list_plan.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/tier/cold_list.h"

struct planned_file {
    uint64_t index_first;
    uint64_t index_last;
    struct part *kept; /* borrowed from the version */
    struct part *made; /* owned */
};

struct list_plan {
    const struct tier_state *tier;
    struct planned_file *files;
    size_t count;
    size_t capacity;
    size_t next; /* next file to write; all earlier files exist */
};

/* Iterates over the cold parts of an index range, in the order in which a list file stores them. */
struct walk {
    const struct tier_state *tier;
    size_t at[HASH_VGROUP_COUNT];
    size_t end[HASH_VGROUP_COUNT];
    size_t left;
};

static uint64_t last_index(const struct tier_part *p)
{
    return part_info(p->part)->index_until;
}

static struct walk walk_of(const struct tier_state *tier, uint64_t first, uint64_t last)
{
    struct walk w = {.tier = tier};
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        w.at[i] = tier_state_position(tier, i, first);
        w.end[i] =
            last == UINT64_MAX ? tier->part_counts[i] : tier_state_position(tier, i, last + 1);
        w.left += w.end[i] - w.at[i];
    }
    return w;
}

static const struct tier_part *walk_next(struct walk *w)
{
    CHECK(w->left > 0);
    const struct tier_part *next = NULL;
    unsigned vgroup = 0;
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        const struct tier_part *p = w->at[i] < w->end[i] ? &w->tier->parts[i][w->at[i]] : NULL;
        if (p != NULL && (next == NULL || last_index(p) < last_index(next))) {
            next = p;
            vgroup = i;
        }
    }
    w->at[vgroup]++;
    w->left--;
    return next;
}

static void add_file(struct list_plan *p, struct planned_file file)
{
    p->files = mem_grow(p->files, &p->capacity, p->count + 1, sizeof *p->files);
    p->files[p->count++] = file;
}

static void add_new_files(struct list_plan *p, uint64_t first, uint64_t last)
{
    struct walk w = walk_of(p->tier, first, last);
    size_t count = 0; /* entries in the newest planned file */
    while (w.left > 0) {
        bool is_full = count >= LIST_FILE_ENTRIES && w.left >= LIST_FILE_ENTRIES / 2;
        uint64_t index = last_index(walk_next(&w));
        if (count == 0 || (is_full && index > p->files[p->count - 1].index_last)) {
            add_file(p, (struct planned_file){.index_first = index});
            count = 0;
        }
        p->files[p->count - 1].index_last = index;
        count++;
    }
}

static void skip_kept(struct list_plan *p)
{
    while (p->next < p->count && p->files[p->next].kept != NULL) {
        p->next++;
    }
}

/* Returns one flag for each old list file, newest first, which is set if the file's entries
 * changed. The caller frees the array. */
static bool *find_changed(const struct part_set *parts, const struct list_changes *changes)
{
    bool *changed = mem_array(parts->counts[PART_GROUP_LIST] + 1, sizeof *changed);
    for (size_t i = 0; i < changes->count; i++) {
        uint64_t index = changes->indexes[i];
        size_t before = part_set_position(parts, PART_GROUP_LIST, index > 0 ? index - 1 : 0);
        changed[before > 0 ? before - 1 : 0] = true;
    }
    return changed;
}

struct list_plan *list_plan_open(const struct version *v, const struct list_changes *changes)
{
    struct list_plan *p = mem_zalloc(sizeof *p);
    p->tier = tier_state_of(v);
    bool *changed = find_changed(v->parts, changes);
    uint64_t first = 0;
    for (size_t i = v->parts->counts[PART_GROUP_LIST]; i-- > 0;) {
        struct part *file = v->parts->items[PART_GROUP_LIST][i];
        uint64_t last = part_info(file)->index_until;
        if (changed[i] || part_is_damaged(file)) {
            add_new_files(p, first, i == 0 ? UINT64_MAX : last);
        } else {
            add_file(p, (struct planned_file){.kept = file});
        }
        first = last + 1;
    }
    if (v->parts->counts[PART_GROUP_LIST] == 0) {
        add_new_files(p, 0, UINT64_MAX);
    }
    mem_free(changed);
    skip_kept(p);
    return p;
}

void list_plan_close(struct list_plan *p)
{
    if (p == NULL) {
        return;
    }
    for (size_t i = 0; i < p->count; i++) {
        part_close(p->files[i].made);
    }
    mem_free(p->files);
    mem_free(p);
}

bool list_plan_is_written(const struct list_plan *p)
{
    return p->next == p->count;
}

enum err_code list_plan_write(struct list_plan *p, struct io *io, const char *dir, uint64_t *size,
                              struct err *e)
{
    CHECK(p->next < p->count);
    struct planned_file *file = &p->files[p->next];
    struct buf content = {0};
    for (struct walk w = walk_of(p->tier, file->index_first, file->index_last); w.left > 0;) {
        cold_list_put_entry(&content, walk_next(&w));
    }
    const struct part_info info = {.vgroup = PART_GROUP_LIST,
                                   .index_from = file->index_first,
                                   .index_until = file->index_last,
                                   .index_deletes = file->index_last};
    enum err_code code = blob_part_write(io, dir, &info, buf_bytes(&content), &file->made, e);
    buf_deinit(&content);
    if (code == ERR_OK) {
        *size = part_info(file->made)->size;
        p->next++;
        skip_kept(p);
    }
    return code;
}

size_t list_plan_count(const struct list_plan *p)
{
    return p->count;
}

struct part *list_plan_file(const struct list_plan *p, size_t i)
{
    CHECK(i < p->count);
    return p->files[i].kept != NULL ? p->files[i].kept : p->files[i].made;
}
