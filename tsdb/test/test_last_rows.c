/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/store/last_rows.h"

#include <pthread.h>

#include "base/limits.h"
#include "testkit/test.h"
#include "tsdb/test/number_rows.h"

static struct last_rows_key key_of(uint64_t block)
{
    return (struct last_rows_key){.part = {.low = 1, .high = 2}, .block = block};
}

/* Rows of all types, with nulls and strings of every size. */
TEST(last_rows, a_row_comes_back_as_it_was)
{
    struct table *t = example_table();
    struct last_rows *l = last_rows_new();
    struct random random = random_seeded(1);
    struct rows all;
    struct rows one;
    rows_init(&all, t, all_places, EXAMPLE_COLUMNS);
    rows_init(&one, t, all_places, EXAMPLE_COLUMNS);
    add_random_rows(&all, 500, &random);
    for (uint64_t i = 0; i < all.count; i++) {
        const struct last_rows_key key = key_of(i);
        EXPECT(!last_rows_find(l, &key, &one));
        rows_clear(&one);
        rows_append(&one, &all, i, i + 1);
        last_rows_put(l, &key, &one);
    }
    for (uint64_t i = 0; i < all.count; i++) {
        const struct last_rows_key key = key_of(i);
        REQUIRE(last_rows_find(l, &key, &one));
        EXPECT_UINT(one.count, 1);
        EXPECT(same_row(&one, 0, &all, i));
        for (size_t column = 0; column < EXAMPLE_COLUMNS; column++) {
            EXPECT(one.columns[column].any_null == (one.columns[column].nulls[0] != 0));
        }
    }
    rows_deinit(&all);
    rows_deinit(&one);
    last_rows_close(l);
    last_rows_close(NULL);
    table_unref(t);
}

/* Of another column, of one that was widened since, of a file that was refilled. */
TEST(last_rows, a_row_is_found_for_the_same_question_alone)
{
    enum { INT32 = 6, FLOAT = 7 }; /* places */
    struct table *t = example_table();
    struct last_rows *l = last_rows_new();
    const uint64_t word = 7;
    struct rows kept = number_rows(t, INT32, &word, 1);
    struct rows other = number_rows(t, FLOAT, &word, 1);
    struct rows none;
    rows_init(&none, t, all_places, 0); /* the time alone */
    rows_reserve(&none, 1);
    none.times[0] = 1;
    none.count = 1;
    const struct last_rows_key key = key_of(5);
    last_rows_put(l, &key, &kept);
    EXPECT(last_rows_find(l, &key, &kept));
    EXPECT(!last_rows_find(l, &key, &other));
    EXPECT(!last_rows_find(l, &key, &none));
    kept.columns[0].type = VALUE_INT64;
    EXPECT(!last_rows_find(l, &key, &kept));
    kept.columns[0].type = VALUE_INT32;
    struct last_rows_key changed[] = {key, key, key, key};
    changed[0].part.low++;
    changed[1].part.high++;
    changed[2].reopened++;
    changed[3].block++;
    for (size_t i = 0; i < 4; i++) {
        EXPECT(!last_rows_find(l, &changed[i], &kept));
    }
    last_rows_put(l, &key, &other); /* both are kept */
    last_rows_put(l, &key, &none);
    EXPECT(last_rows_find(l, &key, &kept));
    EXPECT(last_rows_find(l, &key, &other));
    EXPECT(last_rows_find(l, &key, &none));
    rows_deinit(&kept);
    rows_deinit(&other);
    rows_deinit(&none);
    last_rows_close(l);
    table_unref(t);
}

/* As many as there may be series: their places are shared by chance, and no row is another's. */
TEST(last_rows, there_is_room_for_a_row_of_each_of_many_series)
{
    enum { ROWS = 500000 };
    struct table *t = example_table();
    struct last_rows *l = last_rows_new();
    uint64_t word = 0;
    struct rows row = number_rows(t, 1, &word, 1);
    for (uint64_t i = 0; i < ROWS; i++) {
        const struct last_rows_key key = key_of(i);
        row.columns[0].words[0] = i;
        last_rows_put(l, &key, &row);
    }
    uint64_t wrong = 0;
    for (uint64_t i = 0; i < ROWS; i++) {
        const struct last_rows_key key = key_of(i);
        wrong += last_rows_find(l, &key, &row) && row.columns[0].words[0] == i ? 0 : 1;
    }
    EXPECT_UINT(wrong, 0);
    rows_deinit(&row);
    last_rows_close(l);
    table_unref(t);
}

TEST(last_rows, it_never_takes_more_than_its_limit)
{
    enum { ROWS = 3 * (LIMIT_LAST_ROWS_SIZE_MAX / LIMIT_STRING_SIZE_MAX) };
    static uint8_t text[LIMIT_STRING_SIZE_MAX];
    struct table *t = example_table();
    struct rows row;
    const uint32_t strings[] = {4, 8};
    size_t before = mem_in_use();
    struct last_rows *l = last_rows_new();
    for (size_t columns = 1; columns <= 2; columns++) { /* a row of both is too large */
        rows_init(&row, t, strings, columns);
        rows_reserve(&row, 1);
        row.count = 1;
        row.times[0] = 1;
        for (size_t i = 0; i < columns; i++) {
            row.columns[i].nulls[0] = 0;
            row.columns[i].words[0] = rows_put_string(&row, bytes_of(text, sizeof text));
        }
        uint64_t found = 0;
        for (uint64_t i = 0; i < ROWS; i++) {
            const struct last_rows_key key = key_of(i);
            last_rows_put(l, &key, &row);
            found += last_rows_find(l, &key, &row) ? 1 : 0;
        }
        EXPECT_UINT(found, columns == 1 ? ROWS : 0);
        rows_deinit(&row);
        EXPECT(mem_in_use() - before < LIMIT_LAST_ROWS_SIZE_MAX + LIMIT_MIB);
    }
    last_rows_close(l);
    table_unref(t);
}

static bool is_part(const void *context, struct hash128 part)
{
    return part.low == *(const uint64_t *)context;
}

TEST(last_rows, a_sweep_frees_the_rows_of_other_parts)
{
    struct table *t = example_table();
    struct last_rows *l = last_rows_new();
    struct random random = random_seeded(2);
    struct rows all;
    struct rows one;
    rows_init(&all, t, all_places, EXAMPLE_COLUMNS);
    rows_init(&one, t, all_places, EXAMPLE_COLUMNS);
    add_random_rows(&all, 900, &random);
    for (uint64_t i = 0; i < all.count; i++) {
        rows_clear(&one);
        rows_append(&one, &all, i, i + 1);
        last_rows_put(l, &(struct last_rows_key){.part.low = i % 3, .block = i}, &one);
    }
    last_rows_sweep(l, is_part, &(uint64_t){1});
    for (uint64_t i = 0; i < all.count; i++) {
        const struct last_rows_key key = {.part.low = i % 3, .block = i};
        bool found = last_rows_find(l, &key, &one);
        EXPECT(found == (i % 3 == 1));
        EXPECT(!found || same_row(&one, 0, &all, i));
    }
    size_t before = mem_in_use();
    last_rows_sweep(l, is_part, &(uint64_t){0});
    EXPECT(mem_in_use() + LIMIT_MIB < before);
    rows_deinit(&all);
    rows_deinit(&one);
    last_rows_close(l);
    table_unref(t);
}

enum { READERS = 4, KEYS = 300 };

struct reader {
    struct last_rows *rows;
    const struct table *table;
    uint64_t seed;
    uint64_t found;
    uint64_t wrong;
};

static void *read_some(void *context)
{
    struct reader *r = context;
    struct random random = random_seeded(r->seed);
    uint64_t word = 0;
    struct rows row = number_rows(r->table, 1, &word, 1);
    for (size_t i = 0; i < 20000; i++) {
        const struct last_rows_key key = key_of(random_below(&random, KEYS));
        if (last_rows_find(r->rows, &key, &row)) {
            r->found++;
            r->wrong += row.columns[0].words[0] == key.block ? 0 : 1;
        } else {
            row.columns[0].words[0] = key.block;
            last_rows_put(r->rows, &key, &row);
        }
    }
    rows_deinit(&row);
    return NULL;
}

/* Also what the thread sanitizer looks at. */
TEST(last_rows, several_threads_share_it)
{
    struct table *t = example_table();
    struct last_rows *l = last_rows_new();
    struct reader readers[READERS];
    pthread_t threads[READERS];
    for (uint64_t i = 0; i < READERS; i++) {
        readers[i] = (struct reader){.rows = l, .table = t, .seed = i + 1};
        REQUIRE(pthread_create(&threads[i], NULL, read_some, &readers[i]) == 0);
    }
    for (size_t i = 0; i < READERS; i++) {
        REQUIRE(pthread_join(threads[i], NULL) == 0);
        EXPECT(readers[i].found > 0);
        EXPECT_UINT(readers[i].wrong, 0);
    }
    last_rows_close(l);
    table_unref(t);
}
