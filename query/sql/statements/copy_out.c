/* SPDX-License-Identifier: Apache-2.0 */
/* Runs COPY TO STDOUT. Each row is one message, because drivers rely on that. The text and CSV
 * formats print times with full precision. */
#include "base/text/quote.h"
#include "sql/core/sql_guard.h"
#include "sql/session/sql_session.h"
#include "sql/session/sql_transaction.h"
#include "sql/statements/copy_statement.h"
#include "sql/types/sql_binary.h"
#include "sql/types/sql_text.h"

struct copy_out {
    struct sql_execution *x;
    const struct copy_plan *plan;
    const struct sql_client *client;
    /* Prints times with full precision, without affecting casts inside the query. */
    struct sql_context printing;
    const struct sql_encoding *encoding; /* NULL: the data needs no conversion */
    struct buf row;
    struct buf value;
    struct sql_batch batch;
    bool special[256]; /* the bytes that need an escape or quotes */
};

static void escape_text(struct copy_out *out)
{
    static const char controls[] = "\b\f\n\r\t\v";
    static const char letters[] = "bfnrtv";
    for (size_t i = 0; i < out->value.size; i++) {
        uint8_t c = out->value.data[i];
        if (out->special[c]) {
            const char *control = strchr(controls, c);
            buf_put_u8(&out->row, '\\');
            if (control != NULL) {
                c = (uint8_t)letters[control - controls];
            }
        }
        buf_put_u8(&out->row, c);
    }
}

/* Escapes or quotes the field that begins at offset 'start' of out->row, if necessary. */
static void protect(struct copy_out *out, size_t start, bool forced)
{
    const struct sql_copy_format *f = &out->plan->format;
    struct bytes text = bytes_of(out->row.data + start, out->row.size - start);
    bool csv = f->encoding == SQL_COPY_CSV;
    bool needed = forced;
    for (size_t i = 0; i < text.size; i++) {
        needed |= out->special[text.data[i]];
    }
    needed =
        needed || (csv && (bytes_equal(text, f->null) || (out->plan->query->column_count == 1 &&
                                                          bytes_equal(text, bytes_str("\\.")))));
    if (needed) {
        buf_reset(&out->value);
        buf_put_bytes(&out->value, text);
        out->row.size = start;
        if (csv) {
            quote_put(&out->row, buf_bytes(&out->value), f->quote, f->escape);
        } else {
            escape_text(out);
        }
    }
}

static void put_text_row(struct copy_out *out, const struct sql_vector *columns, size_t row)
{
    const struct copy_plan *plan = out->plan;
    for (size_t i = 0; i < plan->query->column_count; i++) {
        if (i > 0) {
            buf_put_u8(&out->row, plan->format.delimiter);
        }
        size_t start = out->row.size;
        if (sql_is_null(columns[i], row)) {
            buf_put_bytes(&out->row, plan->format.null);
        } else {
            sql_format(&out->printing, plan->query->columns[i].type, columns[i].values[row],
                       &out->row);
            protect(out, start, plan->forced[COPY_FORCE_QUOTE][i]);
        }
    }
    buf_put_u8(&out->row, '\n');
}

/* Converts the binary value that begins at offset 'start' of out->row to the client's encoding. */
static bool convert(struct copy_out *out, size_t start, enum sql_type type)
{
    struct err e;
    buf_reset(&out->value);
    if (sql_encoding_convert_binary(out->encoding, SQL_FROM_UTF8, type,
                                    bytes_of(out->row.data + start, out->row.size - start),
                                    &out->value, &e) != ERR_OK) {
        return sql_fail(out->x->context, SQLSTATE_UNTRANSLATABLE_CHARACTER, "%s", e.text);
    }
    out->row.size = start;
    buf_put_bytes(&out->row, buf_bytes(&out->value));
    return true;
}

static void put_binary_row(struct copy_out *out, const struct sql_vector *columns, size_t row)
{
    const struct sql_query *query = out->plan->query;
    buf_put_u16(&out->row, __builtin_bswap16((uint16_t)query->column_count));
    for (size_t i = 0; i < query->column_count; i++) {
        buf_put_u32(&out->row, UINT32_MAX);
        size_t start = out->row.size;
        if (!sql_is_null(columns[i], row)) {
            sql_binary_format(query->columns[i].type, columns[i].values[row], &out->row);
            if (out->encoding != NULL) {
                (void)convert(out, start, query->columns[i].type);
            }
            bytes_put_u32(out->row.data + start - 4,
                          __builtin_bswap32((uint32_t)(out->row.size - start)));
        }
    }
}

static bool send_row(struct copy_out *out)
{
    if (out->encoding != NULL && out->plan->format.encoding != SQL_COPY_BINARY) {
        convert(out, 0, SQL_TEXT);
    }
    if (sql_failed(out->x->context)) {
        return false;
    }
    sql_charge(out->row.size);
    bool was_paused = sql_guard_pause();
    bool sent = out->client->copy_write(out->client->self, buf_bytes(&out->row));
    sql_guard_resume(was_paused);
    buf_reset(&out->row);
    return sent || sql_fail_without_client(out->x->context);
}

/* Starts the COPY and writes its header. The binary header is sent together with the first row. */
static void begin(struct copy_out *out)
{
    const struct copy_plan *plan = out->plan;
    bool binary = plan->format.encoding == SQL_COPY_BINARY;
    if (!sql_transaction_forbid_rerun(out->x->transaction, out->x->context)) {
        return;
    }
    if (!out->client->copy_begin(out->client->self, false, binary, plan->query->column_count)) {
        sql_fail_without_client(out->x->context);
    } else if (binary) {
        buf_put(&out->row, SQL_COPY_SIGNATURE, sizeof SQL_COPY_SIGNATURE);
        buf_put_zeros(&out->row, 8);
    } else if (plan->header != COPY_NO_HEADER) {
        for (size_t i = 0; i < plan->query->column_count; i++) {
            buf_put(&out->row, &plan->format.delimiter, i > 0 ? 1 : 0);
            size_t start = out->row.size;
            buf_put_bytes(&out->row, bytes_str(plan->query->columns[i].name));
            protect(out, start, false);
        }
        buf_put_u8(&out->row, '\n');
        send_row(out);
    }
}

static void mark_special(struct copy_out *out)
{
    const struct sql_copy_format *f = &out->plan->format;
    bool csv = f->encoding == SQL_COPY_CSV;
    for (const char *c = csv ? "\n\r" : "\\\b\f\n\r\t\v"; *c != 0; c++) {
        out->special[(uint8_t)*c] = true;
    }
    out->special[f->delimiter] = true;
    out->special[f->quote] |= csv;
}

static void send_batch(void *argument)
{
    struct copy_out *out = argument;
    bool binary = out->plan->format.encoding == SQL_COPY_BINARY;
    for (size_t row = 0; row < out->batch.row_count && !sql_failed(out->x->context); row++) {
        (binary ? put_binary_row : put_text_row)(out, out->batch.columns, row);
        send_row(out);
    }
}

void sql_copy_out(struct sql_execution *x, const struct copy_plan *plan)
{
    struct copy_out out = {.x = x, .plan = plan, .client = sql_session_client(x->session)};
    bool binary = plan->format.encoding == SQL_COPY_BINARY;
    sql_context_init(&out.printing, x->context->settings, x->context->catalog);
    out.printing.all_digits = true;
    out.encoding = sql_copy_encoding(x, plan);
    buf_reserve(&out.row, 1);
    mark_special(&out);
    begin(&out);
    struct sql_cursor *cursor = sql_cursor_open(x->context, plan->query, x->view, x->parameters);
    while (sql_cursor_next(cursor, &out.batch) && sql_execution_check_rights(x) &&
           sql_guard_run(x->context, send_batch, &out)) {
        x->row_count += out.batch.row_count;
    }
    sql_cursor_close(cursor);
    if (binary && !sql_failed(x->context)) {
        buf_put_u16(&out.row, UINT16_MAX);
        send_row(&out);
    }
    if (!sql_failed(x->context)) {
        out.client->copy_end(out.client->self);
    }
    sql_context_deinit(&out.printing);
    buf_deinit(&out.row);
    buf_deinit(&out.value);
}
