/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the allocated memory with the budget, and shrinks the caches to stay within it. */
#include "base/memory_pool.h"

#include <pthread.h>
#include <stdatomic.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"

enum { ASSURED_PART = 64, ASSURED_SIZE_MIN = 8 * LIMIT_MIB, SMALL_MESSAGE_SIZE = 16 * LIMIT_KIB };

static struct {
    _Atomic uint64_t budget;
    atomic_size_t uncounted_size;
    atomic_size_t cached_size; /* what the caches could free when they were last asked */
    pthread_mutex_t mutex;     /* guards the list */
    struct memory_cache *caches;
} pool = {.mutex = PTHREAD_MUTEX_INITIALIZER};

static size_t excess_over(size_t size, size_t limit)
{
    return size > limit ? size - limit : 0;
}

static size_t assured_size(void)
{
    size_t share = pool.budget / ASSURED_PART;
    return share > ASSURED_SIZE_MIN ? share : ASSURED_SIZE_MIN;
}

/* The limit for mem_in_use(). */
static size_t ceiling(void)
{
    return excess_over(pool.budget / 5 * 4, pool.uncounted_size);
}

static size_t missing_for(size_t more)
{
    return excess_over(mem_in_use() + more, ceiling());
}

static void shrink_caches(size_t more)
{
    size_t cached_size = 0;
    (void)pthread_mutex_lock(&pool.mutex);
    for (struct memory_cache *c = pool.caches; c != NULL; c = c->next) {
        cached_size += c->shrink(c, missing_for(more));
    }
    pool.cached_size = cached_size;
    (void)pthread_mutex_unlock(&pool.mutex);
}

void memory_pool_set_budget(uint64_t size)
{
    pool.budget = size;
    pool.uncounted_size = 0;
    pool.cached_size = 0;
}

uint64_t memory_pool_budget(void)
{
    return pool.budget;
}

size_t memory_pool_grown(size_t limit)
{
    uint64_t budget_mib = pool.budget / LIMIT_MIB;
    return budget_mib > MEMORY_POOL_BASE_MIB ? limit * budget_mib / MEMORY_POOL_BASE_MIB : limit;
}

void memory_pool_review(size_t uncounted_size)
{
    if (pool.budget > 0) {
        pool.uncounted_size = uncounted_size;
        shrink_caches(0);
    }
}

bool memory_pool_lends(size_t held, size_t more)
{
    if (pool.budget == 0 || held + more <= assured_size() || missing_for(more) == 0) {
        return true;
    }
    shrink_caches(more);
    return missing_for(more) == 0;
}

bool memory_pool_keeps_message(size_t held, size_t size)
{
    return size <= SMALL_MESSAGE_SIZE || memory_pool_lends(excess_over(held, size), 0);
}

size_t memory_pool_left(size_t held)
{
    if (pool.budget == 0) {
        return SIZE_MAX;
    }
    size_t left = excess_over(ceiling() + pool.cached_size, mem_in_use());
    size_t assured = excess_over(assured_size(), held);
    return left > assured ? left : assured;
}

/* Replaces the link to 'from' in the list. */
static void relink(const struct memory_cache *from, struct memory_cache *to)
{
    struct memory_cache **link = &pool.caches;
    while (*link != from) {
        CHECK(*link != NULL);
        link = &(*link)->next;
    }
    *link = to;
}

void memory_pool_add_cache(struct memory_cache *cache)
{
    cache->next = NULL;
    (void)pthread_mutex_lock(&pool.mutex);
    relink(NULL, cache);
    (void)pthread_mutex_unlock(&pool.mutex);
}

void memory_pool_remove_cache(struct memory_cache *cache)
{
    (void)pthread_mutex_lock(&pool.mutex);
    relink(cache, cache->next);
    (void)pthread_mutex_unlock(&pool.mutex);
}
