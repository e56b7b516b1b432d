/* SPDX-License-Identifier: Apache-2.0 */
/* Which series of a table have a value of a tag.
 *
 * Filled as series are made or get other tags, also when a checkpoint is opened: no file and
 * no hash of the state has it. It only grows: by about 100 bytes for a new value, 16 for each
 * series more.
 *
 * A table has one for primary tags, which never change, and one for all others. That one has
 * values of the past too: who finds a series in it has yet to look at its tags. When they are
 * many, series.c puts a new one in its place.
 *
 * One thread adds, any thread finds meanwhile, without a lock. */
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
