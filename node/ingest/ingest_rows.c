/* SPDX-License-Identifier: Apache-2.0 */
/* The gRPC method Data.WriteRows, by which `tidemark import` fills a table that is not plain. Each
 * row becomes a record. */
#include "node/ingest/ingest.h"
#include "proto/text_rows.h"
#include "tsdb/catalog/catalog.h"

static void add_rows(struct ingest_records *r, struct text_rows *rows)
{
    struct sql_record_value *values = mem_array(rows->count + 1, sizeof *values);
    struct sql_record record = {.table = rows->table, .values = values, .value_count = rows->count};
    bool goes_on = true;
    while (goes_on) {
        enum text_row_result result = text_rows_next(rows);
        record.position++;
        if (result == TEXT_ROW_BAD) {
            ingest_records_refuse(r, record.position, 1,
                                  "the row does not have one value for each column");
            continue;
        }
        for (size_t i = 0; i < rows->count; i++) {
            const struct text_row_value *v = &rows->values[i];
            values[i] =
                (struct sql_record_value){.name = v->name,
                                          .type = v->is_null ? SQL_RECORD_NULL : SQL_RECORD_TEXT,
                                          .text = v->text};
        }
        goes_on = result == TEXT_ROW_GOOD && ingest_records_add(r, &record);
    }
    mem_free(values);
}

static enum err_code parse(struct ingest_records *r, const struct ingest_request *request,
                           const struct line_span *spans, size_t span_count, struct err *e)
{
    (void)spans;
    (void)span_count;
    struct text_rows rows;
    struct table *table = NULL;
    enum err_code code = text_rows_init(&rows, request->text, e);
    if (code == ERR_OK) {
        code = catalog_find(r->options.catalog, rows.database, rows.table, &table, e);
    }
    if (code == ERR_OK && rows.table_id != 0 && rows.table_id != table->id) {
        code = err_set(e, ERR_STATE, "table '%s.%s' was dropped and created again", table->database,
                       table->name);
    }
    if (code == ERR_OK) {
        add_rows(r, &rows);
    }
    text_rows_deinit(&rows);
    return code;
}

static void fail(struct call *c, const struct err *e)
{
    call_fail_write(c, e->code, e->text, NULL);
}

static const struct ingest_protocol protocol = {
    .parse = parse, .answer = ingest_lines_reply, .fail = fail};

void ingest_rows_serve(struct grpc_call *grpc, struct bytes message, void *service)
{
    if (!service_is_ready(service, grpc)) {
        return;
    }
    struct text_rows rows;
    struct err e;
    enum err_code code = text_rows_init(&rows, message, &e);
    const struct ingest_request request = {.protocol = &protocol,
                                           .grpc = grpc,
                                           .text = message,
                                           .database = rows.database,
                                           .table = rows.table,
                                           .is_repeated = rows.is_repeated};
    text_rows_deinit(&rows);
    if (code == ERR_OK) {
        ingest_start(service, &request);
    } else {
        grpc_call_fail(grpc, &e);
    }
}
