/* SPDX-License-Identifier: Apache-2.0 */
/* Calls aggregates, and the functions of their states, without a plan. */
#ifndef TIDEMARK_SQL_TEST_STATE_FIXTURE_H
#define TIDEMARK_SQL_TEST_STATE_FIXTURE_H

#include "base/check.h"
#include "sql/functions/sql_state_format.h"
#include "sql/types/sql_text.h"

struct state_fixture {
    struct sql_settings settings;
    struct sql_context context;
    struct sql_arena arena;
};

struct state_row {
    struct sql_datum args[SQL_SIGNATURE_SIZE];
};

static inline void state_fixture_open(struct state_fixture *f)
{
    *f = (struct state_fixture){.arena = {.context = &f->context}};
    sql_context_init(&f->context, &f->settings, NULL);
}

static inline void state_fixture_close(struct state_fixture *f)
{
    sql_arena_deinit(&f->arena);
    sql_context_deinit(&f->context);
    CHECK(f->context.memory_used == 0);
}

/* 'element' stands in for the types that depend on the call. */
static inline struct sql_state_call state_call_of(const struct sql_function *f,
                                                  enum sql_type element)
{
    struct sql_state_call call = {.function = f,
                                  .result = f->result == SQL_ANYELEMENT ? element : f->result,
                                  .count = sql_function_arity(f)};
    for (size_t i = 0; i < call.count; i++) {
        bool is_open = f->args[i] == SQL_ANY || f->args[i] == SQL_ANYELEMENT;
        call.types[i] = is_open ? element : f->args[i];
    }
    return call;
}

/* The aggregates of the registry in turn. NULL after the last. */
static inline const struct sql_function *state_aggregate_at(size_t index)
{
    const struct sql_function_set *set = NULL;
    for (size_t i = 0; (set = sql_function_set_at(i)) != NULL; i++) {
        for (const struct sql_function *f = set->functions; f < set->functions + set->count; f++) {
            if (f->aggregate != NULL && index-- == 0) {
                return f;
            }
        }
    }
    return NULL;
}

/* Runs an aggregate over the rows, or a scalar function on the first. An error gives null. */
static inline struct sql_datum state_run(struct state_fixture *f, const struct sql_state_call *of,
                                         const struct state_row *rows, size_t count)
{
    const struct sql_aggregate *methods = of->function->aggregate;
    union sql_value args[SQL_SIGNATURE_SIZE] = {{0}};
    uint8_t nulls[SQL_SIGNATURE_SIZE] = {0};
    struct sql_datum fields[SQL_SIGNATURE_SIZE]; /* of the first row of a set */
    struct sql_call call = {.context = &f->context,
                            .function = of->function,
                            .arena = &f->arena,
                            .count = of->count,
                            .types = of->types,
                            .args = args,
                            .nulls = nulls,
                            .row = fields,
                            .result_type = of->result};
    void *state = methods != NULL ? sql_new(&f->arena, 1, methods->state_size) : NULL;
    for (size_t row = 0; row < count && !sql_failed(&f->context); row++) {
        for (size_t i = 0; i < of->count; i++) {
            args[i] = rows[row].args[i].value;
            nulls[i] = rows[row].args[i].null;
        }
        if (memchr(nulls, 1, of->count) == NULL ||
            (of->function->flags & SQL_CALLED_ON_NULL) != 0) {
            bool ok = methods != NULL ? methods->step(&call, state) : of->function->call(&call);
            CHECK(ok || sql_failed(&f->context));
        }
    }
    if (methods != NULL && !sql_failed(&f->context)) {
        call.result_null = false;
        methods->finish(&call, state);
    }
    return (struct sql_datum){call.result, call.result_null || sql_failed(&f->context)};
}

static inline struct sql_datum state_step(struct state_fixture *f, const struct sql_state_call *of,
                                          enum sql_state_step step, const struct state_row *rows,
                                          size_t count)
{
    struct sql_state_call call = state_call_of(sql_state_function(&f->arena, of, step), SQL_NONE);
    return state_run(f, &call, rows, count);
}

static inline struct state_row state_row_of(struct state_fixture *f, struct bytes encoded)
{
    return (struct state_row){{{sql_text(&f->arena, encoded), false}}};
}

static inline const char *state_print(struct state_fixture *f, enum sql_type type,
                                      struct sql_datum datum)
{
    if (datum.null) {
        return sql_failed(&f->context) ? f->context.error.message : "NULL";
    }
    struct buf text = {0};
    f->context.all_digits = true;
    sql_format(&f->context, type, datum.value, &text);
    const char *printed = sql_string(&f->arena, buf_bytes(&text));
    buf_deinit(&text);
    return printed;
}

#endif
