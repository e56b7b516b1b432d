/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a request of a query language other than SQL on a thread, and responds. */
#include "node/http/http_handlers.h"
#include "node/sql/sql_http_query.h"
#include "node/sql/sql_http_response.h"
#include "node/sql/sql_server.h"
#include "rpc/http_pairs.h"
#include "rpc/http_stream.h"
#include "sql/session/sql_language.h"

struct query {
    struct http_request *http;
    struct http_language_options options;
    struct sql_language_call call;
    struct sql_language_parameter *parameters;
    char *form_text;
    char *database;
};

struct http_refusal http_language_admit(struct service *s, struct http_request *r)
{
    if (s->http_query_refusal != NULL) {
        return (struct http_refusal){HTTP_FORBIDDEN, s->http_query_refusal};
    }
    /* The client may have disconnected while its login was checked. */
    if (!http_request_end_with_input(r)) {
        return (struct http_refusal){
            HTTP_BAD_REQUEST, "the client has closed its sending side, which cancels the request"};
    }
    if (!http_unsent_admit(s, r)) {
        return (struct http_refusal){HTTP_UNAVAILABLE,
                                     "responses that their clients have not read hold too much "
                                     "memory; read or close them, or retry later"};
    }
    if (sql_task_queue_is_full(&s->sql_calls, s->sql, http_request_pass(r)->actor)) {
        return (struct http_refusal){
            HTTP_UNAVAILABLE,
            "too many SQL requests are in progress; retry later, or use the SQL port"};
    }
    return (struct http_refusal){0};
}

static void put_headers(struct http_request *r, const struct sql_language_call *call)
{
    if (call->warning != NULL) {
        http_request_put_header(r, "X-Tidemark-Warning", call->warning);
    }
    http_request_put_header(r, "X-Content-Type-Options", "nosniff");
}

/* The call still runs, but it does not change its warning after the first piece. */
static void begin_stream(void *query)
{
    const struct query *q = query;
    put_headers(q->http, &q->call);
}

void http_language_answer(struct http_request *r, struct sql_language_call *call)
{
    if (call->failure.code != ERR_OK) {
        http_request_refuse(r, http_status_of_err(call->failure.code), call->failure.text);
        return;
    }
    enum http_status status = (enum http_status)call->status;
    if (call->content_encoding != NULL) {
        http_request_put_header(r, "Content-Encoding", call->content_encoding);
    }
    put_headers(r, call);
    http_request_put_advice(r, status);
    bool has_type = call->body.size > 0 || call->send != NULL; /* a stream may be empty */
    http_request_answer_buffer(r, status, has_type ? call->content_type : NULL, &call->body);
}

static void finish(void *query)
{
    struct query *q = query;
    http_request_watch(q->http, NULL, NULL);
    if (q->options.done != NULL) {
        q->options.done(q->options.owner, &q->call);
    } else {
        http_language_answer(q->http, &q->call);
    }
    buf_deinit(&q->call.body);
    mem_free(q->parameters);
    mem_free(q->form_text);
    mem_free(q->database);
    mem_free(q);
}

static void on_cancelled(struct http_request *r, void *task)
{
    (void)r;
    sql_task_abandon(task);
}

static void add_parameters(struct query *q, const struct http_pairs *pairs)
{
    const char *name = pairs->first;
    for (size_t i = 0; i < pairs->count; i++) {
        const char *value = name + strlen(name) + 1;
        q->parameters[q->call.parameter_count++] = (struct sql_language_parameter){name, value};
        name = value + strlen(value) + 1;
    }
}

static bool read_parameters(struct query *q)
{
    const struct http_pairs *url = http_request_parameters(q->http);
    struct http_pairs form = {0};
    struct bytes body = q->options.body;
    if (q->options.body_is_form && body.size > 0) {
        size_t written = 0;
        q->form_text = mem_alloc(http_pairs_room(body.size));
        if (!http_pairs_decode(body, q->form_text, &form, &written)) {
            return false;
        }
    }
    q->parameters = mem_array(url->count + form.count + 1, sizeof *q->parameters);
    q->call.parameters = q->parameters;
    add_parameters(q, url);
    add_parameters(q, &form);
    return true;
}

static int status_of(const char *state)
{
    return (int)sql_http_response_status(state);
}

void http_language_run(struct service *s, struct http_request *r,
                       const struct http_language_options *options)
{
    const char *accept = http_request_header(r, "accept");
    struct query *q = mem_zalloc(sizeof *q);
    q->http = r;
    q->options = *options;
    q->database = mem_strdup(options->database != NULL ? options->database : "");
    q->call = (struct sql_language_call){.path = http_request_path(r),
                                         .accept = accept != NULL ? accept : "",
                                         .request_body = options->body,
                                         .argument = options->argument,
                                         .status_of = status_of,
                                         .reads_no_table = options->reads_no_table,
                                         .status = HTTP_OK,
                                         .content_type = "application/json"};
    struct http_refusal refusal = {HTTP_BAD_REQUEST, "the form has an invalid % escape"};
    if (read_parameters(q)) {
        refusal = options->without_session ? (struct http_refusal){0} : http_language_admit(s, r);
    }
    if (refusal.status != HTTP_NOT_REFUSED) {
        q->call.status = (int)refusal.status;
        options->language->refuse(&q->call,
                                  refusal.status == HTTP_UNAVAILABLE ? SQLSTATE_TOO_MANY_CONNECTIONS
                                                                     : SQLSTATE_PROTOCOL_VIOLATION,
                                  refusal.reason);
        finish(q);
        return;
    }
    struct sql_task *task = sql_http_query_open_language(&(struct sql_http_language_options){
        .language = options->language,
        .call = &q->call,
        .stream = options->stream_type != NULL
                      ? http_stream_open_chunked(r, options->stream_type, begin_stream, q)
                      : NULL,
        .without_session = options->without_session,
        .database = q->database,
        .actor = http_request_pass(r)->actor,
        .client = service_http_client(r),
        .done = finish,
        .owner = q,
    });
    http_request_watch(r, on_cancelled, task);
    sql_task_enqueue(task, options->without_session ? &s->ingest_tasks : &s->sql_calls, s->sql);
}
