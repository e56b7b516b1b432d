/* SPDX-License-Identifier: Apache-2.0 */
/* Writes rows as CSV files. A table is read from its scan and not through a query, because SQL's
 * types cannot hold every stored time. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "base/mem.h"
#include "base/text/ascii.h"
#include "base/text/quote.h"
#include "csv/csv_charset.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/transfer/exact_text.h"
#include "sql/transfer/export_state.h"
#include "sql/types/sql_text.h"
#include "tsdb/query/scan.h"

enum { CHUNK_ROWS_DEFAULT = 100000, FETCH_SIZE = 256 * 1024 };

/* The files of one table or query. Each field is followed by the delimiter until its row ends. */
struct chunks {
    struct exporter *exporter;
    struct sql_context *context;
    struct sql_copy_format format;
    const char *dir;
    struct csv_charset *charset; /* NULL: UTF-8 */
    uint64_t rows_max;           /* maximum rows per file */
    uint64_t rows_left;          /* rows that still fit in the current file */
    uint64_t row_count;
    uint64_t file_count;
    struct buf header;
    struct buf text; /* buffered output */
    struct buf scratch;
    struct exact_printer printer;
    struct sql_stored_type *forms; /* the types of the table's fields, in storage order */
    /* For decoding values of declared SQL types; its context formats them. */
    struct sql_arena values;
    /* A printed number or time could contain the delimiter or equal the null marker. */
    bool checks_words;
    bool special[256]; /* the bytes that need quotes */
};

static void open_chunks(struct chunks *k, struct exporter *e, const char *dir)
{
    const struct sql_copy_format *f = &e->format;
    *k = (struct chunks){.exporter = e, .context = e->x->context, .format = *f, .dir = dir};
    k->rows_max = transfer_number(e->options, TRANSFER_CHUNK_ROWS, CHUNK_ROWS_DEFAULT);
    k->rows_max = k->rows_max > 0 ? k->rows_max : UINT64_MAX;
    k->checks_words = f->null.size > 0 || strchr(",;|\t", f->delimiter) == NULL;
    k->special[0] = k->special['\n'] = k->special['\r'] = true;
    k->special[f->delimiter] = k->special[f->quote] = true;
    buf_reserve(&k->scratch, 1);
    const char *charset = e->options->values[TRANSFER_CHARSET];
    struct err failure;
    if (charset != NULL && !csv_charset_is_utf8(charset) &&
        csv_charset_open("UTF-8", charset, &k->charset, &failure) != ERR_OK) {
        sql_fail_with(k->context, &failure);
    }
}

bool export_put_data(struct exporter *e, struct bytes bytes)
{
    for (struct cursor in = cursor_of(bytes); in.size > 0 && sql_continue(e->x->context);) {
        transfer_output_put(&e->output, EXPORT_DATA,
                            cursor_take(&in, in.size < LIMIT_MIB ? in.size : LIMIT_MIB));
    }
    return !sql_failed(e->x->context);
}

static void flush(struct chunks *k)
{
    struct bytes text = buf_bytes(&k->text);
    struct buf converted = {0};
    if (k->charset != NULL && !csv_charset_convert(k->charset, &text, true, &converted)) {
        sql_fail(k->context, SQLSTATE_UNTRANSLATABLE_CHARACTER,
                 "a text has a character that %s lacks",
                 k->exporter->options->values[TRANSFER_CHARSET]);
        sql_hint(k->context, "UTF-8 and GB18030 have all characters.");
    }
    export_put_data(k->exporter, k->charset != NULL ? buf_bytes(&converted) : text);
    buf_deinit(&converted);
    buf_reset(&k->text);
}

static void begin_file(struct chunks *k)
{
    char name[IO_PATH_MAX];
    flush(k);
    (void)snprintf(name, sizeof name, "%s%sn1.%" PRIu64 ".csv", k->dir, k->dir[0] != 0 ? "/" : "",
                   k->file_count++);
    if (!sql_failed(k->context)) {
        transfer_output_put(&k->exporter->output, EXPORT_FILE, bytes_str(name));
    }
    if (transfer_has(k->exporter->options, TRANSFER_COLUMN_NAME)) {
        buf_put_bytes(&k->text, buf_bytes(&k->header));
    }
    k->rows_left = k->rows_max;
}

/* A table without rows gets one empty file. */
static uint64_t close_chunks(struct chunks *k)
{
    if (k->file_count == 0) {
        begin_file(k);
    }
    flush(k);
    csv_charset_close(k->charset);
    buf_deinit(&k->header);
    buf_deinit(&k->text);
    buf_deinit(&k->scratch);
    return k->row_count;
}

static inline void begin_row(struct chunks *k)
{
    if (k->rows_left == 0) {
        begin_file(k);
    }
}

static inline void end_row(struct chunks *k)
{
    k->text.data[k->text.size - 1] = '\n';
    k->rows_left--;
    k->row_count++;
    if (k->text.size >= EXPORT_PIECE_SIZE) {
        flush(k);
    }
}

/* --- fields --- */

static inline uint8_t *reserve(struct buf *out, size_t size)
{
    if (out->capacity - out->size < size) {
        buf_reserve(out, size);
    }
    return out->data + out->size;
}

static void put_plain(const struct chunks *k, struct bytes text, struct buf *out)
{
    uint8_t *at = reserve(out, text.size + 1);
    if (text.size > 0) {
        memcpy(at, text.data, text.size);
    }
    at[text.size] = k->format.delimiter;
    out->size += text.size + 1;
}

/* Whether 'text' at the start of a file could be mistaken for a byte order mark or the magic number
 * of another format. */
static bool may_look_like_signature(struct bytes text)
{
    return text.size >= 3 && (text.data[0] == 0xef || memcmp(text.data, "PK\3", 3) == 0 ||
                              memcmp(text.data, "BZh", 3) == 0);
}

static void put_text(const struct chunks *k, struct bytes text, struct buf *out)
{
    const struct sql_copy_format *f = &k->format;
    bool quoted = text.size == 0 || may_look_like_signature(text) ||
                  (text.size == f->null.size && bytes_equal(text, f->null));
    for (size_t i = 0; i < text.size; i++) {
        quoted |= k->special[text.data[i]];
    }
    if (!quoted) {
        put_plain(k, text, out);
        return;
    }
    quote_put(out, text, f->quote, f->escape);
    buf_put_u8(out, f->delimiter);
}

static inline void put_word(struct chunks *k, enum value_type type, uint64_t word, struct buf *out)
{
    if (k->checks_words) {
        uint8_t text[EXACT_TEXT_SIZE];
        put_text(k, bytes_of(text, exact_text_print(&k->printer, type, word, text)), out);
        return;
    }
    uint8_t *at = reserve(out, EXACT_TEXT_SIZE + 1);
    size_t size = exact_text_print(&k->printer, type, word, at);
    at[size] = k->format.delimiter;
    out->size += size + 1;
}

static void put_long(struct chunks *k, enum value_type type, struct bytes value, struct buf *out)
{
    if (type == VALUE_BYTES) {
        buf_reset(&k->scratch);
        sql_format(k->context, SQL_BYTEA, (union sql_value){.text = &value}, &k->scratch);
    }
    put_text(k, type == VALUE_BYTES ? buf_bytes(&k->scratch) : value, out);
}

static void put_name(struct chunks *k, const char *name, bool last)
{
    put_text(k, bytes_str(name), &k->header);
    k->header.data[k->header.size - 1] = last ? '\n' : k->format.delimiter;
}

/* --- tables --- */

/* Whether values must be decoded and printed by their SQL type. A timestamptz is printed directly,
 * to keep every stored digit. */
static inline bool is_encoded(const struct sql_stored_type *form)
{
    return form->is_declared && form->type != SQL_VARCHAR && form->type != SQL_TIMESTAMPTZ;
}

static void put_encoded(struct chunks *k, const struct sql_stored_type *form,
                        struct sql_stored_value value, struct buf *out)
{
    buf_reset(&k->scratch);
    if (!sql_stored_format(&k->values, form, value, &k->scratch) && !sql_failed(k->context)) {
        k->context->error = k->values.context->error;
    }
    put_text(k, buf_bytes(&k->scratch), out);
}

/* Formats each tag of a series as a CSV field in 'tags'. */
static void print_tags(struct chunks *k, const struct scan_batch *b, size_t series,
                       struct buf *tags)
{
    for (size_t i = 0; i < b->tag_count; i++) {
        struct batch_tag tag = scan_batch_tag(b, series, i);
        enum value_type type = b->table->tags[b->tag_positions[i]].type;
        const struct sql_stored_type *form =
            &k->forms[b->table->column_count + b->tag_positions[i]];
        struct buf *out = &tags[b->tag_positions[i]];
        buf_reset(out);
        if (tag.null) {
            put_plain(k, k->format.null, out);
        } else if (is_encoded(form)) {
            put_encoded(k, form, (struct sql_stored_value){tag.word, tag.text}, out);
        } else if (value_is_long(type)) {
            put_long(k, type, tag.text, out);
        } else {
            put_word(k, type, tag.word, out);
        }
    }
}

/* Whether an import could mistake this row for a header, which is a first row of only column names.
 * A time-series row cannot be, because it has a time. */
static bool may_look_like_header(const struct scan_batch *b, size_t row)
{
    const struct table *t = b->table;
    if (!table_has_row_ids(t) || table_declared_count(t) == 0) {
        return false;
    }
    const struct batch_column *first =
        &b->columns[table_stored_index(t, (struct declared_index){0}).in_storage];
    bool is_text = first->type == VALUE_STRING && (first->nulls == NULL || first->nulls[row] == 0);
    struct bytes text = is_text ? scan_batch_string(b, first->words[row]) : bytes_str("");
    for (size_t i = 0; is_text && i < t->column_count; i++) {
        if (bytes_equal(text, bytes_str(t->columns[i].name)) ||
            ascii_is_word(ascii_trim_spaces(text), t->columns[i].name)) {
            return true;
        }
    }
    return false;
}

static void put_table_row(struct chunks *k, const struct scan_batch *b, size_t row,
                          const struct buf *tags)
{
    const struct table *t = b->table;
    size_t count = table_declared_count(t);
    if (k->rows_left == 0) {
        begin_file(k);
        if (!transfer_has(k->exporter->options, TRANSFER_COLUMN_NAME) &&
            may_look_like_header(b, row)) {
            buf_put_bytes(&k->text, buf_bytes(&k->header));
        }
    }
    for (size_t place = 0; place < count; place++) {
        size_t index = table_stored_index(t, (struct declared_index){place}).in_storage;
        if (index >= t->column_count) {
            buf_put_bytes(&k->text, buf_bytes(&tags[index - t->column_count]));
            continue;
        }
        const struct batch_column *column = &b->columns[index];
        if (column->nulls != NULL && column->nulls[row] != 0) {
            put_plain(k, k->format.null, &k->text);
        } else if (is_encoded(&k->forms[index])) {
            struct sql_stored_value value = {.word = column->words[row]};
            if (value_is_long(column->type)) {
                value.bytes = scan_batch_string(b, value.word);
            }
            put_encoded(k, &k->forms[index], value, &k->text);
        } else if (value_is_long(column->type)) {
            put_long(k, column->type, scan_batch_string(b, column->words[row]), &k->text);
        } else {
            put_word(k, column->type, column->words[row], &k->text);
        }
    }
    end_row(k);
}

static void put_batch(struct chunks *k, const struct scan_batch *b, struct buf *tags)
{
    size_t printed = SIZE_MAX;
    for (size_t row = 0; row < b->row_count && !sql_failed(k->context); row++) {
        size_t series = b->series_of_row != NULL ? b->series_of_row[row] : 0;
        if (series != printed) {
            print_tags(k, b, series, tags);
            printed = series;
        }
        put_table_row(k, b, row, tags);
    }
    sql_arena_reset(&k->values);
}

static void put_table(struct chunks *k, const struct table *t, struct buf *tags)
{
    const struct tsdb_query query = {.database = bytes_str(t->database),
                                     .table = bytes_str(t->name)};
    struct tsdb_scan *scan = NULL;
    struct err failure;
    enum err_code code = tsdb_scan_open_query(k->exporter->x->view, &query, &scan, &failure);
    for (bool more = true; more && code == ERR_OK && sql_continue(k->context);) {
        const struct scan_batch *batch = NULL;
        code = tsdb_scan_next_batch(scan, FETCH_SIZE, &batch, &failure);
        if (code == ERR_OK && batch->row_count > 0 && table_declared_count(t) == 0) {
            sql_fail(k->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "cannot export the rows of table \"%s\", because it has no columns", t->name);
            sql_hint(k->context, "Add a column, or delete the rows.");
        } else if (code == ERR_OK) {
            put_batch(k, batch, tags);
            more = !batch->done;
        }
    }
    if (code != ERR_OK) {
        sql_fail_with(k->context, &failure);
    }
    tsdb_scan_close(scan);
}

uint64_t export_table_rows(struct exporter *e, const struct table *t, const char *dir)
{
    struct chunks k;
    open_chunks(&k, e, dir);
    k.printer.precision = t->precision;
    size_t count = table_declared_count(t);
    for (size_t place = 0; place < count; place++) {
        put_name(&k, table_declared_field(t, (struct declared_index){place}).name,
                 place + 1 == count);
    }
    k.forms = mem_array(table_field_count(t), sizeof *k.forms);
    for (size_t i = 0; i < table_field_count(t); i++) {
        k.forms[i] = sql_stored_type_of(t, (struct stored_index){i});
    }
    /* The texts must not depend on the session's time zone or styles. */
    const struct sql_settings settings = {.database = t->database, .user = ""};
    struct sql_context printing;
    sql_context_init(&printing, &settings, NULL);
    printing.all_digits = true;
    k.values.context = &printing;
    struct buf *tags = mem_array(t->tag_count + 1, sizeof *tags);
    put_table(&k, t, tags);
    sql_arena_deinit(&k.values);
    sql_context_deinit(&printing);
    mem_free(k.forms);
    for (size_t i = 0; i < t->tag_count; i++) {
        buf_deinit(&tags[i]);
    }
    mem_free(tags);
    return close_chunks(&k);
}

/* --- queries --- */

/* The inverse of value_widen(). A cast would change some NaNs. */
uint64_t export_float_bits(union sql_value value)
{
    uint64_t wide = (uint64_t)value.integer;
    if (isnan(value.real)) {
        return (wide >> 63 << 31) | 0x7f800000 | ((wide >> 29) & 0x7fffff);
    }
    float real = (float)value.real;
    uint32_t bits = 0;
    memcpy(&bits, &real, sizeof bits);
    return bits;
}

static void put_datum(struct chunks *k, const struct sql_context *printing, enum sql_type type,
                      struct sql_datum datum)
{
    if (datum.null) {
        put_plain(k, k->format.null, &k->text);
    } else if (type == SQL_FLOAT4) {
        put_word(k, VALUE_FLOAT, export_float_bits(datum.value), &k->text);
    } else if (type == SQL_FLOAT8 || type == SQL_BOOL) {
        put_word(k, type == SQL_BOOL ? VALUE_BOOL : VALUE_DOUBLE, (uint64_t)datum.value.integer,
                 &k->text);
    } else {
        buf_reset(&k->scratch);
        sql_format(printing, type, datum.value, &k->scratch);
        put_text(k, buf_bytes(&k->scratch), &k->text);
    }
}

uint64_t export_query_rows(struct exporter *e, const struct sql_query *query, const char *dir)
{
    struct chunks k;
    /* Prints times with full precision, without affecting casts inside the query. */
    struct sql_context printing;
    open_chunks(&k, e, dir);
    sql_context_init(&printing, k.context->settings, k.context->catalog);
    printing.all_digits = true;
    for (size_t i = 0; i < query->column_count; i++) {
        put_name(&k, query->columns[i].name, i + 1 == query->column_count);
    }
    struct sql_cursor *cursor = sql_cursor_open(k.context, query, e->x->view, e->x->parameters);
    struct sql_batch batch;
    while (!sql_failed(k.context) && sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; row < batch.row_count; row++) {
            begin_row(&k);
            for (size_t i = 0; i < query->column_count; i++) {
                put_datum(&k, &printing, query->columns[i].type,
                          sql_datum_at(batch.columns[i], row));
            }
            end_row(&k);
        }
    }
    sql_cursor_close(cursor);
    sql_context_deinit(&printing);
    return close_chunks(&k);
}
