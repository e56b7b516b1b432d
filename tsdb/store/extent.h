/* SPDX-License-Identifier: Apache-2.0 */
/* A summary of each table's data in one part: time range, row count and size.
 *
 * The manifest stores these extents, so compaction, retention and status need not read a part's
 * index. They therefore give the same results on a node whose copy of the part is corrupt.
 *
 *   encoded:  tables varint | (table id varint, first time i64, last time i64,
 *                              rows varint, bytes varint) ...      by ascending table id
 *
 * One thread owns the extents. */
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
    uint64_t size; /* bytes of the table's blocks */
};

/* The extents of one part, sorted by table id. */
struct extents {
    struct extent *items;
    size_t count;
    size_t capacity;
};

void extents_deinit(struct extents *x); /* accepts a zeroed struct */
/* Merges 'more' into the extent of its table, and adds that extent if it is missing. */
void extents_add(struct extents *x, const struct extent *more);
void extents_add_all(struct extents *x, const struct extents *more);
/* The caller owns the copy, which has no spare capacity. */
struct extents extents_copy(const struct extents *x);
/* Returns the table's extent, or NULL if there is none. */
const struct extent *extents_find(const struct extents *x, uint64_t table_id);
void extents_encode(const struct extents *x, struct buf *out);
/* Decodes extents. Sets in->bad if they are malformed, or if their rows do not add up to
 * 'row_count'. */
void extents_decode(struct cursor *in, uint64_t row_count, struct extents *out);
void extents_skip(struct cursor *in);

#endif
