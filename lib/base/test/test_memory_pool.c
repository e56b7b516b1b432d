/* SPDX-License-Identifier: Apache-2.0 */
#include "base/memory_pool.h"

#include "base/mem.h"
#include "testkit/test.h"

static const size_t MIB = (size_t)1 << 20;

TEST(memory_pool, without_a_budget_nothing_is_refused)
{
    EXPECT(memory_pool_lends(MIB * MIB, MIB * MIB));
    EXPECT_UINT(memory_pool_left(0), SIZE_MAX);
}

TEST(memory_pool, limits_grow_with_the_budget_and_never_fall)
{
    memory_pool_set_budget(512 * MIB);
    EXPECT_UINT(memory_pool_grown(MIB), MIB);
    memory_pool_set_budget(16384 * MIB);
    EXPECT_UINT(memory_pool_grown(MIB), 4 * MIB);
    memory_pool_set_budget(0);
}

TEST(memory_pool, allocations_leave_less_to_borrow)
{
    memory_pool_set_budget(100 * MIB);
    void *taken = mem_alloc(50 * MIB);
    EXPECT(!memory_pool_lends(0, 40 * MIB));
    EXPECT(memory_pool_lends(0, 20 * MIB));
    mem_free(taken);
    EXPECT(memory_pool_lends(0, 70 * MIB));
    memory_pool_set_budget(0);
}

TEST(memory_pool, an_empty_pool_still_lends_the_assured_share)
{
    memory_pool_set_budget(100 * MIB);
    memory_pool_review(200 * MIB);
    EXPECT_UINT(memory_pool_left(MIB), 7 * MIB);
    EXPECT(memory_pool_lends(MIB, 7 * MIB));
    EXPECT(!memory_pool_lends(MIB, 8 * MIB));
    void *message = mem_alloc(MIB);
    EXPECT(!memory_pool_keeps_message(30 * MIB, MIB));
    EXPECT(memory_pool_keeps_message(30 * MIB, 30 * MIB));
    EXPECT(memory_pool_keeps_message(30 * MIB, 100));
    mem_free(message);
    memory_pool_set_budget(0);
}

struct one_block {
    struct memory_cache cache;
    void *data;
};

static size_t drop_block(struct memory_cache *cache, size_t size)
{
    struct one_block *b = (struct one_block *)cache;
    if (size > 0) {
        mem_free(b->data);
        b->data = NULL;
    }
    return b->data != NULL ? 30 * MIB : 0;
}

TEST(memory_pool, caches_shrink_only_as_far_as_a_borrower_needs)
{
    struct one_block first = {{.shrink = drop_block}, mem_alloc(30 * MIB)};
    struct one_block second = {{.shrink = drop_block}, mem_alloc(30 * MIB)};
    memory_pool_set_budget(100 * MIB);
    memory_pool_add_cache(&first.cache);
    memory_pool_add_cache(&second.cache);
    memory_pool_review(0);
    EXPECT(memory_pool_left(0) > 70 * MIB);
    EXPECT(memory_pool_lends(0, 40 * MIB));
    EXPECT(first.data == NULL);
    EXPECT(second.data != NULL);
    memory_pool_review(60 * MIB);
    EXPECT(second.data == NULL);
    memory_pool_remove_cache(&first.cache);
    memory_pool_remove_cache(&second.cache);
    memory_pool_set_budget(0);
}
