/* SPDX-License-Identifier: Apache-2.0 */
/* The operators that create rows: VALUES, supplied rows, virtual tables and set-returning functions. */
#include "sql/binder/sql_outer_with.h"
#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/executor.h"

struct stored_source {
    struct sql_operator op;
    struct sql_rows rows;
    size_t position;
};

static size_t values_next(struct sql_operator *op)
{
    struct stored_source *s = (struct stored_source *)op;
    const struct sql_plan *plan = op->plan;
    size_t count = sql_batch_size(plan->row_count - s->position);
    if (plan->is_paced && count > 0) {
        count = 1;
    }
    op->rows_ahead = plan->row_count - s->position - count;
    for (uint32_t i = 0; i < plan->defined.count; i++) {
        union sql_value *values = sql_take(&op->scratch, count * sizeof *values);
        uint8_t *nulls = sql_take(&op->scratch, count);
        for (size_t row = 0; row < count; row++) {
            struct sql_datum datum = sql_eval_single(
                op, plan->values.items[((s->position + row) * plan->defined.count) + i]);
            values[row] = datum.value;
            nulls[row] = datum.null;
        }
        const struct sql_expr *column = plan->defined.items[i];
        sql_emit(op, column, (struct sql_vector){values, nulls}, column->type, count);
    }
    s->position += count;
    return count;
}

const struct sql_operator_type sql_values_operator = {sizeof(struct stored_source), values_next,
                                                      NULL};

static size_t kept_next(struct sql_operator *op)
{
    const struct sql_with_rows *kept = op->run->context->with_rows;
    while (kept != NULL && kept->with != op->plan->with) {
        kept = kept->previous;
    }
    return SQL_CHECK(op->run->context, kept != NULL)
               ? sql_emit_defined(op, &kept->rows, &((struct stored_source *)op)->position)
               : 0;
}

static size_t supplied_next(struct sql_operator *op)
{
    if (op->plan->with != NULL) {
        return kept_next(op);
    }
    const struct sql_run *run = op->run;
    size_t count = op->started ? 0 : run->supplied_count;
    for (uint32_t i = 0; count > 0 && i < op->plan->defined.count; i++) {
        const struct sql_expr *column = op->plan->defined.items[i];
        sql_emit(op, column, run->supplied[sql_info(run->program, column)->source], column->type,
                 count);
    }
    return count;
}

const struct sql_operator_type sql_supplied_operator = {sizeof(struct stored_source), supplied_next,
                                                        NULL};

static size_t virtual_next(struct sql_operator *op)
{
    struct stored_source *s = (struct stored_source *)op;
    if (!op->started) {
        sql_rows_init_for(op, &s->rows, op->plan->defined);
        bool was_paused = sql_guard_pause(); /* some tables are read under a lock of the node */
        sql_virtual_fill(&op->scratch, op->plan->virtual, &s->rows);
        sql_guard_resume(was_paused);
    }
    return sql_emit_defined(op, &s->rows, &s->position);
}

static void virtual_close(struct sql_operator *op)
{
    sql_rows_deinit(&((struct stored_source *)op)->rows);
}

const struct sql_operator_type sql_virtual_operator = {sizeof(struct stored_source), virtual_next,
                                                       virtual_close};

struct generator {
    struct sql_invocation invocation;
    const struct sql_vector *args;
    size_t field_count; /* fields per result, if the function returns records */
    union sql_value *values;
    uint8_t *nulls;
};

struct expand {
    struct sql_operator op;
    /* Its scratch arena holds allocations that last for the whole input batch. */
    struct sql_operator input;
    const struct sql_vector *passed;
    struct generator *generators;
    size_t count; /* rows of the input batch */
    size_t row;
    uint64_t index; /* results produced so far for the current input row */
};

static bool load_input(struct expand *x)
{
    const struct sql_plan *plan = x->op.plan;
    x->count = sql_pull_left(&x->op);
    x->row = 0;
    if (x->count == 0) {
        return false;
    }
    x->input.run = x->op.run;
    x->input.scratch.context = x->op.run->context;
    sql_arena_reset(&x->input.scratch);
    x->passed = sql_eval_all(&x->input, plan->left->columns, x->count);
    x->generators = sql_new(&x->input.scratch, plan->calls.count, sizeof *x->generators);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        const struct sql_expr *call = ((const struct sql_plan_call *)plan->calls.items[i])->call;
        struct generator *g = &x->generators[i];
        g->args = sql_eval_all(&x->input, call->args, x->count);
        sql_invocation_init(&g->invocation, &x->op, call, &x->input.scratch);
        while (call->function->columns != NULL &&
               call->function->columns[g->field_count].name != NULL) {
            g->field_count++;
        }
        g->invocation.call.row =
            sql_new(&x->input.scratch, g->field_count, sizeof(struct sql_datum));
    }
    return !sql_failed(x->op.run->context);
}

static union sql_value record_of(const struct generator *g)
{
    const struct sql_call *call = &g->invocation.call;
    struct sql_array *record = sql_array_new(call->arena, SQL_NONE, g->field_count);
    record->types = sql_take(call->arena, g->field_count * sizeof *record->types);
    for (size_t i = 0; i < g->field_count; i++) {
        record->types[i] = call->function->columns[i].type;
        record->values[i] = call->row[i].value;
        record->nulls[i] = call->row[i].null;
    }
    return (union sql_value){.array = record};
}

/* Stores the next result at 'place', or a null if there is none. */
static bool generate(struct expand *x, struct generator *g, size_t place)
{
    struct sql_call *call = &g->invocation.call;
    if (x->index == 0) {
        call->position.integer = 0;
        call->done = !sql_invocation_load(&g->invocation, g->args, x->row);
    }
    /* A function may keep a pointer in 'position', so its first call allocates from the
     * longer-lived arena. */
    call->arena = x->index == 0 ? &x->input.scratch : &x->op.scratch;
    call->index = x->index;
    call->result_null = false;
    if (!call->done && !sql_call_function(call)) {
        call->done = true;
    }
    g->nulls[place] = call->done || call->result_null;
    g->values[place] = g->field_count > 0 && !call->done ? record_of(g) : call->result;
    return !call->done;
}

static size_t expand_rows(struct expand *x)
{
    struct sql_operator *op = &x->op;
    const struct sql_plan *plan = op->plan;
    uint32_t *rows = sql_take(&op->scratch, SQL_LIMIT_BATCH_ROWS * sizeof *rows);
    union sql_value *numbers = sql_take(&op->scratch, SQL_LIMIT_BATCH_ROWS * sizeof *numbers);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        struct generator *g = &x->generators[i];
        g->values = sql_take(&op->scratch, SQL_LIMIT_BATCH_ROWS * sizeof *g->values);
        g->nulls = sql_take(&op->scratch, SQL_LIMIT_BATCH_ROWS);
    }
    uint32_t last = plan->calls.count - 1;
    /* Whether an extra row follows each input row's results; see binder/bind_sets.c. */
    bool marks_ends =
        sql_is_call(((const struct sql_plan_call *)plan->calls.items[last])->call, "end of sets");
    uint32_t set_count = marks_ends ? last : last + 1;
    size_t count = 0;
    while (count < SQL_LIMIT_BATCH_ROWS && x->row < x->count && !sql_failed(op->run->context)) {
        bool any = false;
        for (uint32_t i = 0; i < set_count; i++) {
            any |= generate(x, &x->generators[i], count);
        }
        if (marks_ends) {
            struct generator *end = &x->generators[last];
            end->values[count] = any ? sql_integer(0) : sql_invoke(&end->invocation).value;
            end->nulls[count] = any;
        }
        x->index = any ? x->index + 1 : 0;
        rows[count] = (uint32_t)x->row;
        numbers[count].integer = (int64_t)x->index;
        count += any || marks_ends ? 1 : 0;
        x->row += any ? 0 : 1;
    }
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        const struct generator *g = &x->generators[i];
        sql_emit(op, call->results.items[0], (struct sql_vector){g->values, g->nulls},
                 call->call->type, count);
    }
    if (plan->counter != NULL) {
        sql_emit(op, plan->counter, (struct sql_vector){numbers, NULL}, SQL_INT8, count);
    }
    sql_emit_selected(op, plan->left->columns, x->passed, rows, count);
    return count;
}

static size_t expand_next(struct sql_operator *op)
{
    struct expand *x = (struct expand *)op;
    size_t count = 0;
    while (count == 0 && !sql_failed(op->run->context) && (x->row < x->count || load_input(x))) {
        sql_arena_reset(&op->scratch);
        count = expand_rows(x);
    }
    return count;
}

static void expand_close(struct sql_operator *op)
{
    sql_arena_deinit(&((struct expand *)op)->input.scratch);
}

const struct sql_operator_type sql_expand_operator = {sizeof(struct expand), expand_next,
                                                      expand_close};
