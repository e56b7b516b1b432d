/* SPDX-License-Identifier: Apache-2.0 */
/* An index: pairs of a key code and a row id, in a few sorted runs in memory. A paged index has its
 * older entries in a file (key_file.h).
 *
 * Adding entries adds a run and merges runs of similar size, so it takes logarithmic time for each
 * entry on average. A merge drops repeated entries, but several runs may have the same one.
 *
 * One thread adds to a new index. Once that is shared it is immutable, and a successor shares its
 * runs. Any thread. */
#ifndef TIDEMARK_TSDB_STORE_KEY_INDEX_H
#define TIDEMARK_TSDB_STORE_KEY_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Runs are not merged beyond this size, which bounds the time and extra memory of a merge. */
enum { KEY_RUN_ENTRIES_MAX = 1024 * 1024 };

struct key_entry {
    int64_t code;
    int64_t row_id;
};

static inline bool key_entry_is_before(struct key_entry a, struct key_entry b)
{
    return a.code < b.code || (a.code == b.code && a.row_id < b.row_id);
}

struct key_file;
struct key_index;

/* Returns an index that starts with the entries of 'older', which may be NULL. The caller owns one
 * reference. */
struct key_index *key_index_new(const struct key_index *older);
/* Returns an index that starts with the entries of a finished file, and shares that file. */
struct key_index *key_index_of_file(struct key_file *file, size_t null_count);
struct key_index *key_index_ref(struct key_index *x);
void key_index_unref(struct key_index *x); /* NULL is fine */
/* The entries may be in any order, and are overwritten. A row whose key has a null gets no entry,
 * and is only counted. */
void key_index_add(struct key_index *x, struct key_entry *entries, size_t count, size_t null_count);

size_t key_index_entry_count(const struct key_index *x);
size_t key_index_null_count(const struct key_index *x);
struct key_file *key_index_file(const struct key_index *x); /* NULL: the index is not paged */
/* These count the entries and the runs in memory. */
size_t key_index_resident_count(const struct key_index *x);
size_t key_index_run_count(const struct key_index *x);

/* A sorted range of entries, borrowed from the index. */
struct key_span {
    const struct key_entry *first;
    const struct key_entry *end;
};

struct key_span key_index_run(const struct key_index *x, size_t run);
/* The entries with a code from 'low' to 'high', both included. */
struct key_span key_span_find(struct key_span s, int64_t low, int64_t high);

#endif
