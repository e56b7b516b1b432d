/* SPDX-License-Identifier: Apache-2.0 */
/* Prints the result of a command as a table, as CSV or as JSON, in bounded memory.
 *
 *   table  Aligned columns under a header, with numbers aligned right. The widths come from
 *          the first RECORD_SAMPLE records, and a wider cell later shifts the rest of its line.
 *          Control characters are shown as '?', so that no value can control the terminal.
 *   csv    RFC 4180 with a header line. Null is an empty field, and empty text is "".
 *   json   {"<extra fields>": ..., "<name>": [{...}, ...], "<closing fields>": ...}
 *
 * A single record (RECORD_SINGLE) is printed as lines of "name  value", or as one JSON object.
 *
 *   record_open ──► [extra fields] ──► one value per column, for each record ──► record_close
 *
 * Every record needs a value for every column. The writer counts values to find its end. */
#ifndef TIDEMARK_CLI_TEXT_RECORD_WRITER_H
#define TIDEMARK_CLI_TEXT_RECORD_WRITER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/text/json_writer.h"
#include "cli/text/text_sink.h"

enum output_format { FORMAT_TABLE, FORMAT_CSV, FORMAT_JSON };

enum { RECORD_SAMPLE = 200, RECORD_SAMPLE_SIZE_MAX = 1024 * 1024 };

enum record_kind { RECORD_LIST, RECORD_SINGLE };

struct record_style {
    enum output_format format;
    enum record_kind kind;
    bool color;       /* table: header in bold, marked cells in red */
    const char *name; /* JSON key of the array; only for RECORD_LIST */
};

struct record_writer;

/* Borrows everything until record_close(). */
struct record_writer *record_open(struct text_sink *out, const struct record_style *style,
                                  const char *const *columns, size_t column_count);
void record_close(struct record_writer *w);

/* Call it before the first value. In CSV, a text or column name that a spreadsheet would run as a
 * formula then gets an apostrophe in front. Numbers and the other formats do not change. */
void record_escape_formulas(struct record_writer *w);

/* Call it before the first value. In table format, a value with line breaks is then printed on
 * several lines of its column. */
void record_keep_lines(struct record_writer *w);

/* These write the next value of the current record. */
void record_text(struct record_writer *w, struct bytes text);
void record_str(struct record_writer *w, const char *text);
void record_int(struct record_writer *w, int64_t v);
void record_uint(struct record_writer *w, uint64_t v);
void record_double(struct record_writer *w, double v);
void record_float(struct record_writer *w, float v);
/* 'text' is an already formatted number. */
void record_number(struct record_writer *w, const char *text);
void record_bool(struct record_writer *w, bool v);
void record_null(struct record_writer *w);
/* Highlights the next value in red, if the output is a table with color. */
void record_mark(struct record_writer *w);

/* Returns the JSON writer, for extra fields before the first record or after the last. Write
 * complete key-value pairs. Returns NULL unless the format is JSON and the kind is RECORD_LIST. */
struct json_writer *record_json(struct record_writer *w);

/* Returns the number of complete records so far. */
uint64_t record_count(const struct record_writer *w);

#endif
