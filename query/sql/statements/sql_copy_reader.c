/* SPDX-License-Identifier: Apache-2.0 */
/* Splits COPY and IMPORT data into rows and fields. It parses the binary format itself, and uses
 * the CSV reader for text and CSV. */
#include "sql/statements/sql_copy_reader.h"

#include "base/mem.h"
#include "base/utf8.h"
#include "sql/types/sql_binary.h"

enum outcome { ROW, SKIPPED, INCOMPLETE, STOPPED };

enum { BINARY_HEADER_SIZE = sizeof SQL_COPY_SIGNATURE + 8 };

void sql_copy_reader_init(struct sql_copy_reader *r, struct sql_context *c,
                          const struct sql_copy_format *format, size_t width)
{
    *r = (struct sql_copy_reader){.line = 1, .context = c, .format = *format, .width = width};
    if (format->encoding == SQL_COPY_BINARY) {
        r->fields = mem_array(width + 1, sizeof *r->fields);
        buf_reserve(&r->binary, 1);
        return;
    }
    enum csv_quoting quoting = format->of_import ? CSV_QUOTING_FIELD_START : CSV_QUOTING_ANYWHERE;
    r->csv = csv_reader_open((struct csv_syntax){
        .separator = (char)format->delimiter,
        .quoting = format->encoding == SQL_COPY_CSV ? quoting : CSV_QUOTING_BACKSLASH,
        .quote = (char)format->quote,
        .escape = (char)format->escape,
        .null = format->null,
        .cr_ends_lines = true,
        .one_line_end = true,
        .keeps_empty = format->keeps_empty,
        .keeps_mark = format->keeps_mark,
        .width = width,
    });
}

void sql_copy_reader_deinit(struct sql_copy_reader *r)
{
    sql_account(r->context, r->accounted_size, 0);
    mem_free(r->csv == NULL ? r->fields : NULL);
    csv_reader_close(r->csv);
    buf_deinit(&r->binary);
}

static size_t pending_size(const struct sql_copy_reader *r)
{
    return r->csv != NULL ? csv_reader_pending(r->csv) : r->binary.size - r->start;
}

void sql_copy_reader_feed(struct sql_copy_reader *r, struct bytes data)
{
    /* The data is held twice: raw and decoded. */
    size_t needed_size = 2 * (pending_size(r) + data.size);
    if (!r->finished && needed_size > r->accounted_size) {
        r->finished = !sql_take_memory(r->context, needed_size - r->accounted_size);
        if (!r->finished) {
            r->accounted_size = needed_size;
        }
    }
    if (r->finished) {
        return;
    }
    if (r->csv != NULL) {
        csv_reader_feed(r->csv, data);
        return;
    }
    if (r->start > 0) {
        r->binary.size -= r->start;
        memmove(r->binary.data, r->binary.data + r->start, r->binary.size);
        r->start = 0;
    }
    buf_put_bytes(&r->binary, data);
}

void sql_copy_reader_end(struct sql_copy_reader *r)
{
    r->ended = true;
    if (r->csv != NULL) {
        csv_reader_end(r->csv);
    }
}

static enum outcome malformed(struct sql_copy_reader *r, const char *message)
{
    sql_fail(r->context, SQLSTATE_BAD_COPY_FILE_FORMAT, "%s", message);
    return STOPPED;
}

/* --- text and CSV --- */

static enum outcome refuse_line(struct sql_copy_reader *r, enum csv_fault fault)
{
    bool csv = r->format.encoding == SQL_COPY_CSV;
    if (fault == CSV_OPEN_QUOTE) {
        return malformed(r, "unterminated CSV quoted field");
    }
    sql_fail(r->context, SQLSTATE_BAD_COPY_FILE_FORMAT, "%s %s found in data",
             csv ? "unquoted" : "literal",
             fault == CSV_STRAY_RETURN ? "carriage return" : "newline");
    sql_hint(r->context, "%s", csv ? "Put the field in quotes." : "Write it as \\r or \\n.");
    return STOPPED;
}

/* Whether the row as written shows that all its fields are valid text. Decoding only removes ASCII
 * characters, except that a backslash of the text format can stand for any byte. */
static bool is_valid_as_written(const struct sql_copy_reader *r)
{
    return (r->format.encoding == SQL_COPY_CSV || !bytes_has(r->raw, '\\')) &&
           !bytes_has(r->raw, 0) && utf8_is_valid(r->raw);
}

static enum outcome read_text(struct sql_copy_reader *r)
{
    struct csv_record record;
    enum csv_result result = csv_reader_next(r->csv, &record, NULL);
    const struct csv_details *details = csv_reader_details(r->csv);
    r->line = record.line;
    r->fields = record.fields;
    r->field_count = r->width == 0 && details->raw.size == 0 ? 0 : record.count;
    r->raw = details->raw;
    r->is_ascii = details->is_ascii;
    r->empty_count = details->empty_count;
    if (result == CSV_BAD) {
        return refuse_line(r, details->fault);
    }
    if (result != CSV_RECORD) {
        return result == CSV_MORE ? INCOMPLETE : STOPPED;
    }
    if (r->raw.size == 2 && !r->format.of_import && memcmp(r->raw.data, "\\.", 2) == 0) {
        r->finished = true;
        return STOPPED;
    }
    bool checks = !r->is_ascii && !r->format.of_import && !is_valid_as_written(r);
    for (size_t i = 0; checks && i < r->field_count && i < r->width; i++) {
        if (!sql_check_encoding(r->context, r->fields[i].text)) {
            sql_hint(r->context, "The data is probably in a code page such as WIN1252: give COPY "
                                 "the option ENCODING. Convert UTF-16 to UTF-8 first.");
            return STOPPED;
        }
    }
    return ROW;
}

/* --- binary --- */

static enum outcome read_binary_header(struct sql_copy_reader *r, struct bytes rest)
{
    size_t known = rest.size < sizeof SQL_COPY_SIGNATURE ? rest.size : sizeof SQL_COPY_SIGNATURE;
    if (memcmp(rest.data, SQL_COPY_SIGNATURE, known) != 0) {
        return malformed(r, "COPY file signature not recognized");
    }
    if (rest.size < BINARY_HEADER_SIZE) {
        return INCOMPLETE;
    }
    if (bytes_get_u32_big_endian(rest.data + sizeof SQL_COPY_SIGNATURE) >> 16 != 0) {
        return malformed(r, "unrecognized critical flags in COPY file header");
    }
    size_t extension_size = bytes_get_u32_big_endian(rest.data + BINARY_HEADER_SIZE - 4);
    if (extension_size > rest.size - BINARY_HEADER_SIZE) {
        return INCOMPLETE;
    }
    r->start += BINARY_HEADER_SIZE + extension_size;
    r->begun = true;
    return SKIPPED;
}

static enum outcome read_binary(struct sql_copy_reader *r)
{
    struct bytes rest = bytes_of(r->binary.data + r->start, r->binary.size - r->start);
    r->line = r->binary_count + 1;
    r->field_count = 0;
    if (!r->begun) {
        return read_binary_header(r, rest);
    }
    if (rest.size < 2) {
        return rest.size == 0 ? STOPPED : INCOMPLETE;
    }
    size_t count = (size_t)rest.data[0] << 8 | rest.data[1];
    if (count == UINT16_MAX) {
        /* Leave the trailer unread, so that data after it is always detected. */
        return rest.size > 2 ? malformed(r, "received copy data after EOF marker") : STOPPED;
    }
    if (count != r->width) {
        sql_fail(r->context, SQLSTATE_BAD_COPY_FILE_FORMAT, "row field count is %zu, expected %zu",
                 count, r->width);
        return STOPPED;
    }
    size_t at = 2;
    while (r->field_count < count) {
        if (rest.size - at < 4) {
            return INCOMPLETE;
        }
        uint32_t size = bytes_get_u32_big_endian(rest.data + at);
        bool null = size == UINT32_MAX;
        if (null) {
            size = 0;
        }
        if (size > INT32_MAX) {
            return malformed(r, "invalid field size");
        }
        if (size > rest.size - at - 4) {
            return INCOMPLETE;
        }
        r->fields[r->field_count++] =
            (struct csv_field){bytes_of(rest.data + at + 4, size), false, null};
        at += 4 + size;
    }
    r->start += at;
    r->binary_count++;
    return ROW;
}

bool sql_copy_reader_next(struct sql_copy_reader *r)
{
    enum outcome outcome = r->finished ? STOPPED : SKIPPED;
    while (outcome == SKIPPED) {
        outcome = r->csv != NULL ? read_text(r) : read_binary(r);
    }
    if (outcome == INCOMPLETE && r->ended) {
        malformed(r, "unexpected EOF in COPY data");
    } else if (outcome == INCOMPLETE && pending_size(r) > SQL_COPY_ROW_SIZE_MAX) {
        sql_fail(r->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "a row of COPY data may have at most %d MiB", SQL_COPY_ROW_SIZE_MAX / LIMIT_MIB);
        sql_hint(r->context, "Check the format, and look for a quote that is never closed.");
    }
    return outcome == ROW;
}

bool sql_copy_field_is_valid(struct sql_context *c, struct bytes text, bool is_stored_text)
{
    return (is_stored_text && utf8_is_valid(text)) || sql_check_encoding(c, text);
}
