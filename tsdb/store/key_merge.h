/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the runs of several indexes, in memory and in files, as one sorted stream without
 * duplicates. After an error, which is that of key_file_read(), only a seek may follow. One
 * thread. */
#ifndef TIDEMARK_TSDB_STORE_KEY_MERGE_H
#define TIDEMARK_TSDB_STORE_KEY_MERGE_H

#include "base/err.h"
#include "tsdb/store/key_index.h"

/* The codes from 'low' to 'high', both included. */
struct key_range {
    int64_t low;
    int64_t high;
    bool descending;
};

static inline bool key_range_is_before(const struct key_range *r, struct key_entry a,
                                       struct key_entry b)
{
    return r->descending ? key_entry_is_before(b, a) : key_entry_is_before(a, b);
}

struct key_cursor;
struct key_head;

/* A zeroed struct has no indexes. */
struct key_merge {
    struct key_cursor *cursors; /* one for each run */
    size_t count;
    size_t capacity;
    struct key_head *heap; /* the cursors that have entries left, by their next entry */
    size_t heap_count;
    struct key_range range;
    struct key_entry entry;
};

/* Borrows the index. All indexes are added before the first seek. */
void key_merge_add(struct key_merge *m, const struct key_index *x);
void key_merge_deinit(struct key_merge *m);

/* Selects the entries of a range, and sets *count to an upper bound on their number. */
MUST_CHECK enum err_code key_merge_seek(struct key_merge *m, struct key_range range, size_t *count,
                                        struct err *e);
/* *out is valid until the next call. It is NULL at the end, and after an error. */
MUST_CHECK enum err_code key_merge_next(struct key_merge *m, const struct key_entry **out,
                                        struct err *e);

#endif
