/* SPDX-License-Identifier: Apache-2.0 */
/* The data rows of a file whose dialect is known.
 *
 * This is a csv_reader that skips the records which hold no data: blank rows, comments,
 * repeated headers, annotations and totals. It counts them, fills in the defaults of an
 * annotated file, and refuses a row that has the wrong number of fields. */
#ifndef TIDEMARK_CSV_CSV_ROWS_H
#define TIDEMARK_CSV_CSV_ROWS_H

#include <stdbool.h>
#include <stdint.h>

#include "csv/csv_dialect.h"
#include "csv/csv_reader.h"

enum csv_skip { CSV_SKIP_BLANK, CSV_SKIP_COMMENT, CSV_SKIP_HEADER, CSV_SKIP_TOTAL, CSV_SKIP_COUNT };

/* The number of occurrences of something, and the line of the first. */
struct csv_tally {
    uint64_t count;
    uint64_t line;
};

struct csv_rows {
    const struct csv_dialect *dialect; /* borrowed */
    struct csv_reader *reader;         /* owned; the caller feeds it */
    bool keeps_all;
    size_t time_field;          /* totals are recognized only once the caller has set this */
    struct csv_field *fields;   /* owned; the current row's fields, which the caller may change */
    struct csv_record defaults; /* owned; the #default annotation of the current table */
    bool expects_header;        /* annotations have just been read */
    /* Line of the current annotated table's header if its fields differ from the first; else 0. */
    uint64_t foreign_line;
    struct csv_tally skipped[CSV_SKIP_COUNT];
};

void csv_rows_init(struct csv_rows *r, const struct csv_dialect *dialect, bool keeps_all);
void csv_rows_deinit(struct csv_rows *r); /* accepts a zeroed struct */

/* As csv_reader_next(). A row has exactly the dialect's number of fields. */
enum csv_result csv_rows_next(struct csv_rows *r, struct csv_record *row, struct err *e);

/* Whether the row has no time and starts with a word such as "Total". */
bool csv_rows_is_total(const struct csv_record *row, size_t time_field);

/* Appends a line for each kind of record that was skipped. */
void csv_rows_report(const struct csv_rows *r, struct buf *notes);

#endif
