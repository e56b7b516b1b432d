/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the JSON response of POST /api/v1/sql from a session's results, notices and errors. */
#include "node/sql/sql_http_response.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/text/json_writer.h"
#include "node/sql/sql_limits.h"
#include "sql/core/sql_guard.h"
#include "sql/types/sql_text.h"

enum { PIECE_SIZE = 256 * LIMIT_KIB };

/* Maps SQLSTATE prefixes to HTTP statuses. The first match wins. */
static const struct {
    const char *prefix;
    enum http_status status;
} statuses[] = {
    {SQLSTATE_CLASS_INVALID_AUTHORIZATION, HTTP_UNAUTHORIZED},
    {SQLSTATE_INSUFFICIENT_PRIVILEGE, HTTP_FORBIDDEN},
    {SQLSTATE_STATEMENT_COMPLETION_UNKNOWN, HTTP_DEADLINE},
    {SQLSTATE_CLASS_TRANSACTION_ROLLBACK, HTTP_CONFLICT},
    {SQLSTATE_CLASS_INSUFFICIENT_RESOURCES, HTTP_UNAVAILABLE},
    {SQLSTATE_CLASS_SERVER_INTERVENTION, HTTP_UNAVAILABLE},
    {SQLSTATE_CLASS_SNAPSHOT_FAILURE, HTTP_UNAVAILABLE},
    {SQLSTATE_IO_ERROR, HTTP_INTERNAL_ERROR},
    {SQLSTATE_CLASS_INTERNAL_ERROR, HTTP_INTERNAL_ERROR},
    {"", HTTP_BAD_REQUEST},
};

enum http_status sql_http_response_status(const char *state)
{
    size_t i = 0;
    while (!sqlstate_is(state, statuses[i].prefix)) {
        i++;
    }
    return statuses[i].status;
}

static void put_item(struct buf *list, const char *text)
{
    struct json_writer j = json_resume(list, true);
    json_str(&j, text);
}

static void put_list(struct buf *out, const char *key, const struct buf *items)
{
    buf_printf(out, "\"%s\":[", key);
    buf_put_bytes(out, buf_bytes(items));
    buf_put_bytes(out, bytes_str("],"));
}

static void put_member(struct json_writer *j, const char *key, const char *text)
{
    if (text != NULL && text[0] != '\0') {
        json_put_str(j, key, text);
    }
}

static void put_notice(struct buf *list, const struct sql_report *notice)
{
    struct json_writer j = json_resume(list, true);
    json_begin_object(&j);
    json_put_str(&j, "severity", notice->severity);
    put_member(&j, "sqlstate", notice->state);
    put_member(&j, "message", notice->message);
    put_member(&j, "hint", notice->hint);
    json_end(&j);
}

/* Encodes the error. The keys "error", "code" and "message" are common to all errors of the HTTP
 * server. */
static void set_error(struct sql_http_response *r, const struct sql_report *error)
{
    (void)snprintf(r->state, sizeof r->state, "%s", error->state);
    buf_reset(&r->error);
    struct json_writer j = json_resume(&r->error, false);
    json_put_str(&j, "error", error->message);
    put_member(&j, "code", http_status_error_code(sql_http_response_status(r->state)));
    put_member(&j, "message", error->message);
    put_member(&j, "sqlstate", r->state);
    put_member(&j, "detail", error->detail);
    put_member(&j, "hint", error->hint);
    put_member(&j, "context", error->where);
    if (error->position != 0) {
        json_put_uint(&j, "position", error->position);
    }
}

void sql_http_response_fail(struct sql_http_response *r, const char *state, const char *message,
                            const char *hint)
{
    set_error(r, &(struct sql_report){.state = state, .message = message, .hint = hint});
    r->failed_here = true;
}

/* --- the callbacks --- */

static bool describe(void *self, const struct sql_shape *shape)
{
    struct sql_http_response *r = self;
    buf_reset(&r->columns);
    buf_reset(&r->types);
    buf_reset(&r->rows);
    r->row_count = 0;
    r->truncated = false;
    r->in_result = true;
    r->result_count++;
    for (size_t i = 0; i < shape->column_count; i++) {
        put_item(&r->columns, shape->columns[i].name);
        put_item(&r->types, sql_type_name(shape->columns[i].type));
    }
    return true;
}

/* Appends a row as a JSON array. Returns false if it would exceed SQL_LIMIT_HTTP_ROWS_SIZE. */
static bool put_row(struct sql_http_response *r, const struct sql_context *c,
                    const struct sql_shape *shape, const struct sql_vector *columns, size_t row)
{
    struct json_writer j = json_resume(&r->rows, true);
    json_begin_array(&j);
    for (size_t i = 0; i < shape->column_count; i++) {
        if (sql_is_null(columns[i], row)) {
            json_null(&j);
            continue;
        }
        buf_reset(&r->value);
        sql_format(c, shape->columns[i].type, columns[i].values[row], &r->value);
        if (r->rows.size + r->value.size > SQL_LIMIT_HTTP_ROWS_SIZE) {
            return false;
        }
        json_text(&j, buf_bytes(&r->value));
    }
    json_end(&j);
    return r->rows.size <= SQL_LIMIT_HTTP_ROWS_SIZE;
}

static bool charge(struct sql_http_response *r)
{
    size_t size = r->rows.capacity + r->value.capacity;
    const struct sql_memory_pool *full =
        size != r->charged_size ? sql_pool_resize(r->pool, r->charged_size, size) : NULL;
    if (full == NULL) {
        r->charged_size = size;
        return true;
    }
    sql_http_response_fail(r, SQLSTATE_OUT_OF_MEMORY,
                           full->parent != NULL
                               ? "out of memory: max_user_memory leaves no room for this result"
                               : "out of memory: the node has no room for this result",
                           "Request fewer rows, or retry later.");
    return false;
}

struct adding {
    struct sql_http_response *response;
    const struct sql_context *context;
    const struct sql_shape *shape;
    const struct sql_vector *columns;
    size_t next, count;
};

static bool has_piece(const struct sql_http_response *r)
{
    return r->send_piece != NULL && r->rows.size >= PIECE_SIZE;
}

static bool send_piece(struct sql_http_response *r)
{
    struct buf line = {0};
    buf_put_u8(&line, '{');
    put_list(&line, "columns", &r->columns);
    put_list(&line, "types", &r->types);
    put_list(&line, "rows", &r->rows);
    buf_put_bytes(&line, bytes_str("\"more\":true}\n"));
    buf_reset(&r->rows);
    bool ok = r->send_piece(r->owner, buf_bytes(&line));
    buf_deinit(&line);
    return ok;
}

static void add_rows(void *argument)
{
    struct adding *job = argument;
    struct sql_http_response *r = job->response;
    for (; job->next < job->count && !r->truncated && !has_piece(r); job->next++) {
        size_t size = r->rows.size;
        if (r->row_count < r->row_limit &&
            put_row(r, job->context, job->shape, job->columns, job->next)) {
            r->row_count++;
        } else {
            r->rows.size = size;
            r->truncated = true;
        }
    }
}

static bool rows(void *self, const struct sql_context *c, const struct sql_shape *shape,
                 const struct sql_vector *columns, size_t count)
{
    struct sql_http_response *r = self;
    struct adding job = {r, c, shape, columns, 0, count};
    while (job.next < count && !r->truncated) {
        if (!sql_guard_run((struct sql_context *)(uintptr_t)c, add_rows, &job)) {
            buf_reset(&r->rows); /* the buffer ends in the middle of a row */
            r->row_count = 0;
            return false;
        }
        if (!charge(r) || (has_piece(r) && !send_piece(r))) {
            return false;
        }
    }
    if (r->truncated && r->row_limit == UINT64_MAX) {
        sql_http_response_fail(r, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                               "a row is too large for a response over HTTP",
                               "Use psql or 'tidemark sql'.");
        return false;
    }
    return true;
}

static bool is_last_result_cut(void *self, uint64_t *rows_kept)
{
    const struct sql_http_response *r = self;
    *rows_kept = r->row_count;
    return r->truncated;
}

static void complete(void *self, const char *tag)
{
    struct sql_http_response *r = self;
    static const char query_tag[] = "SELECT ";
    char recounted[sizeof query_tag + sizeof "18446744073709551615"];
    bool was_cut = r->in_result && r->truncated;
    r->in_result = false;
    if (tag != NULL) {
        /* Correct the row count in the command tag, because the session has also counted rows that
         * the response omits. */
        if (was_cut && strncmp(tag, query_tag, sizeof query_tag - 1) == 0) {
            (void)snprintf(recounted, sizeof recounted, "%s%" PRIu64, query_tag, r->row_count);
            tag = recounted;
        }
        r->command_count++;
        put_item(&r->commands, tag);
    }
}

static void report(void *self, const struct sql_report *message)
{
    struct sql_http_response *r = self;
    if (message->is_error && !r->failed_here) {
        set_error(r, message);
    } else if (!message->is_error && ++r->notice_count <= SQL_LIMIT_HTTP_NOTICES) {
        put_notice(&r->notices, message);
    }
}

/* The session calls none of the other callbacks of COPY after this refusal. */
static bool copy_begin(void *self, bool in, bool binary, size_t column_count)
{
    (void)binary;
    (void)column_count;
    sql_http_response_fail(self, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "copying data from or to the client is not supported over HTTP",
                           in ? "Use INSERT, psql or 'tidemark import'."
                              : "Use SELECT, psql or 'tidemark sql'.");
    return false;
}

struct sql_client sql_http_response_client(struct sql_http_response *r)
{
    return (struct sql_client){
        .self = r,
        /* Ask for one extra row, to detect that the result is truncated. */
        .row_limit = r->row_limit == UINT64_MAX ? 0 : r->row_limit + 1,
        .describe = describe,
        .rows = rows,
        .is_last_result_cut = is_last_result_cut,
        .complete = complete,
        .report = report,
        .copy_begin = copy_begin,
    };
}

/* --- the body --- */

static void put_omission(struct buf *notices, uint64_t count, const char *what)
{
    char text[128];
    (void)snprintf(text, sizeof text, "the response leaves out %" PRIu64 " %s", count, what);
    put_notice(notices, &(struct sql_report){
                            .severity = "WARNING", .state = SQLSTATE_WARNING, .message = text});
}

enum http_status sql_http_response_put(const struct sql_http_response *r, struct buf *out)
{
    bool failed = r->state[0] != '\0';
    struct buf notices = {0};
    buf_put_bytes(&notices, buf_bytes(&r->notices));
    if (r->notice_count > SQL_LIMIT_HTTP_NOTICES) {
        put_omission(&notices, r->notice_count - SQL_LIMIT_HTTP_NOTICES, "of the notices");
    }
    buf_put_u8(out, '{');
    if (failed) {
        buf_put_bytes(out, buf_bytes(&r->error));
        buf_put_u8(out, ',');
    } else {
        put_list(out, "columns", &r->columns);
        put_list(out, "types", &r->types);
        put_list(out, "rows", &r->rows);
        buf_printf(out, "\"truncated\":%s,", r->truncated ? "true" : "false");
    }
    if (!failed && r->result_count > 1) {
        put_omission(&notices, r->result_count - 1, "of the results, and has only the last one");
    }
    put_list(out, "commands", &r->commands);
    put_list(out, "notices", &notices);
    out->size--; /* remove the trailing comma */
    buf_put_bytes(out, bytes_str("}\n"));
    buf_deinit(&notices);
    return failed ? sql_http_response_status(r->state) : HTTP_OK;
}

void sql_http_response_deinit(struct sql_http_response *r)
{
    (void)sql_pool_resize(r->pool, r->charged_size, 0);
    struct buf *all[] = {&r->columns, &r->types, &r->rows, &r->commands,
                         &r->notices, &r->value, &r->error};
    for (size_t i = 0; i < SQL_COUNT(all); i++) {
        buf_deinit(all[i]);
    }
}
