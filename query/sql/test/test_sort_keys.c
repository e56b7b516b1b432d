/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/executor/sort/sort_keys.h"

#include "sql/test/sort_fixture.h"

enum { SEEDS = 40, ROWS = 500 };

static struct sort_rows all_rows(struct trial *t)
{
    uint32_t *rows = sql_new(&t->arena, ROWS, sizeof *rows);
    for (uint32_t i = 0; i < ROWS; i++) {
        rows[i] = i;
    }
    return (struct sort_rows){rows, ROWS, sql_new(&t->arena, ROWS, SORT_SPACE_SIZE)};
}

TEST(sort_keys, the_class_of_a_row_follows_from_its_place_in_the_order)
{
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct trial t;
        trial_open(&t, seed, ROWS);
        test_context("seed %" PRIu64, seed);
        struct sort_key items[KEYS_MAX];
        struct sort_keys keys = {items, t.key_list.count};
        for (size_t k = 0; k < keys.count; k++) {
            items[k] = sort_key_of(&t.keys[k], t.types[k], t.vectors[k]);
        }
        struct sort_rows sorted = all_rows(&t);
        sort_keys_sort(keys, sorted);
        size_t step = 1 + below(&t, ROWS / 2);
        uint32_t splitters[ROWS];
        for (size_t i = 0; i < ROWS / step; i++) {
            splitters[i] = sorted.rows[((i + 1) * step) - 1];
        }
        uint16_t classes[ROWS];
        sort_keys_classify(keys, all_rows(&t), splitters, ROWS / step, classes);
        bool right = true;
        for (size_t i = 0; i < ROWS; i++) {
            right &= i == 0 || sorts_before(&t, sorted.rows[i - 1], sorted.rows[i]);
            right &= classes[sorted.rows[i]] == i / step;
        }
        EXPECT(right);
        trial_close(&t);
    }
}
