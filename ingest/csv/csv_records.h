/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a CSV file that is in memory as the records of a table (sql_records.h), by the rules of
 * `tidemark import` (csv/csv_source.h, csv/import_batch.h).
 *
 *   open ──► next ... ──► finish ──► close
 *
 * The position of a record is its line, and its values are texts. One thread at a time. */
#ifndef TIDEMARK_SQL_RECORDS_CSV_RECORDS_H
#define TIDEMARK_SQL_RECORDS_CSV_RECORDS_H

#include "ingest/records/sql_records.h"
#include "proto/tidemark/v1/admin.pb-c.h"

struct csv_records;
struct io;
struct table;

/* The options have the same meaning as the flags of `tidemark import`, and messages refer to them
 * by those flags. A NULL option is detected from the file. */
struct csv_request {
    struct bytes file;
    bool is_start;     /* 'file' is only the beginning of a longer file */
    bool wants_sample; /* only the rows from which the format is detected are read */
    const char *database, *table;
    const char *tags, *tag_value, *types, *skip, *missing, *names;
    const char *time_column, *time_format, *time_zone, *clock_change;
    const char *separator, *decimal;
    const char *encoding; /* NULL: UTF-8 */
};

/* Appends the file to 'text' in UTF-8, and stops once that has more than 'size_max' bytes. Without
 * 'text', it fails only if the file is not in its encoding. The file need not be CSV. */
MUST_CHECK enum err_code csv_records_decode(const struct csv_request *request, size_t size_max,
                                            struct buf *text, struct err *e);

/* Detects the file's format. Borrows the request. If the table does not exist, 'table' is NULL and
 * a definition is guessed. An error says why the file is rejected. Call csv_records_close() on *out
 * even after an error. */
MUST_CHECK enum err_code csv_records_open(const struct csv_request *request, struct io *io,
                                          const struct table *table, struct csv_records **out,
                                          struct err *e);
void csv_records_close(struct csv_records *c); /* NULL is fine */

const Tidemark__V1__TableDefinition *csv_records_table(const struct csv_records *c);

enum csv_step {
    CSV_STEP_RECORD, /* a record was read; it is valid until the next call */
    CSV_STEP_BAD,    /* a bad record: only its position is set, and 'e' has the reason */
    CSV_STEP_PIECE,  /* there is no record, but a further piece of the file has been read */
    CSV_STEP_END,
};

enum csv_step csv_records_next(struct csv_records *c, struct sql_record *record, struct err *e);
size_t csv_records_size_read(const struct csv_records *c);

/* Appends lines that say what was detected and skipped. A line about a loss starts with "warning: ".
 * ERR_INVALID: the file has ended early, because it could not be decoded. */
MUST_CHECK enum err_code csv_records_finish(const struct csv_records *c, struct buf *notes,
                                            struct err *e);

#endif
