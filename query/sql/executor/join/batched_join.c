/* SPDX-License-Identifier: Apache-2.0 */
/* The batched lateral join, which runs its right input once for many left rows
 * (planner/joins/batched_subqueries.h).
 *
 * Each round stores some left rows and numbers their distinct arguments. The right input reads
 * these arguments, and labels each result row with their number. The results are then sorted by
 * left row, so the join keeps the order of both inputs. The rounds grow until memory limits them. */
#include "sql/executor/join/joins.h"
#include "sql/executor/sort/sql_sorter.h"

enum {
    ROUND_GROWTH = 8,
    CACHED_ROUND_ROWS = 128 * 1024, /* a larger round outgrows the processor's caches */
    CHEAP_READS_PER_ROW =
        4, /* reading this many rows costs little beside the work for a left row */
    /* Approximate bytes that this join and the operators of its right input add to a left row. */
    ROW_OVERHEAD_SIZE = 256,
};

struct batched {
    struct sql_operator op;
    struct sql_join_input left;  /* its keys are the arguments */
    struct sql_join_input right; /* its key is the number; after sorting, it is the left row */
    size_t round_rows;
    size_t finished_rows; /* the left rows of all rounds so far */

    struct sql_rows arguments; /* the distinct arguments, and then their number */
    struct sql_arena links;    /* holds the next two arrays */
    uint32_t *heads;           /* by number: its first left row */
    uint32_t *chain;           /* by left row: the next row with the same arguments */
    struct sql_sort_key key;
    struct sql_list order;
    struct sql_sorter *sorter; /* NULL once the results of the round are read */

    uint32_t result; /* next row of the right batch */
    uint32_t row;    /* the left rows before it have been output */
    struct sql_pairs pairs;
};

static struct sql_stored_side stored_side(const struct batched *b)
{
    return (struct sql_stored_side){&b->left, &b->left.rows};
}

static void start(struct batched *b)
{
    struct sql_operator *op = &b->op;
    b->links.context = op->run->context;
    b->round_rows = op->plan->row_count;
    b->key.value = op->plan->right_values.items[0];
    sql_list_add(&op->arena, &b->order, &b->key);
    sql_join_input_init(&b->left, op, false, op->plan->correlation.args);
    sql_join_input_init(&b->right, op, true, op->plan->right_values);
}

/* --- the arguments --- */

static bool is_full(const struct batched *b)
{
    const struct sql_context *c = b->op.run->context;
    size_t held = sql_rows_size(&b->left.rows);
    size_t needed = (2 * held) + (b->left.rows.count * ROW_OVERHEAD_SIZE);
    return needed > sql_spill_budget(c, held, 0) || needed > sql_memory_left(c) / 2;
}

static void store_left_rows(struct batched *b)
{
    sql_join_forget(&b->left);
    while (sql_join_store(&b->left) && b->left.rows.count < b->round_rows && !is_full(b)) {
    }
}

/* Arguments share a number only if they have the same bytes or the same word, because values that
 * are merely equal, such as 1.0 and 1.00, may give different results. */
static void init_numbers(struct batched *b, struct sql_key_table *numbers)
{
    enum sql_type *types = sql_types_of(&b->op.scratch, b->op.plan->correlation.args);
    for (uint32_t i = 0; i < b->left.key_count; i++) {
        types[i] = sql_type_storage(types[i]) == SQL_AS_TEXT ? SQL_TEXT : SQL_INT8;
    }
    sql_rows_init(&numbers->keys, b->op.run->context, types, b->left.key_count);
}

static void add_arguments(struct batched *b, struct sql_key_table *table, size_t first)
{
    struct sql_arena *a = &b->op.scratch;
    size_t count = sql_batch_size(b->left.rows.count - first);
    size_t width = b->left.key_count;
    struct sql_vector *vectors = sql_take(a, (width + 1) * sizeof *vectors);
    union sql_value *numbers = sql_take(a, count * sizeof *numbers);
    uint32_t *fresh = sql_take(a, count * sizeof *fresh);
    size_t fresh_count = 0;
    memcpy(vectors, sql_join_stored_batch(&b->left, first), width * sizeof *vectors);
    vectors[width] = (struct sql_vector){numbers, NULL};
    sql_key_table_find(table, vectors, count, true, b->chain + first);
    for (uint32_t i = 0; i < count && !sql_failed(a->context); i++) {
        uint32_t number = b->chain[first + i];
        numbers[i].integer = number;
        fresh[fresh_count] = i;
        fresh_count += b->heads[number] == SQL_NO_ROW ? 1 : 0;
        b->chain[first + i] = b->heads[number];
        b->heads[number] = (uint32_t)first + i;
    }
    sql_rows_append(&b->arguments, vectors, fresh, fresh_count);
}

static void number_arguments(struct batched *b)
{
    struct sql_operator *op = &b->op;
    size_t count = b->left.rows.count;
    struct sql_key_table numbers = {0};
    init_numbers(b, &numbers);
    sql_rows_init_for(op, &b->arguments, op->plan->shared->columns);
    sql_rows_reserve(&b->arguments, count);
    b->chain = sql_take(&b->links, count * sizeof *b->chain);
    b->heads =
        memset(sql_take(&b->links, count * sizeof *b->heads), 0xff, count * sizeof *b->heads);
    for (size_t first = 0; first < count && sql_continue(op->run->context);
         first += SQL_LIMIT_BATCH_ROWS) {
        sql_arena_reset(&op->scratch);
        add_arguments(b, &numbers, first);
    }
    sql_key_table_deinit(&numbers);
    op->run->working[op->plan->shared->index] = &b->arguments;
}

/* --- the results --- */

/* Hands the listed pairs that satisfy the join's conditions to the sorter. */
static void sort_pairs(struct batched *b, struct sql_pairs *p)
{
    struct sql_arena *a = &b->op.scratch;
    sql_pairs_filter(p, &b->right, stored_side(b));
    struct sql_vector *vectors = sql_take(a, b->right.values.count * sizeof *vectors);
    union sql_value *rows = sql_take(a, p->count * sizeof *rows);
    for (size_t i = 0; i < p->count; i++) {
        rows[i].integer = p->partners[i];
    }
    vectors[0] = (struct sql_vector){rows, NULL};
    for (uint32_t i = 1; i < b->right.values.count; i++) {
        vectors[i] = sql_gather(a, b->right.batch[i], p->rows, p->count);
    }
    if (p->count > 0 && sql_continue(a->context)) {
        sql_sorter_add(b->sorter, vectors, NULL, p->count);
    }
    sql_pairs_clear(p);
    sql_arena_reset(a);
}

static void sort_batch(struct batched *b, struct sql_pairs *p)
{
    const union sql_value *numbers = b->right.batch[0].values;
    for (uint32_t i = 0; i < b->right.count && !sql_failed(b->op.run->context); i++) {
        for (uint32_t row = b->heads[numbers[i].integer]; row != SQL_NO_ROW; row = b->chain[row]) {
            if (p->count == SQL_LIMIT_BATCH_ROWS) {
                sort_pairs(b, p);
            }
            sql_pairs_add(p, i, row);
        }
    }
    sort_pairs(b, p);
}

/* Returns the rows that the leaves of a plan have produced in all its runs. */
static uint64_t count_reads(const struct sql_run *run, const struct sql_plan *plan)
{
    if (plan->left == NULL) {
        return run->counts[plan->id].rows;
    }
    return count_reads(run, plan->left) + (plan->right != NULL ? count_reads(run, plan->right) : 0);
}

/* Large rounds pay if each reads the same rows again. Rounds that read little grow slowly. They
 * must still grow, because the rows that a scan rejects are not counted. */
static void size_next_round(struct batched *b, uint64_t read_count)
{
    size_t count = b->left.rows.count;
    b->finished_rows += count;
    if (count < CACHED_ROUND_ROWS || read_count > count * CHEAP_READS_PER_ROW) {
        b->round_rows = count * ROUND_GROWTH;
    } else if (b->round_rows < b->finished_rows / ROUND_GROWTH) {
        b->round_rows = b->finished_rows / ROUND_GROWTH;
    }
}

static void run_round(struct batched *b)
{
    struct sql_operator *op = &b->op;
    b->row = 0;
    store_left_rows(b);
    if (b->left.rows.count == 0) {
        return;
    }
    number_arguments(b);
    b->sorter = sql_sorter_open(op, sql_types_of(&op->scratch, b->right.values),
                                b->right.values.count, b->order, SIZE_MAX);
    b->right.ended = false;
    uint64_t read_before = count_reads(op->run, op->plan->right);
    while (sql_join_advance(&b->right)) {
        sort_batch(b, &b->pairs);
    }
    size_next_round(b, count_reads(op->run, op->plan->right) - read_before);
    sql_rows_deinit(&b->arguments);
    sql_arena_deinit(&b->links);
}

/* --- the output --- */

static void read_sorted(struct batched *b)
{
    b->result = 0;
    b->right.count = sql_sorter_read(b->sorter, &b->right.batch);
    if (b->right.count == 0) {
        sql_sorter_close(b->sorter);
        b->sorter = NULL;
    }
}

/* Passes the left rows before 'end', which have no result. Returns whether 'p' has room left. */
static bool pad(struct batched *b, struct sql_pairs *p, uint32_t end)
{
    for (; b->row < end && p->count < SQL_LIMIT_BATCH_ROWS; b->row++) {
        if (b->left.keeps_unmatched) {
            sql_pairs_add(p, SQL_NO_ROW, b->row);
        }
    }
    return p->count < SQL_LIMIT_BATCH_ROWS;
}

static void pair_results(struct batched *b, struct sql_pairs *p)
{
    for (; b->result < b->right.count; b->result++) {
        uint32_t row = (uint32_t)b->right.batch[0].values[b->result].integer;
        if (!pad(b, p, row)) {
            return;
        }
        sql_pairs_add(p, b->result, row);
        b->row = row + 1;
    }
}

static size_t batched_next(struct sql_operator *op)
{
    struct batched *b = (struct batched *)op;
    if (!op->started) {
        start(b);
    }
    struct sql_pairs *p = &b->pairs;
    sql_pairs_clear(p);
    while (p->count == 0 && sql_continue(op->run->context)) {
        if (b->result < b->right.count) {
            pair_results(b, p);
        } else if (b->sorter != NULL) {
            read_sorted(b);
        } else if (b->row < b->left.rows.count) {
            (void)pad(b, p, (uint32_t)b->left.rows.count);
        } else if (!b->left.ended) {
            run_round(b);
        } else {
            break;
        }
    }
    return sql_pairs_emit(p, &b->right, stored_side(b));
}

static void batched_close(struct sql_operator *op)
{
    struct batched *b = (struct batched *)op;
    sql_join_input_deinit(&b->left);
    sql_join_input_deinit(&b->right);
    sql_sorter_close(b->sorter);
    sql_rows_deinit(&b->arguments);
    sql_arena_deinit(&b->links);
}

const struct sql_operator_type sql_batched_join_operator = {sizeof(struct batched), batched_next,
                                                            batched_close};
