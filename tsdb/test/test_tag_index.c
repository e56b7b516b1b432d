/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/tag_index.h"

#include <stdio.h>

#include "testkit/test.h"
#include "tsdb/catalog/series.h"

enum { SERIES = 1000, RACKS = 7 };

/* Tags 1 and 2 have values alike. */
static struct series make_series(struct buf *key, unsigned i)
{
    char text[16];
    (void)snprintf(text, sizeof text, "%u", i);
    tags_put(key, 1, bytes_str(text));
    (void)snprintf(text, sizeof text, "%u", i % RACKS);
    tags_put(key, 2, bytes_str(text));
    return (struct series){.id = i, .key = buf_bytes(key)};
}

TEST(tag_index, lists_the_series_of_a_value_from_the_oldest_on)
{
    static struct series series[SERIES];
    struct buf keys[SERIES] = {{0}};
    struct tag_index x = {0};
    EXPECT(tag_index_find(&x, 1, bytes_str("3")) == NULL);
    for (unsigned i = 0; i < SERIES; i++) {
        series[i] = make_series(&keys[i], i);
        tag_index_add(&x, &series[i], series[i].key, (struct bytes){0});
    }
    const struct tag_value *host = tag_index_find(&x, 1, bytes_str("3"));
    REQUIRE(host != NULL);
    EXPECT_UINT(host->count, 1);
    EXPECT(host->first.series == &series[3]);
    EXPECT(tagged_series_next(&host->first) == NULL);
    const struct tag_value *rack = tag_index_find(&x, 2, bytes_str("3"));
    REQUIRE(rack != NULL);
    unsigned i = 3;
    for (const struct tagged_series *s = &rack->first; s != NULL; s = tagged_series_next(s)) {
        EXPECT(s->series == &series[i]);
        i += RACKS;
    }
    EXPECT(i >= SERIES);
    EXPECT_UINT(rack->count, (SERIES - 3 + RACKS - 1) / RACKS);
    EXPECT(tag_index_find(&x, 2, bytes_str("7")) == NULL);
    EXPECT(tag_index_find(&x, 3, bytes_str("3")) == NULL);
    tag_index_deinit(&x);
    for (i = 0; i < SERIES; i++) {
        buf_deinit(&keys[i]);
    }
}

TEST(tag_index, adds_only_values_that_are_new_and_keeps_copies)
{
    struct series s = {.id = 1};
    struct buf before = {0};
    struct buf tags = {0};
    struct tag_index x = {.copies = true};
    tags_put(&before, 1, bytes_str("same"));
    tags_put(&before, 2, bytes_str("old"));
    tags_put(&tags, 1, bytes_str("same"));
    tags_put(&tags, 2, bytes_str("new"));
    tags_put(&tags, 3, bytes_str("more"));
    tag_index_add(&x, &s, buf_bytes(&tags), buf_bytes(&before));
    memset(tags.data, 0, tags.size);
    EXPECT(tag_index_find(&x, 1, bytes_str("same")) == NULL);
    EXPECT(tag_index_find(&x, 2, bytes_str("old")) == NULL);
    EXPECT(tag_index_find(&x, 2, bytes_str("new")) != NULL);
    EXPECT(tag_index_find(&x, 3, bytes_str("more")) != NULL);
    tag_index_deinit(&x);
    buf_deinit(&before);
    buf_deinit(&tags);
}
