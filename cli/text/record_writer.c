/* SPDX-License-Identifier: Apache-2.0 */
/* Writes records as an aligned table, CSV or JSON. Only the table format buffers records, to
 * measure its column widths. */
#include "cli/text/record_writer.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/text/digits.h"
#include "base/text/quote.h"
#include "base/utf8.h"

enum part { BEFORE, RECORDS, AFTER };

struct cell {
    size_t at; /* offset in record_writer.text */
    size_t size;
    bool number;
    bool marked;
};

struct record_writer {
    struct text_sink *out; /* borrowed */
    struct record_style style;
    const char *const *columns; /* borrowed */
    size_t column_count;
    size_t column; /* the column of the next value */
    uint64_t count;
    enum part part; /* JSON only: before, inside or after the records */
    struct json_writer json;
    bool mark;
    bool escapes_formulas;
    bool keeps_lines;
    /* Table: the text of the buffered cells; CSV: scratch for an escaped formula. */
    struct buf text;
    /* Used only by the table format. */
    bool sampled; /* widths are known and the header is written */
    size_t *widths;
    bool *numbers;      /* per column: whether it holds only numbers */
    struct cell *cells; /* the cells of the buffered records */
    size_t cell_count, cell_capacity;
};

struct record_writer *record_open(struct text_sink *out, const struct record_style *style,
                                  const char *const *columns, size_t column_count)
{
    CHECK(column_count > 0);
    struct record_writer *w = mem_zalloc(sizeof *w);
    w->out = out;
    w->style = *style;
    w->columns = columns;
    w->column_count = column_count;
    w->widths = mem_array(column_count, sizeof *w->widths);
    w->numbers = mem_array(column_count, sizeof *w->numbers);
    w->json = (struct json_writer){.out = &out->text, .layout = JSON_LINES};
    if (style->format == FORMAT_JSON) {
        json_begin_object(&w->json);
    }
    return w;
}

void record_escape_formulas(struct record_writer *w)
{
    CHECK(w->count == 0);
    CHECK(w->column == 0);
    w->escapes_formulas = true;
}

void record_keep_lines(struct record_writer *w)
{
    CHECK(w->count == 0);
    CHECK(w->column == 0);
    w->keeps_lines = true;
}

/* --- table --- */

static void put_blanks(struct text_sink *out, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        text_sink_char(out, ' ');
    }
}

static void put_clean(struct text_sink *out, struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        /* Some terminals obey U+0080 to U+009F, such as U+009B for ESC [. */
        bool is_c1 = c == 0xc2 && i + 1 < text.size && (text.data[i + 1] & 0xe0) == 0x80;
        i += is_c1 ? 1 : 0;
        if (c < 0x20 || c == 0x7f || is_c1) {
            c = '?';
        }
        text_sink_char(out, (char)c);
    }
}

static void put_colored(const struct record_writer *w, struct bytes text, const char *color)
{
    bool colored = w->style.color && color != NULL && text.size > 0;
    if (colored) {
        text_sink_str(w->out, color);
    }
    put_clean(w->out, text);
    if (colored) {
        text_sink_str(w->out, "\x1b[0m");
    }
}

static void put_cell(const struct record_writer *w, size_t column, struct bytes text,
                     const char *color)
{
    size_t width = utf8_count(text);
    size_t pad = w->widths[column] > width ? w->widths[column] - width : 0;
    bool last = column + 1 == w->column_count;
    if (column > 0) {
        put_blanks(w->out, 2);
    }
    if (w->numbers[column]) {
        put_blanks(w->out, pad);
    }
    put_colored(w, text, color);
    if (!w->numbers[column] && !last) {
        put_blanks(w->out, pad);
    }
    if (last) {
        text_sink_char(w->out, '\n');
    }
}

static struct bytes cell_text(const struct record_writer *w, const struct cell *cell)
{
    return cell->size == 0 ? (struct bytes){0} : bytes_of(w->text.data + cell->at, cell->size);
}

/* Removes the first line from a cell, and returns it without its LF or CR LF. */
static struct bytes take_line(const struct record_writer *w, struct cell *cell)
{
    struct bytes line = cell_text(w, cell);
    const uint8_t *end =
        w->keeps_lines && line.size > 0 ? memchr(line.data, '\n', line.size) : NULL;
    size_t taken = line.size;
    if (end != NULL) {
        taken = (size_t)(end - line.data) + 1;
        line.size = taken - (taken > 1 && end[-1] == '\r' ? 2 : 1);
    }
    cell->at += taken;
    cell->size -= taken;
    return line;
}

/* Writes one record, and empties its cells. */
static void put_record(const struct record_writer *w, struct cell *cells)
{
    for (bool has_more = true; has_more;) {
        has_more = false;
        for (size_t c = 0; c < w->column_count; c++) {
            put_cell(w, c, take_line(w, &cells[c]), cells[c].marked ? "\x1b[31m" : NULL);
            has_more |= cells[c].size > 0;
        }
    }
}

static void measure(struct record_writer *w)
{
    size_t column = 0;
    for (size_t c = 0; c < w->column_count; c++) {
        w->widths[c] = utf8_count(bytes_str(w->columns[c]));
        w->numbers[c] = w->cell_count >= w->column_count;
    }
    for (size_t i = 0; i < w->cell_count; i++) {
        for (struct cell rest = w->cells[i]; rest.size > 0;) {
            size_t width = utf8_count(take_line(w, &rest));
            if (width > w->widths[column]) {
                w->widths[column] = width;
            }
        }
        w->numbers[column] = w->numbers[column] && (w->cells[i].number || w->cells[i].size == 0);
        column = column + 1 < w->column_count ? column + 1 : 0;
    }
}

/* Writes the buffered records. The first call also measures the columns and writes the header. */
static void put_held(struct record_writer *w)
{
    CHECK(w->column == 0); /* no record is partly written */
    if (!w->sampled) {
        measure(w);
        for (size_t c = 0; c < w->column_count; c++) {
            put_cell(w, c, bytes_str(w->columns[c]), "\x1b[1m");
        }
        w->sampled = true;
    }
    for (size_t i = 0; i < w->cell_count; i += w->column_count) {
        put_record(w, &w->cells[i]);
    }
    w->cell_count = 0;
    buf_reset(&w->text);
}

static void put_vertical(struct record_writer *w)
{
    size_t width = 0;
    for (size_t c = 0; c < w->column_count; c++) {
        size_t size = utf8_count(bytes_str(w->columns[c]));
        width = size > width ? size : width;
    }
    for (size_t c = 0; c < w->cell_count; c++) {
        struct bytes name = bytes_str(w->columns[c]);
        put_colored(w, name, "\x1b[1m");
        put_blanks(w->out, width - utf8_count(name) + 2);
        put_colored(w, cell_text(w, &w->cells[c]), w->cells[c].marked ? "\x1b[31m" : NULL);
        text_sink_char(w->out, '\n');
    }
}

static void hold(struct record_writer *w, struct bytes text, bool number)
{
    w->cells = mem_grow(w->cells, &w->cell_capacity, w->cell_count + 1, sizeof *w->cells);
    w->cells[w->cell_count++] = (struct cell){w->text.size, text.size, number, w->mark};
    if (text.size > 0) {
        buf_put_bytes(&w->text, text);
    }
}

/* --- csv --- */

static bool needs_quotes(struct bytes text)
{
    if (text.size == 0) {
        return true;
    }
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (c == '"' || c == ',' || c == '\n' || c == '\r' || c == '\0') {
            return true;
        }
    }
    return text.data[0] == ' ' || text.data[text.size - 1] == ' ';
}

/* A spreadsheet skips a leading tab or carriage return before it looks for a formula. */
static bool may_be_formula(struct bytes text)
{
    static const char starts[] = "=+-@\t\r";
    return text.size > 0 && memchr(starts, text.data[0], sizeof starts - 1) != NULL;
}

static void put_csv_text(struct record_writer *w, struct bytes text)
{
    bool quoted = needs_quotes(text);
    if (w->escapes_formulas && may_be_formula(text)) {
        buf_reset(&w->text);
        buf_put_u8(&w->text, '\'');
        buf_put_bytes(&w->text, text);
        text = buf_bytes(&w->text);
    }
    if (quoted) {
        quote_put(&w->out->text, text, '"', '"');
    } else {
        text_sink_put(w->out, text);
    }
}

static void put_csv_header(struct record_writer *w)
{
    for (size_t c = 0; c < w->column_count; c++) {
        if (c > 0) {
            text_sink_char(w->out, ',');
        }
        put_csv_text(w, bytes_str(w->columns[c]));
    }
    text_sink_char(w->out, '\n');
}

static void begin_csv_value(struct record_writer *w)
{
    if (w->count == 0 && w->column == 0) {
        put_csv_header(w);
    }
    if (w->column > 0) {
        text_sink_char(w->out, ',');
    }
}

/* --- json --- */

static void enter_records(struct record_writer *w)
{
    CHECK(w->part != AFTER);
    if (w->part == BEFORE) {
        w->part = RECORDS;
        if (w->style.kind == RECORD_LIST) {
            json_key(&w->json, w->style.name);
            json_begin_array(&w->json);
        }
    }
}

static void begin_json_value(struct record_writer *w)
{
    enter_records(w);
    if (w->column == 0 && w->style.kind == RECORD_LIST) {
        json_begin_object(&w->json);
    }
    json_key(&w->json, w->columns[w->column]);
}

static void leave_records(struct record_writer *w)
{
    enter_records(w);
    w->part = AFTER;
    if (w->style.kind == RECORD_LIST) {
        json_end(&w->json);
    }
}

struct json_writer *record_json(struct record_writer *w)
{
    CHECK(w->column == 0);
    if (w->style.format != FORMAT_JSON || w->style.kind != RECORD_LIST) {
        return NULL;
    }
    if (w->part == RECORDS) {
        leave_records(w);
    }
    return &w->json;
}

/* --- values --- */

static void end_value(struct record_writer *w)
{
    w->mark = false;
    w->column++;
    if (w->column < w->column_count) {
        return;
    }
    w->column = 0;
    w->count++;
    CHECK(w->style.kind == RECORD_LIST || w->count == 1);
    switch (w->style.format) {
    case FORMAT_TABLE:
        if (w->style.kind == RECORD_LIST &&
            (w->sampled || w->count >= RECORD_SAMPLE || w->text.size >= RECORD_SAMPLE_SIZE_MAX)) {
            put_held(w);
        }
        break;
    case FORMAT_CSV:
        text_sink_char(w->out, '\n');
        break;
    case FORMAT_JSON:
        if (w->style.kind == RECORD_LIST) {
            json_end(&w->json);
        }
        text_sink_write_if_large(w->out);
        break;
    }
}

/* Writes 'text' as the next value of a table or CSV. For JSON it writes only the key, and the
 * caller adds the value. */
static void begin_value(struct record_writer *w, struct bytes text, bool number)
{
    switch (w->style.format) {
    case FORMAT_TABLE:
        hold(w, text, number);
        break;
    case FORMAT_CSV:
        begin_csv_value(w);
        if (number) {
            text_sink_put(w->out, text);
        } else {
            put_csv_text(w, text);
        }
        break;
    case FORMAT_JSON:
        begin_json_value(w);
        break;
    }
}

void record_text(struct record_writer *w, struct bytes text)
{
    begin_value(w, text, false);
    if (w->style.format == FORMAT_JSON) {
        json_text(&w->json, text);
    }
    end_value(w);
}

void record_str(struct record_writer *w, const char *text)
{
    record_text(w, bytes_str(text));
}

void record_int(struct record_writer *w, int64_t v)
{
    char text[DIGITS_SIZE];
    text[digits_of_integer(v, (uint8_t *)text)] = '\0';
    record_number(w, text);
}

void record_uint(struct record_writer *w, uint64_t v)
{
    char text[DIGITS_SIZE];
    text[digits_of_unsigned(v, (uint8_t *)text)] = '\0';
    record_number(w, text);
}

void record_double(struct record_writer *w, double v)
{
    char text[DIGITS_SIZE];
    record_number(w, digits_print_real(v, false, text));
}

void record_float(struct record_writer *w, float v)
{
    char text[DIGITS_SIZE];
    record_number(w, digits_print_real((double)v, true, text));
}

void record_number(struct record_writer *w, const char *text)
{
    begin_value(w, bytes_str(text), true);
    if (w->style.format == FORMAT_JSON) {
        json_number(&w->json, text);
    }
    end_value(w);
}

void record_bool(struct record_writer *w, bool v)
{
    begin_value(w, bytes_str(v ? "true" : "false"), false);
    if (w->style.format == FORMAT_JSON) {
        json_bool(&w->json, v);
    }
    end_value(w);
}

void record_null(struct record_writer *w)
{
    begin_value(w, (struct bytes){0}, true);
    if (w->style.format == FORMAT_JSON) {
        json_null(&w->json);
    }
    end_value(w);
}

void record_mark(struct record_writer *w)
{
    w->mark = true;
}

uint64_t record_count(const struct record_writer *w)
{
    return w->count;
}

void record_close(struct record_writer *w)
{
    CHECK(w->column == 0);
    switch (w->style.format) {
    case FORMAT_TABLE:
        if (w->style.kind == RECORD_SINGLE) {
            put_vertical(w);
        } else {
            put_held(w);
        }
        break;
    case FORMAT_CSV:
        if (w->count == 0) {
            put_csv_header(w);
        }
        break;
    case FORMAT_JSON:
        if (w->part != AFTER) {
            leave_records(w);
        }
        json_end(&w->json);
        json_finish(&w->json);
        break;
    }
    buf_deinit(&w->text);
    mem_free(w->cells);
    mem_free(w->widths);
    mem_free(w->numbers);
    mem_free(w);
}
