/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/stripe.h"

#include "base/limits.h"
#include "base/mem.h"
#include "testkit/test.h"

enum { ROWS = 1024, STRIPES = 300, CACHE_SIZE = LIMIT_MIB }; /* the stripes take 2.3 MiB */

static struct stripe *make(struct stripe_user *u, uint64_t place)
{
    int64_t words[ROWS] = {(int64_t)place, INT64_MAX};
    struct flat_column c;
    flat_column_init(&c, &(struct rows){.count = ROWS, .times = words}, NULL);
    const struct stripe_layout layout = {0};
    return stripe_keep(u, stripe_new((struct cache_key){.offset = place}, &c, &layout), 1, false);
}

static size_t count_hits(struct part_cache *cache)
{
    struct stripe_user u = {.cache = cache, .column_count = 1};
    size_t count = 0;
    for (uint64_t i = 0; i < STRIPES; i++) {
        struct stripe *s = stripe_find(&u, &(struct cache_key){.offset = i});
        count += s != NULL ? 1 : 0;
        s = s != NULL ? s : make(&u, i);
        EXPECT_INT(flat_column_word(&s->column, 0), (int64_t)i);
        stripe_release(s);
    }
    return count;
}

static struct part_cache *open_filled(size_t segment_count)
{
    idle_memory_configure(segment_count * MEM_LARGE_SIZE);
    idle_memory_set_ceiling(SIZE_MAX);
    struct part_cache *cache = part_cache_new(CACHE_SIZE);
    EXPECT_UINT(count_hits(cache), 0);
    return cache;
}

TEST(stripe, a_long_scan_fills_idle_memory_and_does_so_again_after_losing_it)
{
    struct part_cache *cache = open_filled(16);
    EXPECT_UINT(count_hits(cache), STRIPES);
    idle_memory_set_ceiling(0);
    EXPECT_UINT(idle_memory_size(), 0);
    idle_memory_set_ceiling(SIZE_MAX);
    size_t count = count_hits(cache);
    EXPECT(count > 0 && count < STRIPES / 10);
    EXPECT_UINT(count_hits(cache), STRIPES);
    part_cache_close(cache);
    EXPECT_UINT(idle_memory_size(), 0);
}

TEST(stripe, without_idle_memory_a_scan_fills_a_quarter_of_the_cache)
{
    struct part_cache *cache = open_filled(0);
    EXPECT(part_cache_size(cache) >= CACHE_SIZE / 4);
    EXPECT(part_cache_size(cache) < CACHE_SIZE / 3);
    part_cache_close(cache);
}

TEST(stripe, held_stripes_block_only_an_eighth_of_idle_memory)
{
    struct stripe_user u = {.cache = open_filled(8), .column_count = 1};
    struct stripe *held[STRIPES];
    for (uint64_t i = 0; i < STRIPES; i++) {
        held[i] = stripe_find(&u, &(struct cache_key){.offset = i});
    }
    EXPECT_UINT(idle_memory_size(), 2 * (size_t)MEM_LARGE_SIZE);
    idle_memory_set_ceiling(0);
    EXPECT_UINT(idle_memory_size(), MEM_LARGE_SIZE);
    for (int64_t i = 0; i < STRIPES; i++) {
        REQUIRE(held[i] != NULL);
        EXPECT_INT(flat_column_word(&held[i]->column, 0), i);
        stripe_release(held[i]);
    }
    part_cache_close(u.cache);
}
