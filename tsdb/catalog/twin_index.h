/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the twins in an ended file of a materialized view by their source series. It is part of the
 * file's head (ended_set.h), and takes about four bytes for each twin.
 *
 *   index:  group blob ...
 *   group:  (source id | id | creation index) ...            by ascending source id
 *
 * Each number is a difference (difference.h) within its group. Immutable. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_TWIN_INDEX_H
#define TIDEMARK_TSDB_CATALOG_TWIN_INDEX_H

#include "tsdb/core/id_list.h"

struct twin_entry {
    uint64_t source_id;
    uint64_t id;
    uint64_t index_created;
};

/* A zeroed struct is an empty index. */
struct twin_index {
    struct bytes encoded;
    struct id_list firsts;  /* the first source id of each group */
    struct id_list offsets; /* where each group begins in 'encoded' */
    uint64_t source_last;
    size_t count;
};

/* The id of the source series in the key of a twin. */
uint64_t twin_source_id(struct bytes key);
/* Sorts the entries, and appends their index. */
void twin_index_encode(struct twin_entry *entries, size_t count, struct buf *out);
/* Borrows 'encoded'. False: it is malformed. Call twin_index_deinit() in both cases. */
bool twin_index_init(struct twin_index *x, struct bytes encoded);
void twin_index_deinit(struct twin_index *x);
bool twin_index_find(const struct twin_index *x, uint64_t source_id, struct twin_entry *out);

#endif
