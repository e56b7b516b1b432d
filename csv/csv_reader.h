/* SPDX-License-Identifier: Apache-2.0 */
/* Reads comma-separated values (RFC 4180) from bytes that arrive in pieces.
 *
 *   csv_reader_feed ──► csv_reader_next ──► CSV_RECORD | CSV_BAD   (again)
 *                                      └──► CSV_MORE: feed, or csv_reader_end
 *                                      └──► CSV_END
 *
 * Fields may be quoted. A quoted field may hold separators, line breaks and doubled
 * quotes. Lines end with LF or CRLF. A byte order mark at the start is skipped, and
 * so are empty lines.
 *
 * CSV_BAD is one malformed record: text after a closing quote, a quote or a zero byte
 * inside an unquoted field, a quote that is never closed, or a record over
 * CSV_RECORD_SIZE_MAX or CSV_FIELDS_MAX. The whole record is skipped, so that the lines
 * inside a quoted field never become records.
 *
 * A stray quote costs only its own line. A quote counts as stray if it is never closed,
 * or if the quote that would close it on a later line opens a field there.
 *
 * Memory is bounded by CSV_RECORD_SIZE_MAX and the size of one piece. */
#ifndef TIDEMARK_CSV_CSV_READER_H
#define TIDEMARK_CSV_CSV_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/limits.h"

enum {
    CSV_RECORD_SIZE_MAX = 3 * LIMIT_MIB,
    CSV_FIELDS_MAX = LIMIT_COLUMNS_MAX + LIMIT_TAGS_MAX,
};

enum csv_result { CSV_RECORD, CSV_BAD, CSV_MORE, CSV_END };

struct csv_field {
    struct bytes text; /* unquoted */
    bool quoted;       /* "" is an empty text, nothing at all is no value */
};

struct csv_record {
    uint64_t line; /* where it begins, from 1 */
    const struct csv_field *fields;
    size_t count;
};

struct csv_reader;

struct csv_syntax {
    char separator;      /* a printable character or a tab, not a quote */
    bool trims;          /* blanks outside quotes are dropped at both ends of a field */
    bool aligned;        /* the separator is a blank, and any run of blanks counts as one */
    bool cr_ends_lines;  /* a carriage return ends a line even without a line feed */
    uint64_t line_first; /* earlier lines are skipped unread */
};

struct csv_reader *csv_reader_open(struct csv_syntax syntax);
void csv_reader_close(struct csv_reader *r); /* NULL is fine */

/* The next bytes of the input; copied. */
void csv_reader_feed(struct csv_reader *r, struct bytes piece);
/* There is no more input. */
void csv_reader_end(struct csv_reader *r);

/* RECORD: *record is borrowed until the next call. BAD: record->line is set, 'e'
 * says what is wrong (ERR_INVALID). */
enum csv_result csv_reader_next(struct csv_reader *r, struct csv_record *record, struct err *e);

#endif
