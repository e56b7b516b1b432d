/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/statements/copy_batches.h"

#include "testkit/test.h"

static uint64_t size_after_commits(struct copy_batches *b, int count, uint64_t elapsed_ms)
{
    for (int i = 0; i < count; i++) {
        copy_batches_note_commit(b, elapsed_ms);
    }
    return copy_batches_next_size(b);
}

TEST(copy_batches, they_become_small_and_stay_so_on_a_node_that_gets_busy)
{
    struct copy_batches b = {0};
    EXPECT_UINT(size_after_commits(&b, 1, 80), COPY_BATCH_LARGE_SIZE);
    EXPECT_UINT(size_after_commits(&b, 1, 80), COPY_BATCH_SMALL_SIZE);
    EXPECT_UINT(size_after_commits(&b, 5, 20), COPY_BATCH_SMALL_SIZE);
    EXPECT_UINT(size_after_commits(&b, 100, 50), COPY_BATCH_SMALL_SIZE);
}

TEST(copy_batches, they_are_large_with_keys_or_a_slow_disk)
{
    struct copy_batches keyed = {.has_keys = true};
    struct copy_batches slow = {0};
    EXPECT_UINT(size_after_commits(&keyed, 5, 2), COPY_BATCH_LARGE_SIZE);
    EXPECT_UINT(size_after_commits(&slow, 5, 50), COPY_BATCH_SMALL_SIZE);
    EXPECT_UINT(size_after_commits(&slow, 20, 50), COPY_BATCH_LARGE_SIZE);
}
