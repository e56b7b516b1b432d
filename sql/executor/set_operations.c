/* SPDX-License-Identifier: Apache-2.0 */
/* UNION ALL, INTERSECT and EXCEPT. UNION is UNION ALL followed by DISTINCT. */
#include "sql/executor/executor.h"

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

/* INTERSECT and EXCEPT count the rows of the right input, and then filter the left input. */
struct match {
    struct sql_operator op;
    struct sql_key_table keys;
    uint64_t *counts; /* by key */
    size_t capacity;
};

static uint32_t *find_keys(struct match *m, const struct sql_vector *rows, size_t count, bool add)
{
    uint32_t *numbers = sql_take(&m->op.scratch, count * sizeof *numbers);
    sql_key_table_find(&m->keys, rows, count, add, numbers);
    if (m->keys.keys.count > m->capacity) {
        size_t capacity = 2 * m->keys.keys.count;
        m->counts = sql_resize(m->op.run->context, m->counts, capacity * sizeof *m->counts);
        memset(m->counts + m->capacity, 0, (capacity - m->capacity) * sizeof *m->counts);
        m->capacity = capacity;
    }
    return numbers;
}

static void count_right(struct match *m)
{
    struct sql_operator *op = &m->op;
    sql_rows_init_for(op, &m->keys.keys, op->plan->right_values);
    for (size_t count = sql_pull_right(op); count > 0; count = sql_pull_right(op)) {
        const uint32_t *keys =
            find_keys(m, sql_eval_all(op, op->plan->right_values, count), count, true);
        for (size_t i = 0; i < count; i++) {
            m->counts[keys[i]]++;
        }
        sql_arena_reset(&op->scratch);
    }
}

/* Whether a left row with that key is output. Without ALL, it also bars its repetitions. */
static bool takes_row(struct match *m, uint32_t key)
{
    bool except = m->op.plan->kind == SQL_PLAN_EXCEPT;
    if (key == SQL_NO_ROW) {
        return except;
    }
    bool matched = m->counts[key] > 0;
    if (m->op.plan->all) {
        m->counts[key] -= matched ? 1 : 0;
    } else {
        m->counts[key] = except ? 1 : 0;
    }
    return matched != except;
}

static size_t match_next(struct sql_operator *op)
{
    struct match *m = (struct match *)op;
    if (!op->started) {
        count_right(m);
    }
    for (size_t count = sql_pull_left(op); count > 0; count = sql_pull_left(op)) {
        const struct sql_vector *rows = sql_eval_all(op, op->plan->values, count);
        uint32_t *keys =
            find_keys(m, rows, count, op->plan->kind == SQL_PLAN_EXCEPT && !op->plan->all);
        size_t kept = 0;
        for (uint32_t i = 0; i < count; i++) {
            if (takes_row(m, keys[i])) {
                keys[kept++] = i;
            }
        }
        if (kept > 0) {
            sql_emit_selected(op, op->plan->defined, rows, keys, kept);
            return kept;
        }
        sql_arena_reset(&op->scratch);
    }
    return 0;
}

static void match_close(struct sql_operator *op)
{
    struct match *m = (struct match *)op;
    sql_free(op->run->context, m->counts);
    sql_key_table_deinit(&m->keys);
}

const struct sql_operator_type sql_match_operator = {sizeof(struct match), match_next, match_close};
