/* SPDX-License-Identifier: Apache-2.0 */
/* An insert-only hash table. One thread inserts, and any thread may look up concurrently
 * without a lock.
 *
 * To grow, the writer fills a larger table and publishes it with one store. Readers may still be
 * using the old tables, so these keep their addresses until the map is freed, but their pages go
 * back to the system. A reader that misses in an old table searches the new one. */
#ifndef TIDEMARK_BASE_INDEX_MAP_H
#define TIDEMARK_BASE_INDEX_MAP_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct index_table;

struct index_map {
    _Atomic(struct index_table *) current; /* NULL: nothing was put in yet */
    size_t count;
    size_t size; /* bytes held */
};

/* Frees the map, which must have no readers left. A zeroed struct is a valid empty map. */
void index_map_deinit(struct index_map *m);
/* Inserts a borrowed item. It must be fully initialized, because readers see it immediately. Writer
 * thread only. */
void index_map_put(struct index_map *m, uint64_t hash, void *item);
/* Reserves capacity for a total of 'count' items. Writer thread only. */
void index_map_reserve(struct index_map *m, size_t count);
/* Prefetches the memory that a lookup or insertion of 'hash' will read. */
void index_map_prefetch(const struct index_map *m, uint64_t hash);
/* The first item put under 'hash' for which match(item, key) is true, or NULL. */
void *index_map_find(const struct index_map *m, uint64_t hash,
                     bool (*match)(const void *item, const void *key), const void *key);

#endif
