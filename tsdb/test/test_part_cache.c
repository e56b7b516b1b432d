/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/part_cache.h"

#include "base/mem.h"
#include "base/memory_pool.h"
#include "testkit/test.h"

enum { ITEM_SIZE = 100, CACHE_SIZE = 80 * ITEM_SIZE };

static unsigned released;

static void release(struct cached *item)
{
    released++;
    mem_free(item);
}

static struct cached *put(struct part_cache *c, uint64_t offset, size_t size)
{
    struct cached *item = mem_alloc(sizeof *item);
    *item = (struct cached){.key.offset = offset, .size = size, .release = release};
    part_cache_put(c, item);
    return item;
}

static bool has(struct part_cache *c, uint64_t offset)
{
    struct cached *item = part_cache_find(c, &(struct cache_key){.offset = offset});
    bool found = item != NULL;
    cached_unref(item);
    return found;
}

TEST(part_cache, stays_within_its_size_and_keeps_what_is_used)
{
    struct part_cache *c = part_cache_new(CACHE_SIZE);
    released = 0;
    struct cached *held = put(c, 1, ITEM_SIZE);
    cached_unref(put(c, 0, ITEM_SIZE));
    for (uint64_t i = 2; i < 1000; i++) {
        cached_unref(put(c, i, ITEM_SIZE));
        EXPECT(has(c, 0));
        EXPECT(part_cache_size(c) <= CACHE_SIZE);
    }
    EXPECT(has(c, 999));
    EXPECT(!has(c, 1));
    EXPECT_UINT(held->size, ITEM_SIZE);
    cached_unref(held);
    part_cache_close(c);
    EXPECT_UINT(released, 1000);
}

TEST(part_cache, leaves_a_duplicate_or_oversized_item_to_its_reader)
{
    struct part_cache *c = part_cache_new(CACHE_SIZE);
    released = 0;
    cached_unref(put(c, 1, ITEM_SIZE));
    cached_unref(put(c, 1, ITEM_SIZE));
    cached_unref(put(c, 2, CACHE_SIZE));
    cached_unref(put(NULL, 3, ITEM_SIZE));
    EXPECT_UINT(released, 3);
    EXPECT_UINT(part_cache_size(c), ITEM_SIZE);
    part_cache_close(c);
}

TEST(part_cache, an_overdrawn_pool_takes_back_three_quarters)
{
    struct part_cache *c = part_cache_new(2 * CACHE_SIZE);
    for (uint64_t i = 0; i < 1000; i++) {
        cached_unref(put(c, i, ITEM_SIZE));
    }
    memory_pool_set_budget(UINT32_MAX);
    memory_pool_review(0);
    EXPECT_UINT(part_cache_size(c), 2 * CACHE_SIZE);
    EXPECT(!memory_pool_lends(0, UINT32_MAX));
    EXPECT_UINT(part_cache_size(c), CACHE_SIZE / 2);
    memory_pool_set_budget(0);
    part_cache_close(c);
}

static bool keeps_every_part(const void *context, struct hash128 part)
{
    (void)context;
    (void)part;
    return true;
}

TEST(part_cache, sweeps_evict_an_item_that_is_no_longer_read)
{
    struct part_cache *c = part_cache_new(CACHE_SIZE);
    cached_unref(put(c, 1, ITEM_SIZE));
    cached_unref(put(c, 2, ITEM_SIZE));
    for (unsigned i = 1; i < 10 * PART_CACHE_IDLE_SWEEPS_MAX; i++) {
        part_cache_sweep(c, keeps_every_part, NULL);
        EXPECT(has(c, 1));
        EXPECT_UINT(part_cache_size(c) / ITEM_SIZE, i <= PART_CACHE_IDLE_SWEEPS_MAX ? 2 : 1);
    }
    part_cache_close(c);
}
