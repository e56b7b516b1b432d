/* SPDX-License-Identifier: Apache-2.0 */
/* Converts InfluxDB's JSON rows to line protocol, and detects names that line protocol cannot
 * express. */
#include "cli/influx/copy_lines.h"

#include "base/mem.h"
#include "base/text/json_reader.h"
#include "base/text/quote.h"
#include "base/utf8.h"
#include "csv/value_text.h"
#include "proto/number_text.h"

/* Appends escaped text, and returns whether a parser would read back the same text. Line protocol
 * has no escape for a newline or a backslash in a name. */
static bool put_escaped(struct buf *out, enum line_part part, struct bytes text)
{
    bool is_writable = text.size > 0;
    size_t backslashes = 0;
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        if (c == ',' || c == ' ' || c == '=' || (c == '"' && part != LINE_TAG)) {
            /* In a field name, the parser reads backslashes in pairs, so an odd number would cancel
             * this escape. */
            is_writable = is_writable && (part != LINE_FIELD_NAME || backslashes % 2 == 0);
            buf_put_u8(out, '\\');
        }
        buf_put_u8(out, c);
        is_writable = is_writable && c != '\n';
        backslashes = c == '\\' ? backslashes + 1 : 0;
    }
    return is_writable && (part == LINE_FIELD_NAME ? backslashes % 2 : backslashes) == 0;
}

void copy_lines_init(struct copy_lines *l, const struct copy_table *table)
{
    *l = (struct copy_lines){.table = table,
                             .names = mem_array(table->column_count + 1, sizeof *l->names),
                             .is_writable = mem_array(table->column_count + 1, sizeof(bool)),
                             .cells = mem_array(table->column_count + 1, sizeof *l->cells)};
    for (size_t i = 0; i < table->column_count; i++) {
        const char *name = table->columns[i].name;
        l->is_writable[i] =
            put_escaped(&l->names[i], LINE_FIELD_NAME, bytes_str(name)) && name[0] != '\t';
    }
}

void copy_lines_deinit(struct copy_lines *l)
{
    for (size_t i = 0; i < l->table->column_count; i++) {
        buf_deinit(&l->names[i]);
    }
    mem_free(l->names);
    mem_free(l->is_writable);
    mem_free(l->cells);
    buf_deinit(&l->series);
    buf_deinit(&l->text);
    buf_deinit(&l->other);
}

bool copy_lines_begin(struct copy_lines *l, const struct copy_series *series)
{
    const char *name = l->table->name;
    struct bytes start = bytes_str(name);
    buf_reset(&l->series);
    l->is_series_mangled = false;
    /* A measurement cannot begin with '#', a tab or a byte order mark, which the parser skips at
     * the start of a line. */
    bool is_writable = put_escaped(&l->series, LINE_MEASUREMENT, bytes_str(name)) &&
                       name[0] != '#' && name[0] != '\t' && !utf8_take_mark(&start);
    for (struct json_members m = {.text = series->tags}; json_reader_next(&m);) {
        if (!copy_response_text(m.key, &l->other, &l->is_series_mangled) ||
            !copy_response_text(m.value, &l->text, &l->is_series_mangled)) {
            return false;
        }
        if (l->text.size > 0) {
            buf_put_u8(&l->series, ',');
            is_writable = put_escaped(&l->series, LINE_TAG, buf_bytes(&l->other)) && is_writable;
            buf_put_u8(&l->series, '=');
            is_writable = put_escaped(&l->series, LINE_TAG, buf_bytes(&l->text)) && is_writable;
        }
    }
    l->is_series_writable = is_writable;
    return true;
}

static bool is_number(struct bytes cell)
{
    return cell.data[0] == '-' || (cell.data[0] >= '0' && cell.data[0] <= '9');
}

/* Whether the stored value is an integer that a float cannot represent exactly. InfluxDB casts
 * between numeric types, so both cells have a value whatever the shard's type is. The test is that
 * the integer rounds to the float but differs from it. */
static bool is_rounded(struct bytes integer, struct bytes floating)
{
    bool is_negative = integer.data[0] == '-';
    size_t sign_size = is_negative ? 1 : 0;
    uint64_t size = 0;
    struct number n = number_read(floating);
    if (n.type != NUMBER_FLOAT ||
        !value_text_uint64(bytes_of(integer.data + sign_size, integer.size - sign_size), &size)) {
        return false;
    }
    double rounded = (double)size;
    double signed_rounded = is_negative ? -rounded : rounded;
    uint64_t word = 0;
    memcpy(&word, &signed_rounded, sizeof word);
    return word == n.word && (rounded >= 0x1p64 || (uint64_t)rounded != size);
}

static bool put_value(struct copy_lines *l, enum line_type type, struct bytes cell, struct buf *out,
                      struct copy_line *line)
{
    if (type == LINE_STRING) {
        bool is_text = copy_response_text(cell, &l->text, &line->is_mangled);
        quote_put(out, buf_bytes(&l->text), '"', '\\');
        return is_text;
    }
    buf_put_bytes(out, cell);
    if (type == LINE_INTEGER || type == LINE_UNSIGNED) {
        buf_put_u8(out, type == LINE_INTEGER ? 'i' : 'u');
    }
    return type == LINE_BOOL ? cell.data[0] == 't' || cell.data[0] == 'f' : is_number(cell);
}

bool copy_lines_put(struct copy_lines *l, struct bytes row, struct buf *out, struct copy_line *line)
{
    const struct copy_table *t = l->table;
    const struct bytes *values = l->cells + 1;
    *line = (struct copy_line){.is_writable = l->is_series_writable,
                               .is_mangled = l->is_series_mangled};
    if (!copy_response_cells(row, l->cells, t->column_count + 1) || !is_number(l->cells[0])) {
        return false;
    }
    for (size_t i = 0; i < t->column_count; i++) {
        const struct copy_column *c = &t->columns[i];
        if (values[i].data[0] == 'n' ||
            (c->is_remainder && !is_rounded(values[i], values[c->floats]))) {
            continue;
        }
        if (line->value_count == 0) {
            buf_put_bytes(out, buf_bytes(&l->series));
        }
        buf_put_u8(out, line->value_count++ == 0 ? ' ' : ',');
        buf_put_bytes(out, buf_bytes(&l->names[i]));
        buf_put_u8(out, '=');
        line->is_writable = line->is_writable && l->is_writable[i];
        if (!put_value(l, c->type, values[i], out, line)) {
            return false;
        }
    }
    if (line->value_count > 0) {
        buf_put_u8(out, ' ');
        buf_put_bytes(out, l->cells[0]);
        buf_put_u8(out, '\n');
    }
    return true;
}
