/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/tag_index.h"

#include <pthread.h>
#include <stdio.h>

#include "testkit/test.h"
#include "tsdb/catalog/series.h"

enum { SERIES = 1000, RACKS = 7 };

/* Tags 1 and 2 have values alike. */
static void add_series(struct tag_index *x, unsigned i)
{
    char text[16];
    struct buf key = {0};
    (void)snprintf(text, sizeof text, "%u", i);
    tags_put(&key, 1, bytes_str(text));
    (void)snprintf(text, sizeof text, "%u", i % RACKS);
    tags_put(&key, 2, bytes_str(text));
    tag_index_add(x, i, buf_bytes(&key), (struct bytes){0});
    buf_deinit(&key);
}

static size_t count_of(const struct tag_index *x, uint32_t tag, const char *value)
{
    return tag_index_find(x, tag, bytes_str(value)).count;
}

TEST(tag_index, lists_the_series_of_a_value_from_the_newest_on)
{
    struct tag_index x = {0};
    EXPECT_UINT(count_of(&x, 1, "3"), 0);
    for (unsigned i = 0; i < SERIES; i++) {
        add_series(&x, i);
    }
    struct tagged_series host = tag_index_find(&x, 1, bytes_str("3"));
    REQUIRE(host.count == 1);
    EXPECT_UINT(tagged_series_next(&host), 3);
    struct tagged_series rack = tag_index_find(&x, 2, bytes_str("3"));
    EXPECT_UINT(rack.count, (SERIES - 3 + RACKS - 1) / RACKS);
    while (rack.count > 0) {
        size_t expected = 3 + (rack.count - 1) * RACKS;
        EXPECT_UINT(tagged_series_next(&rack), expected);
    }
    EXPECT_UINT(count_of(&x, 2, "7"), 0);
    EXPECT_UINT(count_of(&x, 3, "3"), 0);
    EXPECT_UINT(tag_index_value_count(&x, 1), SERIES);
    EXPECT_UINT(tag_index_value_count(&x, 2), RACKS);
    EXPECT_UINT(tag_index_value_count(&x, 3), 0);
    tag_index_deinit(&x);
}

TEST(tag_index, adds_only_values_that_are_new)
{
    struct buf before = {0};
    struct buf tags = {0};
    struct tag_index x = {0};
    tags_put(&before, 1, bytes_str("same"));
    tags_put(&before, 2, bytes_str("old"));
    tags_put(&tags, 1, bytes_str("same"));
    tags_put(&tags, 2, bytes_str("new"));
    tags_put(&tags, 3, bytes_str("more"));
    tag_index_add(&x, 0, buf_bytes(&tags), buf_bytes(&before));
    memset(tags.data, 0, tags.size);
    EXPECT_UINT(count_of(&x, 1, "same"), 0);
    EXPECT_UINT(count_of(&x, 2, "old"), 0);
    EXPECT_UINT(count_of(&x, 2, "new"), 1);
    EXPECT_UINT(count_of(&x, 3, "more"), 1);
    tag_index_deinit(&x);
    buf_deinit(&before);
    buf_deinit(&tags);
}

struct race {
    struct tag_index index;
    atomic_bool done;
    uint64_t missed;
};

static void *read_beside(void *context)
{
    struct race *r = context;
    while (!atomic_load(&r->done)) {
        r->missed += count_of(&r->index, 1, "0") == 0 ? 1 : 0;
    }
    return NULL;
}

/* The tables get large enough for the pages of the old ones to be discarded. */
TEST(tag_index, a_reader_finds_old_values_while_the_index_grows)
{
    struct race r = {0};
    pthread_t thread;
    add_series(&r.index, 0);
    REQUIRE(pthread_create(&thread, NULL, read_beside, &r) == 0);
    for (unsigned i = 1; i < 200000; i++) {
        add_series(&r.index, i);
    }
    atomic_store(&r.done, true);
    REQUIRE(pthread_join(thread, NULL) == 0);
    EXPECT_UINT(r.missed, 0);
    tag_index_deinit(&r.index);
}
