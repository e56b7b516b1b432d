/* SPDX-License-Identifier: Apache-2.0 */
/* The series of one table. A series is the set of rows with the same primary tag values.
 *
 *   tags:  (tag id varint | size varint | value) ...   the tags that are not null, by ascending id
 *   key:   the same, for the primary tags only
 *
 * A null tag is not part of the key, so a primary tag can be added to a table without changing
 * the existing keys.
 *
 * The apply lane adds series and changes tags that are not primary. Any thread may look up and
 * list series concurrently. A reader of the state after index V skips series created after V,
 * and sees the tags as they were at V.
 *
 * A set only grows. To remove series, the apply lane makes a new set that shares the others with
 * the old one. Readers of an earlier state keep the old set. */
#ifndef TIDEMARK_TSDB_CATALOG_SERIES_H
#define TIDEMARK_TSDB_CATALOG_SERIES_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "tsdb/catalog/tag_index.h"

/* The hash of its key puts a time series into one of the first VGroups. All series of ordinary
 * tables are in the last one. Part of the format. */
enum { HASH_VGROUP_COUNT = 4, VGROUP_ORDINARY = HASH_VGROUP_COUNT, VGROUP_COUNT };

/* The number of a VGroup in files and messages, and the reverse. There the series files (part.h)
 * have the number 4, and so the ordinary tables have 5. */
static inline unsigned vgroup_number(unsigned vgroup)
{
    bool is_swapped = vgroup == VGROUP_ORDINARY || vgroup == VGROUP_COUNT;
    return is_swapped ? VGROUP_ORDINARY + VGROUP_COUNT - vgroup : vgroup;
}

/* How many series ahead a loop should prefetch. */
enum { SERIES_PREFETCH_DISTANCE = 8 };

struct memory_series;

/* Tags from one index on; those before it are in 'older', or follow the key. */
struct changed_tags {
    struct changed_tags *older; /* only for readers of a state that needs it */
    uint64_t index;
    struct bytes tags;
};

struct series {
    uint64_t id; /* never used again, in no table */
    uint64_t index_created;
    uint64_t hash;          /* of the key */
    atomic_uint references; /* of sets */
    unsigned vgroup : 3;
    unsigned first_tags_size : 29; /* of those behind the key; 0: they are the key */
    struct bytes key;
    _Atomic(struct changed_tags *) changed; /* the newest; NULL: never */
    /* Apply lane only: where its newest rows are, while the generation is that
     * of the memory table in use. */
    struct memory_series *memory;
    _Atomic uint64_t memory_generation; /* any thread may read it */
};

struct series_set;

/* All versions of a table share one; each has a reference. Any thread. */
struct series_set *series_set_new(void); /* one reference */
struct series_set *series_set_new_ordinary(void);
/* An empty set for the same table, with the same series_set_removals(). */
struct series_set *series_set_new_like(const struct series_set *s);
struct series_set *series_set_ref(struct series_set *s);
void series_set_unref(struct series_set *s); /* NULL is fine */

/* Apply lane only; the key must be new. Borrowed while the set lives. */
struct series *series_set_add(struct series_set *s, uint64_t id, uint64_t index, struct bytes key,
                              struct bytes tags);
struct series *series_set_find(const struct series_set *s, uint64_t hash, struct bytes key);
/* Apply lane only. Makes room for 'count' series in all. */
void series_set_reserve(struct series_set *s, size_t count);
/* Starts to load the memory that series_set_find() will read first. */
void series_set_prefetch(const struct series_set *s, uint64_t hash);
/* Some time after that: the same for the series itself. */
void series_set_prefetch_series(const struct series_set *s, uint64_t hash, size_t key_size);
/* Apply lane only. The same for series_set_add(). */
void series_set_prefetch_new(const struct series_set *s, uint64_t hash, struct bytes key);
/* Apply lane only. A new set, the caller's, without the series at the given positions, which
 * ascend. It serves readers of the state after the current entry, and later ones. */
struct series_set *series_set_without(const struct series_set *s, const size_t *positions,
                                      size_t count);
/* How often series_set_without() was called on the way to this set, since it was loaded. */
uint64_t series_set_removals(const struct series_set *s);
/* Those whose tags as of 'index' (as in series_tags()) have a value, in its stored form. Others
 * may be among them. Unless the tag is primary, one may be there twice, and they are in no order. */
struct tagged_series series_set_tagged(const struct series_set *s, uint64_t index, uint32_t tag,
                                       struct bytes value);
/* How many values a primary tag has, as tag_index_value_count() counts them. */
size_t series_set_value_count(const struct series_set *s, uint32_t tag);
/* The number of series with a lower id, which is the position of that series if it is there. */
size_t series_set_position(const struct series_set *s, uint64_t id);
/* The number of series that were created up to 'index'. They are the first ones. */
size_t series_set_count_at(const struct series_set *s, uint64_t index);
/* The index of the last change of tags; 0: none since the set was loaded. */
uint64_t series_set_retagged_index(const struct series_set *s);
size_t series_set_count(const struct series_set *s);
struct series *series_set_at(const struct series_set *s, size_t i); /* by rising id */
size_t series_set_size(const struct series_set *s);                 /* bytes of keys and tags */

/* Something that readers derive from a set, and keep as long as the set lives. */
struct series_annex {
    struct series_annex *next;
    const struct series_annex_type *type;
    uint64_t key;
};

struct series_annex_type {
    struct series_annex *(*open)(void);
    void (*close)(struct series_annex *a);
};

/* Any thread. The annex of that type and key, which is opened if the set has none. */
struct series_annex *series_set_annex(struct series_set *s, const struct series_annex_type *type,
                                      uint64_t key);

/* Starts to load a series whose key has about that size. */
void series_prefetch(const struct series *s, size_t key_size);
/* All tags as of 'index'; of a view that is pinned, or UINT64_MAX on the apply lane. */
struct bytes series_tags(const struct series *s, uint64_t index);
/* The index of the change that gave the series those tags; 0: none since it was made or loaded. */
uint64_t series_retagged_index(const struct series *s, uint64_t index);
/* Apply lane only; the primary ones stay. Returns the tags before, which readers of
 * an earlier state may still look at: memory for versions_discard(). May be NULL. */
void *series_set_tags(struct series_set *set, struct series *s, uint64_t index, struct bytes tags);
/* Apply lane only, after changes of tags at 'index': when there were many, series_set_tagged()
 * forgets values of the past. Returns what readers of an earlier state may still need: for
 * versions_discard() with series_free_past(). May be NULL. */
void *series_set_forget_past(struct series_set *s, uint64_t index);
void series_free_past(void *past);
size_t series_past_size(const void *past); /* bytes; of NULL 0 */
/* Apply lane only: tags of some series have changed their size. */
void series_set_resize(struct series_set *s, int64_t more);

uint64_t series_key_hash(struct bytes key);
unsigned series_vgroup(uint64_t hash); /* below HASH_VGROUP_COUNT */
/* The VGroup that a series with that hash has in the set. */
unsigned series_set_vgroup(const struct series_set *s, uint64_t hash);

/* --- encoded tags --- */

void tags_put(struct buf *b, uint32_t id, struct bytes value);
/* The next tag; false at the end, or when it is bad. */
bool tags_next(struct cursor *tags, uint32_t *id, struct bytes *value);
/* The value of one tag; false: it is null. */
bool tags_find(struct bytes tags, uint32_t id, struct bytes *value);

#endif
