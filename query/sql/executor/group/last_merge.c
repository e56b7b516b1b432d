/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the last parallel copy of an aggregation.
 *
 * No key is looked up after it, so its new keys need no hash entries. The tables are then only read,
 * which all cores can do at once. New groups are appended with their states, and keep their texts. */
#include <stdatomic.h>

#include "sql/core/sql_guard.h"
#include "sql/executor/group/groups.h"
#include "sql/planner/dependent_keys.h"
#include "sql/planner/push_down.h"

enum {
    ROUND_ROWS = 256 * SQL_LIMIT_BATCH_ROWS, /* between two checks for an interruption */
    SHARED_ROWS_MIN = 8 * SQL_LIMIT_BATCH_ROWS,
};

/* --- looking up on all cores --- */

struct shared_lookup {
    struct sql_key_table *table;
    const struct sql_rows *keys;
    struct sql_vector *vectors; /* for each thread, one for each key */
    uint32_t *numbers;
    atomic_size_t next; /* the first row that no thread has taken */
    size_t end;
};

static void look_up_batches(void *argument, size_t thread)
{
    struct shared_lookup *l = argument;
    struct sql_vector *vectors = l->vectors + (thread * l->keys->width);
    for (size_t first; (first = atomic_fetch_add(&l->next, SQL_LIMIT_BATCH_ROWS)) < l->end;) {
        for (size_t i = 0; i < l->keys->width; i++) {
            vectors[i] = sql_rows_vector(l->keys, i, first);
        }
        sql_key_table_find(l->table, vectors, sql_batch_size(l->end - first), false,
                           l->numbers + first);
    }
}

/* Returns the number of each key in the table, or SQL_NO_ROW. They are incomplete after an error. */
static uint32_t *look_up_all(struct sql_arena *a, struct sql_key_table *table,
                             const struct sql_rows *keys)
{
    const struct sql_helpers *helpers = a->context->settings->helpers;
    struct shared_lookup l = {
        .table = table,
        .keys = keys,
        .vectors = sql_take(a, helpers->core_count * keys->width * sizeof *l.vectors),
        .numbers = sql_take(a, keys->count * sizeof *l.numbers)};
    while (l.end < keys->count && sql_continue(a->context)) {
        size_t count = keys->count - l.end < ROUND_ROWS ? keys->count - l.end : ROUND_ROWS;
        l.next = l.end;
        l.end += count;
        if (count <= SQL_LIMIT_BATCH_ROWS ||
            (count < SHARED_ROWS_MIN && count < helpers->rows_min)) {
            look_up_batches(&l, 0);
            continue;
        }
        bool was_paused = sql_guard_pause();
        helpers->run(helpers->threads, helpers->core_count, look_up_batches, &l);
        sql_guard_resume(was_paused);
    }
    return l.numbers;
}

static struct sql_selection select_found(struct sql_arena *a, const uint32_t *numbers, size_t count,
                                         bool wanted)
{
    uint32_t *rows = sql_take(a, count * sizeof *rows);
    size_t kept = 0;
    for (uint32_t i = 0; i < count; i++) {
        rows[kept] = i;
        kept += (size_t)((numbers[i] != SQL_NO_ROW) == wanted);
    }
    return (struct sql_selection){rows, kept};
}

/* --- new groups --- */

static void free_entries(struct sql_key_table *t)
{
    sql_free(t->keys.arena.context, t->entries);
    sql_free(t->keys.arena.context, t->array.numbers);
    *t = (struct sql_key_table){.keys = t->keys};
}

static void move_keys(struct sql_rows *own, struct sql_rows *copy, struct sql_selection s)
{
    sql_rows_reserve(own, own->count + s.count);
    if (sql_failed(own->arena.context)) {
        return;
    }
    sql_arena_adopt(&own->arena, &copy->arena);
    for (size_t k = 0; k < own->width; k++) {
        const struct sql_rows_column from = copy->columns[k];
        union sql_value *values = own->columns[k].values + own->count;
        uint8_t *nulls = memset(own->columns[k].nulls + own->count, 0, s.count);
        sql_charge(s.count * sizeof *values);
        for (size_t i = 0; i < s.count; i++) {
            values[i] = from.values[s.rows[i]];
        }
        for (size_t i = 0; from.has_nulls && i < s.count; i++) {
            nulls[i] = from.nulls[s.rows[i]];
        }
        own->columns[k].has_nulls |= from.has_nulls;
    }
    own->count += s.count;
}

/* Whether the states point only into the arena of their blocks. A copy leaves those of DISTINCT
 * empty. */
static bool has_movable_states(const struct sql_plan *plan)
{
    bool has = true;
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        has &= call->distinct || sql_is_partial_aggregate(call->call) ||
               call->call->function == &sql_dependent_value;
    }
    return has;
}

/* Appends a block for each selected group. It is empty unless the states move. */
static void append_blocks(struct sql_blocks *own, struct sql_blocks *copy, struct sql_selection s,
                          bool moves)
{
    if (own->count + s.count > own->capacity) {
        own->data = sql_resize(own->arena.context, own->data, (own->count + s.count) * own->size);
        own->capacity = own->count + s.count;
    }
    const size_t size = own->size;
    uint8_t *to = own->data + (own->count * size);
    own->count += s.count;
    if (!moves) {
        sql_clear(to, s.count * size);
        return;
    }
    sql_arena_adopt(&own->arena, &copy->arena);
    for (size_t i = 0; i < s.count; i++, to += size) {
        const uint8_t *from = copy->data + (s.rows[i] * size);
        if (i % SQL_LIMIT_BATCH_ROWS == 0) {
            sql_charge(SQL_LIMIT_BATCH_ROWS * size);
        }
        for (size_t at = 0; at < size; at += sizeof(uint64_t)) {
            memcpy(to + at, from + at, sizeof(uint64_t));
        }
    }
}

/* --- DISTINCT --- */

static void take_unseen_rows(struct sql_accumulator *a, struct sql_rows *rows,
                             const uint32_t *groups)
{
    struct sql_arena *scratch = &a->op->scratch;
    struct sql_arena work = {.context = scratch->context};
    union sql_value *numbers = rows->columns[0].values;
    for (size_t i = 0, count = a->has_groups ? rows->count : 0; i < count; i++) {
        numbers[i].integer = groups[numbers[i].integer];
    }
    const uint32_t *seen = look_up_all(&work, &a->firsts.seen, rows);
    struct sql_vector *inputs = sql_take(&work, rows->width * sizeof *inputs);
    for (size_t first = 0; first < rows->count && !sql_failed(work.context);
         first += SQL_LIMIT_BATCH_ROWS) {
        for (size_t i = 0; i < rows->width; i++) {
            inputs[i] = sql_rows_vector(rows, i, first);
        }
        sql_accumulator_take(
            a, inputs,
            select_found(scratch, seen + first, sql_batch_size(rows->count - first), false));
        sql_arena_reset(scratch);
    }
    free_entries(&a->firsts.seen);
    sql_arena_deinit(&work);
}

void sql_merge_last(struct sql_operator *op, struct sql_group_table own,
                    struct sql_group_table copy)
{
    struct sql_arena work = {.context = op->run->context};
    free_entries(copy.keys);
    uint32_t *numbers = look_up_all(&work, own.keys, &copy.keys->keys);
    free_entries(own.keys);
    size_t count = sql_failed(work.context) ? 0 : copy.keys->keys.count;
    bool moves = has_movable_states(op->plan);
    struct sql_selection merged =
        moves ? select_found(&work, numbers, count, true) : sql_all_rows(count);
    struct sql_selection added = select_found(&work, numbers, count, false);
    for (size_t i = 0; i < added.count; i++) {
        numbers[added.rows[i]] = (uint32_t)(own.blocks->count + i);
    }
    if (added.count > 0) {
        move_keys(&own.keys->keys, &copy.keys->keys, added);
        append_blocks(own.blocks, copy.blocks, added, moves);
    }
    for (uint32_t i = 0; i < op->plan->calls.count && !sql_failed(work.context); i++) {
        struct sql_accumulator *a = &own.accumulators[i];
        if (a->plan->distinct && !sql_overflow_is_on(&a->firsts.overflow)) {
            take_unseen_rows(a, &copy.accumulators[i].firsts.seen.keys, numbers);
        } else {
            sql_accumulator_merge(a, &copy.accumulators[i], numbers, merged);
        }
    }
    sql_arena_deinit(&work);
}
