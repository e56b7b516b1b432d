/* SPDX-License-Identifier: Apache-2.0 */
/* Splits the data of COPY FROM into rows and fields, in PostgreSQL's text, CSV and binary formats.
 *
 *   init ──► feed ──► next ... ──► feed ──► next ... ──► end ──► next ... ──► deinit
 *
 * The data may be cut into pieces anywhere. Fields of text and CSV come decoded, as UTF-8 without
 * zero bytes. Unlike PostgreSQL, the reader skips empty lines and a byte order mark, and accepts LF
 * and CRLF in one input. A line \. ends the data.
 *
 * The CSV files of IMPORT have other rules. They have no end marker. A quote counts only at the
 * start of a field, and a doubled quote always stands for itself. The caller checks the encoding,
 * so that a bad byte costs only its row. */
#ifndef TIDEMARK_SQL_STATEMENTS_SQL_COPY_READER_H
#define TIDEMARK_SQL_STATEMENTS_SQL_COPY_READER_H

#include "sql/core/sql_context.h"

#define SQL_COPY_SIGNATURE "PGCOPY\n\377\r\n" /* with its terminating zero */

enum { SQL_COPY_ROW_SIZE_MAX = 16 * 1024 * 1024 };

enum sql_copy_encoding { SQL_COPY_TEXT, SQL_COPY_CSV, SQL_COPY_BINARY };

struct sql_copy_format {
    enum sql_copy_encoding encoding;
    uint8_t delimiter; /* the three are ASCII, and no line ends */
    uint8_t quote;
    uint8_t escape;
    struct bytes null;
};

struct sql_copy_field {
    struct bytes text;
    bool null; /* in text and CSV, 'text' is then the null marker */
};

struct sql_copy_reader {
    /* The current row, valid until the next call. */
    struct sql_copy_field *fields; /* the first 'width' of them */
    size_t field_count;
    uint64_t line;    /* on which the row or the error begins, from 1; in binary data, the row */
    struct bytes raw; /* of a file: the row as it is written, without its line end */
    bool is_ascii;    /* true: the row has only the bytes 1 to 127; false: not known */
    uint64_t empty_count; /* the empty lines that were skipped so far */

    bool of_file; /* the caller may set it before the first feed */

    /* The reader's own. */
    struct sql_context *context;
    struct sql_copy_format format;
    size_t width;
    struct buf data; /* followed by a line feed, which stops every scan */
    struct buf line_copy;
    size_t start;   /* of the next row */
    size_t awaited; /* bytes from 'start' before an incomplete row is tried again */
    uint64_t line_next;
    bool begun;         /* the signature or the byte order mark is behind us */
    bool has_line_feed; /* the kind of line end that the first line had */
    bool has_lone_return;
    bool ended;    /* no more data comes */
    bool finished; /* the end marker was read */
    uint8_t classes[256];
};

void sql_copy_reader_init(struct sql_copy_reader *r, struct sql_context *c,
                          const struct sql_copy_format *format, size_t width);
void sql_copy_reader_deinit(struct sql_copy_reader *r);

/* Copies more data. Read all rows before the next feed. */
void sql_copy_reader_feed(struct sql_copy_reader *r, struct bytes data);
void sql_copy_reader_end(struct sql_copy_reader *r);
/* False: there is no complete row, or the data is malformed and the context has the error. */
bool sql_copy_reader_next(struct sql_copy_reader *r);
/* Fails with 22021 unless the field is UTF-8. Only a stored text may hold zero bytes. */
bool sql_copy_field_is_valid(struct sql_context *c, struct bytes text, bool is_stored_text);

#endif
