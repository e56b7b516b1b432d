/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/series.h"

#include <stdio.h>

#include "base/mem.h"
#include "testkit/test.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/tag_index.h"

static struct bytes key_of(struct buf *b, unsigned i)
{
    char text[32];
    (void)snprintf(text, sizeof text, "host-%u", i);
    buf_reset(b);
    tags_put(b, 0, bytes_str(text));
    return buf_bytes(b);
}

TEST(series, are_found_by_key_and_listed_by_id)
{
    struct series_set *set = series_set_new();
    struct buf b = {0};
    for (unsigned i = 0; i < 1000; i++) {
        struct bytes key = key_of(&b, i);
        struct series *s = series_set_add(set, i + 10, i / 3 + 1, key, key);
        EXPECT_UINT(s->id, i + 10);
        EXPECT_UINT(s->index_created, i / 3 + 1);
        EXPECT(s->vgroup < HASH_VGROUP_COUNT);
        EXPECT(s->vgroup == series_vgroup(series_key_hash(key)));
        EXPECT(s->key.data != key.data);
    }
    EXPECT_UINT(active_series_count(set), 1000);
    for (unsigned i = 0; i < 1000; i++) {
        struct bytes key = key_of(&b, i);
        const struct series *s = series_set_find(set, series_key_hash(key), key);
        REQUIRE(s != NULL);
        EXPECT(active_series_at(set, i) == s);
        EXPECT(bytes_equal(s->key, key));
    }
    struct bytes unknown = key_of(&b, 1000);
    EXPECT(series_set_find(set, series_key_hash(unknown), unknown) == NULL);
    series_set_unref(set);
    series_set_unref(NULL);
    buf_deinit(&b);
}

TEST(series, keys_spread_over_all_vgroups)
{
    struct buf b = {0};
    unsigned counts[HASH_VGROUP_COUNT] = {0};
    for (unsigned i = 0; i < 1000; i++) {
        counts[series_vgroup(series_key_hash(key_of(&b, i)))]++;
    }
    for (unsigned i = 0; i < HASH_VGROUP_COUNT; i++) {
        EXPECT(counts[i] > 150);
    }
    buf_deinit(&b);
}

/* The VGroup of a key is in files: it may never change. */
TEST(series, the_vgroup_of_a_key_is_fixed)
{
    struct buf b = {0};
    static const unsigned want[] = {2, 0, 2, 1};
    for (unsigned i = 0; i < 4; i++) {
        EXPECT_UINT(series_vgroup(series_key_hash(key_of(&b, i))), want[i]);
    }
    buf_deinit(&b);
}

TEST(series, keep_other_tags_beside_their_key)
{
    struct series_set *set = series_set_new();
    struct buf key = {0};
    struct buf tags = {0};
    tags_put(&key, 0, bytes_str("a"));
    tags_put(&tags, 0, bytes_str("a"));
    tags_put(&tags, 3, bytes_str("other"));
    const struct series *s = series_set_add(set, 1, 1, buf_bytes(&key), buf_bytes(&tags));
    EXPECT(bytes_equal(s->key, buf_bytes(&key)));
    EXPECT(bytes_equal(series_tags(s, 1), buf_bytes(&tags)));
    EXPECT_UINT(series_set_size(set), key.size + tags.size);
    struct bytes value;
    EXPECT(tags_find(series_tags(s, 1), 3, &value) && bytes_equal(value, bytes_str("other")));
    EXPECT(!tags_find(series_tags(s, 1), 1, &value));
    EXPECT(!tags_find(s->key, 3, &value));
    series_set_unref(set);
    buf_deinit(&key);
    buf_deinit(&tags);
}

TEST(series, tags_that_are_cut_short_are_bad)
{
    struct buf b = {0};
    tags_put(&b, 1, bytes_str("value"));
    for (size_t size = 1; size < b.size; size++) {
        struct cursor c = cursor_of(bytes_of(b.data, size));
        uint32_t id = 0;
        struct bytes value;
        EXPECT(!tags_next(&c, &id, &value));
        EXPECT(c.bad);
    }
    struct cursor c = cursor_of((struct bytes){0});
    uint32_t id = 0;
    struct bytes value;
    EXPECT(!tags_next(&c, &id, &value));
    EXPECT(!c.bad);
    buf_deinit(&b);
}

TEST(series, one_may_have_no_tags)
{
    struct series_set *set = series_set_new();
    struct bytes none = {0};
    struct series *s = series_set_add(set, 1, 1, none, none);
    EXPECT(series_set_find(set, series_key_hash(none), none) == s);
    EXPECT_UINT(series_set_size(set), 0);
    series_set_unref(set);
}

static struct bytes tags_of(struct buf *b, const char *host, const char *state)
{
    buf_reset(b);
    tags_put(b, 1, bytes_str(host));
    if (state != NULL) {
        tags_put(b, 2, bytes_str(state));
    }
    return buf_bytes(b);
}

/* As of 'index', with repeats and what had it at another time. */
static unsigned count_tagged(const struct series_set *set, uint64_t index, const char *state)
{
    return (unsigned)active_series_tagged(set, index, 2, bytes_str(state)).count;
}

/* A reader of the state before has the old index; whoever comes later finds what the entry that
 * brought the new one changed, and what it changed after that. */
TEST(series, values_of_the_past_are_forgotten_when_there_are_many)
{
    enum { CHANGES = 10000 };
    struct series_set *set = series_set_new();
    struct buf key = {0};
    struct buf tags = {0};
    struct bytes a = tags_of(&key, "a", NULL);
    struct series *s = series_set_add(set, 1, 1, a, tags_of(&tags, "a", "first"));
    struct bytes b = tags_of(&key, "b", NULL);
    (void)series_set_add(set, 2, 1, b, b);
    EXPECT_UINT(count_tagged(set, 1, "first"), 1);
    EXPECT(series_set_forget_past(set, 1) == NULL);
    void *past = NULL;
    uint64_t index = 1;
    while (past == NULL && index < CHANGES) {
        index++;
        mem_free(series_set_tags(set, s, index, tags_of(&tags, "a", index % 2 == 0 ? "x" : "y")));
        past = series_set_forget_past(set, index);
    }
    REQUIRE(past != NULL);
    mem_free(series_set_tags(set, s, index, tags_of(&tags, "a", "last")));
    EXPECT_UINT(count_tagged(set, index, "x") + count_tagged(set, index, "y"), 1);
    EXPECT_UINT(count_tagged(set, index, "last"), 1);
    EXPECT_UINT(count_tagged(set, index, "first"), 0);
    EXPECT_UINT(count_tagged(set, index - 1, "first"), 1);
    EXPECT_UINT(count_tagged(set, index - 1, "x") + count_tagged(set, index - 1, "y"), index - 1);
    EXPECT_UINT(count_tagged(set, index - 1, "last"), 0);
    series_free_past(past);
    series_set_unref(set);
    buf_deinit(&key);
    buf_deinit(&tags);
}

TEST(series, a_set_without_some_series_shares_the_others_with_the_old_set)
{
    struct series_set *set = series_set_new();
    struct buf key = {0};
    struct buf tags = {0};
    (void)series_set_add(set, 1, 1, tags_of(&key, "a", NULL), tags_of(&tags, "a", "up"));
    struct series *b =
        series_set_add(set, 5, 2, tags_of(&key, "b", NULL), tags_of(&tags, "b", "up"));
    (void)series_set_add(set, 9, 3, tags_of(&key, "c", NULL), tags_of(&tags, "c", "up"));
    mem_free(series_set_tags(set, b, 4, tags_of(&tags, "b", "down")));
    struct series_set *rest = series_set_without(set, (const size_t[]){0, 2}, 2);
    EXPECT_UINT(active_series_count(set), 3);
    EXPECT_UINT(active_series_position(set, 6), 2);
    EXPECT_UINT(active_series_count_at(set, 2), 2);
    series_set_unref(set);
    REQUIRE(active_series_count(rest) == 1);
    EXPECT(series_set_find(rest, b->hash, b->key) == b);
    EXPECT(series_set_find(rest, series_key_hash(buf_bytes(&key)), buf_bytes(&key)) == NULL);
    EXPECT_UINT(count_tagged(rest, 4, "up"), 0);
    EXPECT_UINT(count_tagged(rest, 4, "down"), 1);
    EXPECT_UINT(series_set_size(rest), b->key.size + tags.size);
    EXPECT_UINT(series_set_retagged_index(rest), 4);
    series_set_unref(rest);
    buf_deinit(&key);
    buf_deinit(&tags);
}
