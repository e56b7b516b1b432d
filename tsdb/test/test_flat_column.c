/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/codec/flat_column.h"

#include "base/cpu.h"
#include "base/mem.h"
#include "testkit/test.h"
#include "tsdb/test/random_rows.h"

enum { ROWS_MAX = 900, ROUNDS = 200 };

static struct flat_rows choose_rows(struct random *r, size_t count, uint16_t *listed)
{
    struct flat_rows rows = {.first = (size_t)random_below(r, count)};
    bool has_all = random_chance(r, 1, 2);
    for (size_t i = 0; rows.first + i < count; i++) {
        if (has_all || i == 0 || random_chance(r, 1, 3)) {
            listed[rows.count++] = (uint16_t)i;
        }
    }
    rows.listed = has_all ? NULL : listed;
    return rows;
}

static void append_some(struct random *r, struct rows *want, struct rows *got)
{
    struct rows all;
    uint16_t listed[ROWS_MAX];
    rows_init_like(&all, want);
    add_random_rows(&all, 1 + (size_t)random_below(r, ROWS_MAX), r);
    struct flat_rows rows = choose_rows(r, all.count, listed);
    for (size_t i = 0; i < rows.count; i++) {
        rows_append(want, &all, rows.first + listed[i], rows.first + listed[i] + 1);
    }
    struct flat_column c;
    rows_reserve(got, rows.count);
    flat_column_init(&c, &all, NULL);
    flat_column_words(&c, rows, (uint64_t *)got->times + got->count);
    flat_column_deinit(&c);
    for (size_t i = 0; i < all.column_count; i++) {
        flat_column_init(&c, &all, &all.columns[i]);
        struct flat_column copy = flat_column_copy(&c, mem_alloc(c.size));
        memset(c.codes, 0xff, c.size);
        flat_column_deinit(&c);
        flat_column_read(&copy, rows, random_chance(r, 1, 2), got, &got->columns[i]);
        flat_column_deinit(&copy);
    }
    got->count += rows.count;
    rows_deinit(&all);
}

TEST(flat_column, any_rows_of_any_type_are_read_back)
{
    struct table *t = example_table();
    struct random r = random_seeded(1);
    for (int round = 0; round < ROUNDS / 4; round++) {
        struct rows want;
        struct rows got;
        cpu_allow_vectors(round % 2 == 1);
        rows_init(&want, t, all_places, EXAMPLE_COLUMNS);
        rows_init_like(&got, &want);
        append_some(&r, &want, &got);
        append_some(&r, &want, &got);
        EXPECT(same_rows(&want, &got));
        rows_deinit(&want);
        rows_deinit(&got);
    }
    table_unref(t);
}

static void expect_range(const struct flat_column *c, const int64_t *words, int64_t low,
                         int64_t high)
{
    uint8_t want[ROWS_MAX];
    uint8_t keep[ROWS_MAX];
    for (size_t i = 0; i < ROWS_MAX; i++) {
        keep[i] = i % 7 != 0;
        want[i] = keep[i] != 0 && words[i] >= low && words[i] <= high;
    }
    flat_column_keep_range(c, (struct flat_rows){1, NULL, ROWS_MAX - 1}, low, high, keep + 1);
    EXPECT(memcmp(keep, want, sizeof want) == 0);
}

static void expect_members(const struct flat_column *c, const int64_t *words, struct random *r)
{
    const uint64_t bits[] = {random_u64(r) | 1, 0};
    uint16_t listed[ROWS_MAX];
    uint16_t want[ROWS_MAX] = {0};
    struct flat_rows rows = choose_rows(r, ROWS_MAX, listed);
    const struct word_set set = {bits, (uint64_t)words[rows.first], 64};
    size_t count = 0;
    for (size_t i = 0; i < rows.count; i++) {
        uint64_t bit = (uint64_t)words[rows.first + listed[i]] - set.first;
        if (bit < 64 && (bits[0] >> bit & 1) != 0) {
            want[count++] = listed[i];
        }
    }
    EXPECT_UINT(flat_column_list_members(c, rows, &set, listed), count);
    EXPECT(memcmp(listed, want, count * sizeof *want) == 0);
}

TEST(flat_column, codes_of_every_width_answer_as_their_words)
{
    struct random r = random_seeded(2);
    for (int round = 0; round < ROUNDS; round++) {
        int64_t words[ROWS_MAX];
        uint64_t base = random_u64(&r);
        for (size_t i = 0; i < ROWS_MAX; i++) {
            words[i] = (int64_t)(base + (random_u64(&r) >> (round / 2 % 64)));
        }
        struct flat_column c;
        cpu_allow_vectors(round % 2 == 1);
        flat_column_init(&c, &(struct rows){.count = ROWS_MAX, .times = words}, NULL);
        EXPECT_INT(flat_column_word(&c, 5), words[5]);
        EXPECT((c.width == 3) == (round / 2 % 64 / 8 == 5));
        uint64_t read[ROWS_MAX - 1];
        flat_column_words(&c, (struct flat_rows){1, NULL, ROWS_MAX - 1}, read);
        EXPECT(memcmp(read, words + 1, sizeof read) == 0);
        expect_range(&c, words, words[1], words[2]);
        expect_range(&c, words, words[3], words[3]);
        expect_range(&c, words, INT64_MIN, words[2]);
        expect_range(&c, words, words[1], INT64_MAX);
        expect_members(&c, words, &r);
        flat_column_deinit(&c);
    }
}
