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
 * the old one. Readers of an earlier state keep the old set.
 *
 * A series is active, ended or woken (decision 58). Ended series are in files. Woken ones are in
 * memory again, but only active ones have a position (active_series.h). To list them all, use
 * tsdb/ended/series_cursor.h or tsdb/query/series_windows.h. */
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

/* Converts between a VGroup's number in memory and its number in files and messages, in either
 * direction. In files and messages, the series files (part.h) are number 4 and the ordinary tables
 * are number 5. */
static inline unsigned vgroup_number(unsigned vgroup)
{
    bool is_swapped = vgroup == VGROUP_ORDINARY || vgroup == VGROUP_COUNT;
    return is_swapped ? VGROUP_ORDINARY + VGROUP_COUNT - vgroup : vgroup;
}

/* How many series ahead a loop should prefetch. */
enum { SERIES_PREFETCH_DISTANCE = 8 };

struct memory_series;

/* The tags of a series from log index 'index' on. Earlier tags are in 'older', or are the original
 * tags stored after the series key. */
struct changed_tags {
    struct changed_tags *older; /* may be followed only by readers pinned before 'index' */
    uint64_t index;
    struct bytes tags;
};

struct series {
    uint64_t id; /* unique across all tables and never reused */
    uint64_t index_created;
    uint64_t hash;          /* hash of 'key' */
    atomic_uint references; /* one for each series set that contains the series */
    unsigned vgroup : 3;
    /* Bytes of the original tags, stored after the key; 0: they equal the key. */
    unsigned first_tags_size : 29;
    struct bytes key;
    _Atomic(struct changed_tags *) changed; /* the latest change of tags; NULL: never changed */
    /* The series' rows in the active memory table. Valid only while 'memory_generation' equals that
     * table's generation. Apply lane only. */
    struct memory_series *memory;
    _Atomic uint64_t memory_generation; /* any thread may read it */
};

struct series_set;

/* All versions of a table share one series set, and each holds a reference. Any thread. */
struct series_set *series_set_new(void); /* the caller owns one reference */
struct series_set *series_set_new_ordinary(void);
/* An empty set for the same table, with the same series_set_removals(). */
struct series_set *series_set_new_like(const struct series_set *s);
struct series_set *series_set_ref(struct series_set *s);
void series_set_unref(struct series_set *s); /* NULL is fine */

/* Adds a series, whose key must not be in the set yet. The result is valid while the set lives.
 * Apply lane only. */
struct series *series_set_add(struct series_set *s, uint64_t id, uint64_t index, struct bytes key,
                              struct bytes tags);
/* Finds an active or woken series. */
struct series *series_set_find(const struct series_set *s, uint64_t hash, struct bytes key);
/* Apply lane only. Makes room for 'count' series in all. */
void series_set_reserve(struct series_set *s, size_t count);
/* Prefetches the memory that series_set_find() reads first. */
void series_set_prefetch(const struct series_set *s, uint64_t hash);
/* Prefetches the series itself. Call it some time after series_set_prefetch(). */
void series_set_prefetch_series(const struct series_set *s, uint64_t hash, size_t key_size);
/* Prefetches the memory that series_set_add() will access. Apply lane only. */
void series_set_prefetch_new(const struct series_set *s, uint64_t hash, struct bytes key);
/* Returns a copy of the set without the series at the given ascending positions. The caller owns
 * it. It is valid for readers at the current log entry or later. Apply lane only. */
struct series_set *series_set_without(const struct series_set *s, const size_t *positions,
                                      size_t count);
/* Returns how many series_set_without() calls lie between the set that was loaded and this set. */
uint64_t series_set_removals(const struct series_set *s);
/* The index of the last change of tags; 0: none since the set was loaded. */
uint64_t series_set_retagged_index(const struct series_set *s);
size_t series_set_size(const struct series_set *s); /* bytes of keys and tags */

/* --- ended and woken series --- */

struct ended_set;

struct woken_series {
    struct series *series;
    uint64_t index; /* a reader of an earlier state takes the series from its ended file */
};

/* A series of a time-series table that is in no set. The caller owns one reference. */
struct series *series_new(uint64_t id, uint64_t index_created, struct bytes key, struct bytes tags);
void series_unref(struct series *s); /* NULL is fine */
/* Sorts series by id. */
void series_sort(const struct series **series, size_t count);

const struct ended_set *series_set_ended(const struct series_set *s); /* NULL: all are active */
/* Takes 'ended'. The set must not be shared yet. */
void series_set_put_ended(struct series_set *s, struct ended_set *ended);
/* Takes the reference to an ended series that a command needs. Apply lane only. */
void series_set_wake(struct series_set *s, struct series *series, uint64_t index);
/* The number of series that woke up to 'index'. They are the first ones. */
size_t series_set_woken_count(const struct series_set *s, uint64_t index);
const struct woken_series *series_set_woken(const struct series_set *s, size_t i);
/* Like series_set_find(), for the series that were in memory after log index 'index'. */
struct series *series_set_find_at(const struct series_set *s, uint64_t hash, struct bytes key,
                                  uint64_t index);
/* False: the table has no such series. True is rarely wrong. It reads no file. */
bool series_set_may_have(const struct series_set *s, uint64_t hash, struct bytes key);
size_t series_set_total(const struct series_set *s);     /* active, woken and ended series */
uint64_t series_set_id_last(const struct series_set *s); /* no series of any kind has a higher id */

struct series_edit {
    const size_t *removed; /* ascending positions */
    size_t removed_count;
    bool activates;          /* the woken series become active, and their records dead (rule Y4) */
    uint64_t retagged_index; /* 0: as before */
    struct ended_set *ended; /* taken; may be NULL */
};

/* The general form of series_set_without(), for a table that has or gets ended series. */
struct series_set *series_set_edit(const struct series_set *s, const struct series_edit *edit);

/* Derived data that readers attach to a series set. It lives as long as the set. */
struct series_annex {
    struct series_annex *next;
    const struct series_annex_type *type;
    uint64_t key;
};

struct series_annex_type {
    struct series_annex *(*open)(void);
    void (*close)(struct series_annex *a);
};

/* Returns the set's attached data of that type and key, and creates it if necessary. Any thread. */
struct series_annex *series_set_annex(struct series_set *s, const struct series_annex_type *type,
                                      uint64_t key);

/* Prefetches a series whose key has about 'key_size' bytes. */
void series_prefetch(const struct series *s, size_t key_size);
/* Returns the encoded tags of a series as of log index 'index'. Pass the index of a pinned view, or
 * UINT64_MAX on the apply lane. */
struct bytes series_tags(const struct series *s, uint64_t index);
/* Returns the log index of the series' last tag change at or before 'index', or 0 if there was none
 * since the series was created or loaded. */
uint64_t series_retagged_index(const struct series *s, uint64_t index);
/* Replaces the tags of a series. Its primary tags must not change. Returns the memory of the
 * previous tags, or NULL. Pass it to versions_discard(), because older readers may still use it.
 * Apply lane only. */
void *series_set_tags(struct series_set *set, struct series *s, uint64_t index, struct bytes tags);
/* Rebuilds the index of non-primary tags if it holds many outdated values. Call it after changing
 * tags at 'index'. Returns the old index, or NULL. Pass it to versions_discard() with
 * series_free_past(), because older readers may still use it. Apply lane only. */
void *series_set_forget_past(struct series_set *s, uint64_t index);
void series_free_past(void *past);
size_t series_past_size(const void *past); /* in bytes; 0 for NULL */
/* Adds 'more' bytes to series_set_size() after tags have changed. Apply lane only. */
void series_set_resize(struct series_set *s, int64_t more);

uint64_t series_key_hash(struct bytes key);
unsigned series_vgroup(uint64_t hash); /* below HASH_VGROUP_COUNT */
/* The VGroup that a series with that hash has in the set. */
unsigned series_set_vgroup(const struct series_set *s, uint64_t hash);

/* --- encoded tags --- */

void tags_put(struct buf *b, uint32_t id, struct bytes value);
/* Reads the next tag. Returns false at the end, or if the encoding is malformed. */
bool tags_next(struct cursor *tags, uint32_t *id, struct bytes *value);
/* Finds the value of one tag. Returns false if the tag is null. */
bool tags_find(struct bytes tags, uint32_t id, struct bytes *value);

#endif
