/* SPDX-License-Identifier: Apache-2.0 */
/* A sharded, size-limited cache of reference-counted items read from parts, with second-chance
 * eviction. */
#include "tsdb/store/part_cache.h"

#include <pthread.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/memory_pool.h"

enum { SHARDS = 8, LISTS_MIN = 64, CACHE_LINE_SIZE = 64 };

/* The memory pool leaves a cache this part of its limit. A merge without a cache would decode each
 * shared block once for each series. */
enum { KEPT_PART = 4 };

struct shard {
    pthread_mutex_t mutex;
    size_t size;
    struct cached *newest;
    struct cached *oldest;
    struct cached **lists;
    size_t list_mask;
    size_t item_count;
    uint8_t padding[CACHE_LINE_SIZE]; /* avoids false sharing with the next shard */
};

struct part_cache {
    struct memory_cache in_pool; /* must be the first field */
    size_t shard_size_max;
    struct shard shards[SHARDS];
};

static size_t shrink(struct memory_cache *cache, size_t size);

struct part_cache *part_cache_new(size_t size_max)
{
    struct part_cache *c = mem_zalloc(sizeof *c);
    c->shard_size_max = size_max / SHARDS;
    for (size_t i = 0; i < SHARDS; i++) {
        c->shards[i].lists = mem_array(LISTS_MIN, sizeof(struct cached *));
        c->shards[i].list_mask = LISTS_MIN - 1;
        int failed = pthread_mutex_init(&c->shards[i].mutex, NULL);
        CHECK(failed == 0);
    }
    c->in_pool.shrink = shrink;
    memory_pool_add_cache(&c->in_pool);
    return c;
}

void cached_unref(struct cached *item)
{
    if (item != NULL &&
        atomic_fetch_sub_explicit(&item->references, 1, memory_order_acq_rel) == 1) {
        item->release(item);
    }
}

void part_cache_close(struct part_cache *c)
{
    if (c == NULL) {
        return;
    }
    memory_pool_remove_cache(&c->in_pool);
    for (size_t i = 0; i < SHARDS; i++) {
        struct cached *item = c->shards[i].newest;
        while (item != NULL) {
            struct cached *older = item->older;
            cached_unref(item);
            item = older;
        }
        mem_free(c->shards[i].lists);
        (void)pthread_mutex_destroy(&c->shards[i].mutex);
    }
    mem_free(c);
}

static size_t hash_of(const struct cache_key *key)
{
    return (size_t)((key->part.low + key->offset + key->variant) * UINT64_C(0x9e3779b97f4a7c15) >>
                    32);
}

static struct shard *lock_shard(struct part_cache *c, size_t hash)
{
    struct shard *s = &c->shards[hash % SHARDS];
    int failed = pthread_mutex_lock(&s->mutex);
    CHECK(failed == 0);
    return s;
}

/* Returns the hash chain link that points to the key's item, or the chain's final link if the key
 * is absent. */
static struct cached **find_link(struct shard *s, const struct cache_key *key)
{
    struct cached **link = &s->lists[hash_of(key) / SHARDS & s->list_mask];
    while (*link != NULL && !cache_key_equal(&(*link)->key, key)) {
        link = &(*link)->next_in_list;
    }
    return link;
}

static void leave_order(struct shard *s, struct cached *item)
{
    *(item->newer != NULL ? &item->newer->older : &s->newest) = item->older;
    *(item->older != NULL ? &item->older->newer : &s->oldest) = item->newer;
}

static void become_newest(struct shard *s, struct cached *item)
{
    item->was_found = false;
    item->newer = NULL;
    item->older = s->newest;
    *(s->newest != NULL ? &s->newest->newer : &s->oldest) = item;
    s->newest = item;
}

struct cached *part_cache_find(struct part_cache *c, const struct cache_key *key)
{
    if (c == NULL) {
        return NULL;
    }
    struct shard *s = lock_shard(c, hash_of(key));
    struct cached *item = *find_link(s, key);
    if (item != NULL) {
        (void)atomic_fetch_add_explicit(&item->references, 1, memory_order_relaxed);
        item->was_found = true;
        item->idle_sweeps = 0;
    }
    (void)pthread_mutex_unlock(&s->mutex);
    return item;
}

static void evict(struct shard *s, struct cached *item)
{
    CHECK(item != NULL);
    leave_order(s, item);
    *find_link(s, &item->key) = item->next_in_list;
    s->size -= item->size;
    s->item_count--;
    cached_unref(item);
}

static void evict_down_to(struct shard *s, size_t size_max)
{
    while (s->size > size_max) {
        struct cached *oldest = s->oldest;
        CHECK(oldest != NULL);
        if (oldest->was_found) {
            leave_order(s, oldest);
            become_newest(s, oldest);
        } else {
            evict(s, oldest);
        }
    }
}

static size_t shrink(struct memory_cache *cache, size_t size)
{
    struct part_cache *c = (struct part_cache *)cache;
    size_t kept = c->shard_size_max / KEPT_PART;
    size_t share = (size + SHARDS - 1) / SHARDS;
    size_t left = 0;
    for (size_t i = 0; i < SHARDS; i++) {
        struct shard *s = lock_shard(c, i);
        evict_down_to(s, s->size > kept + share ? s->size - share : kept);
        left += s->size > kept ? s->size - kept : 0;
        (void)pthread_mutex_unlock(&s->mutex);
    }
    return left;
}

/* A table of the final size would cost the first query a page fault for nearly every item. */
static void grow_lists(struct shard *s)
{
    size_t count = 2 * (s->list_mask + 1);
    mem_free(s->lists);
    s->lists = mem_array(count, sizeof(struct cached *));
    s->list_mask = count - 1;
    for (struct cached *item = s->newest; item != NULL; item = item->older) {
        item->next_in_list = NULL;
        *find_link(s, &item->key) = item;
    }
}

void part_cache_put(struct part_cache *c, struct cached *item)
{
    atomic_init(&item->references, 1);
    if (c == NULL || item->size > c->shard_size_max) {
        return;
    }
    struct shard *s = lock_shard(c, hash_of(&item->key));
    evict_down_to(s, c->shard_size_max - item->size);
    struct cached **link = find_link(s, &item->key);
    if (*link == NULL) {
        atomic_init(&item->references, 2);
        item->idle_sweeps = 0;
        item->next_in_list = NULL;
        *link = item;
        become_newest(s, item);
        s->size += item->size;
        if (++s->item_count > s->list_mask / 2) {
            grow_lists(s);
        }
    }
    (void)pthread_mutex_unlock(&s->mutex);
}

void part_cache_remove(struct part_cache *c, struct cached *item)
{
    struct shard *s = lock_shard(c, hash_of(&item->key));
    if (*find_link(s, &item->key) == item) {
        evict(s, item);
    }
    (void)pthread_mutex_unlock(&s->mutex);
}

size_t part_cache_size(struct part_cache *c)
{
    size_t size = 0;
    for (size_t i = 0; i < SHARDS; i++) {
        struct shard *s = lock_shard(c, i);
        size += s->size;
        (void)pthread_mutex_unlock(&s->mutex);
    }
    return size;
}

size_t part_cache_limit(const struct part_cache *c)
{
    return c->shard_size_max * SHARDS;
}

void part_cache_sweep(struct part_cache *c, bool (*keeps)(const void *context, struct hash128 part),
                      const void *context)
{
    for (size_t i = 0; i < SHARDS; i++) {
        struct shard *s = lock_shard(c, i);
        struct cached *item = s->newest;
        while (item != NULL) {
            struct cached *older = item->older;
            item->idle_sweeps++;
            if (item->idle_sweeps > PART_CACHE_IDLE_SWEEPS_MAX || !keeps(context, item->key.part)) {
                evict(s, item);
            }
            item = older;
        }
        (void)pthread_mutex_unlock(&s->mutex);
    }
}
