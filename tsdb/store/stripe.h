/* SPDX-License-Identifier: Apache-2.0 */
/* The items of the column cache (column_cache.h), and where their memory comes from.
 *
 * A scan puts its first stripes into the cache's own memory, so small tables stay there. The columns
 * of its later stripes go to idle memory (base/idle_memory.h), and the cache has only their structs.
 * If the node has little idle memory, a scan fills up to a quarter of the cache instead.
 *
 * A stripe is immutable once it is kept. Any thread. */
#ifndef TIDEMARK_TSDB_STORE_STRIPE_H
#define TIDEMARK_TSDB_STORE_STRIPE_H

#include "base/idle_memory.h"
#include "tsdb/codec/flat_column.h"
#include "tsdb/store/part_cache.h"

enum { STRIPE_BLOCKS = 32 };

/* The row offsets of the blocks in a stripe. Large blocks and blocks of other tables are
 * omitted. */
struct stripe_layout {
    uint32_t present; /* a bit for each block */
    uint32_t starts[STRIPE_BLOCKS + 1];
    int64_t times_last[STRIPE_BLOCKS];
};

struct stripe {
    struct cached cached;
    struct idle_loan loan; /* set if the column's arrays are in borrowed idle memory */
    struct flat_column column;
    struct stripe_layout layout;
};

/* One scan's use of the column cache. One thread at a time. */
struct stripe_user {
    struct part_cache *cache;
    size_t column_count;
    /* The remaining fields are private to stripe.c, and must start as zero. */
    struct idle_pass pass;
    size_t filled_size; /* bytes that this scan has added to the cache's own memory */
    bool was_refused;   /* the scan gets no more idle memory */
};

/* Creates a stripe and takes ownership of 'column'. Release the results of stripe_new(),
 * stripe_keep() and stripe_find() with stripe_release(). */
struct stripe *stripe_new(struct cache_key key, const struct flat_column *column,
                          const struct stripe_layout *layout);
/* Takes a new stripe, and caches it if there is room or it 'is_needed_again' by this scan. 'kind' is
 * the same for all stripes of a table's column. */
struct stripe *stripe_keep(struct stripe_user *u, struct stripe *s, uint64_t kind,
                           bool is_needed_again);
/* Returns NULL on a miss. */
struct stripe *stripe_find(struct stripe_user *u, const struct cache_key *key);
void stripe_release(struct stripe *s); /* NULL is fine */

#endif
