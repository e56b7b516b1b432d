/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a request wait a bounded time for memory that other statements hold.
 *
 * Requests that waited with their memory could block each other. So each attempt has a context of
 * its own, which gives everything back before the wait. The pauses double, which bounds the number
 * of attempts. All attempts belong to one statement, with one snapshot and one timeout. */
#include "promql/promql_endpoints.h"
#include "sql/access/sql_rights.h"
#include "sql/session/sql_backend.h"

enum { POLL_MS = 10, WAIT_MS_MAX = 10000 };

struct attempt {
    void (*run)(struct sql_arena *a, void *self);
    void *self;
    struct sql_context context;
    struct sql_arena arena;
};

static void run_guarded(void *attempt)
{
    struct attempt *a = attempt;
    a->run(&a->arena, a->self);
}

static void try_once(struct sql_execution *x, struct attempt *a)
{
    struct sql_context *c = x->context;
    sql_context_init(&a->context, c->settings, c->catalog);
    a->context.view = c->view;
    a->arena = (struct sql_arena){.context = &a->context};
    bool was_paused = sql_guard_pause();
    /* A revoked right can still fail the request, because nothing has been sent yet. */
    if (sql_guard_run(&a->context, run_guarded, a) && !sql_failed(&a->context) &&
        sql_execution_check_rights(x)) {
        (void)sql_rights_recheck(c, &a->context);
    }
    size_t peak = c->memory_used + a->context.memory_peak;
    c->memory_peak = peak > c->memory_peak ? peak : c->memory_peak;
    sql_arena_deinit(&a->arena);
    sql_context_deinit(&a->context);
    sql_guard_resume(was_paused);
}

/* Waits longer than all earlier waits together, and until 'size' bytes are free. */
static void await_memory(struct sql_execution *x, size_t size, unsigned *waited_ms)
{
    struct sql_context *c = x->context;
    unsigned until_ms = (2 * *waited_ms) + POLL_MS;
    while (*waited_ms < WAIT_MS_MAX && (*waited_ms < until_ms || sql_memory_left(c) < size)) {
        x->backend->pause(x->backend->self, POLL_MS);
        *waited_ms += POLL_MS;
        promql_check(c);
    }
}

void promql_run_attempts(struct sql_execution *x, void (*attempt)(struct sql_arena *a, void *self),
                         void *self)
{
    struct attempt a = {.run = attempt, .self = self};
    unsigned waited_ms = 0;
    try_once(x, &a);
    while (a.context.error.cause == SQL_CAUSE_MEMORY_IN_USE && waited_ms < WAIT_MS_MAX &&
           x->backend->pause != NULL) {
        await_memory(x, a.context.memory_peak, &waited_ms);
        try_once(x, &a);
    }
    if (sql_failed(&a.context)) {
        x->context->error = a.context.error;
        promql_leave(x->context);
    }
}
