/* SPDX-License-Identifier: Apache-2.0 */
/* An inverted index from a tag value to the positions of the series that have it.
 *
 * The index stores 32 bits of each value's hash and no value. A lookup can therefore also return
 * series with another value, and the caller must check the tags of each series that it finds.
 * The index only grows, by about 16 bytes for a new value and 12 bytes for each further series.
 * It exists only in memory and is not part of the state hash.
 *
 * A table has one index for its primary tags, which never change, and one for all other tags.
 * The second also contains past values. series.c rebuilds it when it holds many of them.
 *
 * One thread inserts. Any thread may look up concurrently without a lock. */
#ifndef TIDEMARK_TSDB_CATALOG_TAG_INDEX_H
#define TIDEMARK_TSDB_CATALOG_TAG_INDEX_H

#include "base/bytes.h"
#include "base/index_map.h"

struct tag_column;

struct tag_index {
    struct index_map columns; /* by tag id */
    struct tag_column *last;  /* each column links to the one before it */
    size_t size; /* approximate bytes of memory; only the inserting thread may read it */
};

/* An iterator over the series that have one tag value, most recently added first. */
struct tagged_series {
    const struct tag_column *column;
    uint32_t link;
    size_t count; /* number of series remaining */
};

void tag_index_deinit(struct tag_index *x); /* a zeroed struct is a valid empty index */
/* Adds the series at 'position' under those of its encoded tags that are not in 'known'. */
void tag_index_add(struct tag_index *x, size_t position, struct bytes tags, struct bytes known);
/* Prefetches the memory that adding these tags will read. Only for the inserting thread. */
void tag_index_prefetch(const struct tag_index *x, struct bytes tags);
struct tagged_series tag_index_find(const struct tag_index *x, uint32_t tag, struct bytes value);
/* How many values a tag has. Values with the same hash count once, which loses 0.1 % of ten
 * million. The result does not depend on the order of insertion. */
size_t tag_index_value_count(const struct tag_index *x, uint32_t tag);

/* Takes the next position. The count must not be 0. */
size_t tagged_series_next(struct tagged_series *s);

#endif
