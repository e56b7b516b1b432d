/* SPDX-License-Identifier: Apache-2.0 */
/* Splits CSV into records and fields, for 'tidemark import', IMPORT and COPY. The bytes may arrive
 * in pieces that are cut anywhere. docs/reference/csv-options.md lists the syntax of each command.
 *
 *   csv_reader_feed ──► csv_reader_next ──► CSV_RECORD | CSV_BAD   (again)
 *                                      └──► CSV_MORE: feed, or csv_reader_end
 *                                      └──► CSV_END
 *
 * A quoted field may hold separators, line breaks and doubled quotes. Lines end with LF or CRLF.
 * A byte order mark at the start is skipped, and so are empty lines, unless the syntax keeps them.
 *
 * CSV_BAD is one malformed record. The whole record is skipped, so that the lines inside a quoted
 * field never become records.
 *
 * With strict quoting, a stray quote costs only its own line. A quote counts as stray if it is
 * never closed, or if the quote that would close it on a later line opens a field there. Memory is
 * then bounded by CSV_RECORD_SIZE_MAX and the size of one piece. With any other quoting, the
 * caller must limit csv_reader_pending(). */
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

enum csv_quoting {
    CSV_QUOTING_STRICT, /* RFC 4180: quotes enclose a whole field, and a zero byte must be quoted */
    CSV_QUOTING_FIELD_START, /* a quote opens only at a field's start: ab"c"d stays, "ab"c is abc */
    CSV_QUOTING_ANYWHERE,    /* as in PostgreSQL: ab"c"d is abcd */
    CSV_QUOTING_BACKSLASH,   /* PostgreSQL's text format, which has escapes instead of quotes */
};

/* A struct with only 'separator' set means RFC 4180. The separator, quote and escape must be ASCII,
 * and not line ends. */
struct csv_syntax {
    char separator;
    enum csv_quoting quoting;
    char quote;        /* 0: the double quote */
    char escape;       /* inside quotes, escapes a quote or itself; 0: quotes are doubled instead */
    struct bytes null; /* the text that means null; borrowed; unused with strict quoting */
    bool trims;        /* strict: blanks outside quotes are dropped at both ends of a field */
    bool aligned;      /* the separator is a blank, and any run of blanks counts as one */
    bool cr_ends_lines;  /* a carriage return ends a line even without a line feed */
    bool one_line_end;   /* with cr_ends_lines: bare CR and LF line ends must not be mixed */
    bool keeps_empty;    /* an empty line is a record of one field */
    bool keeps_mark;     /* a byte order mark belongs to the first field */
    uint64_t line_first; /* earlier lines are skipped unread */
    /* Maximum number of fields; 0: CSV_FIELDS_MAX. Further fields are only counted, or rejected
     * with strict quoting. */
    size_t width;
};

struct csv_field {
    struct bytes text; /* the decoded text; for a null, the null marker */
    bool quoted;       /* distinguishes the empty string "" from a missing value */
    bool null;
};

struct csv_record {
    uint64_t line; /* the record's first line, from 1 */
    struct csv_field *fields;
    size_t count;
};

enum csv_fault {
    CSV_FINE,
    CSV_OPEN_QUOTE,
    CSV_STRAY_RETURN,
    CSV_STRAY_LINE_FEED,
    /* Only with strict quoting: */
    CSV_STRAY_QUOTE,
    CSV_STRAY_ZERO,
    CSV_AFTER_QUOTE,
    CSV_TOO_WIDE,
    CSV_TOO_LONG,
    CSV_QUOTE_TOO_LONG,
};

/* Details about the last result of csv_reader_next(). */
struct csv_details {
    enum csv_fault fault; /* the reason for CSV_BAD */
    struct bytes raw;     /* the record as it is written, without its line end */
    bool is_ascii;        /* true: the record has only the bytes 1 to 127; false: not known */
    uint64_t empty_count; /* the empty lines that were skipped so far */
};

struct csv_reader;

struct csv_reader *csv_reader_open(struct csv_syntax syntax);
void csv_reader_close(struct csv_reader *r); /* accepts NULL */

/* Appends a copy of the next bytes of the input. */
void csv_reader_feed(struct csv_reader *r, struct bytes piece);
/* Marks the end of the input. */
void csv_reader_end(struct csv_reader *r);

/* Reads the next record, and always sets record->line. After CSV_RECORD, the fields are valid until
 * the next call. After CSV_BAD, 'e' has the reason (ERR_INVALID). */
enum csv_result csv_reader_next(struct csv_reader *r, struct csv_record *record, struct err *e);
const struct csv_details *csv_reader_details(const struct csv_reader *r);
size_t csv_reader_pending(const struct csv_reader *r); /* bytes that are fed and not yet read */

#endif
