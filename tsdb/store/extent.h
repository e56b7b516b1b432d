/* SPDX-License-Identifier: Apache-2.0 */
/* What a part holds of each table: which times, how many rows and bytes. Known
 * from the manifest, so that merges, retention and status need no part's index, and
 * are the same on a node whose copy of the part is damaged.
 *
 *   encoded:  tables varint | (table id varint, first time i64, last time i64,
 *                              rows varint, bytes varint) ...      by rising table id
 *
 * Owned by one thread. */
#ifndef TIDEMARK_TSDB_STORE_EXTENT_H
#define TIDEMARK_TSDB_STORE_EXTENT_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

struct extent {
    uint64_t table_id;
    int64_t time_first; /* in the table's precision */
    int64_t time_last;
    uint64_t row_count;
    uint64_t size; /* of its blocks */
};

/* Of one part, by rising table id. */
struct extents {
    struct extent *items;
    size_t count;
    size_t capacity;
};

void extents_deinit(struct extents *x); /* one of zeros is fine */
/* Puts more rows of a table to what is there. */
void extents_add(struct extents *x, const struct extent *more);
/* NULL: it holds nothing of that table. */
const struct extent *extents_find(const struct extents *x, uint64_t table_id);
void extents_encode(const struct extents *x, struct buf *out);
/* Sets in->bad if they are malformed or don't have 'row_count' rows together. */
void extents_decode(struct cursor *in, uint64_t row_count, struct extents *out);

#endif
