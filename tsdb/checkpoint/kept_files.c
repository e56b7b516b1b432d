/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks the files of the kept checkpoints, and fits them into the space that they may take. */
#include "tsdb/checkpoint/kept_files.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/log.h"
#include "base/mem.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/state/db.h"

enum { FREE_PERCENT_MIN = 15 };

/* A file belongs to consecutive checkpoints, so a thousand of them take the memory of a few. */
struct kept_file {
    struct hash128 hash; /* of a part; a manifest has its index in both halves */
    uint64_t size;
    uint64_t index_first;
    uint64_t index_last;
    bool is_manifest;
    bool is_in_base;
    bool stays;
};

struct kept_files {
    struct kept_file *items; /* sorted by compare_files() */
    size_t count;
    size_t capacity;
};

struct kept_files *kept_files_open(void)
{
    return mem_zalloc(sizeof(struct kept_files));
}

void kept_files_close(struct kept_files *f)
{
    mem_free(f->items);
    mem_free(f);
}

static int compare_files(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct hash128));
}

static struct kept_file *find(const struct kept_files *f, size_t sorted_count, struct hash128 hash)
{
    return sorted_count == 0
               ? NULL
               : bsearch(&hash, f->items, sorted_count, sizeof *f->items, compare_files);
}

bool kept_files_have(const struct kept_files *f, struct hash128 hash)
{
    return find(f, f->count, hash) != NULL;
}

static void add_file(struct kept_files *f, size_t sorted_count, uint64_t index,
                     struct kept_file file)
{
    struct kept_file *known = find(f, sorted_count, file.hash);
    if (known != NULL) {
        known->index_first = index < known->index_first ? index : known->index_first;
        known->index_last = index > known->index_last ? index : known->index_last;
        return;
    }
    file.index_first = index;
    file.index_last = index;
    f->items = mem_grow(f->items, &f->capacity, f->count + 1, sizeof *f->items);
    f->items[f->count++] = file;
}

/* A corrupt checkpoint stays listed, so that RESTORE does not silently take an older one. */
static void load(struct tsdb *db, struct kept_files *f, struct kept_candidate *k)
{
    const struct hash128 key = {k->index, k->index};
    if (kept_files_have(f, key)) {
        return;
    }
    struct manifest m;
    struct err e;
    enum err_code code = manifest_read(db->io, db->dir, k->index, true, &m, &e);
    if (code == ERR_NOT_FOUND) {
        k->fate = KEPT_IS_MISSING;
        return;
    }
    if (code != ERR_OK) {
        log_warn(db->log, "tsdb", "kept-checkpoint-corrupt", "index=%" PRIu64 " reason=\"%s\"",
                 k->index, e.text);
        m = (struct manifest){0};
    }
    size_t sorted_count = f->count;
    add_file(f, sorted_count, k->index,
             (struct kept_file){.hash = key, .size = m.size, .is_manifest = true});
    for (size_t i = 0; i < m.part_count; i++) {
        add_file(f, sorted_count, k->index,
                 (struct kept_file){.hash = m.parts[i].hash, .size = m.parts[i].size});
    }
    manifest_deinit(&m);
    qsort(f->items, f->count, sizeof *f->items, compare_files);
}

static bool has_manifest(const struct kept_base *base, uint64_t index)
{
    for (size_t i = 0; i < base->manifest_count; i++) {
        if (base->manifests[i] == index) {
            return true;
        }
    }
    return false;
}

/* Returns the bytes of the files that are not in the base. */
static uint64_t mark_base(struct kept_files *f, const struct kept_base *base)
{
    uint64_t size = 0;
    for (size_t i = 0; i < f->count; i++) {
        struct kept_file *file = &f->items[i];
        file->is_in_base = file->is_manifest ? has_manifest(base, file->index_first)
                                             : base->has_part(base->parts, file->hash);
        file->stays = false;
        size += file->is_in_base ? 0 : file->size;
    }
    return size;
}

static bool belongs_to(const struct kept_file *file, uint64_t index)
{
    return file->index_first <= index && index <= file->index_last;
}

static void admit(struct kept_plan *plan, struct kept_candidate *k, uint64_t cap, uint64_t space)
{
    struct kept_files *f = plan->files;
    uint64_t total = plan->size;
    for (size_t i = 0; i < f->count; i++) {
        const struct kept_file *file = &f->items[i];
        if (belongs_to(file, k->index) && !file->is_in_base) {
            k->size += file->size;
            total += file->stays ? 0 : file->size;
        }
    }
    if (total > space || total > cap) {
        k->fate = total > space ? KEPT_LACKS_SPACE : KEPT_EXCEEDS_CAP;
        return;
    }
    plan->size = total;
    for (size_t i = 0; i < f->count; i++) {
        f->items[i].stays |= belongs_to(&f->items[i], k->index);
    }
}

static void forget_others(struct kept_files *f)
{
    size_t count = 0;
    for (size_t i = 0; i < f->count; i++) {
        if (f->items[i].stays) {
            f->items[count++] = f->items[i];
        }
    }
    f->count = count;
}

static uint64_t local_size(const struct part_set *parts)
{
    uint64_t size = 0;
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->local_counts[i]; j++) {
            size += part_info(parts->local[i][j])->size;
        }
    }
    return size;
}

enum err_code kept_files_choose(struct tsdb *db, const struct kept_base *base,
                                struct kept_plan *plan, struct err *e)
{
    CHECK(plan->size == 0);
    uint64_t room = 0;
    enum err_code code = plan->count > 0 ? io_space(db->io, db->dir, &room, e) : ERR_OK;
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < plan->count; i++) {
        load(db, plan->files, &plan->items[i]);
    }
    uint64_t held_size = mark_base(plan->files, base);
    room = (room < UINT64_MAX / 2 ? room : UINT64_MAX / 2) + held_size;
    plan->free_min = (room + local_size(db->versions.current->parts)) / 100 * FREE_PERCENT_MIN;
    uint64_t reserve = plan->reserve > plan->free_min ? plan->reserve : plan->free_min;
    uint64_t cap = plan->size_max != 0 ? plan->size_max : room / 2;
    for (size_t i = 0; i < plan->count; i++) {
        if (plan->items[i].fate == KEPT_STAYS) {
            admit(plan, &plan->items[i], cap, room > reserve ? room - reserve : 0);
        }
    }
    forget_others(plan->files);
    CHECK(plan->size <= cap);
    plan->is_done = true;
    return ERR_OK;
}
