/* SPDX-License-Identifier: Apache-2.0 */
/* Filters CSV records down to data rows, and handles the multiple tables of InfluxDB's annotated
 * CSV. */
#include "csv/csv_rows.h"

#include <inttypes.h>

#include "base/mem.h"
#include "base/text/ascii.h"
#include "base/utf8.h"
#include "csv/csv_name.h"
#include "csv/csv_sample.h"

#define TOTAL_WORDS                                                                                \
    "total,totals,grand total,subtotal,sum,summe,gesamt,average,avg,mean,min,max,minimum,maximum"

void csv_rows_init(struct csv_rows *r, const struct csv_dialect *dialect, bool keeps_all)
{
    *r = (struct csv_rows){
        .dialect = dialect,
        .reader = csv_reader_open(dialect->syntax),
        .keeps_all = keeps_all,
        .time_field = CSV_NO_FIELD,
        .fields = mem_array(dialect->field_count + 1, sizeof *r->fields),
        .defaults = csv_sample_copy(&dialect->annotations[CSV_DEFAULT]),
    };
}

void csv_rows_deinit(struct csv_rows *r)
{
    csv_reader_close(r->reader);
    mem_free(r->fields);
    csv_sample_free(&r->defaults);
    *r = (struct csv_rows){0};
}

/* The first field that holds more than blanks; empty if there is none. */
static struct bytes first_text(const struct csv_record *record)
{
    for (size_t i = 0; i < record->count; i++) {
        struct bytes text = record->fields[i].text;
        for (size_t at = 0; at < text.size; at++) {
            if (text.data[at] != ' ' && text.data[at] != '\t') {
                return text;
            }
        }
    }
    return (struct bytes){0};
}

static bool has_digit(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        if (ascii_is_digit(text.data[i])) {
            return true;
        }
    }
    return false;
}

bool csv_rows_is_total(const struct csv_record *row, size_t time_field)
{
    if (time_field >= row->count || has_digit(row->fields[time_field].text)) {
        return false;
    }
    struct bytes word = first_text(row);
    word.size -= word.size > 0 && word.data[word.size - 1] == ':' ? 1 : 0;
    return csv_name_is_in(TOTAL_WORDS, word);
}

/* Whether a record repeats the header, as in concatenated files. It may begin with a byte order
 * mark. */
static bool is_header(const struct csv_record *header, const struct csv_record *record)
{
    for (size_t i = 0; i < header->count && i < record->count; i++) {
        struct bytes text = record->fields[i].text;
        if (i == 0) {
            (void)utf8_take_mark(&text);
        }
        if (!bytes_equal(text, header->fields[i].text)) {
            return false;
        }
    }
    return header->count > 0 && record->count >= header->count &&
           (record->count == header->count || record->fields[header->count].text.size == 0);
}

/* Whether a record is a comment, a Markdown code fence, or the end-of-file character of DOS. */
static bool is_comment(const struct csv_rows *r, const struct csv_record *record)
{
    struct bytes text = record->fields[0].text;
    if (record->fields[0].quoted || text.size == 0) {
        return false;
    }
    if (record->count == 1) {
        return text.data[0] == '#' || text.data[0] == 0x1a || bytes_equal(text, bytes_str("```"));
    }
    return record->count != r->dialect->field_count && text.size > 1 && text.data[0] == '#' &&
           text.data[1] == ' ';
}

static enum csv_skip skip_of(const struct csv_rows *r, const struct csv_record *record)
{
    if (r->keeps_all ||
        (record->count == r->dialect->field_count && r->time_field < record->count &&
         has_digit(record->fields[r->time_field].text) &&
         !is_header(&r->dialect->header, record))) {
        return CSV_SKIP_COUNT;
    }
    if (first_text(record).size == 0) {
        return CSV_SKIP_BLANK;
    }
    if (is_comment(r, record)) {
        return CSV_SKIP_COMMENT;
    }
    if (is_header(&r->dialect->header, record)) {
        return CSV_SKIP_HEADER;
    }
    return csv_rows_is_total(record, r->time_field) ? CSV_SKIP_TOTAL : CSV_SKIP_COUNT;
}

/* An annotated file holds several tables, each with its annotations and header. Returns whether the
 * record was an annotation or such a header. */
static bool take_table_start(struct csv_rows *r, const struct csv_record *record)
{
    enum csv_annotation kind = csv_dialect_annotation_of(record);
    if (kind != CSV_ANNOTATION_COUNT) {
        if (!r->expects_header || kind == CSV_DEFAULT) {
            csv_sample_free(&r->defaults);
        }
        if (kind == CSV_DEFAULT) {
            r->defaults = csv_sample_copy(record);
        }
        r->expects_header = true;
        return true;
    }
    if (!r->expects_header) {
        return false;
    }
    r->expects_header = false;
    r->foreign_line = is_header(&r->dialect->header, record) ? 0 : record->line;
    return true;
}

static enum csv_result take_row(struct csv_rows *r, struct csv_record *row, struct err *e)
{
    size_t count = r->dialect->field_count;
    if (r->foreign_line != 0) {
        (void)err_set(e, ERR_INVALID,
                      "the table that starts on line %" PRIu64 " has other fields than the first "
                      "one: import it from a file of its own",
                      r->foreign_line);
        return CSV_BAD;
    }
    if (row->count != count &&
        (row->count != count + r->dialect->surplus || row->fields[count].text.size > 0)) {
        (void)err_set(e, ERR_INVALID, "%zu fields, the header has %zu", row->count, count);
        return CSV_BAD;
    }
    memcpy(r->fields, row->fields, count * sizeof *r->fields);
    for (size_t i = 0; i < r->defaults.count && i < count; i++) {
        if (r->fields[i].text.size == 0 && !r->fields[i].quoted) {
            r->fields[i].text = csv_dialect_annotation(&r->defaults, i);
        }
    }
    *row = (struct csv_record){row->line, r->fields, count};
    return CSV_RECORD;
}

enum csv_result csv_rows_next(struct csv_rows *r, struct csv_record *row, struct err *e)
{
    for (;;) {
        enum csv_result result = csv_reader_next(r->reader, row, e);
        if (result != CSV_RECORD) {
            return result;
        }
        if (r->dialect->annotated && take_table_start(r, row)) {
            continue;
        }
        enum csv_skip skip = skip_of(r, row);
        if (skip == CSV_SKIP_COUNT) {
            return take_row(r, row, e);
        }
        if (r->skipped[skip].count++ == 0) {
            r->skipped[skip].line = row->line;
        }
    }
}

void csv_rows_report(const struct csv_rows *r, struct buf *notes)
{
    static const char *const kinds[] = {"a blank row", "a comment", "a repeated header",
                                        "a row of totals"};
    for (size_t i = 0; i < CSV_SKIP_COUNT; i++) {
        const struct csv_tally *t = &r->skipped[i];
        if (t->count > 0) {
            buf_printf(notes, "skipped line %" PRIu64, t->line);
            if (t->count > 1) {
                buf_printf(notes, " and %" PRIu64 " more", t->count - 1);
            }
            buf_printf(notes, ": %s\n", kinds[i]);
        }
    }
}
