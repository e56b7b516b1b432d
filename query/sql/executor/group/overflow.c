/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the rows whose keys did not fit into a table, and gives them back partition by partition. */
#include "sql/executor/group/groups.h"

enum { WAITING_COUNT_MAX = SQL_SPILL_DEPTH_MAX * SQL_SPILL_PARTITIONS };

struct sql_waiting_partition {
    struct sql_spill *rows;
    unsigned depth;
};

size_t sql_key_table_size(const struct sql_key_table *t)
{
    return sql_rows_size(&t->keys) + (t->capacity * sizeof *t->entries) +
           (t->array.size * sizeof *t->array.numbers);
}

void sql_key_table_reserve_ahead(struct sql_key_table *t, size_t more, size_t extra_size)
{
    enum { MANY_KEYS = 8 * 1024, FACTOR = 4, MEMORY_PART = 16 };
    struct sql_rows *keys = &t->keys;
    if (keys->count < MANY_KEYS || keys->count + more <= keys->capacity) {
        return;
    }
    const struct sql_context *c = keys->arena.context;
    /* A parallel copy has no budget for spilling, but is dropped at its share of work_mem. */
    size_t budget = c->settings->work_memory > 0 ? c->settings->work_memory : SQL_LIMIT_WORK_MEMORY;
    size_t size = FACTOR * keys->count * (sql_row_size(keys) + extra_size) * MEMORY_PART;
    if (size < budget && size < sql_memory_left(c)) {
        sql_rows_reserve(keys, FACTOR * keys->count);
    }
}

void sql_key_table_empty(struct sql_key_table *t, bool was_full)
{
    sql_key_table_clear(t);
    if (!was_full) {
        return;
    }
    struct sql_rows *keys = &t->keys;
    struct sql_context *c = keys->arena.context;
    for (size_t i = 0; i < keys->width; i++) {
        sql_free(c, keys->columns[i].values);
        sql_free(c, keys->columns[i].nulls);
        keys->columns[i] = (struct sql_rows_column){.type = keys->columns[i].type};
    }
    keys->capacity = 0;
    sql_arena_deinit(&keys->arena);
    sql_free(c, t->entries);
    t->entries = NULL;
    t->capacity = 0;
    sql_free(c, t->array.numbers);
    t->array = (struct sql_key_array){0};
}

void sql_overflow_check(struct sql_overflow *o, size_t held)
{
    struct sql_operator *op = o->op;
    if (sql_overflow_is_on(o) || !sql_spill_wanted(op->run->context, held, o->depth)) {
        return;
    }
    if (o->waiting == NULL) {
        o->waiting = sql_take(&op->arena, WAITING_COUNT_MAX * sizeof *o->waiting);
    }
    sql_partitions_init(&o->writing, op, sql_types_of(&op->scratch, o->columns), o->columns.count,
                        o->key_count, o->depth);
}

bool sql_overflow_next(struct sql_overflow *o)
{
    if (sql_overflow_is_on(o)) {
        sql_partitions_finish(&o->writing);
        for (size_t i = 0; i < SQL_SPILL_PARTITIONS; i++) {
            struct sql_spill *rows = sql_partitions_take(&o->writing, i);
            if (rows != NULL) {
                CHECK(o->waiting_count < WAITING_COUNT_MAX);
                o->waiting[o->waiting_count++] = (struct sql_waiting_partition){rows, o->depth + 1};
            }
        }
        sql_partitions_deinit(&o->writing);
    }
    sql_spill_close(o->reading);
    struct sql_waiting_partition next =
        o->waiting_count > 0 ? o->waiting[--o->waiting_count] : (struct sql_waiting_partition){0};
    o->reading = next.rows;
    o->depth = next.depth;
    return o->reading != NULL;
}

void sql_overflow_deinit(struct sql_overflow *o)
{
    sql_partitions_deinit(&o->writing);
    sql_spill_close(o->reading);
    o->reading = NULL;
    while (o->waiting_count > 0) {
        sql_spill_close(o->waiting[--o->waiting_count].rows);
    }
}
