/* SPDX-License-Identifier: Apache-2.0 */
/* A chained hash table that doubles when full and halves when less than one eighth full. */
#include "locks/lock_map.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/random.h"

enum { BUCKETS_MIN = 16, SHRINK_FACTOR = 8 };

void lock_map_deinit(struct lock_map *m)
{
    CHECK(m->count == 0);
    mem_free((void *)m->buckets);
    *m = (struct lock_map){.seed = m->seed};
}

uint64_t lock_map_hash(const struct lock_map *m, struct lock_map_key key)
{
    return random_mix(random_mix(m->seed ^ key.high) ^ key.low);
}

static struct lock_map_entry **bucket_of(const struct lock_map *m, struct lock_map_key key)
{
    return &m->buckets[lock_map_hash(m, key) & (m->bucket_count - 1)];
}

static void link_entry(struct lock_map *m, struct lock_map_entry *entry)
{
    struct lock_map_entry **bucket = bucket_of(m, entry->key);
    entry->next = *bucket;
    *bucket = entry;
}

static void resize(struct lock_map *m, size_t bucket_count)
{
    const struct lock_map old = *m;
    m->buckets = (struct lock_map_entry **)mem_array(bucket_count, sizeof(struct lock_map_entry *));
    m->bucket_count = bucket_count;
    for (size_t i = 0; i < old.bucket_count; i++) {
        for (struct lock_map_entry *entry = old.buckets[i], *next; entry != NULL; entry = next) {
            next = entry->next;
            link_entry(m, entry);
        }
    }
    mem_free((void *)old.buckets);
}

void *lock_map_find(const struct lock_map *m, struct lock_map_key key)
{
    struct lock_map_entry *entry = m->count > 0 ? *bucket_of(m, key) : NULL;
    while (entry != NULL && (entry->key.low != key.low || entry->key.high != key.high)) {
        entry = entry->next;
    }
    return entry;
}

void lock_map_add(struct lock_map *m, struct lock_map_entry *entry, struct lock_map_key key)
{
    VERIFY(lock_map_find(m, key) == NULL);
    if (m->count == m->bucket_count) {
        resize(m, m->count > 0 ? 2 * m->count : BUCKETS_MIN);
    }
    entry->key = key;
    link_entry(m, entry);
    m->count++;
}

void lock_map_remove(struct lock_map *m, struct lock_map_entry *entry)
{
    CHECK(m->count > 0);
    struct lock_map_entry **link = bucket_of(m, entry->key);
    while (*link != entry) {
        CHECK(*link != NULL);
        link = &(*link)->next;
    }
    *link = entry->next;
    m->count--;
    if (m->bucket_count > BUCKETS_MIN && m->count < m->bucket_count / SHRINK_FACTOR) {
        resize(m, m->bucket_count / 2);
    }
}
