/* SPDX-License-Identifier: Apache-2.0 */
/* A table of one integer must number its keys as one with a second, constant column does. */
#include "sql/executor/key_array.h"

#include "base/random.h"
#include "testkit/test.h"

enum { ROWS_MAX = 1500, BATCH_COUNT = 14 };

struct trial {
    struct random random;
    struct sql_key_table table;
    struct sql_key_table reference;
    uint64_t next; /* key */
    bool has_nulls;
};

/* The keys ascend, descend or scatter, and may wrap around the end of int64. */
static void compare_batch(struct trial *t, bool add)
{
    static const uint64_t steps[] = {1, 3, UINT64_MAX, UINT64_MAX - 2, 0, 0, 40, 100000};
    static const union sql_value zeros[ROWS_MAX];
    union sql_value values[ROWS_MAX];
    uint8_t nulls[ROWS_MAX];
    uint32_t numbers[2][ROWS_MAX];
    size_t count = 1 + random_below(&t->random, random_chance(&t->random, 1, 3) ? 3 : ROWS_MAX);
    uint64_t step = steps[random_below(&t->random, random_chance(&t->random, 1, 6) ? 8 : 6)];
    for (size_t i = 0; i < count; i++) {
        t->next += add ? step : 0;
        uint64_t distance = step == 0 || !add ? random_below(&t->random, 6000) - 3000 : 0;
        values[i].integer = (int64_t)(t->next + distance);
        nulls[i] = t->has_nulls && random_chance(&t->random, 1, count < 4 ? 1 : 50);
    }
    const struct sql_vector keys[] = {{values, t->has_nulls ? nulls : NULL}, {zeros, NULL}};
    sql_key_table_find(&t->table, keys, count, add, numbers[0]);
    sql_key_table_find(&t->reference, keys, count, add, numbers[1]);
    EXPECT(memcmp(numbers[0], numbers[1], count * sizeof numbers[0][0]) == 0);
    EXPECT_UINT(t->table.keys.count, t->reference.keys.count);
}

TEST(key_array, numbers_stay_the_same_while_a_table_changes_its_form)
{
    static const enum sql_type types[] = {SQL_INT8, SQL_INT8};
    static const uint64_t starts[] = {0, INT64_MAX - 2000, (uint64_t)INT64_MIN, 1000000};
    size_t changes[2] = {0, 0}; /* to entries, and to an array */
    for (uint64_t seed = 0; seed < 40; seed++) {
        test_context("seed %d", (int)seed);
        struct sql_settings settings = {0};
        struct sql_context c;
        sql_context_init(&c, &settings, NULL);
        struct trial t = {random_seeded(seed), .next = starts[seed % 4],
                          .has_nulls = seed % 3 == 0};
        sql_rows_init(&t.table.keys, &c, types, 1);
        sql_rows_init(&t.reference.keys, &c, types, 2);
        for (size_t i = 0; i < BATCH_COUNT; i++) {
            bool had_keys = t.table.keys.count > 0;
            bool had_array = t.table.array.numbers != NULL;
            compare_batch(&t, random_chance(&t.random, 3, 4));
            bool has_array = t.table.array.numbers != NULL;
            changes[has_array] += had_keys && had_array != has_array ? 1 : 0;
            if (random_chance(&t.random, 1, 8)) {
                sql_key_table_clear(&t.table);
                sql_key_table_clear(&t.reference);
            }
        }
        sql_key_table_deinit(&t.table);
        sql_key_table_deinit(&t.reference);
        sql_context_deinit(&c);
    }
    EXPECT(changes[0] > 0);
    EXPECT(changes[1] > 0);
}
