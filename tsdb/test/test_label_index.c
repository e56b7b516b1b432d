/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/metrics/label_index.h"

#include <pthread.h>
#include <stdio.h>

#include "testkit/test.h"
#include "tsdb/catalog/active_series.h"

enum { TAG = 3, MANY = 6000 };

static const struct scan_stop never;

static void add(struct series_set *set, const char *tag)
{
    struct buf key = {0};
    tags_put(&key, TAG, bytes_str(tag));
    (void)series_set_add(set, active_series_count(set) + 1, 1, buf_bytes(&key), buf_bytes(&key));
    buf_deinit(&key);
}

static size_t count_of(struct label_index *x, const char *name, const char *value)
{
    const struct label_name *n = label_index_find_name(x, bytes_str(name));
    const struct label_value *v = n != NULL ? label_name_find_value(n, bytes_str(value)) : NULL;
    label_index_lock(x);
    size_t count = v != NULL ? v->count : 0;
    label_index_unlock(x);
    return count;
}

TEST(label_index, all_spellings_of_a_label_share_one_list)
{
    struct series_set *set = series_set_new();
    add(set, "{\"a\":\"x\"}");
    EXPECT_UINT(count_of(label_index_of(set, TAG, true, 1, never), "a", "x"), 1);
    add(set, " { \"b\": \"x\", \"a\": \"\\u0078\" }");
    EXPECT_UINT(count_of(label_index_of(set, TAG, true, 2, never), "a", "x"), 2);
    EXPECT_UINT(count_of(label_index_of(set, TAG, false, 2, never), "", "{\"a\":\"x\"}"), 1);
    series_set_unref(set);
}

TEST(label_index, other_texts_are_listed_as_malformed)
{
    static const char *const texts[] = {"",
                                        "[]",
                                        "{\"a\":1}",
                                        "{\"a\":\"x\"",
                                        "{\"a\":\"x\",}",
                                        "{\"a\":\"x\"]",
                                        "{\"a\":\"x\"}}",
                                        "{\"a\":\"x\",\"a\":\"y\"}"};
    size_t count = sizeof texts / sizeof texts[0];
    struct series_set *set = series_set_new();
    for (size_t i = 0; i < count; i++) {
        add(set, texts[i]);
    }
    struct label_index *x = label_index_of(set, TAG, true, count, never);
    EXPECT_UINT(label_index_malformed(x)->count, count);
    EXPECT(label_index_newest_name(x) == NULL);
    series_set_unref(set);
}

static void add_many(struct series_set *set)
{
    for (int i = 0; i < MANY; i++) {
        char tag[64];
        (void)snprintf(tag, sizeof tag, "{\"a\":\"x\",\"n\":\"%d\"}", i);
        add(set, tag);
    }
}

static bool is_second_call(void *calls)
{
    return ++*(int *)calls == 2;
}

TEST(label_index, the_next_reader_continues_a_stopped_build)
{
    struct series_set *set = series_set_new();
    int calls = 0;
    add_many(set);
    EXPECT(label_index_of(set, TAG, true, MANY, (struct scan_stop){is_second_call, &calls}) ==
           NULL);
    EXPECT_UINT(count_of(label_index_of(set, TAG, true, MANY, never), "a", "x"), MANY);
    series_set_unref(set);
}

/* Returns NULL if it has missed a series. */
static void *follow(void *set)
{
    for (size_t count = 0; count < MANY;) {
        count = active_series_count(set);
        if (count_of(label_index_of(set, TAG, true, count, never), "a", "x") < count) {
            return NULL;
        }
    }
    return set;
}

TEST(label_index, readers_build_it_together_while_series_are_added)
{
    struct series_set *set = series_set_new();
    pthread_t threads[2];
    for (size_t i = 0; i < 2; i++) {
        REQUIRE(pthread_create(&threads[i], NULL, follow, set) == 0);
    }
    add_many(set);
    for (size_t i = 0; i < 2; i++) {
        void *result = NULL;
        REQUIRE(pthread_join(threads[i], &result) == 0);
        EXPECT(result == set);
    }
    EXPECT_UINT(count_of(label_index_of(set, TAG, true, MANY, never), "a", "x"), MANY);
    series_set_unref(set);
}
