/* SPDX-License-Identifier: Apache-2.0 */
/* Joins. The right side is stored, with the rows of each key in a chain; without keys there is one
 * chain. A lateral join stores its right side again for each left row. */
#include "sql/executor/executor.h"

struct pairs {
    uint32_t left[SQL_LIMIT_BATCH_ROWS];
    uint32_t right[SQL_LIMIT_BATCH_ROWS];
    size_t count;
};

struct join {
    struct sql_operator op;
    struct sql_operator input; /* its scratch arena holds what belongs to the left batch */
    struct sql_arena links;    /* holds the next three arrays */
    uint32_t *heads;           /* by key: its first right row */
    uint32_t *chain;           /* by right row: the next row of its key */
    bool *right_matched;
    struct sql_rows right; /* the columns, then the keys */
    struct sql_key_table keys;
    const struct sql_vector *left;
    const struct sql_vector *args;
    uint32_t *numbers; /* the key of each left row */
    bool *left_matched;
    size_t count;       /* rows of the left batch */
    uint32_t row;       /* the next left row to pair */
    uint32_t next;      /* its next right row; SQL_NO_ROW: the row has not begun */
    uint32_t padded;    /* left rows that were checked for a missing partner */
    uint32_t leftover;  /* the same of right rows */
    struct pairs pairs; /* of the output batch; too large for the stack of a deep plan */
};

static void store_right(struct join *j)
{
    struct sql_operator *op = &j->op;
    struct sql_list stored = {0};
    sql_list_extend(&j->input.scratch, &stored, op->plan->right->columns);
    sql_list_extend(&j->input.scratch, &stored, op->plan->right_values);
    sql_rows_deinit(&j->right);
    sql_rows_init_for(op, &j->right, stored);
    for (size_t count = sql_pull_right(op); count > 0; count = sql_pull_right(op)) {
        sql_rows_append(&j->right, sql_eval_all(op, stored, count), NULL, count);
        sql_arena_reset(&op->scratch);
    }
    sql_operator_close(op->right);
    op->right = NULL;
}

static void build(struct join *j)
{
    const struct sql_plan *plan = j->op.plan;
    store_right(j);
    size_t count = j->right.count;
    struct sql_vector *keys = sql_new(&j->op.scratch, plan->right_values.count, sizeof *keys);
    for (uint32_t i = 0; i < plan->right_values.count; i++) {
        keys[i] = sql_rows_vector(&j->right, plan->right->columns.count + i, 0);
    }
    sql_arena_reset(&j->links);
    j->chain = sql_new(&j->links, count, sizeof *j->chain);
    j->right_matched = sql_new(&j->links, count, sizeof *j->right_matched);
    sql_key_table_find(&j->keys, keys, sql_failed(j->op.run->context) ? 0 : count, true, j->chain);
    size_t size = (j->keys.keys.count + 1) * sizeof *j->heads;
    j->heads = memset(sql_take(&j->links, size), 0xff, size);
    for (size_t row = count; row-- > 0;) {
        uint32_t key = j->chain[row];
        j->chain[row] = j->heads[key];
        j->heads[key] = (uint32_t)row;
    }
}

static bool load_left(struct join *j)
{
    const struct sql_plan *plan = j->op.plan;
    sql_arena_reset(&j->input.scratch);
    j->count = sql_pull_left(&j->op);
    j->row = 0;
    j->padded = 0;
    j->left = sql_eval_all(&j->input, plan->left->columns, j->count);
    if (j->count == 0) {
        return false;
    }
    j->args = sql_eval_all(&j->input, plan->correlation.args, j->count);
    j->left_matched = sql_new(&j->input.scratch, j->count, sizeof *j->left_matched);
    j->numbers = sql_new(&j->input.scratch, j->count, sizeof *j->numbers);
    const struct sql_vector *keys = sql_eval_all(&j->input, plan->values, j->count);
    if (plan->values.count > 0) {
        sql_key_table_find(&j->keys, keys, j->count, false, j->numbers);
    }
    for (uint32_t i = 0; i < plan->values.count; i++) {
        for (size_t row = 0; row < j->count; row++) {
            j->numbers[row] = sql_is_null(keys[i], row) ? SQL_NO_ROW : j->numbers[row];
        }
    }
    return true;
}

static void add_pair(struct pairs *p, uint32_t left, uint32_t right)
{
    p->left[p->count] = left;
    p->right[p->count++] = right;
}

static size_t emit(struct join *j, const struct pairs *p)
{
    sql_emit_selected(&j->op, j->op.plan->left->columns, j->left, p->left, p->count);
    sql_emit_rows(&j->op, j->op.plan->right->columns, &j->right, p->right, p->count);
    return p->count;
}

static void find_matches(struct join *j, struct pairs *p)
{
    struct sql_list slots = j->op.plan->correlation.slots;
    if (slots.count > 0 && j->next == SQL_NO_ROW) {
        for (uint32_t i = 0; i < slots.count; i++) {
            j->op.run->slots[sql_expr_at(slots, i)->id] = sql_datum_at(j->args[i], j->row);
        }
        build(j);
    }
    do {
        if (j->next == SQL_NO_ROW && j->numbers[j->row] != SQL_NO_ROW) {
            j->next = j->heads[j->numbers[j->row]];
        }
        for (; j->next != SQL_NO_ROW && p->count < SQL_LIMIT_BATCH_ROWS;
             j->next = j->chain[j->next]) {
            add_pair(p, j->row, j->next);
        }
        j->row += j->next == SQL_NO_ROW ? 1 : 0;
    } while (slots.count == 0 && j->row < j->count && p->count < SQL_LIMIT_BATCH_ROWS);
    struct sql_selection s = sql_eval_conditions(&j->op, j->op.plan->conditions, emit(j, p));
    p->count = 0;
    for (size_t i = 0; i < s.count; i++) {
        size_t pair = s.rows != NULL ? s.rows[i] : i;
        j->left_matched[p->left[pair]] = true;
        j->right_matched[p->right[pair]] = true;
        add_pair(p, p->left[pair], p->right[pair]);
    }
}

static void pad_left(struct join *j, struct pairs *p)
{
    for (; j->padded < j->count; j->padded++) {
        if (!j->left_matched[j->padded]) {
            add_pair(p, j->padded, SQL_NO_ROW);
        }
    }
}

static void pad_right(struct join *j, struct pairs *p)
{
    for (; j->leftover < j->right.count && p->count < SQL_LIMIT_BATCH_ROWS; j->leftover++) {
        if (!j->right_matched[j->leftover]) {
            add_pair(p, SQL_NO_ROW, j->leftover);
        }
    }
}

static size_t join_next(struct sql_operator *op)
{
    struct join *j = (struct join *)op;
    enum sql_join_kind kind = op->plan->join;
    if (!op->started) {
        j->input = (struct sql_operator){.run = op->run, .scratch = {.context = op->run->context}};
        j->links.context = op->run->context;
        j->next = SQL_NO_ROW;
        sql_rows_init_for(op, &j->keys.keys, op->plan->right_values);
        if (op->plan->correlation.slots.count == 0) {
            build(j);
        }
    }
    struct pairs *p = &j->pairs;
    p->count = 0;
    while (p->count == 0 && sql_continue(op->run->context)) {
        sql_arena_reset(&op->scratch);
        if (j->row < j->count) {
            find_matches(j, p);
        } else if (j->padded < j->count && (kind == SQL_JOIN_LEFT || kind == SQL_JOIN_FULL)) {
            pad_left(j, p);
        } else if (!load_left(j)) {
            if (kind >= SQL_JOIN_RIGHT) {
                pad_right(j, p);
            }
            break;
        }
    }
    return p->count > 0 ? emit(j, p) : 0;
}

static void join_close(struct sql_operator *op)
{
    struct join *j = (struct join *)op;
    sql_arena_deinit(&j->input.scratch);
    sql_arena_deinit(&j->links);
    sql_rows_deinit(&j->right);
    sql_key_table_deinit(&j->keys);
}

const struct sql_operator_type sql_join_operator = {sizeof(struct join), join_next, join_close};
