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
 * and sees the tags as they were at V. */
#ifndef TIDEMARK_TSDB_CATALOG_SERIES_H
#define TIDEMARK_TSDB_CATALOG_SERIES_H

#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/hash.h"

/* Shares of the series, by hash of the key. Part of the format. */
enum { VGROUP_COUNT = 4 };

struct memory_series;
struct tag_value; /* tag_index.h */

/* Tags from one index on; those before it are in 'older', or first_tags. */
struct changed_tags {
    struct changed_tags *older; /* only for readers of a state that needs it */
    uint64_t index;
    struct bytes tags;
};

struct series {
    uint64_t id; /* never used again, in no table */
    uint64_t index_created;
    uint64_t hash; /* of the key */
    unsigned vgroup;
    struct bytes key;
    struct bytes first_tags;                /* as the series was made with; see series_tags() */
    _Atomic(struct changed_tags *) changed; /* the newest; NULL: never */
    /* Apply lane only: where its newest rows are, while the generation is that
     * of the memory table in use. */
    struct memory_series *memory;
    uint64_t memory_generation;
};

struct series_set;

/* All versions of a table share one; each has a reference. Any thread. */
struct series_set *series_set_new(void); /* one reference */
struct series_set *series_set_ref(struct series_set *s);
void series_set_unref(struct series_set *s); /* NULL is fine */

/* Apply lane only; the key must be new. Borrowed while the set lives. */
struct series *series_set_add(struct series_set *s, uint64_t id, uint64_t index, struct bytes key,
                              struct bytes tags);
struct series *series_set_find(const struct series_set *s, uint64_t hash, struct bytes key);
/* Those whose tags as of 'index' (as in series_tags()) have a value, in its stored form; NULL:
 * none. Unless the tag is primary, others may be among them, and one may be there twice. */
const struct tag_value *series_set_tagged(const struct series_set *s, uint64_t index, uint32_t tag,
                                          struct bytes value);
size_t series_set_count(const struct series_set *s);
struct series *series_set_at(const struct series_set *s, size_t i); /* by rising id */
size_t series_set_size(const struct series_set *s);                 /* bytes of keys and tags */

/* All tags as of 'index'; of a view that is pinned, or UINT64_MAX on the apply lane. */
struct bytes series_tags(const struct series *s, uint64_t index);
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
unsigned series_vgroup(uint64_t hash);

/* --- encoded tags --- */

void tags_put(struct buf *b, uint32_t id, struct bytes value);
/* The next tag; false at the end, or when it is bad. */
bool tags_next(struct cursor *tags, uint32_t *id, struct bytes *value);
/* The value of one tag; false: it is null. */
bool tags_find(struct bytes tags, uint32_t id, struct bytes *value);

#endif
