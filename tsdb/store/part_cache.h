/* SPDX-License-Identifier: Apache-2.0 */
/* A cache of what was read from parts: pages of block indexes, decoded shared blocks, open
 * bundles, and the decoded blocks in which single rows were looked up.
 *
 * Parts are immutable, so nothing invalidates an item. The cache evicts the oldest items beyond its
 * size limit, but gives a second chance to those that were found. A sweep evicts those of parts that
 * are gone, and those that are no longer read. An item lives on while a reader holds a reference.
 * Any thread. */
#ifndef TIDEMARK_TSDB_STORE_PART_CACHE_H
#define TIDEMARK_TSDB_STORE_PART_CACHE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/hash.h"

/* An unread item survives this many sweeps, which take an hour at the default checkpoint interval. */
enum { PART_CACHE_IDLE_SWEEPS_MAX = 60 };

struct cache_key {
    struct hash128 part; /* content hash of the part */
    uint64_t reopened;   /* how often the file was opened before, as in last_rows.h */
    uint64_t offset;     /* offset in the part's file */
    uint64_t variant;    /* which columns were decoded */
};

/* The first member of a cached object, which is immutable otherwise. */
struct cached {
    struct cache_key key;
    size_t size;
    void (*release)(struct cached *item); /* frees the whole object */
    atomic_uint references;
    /* The remaining fields are private to the cache. */
    bool was_found;
    uint8_t idle_sweeps; /* since it was last put or found */
    struct cached *next_in_list, *newer, *older;
};

struct part_cache;

struct part_cache *part_cache_new(size_t size_max);
void part_cache_close(struct part_cache *c); /* NULL is fine */
/* Returns the item with a new reference for the caller, or NULL on a miss. 'c' may be NULL. */
struct cached *part_cache_find(struct part_cache *c, const struct cache_key *key);
/* Inserts an item whose 'key', 'size' and 'release' are set. The caller gets one reference. The
 * cache gets another, unless 'c' is NULL or already has the key. */
void part_cache_put(struct part_cache *c, struct cached *item);
/* Evicts an item to which the caller has a reference, if the cache still has it. */
void part_cache_remove(struct part_cache *c, struct cached *item);
size_t part_cache_size(struct part_cache *c); /* bytes */
size_t part_cache_limit(const struct part_cache *c);
/* Evicts idle items, and those of the parts that 'keeps' rejects. 'keeps' runs with a lock held. */
void part_cache_sweep(struct part_cache *c, bool (*keeps)(const void *context, struct hash128 part),
                      const void *context);

void cached_unref(struct cached *item); /* NULL is fine */

static inline bool cache_key_equal(const struct cache_key *a, const struct cache_key *b)
{
    return a->offset == b->offset && hash128_equal(a->part, b->part) &&
           a->reopened == b->reopened && a->variant == b->variant;
}

#endif
