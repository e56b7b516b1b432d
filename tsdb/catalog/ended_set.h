/* SPDX-License-Identifier: Apache-2.0 */
/* What a node keeps in memory of a table's ended series (decision 58): the head of each ended file
 * (tsdb/store/ended_file.h), and what has happened to its records since it was written.
 *
 *   head:  first time i64 | last time i64 | dropped tags varint | filter blob | ids blob | key blob ...
 *   ids:   (4 * distance from the id before + VGroup) varint ...
 *
 * The filter's format is in ended_filter.h. The keys are the first of each page, and then
 * the last of the file. The file of a materialized view has an empty filter, and after it a blob
 * with the index of its twins (twin_index.h).
 *
 * A set is immutable once a series set owns it. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_ENDED_SET_H
#define TIDEMARK_TSDB_CATALOG_ENDED_SET_H

#include "tsdb/catalog/ended_filter.h"
#include "tsdb/catalog/twin_index.h"
#include "tsdb/core/id_list.h"

#include <stdatomic.h>

enum { ENDED_FILE_SERIES_MAX = 256 * 1024 };

/* Test switches for the rules of safety-rules-series.md. They continue enum tsdb_weaken. */
enum ended_weaken {
    ENDED_WEAKEN_WAKING = 1 << 22,     /* Y1: a command wakes no series */
    ENDED_WEAKEN_UNREADABLE = 1 << 23, /* Y2: an unreadable page counts as empty */
    ENDED_WEAKEN_WRITTEN =
        1 << 24,                 /* Y3: a series retires although it was written since the search */
    ENDED_WEAKEN_DEAD = 1 << 25, /* Y4: readers take dead records */
    ENDED_WEAKEN_MERGES = 1 << 26,      /* Y5: a merge omits ended series */
    ENDED_WEAKEN_MERGE_PAUSE = 1 << 27, /* Y6: series retire while a merge goes on */
    ENDED_WEAKEN_DELETES = 1 << 28,     /* Y7: a delete by filter sees only active series */
    ENDED_WEAKEN_BOUNDS = 1 << 29,      /* Y8: time bounds cover only local rows */
    ENDED_WEAKEN_TWINS = 1 << 30,       /* Y9: only twins in memory are found */
    ENDED_WEAKEN_DIGESTS = 1 << 21,     /* Y11: ids count after lost entries, whatever their keys */
};

static inline bool ended_is_weakened(unsigned weaken, enum ended_weaken rule)
{
#ifdef TIDEMARK_VERIFY
    return (weaken & (unsigned)rule) != 0;
#else
    (void)weaken;
    (void)rule;
    return false;
#endif
}

/* Inclusive ranges of series ids and of times. */
struct ended_bounds {
    uint64_t id_first;
    uint64_t id_last;
    int64_t time_first;
    int64_t time_last;
};

struct ended_head {
    atomic_uint references;
    uint64_t number; /* the index_from of the file's part */
    size_t count;    /* records, including the dead ones */
    struct ended_bounds bounds;
    uint64_t dropped_tags;      /* how many tags the table had dropped when the file was made */
    struct ended_filter filter; /* zeroed for a materialized view */
    struct twin_index twins;
    struct bytes ids;
    struct bytes *keys; /* page_count + 1 */
    size_t page_count;
    struct bytes encoded;
    atomic_bool has_failed; /* this node has failed to read both copies of a page */
};

/* Copies and decodes a head. The caller owns the result. NULL: it is malformed. */
struct ended_head *ended_head_open(uint64_t number, struct bytes encoded);
void ended_head_unref(struct ended_head *h); /* NULL is fine */
bool ended_head_may_have(const struct ended_head *h, uint64_t hash);

struct ended_file {
    struct ended_head *head; /* one reference */
    struct id_list dead;     /* the series that are active again or were removed */
    struct buf retags;       /* changes of tags that the records lack (tsdb/ended/ended_retag.h) */
    uint64_t stale_index;    /* the first log index that outdated a record; UINT64_MAX: none */
};

/* Iterates over the live ids of a file, in ascending order. */
struct ended_ids {
    struct cursor in;
    const struct id_list *dead;
    uint64_t id;
    unsigned vgroup;
};

struct ended_ids ended_ids_of(const struct ended_file *f);
bool ended_ids_next(struct ended_ids *ids);

struct ended_set {
    unsigned weaken;          /* enum ended_weaken */
    struct ended_file *files; /* by ascending number */
    size_t count;
    size_t capacity;
    struct ended_summary *summary; /* NULL, or covers all files; shared with copies of the set */
};

struct ended_set *ended_set_copy(const struct ended_set *s); /* NULL gives an empty set */
void ended_set_close(struct ended_set *s);                   /* NULL is fine */
/* Takes the reference to 'head', whose number must be the highest. */
struct ended_file *ended_set_add(struct ended_set *s, struct ended_head *head);
void ended_set_remove(struct ended_set *s, size_t position);
/* Builds the summary if the set lacks one of a fitting size. Call it after changing the files. */
void ended_set_summarize(struct ended_set *s);
/* Returns the position after the newest file that may have the key; 0: none has it. */
size_t ended_set_candidates_end(const struct ended_set *s, uint64_t hash); /* 0 for NULL */
/* Marks the live records of the sorted 'ids' as dead, and removes the files that have no other.
 * Returns how many it has marked. */
size_t ended_set_mark_dead(struct ended_set *s, const struct id_list *ids, uint64_t index);
size_t ended_set_live_count(const struct ended_set *s); /* 0 for NULL */

#endif
