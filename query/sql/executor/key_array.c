/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers dense integer keys by direct array lookup, and decides when the keys are dense enough for
 * that. */
#include "sql/executor/key_array.h"

#include "sql/core/sql_guard.h"
#include "sql/executor/spill/sql_spill.h"
#include "tsdb/codec/column_loops.h"

enum {
    /* Most array slots per key, for creating an array and for keeping it. At these limits an array
     * is about as large as a hash table. The gap between them prevents switching back and forth. */
    FIRST_SPREAD_MAX = 5,
    SPREAD_MAX = 8,
    /* An array that fits in the CPU cache may be sparser, if memory is plentiful. */
    SMALL_SPREAD_MAX = 64,
    SMALL_SPAN_MAX = 256 * 1024,
    SMALL_MEMORY_PART = 64,
    /* A large array may also be sparser if memory is plentiful and its keys arrive unordered. */
    LARGE_FIRST_SPREAD_MAX = 12,
    LARGE_SPREAD_MAX = 20,
    LARGE_MEMORY_PART = 6,
};

/* Widens the array's key bounds to include this batch. Returns the span (greatest minus least) of
 * the batch's own keys. */
static uint64_t note_bounds(struct sql_key_array *a, struct sql_vector keys, size_t count)
{
    struct whole_bounds b = {INT64_MAX, INT64_MIN};
    if (keys.nulls == NULL) {
        b = column_loops()->bound_whole(0, (const uint64_t *)keys.values, count);
    }
    for (size_t i = 0; keys.nulls != NULL && i < count; i++) {
        if (keys.nulls[i] == 0) {
            int64_t key = keys.values[i].integer;
            b = (struct whole_bounds){key < b.least ? key : b.least,
                                      key > b.greatest ? key : b.greatest};
        }
    }
    if (b.least > b.greatest) {
        return 0;
    }
    if (!a->has_bounds || b.least < a->least) {
        a->least = b.least;
    }
    if (!a->has_bounds || b.greatest > a->greatest) {
        a->greatest = b.greatest;
    }
    a->has_bounds = true;
    return (uint64_t)b.greatest - (uint64_t)b.least;
}

static bool is_dense(const struct sql_key_table *t, uint64_t span, size_t key_count,
                     bool is_scattered)
{
    if (span / (t->array.numbers != NULL ? SPREAD_MAX : FIRST_SPREAD_MAX) < key_count) {
        return true;
    }
    bool is_small = span < SMALL_SPAN_MAX;
    if (!is_small && !is_scattered && span >= t->array.size) {
        return false; /* the array would grow again and again */
    }
    uint64_t large_spread = t->array.numbers != NULL ? LARGE_SPREAD_MAX : LARGE_FIRST_SPREAD_MAX;
    if (span / (is_small ? SMALL_SPREAD_MAX : large_spread) >= key_count) {
        return false;
    }
    const struct sql_context *c = t->keys.arena.context;
    size_t size =
        span * sizeof *t->array.numbers * (is_small ? SMALL_MEMORY_PART : LARGE_MEMORY_PART);
    return span < t->array.size || (size < sql_memory_left(c) && size < sql_spill_budget(c, 0, 0));
}

static size_t place_of(const struct sql_key_array *a, int64_t key)
{
    return (size_t)((uint64_t)key - a->origin);
}

static void drop(struct sql_key_table *t)
{
    sql_free(t->keys.arena.context, t->array.numbers);
    t->array.numbers = NULL;
    t->array.size = 0;
}

/* Resizes the array to cover all keys. Keys mostly ascend, so it usually just grows at its end and
 * keeps its contents. */
static void rebuild(struct sql_key_table *t, size_t span)
{
    struct sql_key_array *a = &t->array;
    bool is_kept = a->numbers != NULL && place_of(a, a->least) < a->size / 4;
    if (!is_kept) {
        bool descends = a->numbers != NULL && place_of(a, a->greatest) < a->size;
        drop(t);
        a->origin = (uint64_t)a->least - (descends ? span / 4 : 0);
    }
    size_t size = place_of(a, a->greatest) + 1 + (span / 4);
    a->numbers = sql_resize(t->keys.arena.context, a->numbers, size * sizeof *a->numbers);
    memset(a->numbers + a->size, 0, (size - a->size) * sizeof *a->numbers);
    a->size = size;
    const struct sql_rows_column *keys = &t->keys.columns[0];
    for (size_t i = 0; !is_kept && i < t->keys.count; i++) {
        *(keys->nulls[i] != 0 ? &a->null_number
                              : &a->numbers[place_of(a, keys->values[i].integer)]) =
            (uint32_t)i + 1;
    }
}

bool sql_key_array_prepare(struct sql_key_table *t, struct sql_vector keys, size_t count)
{
    struct sql_key_array *a = &t->array;
    bool was_empty = !a->has_bounds;
    uint64_t own_span = note_bounds(a, keys, count);
    uint64_t span = (uint64_t)a->greatest - (uint64_t)a->least;
    if (!a->has_bounds || !is_dense(t, span, t->keys.count + count, own_span > span / 2)) {
        drop(t);
        return false;
    }
    if (was_empty) {
        a->origin = (uint64_t)a->least;
    }
    size_t first = place_of(a, a->least);
    if (first >= a->size || span >= a->size - first) {
        rebuild(t, (size_t)span + 1);
    }
    return true;
}

/* Guesses from the batch's first and last key whether its keys are scattered across the array. */
static bool is_scattered_batch(struct sql_vector keys, size_t count)
{
    return count > 0 && keys.nulls == NULL &&
           (uint64_t)keys.values[count - 1].integer - (uint64_t)keys.values[0].integer >
               count * SPREAD_MAX;
}

/* Guesses from a sample whether nearly all keys are in the array. None may be null. */
static bool seem_known(const struct sql_key_array *a, struct sql_vector keys, size_t count)
{
    enum { SAMPLE_STEP = 61 };
    bool are_known = keys.nulls == NULL;
    for (size_t i = 0; are_known && i < count; i += SAMPLE_STEP) {
        are_known = a->numbers[place_of(a, keys.values[i].integer)] != 0;
    }
    return are_known;
}

static void add_keys(struct sql_key_table *t, struct sql_vector keys, size_t count,
                     uint32_t *numbers)
{
    struct sql_key_array *a = &t->array;
    uint32_t added[SQL_LIMIT_BATCH_ROWS + 1];
    uint32_t first = (uint32_t)t->keys.count;
    uint32_t known = first;
    size_t prefetched = a->size > SMALL_SPAN_MAX && is_scattered_batch(keys, count) ? count : 0;
    for (size_t i = 0; i < prefetched; i++) {
        __builtin_prefetch(&a->numbers[place_of(a, keys.values[i].integer)]);
    }
    bool has_few_new = seem_known(a, keys, count);
    const struct sql_key_array own = *a;
    for (size_t i = 0; has_few_new && i < count; i++) {
        uint32_t *at = &own.numbers[place_of(&own, keys.values[i].integer)];
        if (*at == 0) {
            added[known - first] = (uint32_t)i;
            *at = ++known;
        }
        numbers[i] = *at - 1;
    }
    /* This loop is branch-free, because whether a key is new is hard to predict. */
    for (size_t i = 0; !has_few_new && i < count; i++) {
        uint32_t *at = sql_is_null(keys, i) ? &a->null_number
                                            : &a->numbers[place_of(a, keys.values[i].integer)];
        uint32_t is_new = *at == 0;
        added[known - first] = (uint32_t)i;
        known += is_new;
        *at |= known & (0 - is_new);
        numbers[i] = *at - 1;
    }
    sql_rows_append(&t->keys, &keys, added, known - first);
}

void sql_key_array_find(struct sql_key_table *t, struct sql_vector keys, size_t count, bool add,
                        uint32_t *numbers)
{
    const struct sql_key_array a = t->array;
    sql_charge(count * sizeof *numbers);
    if (add) {
        add_keys(t, keys, count, numbers);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        size_t place = place_of(&a, keys.values[i].integer);
        uint32_t is_inside = place < a.size;
        numbers[i] = (a.numbers[place & (0 - (size_t)is_inside)] & (0 - is_inside)) - 1;
    }
    for (size_t i = 0; keys.nulls != NULL && i < count; i++) {
        if (keys.nulls[i] != 0) {
            numbers[i] = a.null_number - 1;
        }
    }
}

void sql_key_array_clear(struct sql_key_array *a)
{
    if (a->numbers != NULL) {
        sql_charge(a->size);
        memset(a->numbers, 0, a->size * sizeof *a->numbers);
    }
    a->null_number = 0;
    a->has_bounds = false;
}
