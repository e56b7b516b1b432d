/* SPDX-License-Identifier: Apache-2.0 */
/* Random rows with random sort keys, and the check of their order. */
#ifndef TIDEMARK_SQL_TEST_SORT_FIXTURE_H
#define TIDEMARK_SQL_TEST_SORT_FIXTURE_H

#include <math.h>

#include "base/random.h"
#include "sql/executor/sort/sql_sorter.h"
#include "sql/test/sql_fixture.h"

enum { KEYS_MAX = 3, POOL_SIZE = 300 };

/* Random rows. Their last column is their number. */
struct trial {
    struct sql_fixture f;
    struct sql_context c;
    struct sql_counts counts;
    struct sql_plan plan;
    struct sql_run run;
    struct sql_operator op;
    struct sql_arena arena;
    struct random random;
    struct sql_expr columns[KEYS_MAX];
    struct sql_sort_key keys[KEYS_MAX];
    struct sql_list key_list;
    enum sql_type types[KEYS_MAX + 1];
    struct sql_vector vectors[KEYS_MAX + 1];
    size_t count;
};

UNUSED_OK static size_t below(struct trial *t, size_t limit)
{
    return (size_t)random_below(&t->random, limit);
}

/* Texts share beginnings of up to 300 bytes, and may end with zeros or blanks. */
UNUSED_OK static union sql_value random_text(struct trial *t, size_t common_size)
{
    uint8_t text[320];
    size_t size = (below(t, 8) == 0 ? 0 : common_size) + below(t, 12);
    memset(text, 'a', size);
    for (size_t i = common_size; i < size; i++) {
        text[i] = (uint8_t)"\0 a\xff"[below(t, 4)];
    }
    return sql_text(&t->arena, bytes_of(text, size));
}

UNUSED_OK static union sql_value random_value(struct trial *t, enum sql_type type,
                                              size_t common_size)
{
    static const double reals[] = {0.0, -0.0, NAN, -NAN, INFINITY, -INFINITY, 5e-324, -1e308};
    static const int64_t integers[] = {INT64_MIN, INT64_MAX, 0, -1};
    int64_t number = (int64_t)(random_u64(&t->random) >> (1 + below(t, 63))) - 1000;
    bool special = below(t, 10) == 0;
    if (type == SQL_INT8) {
        return sql_integer(special ? integers[below(t, SQL_COUNT(integers))] : number);
    }
    if (type == SQL_FLOAT8) {
        return sql_real(special ? reals[below(t, SQL_COUNT(reals))] : (double)number / 7);
    }
    if (type == SQL_INTERVAL) {
        struct sql_interval interval = {.months = (int32_t)below(t, 3),
                                        .days = (int32_t)below(t, 61)};
        return sql_interval_value(&t->arena, interval);
    }
    return random_text(t, common_size);
}

UNUSED_OK static void add_key(struct trial *t, size_t k)
{
    static const enum sql_type types[] = {SQL_INT8,   SQL_FLOAT8, SQL_TEXT,   SQL_INT8,
                                          SQL_FLOAT8, SQL_TEXT,   SQL_BPCHAR, SQL_INTERVAL};
    static const size_t distinct_counts[] = {1, 2, 20, POOL_SIZE, 0};
    static const size_t common_sizes[] = {0, 0, 5, 14, 300};
    t->types[k] = t->columns[k].type = types[below(t, SQL_COUNT(types))];
    t->keys[k] = (struct sql_sort_key){&t->columns[k], below(t, 2) == 0, below(t, 2) == 0};
    sql_list_add(&t->arena, &t->key_list, &t->keys[k]);
    size_t distinct = distinct_counts[below(t, SQL_COUNT(distinct_counts))];
    size_t common_size = common_sizes[below(t, SQL_COUNT(common_sizes))];
    union sql_value pool[POOL_SIZE];
    for (size_t i = 0; i < POOL_SIZE; i++) {
        pool[i] = random_value(t, t->types[k], common_size);
    }
    union sql_value *values = sql_new(&t->arena, t->count, sizeof *values);
    uint8_t *nulls = below(t, 2) == 0 ? sql_new(&t->arena, t->count, 1) : NULL;
    size_t first_null = below(t, t->count + 1);
    for (size_t i = 0; i < t->count; i++) {
        if (nulls != NULL && i >= first_null && below(t, 4) == 0) {
            nulls[i] = 1;
        } else {
            values[i] =
                distinct > 0 ? pool[below(t, distinct)] : random_value(t, t->types[k], common_size);
        }
    }
    t->vectors[k] = (struct sql_vector){values, nulls};
}

UNUSED_OK static void trial_open(struct trial *t, uint64_t seed, size_t count)
{
    *t = (struct trial){.arena = {.context = &t->c}, .random = random_seeded(seed), .count = count};
    sql_fixture_open(&t->f);
    sql_context_init(&t->c, &t->f.settings, NULL);
    t->run = (struct sql_run){.context = &t->c, .counts = &t->counts};
    t->op = (struct sql_operator){.run = &t->run, .plan = &t->plan};
    size_t key_count = 1 + below(t, KEYS_MAX);
    for (size_t k = 0; k < key_count; k++) {
        add_key(t, k);
    }
    union sql_value *numbers = sql_new(&t->arena, count, sizeof *numbers);
    for (size_t i = 0; i < count; i++) {
        numbers[i].integer = (int64_t)i;
    }
    t->types[key_count] = SQL_INT8;
    t->vectors[key_count] = (struct sql_vector){numbers, NULL};
}

UNUSED_OK static void trial_close(struct trial *t)
{
    EXPECT_STR(t->c.error.message, "");
    sql_arena_deinit(&t->arena);
    sql_context_deinit(&t->c);
    EXPECT_UINT(t->c.memory_used, 0);
    EXPECT_UINT(t->f.spill.used, 0);
    sql_fixture_close(&t->f);
}

UNUSED_OK static bool sorts_before(const struct trial *t, size_t a, size_t b)
{
    int order = 0;
    for (size_t k = 0; order == 0 && k < t->key_list.count; k++) {
        order = sql_compare_datums(&t->keys[k], sql_datum_at(t->vectors[k], a),
                                   sql_datum_at(t->vectors[k], b));
    }
    return order < 0 || (order == 0 && a < b);
}

UNUSED_OK static void add_rows(struct trial *t, struct sql_sorter *s, size_t batch_size)
{
    for (size_t first = 0; first < t->count; first += batch_size) {
        struct sql_vector batch[KEYS_MAX + 1];
        for (size_t k = 0; k <= t->key_list.count; k++) {
            struct sql_vector v = t->vectors[k];
            batch[k] =
                (struct sql_vector){v.values + first, v.nulls != NULL ? v.nulls + first : NULL};
        }
        sql_sorter_add(s, batch, NULL,
                       batch_size < t->count - first ? batch_size : t->count - first);
    }
}

/* The rows ascend strictly, have their own keys, and leave out none that sorts before the last. */
UNUSED_OK static bool sorts_right(struct trial *t, size_t needed, size_t batch_size)
{
    size_t width = t->key_list.count + 1;
    struct sql_sorter *s = sql_sorter_open(&t->op, t->types, width, t->key_list, needed);
    add_rows(t, s, batch_size);
    bool right = true;
    size_t seen = 0;
    size_t last = 0;
    const struct sql_vector *v = NULL;
    for (size_t count = 0; seen < needed && (count = sql_sorter_read(s, &v)) > 0;) {
        for (size_t i = 0; i < count && seen < needed; i++, seen++) {
            size_t row = (size_t)v[width - 1].values[i].integer;
            right &= seen == 0 || sorts_before(t, last, row);
            for (size_t k = 0; k + 1 < width; k++) {
                right &= sql_compare_datums(&t->keys[k], sql_datum_at(v[k], i),
                                            sql_datum_at(t->vectors[k], row)) == 0;
            }
            last = row;
        }
    }
    sql_sorter_close(s);
    size_t earlier = 0;
    for (size_t row = 0; seen > 0 && row < t->count; row++) {
        earlier += sorts_before(t, last, row) ? 0 : 1;
    }
    return right && earlier == seen && seen == (needed < t->count ? needed : t->count);
}

#endif
