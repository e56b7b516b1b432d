/* SPDX-License-Identifier: Apache-2.0 */
/* Repeats work that lacked memory. The pauses double, which bounds the number of attempts. */
#include "promql/promql_attempts.h"

#include "promql/values/promql_values.h"
#include "sql/access/sql_rights.h"
#include "sql/session/sql_backend.h"

enum { POLL_MS = 10, WAIT_MS_MAX = 10000 };

struct attempt {
    void (*run)(struct sql_arena *a, void *self);
    void *self;
    const struct sql_language_call *call; /* may be NULL */
    struct sql_context context;
    struct sql_arena arena;
};

static void run_guarded(void *attempt)
{
    struct attempt *a = attempt;
    a->run(&a->arena, a->self);
}

static void try_once(struct sql_arena *results, struct attempt *a)
{
    struct sql_context *c = results->context;
    sql_context_init(&a->context, c->settings, c->catalog);
    a->context.view = c->view;
    a->context.memory_used = a->context.memory_peak = c->memory_used;
    a->arena = (struct sql_arena){.context = &a->context};
    bool was_paused = sql_guard_pause();
    if (sql_guard_run(&a->context, run_guarded, a) && !sql_failed(&a->context) &&
        sql_rights_recheck(c, &a->context)) {
        sql_arena_adopt(results, &a->arena);
    }
    if (a->context.memory_peak > c->memory_peak) {
        c->memory_peak = a->context.memory_peak;
    }
    sql_arena_deinit(&a->arena);
    sql_context_deinit(&a->context);
    sql_guard_resume(was_paused);
}

static bool may_wait(const struct attempt *a)
{
    const struct sql_backend *b = a->context.settings->backend;
    return a->context.error.cause == SQL_CAUSE_MEMORY_IN_USE && b != NULL && b->pause != NULL &&
           (a->call == NULL || !a->call->has_sent);
}

/* Waits longer than all earlier waits together, and until 'size' bytes are free. */
static void await_memory(struct sql_context *c, size_t size, unsigned *waited_ms)
{
    const struct sql_backend *b = c->settings->backend;
    unsigned until_ms = (2 * *waited_ms) + POLL_MS;
    while (*waited_ms < WAIT_MS_MAX && (*waited_ms < until_ms || sql_memory_left(c) < size)) {
        bool was_paused = sql_guard_pause();
        b->pause(b->self, POLL_MS);
        sql_guard_resume(was_paused);
        *waited_ms += POLL_MS;
        promql_check(c);
    }
}

static void repeat(struct sql_arena *results, struct attempt *a)
{
    struct sql_context *c = results->context;
    unsigned waited_ms = 0;
    try_once(results, a);
    while (may_wait(a) && waited_ms < WAIT_MS_MAX) {
        await_memory(c, a->context.memory_peak - c->memory_used, &waited_ms);
        try_once(results, a);
    }
    if (sql_failed(&a->context)) {
        c->error = a->context.error;
    }
    if (sql_failed(c)) {
        promql_leave(c);
    }
}

void promql_run_attempts(struct sql_arena *a, void (*attempt)(struct sql_arena *a, void *self),
                         void *self)
{
    repeat(a, &(struct attempt){.run = attempt, .self = self});
}

/* --- requests --- */

struct request {
    struct sql_language_call *call;
    const struct sql_language_work *work;
    struct sql_execution *execution;
    struct sql_arena *statement_arena;
};

static void use_arena(struct sql_execution *x, struct sql_arena *a)
{
    x->arena = a;
    x->context = a->context;
}

static void restore_execution(void *request)
{
    const struct request *r = request;
    use_arena(r->execution, r->statement_arena);
}

/* The execution has the attempt's context meanwhile, so that a stream checks the attempt's rights
 * and leaves its guard. */
static void attempt_request(struct sql_arena *a, void *request)
{
    struct request *r = request;
    struct sql_undo undo = {.release = restore_execution, .object = r};
    sql_undo_push(&undo);
    use_arena(r->execution, a);
    r->execution->row_count = 0;
    buf_reset(&r->call->body);
    r->work->run(r->execution, r->work->argument);
    sql_undo_pop(&undo);
    restore_execution(r);
    sql_arena_deinit(a);
}

static void run_request(struct sql_execution *x, void *request)
{
    struct request *r = request;
    r->execution = x;
    r->statement_arena = x->arena;
    repeat(x->arena, &(struct attempt){.run = attempt_request, .self = r, .call = r->call});
}

bool promql_run_request(struct sql_language_call *call, const struct sql_language_work *work,
                        struct sql_error *error)
{
    struct request r = {.call = call, .work = work};
    const struct sql_language_work repeated = {work->text, work->needs_view, run_request, &r};
    return sql_language_run(call, &repeated, error);
}
