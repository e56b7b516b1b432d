/* SPDX-License-Identifier: Apache-2.0 */
/* Runs an HTTP query, in SQL or another language, in a temporary session, and builds its
 * response. */
#include "node/sql/sql_http_query.h"

#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/sql/sql_http_request.h"
#include "node/sql/sql_http_response.h"
#include "rpc/net_handoff.h"
#include "sql/session/sql_language.h"
#include "sql/session/sql_single_statement.h"

struct sql_http_query {
    struct sql_task task; /* must be the first field */
    struct sql_http_query_options options;
    enum http_status status; /* 0: there is no response yet */
    struct buf response;
};

static void finish(struct sql_task *task)
{
    struct sql_http_query *q = (struct sql_http_query *)task;
    if (q->status == 0) {
        const struct sql_ending *why = q->task.ending;
        CHECK(why != NULL);
        struct sql_http_response response = {0};
        sql_http_response_fail(&response, why->state, why->message, why->hint);
        q->status = sql_http_response_put(&response, &q->response);
        sql_http_response_deinit(&response);
    }
    q->options.done(q->options.owner, q->status, buf_bytes(&q->response));
    buf_deinit(&q->response);
    mem_free(q);
}

static bool await_and_send(struct sql_task *task, struct net_handoff *stream, struct bytes piece)
{
    enum { PATIENCE_MS = 100 };
    enum net_handoff_state state = NET_HANDOFF_BUSY;
    task->awaits_client = true;
    while (state == NET_HANDOFF_BUSY && sql_task_interruption(task) == NULL) {
        state = net_handoff_wait(stream, PATIENCE_MS);
    }
    task->awaits_client = false;
    if (state == NET_HANDOFF_READY) {
        net_handoff_write(stream, piece);
    }
    return state == NET_HANDOFF_READY;
}

static bool send_piece(void *query, struct bytes line)
{
    struct sql_http_query *q = query;
    return await_and_send(&q->task, q->options.stream, line);
}

static struct sql_session *open_session(struct sql_http_query *q, struct sql_http_request *request,
                                        struct sql_http_response *response)
{
    buf_put_u8(&request->database, 0);
    struct sql_startup_parameter parameters[4] = {
        {"database", (const char *)request->database.data}, {"application_name", "http"}};
    size_t count = 2; /* settings that the request does not ask for keep their defaults */
    if (request->stale) {
        parameters[count++] = (struct sql_startup_parameter){"stale_reads", "on"};
    }
    if (request->read_only) {
        parameters[count++] = (struct sql_startup_parameter){"default_transaction_read_only", "on"};
    }
    response->row_limit = request->row_limit;
    struct sql_client client = sql_http_response_client(response);
    return sql_task_open_session(&q->task, &client, parameters, count);
}

static bool query(struct sql_session *session, const struct sql_http_request *request)
{
    struct bytes text = buf_bytes(&request->sql);
    if (request->argument_count > 0) {
        return sql_session_query_with(
            session, text, &(struct sql_arguments){request->arguments, request->argument_count});
    }
    return request->read_only ? sql_session_query_single(session, text)
                              : sql_session_query(session, text);
}

static void run_statements(struct sql_http_query *q, struct sql_http_request *request,
                           struct sql_http_response *response)
{
    if (q->options.stream != NULL) {
        request->read_only = request->no_effects = true;
        request->row_limit = request->has_row_limit ? request->row_limit : UINT64_MAX;
        response->send_piece = send_piece;
        response->owner = q;
    }
    struct sql_session *session = open_session(q, request, response);
    if (session != NULL && request->no_effects) {
        sql_session_refuse_effects(session);
    }
    bool ok = session != NULL && query(session, request);
    const struct sql_ending *why = q->task.ending;
    if (ok && sql_session_status(session) != 'I') {
        sql_http_response_fail(response, SQLSTATE_INVALID_TRANSACTION_STATE,
                               "the request ended inside a transaction, which was rolled back",
                               "Each request has its own session. Send BEGIN and COMMIT together.");
    } else if (!ok && why != NULL &&
               !sqlstate_is(response->state, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN)) {
        /* Report why the task was terminated, instead of the statement's error. An unknown outcome
         * is not replaced, because the client must learn that a change may have taken effect. */
        sql_http_response_fail(response, why->state, why->message, why->hint);
    }
    sql_task_close_session(&q->task);
}

static void run(struct sql_task *task)
{
    struct sql_http_query *q = (struct sql_http_query *)task;
    struct sql_http_request request;
    struct sql_http_response response = {.pool = task->backend.pool};
    struct err e;
    if (sql_http_request_read(q->options.body, &request, &e) == ERR_OK) {
        run_statements(q, &request, &response);
    } else {
        sql_http_response_fail(&response, SQLSTATE_PROTOCOL_VIOLATION, e.text, NULL);
    }
    q->status = sql_http_response_put(&response, &q->response);
    if (q->status != HTTP_OK) {
        sql_protocol_count_error(task->counters, response.state);
    }
    task->counters->statements += response.command_count;
    sql_http_response_deinit(&response);
    sql_http_request_deinit(&request);
}

struct sql_task *sql_http_query_open(const struct sql_http_query_options *options)
{
    struct sql_http_query *q = mem_zalloc(sizeof *q);
    q->options = *options;
    sql_task_init(&q->task,
                  &(struct sql_task_options){options->actor, options->client, run, finish});
    return &q->task;
}

/* --- other languages --- */

struct language_query {
    struct sql_task task; /* must be the first field */
    struct sql_http_language_options options;
    bool has_responded;
    char state[SQLSTATE_SIZE]; /* SQLSTATE of the last error that the session has reported */
    char message[SQL_ERROR_TEXT_SIZE];
};

static void note_report(void *query, const struct sql_report *report)
{
    struct language_query *q = query;
    if (report->is_error) {
        (void)snprintf(q->state, sizeof q->state, "%s", report->state);
        (void)snprintf(q->message, sizeof q->message, "%s", report->message);
        sql_protocol_count_error(q->task.counters, report->state);
    }
}

static void count_statement(void *query, const char *tag)
{
    (void)tag;
    ((struct language_query *)query)->task.counters->statements++;
}

static bool send_language_piece(void *query, struct bytes piece)
{
    struct language_query *q = query;
    return await_and_send(&q->task, q->options.stream, piece);
}

static void run_language(struct sql_task *task)
{
    struct language_query *q = (struct language_query *)task;
    struct sql_language_call *call = q->options.call;
    struct sql_startup_parameter parameters[] = {{"database", q->options.database},
                                                 {"application_name", q->options.language->name}};
    const struct sql_client client = {
        .self = q, .complete = count_statement, .report = note_report};
    call->backend = &task->backend;
    call->send = q->options.stream != NULL ? send_language_piece : NULL;
    call->sender = q;
    if (!q->options.without_session) {
        call->session = sql_task_open_session(task, &client, parameters, SQL_COUNT(parameters));
    }
    if (call->session == NULL && sqlstate_is(q->state, SQLSTATE_INVALID_CATALOG_NAME) &&
        call->reads_no_table != NULL && call->reads_no_table(call)) {
        call->missing_database = q->options.database;
        q->state[0] = '\0';
        parameters[0].value = SQL_DEFAULT_DATABASE;
        call->session = sql_task_open_session(task, &client, parameters, SQL_COUNT(parameters));
    }
    if (call->session != NULL || q->options.without_session) {
        q->options.language->respond(call);
        /* If the task was terminated, that reason replaces the statement's error. An unknown
         * outcome is not replaced, because the client must learn that a change may have taken
         * effect. */
        q->has_responded = task->ending == NULL || q->state[0] == '\0' ||
                           sqlstate_is(q->state, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN);
    }
    call->backend = NULL;
    call->session = NULL;
    sql_task_close_session(task);
}

static void finish_language(struct sql_task *task)
{
    struct language_query *q = (struct language_query *)task;
    struct sql_language_call *call = q->options.call;
    if (!q->has_responded) {
        const struct sql_ending *why = task->ending;
        const char *state = why != NULL ? why->state : q->state;
        buf_reset(&call->body);
        call->status = call->status_of(state);
        call->content_type = "application/json";
        call->content_encoding = NULL;
        q->options.language->refuse(call, state, why != NULL ? why->message : q->message);
    }
    q->options.done(q->options.owner);
    mem_free(q);
}

struct sql_task *sql_http_query_open_language(const struct sql_http_language_options *options)
{
    struct language_query *q = mem_zalloc(sizeof *q);
    q->options = *options;
    sql_task_init(&q->task, &(struct sql_task_options){options->actor, options->client,
                                                       run_language, finish_language});
    q->task.is_ingest = options->without_session;
    return &q->task;
}
