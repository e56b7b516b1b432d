/* SPDX-License-Identifier: Apache-2.0 */
/* UNION ALL, INTERSECT and EXCEPT. UNION is UNION ALL followed by DISTINCT. */
#include "sql/executor/spill/sql_spill.h"

static size_t append_next(struct sql_operator *op)
{
    size_t count = sql_pull_left(op);
    struct sql_list values = count > 0 ? op->plan->values : op->plan->right_values;
    count = count > 0 ? count : sql_pull_right(op);
    if (count > 0) {
        sql_emit_selected(op, op->plan->defined, sql_eval_all(op, values, count), NULL, count);
    }
    return count;
}

const struct sql_operator_type sql_append_operator = {sizeof(struct sql_operator), append_next,
                                                      NULL};

enum side { LEFT, RIGHT, SIDE_COUNT };

/* The rows that one pass has spilled for later passes. */
struct remainder {
    struct sql_partitions sides[SIDE_COUNT];
    size_t next; /* next partition to process */
};

/* INTERSECT and EXCEPT count the rows of the right input, and then filter the left input. When the
 * table of keys is full, rows with other keys go to partitions. Each pair of partitions is the input
 * of a further pass. */
struct match {
    struct sql_operator op;
    struct sql_key_table keys;
    uint64_t *counts; /* row count of each key, by key number */
    size_t capacity;
    bool is_full;
    unsigned depth; /* partitioning depth of the current pass */
    /* Spill files that the current pass reads; unused in the first pass. */
    struct sql_spill *inputs[SIDE_COUNT];
    struct remainder remainders[SQL_SPILL_DEPTH_MAX + 1]; /* by depth */
};

static size_t read_side(struct match *m, enum side side, const struct sql_vector **rows)
{
    struct sql_operator *op = &m->op;
    sql_arena_reset(&op->scratch);
    if (m->depth > 0) {
        return m->inputs[side] != NULL ? sql_spill_read(m->inputs[side], rows) : 0;
    }
    size_t count = side == LEFT ? sql_pull_left(op) : sql_pull_right(op);
    if (count > 0) {
        *rows = sql_eval_all(op, side == LEFT ? op->plan->values : op->plan->right_values, count);
    }
    return count;
}

static void spill_unknown(struct match *m, enum side side, const struct sql_vector *rows,
                          const uint32_t *numbers, size_t count)
{
    struct sql_operator *op = &m->op;
    struct sql_partitions *p = &m->remainders[m->depth].sides[side];
    struct sql_list values = op->plan->right_values;
    if (p->op == NULL) {
        sql_partitions_init(p, op, sql_types_of(&op->scratch, values), values.count, values.count,
                            m->depth);
    }
    uint32_t *unknown = sql_take(&op->scratch, count * sizeof *unknown);
    size_t unknown_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (numbers[i] == SQL_NO_ROW) {
            unknown[unknown_count++] = i;
        }
    }
    sql_partitions_write(p, rows, unknown, unknown_count);
}

/* Returns the key number of each row. Once the table is full, rows with unknown keys are spilled
 * and get SQL_NO_ROW. */
static uint32_t *find_keys(struct match *m, enum side side, const struct sql_vector *rows,
                           size_t count)
{
    const struct sql_plan *plan = m->op.plan;
    struct sql_context *c = m->op.run->context;
    bool add = !m->is_full && (side == RIGHT || (plan->kind == SQL_PLAN_EXCEPT && !plan->all));
    uint32_t *numbers = sql_take(&m->op.scratch, count * sizeof *numbers);
    sql_key_table_find(&m->keys, rows, count, add, numbers);
    if (m->keys.keys.count > m->capacity) {
        size_t capacity = 2 * m->keys.keys.count;
        m->counts = sql_resize(c, m->counts, capacity * sizeof *m->counts);
        memset(m->counts + m->capacity, 0, (capacity - m->capacity) * sizeof *m->counts);
        m->capacity = capacity;
    }
    if (m->is_full) {
        spill_unknown(m, side, rows, numbers, count);
    } else if (add) {
        size_t size = sql_rows_size(&m->keys.keys) + (m->keys.array.size * sizeof(uint32_t)) +
                      ((m->keys.capacity + m->capacity) * sizeof(uint64_t));
        m->is_full = sql_spill_wanted(c, size, m->depth);
    }
    return numbers;
}

static void count_right(struct match *m)
{
    sql_rows_init_for(&m->op, &m->keys.keys, m->op.plan->right_values);
    m->is_full = m->depth == 0 && sql_spill_wanted(m->op.run->context, SQL_SPILL_SIZE_MIN, 0);
    const struct sql_vector *rows = NULL;
    for (size_t count = read_side(m, RIGHT, &rows); count > 0; count = read_side(m, RIGHT, &rows)) {
        const uint32_t *keys = find_keys(m, RIGHT, rows, count);
        for (size_t i = 0; i < count; i++) {
            if (keys[i] != SQL_NO_ROW) {
                m->counts[keys[i]]++;
            }
        }
    }
    sql_partitions_finish(&m->remainders[m->depth].sides[RIGHT]);
}

static void end_pass(struct match *m)
{
    sql_free(m->op.run->context, m->counts);
    m->counts = NULL;
    m->capacity = 0;
    sql_key_table_deinit(&m->keys);
    for (enum side side = LEFT; side < SIDE_COUNT; side++) {
        sql_spill_close(m->inputs[side]);
        m->inputs[side] = NULL;
    }
}

static void clear_remainder(struct remainder *r)
{
    sql_partitions_deinit(&r->sides[LEFT]);
    sql_partitions_deinit(&r->sides[RIGHT]);
    r->next = 0;
}

/* Starts a pass over the next partition that has rows of the left input, deepest level first.
 * Returns false if no partition remains. */
static bool start_next_pass(struct match *m)
{
    end_pass(m);
    sql_partitions_finish(&m->remainders[m->depth].sides[LEFT]);
    for (unsigned depth = m->depth + 1; depth > 0 && sql_continue(m->op.run->context); depth--) {
        struct remainder *r = &m->remainders[depth - 1];
        for (; r->next < SQL_SPILL_PARTITIONS; r->next++) {
            m->inputs[LEFT] = sql_partitions_take(&r->sides[LEFT], r->next);
            if (m->inputs[LEFT] != NULL) {
                m->inputs[RIGHT] = sql_partitions_take(&r->sides[RIGHT], r->next);
                m->depth = depth;
                count_right(m);
                return true;
            }
        }
        clear_remainder(r);
    }
    return false;
}

/* Whether a left row with this key is output. Without ALL, also suppresses later rows with the same
 * key. */
static bool takes_row(struct match *m, uint32_t key)
{
    bool except = m->op.plan->kind == SQL_PLAN_EXCEPT;
    if (key == SQL_NO_ROW) {
        return except && !m->is_full;
    }
    bool matched = m->counts[key] > 0;
    if (m->op.plan->all) {
        m->counts[key] -= matched ? 1 : 0;
    } else {
        m->counts[key] = except ? 1 : 0;
    }
    return matched != except;
}

static size_t filter_left(struct match *m)
{
    const struct sql_vector *rows = NULL;
    for (size_t count = read_side(m, LEFT, &rows); count > 0; count = read_side(m, LEFT, &rows)) {
        uint32_t *keys = find_keys(m, LEFT, rows, count);
        size_t kept = 0;
        for (uint32_t i = 0; i < count; i++) {
            if (takes_row(m, keys[i])) {
                keys[kept++] = i;
            }
        }
        if (kept > 0) {
            sql_emit_selected(&m->op, m->op.plan->defined, rows, keys, kept);
            return kept;
        }
    }
    return 0;
}

static size_t match_next(struct sql_operator *op)
{
    struct match *m = (struct match *)op;
    if (!op->started) {
        count_right(m);
    }
    size_t count = filter_left(m);
    while (count == 0 && start_next_pass(m)) {
        count = filter_left(m);
    }
    return count;
}

static void match_close(struct sql_operator *op)
{
    struct match *m = (struct match *)op;
    end_pass(m);
    for (size_t i = 0; i < SQL_COUNT(m->remainders); i++) {
        clear_remainder(&m->remainders[i]);
    }
}

const struct sql_operator_type sql_match_operator = {sizeof(struct match), match_next, match_close};
