/* SPDX-License-Identifier: Apache-2.0 */
/* A hash table with open addressing that numbers the distinct rows of some key columns. */
#include "sql/core/sql_guard.h"
#include "sql/executor/executor.h"

void sql_key_table_deinit(struct sql_key_table *t)
{
    sql_free(t->keys.arena.context, t->entries);
    sql_rows_deinit(&t->keys);
    *t = (struct sql_key_table){0};
}

void sql_key_table_clear(struct sql_key_table *t)
{
    if (t->entries != NULL) {
        sql_charge(t->capacity);
        memset(t->entries, 0, t->capacity * sizeof *t->entries);
        sql_clear_rows(&t->keys);
    }
}

static void grow(struct sql_key_table *t)
{
    size_t capacity = t->capacity > 0 ? 2 * t->capacity : 16;
    uint64_t *entries = memset(sql_resize(t->keys.arena.context, NULL, capacity * sizeof *entries),
                               0, capacity * sizeof *entries);
    for (size_t i = 0; i < t->capacity; i++) {
        size_t at = (t->entries[i] >> 32) & (capacity - 1);
        while (t->entries[i] != 0 && entries[at] != 0) {
            at = (at + 1) & (capacity - 1);
        }
        entries[at] |= t->entries[i];
    }
    sql_free(t->keys.arena.context, t->entries);
    t->entries = entries;
    t->capacity = capacity;
}

static bool is_key(const struct sql_key_table *t, uint32_t number, const struct sql_vector *keys,
                   size_t row)
{
    for (size_t i = 0; i < t->keys.width; i++) {
        const struct sql_rows_column *column = &t->keys.columns[i];
        bool null = sql_is_null(keys[i], row);
        if (null != (column->nulls[number] != 0)) {
            return false;
        }
        if (!null && column->values[number].integer != keys[i].values[row].integer &&
            sql_compare(column->type, column->values[number], keys[i].values[row]) != 0) {
            return false;
        }
    }
    return true;
}

static uint32_t find_row(struct sql_key_table *t, const struct sql_vector *keys, uint32_t row,
                         bool add)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < t->keys.width; i++) {
        hash = (hash + (sql_is_null(keys[i], row)
                            ? 1
                            : sql_hash(t->keys.columns[i].type, keys[i].values[row]))) *
               0x9e3779b97f4a7c15U;
    }
    if (2 * t->keys.count >= t->capacity) {
        grow(t);
    }
    size_t at = (hash >> 32) & (t->capacity - 1);
    for (; t->entries[at] != 0; at = (at + 1) & (t->capacity - 1)) {
        uint32_t number = (uint32_t)t->entries[at] - 1;
        if (t->entries[at] >> 32 == hash >> 32 && is_key(t, number, keys, row)) {
            return number;
        }
    }
    if (!add) {
        return SQL_NO_ROW;
    }
    sql_rows_append(&t->keys, keys, &row, 1);
    t->entries[at] = hash >> 32 << 32 | t->keys.count;
    return (uint32_t)t->keys.count - 1;
}

void sql_key_table_find(struct sql_key_table *t, const struct sql_vector *keys, size_t count,
                        bool add, uint32_t *numbers)
{
    /* Rows of one series and bucket are adjacent. 'numbers' first marks where the key changes. */
    memset(numbers, 0, count * sizeof *numbers);
    for (size_t i = 0; i < t->keys.width; i++) {
        const struct sql_vector v = keys[i];
        for (size_t row = 1; row < count; row++) {
            numbers[row] |= v.values[row].integer != v.values[row - 1].integer;
        }
        for (size_t row = 1; v.nulls != NULL && row < count; row++) {
            numbers[row] |= v.nulls[row] != v.nulls[row - 1];
        }
    }
    for (uint32_t row = 0; row < count; row++) {
        numbers[row] =
            row == 0 || numbers[row] != 0 ? find_row(t, keys, row, add) : numbers[row - 1];
    }
}
