/* SPDX-License-Identifier: Apache-2.0 */
/* Drops rows that cannot be among the first n of their group, and passes the others on in order.
 *
 * Each row gets a rank: a code of 64 bits for each of its first keys. A row that comes earlier
 * never has a larger rank, but different rows may have the same. A group keeps its n smallest ranks
 * so far in a heap, and a row with a larger rank than all of them has n rows before it.
 *
 * To pass on too many rows is never wrong, so the operator forgets its groups when they are many. */
#include "sql/core/sql_guard.h"
#include "sql/executor/sort/sort_keys.h"
#include "sql/executor/spill/sql_spill.h"
#include "sql/types/sql_numeric.h"

enum { RANK_WIDTH = 3, HEAP_COUNT_MAX = 10000, HELD_SIZE_MAX = 32 * 1024 * 1024 };

struct rank {
    uint64_t codes[RANK_WIDTH];
    /* Value of the first key; valid if it is a number whose code cannot mean null. */
    union sql_value first;
};

struct heap {
    struct rank *ranks; /* a max-heap */
    uint32_t count;
    uint32_t capacity;
};

struct top {
    struct sql_operator op;
    size_t wanted; /* rows to keep for each group; 0: all rows pass */
    /* The leading sort keys, with their vectors in the current batch. */
    struct sort_key keys[RANK_WIDTH];
    uint32_t key_count;
    struct sql_run_finder finder;
    struct sql_key_table groups;
    struct sql_list heaps; /* struct heap for each group number */
    struct sql_arena heap_arena;

    uint32_t *rows; /* rows of the current batch that may be among the first n */
    size_t count;
};

static void start(struct top *t)
{
    struct sql_operator *op = &t->op;
    struct sql_datum limit = sql_eval_single(op, op->plan->limit);
    int64_t wanted = limit.null || limit.value.integer < 1 ? 1 : limit.value.integer;
    t->wanted = wanted <= HEAP_COUNT_MAX ? (size_t)wanted : 0;
    t->heap_arena.context = op->run->context;
    /* Stop after a text or a numeric: its code is not exact, so later keys cannot break a tie. */
    for (uint32_t i = 0; i < op->plan->order.count && i < RANK_WIDTH; i++) {
        const struct sql_sort_key *key = op->plan->order.items[i];
        bool is_numeric = key->value->type == SQL_NUMERIC;
        t->keys[i] =
            sort_key_of(key, is_numeric ? SQL_FLOAT8 : key->value->type, (struct sql_vector){0});
        t->key_count += t->keys[i].code != SORT_BY_COMPARISON ? 1 : 0;
        if (is_numeric || t->keys[i].code >= SORT_BY_TEXT) {
            break;
        }
    }
    sql_run_finder_init(&t->finder, op, op->plan->values, (struct sql_list){0});
    sql_rows_init_for(op, &t->groups.keys, op->plan->values);
}

/* --- ranks --- */

/* Evaluates a sort key. A numeric becomes the nearest float, which never reverses an order. */
static struct sql_vector eval_key(struct sql_operator *op, const struct sql_expr *key, size_t count)
{
    struct sql_vector v = sql_eval(op, key, sql_all_rows(count));
    if (key->type != SQL_NUMERIC) {
        return v;
    }
    union sql_value *reals = sql_take(&op->scratch, count * sizeof *reals);
    for (size_t i = 0; i < count; i++) {
        reals[i].real = sql_is_null(v, i) ? 0 : sql_numeric_real(v.values[i].numeric);
    }
    return (struct sql_vector){reals, v.nulls};
}

static struct rank rank_of(const struct top *t, size_t row)
{
    struct rank rank = {.first = t->keys[0].vector.values[row]};
    for (uint32_t i = 0; i < t->key_count; i++) {
        rank.codes[i] = sort_key_code(&t->keys[i], row);
        if (rank.codes[i] == 0 || rank.codes[i] == UINT64_MAX) {
            /* This code may be a null or an extreme value, so later keys cannot break a tie. */
            break;
        }
    }
    return rank;
}

static bool is_below(const struct rank *a, const struct rank *b)
{
    size_t i = 0;
    while (i + 1 < RANK_WIDTH && a->codes[i] == b->codes[i]) {
        i++;
    }
    return a->codes[i] < b->codes[i];
}

/* --- heaps --- */

static void push_rank(struct top *t, struct heap *h, struct rank rank)
{
    if (h->count == h->capacity) {
        size_t capacity = 4 * ((size_t)h->count + 1);
        h->capacity = (uint32_t)(capacity < t->wanted ? capacity : t->wanted);
        struct rank *ranks = sql_take(&t->heap_arena, h->capacity * sizeof *ranks);
        h->ranks = h->count > 0 ? memcpy(ranks, h->ranks, h->count * sizeof *ranks) : ranks;
    }
    size_t at = h->count++;
    for (; at > 0 && is_below(&h->ranks[(at - 1) / 2], &rank); at = (at - 1) / 2) {
        h->ranks[at] = h->ranks[(at - 1) / 2];
    }
    h->ranks[at] = rank;
}

static void replace_largest(struct heap *h, struct rank rank)
{
    size_t at = 0;
    for (size_t child = 1; child < h->count; at = child, child = (2 * child) + 1) {
        child += child + 1 < h->count && is_below(&h->ranks[child], &h->ranks[child + 1]) ? 1 : 0;
        if (!is_below(&rank, &h->ranks[child])) {
            break;
        }
        h->ranks[at] = h->ranks[child];
    }
    h->ranks[at] = rank;
}

static bool is_beaten(const struct top *t, const struct heap *h, const struct rank *rank)
{
    return h->count == t->wanted && is_below(&h->ranks[0], rank);
}

static void offer(struct top *t, struct heap *h, uint32_t row)
{
    struct rank rank = rank_of(t, row);
    if (is_beaten(t, h, &rank)) {
        return;
    }
    t->rows[t->count++] = row;
    if (h->count < t->wanted) {
        push_rank(t, h, rank);
    } else {
        replace_largest(h, rank);
    }
}

/* --- the rows of one run --- */

/* Skips the rows whose first key is already worse than the worst in the full heap. Moves from 'row'
 * by 'step' (1 or -1), and returns the first other row, or 'end'. */
static ptrdiff_t skip_rows(const struct top *t, const struct heap *h, ptrdiff_t row, ptrdiff_t end,
                           ptrdiff_t step)
{
    const struct sort_key *key = &t->keys[0];
    struct sql_vector v = key->vector;
    uint64_t code = h->count == t->wanted ? h->ranks[0].codes[0] : 0;
    if (key->code > SORT_BY_REAL || code == 0 || code == UINT64_MAX) {
        return row;
    }
    /* A NaN fails each comparison, and so is not skipped. */
    if (key->code == SORT_BY_REAL) {
        double sign = key->descending ? -1 : 1;
        double bound = sign * h->ranks[0].first.real;
        while (row != end && sign * v.values[row].real > bound && !sql_is_null(v, (size_t)row)) {
            row += step;
        }
        return row;
    }
    int64_t flip = key->descending ? -1 : 0;
    int64_t bound = h->ranks[0].first.integer ^ flip;
    while (row != end && (v.values[row].integer ^ flip) > bound && !sql_is_null(v, (size_t)row)) {
        row += step;
    }
    return row;
}

/* Offers a run of one group's rows to its heap. Starts at the end with the better rank, so that few
 * rows of a sorted run enter the heap. */
static void add_run(struct top *t, struct heap *h, uint32_t first, uint32_t end)
{
    struct rank ends[] = {rank_of(t, first), rank_of(t, end - 1)};
    ptrdiff_t step = is_below(&ends[1], &ends[0]) ? -1 : 1;
    ptrdiff_t stop = step > 0 ? (ptrdiff_t)end : (ptrdiff_t)first - 1;
    size_t start = t->count;
    for (ptrdiff_t row = step > 0 ? first : end - 1;
         (row = skip_rows(t, h, row, stop, step)) != stop; row += step) {
        offer(t, h, (uint32_t)row);
    }
    size_t kept = start;
    for (size_t i = start; i < t->count; i++) {
        struct rank rank = rank_of(t, t->rows[i]);
        t->rows[kept] = t->rows[i];
        kept += is_beaten(t, h, &rank) ? 0 : 1;
    }
    t->count = kept;
    for (size_t i = start; step < 0 && i + 1 < kept; i++) {
        uint32_t row = t->rows[i];
        t->rows[i] = t->rows[--kept];
        t->rows[kept] = row;
    }
}

/* --- batches --- */

static void limit_memory(struct top *t)
{
    size_t held = t->heap_arena.size + (3 * sql_rows_size(&t->groups.keys));
    if (held > HELD_SIZE_MAX || held > sql_memory_left(t->op.run->context) / 4) {
        t->heaps = (struct sql_list){0};
        sql_arena_deinit(&t->heap_arena);
        sql_key_table_deinit(&t->groups);
        sql_rows_init_for(&t->op, &t->groups.keys, t->op.plan->values);
    }
}

static void select_rows(struct top *t, size_t count)
{
    struct sql_operator *op = &t->op;
    struct sql_list values = op->plan->values;
    limit_memory(t);
    struct sql_runs runs = sql_find_runs(&t->finder, count);
    struct sql_selection firsts = {runs.count < count ? runs.starts : NULL, runs.count};
    struct sql_vector *keys = sql_take(&op->scratch, values.count * sizeof *keys);
    for (uint32_t i = 0; i < values.count; i++) {
        keys[i] = sql_eval(op, values.items[i], firsts);
    }
    for (uint32_t i = 0; i < t->key_count; i++) {
        const struct sql_sort_key *key = op->plan->order.items[i];
        t->keys[i].vector = eval_key(op, key->value, count);
    }
    t->rows = sql_take(&op->scratch, count * sizeof *t->rows);
    t->count = 0;
    uint32_t *groups = sql_take(&op->scratch, runs.count * sizeof *groups);
    sql_key_table_find(&t->groups, keys, runs.count, true, groups);
    sql_charge(count * SQL_WORK_STEP);
    for (size_t i = 0, end = 0; i < runs.count && !sql_failed(op->run->context); i = end) {
        while (end < runs.count && groups[end] == groups[i]) {
            end++;
        }
        if (groups[i] == t->heaps.count) {
            sql_list_add(&t->heap_arena, &t->heaps,
                         sql_new(&t->heap_arena, 1, sizeof(struct heap)));
        }
        struct heap *h = t->heaps.items[groups[i]];
        if (runs.starts[end] - runs.starts[i] == 1) {
            offer(t, h, runs.starts[i]);
        } else {
            add_run(t, h, runs.starts[i], runs.starts[end]);
        }
    }
}

static size_t top_next(struct sql_operator *op)
{
    struct top *t = (struct top *)op;
    for (size_t count = sql_pull_left(op); count > 0; count = sql_pull_left(op)) {
        if (t->key_count == 0) {
            start(t);
        }
        if (t->wanted == 0) {
            return count;
        }
        select_rows(t, count);
        if (t->count > 0) {
            sql_emit_selected(op, op->plan->columns, sql_eval_all(op, op->plan->columns, count),
                              t->count < count ? t->rows : NULL, t->count);
            return t->count;
        }
        sql_arena_reset(&op->scratch);
    }
    return 0;
}

static void top_close(struct sql_operator *op)
{
    struct top *t = (struct top *)op;
    sql_key_table_deinit(&t->groups);
    sql_arena_deinit(&t->heap_arena);
}

const struct sql_operator_type sql_top_operator = {sizeof(struct top), top_next, top_close};
