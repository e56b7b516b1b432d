/* SPDX-License-Identifier: Apache-2.0 */
/* Converts an uploaded CSV file into records one row at a time, using the format detection and row
 * conversion of `tidemark import`. */
#include "ingest/csv/csv_records.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "csv/csv_source.h"
#include "csv/import_batch.h"
#include "csv/row_set.h"
#include "proto/definition_kind.h"
#include "proto/text_rows.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "sql/catalog/sql_declared_printer.h"
#include "tsdb/catalog/table.h"

enum {
    PIECE_SIZE = 64 * LIMIT_KIB,
    CHECKED_SIZE_MAX = 1024 * LIMIT_MIB, /* text whose encoding is checked before the first row */
    SAMPLE_REJECTS_MAX = 100,            /* sampled rows that may fail to fit the detected format */
    DISTINCT_MAX = 1024 * 1024,          /* rows among which repeated keys are counted; 16 MiB */
};

struct csv_records {
    const struct csv_request *request;
    size_t size_read;
    struct time_zone *zone;
    struct csv_options options;
    struct csv_target *targets;
    struct csv_source *source;
    Tidemark__V1__TableDefinition *table;
    struct import_plan plan;
    struct import_batch *batch; /* holds one row at a time */
    struct sql_record_value *values;
    uint64_t accepted_count;
    struct row_set distinct;
};

/* Returns the 1-based index of 'text' in 'choices'. Returns 0 if 'text' is NULL, or with an error
 * in 'e' if it is not a choice. */
static size_t choose(const char *flag, const char *text, const char *const choices[3],
                     struct err *e)
{
    for (size_t i = 0; text != NULL && i < 3; i++) {
        if (strcmp(text, choices[i]) == 0) {
            return i + 1;
        }
    }
    if (text != NULL) {
        (void)err_set(e, ERR_INVALID, "--%s: '%.40s' is none of %s, %s and %s", flag, text,
                      choices[0], choices[1], choices[2]);
    }
    return 0;
}

static enum err_code read_options(struct csv_records *c, struct io *io, struct err *e)
{
    static const char *const marks[] = {"auto", "point", "comma"};
    static const char *const rules[] = {"earlier", "later", "order"};
    const struct csv_request *r = c->request;
    struct csv_options *o = &c->options;
    *o = (struct csv_options){.time_column = r->time_column,
                              .encoding = r->encoding,
                              .tags = r->tags,
                              .types = r->types,
                              .skip = r->skip,
                              .missing = r->missing,
                              .names = r->names,
                              .rejects_max = SAMPLE_REJECTS_MAX};
    if (time_text_format(r->time_format != NULL ? r->time_format : "auto", &o->time_format, e) !=
        ERR_OK) {
        return err_wrap(e, "--time-format");
    }
    if (r->time_zone != NULL && time_text_open_zone(io, r->time_zone, &c->zone, e) != ERR_OK) {
        return err_wrap(e, "--time-zone");
    }
    o->time_format.zone = c->zone;
    if (r->separator != NULL && !csv_options_read_separator(r->separator, &o->separator)) {
        return err_set(e, ERR_INVALID, "--separator: '%.40s' is neither one character nor tab",
                       r->separator);
    }
    *e = (struct err){.code = ERR_OK};
    o->decimal = "\0\0.,"[choose("decimal", r->decimal, marks, e)];
    size_t rule = choose("clock-change", r->clock_change, rules, e);
    o->time_by_order = rule > TIME_CHOICE_LATER;
    o->time_format.choice = o->time_by_order ? TIME_CHOICE_REFUSE : (enum time_choice)rule;
    return e->code;
}

static enum err_code take_table(struct csv_records *c, const struct table *table, struct err *e)
{
    struct buf field = {0};
    table_put_definition(table, &sql_declared_printer, &field, PB_LIST_TABLES_RESPONSE_TABLES);
    struct cursor in = cursor_of(buf_bytes(&field));
    (void)cursor_varint(&in); /* skip the protobuf field tag */
    struct bytes packed = cursor_blob(&in);
    c->table = tidemark__v1__table_definition__unpack(NULL, packed.size, packed.data);
    CHECK(c->table != NULL);
    buf_deinit(&field);
    if (!table_stores_rows(c->table)) {
        return err_set(e, ERR_INVALID, "'%s' stores no rows of its own: choose a table",
                       table->name);
    }
    return import_plan_targets(c->table, &c->options, &c->targets, e);
}

/* Passes the next piece of the file to the CSV reader. Returns false at the end of the file. */
static bool feed(struct csv_records *c)
{
    struct bytes file = c->request->file;
    size_t size = file.size - c->size_read < PIECE_SIZE ? file.size - c->size_read : PIECE_SIZE;
    if (size == 0) {
        return false;
    }
    csv_source_feed(c->source, bytes_of(file.data + c->size_read, size));
    c->size_read += size;
    if (c->size_read == file.size && !c->request->is_start) {
        csv_source_end(c->source);
    }
    return true;
}

static enum err_code plan(struct csv_records *c, struct err *e)
{
    const struct csv_request *r = c->request;
    const struct csv_layout *layout = csv_source_layout(c->source);
    const struct import_request request = {.database = r->database,
                                           .table = r->table,
                                           .constants = &r->tag_value,
                                           .constant_count = r->tag_value != NULL ? 1 : 0,
                                           .time_format = c->options.time_format,
                                           .may_lack_tags = true};
    if (c->table == NULL && import_guess_table(&request, layout, &c->table, e) != ERR_OK) {
        return e->code;
    }
    /* Makes the importer encode the rows as text, whatever the kind of table. */
    c->table->needs_sql = true;
    return import_plan_init(&c->plan, &request, layout, c->table, e);
}

enum err_code csv_records_decode(const struct csv_request *request, size_t size_max,
                                 struct buf *text, struct err *e)
{
    struct csv_decoder *d = csv_decoder_open(CSV_COMPRESSION_AUTO, request->encoding, "--encoding");
    struct cursor in = cursor_of(request->file);
    struct bytes piece = {0};
    enum err_code code = ERR_OK;
    for (size_t size = 0; code == ERR_OK && size <= size_max && (piece.size > 0 || in.size > 0);
         size += piece.size) {
        if (piece.size == 0) {
            csv_decoder_feed(d, cursor_take(&in, in.size < PIECE_SIZE ? in.size : PIECE_SIZE));
        }
        if (in.size == 0 && !request->is_start) {
            csv_decoder_end(d);
        }
        code = csv_decoder_next(d, &piece, e);
        if (text != NULL) {
            buf_put_bytes(text, piece);
        }
    }
    code = text != NULL || csv_decoder_has_bad_text(d) ? code : ERR_OK;
    csv_decoder_close(d);
    return code;
}

enum err_code csv_records_open(const struct csv_request *request, struct io *io,
                               const struct table *table, struct csv_records **out, struct err *e)
{
    struct csv_records *c = *out = mem_zalloc(sizeof *c);
    c->request = request;
    if (request->file.size == 0) {
        return err_set(e, ERR_INVALID, "the file is empty");
    }
    if (read_options(c, io, e) != ERR_OK || (table != NULL && take_table(c, table, e) != ERR_OK)) {
        return e->code;
    }
    if (!request->wants_sample &&
        csv_records_decode(request, CHECKED_SIZE_MAX, NULL, e) != ERR_OK) {
        return e->code;
    }
    c->source = csv_source_open(&c->options);
    while (!csv_source_has_sample(c->source) && feed(c)) {
    }
    if (csv_source_detect(c->source, e) != ERR_OK || plan(c, e) != ERR_OK) {
        return e->code;
    }
    if (request->wants_sample) {
        csv_source_hold(c->source);
    }
    if (c->plan.adds_rows) {
        row_set_give_up(&c->distinct);
    }
    c->batch = import_batch_open(&c->plan, 1);
    c->values = mem_array(c->plan.column_count + c->plan.tag_count + 1, sizeof *c->values);
    return ERR_OK;
}

void csv_records_close(struct csv_records *c)
{
    if (c == NULL) {
        return;
    }
    row_set_deinit(&c->distinct);
    mem_free(c->values);
    import_batch_close(c->batch);
    import_plan_deinit(&c->plan);
    csv_source_close(c->source);
    mem_free(c->targets);
    if (c->table != NULL) {
        tidemark__v1__table_definition__free_unpacked(c->table, NULL);
    }
    time_zone_close(c->zone);
    mem_free(c);
}

const Tidemark__V1__TableDefinition *csv_records_table(const struct csv_records *c)
{
    return c->table;
}

/* Turns the batch's row, encoded as the import client would send it, into 'record'. */
static enum csv_step take_row(struct csv_records *c, struct sql_record *record, struct err *e)
{
    const struct import_part *part = import_batch_encode(c->batch);
    struct text_rows rows;
    enum err_code code = text_rows_init(&rows, part->message, e);
    if (code == ERR_OK && text_rows_next(&rows) != TEXT_ROW_GOOD) {
        code = err_set(e, ERR_INVALID, "the row has no value for any column");
    }
    for (size_t i = 0; code == ERR_OK && i < rows.count; i++) {
        const struct text_row_value *v = &rows.values[i];
        c->values[i] =
            (struct sql_record_value){.name = v->name,
                                      .type = v->is_null ? SQL_RECORD_NULL : SQL_RECORD_TEXT,
                                      .text = v->text};
    }
    record->table = rows.table;
    record->values = c->values;
    record->value_count = rows.count;
    text_rows_deinit(&rows);
    if (code == ERR_OK && part->row_hashes != NULL) {
        c->accepted_count++;
        row_set_add(&c->distinct, part->row_hashes[0], DISTINCT_MAX);
    }
    return code == ERR_OK ? CSV_STEP_RECORD : CSV_STEP_BAD;
}

enum csv_step csv_records_next(struct csv_records *c, struct sql_record *record, struct err *e)
{
    struct csv_row row = {0};
    enum csv_result result = csv_source_next(c->source, &row, e);
    if (result == CSV_MORE || result == CSV_END) {
        return result == CSV_MORE && !c->request->wants_sample && feed(c) ? CSV_STEP_PIECE
                                                                          : CSV_STEP_END;
    }
    *record = (struct sql_record){.position = row.record.line};
    import_batch_reset(c->batch);
    return result == CSV_RECORD && import_batch_add(c->batch, &row.record, row.time, e) == ERR_OK
               ? take_row(c, record, e)
               : CSV_STEP_BAD;
}

size_t csv_records_size_read(const struct csv_records *c)
{
    return c->size_read;
}

enum err_code csv_records_finish(const struct csv_records *c, struct buf *notes, struct err *e)
{
    uint64_t distinct = 0;
    csv_source_describe(c->source, notes);
    csv_source_report(c->source, notes);
    if (row_set_count(&c->distinct, &distinct) && distinct < c->accepted_count) {
        buf_printf(notes,
                   "warning: %" PRIu64 " of %" PRIu64 " rows replace an earlier row of the file, "
                   "because they have its time and tags. If another field tells them apart, make "
                   "it a tag of a new table\n",
                   c->accepted_count - distinct, c->accepted_count);
    }
    return c->request->wants_sample ? ERR_OK : csv_source_status(c->source, e);
}
