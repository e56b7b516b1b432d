/* SPDX-License-Identifier: Apache-2.0 */
/* The callbacks of a session (struct sql_client), as messages of the protocol. */
#include <stdio.h>

#include "node/sql/sql_protocol_state.h"
#include "sql/core/sql_guard.h"
#include "sql/types/sql_binary.h"
#include "sql/types/sql_digits.h"
#include "sql/types/sql_text.h"

static bool is_binary(const struct sql_shape *shape, size_t column)
{
    return shape->binary != NULL && shape->binary[column];
}

static bool flush_if_full(struct sql_protocol *p)
{
    return p->stream.out.size < PG_STREAM_BUFFER_SIZE || sql_protocol_flush(p);
}

void sql_responses_describe(struct sql_protocol *p, const struct sql_shape *shape)
{
    struct buf *out = &p->stream.out;
    if (!shape->returns_rows) {
        pg_end(out, pg_begin(out, PG_NO_DATA));
        return;
    }
    size_t mark = pg_begin(out, PG_ROW_DESCRIPTION);
    pg_put_u16(out, (uint16_t)shape->column_count);
    for (size_t i = 0; i < shape->column_count; i++) {
        const struct sql_column *column = &shape->columns[i];
        pg_put_string(out, column->name);
        pg_put_u32(out, 0); /* the table and column that it comes from: none */
        pg_put_u16(out, 0);
        pg_put_u32(out, sql_type_oid(column->type));
        pg_put_u16(out, (uint16_t)sql_type_size(column->type));
        pg_put_u32(out, (uint32_t)(column->modifier > 0 ? column->modifier : -1));
        pg_put_u16(out, is_binary(shape, i) ? 1 : 0);
    }
    pg_end(out, mark);
}

static bool describe(void *self, const struct sql_shape *shape)
{
    struct sql_protocol *p = self;
    if (shape->returns_rows) {
        sql_responses_describe(p, shape);
    }
    return !p->output_closed;
}

static bool refuse_large_row(struct sql_protocol *p)
{
    p->failure = (struct sql_error){.state = "54000"};
    (void)snprintf(p->failure.message, sizeof p->failure.message,
                   "a row of the result is larger than the limit of %d MiB",
                   SQL_LIMIT_ROW_SIZE / LIMIT_MIB);
    return false;
}

/* buf_extend() without a call in the usual case. */
static inline uint8_t *extend(struct buf *out, size_t size)
{
    if (out->capacity - out->size < size) {
        buf_reserve(out, size);
    }
    out->size += size;
    return out->data + out->size - size;
}

/* Writes the most common values in place, with their size before them. False: it is another. */
static inline bool put_plain_value(struct buf *out, enum sql_type type, union sql_value value)
{
    uint8_t *at = extend(out, 4 + SQL_DIGITS_SIZE);
    size_t size = 0;
    if (type == SQL_FLOAT8) {
        size = sql_digits_of_real(value.real, at + 4);
    } else if (type == SQL_TEXT && value.text->size > 0 && value.text->size <= SQL_DIGITS_SIZE) {
        size = value.text->size;
        memcpy(at + 4, value.text->data, size);
    } else if (type >= SQL_INT2 && type <= SQL_INT8) {
        size = sql_digits_of_integer(value.integer, at + 4);
    }
    pg_store_u32(at, (uint32_t)size);
    out->size -= size > 0 ? SQL_DIGITS_SIZE - size : 4 + SQL_DIGITS_SIZE;
    return size > 0;
}

static bool put_row(struct buf *out, const struct sql_context *c, const struct sql_shape *shape,
                    const struct sql_vector *columns, size_t row)
{
    size_t start = out->size;
    uint8_t *head = extend(out, 7);
    head[0] = PG_DATA_ROW;
    bytes_put_u16(head + 5, __builtin_bswap16((uint16_t)shape->column_count));
    for (size_t i = 0; i < shape->column_count; i++) {
        enum sql_type type = shape->columns[i].type;
        bool null = sql_is_null(columns[i], row);
        if (!null && !is_binary(shape, i) && put_plain_value(out, type, columns[i].values[row])) {
            continue;
        }
        pg_store_u32(extend(out, 4), UINT32_MAX);
        if (null) {
            continue;
        }
        size_t value_start = out->size;
        if (is_binary(shape, i)) {
            sql_binary_format(type, columns[i].values[row], out);
        } else {
            sql_format(c, type, columns[i].values[row], out);
        }
        if (out->size - start > SQL_LIMIT_ROW_SIZE) {
            out->size = start;
            return false;
        }
        pg_store_u32(out->data + value_start - 4, (uint32_t)(out->size - value_start));
    }
    pg_store_u32(out->data + start + 1, (uint32_t)(out->size - start - 1));
    return true;
}

struct sending {
    struct sql_protocol *protocol;
    const struct sql_context *context;
    const struct sql_shape *shape;
    const struct sql_vector *columns;
    size_t count;
    size_t whole_size; /* of the output, without the row that is being written */
    bool sent;
};

static void send_rows(void *argument)
{
    struct sending *job = argument;
    struct sql_protocol *p = job->protocol;
    struct buf *out = &p->stream.out;
    for (size_t row = 0; row < job->count && job->sent; row++) {
        job->whole_size = out->size;
        if (!put_row(out, job->context, job->shape, job->columns, row)) {
            job->sent = refuse_large_row(p);
        } else if (out->size >= PG_STREAM_BUFFER_SIZE) {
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
    if (strcmp(state, "XX001") == 0 || strcmp(state, "58030") == 0) {
        counters->damage_seen = true;
    }
}

/* A report leaves at once: the client may be waiting after a Flush that an error makes us skip. */
static void report(void *self, const struct sql_report *r)
{
    struct sql_protocol *p = self;
    struct pg_report out = {r->severity, r->state,   r->message, r->hint,
                            r->where,    r->routine, r->position};
    if (!r->is_error) {
        pg_put_report(&p->stream.out, PG_NOTICE, &out);
        (void)sql_protocol_flush(p);
        return;
    }
    /* The ending is the cause. But the client must learn that a change may have taken effect. */
    const struct sql_ending *ending = p->ending;
    if (ending != NULL && strcmp(r->state, "40003") != 0) {
        sql_protocol_refuse(p, ending);
        return;
    }
    if (p->failure.state[0] != 0) {
        out = (struct pg_report){
            .severity = "ERROR", .state = p->failure.state, .message = p->failure.message};
    }
    sql_protocol_count_error(p->options.counters, r->state);
    pg_put_report(&p->stream.out, PG_ERROR, &out);
    p->failure.state[0] = 0;
    (void)sql_protocol_flush(p);
    p->output_closed |= strcmp(r->severity, "FATAL") == 0;
}

static void parameter(void *self, const char *name, const char *value)
{
    struct buf *out = &((struct sql_protocol *)self)->stream.out;
    size_t mark = pg_begin(out, PG_PARAMETER_STATUS);
    pg_put_string(out, name);
    pg_put_string(out, value);
    pg_end(out, mark);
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
    static const struct sql_ending unexpected = {"08P01", "unexpected message during COPY", NULL};
    struct sql_protocol *p = self;
    struct pg_message message;
    do { /* drivers send these behind Execute, before they know that it is a COPY */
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

struct sql_client sql_responses_client(struct sql_protocol *p)
{
    return (struct sql_client){
        .self = p,
        .describe = describe,
        .rows = rows,
        .complete = complete,
        .report = report,
        .parameter = parameter,
        .copy_begin = copy_begin,
        .copy_read = copy_read,
        .copy_write = copy_write,
        .copy_end = copy_end,
    };
}
