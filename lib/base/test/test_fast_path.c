/* SPDX-License-Identifier: Apache-2.0 */
#include "base/fast_path.h"

#include "testkit/test.h"

static size_t first_use_count;

static void count_first_use(const char *name)
{
    EXPECT_STR(name, "key_array");
    first_use_count++;
}

TEST(fast_path, only_the_named_paths_are_off_and_a_use_is_reported_once)
{
    struct err e;
    EXPECT_OK(fast_path_configure("key_ranks,repeats", count_first_use, &e));
    EXPECT(!fast_path_take(FAST_PATH_KEY_RANKS));
    EXPECT(!fast_path_take(FAST_PATH_REPEATS));
    EXPECT(fast_path_take(FAST_PATH_KEY_ARRAY));
    EXPECT(fast_path_take(FAST_PATH_KEY_ARRAY));
    EXPECT_UINT(first_use_count, 1);
    EXPECT_OK(fast_path_configure("", NULL, &e));
    EXPECT(fast_path_take(FAST_PATH_REPEATS));
}

TEST(fast_path, an_unknown_name_changes_nothing)
{
    struct err e;
    EXPECT_OK(fast_path_configure("all", NULL, &e));
    EXPECT_ERR(fast_path_configure("repeats,key", NULL, &e), ERR_INVALID);
    EXPECT_ERR(fast_path_configure(",", NULL, &e), ERR_INVALID);
    for (enum fast_path path = 0; path < FAST_PATH_COUNT; path++) {
        EXPECT(!fast_path_take(path));
    }
    EXPECT_OK(fast_path_configure("", NULL, &e));
}
