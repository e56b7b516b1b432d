/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the preview of an uploaded CSV or JSON file: its columns, first rows, rejected records and
 * notes. */
#include "ingest/preview/file_preview.h"

#include <inttypes.h>

#include "base/hash.h"
#include "base/mem.h"
#include "base/text/digits.h"
#include "base/text/utc_text.h"
#include "csv/csv_source.h"
#include "csv/row_set.h"
#include "ingest/json/json_records.h"
#include "proto/ingest/data_format.h"
#include "sql/parser/sql_lexer.h"
#include "tsdb/catalog/table.h"

enum { ROWS_MAX = 10, REFUSALS_MAX = 20, COLUMNS_MAX = LIMIT_COLUMNS_MAX + LIMIT_TAGS_MAX };

/* The parts of the response. The lists are JSON values with commas between them. */
struct parts {
    struct buf columns, rows, refusals;
    struct buf notes, statement;
    uint64_t accepted_count, refused_count;
    bool uses_clock; /* a JSON record has no timestamp, and would get the time of arrival */
    bool has_array;
    uint64_t repeat_count; /* records with the time and the tags of an earlier one */
};

static const char *const sql_types[VALUE_TYPE_END] = {
    [VALUE_TIMESTAMP] = "timestamptz", [VALUE_INT64] = "bigint", [VALUE_DOUBLE] = "float8",
    [VALUE_BOOL] = "boolean",          [VALUE_STRING] = "text",  [VALUE_INT16] = "smallint",
    [VALUE_INT32] = "integer",         [VALUE_FLOAT] = "real",   [VALUE_BYTES] = "bytea",
    [VALUE_UINT64] = "uint64"};

static const char *type_name(Tidemark__V1__Type type, const char *declared)
{
    size_t i = value_type_of(type);
    return declared[0] == '\0' && i > 0 && i < VALUE_TYPE_END ? sql_types[i] : declared;
}

static void add_column(struct parts *p, struct bytes name, const char *type, const char *role)
{
    struct json_writer j = json_resume(&p->columns, true);
    json_begin_object(&j);
    json_key(&j, "name");
    json_text(&j, name);
    json_put_str(&j, "type", type);
    json_put_str(&j, "role", role);
    json_end(&j);
}

static void put_value(struct json_writer *j, const struct sql_record_value *v)
{
    char number[DIGITS_SIZE];
    double real = 0;
    memcpy(&real, &v->word, sizeof real);
    if (v->type == SQL_RECORD_NULL) {
        json_null(j);
    } else if (v->type == SQL_RECORD_INTEGER) {
        buf_printf(json_value(j), "\"%" PRId64 "\"", (int64_t)v->word);
    } else if (v->type == SQL_RECORD_UNSIGNED) {
        buf_printf(json_value(j), "\"%" PRIu64 "\"", v->word);
    } else if (v->type == SQL_RECORD_FLOAT) {
        json_str(j, digits_print_real(real, false, number));
    } else if (v->type == SQL_RECORD_BOOL) {
        json_str(j, v->word != 0 ? "true" : "false");
    } else {
        json_text(j, v->text);
    }
}

/* Adds a preview row. It is a JSON object rather than an array, because JSON records can have
 * different fields. */
static void add_row(struct parts *p, const struct sql_record *record, struct bytes time_name)
{
    if (p->accepted_count++ >= ROWS_MAX) {
        return;
    }
    struct json_writer j = json_resume(&p->rows, true);
    json_begin_object(&j);
    if (record->has_time) {
        char time[UTC_TEXT_SIZE];
        json_key_text(&j, time_name);
        json_str(&j, utc_text_print(record->time, 9, time));
    }
    for (size_t i = 0; i < record->value_count; i++) {
        json_key_text(&j, record->values[i].name);
        put_value(&j, &record->values[i]);
    }
    json_end(&j);
}

static void add_refusal(struct parts *p, uint64_t line, const struct err *why)
{
    if (p->refused_count++ < REFUSALS_MAX) {
        struct json_writer j = json_resume(&p->refusals, true);
        json_begin_object(&j);
        json_put_uint(&j, "line", line);
        json_put_str(&j, "reason", why->text);
        json_end(&j);
    }
}

/* --- CSV --- */

static void put_name(struct buf *out, const char *before, const char *name)
{
    buf_put_bytes(out, bytes_str(before));
    sql_quote_name(bytes_str(name), out);
}

static void put_create_table(const Tidemark__V1__TableDefinition *t, struct buf *out)
{
    put_name(out, "CREATE TABLE ", t->table);
    put_name(out, " (\n  ", t->columns[0]->name);
    buf_printf(out, " timestamptz(%u) %s", (unsigned)t->precision,
               t->n_tags > 0 ? "NOT NULL" : "PRIMARY KEY");
    for (size_t i = 1; i < t->n_columns; i++) {
        put_name(out, ",\n  ", t->columns[i]->name);
        buf_printf(out, " %s", type_name(t->columns[i]->type, ""));
    }
    for (size_t i = 0; i < t->n_tags; i++) {
        put_name(out, i == 0 ? "\n) TAGS (\n  " : ",\n  ", t->tags[i]->name);
        buf_printf(out, " %s%s", type_name(t->tags[i]->type, ""),
                   t->tags[i]->not_null ? " NOT NULL" : "");
    }
    for (size_t i = 0; i < t->n_tags; i++) {
        put_name(out, i == 0 ? "\n) PRIMARY TAGS (" : ", ", t->tags[i]->name);
    }
    buf_put_bytes(out, bytes_str(t->n_tags > 0 ? ")" : "\n)"));
}

static void add_table(struct parts *p, const Tidemark__V1__TableDefinition *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        const Tidemark__V1__ColumnDefinition *c = t->columns[i];
        add_column(p, bytes_str(c->name), type_name(c->type, c->sql_type),
                   i == 0 && t->precision > 0 ? "time" : "value");
    }
    for (size_t i = 0; i < t->n_tags; i++) {
        const Tidemark__V1__TagDefinition *tag = t->tags[i];
        add_column(p, bytes_str(tag->name), type_name(tag->type, tag->sql_type), "tag");
    }
}

static enum err_code read_csv(const struct file_preview *f, struct parts *p, struct err *e)
{
    struct csv_records *c = NULL;
    enum err_code code = csv_records_open(f->csv, f->io, f->table, &c, e);
    for (enum csv_step step = CSV_STEP_PIECE; code == ERR_OK && step != CSV_STEP_END;) {
        struct sql_record record;
        struct err why;
        step = csv_records_next(c, &record, &why);
        if (step == CSV_STEP_RECORD) {
            add_row(p, &record, bytes_str(""));
        } else if (step == CSV_STEP_BAD) {
            add_refusal(p, record.position, &why);
        }
    }
    if (code == ERR_OK) {
        add_table(p, csv_records_table(c));
        if (f->table == NULL) {
            put_create_table(csv_records_table(c), &p->statement);
        }
        code = csv_records_finish(c, &p->notes, e);
    }
    csv_records_close(c);
    return code;
}

/* --- JSON --- */

struct names {
    struct bytes *items;
    size_t count, capacity;
};

static void add_new_columns(struct parts *p, struct names *seen, const struct sql_record *record)
{
    static const char *const types[] = {
        [SQL_RECORD_TEXT] = "text",       [SQL_RECORD_TAG] = "text",
        [SQL_RECORD_STRING] = "text",     [SQL_RECORD_INTEGER] = "bigint",
        [SQL_RECORD_UNSIGNED] = "uint64", [SQL_RECORD_FLOAT] = "float8",
        [SQL_RECORD_BOOL] = "boolean"};
    for (size_t i = 0; i < record->value_count && seen->count < COLUMNS_MAX; i++) {
        const struct sql_record_value *v = &record->values[i];
        bool is_new = v->type != SQL_RECORD_NULL;
        /* Start at index i, because most fields keep their position between records. */
        for (size_t k = 0; is_new && k < seen->count; k++) {
            is_new = !bytes_equal(seen->items[(i + k) % seen->count], v->name);
        }
        if (is_new) {
            seen->items = mem_grow(seen->items, &seen->capacity, seen->count + 1, sizeof v->name);
            seen->items[seen->count++] = v->name;
            bool is_array =
                v->type == SQL_RECORD_STRING && v->text.size > 0 && v->text.data[0] == '[';
            const char *role = is_array ? "array" : "value";
            add_column(p, v->name, types[v->type], v->type == SQL_RECORD_TAG ? "tag" : role);
            p->has_array = p->has_array || is_array;
        }
    }
}

/* With 'is_start', the text is a truncated file, so an unfinished last record or array is not
 * reported as an error. */
static void read_records(struct json_records *j, bool is_start, struct parts *p)
{
    struct names seen = {0};
    struct row_set keys = {0};
    struct json_row row;
    struct err why;
    size_t size_kept = 0;
    uint64_t count_kept = 0;
    for (enum json_step step; (step = json_records_next(j, &row, &why)) != JSON_STEP_END;) {
        if (step == JSON_STEP_BAD) {
            add_refusal(p, json_position_of(row.record.position).line, &why);
            continue;
        }
        if (p->accepted_count == 0 && row.record.has_time) {
            add_column(p, json_records_time_name(j), "timestamptz", "time");
        }
        add_new_columns(p, &seen, &row.record);
        add_row(p, &row.record, json_records_time_name(j));
        p->uses_clock = p->uses_clock || row.uses_clock;
        uint64_t key[] = {hash64(row.series), (uint64_t)row.record.time};
        size_t count = keys.count;
        row_set_add(&keys, hash64(bytes_of(key, sizeof key)) | 1, ROW_SET_MAX);
        p->repeat_count += row.record.has_time && !row.uses_clock && keys.count == count ? 1 : 0;
        json_records_keep(j);
        size_kept = p->refusals.size;
        count_kept = p->refused_count;
    }
    if (is_start && p->accepted_count > 0) {
        p->refusals.size = size_kept;
        p->refused_count = count_kept;
    }
    row_set_deinit(&keys);
    mem_free(seen.items);
}

static enum err_code read_json(const struct file_preview *f, struct bytes text, bool is_start,
                               struct parts *p, struct err *e)
{
    struct json_records *j = NULL;
    if (json_request_add_document(f->json, (struct json_document){.text = text}, e) != ERR_OK ||
        json_records_open(f->json, f->io, f->now_ns, &j, e) != ERR_OK) {
        return e->code;
    }
    json_records_start(j, f->table, 0);
    read_records(j, is_start, p);
    if (p->uses_clock) {
        buf_printf(&p->notes, "warning: no time column is named, so the rows get the time of the "
                              "upload\n");
    } else if (f->json->tag_name_count == 0 && f->table == NULL) {
        buf_printf(&p->notes, "warning: the table has no tags, so records of one time become one "
                              "row\n");
    }
    if (p->repeat_count > 0 && (f->table == NULL || table_traits(f->table)->replaces_duplicates)) {
        buf_printf(&p->notes,
                   "warning: %" PRIu64 " of the first %" PRIu64 " records replace values of an "
                   "earlier one, because they have its time and tags. If another field tells them "
                   "apart, make it a tag of a new table\n",
                   p->repeat_count, p->accepted_count);
    }
    if (p->has_array && p->accepted_count == 1 && p->refused_count == 0) {
        buf_printf(&p->notes, "warning: the file is one record. If its array has the records, take "
                              "them out first, for example with jq -c '.data[]'\n");
    }
    const struct json_findings *found = json_records_findings(j);
    if (found->text_column[0] != '\0') {
        buf_printf(&p->notes,
                   "warning: the column '%s' is text, and gets numbers. If a marker for null comes "
                   "first, name it in the option missing\n",
                   found->text_column);
    }
    if (found->dropped.code != ERR_OK) {
        buf_printf(&p->notes, "warning: fields are left out, such as %s\n", found->dropped.text);
    }
    const struct bytes *absent = json_records_absent_tag(j);
    if (absent != NULL && p->accepted_count > 0) {
        buf_printf(&p->notes, "warning: no record has the tag '%.*s'\n", (int)absent->size,
                   (const char *)absent->data);
    }
    json_records_close(j);
    return ERR_OK;
}

/* --- CSV and JSON --- */

void file_preview_put_notes(struct json_writer *j, struct bytes text)
{
    json_key(j, "notes");
    json_begin_array(j);
    for (size_t start = 0, i = 0; i < text.size; i++) {
        if (text.data[i] == '\n') {
            json_text(j, bytes_of(text.data + start, i - start));
            start = i + 1;
        }
    }
    json_end(j);
}

static void put_list(struct json_writer *j, const char *key, const struct buf *items)
{
    json_key(j, key);
    buf_put_u8(json_value(j), '[');
    buf_put_bytes(j->out, buf_bytes(items));
    buf_put_u8(j->out, ']');
}

static void put_parts(const struct parts *p, bool is_json, bool exists, struct buf *out)
{
    struct json_writer j = {.out = out};
    json_begin_object(&j);
    json_put_str(&j, "format", is_json ? "json" : "csv");
    json_put_bool(&j, "exists", exists);
    if (p->statement.size > 0) {
        json_key(&j, "create_statement");
        json_text(&j, buf_bytes(&p->statement));
    }
    put_list(&j, "columns", &p->columns);
    put_list(&j, "rows", &p->rows);
    json_put_uint(&j, "accepted", p->accepted_count);
    json_put_uint(&j, "refused", p->refused_count);
    put_list(&j, "refusals", &p->refusals);
    file_preview_put_notes(&j, buf_bytes(&p->notes));
    json_end(&j);
    json_finish(&j);
}

enum err_code file_preview_put(const struct file_preview *p, struct buf *out, struct err *e)
{
    struct parts parts = {0};
    struct buf text = {0};
    if (csv_records_decode(p->csv, CSV_SAMPLE_SIZE - 1, &text, e) != ERR_OK) {
        buf_deinit(&text);
        return e->code;
    }
    bool is_start = text.size >= CSV_SAMPLE_SIZE || p->csv->is_start;
    enum data_format format = data_format_guess(buf_bytes(&text));
    enum err_code code = ERR_OK;
    if (format == DATA_FORMAT_LINES) {
        code = err_set(e, ERR_INVALID,
                       "the file is line protocol: load it with tidemark import --lines DATABASE");
    } else if (format == DATA_FORMAT_JSON) {
        code = read_json(p, buf_bytes(&text), is_start, &parts, e);
    } else {
        code = read_csv(p, &parts, e);
    }
    if (code == ERR_OK) {
        put_parts(&parts, format == DATA_FORMAT_JSON, p->table != NULL, out);
    }
    struct buf *all[] = {&text,           &parts.columns, &parts.rows,
                         &parts.refusals, &parts.notes,   &parts.statement};
    for (size_t i = 0; i < sizeof all / sizeof all[0]; i++) {
        buf_deinit(all[i]);
    }
    return code;
}
