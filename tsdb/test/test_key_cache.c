/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/key_cache.h"

#include "testkit/test.h"

enum { ROW_COUNT = 100 };

static const struct key_columns columns = {.table_id = 1, .count = 1, .ids = {1}};

static enum key_outcome use(struct key_cache *c, struct key_holder *h, uint64_t coverage,
                            struct key_use *out)
{
    enum key_outcome outcome =
        key_cache_use(c, &(struct key_request){h, &columns, coverage, ROW_COUNT, 0, false}, out);
    if (outcome == KEY_BUILD) {
        struct key_entry entries[ROW_COUNT];
        for (int i = 0; i < ROW_COUNT; i++) {
            entries[i] = (struct key_entry){i, i};
        }
        struct key_index *x = key_index_new(NULL);
        key_index_add(x, entries, ROW_COUNT, 0);
        key_cache_finish(c, out, x, coverage);
    }
    return outcome;
}

static enum key_outcome touch(struct key_cache *c, struct key_holder *h, uint64_t coverage)
{
    struct key_use held;
    enum key_outcome outcome = use(c, h, coverage, &held);
    if (outcome != KEY_FULL) {
        key_cache_release(c, &held);
    }
    return outcome;
}

TEST(key_cache, drops_the_least_recently_used_index_that_is_not_in_use)
{
    struct key_cache *c = key_cache_new(2 * key_cache_index_size(ROW_COUNT));
    struct key_holder h[3] = {{0}};
    struct key_use held[2];
    EXPECT(touch(c, &h[0], 1) == KEY_BUILD);
    EXPECT(touch(c, &h[1], 1) == KEY_BUILD);
    EXPECT(touch(c, &h[0], 1) == KEY_READY);
    EXPECT(touch(c, &h[2], 1) == KEY_BUILD);
    EXPECT(use(c, &h[0], 1, &held[0]) == KEY_READY);
    EXPECT(use(c, &h[1], 1, &held[1]) == KEY_BUILD);
    EXPECT(touch(c, &h[2], 1) == KEY_FULL);
    EXPECT_UINT(key_cache_size(c), key_cache_limit(c));
    key_cache_release(c, &held[0]);
    key_cache_release(c, &held[1]);
    for (size_t i = 0; i < 3; i++) {
        key_holder_deinit(&h[i]);
    }
    EXPECT_UINT(key_cache_size(c), 0);
    key_cache_close(c);
}

TEST(key_cache, a_failed_build_keeps_the_earlier_index)
{
    struct key_cache *c = key_cache_new(LIMIT_MIB);
    struct key_holder h = {0};
    struct key_use held;
    EXPECT(touch(c, &h, 5) == KEY_BUILD);
    REQUIRE(key_cache_use(c, &(struct key_request){&h, &columns, 6, 999, 0, false}, &held) ==
            KEY_BUILD);
    EXPECT_UINT(held.coverage, 5);
    EXPECT_UINT(key_cache_size(c), key_cache_index_size(999));
    EXPECT(touch(c, &h, 4) == KEY_READY);
    key_cache_finish(c, &held, NULL, 6);
    key_cache_release(c, &held);
    EXPECT_UINT(key_cache_size(c), key_cache_index_size(ROW_COUNT));
    EXPECT(touch(c, &h, 5) == KEY_READY);
    EXPECT(touch(c, &h, 6) == KEY_BUILD);
    key_holder_deinit(&h);
    key_cache_close(c);
}
