/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the key table with a search through all earlier keys. */
#include <math.h>

#include "base/random.h"
#include "sql/executor/executor.h"
#include "testkit/test.h"

enum { WIDTH_MAX = 3, ROW_COUNT_MAX = 1100, KEY_COUNT_MAX = 400, ROUND_COUNT = 8 };

struct model {
    struct random random;
    struct sql_arena arena;
    enum sql_type types[WIDTH_MAX];
    size_t width;
    bool has_nulls;
    struct sql_datum keys[KEY_COUNT_MAX][WIDTH_MAX];
    size_t count;
};

/* Equal values come with different bits or addresses. */
static struct sql_datum value_of(struct model *m, enum sql_type type, uint64_t n)
{
    double sign = random_below(&m->random, 2) == 0 ? 1 : -1;
    struct sql_datum d = {sql_integer((int64_t)n * 1000000000), m->has_nulls && n == 2};
    if (type == SQL_FLOAT8) {
        d.value.real = n > 1 ? (double)n : copysign(n == 0 ? 0 : NAN, sign);
    } else if (type == SQL_TEXT) {
        d.value = sql_text(&m->arena, bytes_of(&n, sizeof n));
    }
    return d;
}

static uint32_t find_in_model(struct model *m, const struct sql_vector *keys, size_t row, bool add)
{
    for (uint32_t i = 0; i < m->count; i++) {
        bool same = true;
        for (size_t k = 0; k < m->width && same; k++) {
            struct sql_datum d = sql_datum_at(keys[k], row);
            same = d.null == m->keys[i][k].null &&
                   (d.null || sql_compare(m->types[k], d.value, m->keys[i][k].value) == 0);
        }
        if (same) {
            return i;
        }
    }
    for (size_t k = 0; k < m->width && add; k++) {
        m->keys[m->count][k] = sql_datum_at(keys[k], row);
    }
    return add ? (uint32_t)m->count++ : SQL_NO_ROW;
}

/* The rows are random, or rise, or come in long runs. */
static void compare_batch(struct model *m, struct sql_key_table *t, bool add)
{
    size_t count =
        1 + random_below(&m->random, random_below(&m->random, 3) == 0 ? ROW_COUNT_MAX : 60);
    uint64_t form = random_below(&m->random, 3);
    union sql_value values[WIDTH_MAX][ROW_COUNT_MAX];
    uint8_t nulls[WIDTH_MAX][ROW_COUNT_MAX];
    uint64_t first = random_below(&m->random, 5);
    for (size_t row = 0; row < count; row++) {
        const uint64_t choices[] = {random_below(&m->random, KEY_COUNT_MAX), first + row, row / 50};
        uint64_t n = choices[form] % KEY_COUNT_MAX;
        for (size_t k = 0; k < m->width; k++) {
            struct sql_datum d = value_of(m, m->types[k], k + 1 == m->width ? n / (k + 1) : n % 3);
            values[k][row] = d.value;
            nulls[k][row] = d.null;
        }
    }
    struct sql_vector keys[WIDTH_MAX];
    for (size_t k = 0; k < m->width; k++) {
        keys[k] =
            (struct sql_vector){values[k], memchr(nulls[k], 1, count) != NULL ? nulls[k] : NULL};
    }
    uint32_t numbers[ROW_COUNT_MAX];
    sql_key_table_find(t, keys, count, add, numbers);
    size_t wrong = 0;
    for (size_t row = 0; row < count; row++) {
        wrong += numbers[row] != find_in_model(m, keys, row, add) ? 1 : 0;
    }
    EXPECT_UINT(wrong, 0);
    EXPECT_UINT(t->keys.count, m->count);
}

TEST(key_table, numbers_keys_in_the_order_of_their_first_rows)
{
    static const enum sql_type types[] = {SQL_INT8, SQL_INT8, SQL_FLOAT8, SQL_FLOAT8, SQL_TEXT};
    static struct model m;
    const struct sql_settings settings = {0};
    for (uint64_t seed = 1; seed <= (test_is_full() ? 1000 : 45); seed++) {
        test_context("seed %d", (int)seed);
        struct sql_context c;
        sql_context_init(&c, &settings, NULL);
        m = (struct model){.random = random_seeded(seed),
                           .arena = {.context = &c},
                           .width = 1 + (seed % WIDTH_MAX),
                           .has_nulls = seed % 4 == 0};
        for (size_t k = 0; k < m.width; k++) {
            m.types[k] = types[random_below(&m.random, SQL_COUNT(types))];
        }
        struct sql_key_table t = {0};
        sql_rows_init(&t.keys, &c, m.types, m.width);
        for (int round = 0; round < ROUND_COUNT; round++) {
            compare_batch(&m, &t, random_below(&m.random, 3) != 0);
        }
        sql_key_table_deinit(&t);
        sql_arena_deinit(&m.arena);
        sql_context_deinit(&c);
    }
}
