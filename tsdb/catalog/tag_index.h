/* SPDX-License-Identifier: Apache-2.0 */
/* An inverted index from a tag value to the series of a table that have it.
 *
 * The index exists only in memory. It is filled when series are created, retagged or loaded
 * from a checkpoint, and is not part of the state hash. It only grows, by about 100 bytes for a
 * new value and 16 bytes for each further series.
 *
 * A table has one index for its primary tags, which never change, and one for all other tags.
 * The second also contains past values, so a caller must check the tags of each series that it
 * finds there. series.c rebuilds that index when it holds many past values.
 *
 * One thread inserts. Any thread may look up concurrently without a lock. */
#ifndef TIDEMARK_TSDB_CATALOG_TAG_INDEX_H
#define TIDEMARK_TSDB_CATALOG_TAG_INDEX_H

#include <stdatomic.h>

#include "tsdb/core/arena.h"
#include "tsdb/core/index_map.h"

struct series;

struct tagged_series {
    const struct series *series;
    _Atomic(struct tagged_series *) next; /* one added later; NULL: none yet */
};

struct tag_value {
    uint32_t tag;       /* id */
    atomic_uint count;  /* of series */
    struct bytes value; /* in the key of the first, or a copy */
    struct tagged_series first;
    struct tagged_series *last; /* for who adds */
};

struct tag_index {
    bool copies; /* values: the tags that they come from may go first */
    struct index_map values;
    struct arena arena;
};

void tag_index_deinit(struct tag_index *x); /* one of zeros is empty and ready */
/* Adds those of its encoded tags that are not in 'known'. Borrows the series, and unless it
 * copies them the tags, while the index lives. */
void tag_index_add(struct tag_index *x, const struct series *s, struct bytes tags,
                   struct bytes known);
/* NULL: no series has it. */
struct tag_value *tag_index_find(const struct tag_index *x, uint32_t tag, struct bytes value);

static inline const struct tagged_series *tagged_series_next(const struct tagged_series *s)
{
    return atomic_load_explicit(&s->next, memory_order_acquire);
}

#endif
