/* SPDX-License-Identifier: Apache-2.0 */
/* Deletes the files that no checkpoint needs. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "tsdb/checkpoint/checkpoint.h"
#include "tsdb/checkpoint/compaction.h"
#include "tsdb/checkpoint/kept_files.h"
#include "tsdb/checkpoint/manifest.h"
#include "tsdb/store/part_writer.h"
#include "tsdb/tier/tier_files.h"
#include "tsdb/tsdb_checkpoint.h"
#include "tsdb/tsdb_install.h"
#include "tsdb/tsdb_repair.h"

/* Hashes of the parts that stay. They are sorted before they are searched. */
struct needed {
    struct hash128 *hashes;
    size_t count;
    size_t capacity;
    const struct kept_files *kept; /* has more of them; may be NULL */
};

static void add_needed(struct needed *n, struct hash128 hash)
{
    n->hashes = mem_grow(n->hashes, &n->capacity, n->count + 1, sizeof *n->hashes);
    n->hashes[n->count++] = hash;
}

static int compare_hashes(const void *a, const void *b)
{
    const struct hash128 *x = a;
    const struct hash128 *y = b;
    if (x->high != y->high) {
        return x->high < y->high ? -1 : 1;
    }
    return x->low < y->low ? -1 : x->low > y->low;
}

static bool has_hash(const void *needed, struct hash128 hash)
{
    const struct needed *n = needed;
    return n->count > 0 && bsearch(&hash, n->hashes, n->count, sizeof hash, compare_hashes) != NULL;
}

static bool is_needed(const struct needed *n, const char *name)
{
    struct hash128 hash;
    return part_hash(name, &hash) &&
           (has_hash(n, hash) || (n->kept != NULL && kept_files_have(n->kept, hash)));
}

static void add_files(struct needed *n, const struct part_set *parts)
{
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->local_counts[i]; j++) {
            add_needed(n, part_info(parts->local[i][j])->hash);
        }
    }
    for (size_t i = 0; i < parts->thawed_count; i++) {
        add_needed(n, part_info(parts->thawed[i])->hash);
    }
}

/* Protects the files of an unfinished checkpoint, such as one that waits for disk space. No
 * manifest or version lists them yet. */
static void add_made(struct needed *n, const struct freeze *f)
{
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        if (f->made[i] != NULL) {
            add_needed(n, part_info(f->made[i])->hash);
        }
    }
    for (size_t i = 0; i < f->ended.written; i++) {
        add_needed(n, part_info(f->ended.files[i])->hash);
    }
    if (f->merged != NULL) {
        add_needed(n, part_info(f->merged)->hash);
    }
    for (size_t i = 0; f->pages != NULL && i < page_plan_count(f->pages); i++) {
        const struct part *file = page_plan_files(f->pages)[i];
        if (file != NULL) {
            add_needed(n, part_info(file)->hash);
        }
    }
    for (size_t i = 0; f->series != NULL && i < series_plan_count(f->series); i++) {
        const struct part *file = series_plan_file(f->series, i);
        if (file != NULL) {
            add_needed(n, part_info(file)->hash);
        }
    }
    for (size_t i = 0; f->lists != NULL && i < list_plan_count(f->lists); i++) {
        const struct part *file = list_plan_file(f->lists, i);
        if (file != NULL) {
            add_needed(n, part_info(file)->hash);
        }
    }
}

static enum err_code list_needed(struct tsdb *db, const uint64_t *keep, size_t count,
                                 struct needed *n, uint64_t *unknown, struct err *e)
{
    const struct part_set *added = NULL; /* consecutive versions usually share one part set */
    for (const struct version *v = db->versions.all; v != NULL; v = v->next) {
        if (v->parts != added) {
            add_files(n, v->parts);
        }
        added = v->parts;
    }
    if (db->freeze != NULL) {
        add_made(n, db->freeze);
    }
    for (size_t i = 0; i < count; i++) {
        struct manifest m;
        enum err_code code = manifest_read(db->io, db->dir, keep[i], true, &m, e);
        if (code != ERR_OK) {
            *unknown = i > 0 ? keep[i] : 0;
            return code; /* the parts of this manifest are unknown, so nothing may be removed */
        }
        for (size_t j = 0; j < m.part_count; j++) {
            add_needed(n, m.parts[j].hash);
        }
        manifest_deinit(&m);
    }
    if (n->count > 0) {
        qsort(n->hashes, n->count, sizeof *n->hashes, compare_hashes);
    }
    return ERR_OK;
}

static bool ends_with(const char *text, const char *end)
{
    size_t size = strlen(text);
    size_t end_size = strlen(end);
    return size >= end_size && strcmp(text + size - end_size, end) == 0;
}

enum kind { MANIFEST, PART, UNFINISHED, OTHER };

static enum kind kind_of(const char *name)
{
    if (tsdb_name_is_valid(name)) {
        return strncmp(name, "part-", 5) == 0 ? PART : MANIFEST;
    }
    bool ours = strncmp(name, "writing-", 8) == 0 || strncmp(name, "checkpoint-", 11) == 0;
    return ours && ends_with(name, ".tmp") ? UNFINISHED : OTHER;
}

/* A missing file is not an error. An abandoned snapshot install may still be running and rename a
 * file after it was listed. */
static enum err_code remove_file(struct tsdb *db, const char *name, struct err *e)
{
    char path[IO_PATH_MAX];
    enum err_code code = io_join(path, db->dir, name, e);
    if (code == ERR_OK) {
        code = io_unlink(db->io, path, e);
    }
    return code == ERR_NOT_FOUND ? ERR_OK : code;
}

/* Returns whether 'name' is the output file of the running merge. */
static bool is_merge(const struct tsdb *db, const char *name)
{
    char merge[PART_NAME_SIZE];
    if (db->merge != NULL) {
        const struct compaction_task *t = compaction_task(db->merge);
        const struct part_info info = {.vgroup = t->vgroup, .index_until = t->index_until};
        part_writer_name(&info, merge);
    }
    return db->merge != NULL && strcmp(name, merge) == 0;
}

static bool is_obsolete(const struct tsdb *db, const struct needed *n, const char *name)
{
    switch (kind_of(name)) {
    case PART:
        return !is_needed(n, name);
    case UNFINISHED:
        return !is_merge(db, name);
    case MANIFEST:
    case OTHER:
        break;
    }
    return false;
}

/* Unfinished files are not removed while a checkpoint is being written. A later call removes
 * them. */
static bool may_remove(struct tsdb *db, const char *name)
{
    return kind_of(name) == PART ? !tier_files_keep(db, name) : db->freeze == NULL;
}

/* The names of the manifests that stay. They are sorted before they are searched. */
struct manifests {
    char (*names)[TSDB_NAME_SIZE];
    size_t count;
    uint64_t index_min;
};

static int compare_names(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void add_manifest(struct manifests *all, uint64_t index)
{
    tsdb_manifest_name(index, all->names[all->count++]);
    all->index_min = index < all->index_min ? index : all->index_min;
}

static struct manifests list_manifests(const struct tsdb *db, const uint64_t *keep, size_t count,
                                       const struct kept_plan *plan)
{
    struct manifests all = {mem_array(count + plan->count + 1, sizeof *all.names), 0, UINT64_MAX};
    for (size_t i = 0; i < count; i++) {
        add_manifest(&all, keep[i]);
    }
    for (size_t i = 0; i < plan->count; i++) {
        if (plan->items[i].fate == KEPT_STAYS) {
            add_manifest(&all, plan->items[i].index);
        }
    }
    if (db->freeze != NULL) {
        add_manifest(&all, db->freeze->index);
    }
    qsort(all.names, all.count, sizeof *all.names, compare_names);
    return all;
}

static enum err_code remove_manifests(struct tsdb *db, const struct io_name *names, size_t count,
                                      const struct manifests *keep, struct err *e)
{
    bool removed = false;
    for (size_t i = 0; i < count; i++) {
        if (kind_of(names[i].name) == MANIFEST &&
            bsearch(names[i].name, keep->names, keep->count, sizeof *keep->names, compare_names) ==
                NULL) {
            enum err_code code = remove_file(db, names[i].name, e);
            if (code != ERR_OK) {
                return code;
            }
            removed = true;
        }
    }
    /* Sync before deleting parts, so that a crash cannot bring back a manifest whose parts are
     * gone. */
    return removed ? io_sync_dir(db->io, db->dir, e) : ERR_OK;
}

/* Sets *has_left if an obsolete file has to stay. */
static enum err_code clean(struct tsdb *db, const struct manifests *keep, const struct needed *n,
                           bool *has_left, struct err *e)
{
    struct io_name *names = NULL;
    size_t name_count = 0;
    enum err_code code = io_list(db->io, db->dir, &names, &name_count, e);
    if (code == ERR_OK) {
        code = remove_manifests(db, names, name_count, keep, e);
    }
    for (size_t i = 0; i < name_count && code == ERR_OK; i++) {
        if (!is_obsolete(db, n, names[i].name)) {
            continue;
        }
        if (may_remove(db, names[i].name)) {
            code = remove_file(db, names[i].name, e);
        } else {
            *has_left = true;
        }
    }
    mem_free(names);
    return code;
}

static void note_kept(struct tsdb *db, const uint64_t *keep, size_t count, uint64_t index_cleaned)
{
    db->index_kept = tsdb_checkpoint_index(db);
    for (size_t i = 0; i < count; i++) {
        db->index_kept = keep[i] < db->index_kept ? keep[i] : db->index_kept;
    }
    db_update_index_needed(db);
    uint64_t index_needed = atomic_load(&db->index_needed);
    atomic_store(&db->index_cleaned, index_needed < index_cleaned ? index_needed : index_cleaned);
}

enum err_code tsdb_clean(struct tsdb *db, const uint64_t *keep, size_t count, struct err *e)
{
    return tsdb_clean_keeping(db, keep, count, &(struct kept_plan){0}, e);
}

enum err_code tsdb_clean_keeping(struct tsdb *db, const uint64_t *keep, size_t count,
                                 struct kept_plan *plan, struct err *e)
{
    versions_reap(&db->versions);
    struct needed n = {.kept = plan->files};
    uint64_t unknown = 0;
    bool has_left = false;
    enum err_code code = list_needed(db, keep, count, &n, &unknown, e);
    bool damaged = code == ERR_CORRUPT || code == ERR_IO || code == ERR_NOT_FOUND;
    if (code == ERR_OK && plan->files != NULL) {
        code = kept_files_choose(db, &(struct kept_base){keep, count, has_hash, &n}, plan, e);
    }
    struct manifests manifests = list_manifests(db, keep, count, plan);
    if (code == ERR_OK) {
        tier_files_prune(db->tier_files, tier_state_of(db->versions.current));
        code = clean(db, &manifests, &n, &has_left, e);
    }
    if (code == ERR_OK) {
        note_kept(db, keep, count, has_left ? 0 : manifests.index_min);
    }
    mem_free(manifests.names);
    mem_free(n.hashes);
    /* Only an older manifest is unreadable, and it will soon be obsolete. */
    if (damaged && unknown != 0) {
        log_warn(db->log, "tsdb", "nothing-removed", "checkpoint=%" PRIu64 " reason=\"%s\"",
                 unknown, e->text);
        return ERR_OK;
    }
    if (code != ERR_OK) {
        (void)err_wrap(e, "removing old checkpoints");
    }
    return damaged ? ERR_CORRUPT : code;
}
