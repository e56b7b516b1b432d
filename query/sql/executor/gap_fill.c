/* SPDX-License-Identifier: Apache-2.0 */
/* Adds a row for each bucket that a group lacks. An added row has the keys of its group, its
 * bucket, and nulls in the other columns.
 *
 * The input is sorted by plan->order: the keys of the groups, then the bucket. plan->values has the
 * call of time_bucket() with a null for the time, the start, and the finish, which is exclusive.
 * Without a start or a finish, the gaps begin or end at the rows of each group. plan->counter, if
 * there is one, has the role of each row (gap_role.h). */
#include "sql/executor/executor.h"
#include "sql/functions/time/sql_bucket.h"
#include "sql/planner/gap_role.h"

struct gap_fill {
    struct sql_operator op;
    struct sql_list stored; /* the keys, the bucket, then the other columns of the input */
    struct sql_rows rows;
    struct sql_ordering groups;
    struct sql_invocation bucket;
    struct sql_bucket times; /* the time bucket definition; unused for integer buckets */
    struct sql_datum start;  /* the first bucket */
    struct sql_datum finish;
    size_t position; /* the next input row */
    /* First input row of the current group; SQL_NO_ROW: the group has no input rows. */
    uint32_t group;
    struct sql_datum next; /* the next bucket that the group needs; null: none is known */
    bool is_in_tail;       /* a row has been added after the last input row of the group */
};

static struct sql_datum bucket_after(struct gap_fill *g, int64_t bucket)
{
    struct sql_datum next = {0};
    struct sql_context *c = g->op.run->context;
    if (g->bucket.call.result_type == SQL_DATE) {
        int64_t end_of_day = sql_time_make(c, ((sql_wide)bucket + 1) * SQL_DAY) - 1;
        int64_t time = sql_bucket_next(c, &g->times, end_of_day);
        next.value.integer = (int64_t)sql_floor_divide(sql_time_nanos(time), SQL_DAY);
    } else if (g->bucket.call.types[0] == SQL_INTERVAL) {
        next.value.integer = sql_bucket_next(c, &g->times, bucket);
    } else {
        next.null = __builtin_add_overflow(bucket, g->bucket.args[0].integer, &next.value.integer);
    }
    return next;
}

static void prepare_buckets(struct gap_fill *g)
{
    struct sql_operator *op = &g->op;
    const struct sql_expr *call = op->plan->values.items[0];
    sql_invocation_init(&g->bucket, op, call, &op->arena);
    g->bucket.call.arena = &op->scratch;
    for (uint32_t i = 0; i < call->args.count; i++) {
        const struct sql_expr *arg = call->args.items[i];
        struct sql_datum datum = sql_eval_single(op, arg);
        if (!datum.null) {
            g->bucket.args[i] = sql_copy(&op->arena, arg->type, datum.value);
        } else if (i != 1) {
            sql_fail_at(op->run->context, call->position, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the width and the zone of time_bucket_gapfill() must not be null");
        }
    }
    g->start = sql_eval_single(op, op->plan->values.items[1]);
    g->finish = sql_eval_single(op, op->plan->values.items[2]);
    g->start.null |= !sql_time_is_finite(g->start.value.integer);
    g->finish.null |= !sql_time_is_finite(g->finish.value.integer);
    if (g->bucket.call.types[0] == SQL_INTERVAL && !sql_failed(op->run->context)) {
        sql_bucket_of_call(op->run->context, call->function, g->bucket.args, &g->times);
    }
    if (!g->start.null && !sql_failed(op->run->context)) {
        g->bucket.args[1] = g->start.value;
        g->start = sql_invoke(&g->bucket);
    }
}

static void load(struct gap_fill *g)
{
    struct sql_operator *op = &g->op;
    const struct sql_plan *plan = op->plan;
    prepare_buckets(g);
    sql_add_key_values(&op->arena, &g->stored, plan->order);
    for (uint32_t i = 0; i < plan->left->columns.count; i++) {
        if (sql_expr_find(g->stored, plan->left->columns.items[i]) == SIZE_MAX) {
            sql_list_add(&op->arena, &g->stored, plan->left->columns.items[i]);
        }
    }
    sql_rows_init_for(op, &g->rows, g->stored);
    for (size_t count = sql_pull_left(op); count > 0; count = sql_pull_left(op)) {
        sql_rows_append(&g->rows, sql_eval_all(op, g->stored, count), NULL, count);
        sql_arena_reset(&op->scratch);
    }
    g->groups = (struct sql_ordering){&g->rows, 0, {plan->order.items, plan->order.count - 1, 0}};
    g->group = g->rows.count > 0 ? 0 : SQL_NO_ROW;
    g->next = g->start;
    g->next.null |= g->rows.count == 0 && g->groups.keys.count > 0;
}

struct output_row {
    uint32_t group;
    uint32_t row; /* SQL_NO_ROW: a gap */
    struct sql_datum bucket;
};

static bool next_row(struct gap_fill *g, struct output_row *out)
{
    for (;;) {
        uint32_t row = (uint32_t)g->position;
        bool has_row = row < g->rows.count && sql_compare_rows(&g->groups, g->group, row) == 0;
        struct sql_datum own = {.null = true};
        if (has_row) {
            own = sql_datum_at(sql_rows_vector(&g->rows, g->groups.keys.count, 0), row);
        }
        bool finite = !own.null && sql_time_is_finite(own.value.integer);
        int64_t next = g->next.value.integer;
        bool wanted = g->finish.null ? finite : next < g->finish.value.integer;
        if (!g->next.null && wanted && (own.null || next < own.value.integer)) {
            *out = (struct output_row){g->group, SQL_NO_ROW, g->next};
            g->next = bucket_after(g, next);
            return true;
        }
        if (has_row) {
            if (finite && (g->next.null || own.value.integer >= next)) {
                g->next = bucket_after(g, own.value.integer);
            }
            *out = (struct output_row){g->group, row, own};
            g->position++;
            return true;
        }
        if (row == g->rows.count) {
            return false;
        }
        g->group = row;
        g->next = g->start;
        g->is_in_tail = false;
    }
}

/* Returns the role bits (gap_role.h) of the row that next_row() has just returned. */
static int64_t role_of(struct gap_fill *g, const struct output_row *out)
{
    uint32_t next = (uint32_t)g->position;
    bool is_start = g->start.null
                        ? out->row == out->group
                        : !out->bucket.null && out->bucket.value.integer == g->start.value.integer;
    int64_t role = is_start ? SQL_GAP_START : 0;
    if (out->row != SQL_NO_ROW) {
        return role | SQL_GAP_REAL;
    }
    if (!g->is_in_tail &&
        (next == g->rows.count || sql_compare_rows(&g->groups, g->group, next) != 0)) {
        g->is_in_tail = true;
        role |= SQL_GAP_TAIL;
    }
    return role;
}

static size_t gap_fill_next(struct sql_operator *op)
{
    struct gap_fill *g = (struct gap_fill *)op;
    if (!op->started) {
        load(g);
    }
    uint32_t *groups = sql_take(&op->scratch, SQL_LIMIT_BATCH_ROWS * sizeof *groups);
    uint32_t *rows = sql_take(&op->scratch, SQL_LIMIT_BATCH_ROWS * sizeof *rows);
    union sql_value *buckets = sql_take(&op->scratch, SQL_LIMIT_BATCH_ROWS * sizeof *buckets);
    union sql_value *roles = sql_take(&op->scratch, SQL_LIMIT_BATCH_ROWS * sizeof *roles);
    uint8_t *nulls = sql_take(&op->scratch, SQL_LIMIT_BATCH_ROWS);
    size_t count = 0;
    struct output_row out;
    while (count < SQL_LIMIT_BATCH_ROWS && !sql_failed(op->run->context) && next_row(g, &out)) {
        groups[count] = out.group;
        rows[count] = out.row;
        buckets[count] = out.bucket.value;
        nulls[count] = out.bucket.null;
        roles[count++].integer = role_of(g, &out);
    }
    size_t bucket = g->groups.keys.count;
    for (uint32_t i = 0; i < g->stored.count; i++) {
        if (i == bucket) {
            sql_emit(op, g->stored.items[i], (struct sql_vector){buckets, nulls},
                     g->bucket.call.result_type, count);
        } else {
            sql_emit_gathered(op, g->stored.items[i], &g->rows, i,
                              (struct sql_selection){i < bucket ? groups : rows, count});
        }
    }
    if (op->plan->counter != NULL) {
        sql_emit(op, op->plan->counter, (struct sql_vector){roles, NULL}, SQL_INT4, count);
    }
    return count;
}

static void gap_fill_close(struct sql_operator *op)
{
    sql_rows_deinit(&((struct gap_fill *)op)->rows);
}

const struct sql_operator_type sql_gap_fill_operator = {sizeof(struct gap_fill), gap_fill_next,
                                                        gap_fill_close};
