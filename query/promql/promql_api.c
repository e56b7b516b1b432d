/* SPDX-License-Identifier: Apache-2.0 */
/* Routes requests of Prometheus's HTTP API to their endpoints, and writes the JSON envelope of
 * results and errors. */
#include "promql/promql_api.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/version.h"
#include "promql/promql_attempts.h"
#include "promql/promql_endpoints.h"
#include "sql/core/sql_strings.h"
#include "sql/session/sql_session.h"
#include "sql/session/sql_single_statement.h"
#include "tsdb/apply/write_losses.h"

/* The Prometheus release whose language and API are implemented. */
#define PROMETHEUS_VERSION "3.16.0"

enum {
    NO_CONTENT = 204,
    BAD_REQUEST = 400,
    FORBIDDEN = 403,
    NOT_FOUND = 404,
    UNPROCESSABLE = 422,
    INTERNAL = 500,
    UNAVAILABLE = 503,
};

struct endpoint {
    const char *path; /* * matches a label name */
    void (*serve)(struct promql_exchange *x);
    const char *data; /* a fixed JSON result, used if 'serve' is NULL */
};

static const struct endpoint endpoints[] = {
    {"query", promql_serve_query, NULL},
    {"query_range", promql_serve_query_range, NULL},
    {"series", promql_serve_series, NULL},
    {"labels", promql_serve_labels, NULL},
    {"label/*/values", promql_serve_label_values, NULL},
    {"metadata", promql_serve_metadata, NULL},
    {"status/tsdb", promql_serve_tsdb_status, NULL},
    {"status/buildinfo", NULL,
     "{\"application\":\"Tidemark\",\"version\":\"" PROMETHEUS_VERSION
     "\",\"revision\":\"" TIDEMARK_VERSION "\"}"},
    /* No exemplars are stored. */
    {"query_exemplars", NULL, "[]"},
};

struct job {
    const struct endpoint *endpoint;
    struct promql_exchange exchange;
};

static bool fits(const char *pattern, const char *path)
{
    const char *star = strchr(pattern, '*');
    if (star == NULL) {
        return strcmp(pattern, path) == 0;
    }
    return strlen(path) >= strlen(pattern) &&
           strncmp(pattern, path, (size_t)(star - pattern)) == 0 &&
           strcmp(star + 1, path + strlen(path) - strlen(star + 1)) == 0;
}

static const char *error_type(int status, const char *state)
{
    if (sqlstate_is(state, SQLSTATE_QUERY_CANCELED)) {
        return "timeout";
    }
    if (status >= INTERNAL) {
        return status == INTERNAL ? "internal" : "unavailable";
    }
    if (status == NOT_FOUND) {
        return "not_found";
    }
    return status == UNPROCESSABLE || status == FORBIDDEN ? "execution" : "bad_data";
}

static void refuse(struct sql_language_call *call, const char *state, const char *message)
{
    struct json_writer j = {.out = &call->body};
    json_begin_object(&j);
    json_put_str(&j, "status", "error");
    json_put_str(&j, "errorType", error_type(call->status, state));
    json_put_str(&j, "error", message);
    json_end(&j);
    json_finish(&j);
}

static void put_notes(struct json_writer *j, const char *key, struct sql_list notes)
{
    if (notes.count > 0) {
        json_key(j, key);
        json_begin_array(j);
        for (uint32_t i = 0; i < notes.count; i++) {
            json_str(j, notes.items[i]);
        }
        json_end(j);
    }
}

static void run(struct sql_execution *execution, void *argument)
{
    struct job *job = argument;
    struct promql_exchange *x = &job->exchange;
    struct json_writer *j = &x->json;
    *x = (struct promql_exchange){x->call, x->path, .arena = execution->arena};
    *j = (struct json_writer){.out = &x->call->body};
    json_begin_object(j);
    json_put_str(j, "status", "success");
    json_key(j, "data");
    if (job->endpoint->serve != NULL) {
        job->endpoint->serve(x);
    } else {
        buf_put_bytes(json_value(j), bytes_str(job->endpoint->data));
    }
    if (x->call->missing_database != NULL) {
        sql_names_add(x->arena, &x->notes[PROMQL_WARNING],
                      sql_printf(x->arena, "database %s does not exist; the first write creates it",
                                 promql_quote(x->arena, bytes_str(x->call->missing_database))));
    }
    put_notes(j, "warnings", x->notes[PROMQL_WARNING]);
    put_notes(j, "infos", x->notes[PROMQL_INFO]);
    json_end(j);
    json_finish(j);
    execution->row_count = x->row_count;
}

/* Sets the session's statement_timeout from the request parameter 'timeout'. */
static bool set_timeout(struct sql_language_call *call)
{
    const char *text = sql_language_parameter(call, "timeout");
    int64_t ms = 0;
    if (text == NULL || text[0] == '\0') {
        return true;
    }
    if (!promql_read_length(text, &ms)) {
        return false;
    }
    char statement[64];
    (void)snprintf(statement, sizeof statement, "SET statement_timeout = %" PRId64,
                   ms < INT32_MAX ? ms : INT32_MAX);
    return sql_session_query(call->session, bytes_str(statement));
}

static void report(struct sql_language_call *call, const struct sql_error *error,
                   const char *parameter)
{
    char message[3 * SQL_ERROR_TEXT_SIZE];
    bool is_cancelled = sqlstate_is(error->state, SQLSTATE_QUERY_CANCELED);
    call->status = is_cancelled ? UNAVAILABLE : call->status_of(error->state);
    int size = 0;
    if (call->status == BAD_REQUEST && parameter == NULL) {
        call->status = UNPROCESSABLE;
    } else if (call->status == BAD_REQUEST) {
        size = snprintf(message, sizeof message, "invalid parameter \"%s\": ", parameter);
    }
    (void)snprintf(message + size, sizeof message - (size_t)size, "%s%s%s", error->message,
                   error->hint[0] != '\0' ? ". " : "", error->hint);
    refuse(call, error->state, message);
}

bool promql_is_health_check(const struct sql_language_call *call)
{
    const char *query = sql_language_parameter(call, "query");
    bool is_arithmetic = query != NULL && query[strspn(query, "0123456789.+-*/() ")] == '\0';
    return strcmp(call->argument, "status/buildinfo") == 0 ||
           (strcmp(call->argument, "query") == 0 && is_arithmetic);
}

static const char *advice_for(const char *unknown_path)
{
    if (strcmp(unknown_path, "admin/tsdb/delete_series") == 0) {
        return "delete_series takes POST or PUT";
    }
    if (strcmp(unknown_path, "admin/tsdb/clean_tombstones") == 0) {
        return "deleted samples are removed in the background, or at once by VACUUM in SQL";
    }
    return "there is no such endpoint; use query, query_range, series, labels, "
           "label/NAME/values or metadata";
}

static void respond(struct sql_language_call *call)
{
    struct job job = {endpoints, {.call = call, .path = call->argument}};
    while (!fits(job.endpoint->path, job.exchange.path)) {
        if (++job.endpoint == endpoints + SQL_COUNT(endpoints)) {
            call->status = NOT_FOUND;
            refuse(call, "", advice_for(job.exchange.path));
            return;
        }
    }
    if (!set_timeout(call)) {
        call->status = BAD_REQUEST;
        refuse(call, "", "invalid parameter \"timeout\": expected a positive duration such as 30s");
        return;
    }
    const char *query = sql_language_parameter(call, "query");
    const struct sql_language_work work = {bytes_str(query != NULL ? query : job.endpoint->path),
                                           job.endpoint->serve != NULL, run, &job};
    struct sql_error error;
    if (!promql_run_request(call, &work, &error)) {
        report(call, &error, job.exchange.parameter);
    }
}

const struct sql_language promql_language = {"promql", respond, refuse};

/* --- delete_series --- */

struct deletion {
    struct promql_exchange exchange;
    struct promql_deletes plan;
    struct write_losses losses;
};

static void plan_deletion(struct sql_execution *execution, void *deletion)
{
    struct deletion *d = deletion;
    d->exchange.arena = execution->arena;
    promql_plan_deletes(&d->exchange, &d->plan);
}

/* Each statement is a transaction of its own. */
static bool run_deletes(struct deletion *d, struct sql_error *error)
{
    struct sql_arena arena = {.context = d->plan.arena->context};
    bool ok = true;
    for (uint32_t i = 0; ok && i < d->plan.statements.count; i++) {
        struct sql_list parsed = {0};
        ok = sql_parse_statements(&arena, bytes_str(d->plan.statements.items[i]), &parsed);
        *error = arena.context->error;
        ok = ok &&
             sql_session_run_parsed(d->exchange.call->session, parsed.items[0], &d->losses, error);
        if (!ok && i > 0) {
            (void)snprintf(error->hint, sizeof error->hint,
                           "Only some of the series were deleted: repeat the request.");
        }
        sql_arena_reset(&arena);
    }
    sql_arena_deinit(&arena);
    return ok;
}

static void confirm_deletion(const struct deletion *d)
{
    bool leaves_buckets = d->plan.leaves_buckets && d->plan.statements.count > 0;
    bool leaves_history = d->plan.leaves_history && d->plan.statements.count > 0;
    if (!leaves_buckets && !leaves_history && !write_losses_any(&d->losses)) {
        d->exchange.call->status = NO_CONTENT;
        return;
    }
    struct json_writer j = {.out = &d->exchange.call->body};
    json_begin_object(&j);
    json_put_str(&j, "status", "success");
    json_key(&j, "warnings");
    json_begin_array(&j);
    if (leaves_history) {
        json_str(&j,
                 "the samples are deleted, but their history may stay: leave out start and end to "
                 "delete the series with its history");
    }
    if (leaves_buckets || !leaves_history) {
        json_str(&j, leaves_buckets ? "the samples are deleted, but materialized views keep their "
                                      "frozen buckets: run DELETE on each view in SQL"
                                    : "old buckets of a materialized view are affected");
    }
    json_end(&j);
    json_end(&j);
    json_finish(&j);
}

static void delete_series(struct sql_language_call *call)
{
    struct sql_context context;
    sql_context_init(&context, sql_session_settings(call->session), NULL);
    struct sql_arena arena = {.context = &context};
    struct deletion d = {.exchange.call = call, .plan.arena = &arena};
    const struct sql_language_work work = {bytes_str("delete_series"), true, plan_deletion, &d};
    struct sql_error error;
    if (sql_language_run(call, &work, &error) && run_deletes(&d, &error)) {
        confirm_deletion(&d);
    } else {
        report(call, &error, d.exchange.parameter);
    }
    sql_arena_deinit(&arena);
    sql_context_deinit(&context);
}

const struct sql_language promql_delete_language = {
    .name = "promql", .respond = delete_series, .refuse = refuse};
