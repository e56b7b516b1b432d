/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes a session's results, reports and COPY data (struct sql_client) as messages of the
 * PostgreSQL protocol. */
#include <poll.h>
#include <stdio.h>

#include "base/check.h"
#include "node/sql/sql_data_rows.h"
#include "node/sql/sql_protocol_state.h"
#include "sql/core/sql_guard.h"
#include "sql/sql.h"
#include "sql/types/sql_encoding.h"

enum {
    HEADER_SIZE = 5, /* bytes of a message header: type and length */
    /* Rows are flushed in larger chunks than other output, which wakes the client less often. */
    ROWS_FLUSH_SIZE = 4 * PG_STREAM_BUFFER_SIZE,
};

static bool is_binary(const struct sql_shape *shape, size_t column)
{
    return shape->binary != NULL && shape->binary[column];
}

static bool flush_if_full(struct sql_protocol *p)
{
    return p->stream.out.size < PG_STREAM_BUFFER_SIZE || sql_protocol_flush(p);
}

/* --- the client's encoding --- */

/* Returns the client's encoding, or NULL if text needs no conversion, as before the session has
 * started. */
static const struct sql_encoding *encoding_of(const struct sql_protocol *p)
{
    return p->session != NULL ? sql_session_encoding(p->session) : NULL;
}

/* Moves the output from 'start' on into 'copy'. */
static void take_back(struct sql_protocol *p, size_t start, struct buf *copy)
{
    struct buf *out = &p->stream.out;
    buf_put(copy, out->data + start, out->size - start);
    out->size = start;
}

static bool refuse_character(struct sql_protocol *p, size_t message_start, const struct err *e)
{
    p->stream.out.size = message_start;
    p->failure = (struct sql_error){.state = SQLSTATE_UNTRANSLATABLE_CHARACTER};
    (void)snprintf(p->failure.message, sizeof p->failure.message, "%.*s",
                   (int)sizeof p->failure.message - 1, e->text);
    return false;
}

/* Converts the last message to the client's encoding. It begins at 'start' and must hold only
 * text. */
static void convert_message(struct sql_protocol *p, size_t start)
{
    if (encoding_of(p) == NULL) {
        return;
    }
    struct buf *out = &p->stream.out;
    struct buf body = {0};
    take_back(p, start + HEADER_SIZE, &body);
    enum err_code code =
        sql_encoding_convert(encoding_of(p), SQL_FROM_UTF8_LOSSY, buf_bytes(&body), out, NULL);
    CHECK(code == ERR_OK);
    pg_store_u32(out->data + start + 1, (uint32_t)(out->size - start - 1));
    buf_deinit(&body);
}

/* Converts the last message, a DataRow that begins at 'start', to the client's encoding. */
static bool convert_row(struct sql_protocol *p, const struct sql_shape *shape, size_t start)
{
    struct buf *out = &p->stream.out;
    struct buf values = {0};
    take_back(p, start + HEADER_SIZE + 2, &values);
    struct cursor in = cursor_of(buf_bytes(&values));
    struct err e;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < shape->column_count && code == ERR_OK; i++) {
        struct bytes value = pg_take_value(&in);
        pg_put_u32(out, UINT32_MAX);
        size_t value_start = out->size;
        if (value.data != NULL) {
            enum sql_type type = is_binary(shape, i) ? shape->columns[i].type : SQL_TEXT;
            code = sql_encoding_convert_binary(encoding_of(p), SQL_FROM_UTF8, type, value, out, &e);
            pg_store_u32(out->data + value_start - 4, (uint32_t)(out->size - value_start));
        }
    }
    pg_store_u32(out->data + start + 1, (uint32_t)(out->size - start - 1));
    buf_deinit(&values);
    return code == ERR_OK || refuse_character(p, start, &e);
}

/* --- messages that may be the first of a session --- */

static void confirm_login(struct sql_protocol *p)
{
    if (!p->login_confirmed) {
        p->login_confirmed = true;
        size_t mark = pg_begin(&p->stream.out, PG_AUTHENTICATION);
        pg_put_u32(&p->stream.out, PG_AUTHENTICATION_OK);
        pg_end(&p->stream.out, mark);
    }
}

static void put_report(struct sql_protocol *p, uint8_t type, const struct pg_report *report)
{
    /* After 57P03, libpq tries its next host only if the login was not confirmed. */
    if (!sqlstate_is(report->state, SQLSTATE_CANNOT_CONNECT_NOW)) {
        confirm_login(p);
    }
    size_t start = p->stream.out.size;
    pg_put_report(&p->stream.out, type, report);
    convert_message(p, start);
}

/* --- results --- */

bool sql_responses_describe(struct sql_protocol *p, const struct sql_shape *shape)
{
    struct buf *out = &p->stream.out;
    size_t start = out->size;
    if (!shape->returns_rows) {
        pg_end(out, pg_begin(out, PG_NO_DATA));
        return true;
    }
    size_t mark = pg_begin(out, PG_ROW_DESCRIPTION);
    pg_put_u16(out, (uint16_t)shape->column_count);
    for (size_t i = 0; i < shape->column_count; i++) {
        const struct sql_column *column = &shape->columns[i];
        struct err e;
        if (encoding_of(p) == NULL) {
            buf_put_bytes(out, bytes_str(column->name));
        } else if (sql_encoding_convert(encoding_of(p), SQL_FROM_UTF8, bytes_str(column->name), out,
                                        &e) != ERR_OK) {
            return refuse_character(p, start, &e);
        }
        buf_put_u8(out, 0);
        pg_put_u32(out, shape->origins != NULL ? shape->origins[i].table_oid : 0);
        pg_put_u16(out, shape->origins != NULL ? shape->origins[i].attribute : 0);
        pg_put_u32(out, sql_type_oid(column->type));
        pg_put_u16(out, (uint16_t)sql_type_size(column->type));
        pg_put_u32(out, (uint32_t)(column->modifier > 0 ? column->modifier : -1));
        pg_put_u16(out, is_binary(shape, i) ? 1 : 0);
    }
    pg_end(out, mark);
    return true;
}

static bool describe(void *self, const struct sql_shape *shape)
{
    struct sql_protocol *p = self;
    return (!shape->returns_rows || sql_responses_describe(p, shape)) && !p->output_closed;
}

static bool refuse_large_row(struct sql_protocol *p)
{
    p->failure = (struct sql_error){.state = SQLSTATE_PROGRAM_LIMIT_EXCEEDED};
    (void)snprintf(p->failure.message, sizeof p->failure.message,
                   "a row of the result is larger than the limit of %d MiB",
                   SQL_LIMIT_ROW_SIZE / LIMIT_MIB);
    return false;
}

struct sending {
    struct sql_protocol *protocol;
    const struct sql_context *context;
    const struct sql_shape *shape;
    const struct sql_vector *columns;
    size_t count;
    size_t whole_size; /* size of the output up to the last complete row */
    bool sent;
};

static void send_rows(void *argument)
{
    struct sending *job = argument;
    struct sql_protocol *p = job->protocol;
    struct buf *out = &p->stream.out;
    bool converts = encoding_of(p) != NULL;
    struct sql_data_rows rows;
    sql_data_rows_init(&rows, job->context, job->shape, job->columns, job->count);
    for (size_t row = 0; row < job->count && job->sent; row++) {
        job->whole_size = out->size;
        if (!sql_data_rows_put_next(&rows, out)) {
            job->sent = refuse_large_row(p);
        } else if (converts && !convert_row(p, job->shape, job->whole_size)) {
            job->sent = false;
        } else if (out->size >= ROWS_FLUSH_SIZE) {
            size_t size = out->size;
            bool was_paused = sql_guard_pause();
            job->sent = sql_protocol_flush(p);
            sql_guard_resume(was_paused);
            job->whole_size = 0;
            sql_charge(size);
        }
    }
}

/* The text of a row may be far larger than its values, so it counts as the statement's memory. */
static bool rows(void *self, const struct sql_context *c, const struct sql_shape *shape,
                 const struct sql_vector *columns, size_t count)
{
    struct sql_protocol *p = self;
    struct sending job = {p, c, shape, columns, count, .sent = true};
    if (!sql_guard_run((struct sql_context *)(uintptr_t)c, send_rows, &job)) {
        p->stream.out.size = job.whole_size;
        return false;
    }
    return job.sent;
}

static void complete(void *self, const char *tag)
{
    struct sql_protocol *p = self;
    if (tag == NULL) {
        pg_put_message(&p->stream.out, PG_EMPTY_QUERY, bytes_str(""));
        return;
    }
    atomic_fetch_add_explicit(&p->options.counters->statements, 1, memory_order_relaxed);
    pg_put_message(&p->stream.out, PG_COMMAND_COMPLETE, bytes_of(tag, strlen(tag) + 1));
    (void)flush_if_full(p);
}

void sql_protocol_count_error(struct sql_protocol_counters *counters, const char *state)
{
    counters->errors++;
    if (sqlstate_is(state, SQLSTATE_DATA_CORRUPTED) || sqlstate_is(state, SQLSTATE_IO_ERROR)) {
        counters->damage_seen = true;
    }
}

/* Sends an error or notice, and flushes at once. The client may be waiting after a Flush message
 * that the error makes us skip. */
static void report(void *self, const struct sql_report *r)
{
    struct sql_protocol *p = self;
    struct pg_report out = {.severity = r->severity,
                            .state = r->state,
                            .message = r->message,
                            .hint = r->hint,
                            .where = r->where,
                            .routine = r->routine,
                            .position = r->position,
                            .detail = r->detail,
                            .constraint = r->violation->constraint,
                            .schema = r->violation->schema,
                            .table = r->violation->table,
                            .column = r->violation->column};
    if (!r->is_error) {
        put_report(p, PG_NOTICE, &out);
        (void)sql_protocol_flush(p);
        return;
    }
    /* If the connection was terminated, report that reason instead of the statement's error. An
     * unknown outcome is not replaced, because the client must learn that a change may have taken
     * effect. */
    const struct sql_ending *ending = p->ending;
    if (ending != NULL && !sqlstate_is(r->state, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN)) {
        sql_protocol_refuse(p, ending);
        return;
    }
    if (p->failure.state[0] != 0) {
        out = (struct pg_report){
            .severity = "ERROR", .state = p->failure.state, .message = p->failure.message};
    }
    sql_protocol_count_error(p->options.counters, r->state);
    put_report(p, PG_ERROR, &out);
    p->failure.state[0] = 0;
    (void)sql_protocol_flush(p);
    p->output_closed |= strcmp(r->severity, "FATAL") == 0;
}

static void parameter(void *self, const char *name, const char *value)
{
    struct buf *out = &((struct sql_protocol *)self)->stream.out;
    confirm_login(self);
    size_t start = out->size;
    size_t mark = pg_begin(out, PG_PARAMETER_STATUS);
    pg_put_string(out, name);
    pg_put_string(out, value);
    pg_end(out, mark);
    convert_message(self, start);
}

/* --- COPY --- */

static bool copy_begin(void *self, bool in, bool binary, size_t column_count)
{
    struct sql_protocol *p = self;
    struct buf *out = &p->stream.out;
    size_t mark = pg_begin(out, in ? PG_COPY_IN : PG_COPY_OUT);
    buf_put_u8(out, binary ? 1 : 0);
    pg_put_u16(out, (uint16_t)column_count);
    for (size_t i = 0; i < column_count; i++) {
        pg_put_u16(out, binary ? 1 : 0);
    }
    pg_end(out, mark);
    return !in || sql_protocol_flush(p);
}

static enum sql_copy_input copy_read(void *self, struct bytes *data)
{
    static const struct sql_ending unexpected = {SQLSTATE_PROTOCOL_VIOLATION,
                                                 "unexpected message during COPY", NULL};
    struct sql_protocol *p = self;
    struct pg_message message;
    /* Skip Flush and Sync, which drivers send after Execute before they know that it is a COPY. */
    do {
        if (sql_protocol_read(p, &message) != ERR_OK) {
            *data = bytes_str("the input has ended");
            return SQL_COPY_FAILED;
        }
    } while (message.type == PG_FLUSH || message.type == PG_SYNC);
    *data = message.body;
    if (message.type == PG_COPY_DATA || message.type == PG_COPY_DONE) {
        return message.type == PG_COPY_DATA ? SQL_COPY_DATA : SQL_COPY_DONE;
    }
    if (message.type != PG_COPY_FAIL) {
        sql_protocol_refuse(p, &unexpected);
    }
    struct cursor in = cursor_of(message.body);
    *data = bytes_str(pg_take_string(&in));
    return SQL_COPY_FAILED;
}

static bool copy_write(void *self, struct bytes row)
{
    struct sql_protocol *p = self;
    if (row.size > SQL_LIMIT_ROW_SIZE) {
        return refuse_large_row(p);
    }
    pg_put_message(&p->stream.out, PG_COPY_DATA, row);
    return flush_if_full(p);
}

static void copy_end(void *self)
{
    pg_put_message(&((struct sql_protocol *)self)->stream.out, PG_COPY_DONE, bytes_str(""));
}

/* --- pipelines --- */

static bool is_pipelining(void *self)
{
    const struct pg_stream *s = &((struct sql_protocol *)self)->stream;
    if (!pg_stream_has_input(s)) { /* some drivers send each statement in a packet of its own */
        return poll(&(struct pollfd){.fd = s->fd, .events = POLLIN}, 1, 0) > 0;
    }
    return s->in.data[s->in_used] == PG_BIND || s->in.data[s->in_used] == PG_PARSE;
}

static size_t hold(void *self)
{
    struct sql_protocol *p = self;
    if (!p->is_holding) {
        p->is_holding = true;
        p->held_offset = p->stream.out.size;
    }
    return p->stream.out.size;
}

static void release(void *self, size_t size)
{
    struct sql_protocol *p = self;
    p->is_holding = false;
    if (size < p->stream.out.size) {
        p->stream.out.size = size;
    }
}

struct sql_client sql_responses_client(struct sql_protocol *p)
{
    return (struct sql_client){
        .self = p,
        .converts = true,
        .describe = describe,
        .rows = rows,
        .complete = complete,
        .report = report,
        .parameter = parameter,
        .is_pipelining = is_pipelining,
        .hold = hold,
        .release = release,
        .copy_begin = copy_begin,
        .copy_read = copy_read,
        .copy_write = copy_write,
        .copy_end = copy_end,
    };
}
