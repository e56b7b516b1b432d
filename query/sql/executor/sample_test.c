/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates conditions on the samples of a table, for the planner. It has a context of its own, so
 * an error only leaves the planner without an answer. */
#include "sql/core/sql_guard.h"
#include "sql/executor/executor.h"
#include "sql/planner/joins/sql_statistics.h"

struct trial {
    const struct sql_program *program;
    const struct sql_sample_test *test;
    struct sql_context context;
    struct sql_run run;
    struct sql_operator op;
    size_t matches;
};

static struct sql_vector decode_sample(struct trial *t, const struct sql_sample *sample)
{
    struct sql_arena *a = &t->op.scratch;
    struct sql_stored_type type =
        sql_stored_type_of(t->test->table, (struct stored_index){sample->source});
    union sql_value *values = sql_new(a, t->test->row_count, sizeof *values);
    uint8_t *nulls = sql_take(a, t->test->row_count);
    for (size_t row = 0; row < t->test->row_count; row++) {
        struct sql_datum datum = {.null = true};
        if (sample->nulls[row] == 0) {
            datum = sql_stored_decode(a, &type,
                                      sql_sample_value(sample, value_is_long(type.stored), row));
        }
        values[row] = datum.value;
        nulls[row] = datum.null;
    }
    return (struct sql_vector){values, nulls};
}

static void run_trial(void *argument)
{
    struct trial *t = argument;
    const struct sql_sample_test *test = t->test;
    sql_run_init(&t->run, &t->context, t->program, NULL, NULL);
    for (uint32_t i = 0; i < test->columns.count; i++) {
        const struct sql_expr *column = test->columns.items[i];
        sql_emit(&t->op, column, decode_sample(t, test->samples.items[i]), column->type,
                 test->row_count);
    }
    t->matches = sql_eval_conditions(&t->op, test->conditions, test->row_count).count;
}

size_t sql_count_matches(const struct sql_program *p, const struct sql_sample_test *test)
{
    const struct sql_context *own = p->arena->context;
    struct trial t = {.program = p, .test = test};
    sql_context_init(&t.context, own->settings, own->catalog);
    t.run.arena.context = &t.context;
    t.op = (struct sql_operator){
        .run = &t.run, .arena = {.context = &t.context}, .scratch = {.context = &t.context}};
    bool ok = sql_guard_run(&t.context, run_trial, &t) && !sql_failed(&t.context);
    sql_arena_deinit(&t.op.scratch);
    sql_arena_deinit(&t.op.arena);
    sql_arena_deinit(&t.run.arena);
    sql_context_deinit(&t.context);
    return ok ? t.matches : SIZE_MAX;
}
