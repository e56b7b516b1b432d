/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"

TEST(ended_set, the_filter_has_every_key_and_few_others)
{
    enum { COUNT = 50000 };
    size_t size = ended_filter_size(COUNT);
    uint8_t *filter = mem_zalloc(size);
    const struct ended_head head = {.filter = bytes_of(filter, size)};
    size_t found[2] = {0};
    for (uint64_t i = 0; i < COUNT; i++) {
        ended_filter_add(filter, size, series_key_hash(bytes_of(&i, sizeof i)));
    }
    for (uint64_t i = 0; i < (uint64_t)5 * COUNT; i++) {
        found[i < COUNT] += ended_head_may_have(&head, series_key_hash(bytes_of(&i, sizeof i)));
    }
    EXPECT_UINT(found[1], COUNT);
    EXPECT(found[0] < 40);
    mem_free(filter);
}

static bool starts_afresh(unsigned weaken)
{
    struct fixture f = open_ended(3, weaken);
    EXPECT_OK(put_hosts(&f, 1, 2, 20));
    EXPECT_OK(delete_rows(&f, "host", "h1", 0, 100));
    remove_empty_series(&f);
    EXPECT_UINT(count_all(&f), 2);
    EXPECT_OK(put(&f, "h1 1 false", "30 7 - - -\n"));
    bool is_right = strcmp(scan_between(&f, "h1", 0, 100), "h1,1,false 30 7 - - -\n") == 0;
    fixture_close(&f);
    return is_right;
}

TEST(ended_set, y4_a_series_that_woke_and_was_removed_does_not_return)
{
    expect_rule(starts_afresh, ENDED_WEAKEN_DEAD);
}
