/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks which cold parts this node has verified in the object store, and keeps their local files
 * until then. */
#include "tsdb/tier/tier_files.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "tsdb/state/db.h"
#include "tsdb/tier_weaken.h"
#include "tsdb/tsdb_tier.h"

enum flag { HAS_FILE = 1, VERIFIED = 2, HELD = 4, IN_USE = 8 /* only while pruning */ };

struct note {
    uint64_t order; /* the low half of the key's hash */
    struct cold_key key;
    unsigned flags;
};

struct tier_files {
    pthread_mutex_t mutex;
    struct note *notes; /* sorted by 'order' */
    size_t count;
    size_t capacity;
    /* Files that existed at startup and are protected from cleanup, sorted; NULL: none. */
    struct io_name *found;
    size_t found_count;
    bool has_kept_found; /* a cleanup has kept a file only because it is in 'found' */
};

static size_t place_of(const struct tier_files *f, struct hash128 hash)
{
    return sorted_place(f->notes, f->count, SORTED_BY(struct note, order), hash.low);
}

static struct note *find(const struct tier_files *f, const struct cold_key *key)
{
    for (size_t i = place_of(f, key->hash); i < f->count && f->notes[i].order == key->hash.low;
         i++) {
        if (cold_key_equal(&f->notes[i].key, key)) {
            return &f->notes[i];
        }
    }
    return NULL;
}

static bool awaits_verification(const struct note *n)
{
    return n != NULL && (n->flags & (HAS_FILE | VERIFIED)) == HAS_FILE;
}

/* Returns the flags that the key has now. */
static unsigned set_flag(struct tier_files *f, const struct cold_key *key, enum flag flag, bool on)
{
    (void)pthread_mutex_lock(&f->mutex);
    struct note *n = find(f, key);
    if (n == NULL) {
        size_t at = place_of(f, key->hash);
        f->notes = mem_grow(f->notes, &f->capacity, f->count + 1, sizeof *n);
        n = &f->notes[at];
        memmove(n + 1, n, (f->count++ - at) * sizeof *n);
        *n = (struct note){.order = key->hash.low, .key = *key};
    }
    n->flags = on ? n->flags | (unsigned)flag : n->flags & ~(unsigned)flag;
    unsigned flags = n->flags;
    (void)pthread_mutex_unlock(&f->mutex);
    return flags;
}

struct tier_files *tier_files_open(void)
{
    struct tier_files *f = mem_zalloc(sizeof *f);
    int failed = pthread_mutex_init(&f->mutex, NULL);
    CHECK(failed == 0);
    return f;
}

void tier_files_close(struct tier_files *f)
{
    if (f != NULL) {
        (void)pthread_mutex_destroy(&f->mutex);
        mem_free(f->notes);
        mem_free(f->found);
        mem_free(f);
    }
}

void tier_files_note_file(struct tier_files *f, const struct cold_key *key)
{
    (void)set_flag(f, key, HAS_FILE, true);
}

static void mark_in_use(struct tier_files *f, const struct cold_key *key)
{
    struct note *n = find(f, key);
    if (n != NULL) {
        n->flags |= IN_USE;
    }
}

void tier_files_prune(struct tier_files *f, const struct tier_state *s)
{
    (void)pthread_mutex_lock(&f->mutex);
    for (size_t i = 0; i < s->upload_count; i++) {
        mark_in_use(f, &s->uploads[i].key);
    }
    for (unsigned i = 0; i < HASH_VGROUP_COUNT && f->count > 0; i++) {
        for (size_t j = 0; j < s->part_counts[i]; j++) {
            mark_in_use(f, &part_location(s->parts[i][j].part)->key);
        }
    }
    size_t kept = 0;
    for (size_t i = 0; i < f->count; i++) {
        if ((f->notes[i].flags & IN_USE) != 0) {
            f->notes[kept] = f->notes[i];
            f->notes[kept++].flags &= ~(unsigned)IN_USE;
        }
    }
    f->count = kept;
    (void)pthread_mutex_unlock(&f->mutex);
}

/* Whether a key of the part with this content hash is flagged HELD or, if 'all' is set, still
 * awaits verification. */
static bool is_noted(struct tier_files *f, struct hash128 hash, bool all)
{
    bool keeps = false;
    (void)pthread_mutex_lock(&f->mutex);
    for (size_t i = place_of(f, hash); i < f->count && f->notes[i].order == hash.low; i++) {
        const struct note *n = &f->notes[i];
        keeps = keeps || (hash128_equal(n->key.hash, hash) &&
                          ((n->flags & HELD) != 0 || (all && awaits_verification(n))));
    }
    (void)pthread_mutex_unlock(&f->mutex);
    return keeps;
}

/* Notes that there is a file with rows of the part. Returns whether the part is unverified. */
static bool note_rows(struct tier_files *f, const struct tier_part *p)
{
    return (set_flag(f, &part_location(p->part)->key, HAS_FILE, true) & VERIFIED) == 0;
}

static bool keeps_range(struct tier_files *f, const struct tier_state *s,
                        const struct part_info *file)
{
    bool keeps = false;
    const struct tier_part *all = s->parts[file->vgroup];
    for (size_t i = tier_state_position(s, file->vgroup, file->index_from);
         i < s->part_counts[file->vgroup] &&
         part_info(all[i].part)->index_from <= file->index_until;
         i++) {
        bool is_own = hash128_equal(part_info(all[i].part)->hash, file->hash);
        keeps = (all[i].is_thawed ? is_own : note_rows(f, &all[i])) || keeps;
    }
    return keeps;
}

static bool keeps_hash(struct tier_files *f, const struct tier_state *s, struct hash128 hash)
{
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = 0; j < s->part_counts[i]; j++) {
            if (hash128_equal(part_info(s->parts[i][j].part)->hash, hash)) {
                return note_rows(f, &s->parts[i][j]);
            }
        }
    }
    return false;
}

static bool keeps_for_cold_part(struct tsdb *db, const char *name)
{
    const struct tier_state *s = tier_state_of(db->versions.current);
    struct part_info file = {0};
    if (tier_state_part_count(s) == 0 || !part_hash(name, &file.hash)) {
        return false;
    }
    bool waits = !tier_is_weakened(db->tier_weaken, TIER_WEAKEN_LAST_UNLINK);
    if (is_noted(db->tier_files, file.hash, waits)) {
        return true;
    }
    if (!waits) {
        return false;
    }
    enum err_code code = part_read_range(db->io, db->dir, &file, NULL);
    if (code == ERR_CORRUPT || code == ERR_IO) {
        return keeps_hash(db->tier_files, s, file.hash);
    }
    /* After any other error, such as too many open files, keep the file and let the next call
     * decide. */
    return code != ERR_OK ||
           (file.vgroup < HASH_VGROUP_COUNT && keeps_range(db->tier_files, s, &file));
}

static int compare_names(const void *name, const void *item)
{
    return strcmp(name, ((const struct io_name *)item)->name);
}

static bool keeps_found(struct tier_files *f, const char *name)
{
    (void)pthread_mutex_lock(&f->mutex);
    bool keeps = f->found != NULL &&
                 bsearch(name, f->found, f->found_count, sizeof *f->found, compare_names) != NULL;
    f->has_kept_found |= keeps;
    (void)pthread_mutex_unlock(&f->mutex);
    return keeps;
}

bool tier_files_keep(struct tsdb *db, const char *name)
{
    return keeps_for_cold_part(db, name) || keeps_found(db->tier_files, name);
}

/* --- tsdb_tier.h --- */

enum err_code tsdb_tier_hold_found(struct tsdb *db, struct err *e)
{
    struct tier_files *f = db->tier_files;
    CHECK(f->found == NULL);
    return io_list(db->io, db->dir, &f->found, &f->found_count, e);
}

bool tsdb_tier_release_found(struct tsdb *db)
{
    struct tier_files *f = db->tier_files;
    (void)pthread_mutex_lock(&f->mutex);
    bool has_kept = f->has_kept_found;
    mem_free(f->found);
    f->found = NULL;
    f->has_kept_found = false;
    (void)pthread_mutex_unlock(&f->mutex);
    return has_kept;
}

void tsdb_tier_set_verified(struct tsdb *db, const struct cold_key *key)
{
    (void)set_flag(db->tier_files, key, VERIFIED, true);
}

void tsdb_tier_hold_file(struct tsdb *db, const struct cold_key *key, bool holds)
{
    (void)set_flag(db->tier_files, key, HELD, holds);
}

size_t tsdb_tier_unverified(struct tsdb *db, const struct version *v, const struct part **out,
                            size_t count_max)
{
    struct tier_files *f = db->tier_files;
    const struct tier_state *s = tier_state_of(v);
    size_t count = 0;
    size_t left = 0;
    (void)pthread_mutex_lock(&f->mutex);
    for (size_t i = 0; i < f->count; i++) {
        left += awaits_verification(&f->notes[i]) ? 1 : 0;
    }
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        for (size_t j = s->part_counts[i]; j-- > 0 && count < left;) {
            const struct tier_part *p = &s->parts[i][j];
            if (p->is_thawed || !awaits_verification(find(f, &part_location(p->part)->key))) {
                continue;
            }
            if (count < count_max) {
                out[count] = p->part;
            }
            count++;
        }
    }
    (void)pthread_mutex_unlock(&f->mutex);
    return count;
}

uint64_t tsdb_tier_index_needed(const struct tsdb *db)
{
    return atomic_load_explicit(&db->index_needed, memory_order_acquire);
}
