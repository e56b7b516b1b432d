/* SPDX-License-Identifier: Apache-2.0 */
/* Divides a table's blocks in one local part into row groups.
 *
 * A row group is one large block, or some small ones that are neighbours in an index of the part. It
 * has at most LIMIT_BLOCK_ROWS_MAX rows, which are sorted by series and time. Row groups exist only
 * in memory, and their list is an immutable item of the column cache. Any thread. */
#ifndef TIDEMARK_TSDB_STORE_ROW_GROUPS_H
#define TIDEMARK_TSDB_STORE_ROW_GROUPS_H

#include "tsdb/store/part.h"

enum { ROW_GROUP_BLOCKS_MAX = 32 };

struct row_group {
    uint32_t first; /* the position of its first block in the index */
    uint8_t block_count;
    bool is_shared; /* which of the two indexes has the blocks */
    uint32_t row_count;
    uint32_t size; /* encoded bytes */
    int64_t time_first;
    int64_t time_last;
    uint64_t series_first;
    uint64_t series_last;
};

struct row_groups {
    struct cached cached; /* release the list with cached_unref() */
    struct row_group *items;
    size_t count;
};

/* The items of the column cache that belong to row groups. The kind is the highest byte of the
 * key's variant, where the stripes of column_cache.h have 0. */
enum row_group_item { ROW_GROUP_LIST = 1, ROW_GROUP_SERIES, ROW_GROUP_SUMMARY, ROW_GROUP_COLUMN };
enum { ROW_GROUP_ITEM_SHIFT = 56 };

/* The caller owns a reference to the result. The part must have rows of the table. The list is empty
 * if they must be read series by series: the part is cold, its index is unreadable, it has a large
 * bundle, or the table of some block is unknown. */
struct row_groups *row_groups_open(struct part_cache *cache, const struct part *p,
                                   const struct table *t);

#endif
