/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the rows of COPY FROM and IMPORT, with SQL's errors and memory accounting. csv/csv_reader.h
 * splits the text and CSV formats, and this module the binary one.
 *
 *   init ──► feed ──► next ... ──► feed ──► next ... ──► end ──► next ... ──► deinit
 *
 * The data may be cut into pieces anywhere. In COPY, a line \. ends the data, and fields of text and
 * CSV come as UTF-8 without zero bytes. IMPORT has no end marker, and checks the encoding itself,
 * so that a bad byte costs only its row. */
#ifndef TIDEMARK_SQL_STATEMENTS_SQL_COPY_READER_H
#define TIDEMARK_SQL_STATEMENTS_SQL_COPY_READER_H

#include "csv/csv_reader.h"
#include "sql/core/sql_context.h"

#define SQL_COPY_SIGNATURE "PGCOPY\n\377\r\n" /* the terminating zero is part of the signature */

enum { SQL_COPY_ROW_SIZE_MAX = 16 * 1024 * 1024 };

enum sql_copy_encoding { SQL_COPY_TEXT, SQL_COPY_CSV, SQL_COPY_BINARY };

struct sql_copy_format {
    enum sql_copy_encoding encoding;
    /* 'delimiter', 'quote' and 'escape' are ASCII characters other than line ends. */
    uint8_t delimiter;
    uint8_t quote;
    uint8_t escape;
    struct bytes null;
    bool of_import;
    bool keeps_empty; /* an empty line is a row; for this and 'keeps_mark', see struct csv_syntax */
    bool keeps_mark;
};

struct sql_copy_reader {
    /* The current row, valid until the next call. */
    struct csv_field *fields; /* holds at most the first 'width' fields */
    size_t field_count;
    /* The line on which the row or error begins, from 1; in binary data, the row number. */
    uint64_t line;
    /* The row as written; for this and the next two fields, see struct csv_details. */
    struct bytes raw;
    bool is_ascii;
    uint64_t empty_count;

    /* Private to the reader: */
    struct sql_context *context;
    struct sql_copy_format format;
    size_t width;
    struct csv_reader *csv; /* owned; NULL for the binary format */
    struct buf binary;      /* buffered binary input, unread from offset 'start' on */
    size_t start;
    uint64_t binary_count; /* rows so far */
    size_t accounted_size;
    bool begun;    /* the binary header has been read */
    bool ended;    /* no more data comes */
    bool finished; /* the end marker was read */
};

void sql_copy_reader_init(struct sql_copy_reader *r, struct sql_context *c,
                          const struct sql_copy_format *format, size_t width);
void sql_copy_reader_deinit(struct sql_copy_reader *r);

/* Copies more data. Read all rows before the next feed. */
void sql_copy_reader_feed(struct sql_copy_reader *r, struct bytes data);
void sql_copy_reader_end(struct sql_copy_reader *r);
/* Reads the next row. Returns false if no complete row is available, or with an error in the
 * context if the data is malformed. */
bool sql_copy_reader_next(struct sql_copy_reader *r);
/* Fails with 22021 unless the field is UTF-8. Only a stored text may hold zero bytes. */
bool sql_copy_field_is_valid(struct sql_context *c, struct bytes text, bool is_stored_text);

#endif
