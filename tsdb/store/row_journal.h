/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the row versions of ordinary tables in a memtable.
 *
 *   journal     of one table: all versions in order of arrival, so an index can catch up
 *   directory   of one series: the newest version of each row id
 *
 * A version links to the older ones of its row. A reader of the newest state finds a row in
 * constant time, and a reader of an older state in logarithmic time. A version takes 28 bytes.
 *
 * The thread that appends to the memtable adds versions. Any thread may read without a lock. */
#ifndef TIDEMARK_TSDB_STORE_ROW_JOURNAL_H
#define TIDEMARK_TSDB_STORE_ROW_JOURNAL_H

#include "base/index_map.h"
#include "tsdb/core/arena.h"
#include "tsdb/store/memtable.h"

struct key_holder;

struct row_version {
    const struct memory_chunk *chunk;
    uint32_t row;
    /* The remaining fields are private. A link is a position in the journal plus one; 0: none. */
    uint32_t older;
    uint32_t skip; /* link that skips 2^(level + 1) - 2 older versions */
    uint32_t level;
};

static inline int64_t row_version_id(const struct row_version *v)
{
    return memory_chunk_times(v->chunk)[v->row];
}

static inline uint64_t row_version_index(const struct row_version *v)
{
    return memory_chunk_index(v->chunk, v->row);
}

/* --- the journals of one memtable; a zeroed struct is empty --- */

struct row_journals {
    struct index_map by_table;
    struct row_journal *first;
    struct arena arena;
    size_t size; /* bytes */
};

void row_journals_deinit(struct row_journals *all);
struct row_journal *row_journals_find(const struct row_journals *all, uint64_t table_id);
/* Estimates the bytes that a write adds to the journals and directories. */
uint64_t row_journal_write_size(size_t series_count, size_t row_count);

/* Returns the number of row versions up to log index 'index'. They are a prefix of the journal. */
size_t row_journal_count(const struct row_journal *j, uint64_t index);
const struct row_version *row_journal_at(const struct row_journal *j, size_t position);
struct key_holder *row_journal_key_holder(struct row_journal *j); /* see key_cache.h */

/* --- directories --- */

enum { ROW_LEAF_IDS = 32 };

struct row_leaf;

struct row_directory {
    struct row_journal *journal;
    int64_t first_id;
    _Atomic(struct row_leaf *) leaves[ROW_IDS_PER_SERIES / ROW_LEAF_IDS];
};

/* Initializes a zeroed directory. 'row_id' is any row id of its series. */
void row_directory_init(struct row_directory *d, struct row_journals *all, uint64_t table_id,
                        int64_t row_id);
/* Adds rows [from, to) of a chunk of its series. */
void row_directory_add(struct row_directory *d, struct row_journals *all,
                       const struct memory_chunk *c, size_t from, size_t to);
/* Finds the first row id in [*from, until] that has a version at or before 'index', and returns its
 * newest such version. Advances *from past that row. Returns NULL if there is none. */
const struct row_version *row_directory_next(const struct row_directory *d, int64_t *from,
                                             int64_t until, uint64_t index);

#endif
