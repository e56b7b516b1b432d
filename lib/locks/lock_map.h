/* SPDX-License-Identifier: Apache-2.0 */
/* An intrusive hash table with 128-bit keys. A zeroed map is empty and ready for use. Not
 * thread-safe. */
#ifndef TIDEMARK_LOCKS_LOCK_MAP_H
#define TIDEMARK_LOCKS_LOCK_MAP_H

#include <stddef.h>
#include <stdint.h>

struct lock_map_key {
    uint64_t high, low;
};

struct lock_map_entry {
    struct lock_map_entry *next;
    struct lock_map_key key;
};

struct lock_map {
    uint64_t seed; /* keeps clients from choosing colliding keys; set it while the map is empty */
    struct lock_map_entry **buckets;
    size_t bucket_count; /* 0, or a power of two */
    size_t count;
};

/* The map must be empty. */
void lock_map_deinit(struct lock_map *m);
uint64_t lock_map_hash(const struct lock_map *m, struct lock_map_key key);
/* NULL: no entry has that key. */
void *lock_map_find(const struct lock_map *m, struct lock_map_key key);
/* Borrows the entry until it is removed. No entry may have that key yet. */
void lock_map_add(struct lock_map *m, struct lock_map_entry *entry, struct lock_map_key key);
void lock_map_remove(struct lock_map *m, struct lock_map_entry *entry);

#endif
