/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the work of another query language as a statement of a SQL session, so that the session's
 * limits, cancellation and statistics apply. */
#include "sql/session/sql_language.h"

#include "sql/core/sql_guard.h"
#include "sql/session/sql_single_statement.h"
#include "tsdb/apply/write_losses.h"

enum { PIECE_SIZE = 128 * 1024 };

/* Takes the place of the syntax tree in the statement that sql_language_run() builds. */
struct job {
    const struct sql_language_work *work;
    const struct buf *body;
};

const char *sql_language_parameter(const struct sql_language_call *call, const char *name)
{
    for (size_t i = 0; i < call->parameter_count; i++) {
        if (strcmp(call->parameters[i].name, name) == 0) {
            return call->parameters[i].value;
        }
    }
    return NULL;
}

static void bind_work(struct sql_binding *b)
{
    const struct job *job = b->tree;
    b->needs_view = job->work->needs_view;
}

static void run_guarded(void *execution)
{
    struct sql_execution *x = execution;
    const struct job *job = x->tree;
    job->work->run(x, job->work->argument);
}

static void run_work(struct sql_execution *x)
{
    const struct job *job = x->tree;
    size_t held_size = job->body->size;
    x->context->view = x->view;
    if (!sql_take_memory(x->context, held_size)) {
        return;
    }
    if (sql_guard_run(x->context, run_guarded, x) && !sql_failed(x->context)) {
        /* A revoked right can still fail the request, because its status has not been sent yet. */
        (void)sql_execution_check_rights(x);
    }
    sql_account(x->context, held_size, 0);
}

bool sql_language_run(struct sql_language_call *call, const struct sql_language_work *work,
                      struct sql_error *error)
{
    static const struct sql_statement_kind kind = {"", "SELECT", 0, NULL, bind_work, run_work};
    const struct job job = {work, &call->body};
    const struct sql_parsed parsed = {.kind = &kind, .tree = &job, .text = work->text};
    struct write_losses losses = {0};
    size_t size = call->body.size;
    if (sql_session_run_parsed(call->session, &parsed, &losses, error)) {
        return true;
    }
    call->body.size = size;
    return false;
}

void sql_language_stream(struct sql_language_call *call, struct sql_execution *x)
{
    if (call->send == NULL || call->body.size < PIECE_SIZE) {
        return;
    }
    bool was_paused = sql_guard_pause();
    bool is_sent =
        sql_execution_check_rights(x) && call->send(call->sender, buf_bytes(&call->body));
    sql_guard_resume(was_paused);
    call->has_sent |= is_sent;
    buf_reset(&call->body);
    if (!is_sent && sql_continue(x->context)) {
        sql_fail(x->context, SQLSTATE_QUERY_CANCELED, "the client has left");
    }
    if (!is_sent) {
        sql_guard_leave(x->context);
    }
}
