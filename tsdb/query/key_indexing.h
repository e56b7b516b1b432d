/* SPDX-License-Identifier: Apache-2.0 */
/* Gets the indexes that cover a view of an ordinary table, and builds those that the cache lacks.
 *
 * Each part, memtable and overlay with rows of the table has an index. It has an entry for every
 * version of a row in there, whether or not the view sees that version. An entry is therefore only a
 * candidate. The index of a memtable is extended by the rows that came since its last use.
 *
 * The code of a single integer, time or bool has the order of its values. The code of any other key
 * is all or mostly a hash. No code outlives the process. One thread. */
#ifndef TIDEMARK_TSDB_QUERY_KEY_INDEXING_H
#define TIDEMARK_TSDB_QUERY_KEY_INDEXING_H

#include "tsdb/query/query.h"
#include "tsdb/query/row_key.h"
#include "tsdb/store/key_cache.h"

struct key_subject {
    const struct tsdb_view *view;
    const struct table *table; /* must belong to the view's catalog */
    const struct key_fields *fields;
    struct scan_stop stop;
};

/* Whether the table is an ordinary one, and the fields are declared columns, each at most once. */
bool key_is_indexable(const struct table *t, const struct key_fields *fields);
bool key_is_ordered(const struct table *t, const struct key_fields *fields);
/* Returns the 64-bit index code of a key, which must have no nulls. */
int64_t key_code(const struct table *t, const struct key_fields *fields, struct bytes key);

/* An index of up to so many rows takes a few milliseconds, and is never deferred. */
enum { KEY_PROMPT_ROWS_MAX = 100 * 1000 };

/* Returns true if the caller should scan the table once, instead of waiting for indexes that are
 * missing. It then leaves a demand for them (key_paging.h). If nobody meets that demand, a later
 * call returns false. */
bool key_indexes_defer(const struct key_subject *s);

struct key_indexes {
    struct key_cache *cache;
    struct key_use *uses;
    size_t count;
    bool is_complete; /* false if an index fits neither memory nor disk; none is held then */
};

/* Acquires or builds the indexes. The key must be indexable. After ERR_CORRUPT, ERR_IO or
 * ERR_CANCELLED, no index is held. */
MUST_CHECK enum err_code key_indexes_init(struct key_indexes *x, const struct key_subject *s,
                                          struct err *e);
void key_indexes_deinit(struct key_indexes *x); /* accepts a zeroed struct */

#endif
